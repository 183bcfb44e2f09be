// Auxiliary fields that hold state which belongs to no key.

package rdb

import "strings"

// Prefixes of the names of such fields. Other servers skip them.
const (
	StateAux   = "cachesrv-state-"   // applies to the whole dataset, like an index definition; stands before the keys
	DerivedAux = "cachesrv-derived-" // describes the keys of one file, and can be computed again
)

// IsFamilyAux reports whether a field has one of the two prefixes.
func IsFamilyAux(name string) bool {
	return strings.HasPrefix(name, StateAux) || strings.HasPrefix(name, DerivedAux)
}

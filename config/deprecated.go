// Names that earlier releases exported, kept for the programs that use them.

package config

import (
	"github.com/spf13/pflag"

	"github.com/cachesrv/cachesrv/core/evict"
)

// AddFlags defines a flag for every setting.
//
// Deprecated: Call AddFlag for the rows that you need.
func AddFlags(set *pflag.FlagSet) {
	for _, r := range Rows() {
		if !r.Directive {
			AddFlag(set, r)
		}
	}
}

// PolicyCount returns the number of eviction policies.
//
// Deprecated: Use len(evict.Names()).
func PolicyCount() int { return len(evict.Names()) }

// Charging the documents of indexes to the quotas of their keys.

package ft

import (
	"slices"

	"github.com/cachesrv/cachesrv/core"
)

// bytesOf implements quota.Source.
func (s *state) bytesOf(db int, k core.Key) (bytes int64) {
	if db != 0 {
		return 0
	}
	for _, e := range s.catalog.Load().list {
		if e.def.Covers(k.Name) {
			bytes += e.index.BytesOf(k.Name)
		}
	}
	return bytes
}

// quotaIsFull reports whether a prefix of the index lies within a quota that admits nothing more. An index with a shorter
// prefix is not held up by one of the tenants that it covers.
func (s *state) quotaIsFull(e *entry) bool {
	return slices.ContainsFunc(e.def.Prefixes, func(prefix string) bool { return s.server.Quotas.Find([]byte(prefix)).Full() })
}

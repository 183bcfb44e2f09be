// The condition of a server whose indexes are being rebuilt.

package ft

import (
	"github.com/cachesrv/cachesrv/engine/internal/condition"
)

// Condition is not ready while queries would wait or fail with LOADING. A new index does not count: it answers from
// the keys that it has so far.
func (s *state) Condition() condition.Condition {
	for _, e := range s.catalog.Load().list {
		if e.scan.mode == rebuildScan && e.scan.running() {
			return condition.Condition{Name: condition.Indexing, Reason: "search indexes are being rebuilt", NotReady: true, Election: condition.Later}
		}
	}
	return condition.Condition{}
}

// SlotStats: the resource usage per slot, for CLUSTER SLOT-STATS.

package clusternode

import (
	"sync/atomic"

	"github.com/cachesrv/cachesrv/core"
)

// SlotStats counts while cluster-slot-stats-enabled is on. Otherwise a batch of requests costs one load of On.
type SlotStats struct {
	On  atomic.Pointer[UsageTable] // nil while counting is disabled
	All atomic.Pointer[UsageTable] // allocated on first use
}

type UsageTable [core.SlotCount]SlotUsage

// SlotUsage is the cost of the requests for a slot: CPU time, bytes of requests, and bytes sent to clients, replicas
// and subscribers.
type SlotUsage struct{ Nanos, In, Out atomic.Int64 }

// Count enables or disables counting. Existing counts are kept.
func (s *SlotStats) Count(on bool) {
	if !on {
		s.On.Store(nil)
		return
	}
	if s.All.Load() == nil {
		s.All.Store(new(UsageTable))
	}
	s.On.Store(s.All.Load())
}

// forget zeroes the counters of the given slots.
func (s *SlotStats) forget(slots *core.Slots) {
	if t := s.All.Load(); t != nil {
		for slot := range t {
			if slots.Has(slot) {
				u := &t[slot]
				u.Nanos.Store(0)
				u.In.Store(0)
				u.Out.Store(0)
			}
		}
	}
}

// Reset zeroes the counters of all slots.
func (s *SlotStats) Reset() {
	var all core.Slots
	all.Add(0, core.SlotCount-1)
	s.forget(&all)
}

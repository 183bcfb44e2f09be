// SlotStats: the resource usage per slot, for CLUSTER SLOT-STATS.

package clusternode

import (
	"sync/atomic"

	"github.com/cachesrv/cachesrv/core"
)

// SlotStats counts while cluster-slot-stats-enabled is on. Else a batch of requests costs one look at on.
type SlotStats struct {
	On  atomic.Pointer[UsageTable] // nil: nothing is counted
	All atomic.Pointer[UsageTable] // made when it is first needed
}

type UsageTable [core.SlotCount]SlotUsage

// SlotUsage is what the requests for a slot took: processor time, and bytes of requests, of replies and of what went to replicas and subscribers.
type SlotUsage struct{ Nanos, In, Out atomic.Int64 }

// Count begins or ends the counting. What was counted before stays.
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

// forget sets the counters of some slots to zero.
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

// Reset does that for all.
func (s *SlotStats) Reset() {
	var all core.Slots
	all.Add(0, core.SlotCount-1)
	s.forget(&all)
}

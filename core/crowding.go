// Crowding: keeping the arena's pages, and not just its live blocks, near the memory limit.

package core

import (
	"math"
	"sync/atomic"
	"time"
)

// When values grow, eviction frees blocks of other size classes than the writes need. The used memory then stays at the
// limit while the pages grow as fast as clients write. So a compaction starts as soon as the pages exceed the limit by a
// margin, and writers take over as much of it as it takes to finish within a second margin.
const (
	marginShare = 128 // of the limit
	leastMargin = 512 << 10

	// The work of one write is bounded: a few steps, and more for a long value.
	leastAssist, mostAssist = 4, 512
	bytesPerAssist          = 32

	// A writer waits for a late compactor in naps, so many at most.
	compactorNap  = 100 * time.Microsecond
	compactorNaps = 40
)

type crowding struct {
	threshold atomic.Int64  // active bytes of the arena above which writers look closer
	packed    atomic.Int64  // active bytes that the last compaction has left, or the fewest since; 0 before the first
	wake      chan struct{} // the compactor
}

func margin(limit int64) int64 { return max(leastMargin, limit/marginShare) }

// occupied is the arena's pages in use, without what is being freed in the background.
func (s *Store) occupied() int64 { return s.mem.Active() - s.sizes.dying.Load() }

// followActive sets the threshold from the limit. It stays above what compaction can reach, or passes would never end.
func (s *Store) followActive() {
	c, limit := &s.crowding, s.evictor.limit.Load()
	if limit == 0 {
		c.threshold.Store(math.MaxInt64)
		s.mem.SetCeiling(0)
		return
	}
	packed := min(c.packed.Load(), s.occupied())
	c.packed.Store(packed)
	threshold := max(limit-s.fixed()+margin(limit), packed+margin(limit)/2, margin(limit))
	c.threshold.Store(threshold)
	s.mem.SetCeiling(threshold + margin(limit))
}

// behind tells that half of the margin in which a compaction has to finish is used up.
func (s *Store) behind() bool {
	return s.occupied()-margin(s.evictor.limit.Load())/2 > s.crowding.threshold.Load()
}

// compactCrowded is the compactor's response to a writer's call.
func (s *Store) compactCrowded() {
	if s.occupied() <= s.crowding.threshold.Load() {
		return
	}
	s.compact(0)
	s.crowding.packed.Store(s.occupied())
	s.followActive()
}

// assist is for a writer that has found the arena above the threshold. No shard is locked.
func (t *Tx) assist(limit int64, need int) {
	s := t.s
	active := s.occupied()
	over := active - s.crowding.threshold.Load()
	if over <= 0 || s.noCompact.Load() {
		return
	}
	p := s.pass.Load()
	if p != nil {
		due, more := over*int64(len(s.shards))/margin(limit), true // shards that should be done by now
		for steps := min(leastAssist+need/bytesPerAssist, mostAssist); more && steps > 0 && p.shard.Load() < due; steps-- {
			more = p.step(s)
		}
		if p.shard.Load() < int64(len(s.shards)) {
			return
		}
	}
	select {
	case s.crowding.wake <- struct{}{}:
	default:
	}
	// Choosing the spans is the compactor's alone. If it is late, the writer waits, but only once for each growth of the
	// arena: the compactor may be waiting for this very Tx to leave the store.
	if active > t.waitedAt && !t.alone {
		for naps := 0; naps < compactorNaps && s.pass.Load() == p && s.behind(); naps++ {
			time.Sleep(compactorNap)
		}
	}
	t.waitedAt = active
}

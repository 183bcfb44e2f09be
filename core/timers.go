// Timers: the expiry schedule of one or more keyspaces.

package core

import (
	"slices"

	"github.com/cachesrv/cachesrv/core/table"
)

// timers schedules the expiry of a keyspace's items. In cluster mode the slots of a shard share one, because most have
// too few items for a wheel of their own. The shard's mutex guards it.
type timers struct {
	wheel   wheel
	renewal *renewal
	owed    []uint32    // hashes of expired items, or items with expired parts, that the sweeper has deferred
	of      []*keyspace // the keyspaces that share it: a subslice of shard.spaces
	enough  int         // the number of entries below which overgrown skips its check
}

// timersOf returns the timers for a keyspace whose first item gets a TTL.
func (s *Store) timersOf(ks *keyspace, hash uint64) *timers {
	spaces := s.shards[hash>>s.shift].spaces
	of := s.sharing(spaces, slices.Index(spaces, ks))
	if t := shared(of); t != nil {
		return t
	}
	return &timers{of: of, wheel: wheel{now: s.sweeper.unit(s.clock.Load())}}
}

// shared returns the timers that one of the keyspaces already has, or nil.
func shared(of []*keyspace) *timers {
	for _, ks := range of {
		if ks != nil && ks.timers != nil {
			return ks.timers
		}
	}
	return nil
}

// sharing returns the keyspaces of a shard that share timers with the one at a position.
func (s *Store) sharing(spaces []*keyspace, at int) []*keyspace {
	return spaces[at&^int(s.slots):][:s.perShard()]
}

// space returns the keyspace of a wheel entry, or nil if its slot was dropped.
func (t *timers) space(hash uint32) *keyspace {
	return t.of[int(hash>>table.TagBits)&(len(t.of)-1)]
}

// pop is wheel.pop on whichever wheel has entries due by unit to.
func (t *timers) pop(s *Store, to uint32, buf *[chunkEntries]uint64) (*wheel, []uint64, bool) {
	if r := t.renewal; r != nil && !r.queued {
		if entries, ok := r.old.pop(s, to, buf); ok {
			return r.old, entries, true
		}
	}
	entries, ok := t.wheel.pop(s, to, buf)
	return &t.wheel, entries, ok
}

// nextUnit returns the start of the earliest non-empty wheel slot, or false if there is none.
func (t *timers) nextUnit() (unit uint32, ok bool) {
	_, _, unit, ok = t.wheel.next()
	if r := t.renewal; r != nil && !r.queued {
		if _, _, at, some := r.old.next(); some && (!ok || at < unit) {
			return at, true
		}
	}
	return unit, ok
}

// eachWheel calls f for the wheel, and during a renewal also for the old one. t may be nil.
func (t *timers) eachWheel(f func(w *wheel)) {
	if t == nil {
		return
	}
	f(&t.wheel)
	if t.renewal != nil {
		f(t.renewal.old)
	}
}

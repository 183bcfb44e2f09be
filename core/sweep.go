// Sweeping: removing items when they are due, without anybody asking for them.

package core

import (
	"math"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/core/table"
)

// sweepBatch is how many wheel entries are looked at under one hold of a shard's lock: about 20 µs.
const sweepBatch = 2 * chunkEntries

// sweeper is the background worker that turns the wheels. It sleeps until the first of them has something to do.
type sweeper struct {
	base int64         // Unix ms of unit 0
	due  atomic.Int64  // Unix ms of the next thing to do, MaxInt64 none
	wake chan struct{} // something earlier came, or the sweeper was turned on

	worked atomic.Int64 // nanoseconds that tellSwept has not told of

	warmed uint64 // keeps the reads of warm from being left out; only the sweeper's goroutine writes it
}

func (w *sweeper) init(now int64) {
	w.base = now - wheelUnit
	w.due.Store(math.MaxInt64)
	w.wake = make(chan struct{}, 1)
}

// unit is the first unit at whose beginning a time has passed.
func (w *sweeper) unit(ms int64) uint32 {
	if ms <= w.base {
		return 0
	}
	return uint32(min((ms-w.base+wheelUnit-1)/wheelUnit, math.MaxUint32))
}

func (w *sweeper) ms(unit uint32) int64 { return w.base + int64(unit)*wheelUnit }

// sooner makes the sweeper wake at ms if it would sleep longer.
func (w *sweeper) sooner(ms int64) {
	for {
		due := w.due.Load()
		if due <= ms {
			return
		}
		if w.due.CompareAndSwap(due, ms) {
			w.ring()
			return
		}
	}
}

func (w *sweeper) ring() {
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

// plan queues the expiry of an item. Without memory for it the item still is gone for every reader, and removed when met.
func (s *Store) plan(ks *keyspace, hash uint64, at int64) {
	if ks.timers == nil {
		ks.timers = s.timersOf(ks, hash)
	}
	s.renew(ks.timers, renewSteps)
	ks.wheel.add(s, s.short(hash), s.sweeper.unit(at))
	s.sweeper.sooner(s.sweeper.ms(s.sweeper.unit(at)))
}

// sweep is the sweeper's life.
func (s *Store) sweep() {
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for {
		wait := time.Duration(math.MaxInt64)
		if due := s.sweeper.due.Load(); due != math.MaxInt64 && s.sweeps() {
			wait = time.Duration(min(max(due-s.now(), 1), 3_600_000)) * time.Millisecond
		}
		timer.Reset(wait)
		select {
		case <-s.stop:
			return
		case <-s.sweeper.wake:
		case <-timer.C:
		}
		if now := s.now(); s.sweeps() && s.sweeper.due.Load() <= now {
			s.Wake()
			s.sweepAll(now)
		}
	}
}

// sweepAll removes what is due by now, and finds out when to come again. It goes round the shards, one batch in each, so that nobody
// finds the same shard taken again and again.
func (s *Store) sweepAll(now int64) (removed int) {
	defer s.tellSwept(1)
	s.sweeper.due.Store(math.MaxInt64) // plans from here on lower it again
	next := int64(math.MaxInt64)
	done := make([]bool, len(s.shards))
	for left := len(s.shards); left > 0; {
		for i := range s.shards {
			if done[i] {
				continue
			}
			n, at, more := s.sweepShard(&s.shards[i], now)
			if s.listener != nil {
				s.listener.Quiet()
			}
			s.tellSwept(sweepCycle)
			removed += n
			if !more {
				done[i], next = true, min(next, at)
				left--
			}
		}
		select {
		case <-s.stop:
			return removed
		default:
		}
	}
	s.sweeper.sooner(next)
	return removed
}

// sweepShard does one batch of a shard. more: there is more due; else at is when to come again.
func (s *Store) sweepShard(sh *shard, now int64) (removed int, at int64, more bool) {
	token := s.gate.RLock()
	defer s.gate.RUnlock(token)
	if s.holdsExpiry() {
		return 0, now, false // HoldExpiry came in the middle of a round
	}
	sh.mu.Lock()
	defer sh.mu.Unlock()
	defer s.swept(time.Now())
	at = math.MaxInt64
	budget := sweepBatch
	for pos := 0; pos < len(s.seen(sh)); pos += s.perShard() {
		if !s.usesAt(pos) {
			continue
		}
		t := shared(s.sharing(sh.spaces, pos))
		if t == nil {
			continue
		}
		n, done := s.sweepTimers(sh, t, pos, now, &budget)
		removed += n
		if !done {
			return removed, 0, true
		}
		if unit, ok := t.nextUnit(); ok {
			at = min(at, s.sweeper.ms(unit))
		}
	}
	return removed, at, false
}

// sweepTimers turns one wheel to now, within the budget of entries; done: nothing more is due.
func (s *Store) sweepTimers(sh *shard, t *timers, pos int, now int64, budget *int) (removed int, done bool) {
	unit := uint32(0) // the last unit that has begun
	if now > s.sweeper.base {
		unit = uint32(min((now-s.sweeper.base)/wheelUnit, math.MaxUint32))
	}
	var buf [chunkEntries]uint64
	db := s.database(pos)
	for *budget > 0 {
		if len(t.owed) > 0 {
			removed += s.fireOwed(sh, t, db, now, budget)
			continue
		}
		from, entries, ok := t.pop(s, unit, &buf)
		if !ok {
			return removed, true
		}
		s.warm(t, entries, from.now)
		for _, e := range entries {
			if at := uint32(e); at > from.now {
				from.add(s, uint32(e>>32), at) // one level down
			} else if *budget > 0 {
				removed += s.fire(t, db, uint32(e>>32), now, budget)
			} else {
				t.owed = append(t.owed, uint32(e>>32)) // what was removed already took long
			}
			*budget--
		}
		s.renew(t, len(entries)) // two items with the same half hash queue each other's entries again
	}
	return removed, false
}

// warm reads what the entries that are about to fire will need: first all their buckets, then all their items, so that the processor waits
// for many lines of memory at a time. An item costs 630 ns to sweep with it, 900 ns without (BenchmarkSweep).
func (s *Store) warm(t *timers, entries []uint64, now uint32) {
	var probes [chunkEntries]table.Probe
	n := 0
	for _, e := range entries {
		if ks := t.space(uint32(e >> 32)); ks != nil && uint32(e) <= now {
			probes[n] = ks.tab.Find(e >> 32)
			n++
		}
	}
	sum := uint64(0)
	for i := range probes[:n] {
		sum += probes[i].First()
	}
	for i := range probes[:n] {
		if probes[i].Next() {
			sum += *s.mem.Word(probes[i].Ref())
		}
	}
	s.sweeper.warmed = sum
}

// fire removes the items that a wheel entry may mean and that are due, and queues those again that are due later.
func (s *Store) fire(t *timers, db int, hash uint32, now int64, budget *int) (removed int) {
	ks := t.space(hash)
	if ks == nil || s.postpone(ks, hash, now) {
		return 0
	}
	removed = s.fireItems(ks, db, hash, now, budget)
	if ks.timed > 0 && s.timedDue(ks, hash, now).Ok() {
		t.owed = append(t.owed, hash) // how much that is, nobody knows: it has a budget of its own
		return removed
	}
	s.requeue(ks, hash)
	return removed
}

// postpone queues an entry again if its slot is hidden or frozen, or a snapshot has to read its bucket first.
func (s *Store) postpone(ks *keyspace, hash uint32, now int64) bool {
	if s.exemptEntry(ks, hash) {
		ks.wheel.add(s, hash, s.sweeper.unit(now+asideLook))
		return true
	}
	if !s.askFor(ks, ks.tab.Index(uint64(hash))) {
		return false
	}
	ks.wheel.add(s, hash, s.sweeper.unit(now)+1)
	return true
}

// bytesPerEntry is how many bytes of a structure cost as much to free on the spot as an entry of the wheel.
const bytesPerEntry = 256

// fireItems removes the items of a hash that are due. What they own, as far as it is freed here, counts against the budget.
func (s *Store) fireItems(ks *keyspace, db int, hash uint32, now int64, budget *int) (removed int) {
	for p := ks.tab.Find(uint64(hash)); p.Next(); {
		if !p.Marked() {
			continue
		}
		if it := s.item(p.Ref()); it.ExpireAt() <= now {
			if n := it.Owned(); n <= freeAtOnce {
				*budget -= int(n / bytesPerEntry)
			}
			s.gone(ks, db, &p, it, Expired)
			s.counts.expired.Add(1)
			removed++
			p = ks.tab.Find(uint64(hash)) // removal used it up
		}
	}
	return removed
}

// requeue queues the items that a wheel entry may mean and that are due later.
func (s *Store) requeue(ks *keyspace, hash uint32) {
	for p := ks.tab.Find(uint64(hash)); p.Next(); {
		if !p.Marked() && ks.timed == 0 {
			continue
		}
		it := s.item(p.Ref())
		if at := s.due(it); at != 0 && s.short(s.hash(it.Name())) == hash {
			ks.wheel.add(s, hash, s.sweeper.unit(at))
		}
	}
}

// sweeps tells whether the sweeper is to do anything.
func (s *Store) sweeps() bool { return s.active.Load() && !s.holdsExpiry() }

// HoldExpiry keeps items that are due, and those of which parts are, where they are for as long as it is on, though readers do not see them: the data does not change
// by itself. Writing to such an item still removes it first.
func (s *Store) HoldExpiry(on bool) {
	s.held.Store(on)
	s.sweeper.ring()
}

// HoldExpiryFrom is HoldExpiry from a time on, in Unix ms, unless a later one is set before that: so it holds at once for a process that has stood still.
func (s *Store) HoldExpiryFrom(at int64) {
	if s.heldFrom.Swap(at) <= s.now() {
		s.sweeper.ring()
	}
}

func (s *Store) holdsExpiry() bool { return s.held.Load() || s.now() >= s.heldFrom.Load() }

// SetActiveExpire turns the sweeper on or off; off, expired items only go when they are met.
func (s *Store) SetActiveExpire(on bool) {
	s.active.Store(on)
	s.sweeper.ring()
}

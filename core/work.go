// Work: what the store does beside what it was asked for, as far as others may have to wait for it.

package core

import (
	"bytes"
	"time"
)

// Work is a kind of it.
type Work uint8

const (
	Sweeping Work = iota // removing what is due: the batches of one round over the shards together
	Evicting             // making room for a write
)

// OnWork has f told how long each piece of such work takes from now on; nil ends that. f must not call the store, and may be called by several
// goroutines and while shards are locked.
func (s *Store) OnWork(f func(w Work, took time.Duration)) {
	if f == nil {
		s.onWork.Store(nil)
		return
	}
	s.onWork.Store(&f)
}

// swept is told when a batch of sweeping began that is over now.
func (s *Store) swept(began time.Time) {
	took := int64(time.Since(began))
	s.counts.sweeping.Add(took)
	s.sweeper.worked.Add(took)
}

// disownExpired is disown for an item that has expired. Freeing a large value is most of the work of its expiry, so it is
// reported as Sweeping, though it runs in the background.
func (s *Store) disownExpired(it Item) {
	if it.Owned() <= freeAtOnce {
		s.disown(it)
		return
	}
	s.sizes.dying.Add(it.Owned())
	s.freer.pending.Add(1)
	s.freeLater(&expiredBody{Body: s.openBody(it.Type(), bytes.Clone(it.Value())), s: s})
}

// expiredBody measures the time spent on freeing a body, without the pauses in between.
type expiredBody struct {
	Body
	s    *Store
	took time.Duration
}

func (b *expiredBody) FreeStep(budget int) (done bool) {
	began := time.Now()
	done = b.Body.FreeStep(budget)
	b.took += time.Since(began)
	if f := b.s.onWork.Load(); done && f != nil {
		(*f)(Sweeping, b.took)
	}
	return done
}

// sweepCycle is how much work of sweeping is told of as one piece, if there is so much in a row: what Redis allows its expire cycle.
const sweepCycle = 25 * time.Millisecond

// tellSwept tells of the sweeping that nobody was told of yet, once it is at least so long.
func (s *Store) tellSwept(least time.Duration) {
	if took := time.Duration(s.sweeper.worked.Load()); took >= least {
		s.sweeper.worked.Add(-int64(took))
		if f := s.onWork.Load(); f != nil {
			(*f)(Sweeping, took)
		}
	}
}

// overLimit keeps the time for which the memory in use was over the limit, as far as those saw it who wanted room. now is on the store's clock.
func (s *Store) overLimit(over bool, now int64) {
	since := s.counts.overSince.Load()
	switch {
	case over && since == 0:
		s.counts.overSince.CompareAndSwap(0, max(now, 1))
	case !over && since != 0 && s.counts.overSince.CompareAndSwap(since, 0):
		s.counts.overFor.Add(max(now-since, 0))
	}
}

// OverLimit tells in ms for how long the memory in use has been over the limit, now (0: it is not) and in all.
func (s *Store) OverLimit() (now, total int64) {
	if since := s.counts.overSince.Load(); since != 0 {
		now = max(s.now()-since, 0)
	}
	return now, s.counts.overFor.Load() + now
}

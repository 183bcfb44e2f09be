// Stalls and unreadable values: what keeps a store from serving. None of this waits for the store or its disk.

package core

import (
	"sync"
	"sync/atomic"
	"time"
)

// stopwatch measures one operation at a time on the monotonic clock. Any goroutine may read it.
type stopwatch struct{ began atomic.Pointer[time.Time] }

func (w *stopwatch) start() {
	now := time.Now()
	w.began.Store(&now)
}

func (w *stopwatch) stop() { w.began.Store(nil) }

// elapsed is 0 while no operation is running.
func (w *stopwatch) elapsed() time.Duration {
	if began := w.began.Load(); began != nil {
		return time.Since(*began)
	}
	return 0
}

const (
	probePeriod  = 500 * time.Millisecond // between two checks of all shards
	probeRetry   = 50 * time.Millisecond  // of a shard that is locked
	probeRetries = 20                     // before the check queues for the lock
)

// shardProbe finds a shard that stays locked. Requests do nothing for it: it runs when Blocked is called.
type shardProbe struct {
	mu      sync.Mutex // guards last and running; a leaf
	last    time.Time
	running bool
	waiting stopwatch // for the current shard
}

// Blocked returns for how long one holder has kept the store, or one of its shards, locked. A shard counts from the
// first call that finds it locked. Shards under HoldLong are left to their holder to report.
func (s *Store) Blocked() time.Duration {
	p := &s.probe
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.running && time.Since(p.last) >= probePeriod {
		p.last = time.Now()
		for i := range s.shards {
			if p.running = s.isLocked(i); p.running {
				s.spawn("check of a locked shard", func() { s.awaitShards(i) })
				break
			}
		}
	}
	return max(s.gate.blockedFor(), p.waiting.elapsed())
}

// isLocked reports whether a shard is locked, other than under HoldLong.
func (s *Store) isLocked(i int) bool {
	if !s.shards[i].mu.TryLock() {
		return !s.holds.mark[i].Load()
	}
	s.shards[i].mu.Unlock()
	return false
}

// awaitShards waits for each shard from the first on.
func (s *Store) awaitShards(first int) {
	p := &s.probe
	defer func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.running = false
	}()
	defer p.waiting.stop()
	for i := first; i < len(s.shards); i++ {
		for tries := 0; s.isLocked(i); tries++ {
			if tries == 0 {
				p.waiting.start()
			} else if tries == probeRetries { // TryLock can miss every gap of a busy shard; only Lock is fair
				s.shards[i].mu.Lock()
				p.waiting.stop()
				s.shards[i].mu.Unlock()
				break
			}
			select {
			case <-s.stop:
				return
			case <-time.After(probeRetry):
			}
		}
		p.waiting.stop()
	}
}

// TierHealth is the state of the tier's disk.
type TierHealth struct {
	Stalled    time.Duration // for how long a write has been running, or no pending read has completed
	Unreadable int           // values whose last read failed; counted up to a few thousand
	Failing    bool          // a read has failed within the last ten seconds

	Unwritable time.Duration // for how long writes have been failing; 0 if the last one succeeded
	Undersized bool          // the file system has no room for TierOptions.Size
}

const failingFor = 10 * time.Second

// tierHealth is what TierHealth is made from.
type tierHealth struct {
	writing stopwatch
	refused stopwatch                   // runs while writes fail
	failed  stopwatch                   // started by each failed read
	keep    atomic.Pointer[func() bool] // see KeepUnreadable

	mu        sync.Mutex // guards completed, and changes of reading; a leaf
	completed int64      // background reads, when reading was started
	reading   stopwatch
}

// TierHealth returns the zero value without a tier. Stalled reads count from the first call that finds them pending.
func (s *Store) TierHealth() TierHealth {
	if s.tier == nil {
		return TierHealth{}
	}
	h, log := &s.tier.health, s.tier.log
	h.mu.Lock()
	if pending, completed := log.Progress(); pending == 0 {
		h.reading.stop()
	} else if completed != h.completed || h.reading.began.Load() == nil {
		h.completed = completed
		h.reading.start()
	}
	h.mu.Unlock()
	health := TierHealth{Stalled: max(h.writing.elapsed(), h.reading.elapsed()), Unreadable: log.Unreadable(),
		Failing: h.failed.began.Load() != nil && h.failed.elapsed() < failingFor, Undersized: log.Undersized()}
	if s.tier.failing.Load() {
		health.Unwritable = max(h.refused.elapsed(), 1)
	}
	return health
}

// KeepUnreadable sets a function that decides whether keys with unreadable values must stay, although the policy would
// evict them. It is called with shards locked.
func (s *Store) KeepUnreadable(keep func() bool) {
	if s.tier != nil {
		s.tier.health.keep.Store(&keep)
	}
}

func (ti *tier) keepsUnreadable() bool {
	keep := ti.health.keep.Load()
	return keep != nil && (*keep)()
}

// ForgetReadErrors is called when all data has been replaced. The old values may not have been freed yet.
func (s *Store) ForgetReadErrors() {
	if s.tier != nil {
		s.tier.log.ForgetUnreadable()
		s.tier.health.failed.stop()
	}
}

// readFailed records and reports that a stub's value is unreadable.
func (ti *tier) readFailed(stub Item, err error) *ColdError {
	failure := coldError(stub, err)
	if failure.damaged() {
		ti.log.MarkUnreadable(stub.addr())
		ti.health.failed.start()
	}
	ti.report(failure)
	return failure
}

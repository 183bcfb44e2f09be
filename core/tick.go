// The pace of periodic background tasks: they share their wake-ups, and skip most of them while the store is idle.

package core

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// tickOrigin differs between processes, so that the servers of one host do not all wake at the same moment.
var tickOrigin = time.Now()

// UntilTick returns the time until the process's next tick of a period: more than 0, and at most the period. Waking an
// idle process costs far more than what its periodic tasks then do, so tasks that sleep this long share one wake-up.
func UntilTick(period time.Duration) time.Duration {
	elapsed := time.Since(tickOrigin) % period
	if elapsed < 0 { // a virtual clock may be behind the origin
		elapsed += period
	}
	return period - elapsed
}

const (
	tickPeriod = time.Second
	idleAfter  = 3 * time.Second // without access to any key

	// IdleTick is the longest interval between the ticks of an idle store.
	IdleTick = 30 * time.Second
)

// activity records for a store's tickers whether it is in use.
type activity struct {
	_    [64]byte    // every request reads seen, so it has its own cache line
	seen atomic.Bool // since a ticker last checked
	_    [64]byte

	mu       sync.Mutex // guards the fields below and the tickers' timers; a leaf
	last     time.Time  // when seen was last found set
	sleeping []*Ticker  // those that skip ticks
}

// Wake makes the store's tickers tick every second again. Locking a key does so too.
func (s *Store) Wake() {
	if !s.activity.seen.Load() {
		s.activity.wake()
	}
}

func (a *activity) wake() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.seen.Store(true)
	for _, t := range a.sleeping {
		t.timer.Reset(UntilTick(tickPeriod))
	}
	a.sleeping = nil
}

// Ticker paces a background task whose work comes from the use of a store. It ticks every second while the store is in
// use, and rarely while it is idle.
type Ticker struct {
	activity *activity
	timer    *time.Timer
}

// NewTicker returns a ticker, which does not run before Next.
func (s *Store) NewTicker() *Ticker {
	t := &Ticker{&s.activity, time.NewTimer(time.Hour)}
	t.timer.Stop()
	return t
}

// Next schedules one tick and returns its channel. If the store is idle, ticks are skipped, but none that would be the
// last within limit. So a task passes the time until its next deadline, 0 if it has work left, or else IdleTick.
func (t *Ticker) Next(limit time.Duration) <-chan time.Time {
	a := t.activity
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.seen.Swap(false) || a.last.IsZero() {
		a.last = time.Now()
	}
	t.forget()
	wait := UntilTick(tickPeriod)
	if skipped := (min(limit, UntilTick(IdleTick)+tickPeriod/2) - wait).Truncate(tickPeriod); skipped > 0 && time.Since(a.last) >= idleAfter {
		wait += skipped
		a.sleeping = append(a.sleeping, t)
	}
	t.timer.Reset(wait)
	return t.timer.C
}

// Stop cancels the scheduled tick.
func (t *Ticker) Stop() {
	t.activity.mu.Lock()
	defer t.activity.mu.Unlock()
	t.forget()
	t.timer.Stop()
}

// forget removes t from the sleeping tickers. activity.mu is held.
func (t *Ticker) forget() {
	t.activity.sleeping = slices.DeleteFunc(t.activity.sleeping, func(other *Ticker) bool { return other == t })
}

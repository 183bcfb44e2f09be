// Tests of the pace of background tasks, in virtual time.

package core

import (
	"testing"
	"testing/synctest"
	"time"
)

// countTicks returns the number of ticks in a period, and the longest interval between them.
func countTicks(tick *Ticker, limit, period time.Duration) (n int, longest time.Duration) {
	for end := time.Now().Add(period); time.Now().Before(end); n++ {
		began := time.Now()
		<-tick.Next(limit)
		longest = max(longest, time.Since(began))
	}
	return n, longest
}

func withIdleStore(t *testing.T, f func(s *Store, tick *Ticker)) {
	synctest.Test(t, func(t *testing.T) {
		s, err := Open(Options{})
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		tick := s.NewTicker()
		defer tick.Stop()
		countTicks(tick, 0, time.Minute)
		f(s, tick)
	})
}

func TestAnIdleStoreTicksRarely(t *testing.T) {
	withIdleStore(t, func(s *Store, tick *Ticker) {
		if n, longest := countTicks(tick, IdleTick, 10*time.Minute); n > 21 || longest > IdleTick {
			t.Errorf("%d ticks in ten minutes, at most %v apart", n, longest)
		}
		synctest.Wait()
		s.activity.mu.Lock()
		compactorSleeps := len(s.activity.sleeping) == 2
		s.activity.mu.Unlock()
		if !compactorSleeps {
			t.Error("the compactor of an idle store does not skip ticks")
		}
		for _, limit := range []time.Duration{0, 2500 * time.Millisecond, 7 * time.Second} {
			if _, longest := countTicks(tick, limit, time.Minute); longest != max(time.Second, limit.Truncate(time.Second)) {
				t.Errorf("with a limit of %v, ticks are up to %v apart", limit, longest)
			}
		}
	})
}

func TestEveryLockEndsIdleness(t *testing.T) {
	withIdleStore(t, func(s *Store, tick *Ticker) {
		tx, a, b := s.NewTx(), s.Key([]byte("a")), s.Key([]byte("b"))
		for name, use := range map[string]func(){
			"Lock1":     func() { tx.Lock1(a); tx.Unlock() },
			"Lock":      func() { tx.Lock([]Key{a, b}); tx.Unlock() },
			"LockAll":   func() { tx.LockAll(); tx.Unlock() },
			"Exclusive": func() { tx.Exclusive(func() {}) },

			"TryLock1":   func() { tx.TryLock1(a); tx.Unlock() },
			"TryLock":    func() { tx.TryLock([]Key{a, b}); tx.Unlock() },
			"TryLockAll": func() { tx.TryLockAll(); tx.Unlock() },
		} {
			countTicks(tick, IdleTick, time.Minute)
			next, began := tick.Next(IdleTick), time.Now()
			tx.Enter()
			use()
			tx.Leave()
			if <-next; time.Since(began) > time.Second {
				t.Errorf("the first tick came %v after %s", time.Since(began), name)
			}
		}
	})
}

// A script may write long after it has locked its keys.
func TestTheEndOfALongCommandEndsIdleness(t *testing.T) {
	withIdleStore(t, func(s *Store, tick *Ticker) {
		tx := s.NewTx()
		for name, hold := range map[string]func(work func()){
			"HoldLong":  func(work func()) { tx.Lock1(s.Key([]byte("a"))); tx.HoldLong(); work(); tx.Unlock() },
			"Exclusive": tx.Exclusive,
		} {
			var next <-chan time.Time
			tx.Enter()
			hold(func() {
				countTicks(tick, IdleTick, time.Minute)
				next = tick.Next(IdleTick)
			})
			tx.Leave()
			ended := time.Now()
			if <-next; time.Since(ended) > time.Second {
				t.Errorf("the first tick came %v after the end of %s", time.Since(ended), name)
			}
		}
	})
}

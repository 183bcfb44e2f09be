package budget

import (
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

const mb = 1 << 20

// newBudget returns a budget of 4 MB.
func newBudget() *Budget {
	b := new(Budget)
	b.Init(func() int64 { return 4 * mb * share })
	return b
}

func never() bool { return false }

func mustGrow(t *testing.T, b *Budget, n int64) *Reservation {
	t.Helper()
	r := b.New()
	if !r.Grow(n) {
		t.Fatalf("%d bytes were refused at %+v", n, b.Stats())
	}
	return r
}

func mustWait(t *testing.T, r *Reservation, n int64, resume func()) {
	t.Helper()
	if r.Grow(n) {
		t.Fatalf("%d bytes were reserved at %+v", n, r.b.Stats())
	}
	r.Wait(resume)
}

func TestOneReservationExceedsTheBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBudget()
		if b.New().TryGrow(5 * mb) {
			t.Fatal("TryGrow took the turn")
		}
		large := mustGrow(t, b, 100*mb)
		var order []int
		waiters := []*Reservation{b.New(), b.New(), b.New()}
		for i, r := range waiters {
			mustWait(t, r, 50*mb, func() { order = append(order, i) })
		}
		mustGrow(t, b, 3*mb).Release() // what fits does not queue
		if !large.Grow(200 * mb) {
			t.Fatal("the holder of the turn cannot grow")
		}
		waiters[1].Release() // its client has gone
		large.Release()
		if !slices.Equal(order, []int{0}) || !waiters[0].Grow(70*mb) {
			t.Fatalf("resumed %v", order)
		}
		waiters[0].Release()
		waiters[2].Release()
		if got := b.Stats(); !slices.Equal(order, []int{0, 2}) || got != (Stats{Size: 4 * mb, Peak: 200 * mb, Waits: 3}) {
			t.Fatalf("resumed %v, %+v", order, got)
		}
	})
}

func TestARequestIsRepeatedAtMostTwice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBudget()
		small, large, r, resumed := mustGrow(t, b, 3*mb), mustGrow(t, b, 9*mb), b.New(), 0
		mustWait(t, r, 2*mb, func() { resumed++ })
		small.Release()
		mustGrow(t, b, 2*mb).Release()
		small = mustGrow(t, b, 2*mb)
		mustWait(t, r, 3*mb, func() { resumed++ })
		if small.Release(); resumed != 1 {
			t.Fatalf("resumed %d times while the turn is taken", resumed)
		}
		if large.Release(); resumed != 2 || !r.Grow(50*mb) {
			t.Fatalf("resumed %d times, and it does not have the turn", resumed)
		}
	})
}

func TestAnUnusedGrantExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBudget()
		large, next, resumed := mustGrow(t, b, 9*mb), b.New(), make(chan struct{})
		mustWait(t, b.New(), 9*mb, func() {})
		mustWait(t, next, 9*mb, func() { close(resumed) })
		large.Release()
		<-resumed
		next.Grow(9 * mb)
		time.Sleep(10 * claimWithin)
		if got := b.Stats(); got.Used != 9*mb || got.Waited != claimWithin {
			t.Fatalf("%+v", got)
		}
	})
}

func TestAtomicRequestsWaitForEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBudget()
		sending, first, second, late := mustGrow(t, b, 9*mb), b.New(), b.New(), b.New()
		if b.Overdrawn() {
			t.Fatal("overdrawn by one reservation")
		}
		first.GrowAtomic(9*mb, never) // does not wait for a reply to be sent
		if !b.Overdrawn() || late.HasTurn() {
			t.Fatal("not overdrawn by two reservations")
		}
		var grown, resumed atomic.Bool
		late.Wait(func() { resumed.Store(true) })
		go func() { second.GrowAtomic(9*mb, never); grown.Store(true) }()
		if time.Sleep(time.Minute); grown.Load() {
			t.Fatal("two atomic requests exceed the budget")
		}
		killed := b.New()
		killed.GrowAtomic(9*mb, func() bool { return true })
		killed.Release()
		first.Shrink(0)
		if synctest.Wait(); !grown.Load() || resumed.Load() {
			t.Fatalf("grown: %v, resumed: %v", grown.Load(), resumed.Load())
		}
		second.Release()
		if sending.Release(); !resumed.Load() || !late.HasTurn() {
			t.Fatal("the waiter did not get the turn")
		}
	})
}

// Whatever the order, all requests complete, and the use never exceeds the budget by more than the largest of them.
func TestRandomRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const largest = 10 * mb
		b := newBudget()
		var clients sync.WaitGroup
		for seed := range uint64(16) {
			clients.Go(func() {
				random, r, resumed := rand.New(rand.NewPCG(seed, 1)), b.New(), make(chan struct{}, 1)
				for range 200 {
					need, repeats := 1+random.Int64N(largest>>random.IntN(5)), 0
					for step := int64(1); step <= 4; step++ {
						if !r.Grow(need * step / 4) {
							r.Wait(func() { resumed <- struct{}{} })
							<-resumed
							step, repeats = 0, repeats+1
						}
						time.Sleep(time.Duration(random.IntN(1000)) * time.Microsecond)
					}
					if r.Release(); repeats > 2 {
						t.Errorf("a request was repeated %d times", repeats)
					}
				}
			})
		}
		clients.Wait()
		if got := b.Stats(); got.Used != 0 || got.Waiting != 0 || got.Waits == 0 || got.Peak > got.Size+largest {
			t.Fatalf("%+v", got)
		}
	})
}

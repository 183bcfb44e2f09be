// Reservation: what one request or background task holds of the budget.

package budget

import (
	"container/list"
	"time"
)

// stopEvery is how often GrowAtomic checks whether its caller still wants to wait.
const stopEvery = 50 * time.Millisecond

// Reservation is the share of one request or task. Its methods may be called from any goroutine. They take the total
// that is needed, not an increment.
type Reservation struct {
	b       *Budget
	held    int64
	exceeds bool

	wanted    int64 // the total that Grow has last refused
	needsTurn bool  // waiting for wanted bytes would not be enough
	granted   bool  // it has waited for what it holds
	queued    *list.Element
	since     time.Time // when it was queued
	resume    func()
	unclaimed *time.Timer // runs from a grant until its first use
}

// New returns an empty reservation.
func (b *Budget) New() *Reservation { return &Reservation{b: b} }

// Held returns the reserved bytes, and whether they exceed the budget.
func (r *Reservation) Held() (n int64, exceeds bool) {
	r.b.mu.Lock()
	defer r.b.mu.Unlock()
	return r.held, r.exceeds
}

// BudgetSize returns the size of r's budget.
func (r *Reservation) BudgetSize() int64 { return r.b.Size() }

// TryGrow reserves total bytes if they fit the budget. It never takes the turn, so it suits a task that runs for long
// and can do with less.
func (r *Reservation) TryGrow(total int64) bool {
	r.b.mu.Lock()
	defer r.b.mu.Unlock()
	return r.growWithin(total)
}

// growWithin reports whether r holds total bytes without a new turn.
func (r *Reservation) growWithin(total int64) bool {
	r.claim()
	if total <= r.held {
		return true
	}
	if !r.exceeds && !r.b.fits(r, total) {
		return false
	}
	r.b.set(r, total, r.exceeds)
	return true
}

// Grow reserves total bytes, within the budget or by taking the turn. If it fails, the caller drops what it has
// built, releases its locks, and calls Wait.
func (r *Reservation) Grow(total int64) bool {
	b := r.b
	b.mu.Lock()
	if r.growWithin(total) {
		b.mu.Unlock()
		return true
	}
	if b.exceeding > 0 || b.queue.Len() > 0 {
		// A request that has outgrown one grant gets the turn next, so it is repeated at most twice.
		r.wanted, r.needsTurn = total, r.granted
		b.mu.Unlock()
		return false
	}
	b.set(r, total, true)
	b.mu.Unlock()
	return true
}

// GrowAtomic is Grow for a request that cannot be repeated, and that has all the locks it needs. It blocks while
// another such request exceeds the budget, or until stop returns true. It does not wait for other holders of the turn:
// they may need its locks, or a slow client. See Budget.Overdrawn for how the budget then recovers.
func (r *Reservation) GrowAtomic(total int64, stop func() bool) {
	b := r.b
	b.mu.Lock()
	defer b.unlockAndResume()
	if r.growWithin(total) && (!r.exceeds || b.running == r) {
		return
	}
	if b.running != nil {
		b.waits++
		since := time.Now()
		for stopped := false; b.running != nil && !stopped; {
			stopped = b.awaitYield(stop)
		}
		b.waited += time.Since(since)
	}
	b.set(r, max(total, r.held), true)
	if b.running == nil {
		b.running, b.yielded = r, make(chan struct{})
	}
}

// Yield lets other callers of GrowAtomic proceed, while r keeps its memory. Call it before waiting for a lock, which they
// may hold. r may be nil.
func (r *Reservation) Yield() {
	if r == nil {
		return
	}
	r.b.mu.Lock()
	defer r.b.mu.Unlock()
	r.b.yield(r)
}

// awaitYield waits without the mutex, for stopEvery at most.
func (b *Budget) awaitYield(stop func() bool) (stopped bool) {
	yielded := b.yielded
	b.mu.Unlock()
	defer b.mu.Lock()
	select {
	case <-yielded:
		return false
	case <-time.After(stopEvery):
		return stop()
	}
}

// HasTurn reports whether r has the turn. If not, Wait queues it for the turn.
func (r *Reservation) HasTurn() bool {
	r.b.mu.Lock()
	defer r.b.mu.Unlock()
	if r.claim(); !r.exceeds {
		r.wanted, r.needsTurn = 0, true
	}
	return r.exceeds
}

// Wait releases what r holds and queues it for what Grow has refused. resume is called once that is reserved, from any
// goroutine and possibly before Wait returns. It must not block. Release cancels the wait.
func (r *Reservation) Wait(resume func()) {
	b := r.b
	b.mu.Lock()
	defer b.unlockAndResume()
	r.clear()
	b.enqueue(r, resume)
}

// WaitHolding is Wait for a caller that cannot drop what it has: r keeps its bytes. The first waiter can always get the
// turn, so that causes no deadlock.
func (r *Reservation) WaitHolding(resume func()) {
	r.b.mu.Lock()
	defer r.b.unlockAndResume()
	r.b.enqueue(r, resume)
}

// Resuming wraps the function that resumes a request which keeps r while it waits for something else. As after Wait, the
// memory is taken back unless the request uses it soon: its connection may not run again. r may be nil.
func (r *Reservation) Resuming(resume func()) func() {
	if r == nil {
		return resume
	}
	return func() {
		r.b.mu.Lock()
		if r.held > 0 {
			r.awaitClaim()
		}
		r.b.mu.Unlock()
		resume()
	}
}

// Shrink keeps total bytes at most. The request has ended, or needs no more than that.
func (r *Reservation) Shrink(total int64) {
	b := r.b
	b.mu.Lock()
	defer b.unlockAndResume()
	r.claim()
	b.yield(r)
	total = min(total, r.held)
	b.set(r, total, r.exceeds && total > b.Size()-b.within)
}

// Release gives everything back. r can be used again. A nil reservation holds nothing.
func (r *Reservation) Release() {
	if r == nil {
		return
	}
	r.b.mu.Lock()
	defer r.b.unlockAndResume()
	r.clear()
	r.granted = false
}

func (r *Reservation) clear() {
	r.claim()
	r.b.dequeue(r)
	r.b.yield(r)
	r.b.set(r, 0, false)
}

func (r *Reservation) awaitClaim() {
	r.claim()
	r.unclaimed = time.AfterFunc(claimWithin, r.expire)
}

func (r *Reservation) claim() {
	if r.unclaimed != nil {
		r.unclaimed.Stop()
		r.unclaimed = nil
	}
}

// expire takes back a grant that has not been used.
func (r *Reservation) expire() {
	r.b.mu.Lock()
	defer r.b.unlockAndResume()
	if r.unclaimed != nil {
		r.clear()
	}
}

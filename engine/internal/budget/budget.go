// Package budget bounds the working memory of a server: what requests and background tasks allocate in proportion to
// the data, such as a sort buffer or a large reply.
//
// Memory is reserved before it is allocated. Reservations that fit the budget run in parallel. One more may exceed it
// by any amount: it has the turn, so every request completes that would complete alone. The others wait in the order
// of their arrival.
//
// The budget's mutex is a leaf: it may be taken with shards locked.
package budget

import (
	"container/list"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// Free is how much a request may use without a reservation.
	Free = 128 << 10

	share     = 32 // of maxmemory
	minSize   = 1 << 20
	unlimited = 256 << 20 // the size without maxmemory

	// claimWithin is how long memory is kept for a waiter that has been resumed. Its connection may not run again soon.
	claimWithin = time.Second
)

// SizeFor returns the budget of a server with the given maxmemory, which is 0 for no limit.
func SizeFor(maxMemory int64) int64 {
	if maxMemory <= 0 {
		return unlimited
	}
	return max(maxMemory/share, minSize)
}

// Budget is the working memory of one server. Call Init before any other method.
type Budget struct {
	maxMemory func() int64
	overdrawn atomic.Bool // exceeding > 1

	mu        sync.Mutex // guards what follows, and the fields of all reservations
	within    int64      // bytes of the reservations that fit
	beyond    int64      // bytes of those that exceed the budget
	exceeding int        // their number; above 1 only through GrowAtomic
	running   *Reservation
	yielded   chan struct{} // closed when running becomes nil
	queue     list.List     // of *Reservation
	peak      int64
	waits     int64
	waited    time.Duration
}

// Init sets the source of maxmemory, which may change at run time.
func (b *Budget) Init(maxMemory func() int64) { b.maxMemory = maxMemory }

// Size returns the current size in bytes.
func (b *Budget) Size() int64 { return SizeFor(b.maxMemory()) }

// Overdrawn reports that GrowAtomic has exceeded the budget beside another reservation. Requests that cannot be
// repeated then wait for the turn before they start, so that such excesses do not add up. It costs one atomic load.
func (b *Budget) Overdrawn() bool { return b.overdrawn.Load() }

// Stats are the figures of a budget.
type Stats struct {
	Size, Used, Peak int64 // Used and Peak include the reservation that exceeds Size
	Waiting          int
	Waits            int64
	Waited           time.Duration // by the waits that have ended
}

// Stats may be called from any goroutine.
func (b *Budget) Stats() Stats {
	b.mu.Lock()
	defer b.mu.Unlock()
	return Stats{Size: b.Size(), Used: b.within + b.beyond, Peak: b.peak, Waiting: b.queue.Len(), Waits: b.waits, Waited: b.waited}
}

// ResetStats sets the counters to zero, and the peak to the current use.
func (b *Budget) ResetStats() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.peak, b.waits, b.waited = b.within+b.beyond, 0, 0
}

// fits reports whether r may hold total bytes within the budget.
func (b *Budget) fits(r *Reservation, total int64) bool {
	return !r.exceeds && total-r.held <= b.Size()-b.within
}

// set changes what r holds.
func (b *Budget) set(r *Reservation, total int64, exceeds bool) {
	if r.exceeds {
		b.beyond, b.exceeding = b.beyond-r.held, b.exceeding-1
	} else {
		b.within -= r.held
	}
	if r.held, r.exceeds = total, exceeds; exceeds {
		b.beyond, b.exceeding = b.beyond+total, b.exceeding+1
	} else {
		b.within += total
	}
	b.peak = max(b.peak, b.within+b.beyond)
	b.overdrawn.Store(b.exceeding > 1)
}

// unlockAndResume grants what it can to the waiters at the head of the queue, unlocks, and resumes them.
func (b *Budget) unlockAndResume() {
	var resumes []func()
	for e := b.queue.Front(); e != nil; e = b.queue.Front() {
		r := e.Value.(*Reservation)
		fits := !r.needsTurn && b.fits(r, r.wanted)
		if !fits && b.exceeding > 0 {
			break
		}
		resumes = append(resumes, r.resume)
		b.dequeue(r)
		b.set(r, r.wanted, !fits)
		r.granted = true
		r.awaitClaim()
	}
	b.mu.Unlock()
	for _, resume := range resumes {
		resume()
	}
}

func (b *Budget) enqueue(r *Reservation, resume func()) {
	b.waits++
	r.resume, r.since, r.queued = resume, time.Now(), b.queue.PushBack(r)
}

func (b *Budget) dequeue(r *Reservation) {
	if r.queued != nil {
		b.queue.Remove(r.queued)
		b.waited += time.Since(r.since)
		r.queued, r.resume = nil, nil
	}
}

// yield ends the part of r's turn during which GrowAtomic waits for it.
func (b *Budget) yield(r *Reservation) {
	if b.running == r {
		b.running = nil
		close(b.yielded)
	}
}

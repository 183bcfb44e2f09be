// Insight: what the engine holds, and the goroutine that collects and walks.

package insight

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
)

// Pace: while a walk is under way, a slice of work every pause. Between walks there is nothing to do but to collect.
const (
	every = time.Second
	pause = 50 * time.Millisecond  // every time the scheduler has to find a thread, which costs as much as the slice where there is one processor
	slice = 200 * time.Microsecond // half a percent of a processor
	rest  = time.Minute            // from one walk's end to the next one's begin, if the data has changed

	atOnce = 1 << 14 // items that are looked at for an answer at once: some 2 ms
)

// Insight learns about one store.
type Insight struct {
	store   *core.Store
	lookups func() (hits, misses int64)
	stop    chan struct{}
	once    sync.Once

	mu        sync.Mutex // guards the rest
	last, now *census    // the last whole walk and the one under way; nil without
	hot       hotKeys
	advisor   advisor
	collected time.Time
	accesses  []core.Access // scratch
	closed    bool
}

// New has the workers of a store take notes. lookups tells how many of the engine's look-ups have been hits and misses so far. Without Start, reports come from what is
// looked at when they are asked for.
func New(store *core.Store, lookups func() (hits, misses int64)) *Insight {
	store.Tap()
	return &Insight{store: store, lookups: lookups, stop: make(chan struct{}), collected: time.Now()}
}

// Start begins to learn in the background, until Close.
func (in *Insight) Start(log hclog.Logger) { engine.Go("insight", log, in.run) }

// Close ends it. Nobody looks at the store any more when it returns.
func (in *Insight) Close() {
	in.once.Do(func() { close(in.stop) })
	in.mu.Lock()
	in.closed = true
	in.mu.Unlock()
}

func (in *Insight) run() {
	tx := in.store.NewTx()
	tick := in.store.NewTicker()
	defer tick.Stop()
	for next := tick.Next(0); ; {
		select {
		case <-in.stop:
			return
		case <-next:
		}
		if in.work(tx, time.Now()) {
			next = time.After(pause)
		} else {
			next = tick.Next(core.IdleTick)
		}
	}
}

// work does a slice of what there is to do; more: a walk is under way.
func (in *Insight) work(tx *core.Tx, now time.Time) (more bool) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.closed {
		return false
	}
	if now.Sub(in.collected) >= every-pause { // a tick may be less late than the one before
		in.collect(now)
	}
	if in.now == nil && !in.due(now) {
		return false
	}
	if !tx.TryEnter() { // somebody has the store to himself
		return true
	}
	defer tx.Leave()
	for began := time.Now(); time.Since(began) < slice; {
		if in.step(tx, now) {
			return false
		}
	}
	return true
}

// collect takes what the workers have noted.
func (in *Insight) collect(now time.Time) {
	all := in.accesses[:0]
	in.store.Drain(func(uses []core.Use, accesses []core.Access) {
		for _, u := range uses {
			in.hot.note(u)
		}
		all = append(all, accesses...)
	})
	seconds := now.Sub(in.collected).Seconds()
	in.collected = now
	in.hot.pass(seconds)
	slices.SortStableFunc(all, func(a, b core.Access) int { return cmp.Compare(a.At, b.At) })
	hits, misses := in.lookups()
	in.advisor.learn(in.store, all, hits, misses, seconds)
	in.accesses = all
	in.advisor.prepare(in.store, fingerprintOf(in.store).items, now)
}

// due tells whether it is time for another walk.
func (in *Insight) due(now time.Time) bool {
	data := fingerprintOf(in.store)
	return in.last == nil || in.last.outdated(data) || now.Sub(in.last.ended) >= rest && in.last.data != data
}

// step goes on with the walk, or begins one; done: it has ended. tx is in the store and has nothing locked.
func (in *Insight) step(tx *core.Tx, now time.Time) (done bool) {
	if in.now == nil {
		in.now = newCensus(in.store)
	}
	if !in.now.step(in.store, tx, now) {
		return false
	}
	in.last, in.now = in.now, nil
	return true
}

// census gives the best there is to answer from. A small store is walked on the spot, so that one sees what one has just done.
func (in *Insight) census(tx *core.Tx, now time.Time) *census {
	data := fingerprintOf(in.store)
	if tx != nil && data.items <= atOnce && (in.last == nil || in.last.data != data) {
		in.now = nil
		for !in.step(tx, now) {
		}
	}
	if in.last != nil && !in.last.outdated(data) {
		return in.last
	}
	for tx != nil && (in.now == nil || in.now.seen < atOnce) {
		if in.step(tx, now) {
			return in.last
		}
	}
	if in.now == nil {
		return newCensus(in.store)
	}
	in.now.items = data.items
	return in.now
}

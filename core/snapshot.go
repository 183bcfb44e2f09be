// Snapshot: a point-in-time walk over everything while writers go on.

package core

import (
	"context"
	"errors"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
)

// ErrBusy says that a snapshot is running already.
var ErrBusy = errors.New("core: a snapshot is running")

// A Snapshot walks all items as they were when it began, bucket by bucket, without a copy of them. A writer that is about to change a bucket
// which the walk has not reached hands it to the sink first; so the extra memory is a bit per bucket, and while it runs tables do not
// split or join. Items that were expired but not yet removed are walked too.
type Snapshot struct {
	s    *Store
	mu   sync.Mutex // guards sink, err and asks; taken under shard mutexes
	sink func(db int, it Item) error
	err  error
	asks []ask
	all  []*keyspaceAt

	apart Apart
	cold  coldQueue

	whole     bool        // of all slots
	congested atomic.Bool // see Congest

	// Between, if not nil, is called by Run between pieces of the walk, with nothing locked: it may wait for whatever the sink fills.
	Between func()
}

// keyspaceAt is a keyspace and where it was when the snapshot began.
type keyspaceAt struct {
	*keyspace
	shard *shard
}

// walk is what a snapshot still has to see of a keyspace. The shard's mutex guards it.
type walk struct {
	snap   *Snapshot
	of     *keyspaceAt
	db     int
	handed []uint64 // bit per bucket
	next   int      // first bucket that the walk has not looked at, unless it was asked to
	last   bool     // the keyspace was flushed: nobody else knows it any more
	given  int64    // bytes of items that the walk has given under this hold of the lock

	big   []Item        // those of a bucket that are read apart
	bigAt int           // the bucket
	done  chan struct{} // closed when they have been

	later map[int][]Item // by bucket: big items that are still to be read, although a writer has handed over their neighbors
}

// Snapshot begins one: what is in the store at this moment goes to sink, called by one goroutine at a time under a shard's lock (a copy of a cold item needs none), in no
// particular order. sink must copy what it keeps; a slow sink slows writers down, an error ends the snapshot. The caller then
// calls Run. began, if not nil, runs at the very moment of the snapshot: every change that the journal got before is in it, none that
// it gets later; it must be quick and leave the store alone. It takes the store exclusively for some µs per shard: not to be
// called between Enter and Leave.
func (s *Store) Snapshot(began func(), sink func(db int, it Item) error) (*Snapshot, error) {
	return s.SnapshotApart(Apart{}, began, sink)
}

// SnapshotApart is Snapshot that has big items read apart.
func (s *Store) SnapshotApart(apart Apart, began func(), sink func(db int, it Item) error) (*Snapshot, error) {
	return s.snapshot(nil, apart, began, sink)
}

// SnapshotSlots is SnapshotApart for some slots: it costs what they hold, and writers of others notice nothing.
func (s *Store) SnapshotSlots(slots *Slots, apart Apart, began func(), sink func(db int, it Item) error) (*Snapshot, error) {
	return s.snapshot(slots, apart, began, sink)
}

// snapshot begins one, of all slots if slots is nil.
func (s *Store) snapshot(slots *Slots, apart Apart, began func(), sink func(db int, it Item) error) (*Snapshot, error) {
	n := &Snapshot{s: s, sink: sink, apart: apart, whole: slots == nil}
	var places []int // found before everybody has to wait
	for place := range s.places() {
		if slots == nil || slots.Has(place) {
			places = append(places, place)
		}
	}
	t := s.NewTx()
	t.Enter()
	defer t.Leave()
	t.Exclusive(func() {
		if s.walk != nil {
			n = nil
			return
		}
		s.walk = n
		for db := range s.databases {
			if !s.uses(db) {
				continue
			}
			for _, place := range places {
				n.begin(db, place)
			}
		}
		if began != nil {
			began()
		}
	})
	if n == nil {
		return nil, ErrBusy
	}
	return n, nil
}

func (n *Snapshot) begin(db, place int) {
	sh := &n.s.shards[place/n.s.perShard()]
	ks := n.s.spaceAt(sh, db, place)
	if ks == nil || ks.tab.Len() == 0 {
		return
	}
	ks.tab.Freeze()
	at := &keyspaceAt{ks, sh}
	ks.walk = &walk{snap: n, of: at, db: db, handed: make([]uint64, (ks.tab.Buckets()+63)/64)}
	n.all = append(n.all, at)
}

// hand gives a bucket to the sink if it has not seen it, for somebody who is about to change it. What of it is being read apart is waited for.
func (w *walk) hand(ks *keyspace, bucket int) {
	if w.reads(bucket) {
		<-w.done
		return
	}
	if !w.mark(bucket) {
		for _, it := range w.later[bucket] {
			w.snap.take(w.db, it)
		}
		delete(w.later, bucket)
		return
	}
	for p := ks.tab.At(bucket); p.Next(); {
		w.snap.take(w.db, w.snap.s.item(p.Ref()))
	}
}

// take takes an item that is handed over.
func (n *Snapshot) take(db int, it Item) {
	if it.Cold() {
		n.postpone(db, it)
		return
	}
	if n.apart.Handed != nil {
		taken, err := n.apart.Handed(db, it)
		if err != nil {
			n.fail(err)
		}
		if taken {
			return
		}
	}
	n.sinkOne(db, it)
}

func (n *Snapshot) sinkOne(db int, it Item) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.err == nil {
		n.err = n.sink(db, it)
	}
}

// mark takes note that the snapshot gets a bucket now; false: it has it already.
func (w *walk) mark(bucket int) bool {
	if w.has(bucket) {
		return false
	}
	w.handed[bucket>>6] |= 1 << (bucket & 63)
	return true
}

func (w *walk) has(bucket int) bool { return w.handed[bucket>>6]&(1<<(bucket&63)) != 0 }

// give gives a bucket to the sink if it has not seen it. Big items are left in big.
func (w *walk) give(ks *keyspace, bucket int) {
	if !w.mark(bucket) {
		w.big, w.bigAt = append(w.big, w.later[bucket]...), bucket
		delete(w.later, bucket)
		return
	}
	n := w.snap
	n.mu.Lock()
	defer n.mu.Unlock()
	for p := ks.tab.At(bucket); n.err == nil && p.Next(); {
		if it := n.s.item(p.Ref()); it.Cold() {
			n.postpone(w.db, it)
		} else if n.apart.takes(it) {
			w.big, w.bigAt = append(w.big, it), bucket
		} else {
			w.given += it.Bytes()
			n.err = n.sink(w.db, it)
		}
	}
}

// How much is walked under one hold of a shard's lock: so many buckets, or fewer if their items have so many bytes.
const (
	walkBatch = 32
	walkBytes = 16 << 10
)

// yieldEvery is after how many steps the walk lets other goroutines have its processor: about 250 µs. Go's scheduler takes it away only after ten ms, and a
// loop that wakes up waits for it.
const yieldEvery = 4

// Run walks until everything is handed to the sink, or until ctx ends or the sink fails. Either way the snapshot is over.
func (n *Snapshot) Run(ctx context.Context) error {
	for all := n.all; len(all) > 0; {
		same := slices.IndexFunc(all, func(ks *keyspaceAt) bool { return ks.walk.db != all[0].walk.db })
		if same < 0 {
			same = len(all)
		}
		n.walkShards(ctx, all[:same])
		all = all[same:]
	}
	n.readCold(1)
	t := n.s.NewTx()
	t.Enter()
	t.Exclusive(func() { n.s.walk = nil })
	t.Leave()
	n.readAsked()
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.err
}

// walkShards walks the shards of one database by turns. Who waits for a shard's lock gets it after one step; were it taken again at once, they would wait
// until the mutex notices that they starve, which was 10 to 20 ms for one request in a hundred.
func (n *Snapshot) walkShards(ctx context.Context, left []*keyspaceAt) {
	for len(left) > 0 {
		more := left[:0]
		for i, ks := range left {
			if err := ctx.Err(); err != nil {
				n.fail(err)
			}
			if n.Between != nil {
				n.Between()
			}
			n.readAsked()
			n.readCold(coldBatch)
			w := ks.walk
			if n.step(ks) {
				more = append(more, ks)
				n.readApart(w) // without a lock: nobody else touches big while it holds something
			}
			if i%yieldEvery == 0 {
				runtime.Gosched()
			}
		}
		left = more
	}
}

func (n *Snapshot) fail(err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.err == nil {
		n.err = err
	}
}

func (n *Snapshot) failed() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.err != nil
}

// AnyTimed tells whether the snapshot has values with timed parts. Only for its began, and as exact as that moment.
func (s *Store) AnyTimed() bool {
	for i := range s.shards {
		for pos, ks := range s.shards[i].spaces {
			if ks != nil && ks.timed > 0 && s.usesAt(pos) {
				return true
			}
		}
	}
	return false
}

// step walks some buckets of a keyspace, up to one that has big items in it; at its end, or if the snapshot failed, it sets it free. more: there are buckets left.
func (n *Snapshot) step(ks *keyspaceAt) (more bool) {
	token := n.s.gate.RLock()
	defer n.s.gate.RUnlock(token)
	ks.shard.mu.Lock()
	defer ks.shard.mu.Unlock()
	w := ks.walk
	w.given = 0
	for i := 0; i < walkBatch && w.given < walkBytes; i++ {
		if w.next == ks.tab.Buckets() || n.failed() {
			ks.walk = nil
			if w.last { // its table stays frozen, as long as it was when it was counted as dying
				n.s.freeLater(nil, ks.keyspace)
				return false
			}
			before := ks.tab.Bytes()
			ks.tab.Thaw()
			n.s.tableChanged(ks.keyspace, before)
			return false
		}
		ks.tab.AheadIn(w.next + 2)
		opened := n.open(w, w.next)
		if w.next++; opened {
			break
		}
	}
	return true
}

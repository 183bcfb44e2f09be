// Scan, Each and Random: looking over a whole database, one shard's lock at a time.

package core

import (
	"math/bits"
	"math/rand/v2"

	"github.com/cachesrv/cachesrv/core/table"
)

// Scan visits about count items from a cursor on and returns the next cursor; 0 starts and ends. A key that is there from start to
// end is visited, however the database grows or shrinks meanwhile; one may be visited twice. No lock may be held but LockAll's; f
// runs under the shard's lock and must not use the Tx. A cursor nobody gave is no harm.
func (t *Tx) Scan(db int, cursor uint64, count int, f func(Item)) uint64 {
	places := t.s.places()
	placeBits := bits.TrailingZeros(uint(places))
	place, at := int(cursor)&(places-1), cursor>>placeBits
	for visited := 0; place < places; {
		if t.s.asideAt(place) {
			place, at = place+1, 0
			continue
		}
		var n int
		at, n = t.scanPlace(db, place, at, count-visited, f)
		visited += n
		if at == 0 {
			place++
		}
		if visited >= max(count, 1) {
			break
		}
	}
	if place == places {
		return 0
	}
	return at<<placeBits | uint64(place)
}

// scanPlace is Scan for one keyspace; it tells how many items it has visited too.
func (t *Tx) scanPlace(db, place int, at uint64, count int, f func(Item)) (next uint64, visited int) {
	t.withSpace(db, place, func(ks *keyspace) {
		for steps := 0; ; steps++ {
			next = ks.tab.Scan(at, func(p table.Probe) {
				visited++
				if it := t.scanned(t.s.item(p.Ref())); it.Ok() {
					f(it)
				}
			})
			if at = next; at == 0 || visited >= count || steps > 10*count {
				return
			}
		}
	})
	return next, visited
}

// withSpace runs f under the lock of one of a database's keyspaces, unless that is empty.
func (t *Tx) withSpace(db, place int, f func(ks *keyspace)) {
	if t.s.countAt(db, place).items.Load() == 0 {
		return
	}
	t.within(place/t.s.perShard(), func(sh *shard) {
		if ks := t.s.spaceAt(sh, db, place); ks != nil {
			f(ks)
		}
	})
}

func (t *Tx) expired(it Item) bool {
	at := it.ExpireAt()
	return at != 0 && t.Due(at)
}

// eachBatch is how many buckets Each visits under one hold of a shard's lock: some 120 items, 20 µs, less than lock spins for.
const eachBatch = 24

// eachWalk is how far Each is in one shard. While space is set, its table is frozen, so that buckets keep their items; nobody
// can take it away meanwhile, because that needs the store exclusively.
type eachWalk struct {
	space *keyspace
	next  int // bucket
	done  bool
}

// Each visits every item that is not expired once, until f says false. It goes round the shards, a batch in each, so that nobody
// finds the same shard taken again and again. Between batches others may change what comes next, unless LockAll is held; what is there from
// start to end is visited. f runs under the shard's lock and must not use the Tx.
func (t *Tx) Each(db int, f func(Item) bool) { t.each(db, 0, t.s.places(), f) }

// each is Each for so many places, from the first on.
func (t *Tx) each(db, first, places int, f func(Item) bool) {
	walks := make([]eachWalk, places)
	defer t.endEach(first, walks)
	for left := len(walks); left > 0; {
		for i := range walks {
			w := &walks[i]
			if w.done {
				continue
			}
			if w.space == nil && (t.s.countAt(db, first+i).items.Load() == 0 || places > 1 && t.s.asideAt(first+i)) {
				w.done = true
			} else if !t.eachAt(db, first+i, w, f) {
				return
			}
			if w.done {
				left--
			}
		}
	}
}

// eachAt visits a batch of the buckets that a database has at a place; false: f wants no more.
func (t *Tx) eachAt(db, place int, w *eachWalk, f func(Item) bool) (on bool) {
	t.within(place/t.s.perShard(), func(sh *shard) { on = t.eachSome(t.s.spaceAt(sh, db, place), w, f) })
	return on
}

func (t *Tx) eachSome(ks *keyspace, w *eachWalk, f func(Item) bool) bool {
	if w.space == nil {
		if w.space = ks; w.space == nil {
			w.done = true
			return true
		}
		w.space.tab.Freeze()
	}
	to := min(w.next+eachBatch, w.space.tab.Buckets())
	for ; w.next < to; w.next++ {
		for p := w.space.tab.At(w.next); p.Next(); {
			if it := t.scanned(t.s.item(p.Ref())); it.Ok() && !f(it) {
				return false
			}
		}
	}
	if w.done = w.next == w.space.tab.Buckets(); w.done {
		t.thaw(w)
	}
	return true
}

func (t *Tx) thaw(w *eachWalk) {
	before := w.space.tab.Bytes()
	w.space.tab.Thaw()
	t.s.tableChanged(w.space, before)
	w.space = nil
}

// endEach thaws what an early end, or a panic of f with its shard locked, has left frozen.
func (t *Tx) endEach(first int, walks []eachWalk) {
	if t.one != nil {
		t.Unlock()
	}
	for i := range walks {
		if w := &walks[i]; w.space != nil {
			t.within((first+i)/t.s.perShard(), func(*shard) { t.thaw(w) })
		}
	}
}

// TableBlocks tells f of the blocks that hold the tables of all databases and not items: how many of how many bytes. It takes one shard after the other.
func (t *Tx) TableBlocks(f func(bytes, n int)) {
	t.eachSpace(func(ks *keyspace) { ks.tab.Blocks(f) })
}

// eachSpace calls f for the keyspaces of all databases, each under the lock of its shard.
func (t *Tx) eachSpace(f func(ks *keyspace)) {
	for i := range t.s.shards {
		t.within(i, func(sh *shard) {
			for _, ks := range sh.spaces {
				if ks != nil {
					f(ks)
				}
			}
		})
	}
}

// Random appends the name of a random item to dst; false if there is none that is not expired.
func (t *Tx) Random(db int, dst []byte) ([]byte, bool) {
	found := false
	start := t.s.somePlace(db)
	for i := range t.s.places() {
		if found {
			break
		}
		if t.s.asideAt((start + i) % t.s.places()) {
			continue
		}
		t.withSpace(db, (start+i)%t.s.places(), func(ks *keyspace) {
			if ks.tab.Len() > 0 {
				dst, found = t.randomOf(ks, dst)
			}
		})
	}
	return dst, found
}

// randomOf takes a random item of the first bucket, from a random one on, that has any.
func (t *Tx) randomOf(ks *keyspace, dst []byte) ([]byte, bool) {
	n := ks.tab.Buckets()
	start := rand.IntN(n)
	for i := range n {
		var chosen Item
		seen := 0
		for p := ks.tab.At((start + i) % n); p.Next(); {
			if it := t.s.item(p.Ref()); !t.expired(it) {
				if seen++; rand.IntN(seen) == 0 {
					chosen = it
				}
			}
		}
		if chosen.Ok() {
			return append(dst, chosen.Name()...), true
		}
	}
	return dst, false
}

// AvgTTL is the mean remaining time in ms of some items of a database that have an expiry, 0 if there are none.
func (t *Tx) AvgTTL(db int) int64 {
	sum, n := int64(0), int64(0)
	for i, start := 0, rand.IntN(t.s.places()); i < t.s.places() && n < 32; i++ {
		t.withSpace(db, (start+i)%t.s.places(), func(ks *keyspace) {
			if ks.count.expiring.Load() == 0 {
				return
			}
			size := ks.tab.Buckets()
			from := rand.IntN(size)
			for b := 0; b < min(size, 64) && n < 32; b++ {
				for p := ks.tab.At((from + b) % size); p.Next(); {
					if p.Marked() {
						sum += max(0, t.s.item(p.Ref()).ExpireAt()-t.now)
						n++
					}
				}
			}
		})
	}
	return sum / max(n, 1)
}

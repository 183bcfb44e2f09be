// shard and keyspace: what one mutex guards.

package core

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/core/arena"
	"github.com/cachesrv/cachesrv/core/table"
)

// shard is a part of the keys of every database. mu guards everything below it.
type shard struct {
	mu        sync.Mutex
	spaces    []*keyspace // by position (database.at), nil until the first item; only as long as needed
	observers *observers  // nil without any

	contended atomic.Int32 // see Tx.Uncontended; not guarded by mu
	_         [20]byte     // a shard is a cache line
}

// Who finds a shard locked looks again for some µs: the holder is nearly through, or another thread has taken its processor. That may be the one which waits, as when a
// snapshot walks beside a loop on the same core; so it naps then, and the holder can go on.
const (
	lockSpins   = 200
	shortestNap = 20 * time.Microsecond // about as long as a background worker holds a shard
	longestNap  = time.Millisecond
)

// lock takes the shard's mutex for a worker. A goroutine that sleeps on a mutex needs several threads to be scheduled until it runs again, which
// takes ms on a busy machine, and a loop has all its connections waiting behind it; so it naps for a while first.
func (sh *shard) lock() {
	if sh.mu.TryLock() {
		return
	}
	sh.noteWait()
	for range lockSpins {
		if sh.mu.TryLock() {
			return
		}
		for range 32 { // about 15 ns without touching the mutex
		}
	}
	for pause := shortestNap; pause < longestNap; pause *= 2 {
		nap(pause)
		if sh.mu.TryLock() {
			return
		}
	}
	sh.mu.Lock()
}

// keyspace is one database's part of a shard, in cluster mode one slot.
type keyspace struct {
	tab  table.Table // after whose changes tableChanged is called
	walk *walk       // what a snapshot still has to see of it, nil without one

	count   *dbCount
	trail   *atomic.Uint64 // both in a page of its database
	*timers                // nil until the first expiry
	bytes   int64          // of the items' blocks and what they own
	owners  uint32         // items that own blocks besides their own
	timed   uint32         // items with timed parts
	// With 96 bytes it is as long as its block on the Go heap. In cluster mode there are 16,384.
}

func (s *Store) shardOf(k Key) *shard { return &s.shards[k.Hash>>s.shift] }

// space is a key's keyspace, nil if there is none yet. The shard is locked.
func (s *Store) space(db int, k Key) *keyspace { return s.spaceAt(s.shardOf(k), db, s.placeOf(k.Hash)) }

// makeSpace is space, made if needed; nil when memory is used up.
func (s *Store) makeSpace(db int, k Key) *keyspace {
	if ks := s.space(db, k); ks != nil {
		return ks
	}
	tab, ok := table.New(s.mem)
	if !ok {
		return nil
	}
	s.sizes.tables.Add(int64(tab.Bytes()))
	ks := &keyspace{tab: tab}
	s.settleIn(db, s.placeOf(k.Hash), ks)
	return ks
}

// forget is for a keyspace that leaves its place.
func (ks *keyspace) forget() {
	ks.trail.Store(0)
	ks.count.items.Store(0)
	ks.count.expiring.Store(0)
}

// lookup finds a key's slot and item, expired or not. The zero Item: not there.
func (s *Store) lookup(db int, k Key) (p table.Probe, it Item) {
	it = s.seek(db, k, &p)
	return p, it
}

// seek is lookup with the caller's probe, see table.Seek. It leaves the keyspace alone, if there is one: in cluster mode that is seldom in the cache.
func (s *Store) seek(db int, k Key, p *table.Probe) Item {
	if trail := s.trail(db, k); trail != 0 {
		if arena.Debug && trail != s.space(db, k).tab.Trail() {
			panic("core: a table has moved, and tableChanged was not called")
		}
		table.Follow(s.mem, trail, k.Hash, p)
	} else if ks := s.space(db, k); ks != nil {
		ks.tab.Seek(k.Hash, p)
	} else {
		return Item{}
	}
	for p.Next() {
		if it := s.item(p.Ref()); it.is(k.Name) {
			return it
		}
	}
	return Item{}
}

// remove takes the item that p stands on out of the keyspace and frees it. p is used up.
func (s *Store) remove(ks *keyspace, p *table.Probe, it Item) { s.removeWith(ks, p, it, s.disown) }

// removeWith is remove with another way to free what the item owns.
func (s *Store) removeWith(ks *keyspace, p *table.Probe, it Item, disown func(Item)) {
	ks.changing(p.Index(), it.ref)
	marked, timed := p.Marked(), it.Timed()
	before := ks.tab.Bytes()
	ks.tab.Remove(p)
	s.tableChanged(ks, before)
	ks.count.items.Add(-1)
	ks.leaves(it)
	disown(it)
	s.mem.Free(it.ref, len(it.b))
	if marked {
		ks.count.expiring.Add(-1)
	}
	if marked || timed {
		ks.rest(s)
	}
}

// comes and leaves keep what a keyspace counts of its items' memory.
func (ks *keyspace) comes(it Item)  { ks.counts(it, 1) }
func (ks *keyspace) leaves(it Item) { ks.counts(it, -1) }

func (ks *keyspace) counts(it Item, sign int32) {
	ks.bytes += int64(sign) * int64(it.Size())
	if it.b[1]&(ownsBlocks|hasParts) == 0 {
		return
	}
	ks.bytes += int64(sign) * it.Owned()
	if it.Owns() {
		ks.owners += uint32(sign)
	}
	if it.Timed() {
		ks.timed += uint32(sign)
	}
}

// tableChanged accounts for a table that had n bytes before, and takes note of where it is now.
func (s *Store) tableChanged(ks *keyspace, n int) {
	if trail := ks.tab.Trail(); trail != ks.trail.Load() {
		ks.trail.Store(trail)
	}
	if d := ks.tab.Bytes() - n; d != 0 {
		s.sizes.tables.Add(int64(d))
	}
}

// gone removes an item because of the store itself, and tells the journal and the listener.
func (s *Store) gone(ks *keyspace, db int, p *table.Probe, it Item, why RemoveReason) {
	s.goneFor(false, ks, db, p, it, why)
}

// goneFor is gone for a Tx, which may be replaying a journal.
func (s *Store) goneFor(replays bool, ks *keyspace, db int, p *table.Probe, it Item, why RemoveReason) {
	if s.observerList.Load() != nil {
		ks.changing(p.Index(), it.ref) // a snapshot gets the key while observers still have their state of it
		s.reportRemoval(db, it, why, replays)
	}
	if s.journal != nil {
		s.removed(db, it.Name(), why)
	}
	if s.listener != nil {
		shown := it
		if it.Cold() {
			shown = it.header()
		}
		s.listener.Removed(db, shown, why)
	}
	if s.observed.Load() {
		if l := s.announce(0, db, s.Key(it.Name())); l != nil {
			s.lost(l)
		}
	}
	if why == Expired {
		s.removeWith(ks, p, it, s.disownExpired)
	} else {
		s.remove(ks, p, it)
	}
}

// freeAll gives the memory of a keyspace back that nobody else knows any more. pause is called after every piece of some 10 µs; it
// ends the work by saying false. It frees before it counts: see used.
func (s *Store) freeAll(ks *keyspace, pause func() bool) {
	for i := range ks.tab.Buckets() {
		for p := ks.tab.At(i); p.Next(); {
			it := s.item(p.Ref())
			if it.Owns() && !s.freeBody(s.body(it), pause) {
				return
			}
			if it.Cold() {
				s.tier.log.Release(it.addr())
			}
			size := it.Size()
			s.mem.Free(it.ref, len(it.b))
			s.sizes.dying.Add(-int64(size))
		}
		if i%16 == 15 && !pause() {
			return
		}
	}
	table := int64(ks.tab.Bytes())
	ks.tab.Free()
	s.sizes.dying.Add(-table)
	ks.eachWheel(func(w *wheel) {
		n := w.bytes()
		w.free(s)
		s.sizes.dying.Add(-n)
	})
}

// move is the compactor's: it copies an item into another block.
func (s *Store) moveBlock(r arena.Ref, _ bool) arena.Ref {
	it := s.item(r)
	to := s.mem.Alloc(len(it.b), arena.Movable)
	if to != 0 {
		copy(s.mem.Bytes(to, len(it.b)), it.b)
		s.mem.Free(r, len(it.b))
	}
	return to
}

// Apart: big items of a snapshot, which are read while nothing is locked.

package core

import (
	"slices"

	"github.com/cachesrv/cachesrv/core/arena"
)

// Apart is how a snapshot's walk has items read that own more than From bytes: with nothing locked, so that only who wants to change one of them
// waits until it is through (see Tx.StepBack). Where the walk has not come to one yet, it is asked to read that next.
type Apart struct {
	From int64 // bytes, the item's own included

	// Begin and End bracket each Read, called under the snapshot's lock: what sink gets in between is not to end up in the midst of it. After an error of Read the
	// snapshot is over.
	Begin, End func()
	Read       func(db int, it Item) error // nil: no item is read apart

	// Handed takes an item of a bucket that somebody is about to change, in place of sink and beside it, so that he does not wait for the walk: that has sink nearly all the
	// time, and may have lost its processor meanwhile. The shard is locked; callers of other shards may come at once. false: it does not take it, so sink gets it after all. It may be nil.
	Handed func(db int, it Item) (taken bool, err error)
}

func (a *Apart) takes(it Item) bool { return a.Read != nil && !it.Cold() && it.Bytes() > a.From }

// ask is a bucket with a big item that somebody wants to change. Until it has been read he is one of those who wait for OnFree.
type ask struct {
	of     *keyspaceAt
	bucket int
}

// Congest has writers step back while the sink is out of buffers. Otherwise they would wait in it with their shards locked,
// and readers behind them. Calls must not be concurrent, and the last one turns it off.
func (n *Snapshot) Congest(on bool) {
	switch {
	case on == n.congested.Load():
	case on:
		n.s.waiters.begin()
		n.congested.Store(true)
	default:
		n.congested.Store(false)
		n.s.waiters.end()
	}
}

// holdsBack reports that a write to a keyspace, which may be nil, has to wait for the sink. Even a write to a bucket that
// the snapshot has seen may evict from one that it has not.
func (n *Snapshot) holdsBack(ks *keyspace) bool {
	return n.congested.Load() && (n.whole || ks != nil && ks.walk != nil)
}

// StepBack unlocks, and says so, if one of the keys is big and a snapshot reads it, or has yet to, with nothing locked. To change it would wait
// for that, and have all others wait who want its shard; try again when OnFree calls. It does the same while the snapshot is congested. The keys are locked.
func (t *Tx) StepBack(db int, keys []Key) bool {
	if t.s.walk == nil {
		return false
	}
	back := false
	for _, k := range keys {
		if ks := t.s.space(db, k); t.s.walk.holdsBack(ks) || ks != nil && t.s.askForKey(ks, db, k) {
			back = true
		}
	}
	if back {
		t.Unlock()
	}
	return back
}

// askForKey is askFor that lets the neighbors of a big item pass.
func (s *Store) askForKey(ks *keyspace, db int, k Key) bool {
	if ks.walk == nil {
		return false
	}
	p, it := s.lookup(db, k)
	return it.Ok() && ks.walk.pins(p.Index(), it.ref) && s.askFor(ks, p.Index())
}

// pins reports whether the item at ref, in a bucket, is read apart or is going to be.
func (w *walk) pins(bucket int, ref arena.Ref) bool {
	if !w.has(bucket) {
		return w.snap.apart.takes(w.snap.s.item(ref))
	}
	is := func(it Item) bool { return it.ref == ref }
	return w.reads(bucket) && slices.ContainsFunc(w.big, is) || slices.ContainsFunc(w.later[bucket], is)
}

// askFor tells that a bucket should not be changed now, since a snapshot reads it apart or is going to; the walk then does that next. The shard is locked.
func (s *Store) askFor(ks *keyspace, bucket int) bool {
	if ks.walk != nil && ks.walk.reads(bucket) {
		select {
		case <-ks.walk.done:
			return false
		default:
			return true
		}
	}
	if !s.toBeApart(ks, bucket) {
		return false
	}
	n, a := ks.walk.snap, ask{ks.walk.of, bucket}
	n.mu.Lock()
	defer n.mu.Unlock()
	if !slices.Contains(n.asks, a) {
		n.asks = append(n.asks, a)
		s.waiters.begin()
	}
	return true
}

// toBeApart tells that a snapshot is going to read items of the bucket with nothing locked.
func (s *Store) toBeApart(ks *keyspace, bucket int) bool {
	w := ks.walk
	if w == nil || w.snap.apart.Read == nil {
		return false
	}
	if w.has(bucket) {
		return len(w.later[bucket]) > 0
	}
	for p := ks.tab.At(bucket); p.Next(); {
		if w.snap.apart.takes(s.item(p.Ref())) {
			return true
		}
	}
	return false
}

// readAsked reads what was asked for. Nothing is locked.
func (n *Snapshot) readAsked() {
	for {
		n.mu.Lock()
		if len(n.asks) == 0 {
			n.mu.Unlock()
			return
		}
		a := n.asks[0]
		n.asks = slices.Delete(n.asks, 0, 1)
		n.mu.Unlock()
		if w := n.openAsked(a); w != nil {
			n.readApart(w)
		}
		n.s.waiters.end()
	}
}

// openAsked begins what readApart ends. nil: the walk is through with all of that keyspace, or somebody could not wait and has handed the bucket over.
func (n *Snapshot) openAsked(a ask) *walk {
	token := n.s.gate.RLock()
	defer n.s.gate.RUnlock(token)
	a.of.shard.mu.Lock()
	defer a.of.shard.mu.Unlock()
	if w := a.of.walk; w != nil && n.open(w, a.bucket) {
		return w
	}
	return nil
}

// open gives a bucket to the sink but for what is big; if it has such items, readApart is to follow. The shard is locked.
func (n *Snapshot) open(w *walk, bucket int) bool {
	w.big = w.big[:0]
	w.give(w.of.keyspace, bucket)
	if len(w.big) == 0 {
		return false
	}
	w.done = make(chan struct{})
	n.s.waiters.begin()
	return true
}

// readApart reads what open has left in big. Those items cannot change meanwhile: see hand, and compact, which passes their bucket by.
func (n *Snapshot) readApart(w *walk) {
	if len(w.big) == 0 {
		return
	}
	defer func() {
		close(w.done)
		n.s.waiters.end()
	}()
	for _, it := range w.big {
		n.sinkApart(w.db, it)
	}
}

func (n *Snapshot) sinkApart(db int, it Item) {
	var failed bool
	n.bracket(func() { // from Begin to the end of Read, a sink may hold the lock while it waits for Read
		if failed = n.err != nil; !failed {
			n.apart.Begin()
		}
	})
	if !failed {
		if err := n.apart.Read(db, it); err != nil {
			n.fail(err)
		}
	}
	n.bracket(n.apart.End)
}

func (n *Snapshot) bracket(f func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	f()
}

// reads tells that the walk reads items of the bucket without a lock, or has just done so.
func (w *walk) reads(bucket int) bool { return len(w.big) > 0 && bucket == w.bigAt }

// apart tells that the walk refers to items of the bucket, which therefore must not move.
func (ks *keyspace) apart(bucket int) bool {
	return ks.walk != nil && (ks.walk.reads(bucket) || len(ks.walk.later[bucket]) > 0)
}

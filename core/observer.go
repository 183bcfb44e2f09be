// Store observers: notification before and after every change of a key, and of flushes and swaps.

package core

import (
	"bytes"
	"slices"

	"github.com/cachesrv/cachesrv/core/table"
)

// Observer keeps state that is derived from the store, such as an index or a quota. It sees what the store physically
// holds: a key or hash field past its TTL exists until its removal is reported.
//
// BeforeChange and AfterChange come in pairs, one pair for all that a command does to a key. BeforeChange gets the item
// that the previous AfterChange of the key got. The two items of a pair may be equal, for example after a failed
// write. Access metadata (the eviction policy's field, Item.SetType) changes without notification, and so does
// the location of a value under data tiering (see ColdObserver). PrefixObserver and SizeObserver make writes cheaper.
//
// Observes, BeforeChange and AfterChange run under the lock of the key's shard, concurrently for different shards.
// Flushed and Swapped run while the store is held exclusively. A callback may read the item it is given, call Store
// methods that take no lock, such as Len, and take a mutex of its own if no holder of that mutex enters the store or
// locks a shard. It must not block, use another key, or write to the store; such work has to be queued (see Change.Record). Names and
// items are valid only during the call.
//
// Database numbers from Store.Databases on are staging databases (see Store.Beside), which clients cannot see. They
// become visible through Flushed and Swapped.
type Observer interface {
	// Observes selects the keys to report. Its answer may change only while the store is held exclusively.
	Observes(db int, name []byte) bool

	// BeforeChange gets the item before its first modification; the zero Item if the key does not exist.
	BeforeChange(c Change, old Item)

	// AfterChange gets the item after its last modification; the zero Item if the key does not exist.
	AfterChange(c Change, now Item)

	// Flushed reports that all keys of a database are gone, or those in some slots if slots is not nil. The keys are not
	// reported one by one, and an empty database may be left out.
	Flushed(db int, slots *Slots)

	// Swapped reports that two databases have exchanged their keys.
	Swapped(a, b int)
}

// Change describes the change of one key.
type Change struct {
	DB    int
	Key   Key
	Cause Cause

	// Effect is complete in AfterChange. In BeforeChange it describes only the first modification.
	Effect Effect

	// FromDB and From are the key's previous location, if Effect has Renamed. The removal of that key is a change of its
	// own, whose AfterChange follows this one.
	FromDB int
	From   Key

	Existed   bool // the key existed before the change
	Overwrite bool // it was made with Tx.Overwriting set
	Moved     bool // the value has gone to another key
	Replayed  bool // it was made, or for an expiry found, by a Tx that replays a journal

	tx *Tx // that makes it; nil if the store removes the key

	// View is a read-only Tx for opening the item as a collection. Nothing is expired for it, and it has no clock.
	View *Tx
}

// Cause is the reason for a change.
type Cause uint8

const (
	CauseWrite       Cause = iota // a client's command
	CauseExpiry                   // the TTL of the key, or of parts of its value, has passed
	CauseEviction                 // the memory limit
	CauseLoad                     // a snapshot, an AOF or a full sync; or the key existed when the observer was added
	CauseMigration                // the key moves to or from another node
	CauseReplication              // the primary's stream, in which expiry and eviction are ordinary deletions
)

// Effect is a set of the kinds of modification that make up a change.
type Effect uint8

const (
	Replaced        Effect = 1 << iota // the key was created, overwritten as a whole, or removed
	Edited                             // the value was modified in place or re-encoded
	MetadataChanged                    // the TTL or the version was set
	Renamed                            // the value came from another key; implies Replaced
)

// ObserveFrom selects whether a new observer is notified of the keys that exist already.
type ObserveFrom bool

const (
	// FromNow reports only future changes. An observer that catches up in the background, with Tx.Scan, has to accept
	// changes of keys that it has not seen yet.
	FromNow ObserveFrom = false

	// FromStart first reports every existing key as loaded, those restored from a memory file included. All clients wait
	// meanwhile.
	FromStart ObserveFrom = true
)

// AddObserver is Tx.AddObserver for a caller that has not entered the store.
func (s *Store) AddObserver(o Observer, from ObserveFrom) {
	t := s.NewTx()
	t.Enter()
	defer t.Leave()
	t.AddObserver(o, from)
}

// RemoveObserver is Tx.RemoveObserver for a caller that has not entered the store.
func (s *Store) RemoveObserver(o Observer) {
	t := s.NewTx()
	t.Enter()
	defer t.Leave()
	t.RemoveObserver(o)
}

// AddObserver appends an observer, which must be comparable, to the list. Call it as Exclusive, or inside it.
func (t *Tx) AddObserver(o Observer, from ObserveFrom) {
	t.Exclusive(func() {
		t.EndChanges()
		old := t.s.observerList.Load()
		if old != nil && slices.Contains(old.all, o) {
			panic("core: observer added twice")
		}
		list := t.s.extended(old, o)
		if from == FromStart {
			t.s.reportExisting(o, list.view)
		}
		t.s.observerList.Store(list)
	})
}

// RemoveObserver removes an observer, which gets no call after it returns. Call it as Exclusive, or inside it.
func (t *Tx) RemoveObserver(o Observer) {
	t.Exclusive(func() {
		t.EndChanges()
		old := t.s.observerList.Load()
		if old == nil {
			return
		}
		var list *observerList
		for _, other := range old.all {
			if other != o {
				list = t.s.extended(list, other)
			}
		}
		t.s.observerList.Store(list)
	})
}

// reportExisting reports every item as loaded, expired and hidden ones included. The store is held exclusively.
func (s *Store) reportExisting(o Observer, view *Tx) {
	for i := range s.shards {
		for pos, ks := range s.shards[i].spaces {
			if ks == nil {
				continue
			}
			c := Change{DB: s.database(pos), Cause: CauseLoad, Effect: Replaced, View: view}
			for bucket := range ks.tab.Buckets() {
				for p := ks.tab.At(bucket); p.Next(); {
					if it := s.item(p.Ref()); o.Observes(c.DB, it.Name()) {
						c.Key = s.Key(it.Name())
						o.BeforeChange(c, Item{})
						o.AfterChange(c, s.observedBy(o, it))
					}
				}
			}
		}
	}
}

// beforeChange must precede every modification of a key; it is the key's current item. Without observers it is one
// inlined branch (BenchmarkObservers).
func (t *Tx) beforeChange(db int, k Key, it Item, effect Effect) {
	if t.s.observerList.Load() != nil {
		t.openChange(db, k, it, effect)
	}
}

// openChange calls BeforeChange, unless the key has an open change already. AfterChange has to wait for EndChanges,
// because callers write to the bytes that Resize, Patch and Edit return.
func (t *Tx) openChange(db int, k Key, it Item, effect Effect) {
	list := t.s.observerList.Load()
	if t == list.view {
		panic("core: an observer writes to the store")
	}
	if !list.observed.passes(k.Name) {
		return
	}
	c := t.changes.find(db, k)
	if c != nil {
		c.Effect |= effect
		c.Overwrite = c.Overwrite || t.Overwriting
		return
	}
	for _, o := range list.all {
		if !o.Observes(db, k.Name) {
			continue
		}
		if c == nil {
			c = t.changes.add(db, k)
			c.Cause, c.Effect, c.View, c.tx = t.Cause, effect, list.view, t
			c.Existed, c.Overwrite, c.Replayed = it.Ok(), t.Overwriting, t.replays
		}
		o.BeforeChange(c.Change, t.s.observedBy(o, it))
	}
}

// beforeMove is beforeChange for the source of a Move, after the target has been written.
func (t *Tx) beforeMove(db int, k Key, it Item, toDB int, to Key) {
	if t.s.observerList.Load() == nil {
		return
	}
	if c := t.changes.find(toDB, to); c != nil {
		c.Effect |= Renamed
		c.FromDB, c.From = db, t.changes.copyKey(k)
	}
	t.closeChangeOf(db, k) // an earlier change of the source would end before the target's
	t.openChange(db, k, it, Replaced)
	if c := t.changes.find(db, k); c != nil {
		c.Moved = true
	}
}

// EndChanges calls AfterChange for the keys that this Tx has modified. Unlock and the end of Exclusive do so too; a
// dispatcher calls it between commands that run under the same locks. No Edit may be in progress.
func (t *Tx) EndChanges() {
	if len(t.changes.open) > 0 {
		t.closeChanges()
	}
}

func (t *Tx) closeChanges() {
	defer t.changes.reset() // also if an observer panics
	for i := range t.changes.open {
		t.closeChange(&t.changes.open[i])
	}
}

// closeChangeOf ends the open change of one key, if it has one.
func (t *Tx) closeChangeOf(db int, k Key) {
	if c := t.changes.find(db, k); c != nil {
		t.closeChange(c)
	}
}

func (t *Tx) closeChange(c *openChange) {
	if c.closed {
		return
	}
	c.closed = true
	var p table.Probe
	it, all := t.s.seek(c.DB, c.Key, &p), t.s.observerList.Load().all
	for _, o := range all {
		if len(all) == 1 || o.Observes(c.DB, c.Key.Name) { // one of them has opened the change
			o.AfterChange(c.Change, t.s.observedBy(o, it))
		}
	}
}

// unlockChanged is Unlock with open changes. The locks are released even if an observer panics.
func (t *Tx) unlockChanged() {
	defer t.Unlock()
	t.closeChanges()
	t.recordAttached()
}

// reportRemoval reports an item that is about to be removed by expiry or eviction. The store has observers.
func (s *Store) reportRemoval(db int, it Item, why RemoveReason, replayed bool) {
	c := Change{Existed: true, Replayed: replayed, DB: db, Key: s.Key(it.Name()), Cause: CauseExpiry, Effect: Replaced, View: s.observerList.Load().view}
	if why == Evicted {
		c.Cause = CauseEviction
	}
	if s.alone != nil { // only a Tx that holds the store exclusively evicts while it has open changes
		s.alone.closeChangeOf(db, c.Key)
	}
	for _, o := range s.observerList.Load().all {
		if o.Observes(db, c.Key.Name) {
			o.BeforeChange(c, s.observedBy(o, it))
			o.AfterChange(c, Item{})
		}
	}
}

func (s *Store) reportFlush(db int, slots *Slots) {
	if s.observerList.Load() != nil {
		for _, o := range s.observerList.Load().all {
			o.Flushed(db, slots)
		}
	}
}

func (s *Store) reportSwap(a, b int) {
	if s.observerList.Load() != nil && a != b {
		for _, o := range s.observerList.Load().all {
			o.Swapped(a, b)
		}
	}
}

// openChanges are the changes of a Tx that await their AfterChange, in the order in which they began.
type openChanges struct {
	open   []openChange
	names  []byte         // copies of the keys' names
	latest map[uint64]int // by hash, 1 + the position in open; only beyond fewChanges
}

type openChange struct {
	Change
	closed   bool
	previous int // 1 + the position of an earlier change with the same hash, 0 for none; only with latest
}

const (
	fewChanges    = 16      // are searched linearly
	keptChanges   = 256     // capacity that a Tx keeps between commands
	keptNameBytes = 8 << 10 // likewise
)

func (c *openChange) is(db int, k Key) bool {
	return c.Key.Hash == k.Hash && c.DB == db && !c.closed && bytes.Equal(c.Key.Name, k.Name)
}

// find returns the open change of a key, or nil. The pointer is valid until the next add.
func (l *openChanges) find(db int, k Key) *openChange {
	if l.latest == nil {
		for i := range l.open {
			if c := &l.open[i]; c.is(db, k) {
				return c
			}
		}
		return nil
	}
	for n := l.latest[k.Hash]; n != 0; n = l.open[n-1].previous {
		if c := &l.open[n-1]; c.is(db, k) {
			return c
		}
	}
	return nil
}

func (l *openChanges) add(db int, k Key) *openChange {
	last := len(l.open)
	l.open = append(l.open, openChange{})
	l.open[last].DB, l.open[last].Key = db, l.copyKey(k)
	if l.latest != nil {
		l.index(last)
	} else if last == fewChanges {
		l.latest = map[uint64]int{}
		for i := range l.open {
			l.index(i)
		}
	}
	return &l.open[last]
}

func (l *openChanges) index(i int) {
	c := &l.open[i]
	c.previous, l.latest[c.Key.Hash] = l.latest[c.Key.Hash], i+1
}

// copyKey returns a key whose name is valid until reset.
func (l *openChanges) copyKey(k Key) Key {
	at := len(l.names)
	l.names = append(l.names, k.Name...)
	return Key{Name: slices.Clip(l.names[at:]), Hash: k.Hash}
}

func (l *openChanges) reset() {
	if cap(l.open) > keptChanges || cap(l.names) > keptNameBytes {
		*l = openChanges{}
		return
	}
	l.open, l.names, l.latest = l.open[:0], l.names[:0], nil
}

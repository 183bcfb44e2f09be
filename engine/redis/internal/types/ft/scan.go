// The background scan that indexes existing keys.

package ft

import (
	"bytes"
	"slices"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
)

// scanMode is the reason for a scan.
type scanMode uint8

const (
	noScan      scanMode = iota // SKIPINITIALSCAN
	initialScan                 // the index is new: queries see the keys that have been indexed so far
	rebuildScan                 // the index was complete before, here or elsewhere: queries wait, or fail
)

// scan is the progress of one pass over the keys.
type scan struct {
	mode    scanMode
	started time.Time
	done    chan struct{}

	visited, total atomic.Int64
	outOfMemory    atomic.Bool

	// Only the worker changes these while it is in the store, and queries that hold the store exclusively.
	slot     int
	cursor   uint64
	keysDone bool
	listed   bool     // keys has all that remain
	keys     []string // see listKeys
}

const (
	scanBatch = 8   // keys for one stay in the store; each may take a millisecond in a graph
	skipBatch = 512 // keys that the index does not cover, for one stay

	// graceTime is for how long after FT.CREATE queries wait for the scan, so that a small index is never seen in part.
	graceTime = 250 * time.Millisecond
)

func newScan(mode scanMode) *scan {
	return &scan{mode: mode, started: time.Now(), done: make(chan struct{})}
}

func (sc *scan) running() bool { return !isClosed(sc.done) }

// startScan starts the worker of an entry, if there is work. The store is held exclusively.
func (s *state) startScan(e *entry) {
	store := s.server.Store
	e.scan.total.Store(int64(store.Len(0)))
	if e.scan.mode == noScan || store.Len(0) == 0 && !store.Slotted() && e.index.DropUnclaimed(0) {
		close(e.scan.done)
		return
	}
	s.spawn("indexing", func() {
		tx, pace := store.NewTx(), store.Pace()
		pace.Times = 1
		for e.scan.running() && !isClosed(e.retired) && !isClosed(s.stop) && pace.Rest() {
			s.scanInBackground(tx, e)
			if e.scan.outOfMemory.Load() {
				s.sleep(100*time.Millisecond, e.retired)
			}
		}
	})
}

func (s *state) scanInBackground(tx *core.Tx, e *entry) {
	defer s.server.Events.Deliver()
	tx.Enter()
	defer tx.Abandon()
	s.server.Quotas.Admit(tx, nil) // so that the tenant's own keys make room for the index
	s.scanSome(tx, e)
}

// scanSome indexes the next few keys. tx is in the store and has no shard locked, or holds the store exclusively.
func (s *state) scanSome(tx *core.Tx, e *entry) {
	sc, store := e.scan, s.server.Store
	if !sc.running() || isClosed(e.retired) {
		return
	}
	if sc.keysDone {
		if e.index.DropUnclaimed(scanBatch) {
			close(sc.done)
		}
		return
	}
	full := !tx.Fits(0)
	if sc.outOfMemory.Store((full && !store.Evicts() || s.quotaIsFull(e)) && sc.mode == initialScan); sc.outOfMemory.Load() {
		return
	}
	if full {
		store.Shrink()
	}
	tx.SeeDue() // a replica keeps expired keys and fields, and its primary may still extend them
	defer tx.Tick()
	var keys []core.Key
	for i := 0; i < skipBatch/scanBatch && len(keys) < scanBatch/2 && !sc.keysDone; i++ {
		keys = append(keys, s.nextKeys(tx, e)...)
	}
	for _, k := range keys {
		s.indexKey(tx, e, k)
	}
}

// listKeys ends a load with one pass over the keys, so that an index which covers few of them is ready as soon as those
// are indexed. For an index that covers more, the other keys add little to its scan. The store is held exclusively.
func (s *state) listKeys(tx *core.Tx) {
	const share = 32 // of the keys that are listed at most
	entries := slices.DeleteFunc(slices.Clone(s.catalog.Load().list), func(e *entry) bool { return !e.scan.running() })
	if len(entries) == 0 {
		return
	}
	c, most := s.catalog.Load(), s.server.Store.Len(0)/share/len(entries)+1024
	lists := map[*entry][]string{}
	defer tx.SetAccess(tx.SetAccess(core.Headers))
	tx.SeeDue()
	defer tx.Tick()
	tx.Each(0, func(it core.Item) bool {
		if !c.covers(it.Name()) {
			return true
		}
		entries = slices.DeleteFunc(entries, func(e *entry) bool {
			if !e.def.Covers(it.Name()) || !e.accepts(it) {
				return false
			}
			lists[e] = append(lists[e], string(it.Name()))
			return len(lists[e]) > most
		})
		return len(entries) > 0
	})
	for _, e := range entries {
		e.scan.listed, e.scan.keys = true, lists[e]
		e.scan.total.Store(int64(len(lists[e])))
	}
}

// nextKeys advances the scan, and returns the keys that it has to index. It reads no values from disk.
func (s *state) nextKeys(tx *core.Tx, e *entry) (keys []core.Key) {
	sc, store := e.scan, s.server.Store
	if sc.listed {
		for ; len(sc.keys) > 0 && len(keys) < scanBatch; sc.keys = sc.keys[1:] {
			if name := []byte(sc.keys[0]); !e.index.IsCurrent(name) {
				keys = append(keys, store.Key(name))
			}
			sc.visited.Add(1)
		}
		if sc.keysDone = len(sc.keys) == 0; sc.keysDone {
			sc.keys = nil
		}
		return keys
	}
	defer tx.SetAccess(tx.SetAccess(core.Headers))
	visit := func(it core.Item) {
		sc.visited.Add(1)
		if e.def.Covers(it.Name()) && e.accepts(it) && !e.index.IsCurrent(it.Name()) {
			keys = append(keys, store.Key(bytes.Clone(it.Name())))
		}
	}
	if !store.Slotted() {
		sc.cursor = tx.Scan(0, sc.cursor, scanBatch, visit)
		sc.keysDone = sc.cursor == 0
		return keys
	}
	// Scan would skip the slots that are being imported.
	for sc.slot < core.SlotCount-1 && store.CountSlot(0, sc.slot) == 0 {
		sc.slot, sc.cursor = sc.slot+1, 0
	}
	if sc.cursor = tx.ScanSlot(0, sc.slot, sc.cursor, scanBatch, visit); sc.cursor == 0 {
		sc.slot++
	}
	sc.keysDone = sc.slot == core.SlotCount
	return keys
}

// indexKey indexes an existing key. If its value cannot be read from disk, that counts as a failure of the key.
func (s *state) indexKey(tx *core.Tx, e *entry, k core.Key) {
	if !tx.Holds(k) {
		tx.Lock1(k)
		defer tx.Unlock()
	}
	defer tx.SetAccess(tx.SetAccess(core.Borrowed))
	err := engine.Catch("indexing", s.server.Log, func() error {
		if it := tx.Find(0, k); e.accepts(it) {
			s.put(e, tx, k, it)
			s.server.Quotas.Recharge(0, k)
		}
		return nil
	})
	if err != nil {
		e.usage.noteFailure(k.Name, err)
	}
}

// awaitScan waits until an index is complete, or for as long as that is reasonable. deadline may be zero.
func (r *request) awaitScan(e *entry, deadline time.Time) error {
	if !e.scan.running() {
		return nil
	}
	if e.scan.mode == initialScan {
		deadline = e.scan.started.Add(graceTime)
	} else if deadline.IsZero() {
		deadline = time.Now().Add(24 * time.Hour)
	}
	wait := func() {
		timer := time.NewTimer(time.Until(deadline))
		defer timer.Stop()
		select {
		case <-timer.C:
		case <-e.scan.done:
		case <-e.retired:
		case <-r.stop:
		}
	}
	if !r.Tx.Outside(wait) { // a transaction or script keeps the worker out of the store
		for e.scan.running() && time.Now().Before(deadline) && !e.scan.outOfMemory.Load() {
			r.scanSome(r.Tx, e)
		}
	}
	if e.scan.running() && e.scan.mode == rebuildScan && !isClosed(e.retired) {
		return errRebuilding
	}
	return nil
}

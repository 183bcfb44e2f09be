// A copy of a store that is maintained from observer calls alone.

// Package shadow lets the tests of both engines check that store observers see every change.
package shadow

import (
	"fmt"
	"maps"
	"sync"
	"testing"

	"github.com/cachesrv/cachesrv/core"
)

// Encode returns everything about an item's value that a test wants compared. view is a Tx for which nothing is expired.
type Encode func(view *core.Tx, it core.Item) string

// Copy is a core.Observer that mirrors a store, and fails the test on a call that breaks the interface's contract.
type Copy struct {
	t      testing.TB
	store  *core.Store
	encode Encode

	mu     sync.Mutex // guards the rest
	keys   map[key]entry
	open   map[key]core.Cause // between BeforeChange and AfterChange
	causes map[core.Cause]int
}

type key struct {
	db   int
	name string
}

// entry is the zero value for a key that does not exist.
type entry struct {
	exists   bool
	value    string
	expireAt int64
	version  uint64
}

func (e entry) String() string {
	return fmt.Sprintf("{exists %t, %d bytes %.80q, expires %d, version %d}",
		e.exists, len(e.value), e.value, e.expireAt, e.version)
}

// Attach adds a new Copy to the observers of a store.
func Attach(t testing.TB, store *core.Store, encode Encode) *Copy {
	s := &Copy{t: t, store: store, encode: encode}
	s.keys, s.open, s.causes = map[key]entry{}, map[key]core.Cause{}, map[core.Cause]int{}
	store.AddObserver(s, core.FromStart)
	return s
}

func (s *Copy) entryOf(view *core.Tx, it core.Item) entry {
	if !it.Ok() {
		return entry{}
	}
	return entry{exists: true, value: s.encode(view, it), expireAt: it.ExpireAt(), version: it.CAS()}
}

// Observes selects all keys.
func (s *Copy) Observes(int, []byte) bool { return true }

// BeforeChange checks that the key has not changed since its last notification.
func (s *Copy) BeforeChange(c core.Change, old core.Item) {
	k, got := key{c.DB, string(c.Key.Name)}, s.entryOf(c.View, old)
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, open := s.open[k]; open {
		s.t.Errorf("%v: BeforeChange twice", k)
	}
	if want := s.keys[k]; got != want {
		s.t.Errorf("%v: BeforeChange got %v, but the last notification left %v", k, got, want)
	}
	s.open[k] = c.Cause
}

// AfterChange updates the copy.
func (s *Copy) AfterChange(c core.Change, now core.Item) {
	k, got := key{c.DB, string(c.Key.Name)}, s.entryOf(c.View, now)
	s.mu.Lock()
	defer s.mu.Unlock()
	if cause, open := s.open[k]; !open || cause != c.Cause {
		s.t.Errorf("%v: AfterChange without a matching BeforeChange", k)
	}
	delete(s.open, k)
	switch old := s.keys[k]; {
	case c.Effect&core.Replaced == 0 && old.exists != got.exists,
		c.Effect&(core.Replaced|core.Edited) == 0 && old.value != got.value,
		c.Effect&(core.Replaced|core.MetadataChanged) == 0 && (old.expireAt != got.expireAt || old.version != got.version),
		c.Effect&core.Renamed != 0 && s.keys[key{c.FromDB, string(c.From.Name)}] != got:
		s.t.Errorf("%v: effect %04b does not explain the change from %v to %v", k, c.Effect, old, got)
	}
	s.causes[c.Cause]++
	if s.keys[k] = got; !got.exists {
		delete(s.keys, k)
	}
}

// Flushed drops keys from the copy.
func (s *Copy) Flushed(db int, slots *core.Slots) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.requireClosed()
	maps.DeleteFunc(s.keys, func(k key, _ entry) bool {
		return k.db == db && (slots == nil || slots.Has(core.Slot([]byte(k.name))))
	})
}

// Swapped exchanges two databases of the copy.
func (s *Copy) Swapped(a, b int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.requireClosed()
	swapped := make(map[key]entry, len(s.keys))
	for k, e := range s.keys {
		if k.db == a || k.db == b {
			k.db = a + b - k.db
		}
		swapped[k] = e
	}
	s.keys = swapped
}

func (s *Copy) requireClosed() {
	if len(s.open) > 0 {
		s.t.Errorf("changes without AfterChange: %v", s.open)
	}
}

// Count returns how many changes had a cause.
func (s *Copy) Count(cause core.Cause) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.causes[cause]
}

// Compare ends the test unless the copy equals the store, staging databases included. It returns the number of keys.
func (s *Copy) Compare(when string) (keys int) {
	s.t.Helper()
	tx := s.store.NewTx()
	tx.Enter()
	defer tx.Leave()
	tx.Exclusive(func() {
		tx.SeeDue()
		s.mu.Lock()
		defer s.mu.Unlock()
		s.requireClosed()
		for db := range s.store.Databases() {
			keys += s.compareDB(tx, db)
			if staging, ok := s.store.Beside(db); ok {
				keys += s.compareDB(tx, staging)
			}
		}
		if keys != len(s.keys) {
			s.t.Errorf("the store has %d keys, the copy %d", keys, len(s.keys))
		}
	})
	if s.t.Failed() {
		s.t.Fatalf("failed %s", when)
	}
	return keys
}

func (s *Copy) compareDB(tx *core.Tx, db int) (keys int) {
	compare := func(it core.Item) bool {
		keys++
		k := key{db, string(it.Name())}
		if want, got := s.entryOf(tx, it), s.keys[k]; got != want {
			s.t.Errorf("%v: the store has %v, the copy %v", k, want, got)
		}
		return true
	}
	if !s.store.Slotted() {
		tx.Each(db, compare)
		return keys
	}
	for slot := range core.SlotCount { // Each would skip slots that are being migrated
		if s.store.CountSlot(db, slot) > 0 {
			tx.EachInSlot(db, slot, compare)
		}
	}
	return keys
}

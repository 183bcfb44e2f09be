// Staging databases are invisible until TakeOver.

package core

import (
	"context"
	"fmt"
	"testing"
)

// putIn stores a value in any database, including a staging one.
func putIn(t *testing.T, tx *Tx, db int, name, value string) {
	t.Helper()
	k := tx.s.Key([]byte(name))
	tx.Lock1(k)
	defer tx.Unlock()
	if err := tx.Put(db, k, Value{Bytes: []byte(value), ExpireAt: 1 << 50}); err != nil {
		t.Fatal(err)
	}
}

func valueIn(tx *Tx, db int, name string) string {
	k := tx.s.Key([]byte(name))
	tx.Lock1(k)
	defer tx.Unlock()
	if it := tx.Find(db, k); it.Ok() {
		return string(it.Value())
	}
	return ""
}

func TestTakeOver(t *testing.T) {
	const n = 3_000
	s := openStore(t, Options{Shards: 4, Databases: 3})
	tx := s.NewTx()
	tx.Enter()
	tx.Exclusive(func() { tx.Swap(0, 2) }) // makes positions differ from database numbers
	for i := range n {
		putIn(t, tx, 1, fmt.Sprint("k", i), "old")
	}
	watched := s.Key([]byte("k1"))
	tx.Lock1(watched)
	var w Watch
	tx.Watch(&w, 1, watched)
	tx.Unlock()
	beside := func(db int) int {
		at, ok := s.Beside(db)
		if !ok {
			t.Fatal("there is nothing beside")
		}
		return at
	}
	for i := range 2 * n {
		putIn(t, tx, beside(1), fmt.Sprint("k", i), "new")
	}
	putIn(t, tx, beside(2), "other", "new")
	if got := valueIn(tx, 1, "k1"); got != "old" || s.Len(1) != n || s.Len(2) != 0 || s.Databases() != 3 {
		t.Fatalf("before: %q, %d and %d items", got, s.Len(1), s.Len(2))
	}
	if w.Broken() {
		t.Fatal("a key that is watched was only filled beside")
	}
	tx.Leave()
	walked := 0
	snap, err := s.Snapshot(nil, func(db int, it Item) error {
		if db != 1 || string(it.Value()) != "old" {
			return fmt.Errorf("the snapshot sees %s in database %d", it.Value(), db)
		}
		walked++
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	tx.Enter()
	tx.Exclusive(func() {
		if gone := tx.TakeOver(); gone != n {
			t.Errorf("%d items went", gone)
		}
	})
	if got := valueIn(tx, 1, fmt.Sprint("k", 2*n-1)); got != "new" || s.Len(1) != 2*n || s.Expiring(1) != 2*n || valueIn(tx, 2, "other") != "new" {
		t.Fatalf("after: %q, %d items, %d expire", got, s.Len(1), s.Expiring(1))
	}
	if !w.Broken() {
		t.Fatal("who watches a key is not told that it was replaced")
	}
	tx.Leave()
	if err := snap.Run(context.Background()); err != nil || walked != n {
		t.Fatalf("a snapshot that was begun before has %d of %d items: %v", walked, n, err)
	}
	tx.Enter()
	putIn(t, tx, beside(0), "a", "unwanted")
	tx.Exclusive(func() { tx.DropBeside() })
	tx.Exclusive(func() { tx.TakeOver() })
	if s.Len(0)+s.Len(1)+s.Len(2) != 0 {
		t.Fatal("what was dropped has taken over")
	}
	tx.Leave()
	s.running.Add(-2) // sweeper and compactor stay
	s.running.Wait()
	s.running.Add(2)
	if left := s.mem.Used(); left != 0 {
		t.Fatalf("%d bytes left", left)
	}
}

// Tests of what databases cost, and of their allocation on first use.

package core

import (
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
)

func liveHeap() int64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

func TestEmptyDatabasesCostNextToNothing(t *testing.T) {
	for _, o := range []Options{
		{Shards: 4096, Databases: 1025}, // as with 64 CPUs
		{Shards: 128, Databases: 20_000},
		{Shards: 1024, Databases: 64, Slots: true},
	} {
		before := liveHeap()
		s := openStore(t, o)
		if used, heap := s.Memory().Used, liveHeap()-before; used > 512<<10 || heap > 2<<20 {
			t.Errorf("%d databases in %d shards: %d bytes are counted, %d allocated", o.Databases, o.Shards, used, heap)
		}
	}
}

func TestDatabasesCostWhatTheyUseUntilFlushed(t *testing.T) {
	const databases = 1025
	s := openStore(t, Options{Shards: 4096, Databases: databases})
	tx := s.NewTx()
	tx.Enter()
	defer tx.Leave()
	empty := s.Memory().Used
	for db := range databases {
		if got := valueIn(tx, db, "absent"); got != "" || s.Len(db) != 0 {
			t.Fatalf("database %d is not empty", db)
		}
	}
	if used := s.Memory().Used; used != empty {
		t.Errorf("reading has allocated %d bytes", used-empty)
	}
	for db := range databases {
		putIn(t, tx, db, fmt.Sprint("key", db), "v")
	}
	if each := (s.Memory().Used - empty) / databases; each > 12<<10 {
		t.Errorf("a database with one key takes %d bytes", each)
	}
	tx.Exclusive(func() { tx.Flush(-1, true) })
	if used := s.Memory().Used; used != empty {
		t.Errorf("%d bytes after the flush, %d at the start", used, empty)
	}
}

// TestPositionsAreReused: the slice that holds a shard's keyspaces moves when it grows and shrinks, and a flushed
// database's position goes to another one. Timers and counts have to follow.
func TestPositionsAreReused(t *testing.T) {
	for _, o := range []Options{{Shards: 4}, {Slots: true}} {
		var now atomic.Int64
		now.Store(1_700_000_000_000)
		o.Databases, o.Now, o.NoActiveSweep = 8, now.Load, true
		s := openStore(t, o)
		tx := s.NewTx()
		fill := func(db int) {
			for i := range 300 {
				k := s.Key(fmt.Appendf(nil, "%d:%d", db, i))
				tx.Lock1(k)
				if err := tx.Put(db, k, Value{Bytes: []byte("v"), ExpireAt: now.Load() + int64(1+i%2)*10_000}); err != nil {
					t.Fatal(err)
				}
				tx.Unlock()
			}
		}
		tx.Enter()
		for _, db := range []int{5, 2, 7, 0} {
			fill(db)
		}
		tx.Exclusive(func() {
			tx.Flush(2, true)
			tx.Flush(0, true)
			tx.Swap(7, 3)
		})
		fill(6)
		fill(1)
		tx.Leave()
		s.sweepAll(now.Add(15_000))
		for db, want := range []int{0, 150, 0, 150, 0, 150, 150, 0} {
			if s.Len(db) != want || s.Expiring(db) != want {
				t.Errorf("slots %v: database %d has %d keys, %d with a TTL; want %d", o.Slots, db, s.Len(db), s.Expiring(db), want)
			}
		}
		audit(t, s)
	}
}

func TestConcurrentFirstWrites(t *testing.T) {
	const databases, writers = 200, 4
	s := openStore(t, Options{Shards: 128, Databases: databases})
	var all sync.WaitGroup
	for w := range writers {
		all.Go(func() {
			tx := s.NewTx()
			tx.Enter()
			defer tx.Leave()
			for db := range databases {
				k := s.Key(fmt.Appendf(nil, "key%d", w))
				tx.Lock1(k)
				if err := tx.Put(db, k, Value{Bytes: []byte("v")}); err != nil {
					t.Error(err)
				}
				tx.Unlock()
			}
		})
	}
	all.Wait()
	for db := range databases {
		if s.Len(db) != writers {
			t.Errorf("database %d has %d keys", db, s.Len(db))
		}
	}
	audit(t, s)
}

// TestEvictionSparesAHotDatabase: victims are chosen by their use, whatever number their database has.
func TestEvictionSparesAHotDatabase(t *testing.T) {
	const hotKeys, coldKeys = 400, 8000
	for hot := range 2 {
		var now atomic.Int64
		now.Store(1_700_000_000_000)
		s := openStore(t, Options{Shards: 4, Databases: 2, Policy: "allkeys-lru", Now: now.Load, NoActiveSweep: true, Seed: [2]uint64{1, 2}})
		tx := s.NewTx()
		tx.Enter()
		for i := range coldKeys {
			putIn(t, tx, 1-hot, fmt.Sprint("key", i), "v")
		}
		now.Add(100_000)
		tx.Tick()
		for i := range hotKeys {
			putIn(t, tx, hot, fmt.Sprint("key", i), "v")
		}
		for range coldKeys / 2 {
			if err := tx.evictOne(); err != nil {
				t.Fatal(err)
			}
		}
		tx.Leave()
		if n := s.Len(hot); n < hotKeys*99/100 {
			t.Errorf("database %d has kept %d of its %d hot keys", hot, n, hotKeys)
		}
	}
}

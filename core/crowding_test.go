// Tests of the arena's pages staying near the memory limit.

package core

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"

	"github.com/cachesrv/cachesrv/core/racing"
)

// TestGrowingValuesStayNearTheLimit: each round's values evict the shorter ones before them, whose holes they cannot use.
func TestGrowingValuesStayNearTheLimit(t *testing.T) {
	const writers = 2
	limit := int64(racing.Times(32 << 20))
	s := openStore(t, Options{Shards: 16, MaxMemory: limit, Policy: "allkeys-random"})
	var all sync.WaitGroup
	for w := range writers {
		all.Go(func() {
			tx, key, peak := s.NewTx(), 0, int64(0)
			for _, size := range []int{500, 2000, 8000, 50_000, 200_000} {
				for range int(limit) / size / writers {
					key++
					k := s.Key(fmt.Appendf(nil, "%c%d:%d", 'a'+key%26, w, key))
					tx.Enter()
					err := tx.MakeRoom(size + 64)
					if err == nil {
						tx.Lock1(k)
						err = tx.Put(0, k, Value{Bytes: bytes.Repeat(k.Name[:1], size)})
						tx.Unlock()
					}
					tx.Leave()
					if err != nil {
						t.Error(err)
						return
					}
					peak = max(peak, s.mem.Mapped())
				}
			}
			if most := limit + 6<<20; peak > most {
				t.Errorf("%d KB of pages under a limit of %d KB", peak>>10, limit>>10)
			}
		})
	}
	all.Wait()
	tx := s.NewTx()
	tx.Enter()
	defer tx.Leave()
	tx.Each(0, func(it Item) bool {
		if v := it.Value(); bytes.Count(v, it.Name()[:1]) != len(v) {
			t.Errorf("%s has lost its value", it.Name())
		}
		return true
	})
}

// TestWritersFinishACompaction: with a compactor that never gets the CPU, writers do its work, a bounded part each.
func TestWritersFinishACompaction(t *testing.T) {
	const limit, n = 8 << 20, 14_000
	s := openStore(t, Options{Shards: 16, MaxMemory: limit, Policy: "allkeys-lru", Later: true})
	tx := s.NewTx()
	tx.Enter()
	defer tx.Leave()
	for i := range n {
		put(t, tx, fmt.Sprint("short", i), string(make([]byte, 480)), 0)
	}
	for _, i := range rand.New(rand.NewPCG(1, 1)).Perm(n)[:n/2] {
		k := s.Key(fmt.Append(nil, "short", i))
		tx.Lock1(k)
		tx.Delete(0, k)
		tx.Unlock()
	}
	s.mem.Evacuate(0)
	defer s.mem.Settle()
	s.pass.Store(new(compaction))
	for i := range 1500 {
		before := s.Stats().Moved
		if err := tx.MakeRoom(2000); err != nil {
			t.Fatal(err)
		}
		put(t, tx, fmt.Sprint("long", i), string(make([]byte, 2000)), 0)
		if moved := s.Stats().Moved - before; moved > n/8 {
			t.Fatalf("one write has moved %d blocks", moved)
		}
		if active := s.mem.Active(); active > limit+2*margin(limit)+64<<10 {
			t.Fatalf("%d KB of pages after %d writes", active>>10, i)
		}
	}
	if stats := s.Stats(); stats.Moved == 0 || stats.Evicted != 0 {
		t.Errorf("%+v", stats)
	}
	audit(t, s)
}

// Tests of sizing the arena from resource limits.

package core

import (
	"fmt"
	"math"
	"testing"
)

func TestReservation(t *testing.T) {
	const mb = 1 << 20
	if n := reservation(math.MaxInt64, 100*mb, 0); n != 0 {
		t.Errorf("%d bytes without a resource limit", n)
	}
	for _, c := range []struct{ free, limit, kept, want int64 }{
		{800, 100, 0, 166},
		{800, 0, 0, 400},
		{200, 100, 0, 150},
		{115, 100, 0, 83},
		{800, 100_000, 0, 750},
		{800, 100, 560, 630},
		{80_000, 100, 0, 70_000},
		{10, 0, 0, 4},
	} {
		if got := reservation(c.free*mb, c.limit*mb, c.kept*mb); got != c.want*mb {
			t.Errorf("%+v: %d MB", c, got/mb)
		}
	}
}

func TestEvictionBeginsBeforeTheArenaIsFull(t *testing.T) {
	s, err := Open(Options{Shards: 4, Reserve: 16 << 20, MaxMemory: 1 << 30, Policy: "allkeys-lru"})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	tx := s.NewTx()
	tx.Enter()
	defer tx.Leave()
	for i := range 8000 {
		if err := tx.MakeRoom(4096); err != nil {
			t.Fatal(err)
		}
		put(t, tx, fmt.Sprint("k", i), string(make([]byte, 4000)), 0)
	}
	if s.MaxMemory() != 1<<30 || s.Len(0) < 3000 {
		t.Errorf("%d keys under a limit of %d", s.Len(0), s.MaxMemory())
	}
}

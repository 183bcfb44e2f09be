// Tests of background eviction.

package core

import (
	"errors"
	"fmt"
	"testing"
)

// filledInline is a store of 1000 keys whose background eviction runs inside the call that starts it.
func filledInline(t *testing.T, policy string) *Store {
	s := openStore(t, Options{Shards: 4, Policy: policy, Later: true, Spawn: func(name string, f func()) {
		if name == "eviction" {
			f()
		} else {
			spawn(name, f)
		}
	}})
	tx := s.NewTx()
	tx.Enter()
	defer tx.Leave()
	for i := range 1000 {
		put(t, tx, fmt.Sprint("k", i), "v", 0)
	}
	return s
}

func TestLimitBelowTheEmptyStoreEvictsAll(t *testing.T) {
	s := filledInline(t, "allkeys-lru")
	if s.SetMaxMemory(1); s.Len(0) != 0 {
		t.Errorf("%d keys are left", s.Len(0))
	}

	s = filledInline(t, "noeviction")
	if s.SetMaxMemory(1); s.Len(0) != 1000 {
		t.Fatalf("noeviction has left %d keys", s.Len(0))
	}
	if err := s.SetPolicy("allkeys-random"); err != nil || s.Len(0) != 0 {
		t.Errorf("%d keys are left after the change of policy: %v", s.Len(0), err)
	}

	s = filledInline(t, "allkeys-lru")
	s.SetActiveExpire(false)
	s.SetMaxMemory(1)
	tx := s.NewTx()
	tx.Enter()
	defer tx.Leave()
	if err := tx.MakeRoom(1); !errors.Is(err, ErrFull) || s.Len(0) != 0 {
		t.Errorf("%d keys are left after a write: %v", s.Len(0), err)
	}
}

func TestHugeClientBuffersEvictNothing(t *testing.T) {
	s := filledInline(t, "allkeys-lru")
	s.SetMaxMemory(1 << 20)
	s.AddForeign(2 << 20)
	s.Shrink()
	tx := s.NewTx()
	tx.Enter()
	defer tx.Leave()
	if err := tx.MakeRoom(1); !errors.Is(err, ErrFull) || s.Len(0) != 1000 {
		t.Errorf("%d keys are left: %v", s.Len(0), err)
	}
}

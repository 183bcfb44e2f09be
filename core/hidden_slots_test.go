// Tests of hidden slots.

package core

import (
	"errors"
	"fmt"
	"testing"
)

// Keys in hidden slots are skipped by scans, expiry and eviction, but can be found by name and by slot.
func TestHiddenSlots(t *testing.T) {
	s, tx, now := clocked(t, Options{Slots: true, Policy: "allkeys-lru", Samples: 5, NoActiveSweep: true})
	for i := range 500 {
		put(t, tx, fmt.Sprint("{moving}", i), "value", now.Load()+10)
		put(t, tx, fmt.Sprint("{here}", i), "value", now.Load()+10)
	}
	moving, slots := Slot([]byte("moving")), &Slots{}
	slots.Add(moving, moving)
	s.SetAside(slots)
	if s.Len(0) != 500 || s.Expiring(0) != 500 || s.CountSlot(0, moving) != 500 {
		t.Fatalf("%d keys, %d expire, %d in the slot; want 500 of each", s.Len(0), s.Expiring(0), s.CountSlot(0, moving))
	}
	seen := 0
	tx.Each(0, func(it Item) bool { seen++; return true })
	for cursor := uint64(0); ; {
		if cursor = tx.Scan(0, cursor, 10, func(Item) { seen++ }); cursor == 0 {
			break
		}
	}
	if seen != 1000 {
		t.Errorf("Each and Scan have seen %d keys, want 500 each", seen)
	}
	for range 50 {
		if name, ok := tx.Random(0, nil); !ok || Slot(name) == moving {
			t.Fatalf("a random key: %q, %v", name, ok)
		}
	}
	k := s.Key([]byte("{moving}7"))
	tx.Lock1(k)
	it := tx.Find(0, k)
	tx.Unlock()
	if len(scanSlot(tx, moving, 10)) != 500 || !it.Ok() {
		t.Error("a slot that is aside, or a key in it, is not found")
	}
	now.Add(5000)
	s.sweepAll(now.Load())
	if s.Len(0) != 0 || s.CountSlot(0, moving) != 500 {
		t.Fatalf("after the sweep there are %d keys, and %d aside; want 0 and 500", s.Len(0), s.CountSlot(0, moving))
	}
	s.SetMaxMemory(s.used() - 1)
	if err := tx.MakeRoom(0); !errors.Is(err, ErrFull) || s.CountSlot(0, moving) != 500 {
		t.Fatalf("making room: %v, %d left aside", err, s.CountSlot(0, moving))
	}
	s.SetAside(nil)
	now.Add(2 * asideLook)
	s.sweepAll(now.Load())
	if s.CountSlot(0, moving) != 0 {
		t.Errorf("%d keys are left that are due and no longer aside", s.CountSlot(0, moving))
	}
}

// A change of policy also converts the access metadata of keys in hidden slots.
func TestPolicyChangeReachesHiddenSlots(t *testing.T) {
	s, tx, _ := clocked(t, Options{Slots: true, Databases: 2, Policy: "allkeys-lru"})
	putIn(t, tx, 0, "{here}", "value")
	putIn(t, tx, 1, "{moving}", "value")
	var slots Slots
	slots.Add(Slot([]byte("moving")), Slot([]byte("moving")))
	s.SetAside(&slots)
	tx.Leave()
	if err := s.SetPolicy("allkeys-lfu"); err != nil {
		t.Fatal(err)
	}
	rest(s)
	tx.Enter()
	here, moving := s.Key([]byte("{here}")), s.Key([]byte("{moving}"))
	tx.Lock([]Key{here, moving})
	defer tx.Unlock()
	if a, b := tx.Find(0, here).Access(), tx.Find(1, moving).Access(); a != b {
		t.Errorf("%#x, %#x aside", a, b)
	}
}

// Writes to the keys that share a bucket with big items, during a snapshot.

package core

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"testing"
)

func TestNeighborsOfBigItemsChangeWithoutWaiting(t *testing.T) {
	big := strings.Repeat("b", 1000)
	for _, when := range []string{"before the read", "during the read", "before a change of the big item", "before a flush"} {
		s := openStore(t, Options{Shards: 128, Slots: true, Databases: 1, NoActiveSweep: true})
		b := &bigs{Store: s, tx: s.NewTx()}
		key := func(name string) Key { return s.Key([]byte("{slot}" + name)) }
		inStore := func(f func()) { b.tx.Enter(); f(); b.tx.Leave() }
		want := map[string]string{"{slot}big": big, "{slot}changed": "old", "{slot}deleted": "old"}
		for name, value := range want {
			inStore(func() { put(t, b.tx, name, value, 0) })
		}
		changeNeighbors := func() {
			for _, name := range []string{"changed", "deleted", "added", "added"} {
				if b.stepBack(key(name)) {
					t.Fatalf("%s: the key %q has to wait", when, name)
				}
				inStore(func() { put(t, b.tx, "{slot}"+name, big+"new", 0) })
			}
			inStore(func() { b.tx.Lock1(key("deleted")); b.tx.Delete(0, key("deleted")); b.tx.Unlock() })
			if ks := s.space(0, key("big")); ks.tab.Buckets() != 1 || !ks.apart(0) || !b.stepBack(key("big")) {
				t.Fatalf("%s: the big item is not protected in its one bucket", when)
			}
		}
		seen, readApart := map[string]string{}, false
		see := func(_ int, it Item) error {
			if _, twice := seen[string(it.Name())]; twice {
				return fmt.Errorf("%s comes twice", it.Name())
			}
			seen[string(it.Name())] = string(it.Value())
			return nil
		}
		snap, err := s.SnapshotApart(Apart{From: 500, Begin: func() {}, End: func() {}, Read: func(db int, it Item) error {
			if readApart = true; when == "during the read" {
				changeNeighbors()
			}
			return see(db, it)
		}}, nil, see)
		if err != nil {
			t.Fatal(err)
		}
		if when != "during the read" {
			changeNeighbors()
		}
		switch when {
		case "before a change of the big item": // by a writer that cannot step back
			inStore(func() { put(t, b.tx, "{slot}big", strings.ToUpper(big), 0) })
		case "before a flush":
			inStore(func() { b.tx.Exclusive(func() { b.tx.Flush(0, true) }) })
		}
		if err := snap.Run(context.Background()); err != nil || !maps.Equal(seen, want) {
			t.Errorf("%s: the snapshot has %.10q: %v", when, seen, err)
		}
		if readApart == (when == "before a change of the big item") {
			t.Errorf("%s: read without a lock: %v", when, readApart)
		}
	}
}

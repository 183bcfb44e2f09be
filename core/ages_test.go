//go:build linux

package core

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/core/evict"
)

// sinceUse reads an item's age without using it.
func (w *warmth) sinceUse(name string) int64 {
	w.t.Helper()
	k := w.s.Key([]byte(name))
	w.tx.Enter()
	defer w.tx.Leave()
	w.tx.Lock1(k)
	defer w.tx.Unlock()
	it := w.tx.Find(0, k)
	if !it.Ok() {
		w.t.Fatalf("%s is not there", name)
	}
	return w.s.SinceUse(it)
}

// carried waits until a change of policy has reached all items.
func (w *warmth) carried() {
	w.t.Helper()
	for until := time.Now().Add(2 * time.Minute); ; time.Sleep(time.Millisecond) {
		done := true
		for i := range 300 {
			old, young := w.sinceUse(fmt.Sprint("old", i)), w.sinceUse(fmt.Sprint("young", i))
			done = done && old >= 3720 && old < 3900 && young >= 60 && young < 240
		}
		if done {
			return
		}
		if time.Now().After(until) {
			w.t.Fatalf("%s: used %d and %d s ago, not 3720 and 120", w.s.Policy(), w.sinceUse("old0"), w.sinceUse("young0"))
		}
	}
}

// An item's idle time survives a change of policy and a restart, even one with another policy.
func TestAgesOutliveThePolicy(t *testing.T) {
	put := func(w *warmth, names string) {
		for i := range 300 {
			w.tx.Enter()
			k := w.s.Key(fmt.Append(nil, names, i))
			w.tx.Lock1(k)
			if err := w.tx.Put(0, k, Value{Bytes: []byte("value")}); err != nil {
				t.Fatal(err)
			}
			w.tx.Unlock()
			w.tx.Leave()
		}
	}
	w := newWarmth(t)
	put(w, "old")
	w.now.Add(3_600_000)
	put(w, "young")
	w.now.Add(120_000)
	w.carried()
	w.restart()
	w.carried()
	names := slices.DeleteFunc(evict.Names(), func(name string) bool { return name == "allkeys-lfu" || name == "volatile-lfu" }) // they forget the second
	for _, name := range append(names, "allkeys-lru", "memcached-lru", "allkeys-adaptive", "allkeys-lfu") {
		if err := w.s.SetPolicy(name); err != nil {
			t.Fatal(err)
		}
		w.carried()
		w.s.SetSamples(7)
		w.carried()
	}
	w.o.Policy = "memcached-lru"
	w.restart()
	w.carried()
}

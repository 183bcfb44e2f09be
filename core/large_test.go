// Large values: what changes in place, what it costs in memory, and what snapshots, observers and the tier see of it.

package core

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core/arena"
)

func largeText(n int) string { return strings.Repeat("0123456789abc", n/13+1)[:n] }

// grow appends n zeroes to the value of a key in database 0, and returns the item.
func (w *world) grow(k Key, n int) (it Item) {
	w.t.Helper()
	w.with(func() {
		if _, err := w.tx.Resize(0, k, len(w.tx.Find(0, k).Value())+n, EncRaw); err != nil {
			w.t.Fatal(err)
		}
		it = w.tx.Find(0, k)
	}, k)
	return it
}

func TestRandomOperationsOnLargeValues(t *testing.T) {
	for seed, o := range []Options{{Shards: 1, Databases: 2}, {Shards: 128, Slots: true, Databases: 2, Later: true}} {
		w := openWorld(t, uint64(seed), o)
		if o.Later {
			if err := w.s.OpenTier(TierOptions{Dir: t.TempDir(), Size: 64 << 20}); err != nil {
				t.Fatal(err)
			}
		}
		w.large = true
		for i := range 2500 {
			if w.step(); o.Later && i%100 == 0 {
				w.tx.DemoteAll()
			}
		}
		w.verify()
		audit(t, w.s)
		if w.tx.Exclusive(func() { w.tx.Flush(-1, true) }); w.s.mem.Used() != 0 || w.s.Memory().Dying != 0 {
			t.Errorf("after flushing: %+v", w.s.Memory())
		}
	}
}

func TestLargeValueStaysWhereItIs(t *testing.T) {
	w, text := newWorld(t, 1), largeText(1<<20)
	db, k := 0, w.s.Key([]byte("k"))
	var at *byte
	w.with(func() { w.putText(0, k, text); at = &w.tx.Find(0, k).Value()[0] }, k)
	change := func(what string, toDB int, to Key, f func() bool) {
		w.with(func() {
			if !f() {
				t.Fatalf("%s has failed", what)
			}
			db, k = toDB, to
			if v := w.tx.Find(db, k).Value(); &v[0] != at || string(v) != text {
				t.Fatalf("%s has moved or changed the value", what)
			}
		}, k, to)
		audit(t, w.s)
	}
	move := func(toDB int, name string) {
		to := w.s.Key([]byte(name))
		change("Move", toDB, to, func() bool {
			ok, err := w.tx.Move(db, k, toDB, to)
			return ok && err == nil && !w.tx.Find(db, k).Ok()
		})
	}
	change("SetExpire", db, k, func() bool { return w.tx.SetExpire(db, k, w.now.Load()+1000) })
	change("SetCAS", db, k, func() bool { return w.tx.SetCAS(db, k, 7) })
	move(0, strings.Repeat("long", 200))
	move(2, "")
	change("SetExpire to never", db, k, func() bool { return w.tx.SetExpire(db, k, 0) })
}

// Values that grow by turns are in each other's way.
func TestGrowthCopiesEachByteAFewTimes(t *testing.T) {
	const final, step = 4 << 20, 4096
	w, copied := newWorld(t, 1), 0
	keys, refs := []Key{w.s.Key([]byte("a")), w.s.Key([]byte("b")), w.s.Key([]byte("c"))}, make([]arena.Ref, 3)
	for _, k := range keys {
		w.with(func() { w.putText(0, k, largeText(largeValue)) }, k)
	}
	for n := largeValue + step; n <= final; n += step {
		for i, k := range keys {
			it := w.grow(k, step)
			if it.ref != refs[i] {
				refs[i], copied = it.ref, copied+n
			}
			if it.Size() > n+n/spareShare+2*step {
				t.Fatalf("%d bytes take %d", n, it.Size())
			}
		}
	}
	if audit(t, w.s); copied > len(keys)*final*(spareShare+1) {
		t.Errorf("%d bytes were copied for %d", copied, len(keys)*final)
	}
}

func TestOnlyGrowthInSmallStepsLeavesSpareCapacity(t *testing.T) {
	w := newWorld(t, 1)
	k := w.s.Key([]byte("key"))
	w.with(func() { w.putText(0, k, largeText(largeValue)) }, k)
	if it := w.grow(k, 1<<20); it.spare() != 0 {
		t.Errorf("%d spare bytes after one large step", it.spare())
	}
	for _, shorten := range []func(){
		func() { w.grow(k, -100_000) },
		func() { w.with(func() { w.putText(0, k, largeText(1<<20)) }, k) },
	} {
		if it := w.grow(k, 5000); it.spare() < 200_000 {
			t.Errorf("%d spare bytes after a small step", it.spare())
		}
		if shorten(); w.grow(k, 0).spare() != 0 {
			t.Error("a shortened or replaced value keeps its spare capacity")
		}
	}
	for _, n := range []int{0, 100, largeValue - 1} {
		if got := ItemBytes(3, &Value{Bytes: make([]byte, n)}); got != headBytes+3+n {
			t.Errorf("a value of %d bytes takes %d", n, got)
		}
	}
}

func TestSpareCapacityRespectsTheMemoryLimit(t *testing.T) {
	const limit = 8 << 20
	for policy, most := range map[string]int64{"noeviction": limit, "allkeys-lru": limit + limit/overdraftShare + 4096} {
		w := openWorld(t, 1, Options{Shards: 1, MaxMemory: limit, Policy: policy})
		k := w.s.Key([]byte("key"))
		w.with(func() { w.putText(0, k, largeText(1<<20)) }, k)
		for n := int64(1 << 20); n < limit-w.s.Memory().Startup-50_000; n += 4096 {
			if w.grow(k, 4096); w.s.used() > most {
				t.Fatalf("%s: %d bytes are used for a value of %d", policy, w.s.used(), n)
			}
		}
	}
}

func TestSnapshotSeesLargeValuesAsTheyWere(t *testing.T) {
	w, text, seen := newWorld(t, 1), largeText(100_000), map[string]bool{}
	key := func(i int) Key { return w.s.Key(fmt.Append(nil, "key", i)) }
	for i := range 4 {
		w.with(func() { w.putText(0, key(i), text) }, key(i))
	}
	var snap *Snapshot
	var err error
	w.tx.Outside(func() {
		snap, err = w.s.Snapshot(nil, func(db int, it Item) error {
			seen[fmt.Sprint(db, string(it.Name()), it.ExpireAt())] = string(it.Value()) == text
			return nil
		})
	})
	if err != nil {
		t.Fatal(err)
	}
	w.grow(key(0), 9000)
	w.with(func() {
		w.tx.SetExpire(0, key(1), w.now.Load()+1000)
		if _, err := w.tx.Move(0, key(2), 0, key(3)); err != nil {
			t.Fatal(err)
		}
	}, key(1), key(2), key(3))
	w.tx.Outside(func() { err = snap.Run(context.Background()) })
	if got := fmt.Sprint(seen); err != nil || got != "map[0key00:true 0key10:true 0key20:true 0key30:true]" {
		t.Errorf("the snapshot has %s: %v", got, err)
	}
	audit(t, w.s)
}

func TestObserversSeeTheSameMoveOfSmallAndLargeValues(t *testing.T) {
	var calls [2]string
	for i, text := range []string{largeText(100), largeText(100_000)} {
		w, l := newWorld(t, 1), &callLog{}
		from, to := w.s.Key([]byte("from")), w.s.Key([]byte("to"))
		w.with(func() { w.putText(0, from, text); w.putText(1, to, "old") }, from, to)
		w.tx.AddObserver(l, FromNow)
		w.with(func() {
			if _, err := w.tx.Move(0, from, 1, to); err != nil {
				t.Fatal(err)
			}
		}, from, to)
		calls[i] = strings.ReplaceAll(strings.Join(l.calls, "\n"), text, "text")
	}
	if calls[0] != calls[1] {
		t.Errorf("small:\n%s\nlarge:\n%.500s", calls[0], calls[1])
	}
}

func TestEveryTypeNumberSurvivesChanges(t *testing.T) {
	w := openWorld(t, 1, Options{Shards: 1, Databases: 2, Later: true})
	if err := w.s.OpenTier(TierOptions{Dir: t.TempDir(), Size: 64 << 20}); err != nil {
		t.Fatal(err)
	}
	w.s.KeepResident(TypeLimit - 1)
	for typ := range Type(TypeLimit) {
		k, to, enc := w.s.Key([]byte("key")), w.s.Key([]byte{byte(typ)}), Enc(typ%3+1)
		value := bytes.Repeat([]byte{byte(typ)}, 1000+int(typ%2)*largeValue)
		check := func(when string, it Item) {
			if it.Type() != typ || it.Enc() != enc || !it.Cold() && !bytes.Equal(it.Value(), value) {
				t.Fatalf("%s: type %d, encoding %d; want %d, %d", when, it.Type(), it.Enc(), typ, enc)
			}
		}
		w.with(func() {
			if err := w.tx.Put(0, k, Value{Bytes: value, Type: typ, Enc: enc}); err != nil {
				t.Fatal(err)
			}
			if _, err := w.tx.Move(0, k, 1, to); err != nil || !w.tx.SetExpire(1, to, w.now.Load()+1000) {
				t.Fatal(err)
			}
		}, k, to)
		w.tx.DemoteAll()
		w.with(func() {
			if cold := w.tx.IsCold(1, to); cold != (typ != TypeLimit-1) {
				t.Errorf("type %d: cold is %v", typ, cold)
			}
			check("on disk", w.tx.Peek(1, to))
			check("after promotion", w.tx.Find(1, to))
			w.tx.Delete(1, to)
		}, to)
	}
}

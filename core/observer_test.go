// Tests of observer.go: the order and content of the calls. The engines' tests compare a shadow copy with the store.

package core

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// callLog is an Observer of the keys with a prefix that records its calls.
type callLog struct {
	prefix string
	calls  []string
}

func valueOrNone(it Item) string {
	if !it.Ok() {
		return "none"
	}
	return string(it.Value())
}

func (l *callLog) Observes(_ int, name []byte) bool { return strings.HasPrefix(string(name), l.prefix) }

func (l *callLog) BeforeChange(c Change, old Item) {
	l.calls = append(l.calls, fmt.Sprintf("before %d/%s=%s", c.DB, c.Key.Name, valueOrNone(old)))
}

func (l *callLog) AfterChange(c Change, now Item) {
	call := fmt.Sprintf("after %d/%s=%s %s %04b", c.DB, c.Key.Name, valueOrNone(now),
		[]string{"write", "expiry", "eviction", "load", "migration", "replication"}[c.Cause], c.Effect)
	if c.Effect&Renamed != 0 {
		call += fmt.Sprintf(" from %d/%s", c.FromDB, c.From.Name)
	}
	l.calls = append(l.calls, call)
}

func (l *callLog) Flushed(db int, slots *Slots) {
	l.calls = append(l.calls, fmt.Sprintf("flush %d, slots %t", db, slots != nil))
}

func (l *callLog) Swapped(a, b int) { l.calls = append(l.calls, fmt.Sprintf("swap %d %d", a, b)) }

func (l *callLog) expect(t *testing.T, calls ...string) {
	t.Helper()
	if !slices.Equal(l.calls, calls) {
		t.Errorf("got  %q\nwant %q", l.calls, calls)
	}
	l.calls = nil
}

// putText stores a value under a key whose shard is locked.
func (w *world) putText(db int, k Key, text string) {
	w.t.Helper()
	if err := w.tx.Put(db, k, Value{Bytes: []byte(text)}); err != nil {
		w.t.Fatal(err)
	}
}

// prefixLog is a callLog that declares its prefix.
type prefixLog struct{ callLog }

func (l *prefixLog) Prefixes() []string { return []string{l.prefix} }

// sizeLog is a prefixLog that needs only sizes.
type sizeLog struct{ prefixLog }

func (l *sizeLog) Resized(_ int, k Key, _ int64) {
	l.calls = append(l.calls, "resized "+string(k.Name))
}

func TestPrefixFilterMissesNoKey(t *testing.T) {
	w, l := newWorld(t, 1), &prefixLog{callLog{prefix: "none"}}
	w.tx.AddObserver(l, FromNow)
	for _, prefix := range []string{"", "a", "ab", "abc", "\xff\xff"} {
		w.tx.Exclusive(func() { l.prefix = prefix; w.tx.RefreshObservers() })
		for _, name := range []string{"", "a", "ab", "a\"", "abc", "abd", "b", "ba", "\xff\xff"} {
			k := w.s.Key([]byte(name))
			w.with(func() { w.putText(0, k, "x") }, k)
			if reported := len(l.calls) == 2; reported != strings.HasPrefix(name, prefix) {
				t.Errorf("prefix %q, key %q: %q", prefix, name, l.calls)
			}
			l.calls = nil
		}
	}
}

func TestSizeObserverGetsOnlyChangesOfSize(t *testing.T) {
	w, l := newWorld(t, 1), &sizeLog{}
	w.tx.AddObserver(l, FromNow)
	k := w.s.Key([]byte("key"))
	w.with(func() { w.putText(0, k, "x") }, k)
	l.expect(t, "resized key")
	w.with(func() {
		w.putText(0, k, "y")
		copy(w.tx.Patch(0, k, w.tx.Find(0, k)), "z")
	}, k)
	l.expect(t)
	w.with(func() { w.putText(0, k, strings.Repeat("x", 100)); w.putText(0, k, "x") }, k)
	l.expect(t, "resized key", "resized key")
	w.with(func() { w.tx.Delete(0, k) }, k)
	l.expect(t, "before 0/key=x", "after 0/key=none write 0001")
}

func TestObserverGetsOnePairPerKey(t *testing.T) {
	w, l := newWorld(t, 1), &callLog{}
	w.tx.AddObserver(l, FromNow)
	a, b := w.s.Key([]byte("a")), w.s.Key([]byte("b"))
	w.with(func() {
		w.putText(0, a, "x")
		copy(w.tx.Patch(0, a, w.tx.Find(0, a)), "y")
	}, a)
	l.expect(t, "before 0/a=none", "after 0/a=y write 0011")

	w.with(func() {
		w.tx.SetCAS(0, a, 7)
		if _, err := w.tx.Move(0, a, 1, b); err != nil {
			t.Fatal(err)
		}
	}, a, b)
	l.expect(t, "before 0/a=y", "before 1/b=none", "after 0/a=y write 0100", "before 0/a=y",
		"after 1/b=y write 1001 from 0/a", "after 0/a=none write 0001")

	w.with(func() {
		w.tx.SetExpire(1, b, 1)
		w.putText(1, b, "z")
	}, b)
	l.expect(t, "before 1/b=y", "after 1/b=y write 0100", "before 1/b=y", "after 1/b=none expiry 0001",
		"before 1/b=none", "after 1/b=z write 0001")
}

func TestObserverOfManyKeysUnderOneLock(t *testing.T) {
	w, l := newWorld(t, 1), &callLog{}
	w.tx.AddObserver(l, FromNow)
	const keys = 2 * keptChanges
	w.tx.Exclusive(func() {
		for i := range 4 * keys {
			w.putText(i/keys%2, w.s.Key(fmt.Append(nil, i%keys)), "x")
		}
	})
	if len(l.calls) != 2*2*keys {
		t.Errorf("%d calls for %d keys in two databases", len(l.calls), keys)
	}
}

func TestObserverSeesEvictionOfAKeyWithAnOpenChange(t *testing.T) {
	w, l := openWorld(t, 1, Options{Shards: 4, Policy: "allkeys-lru"}), &callLog{}
	w.tx.AddObserver(l, FromNow)
	w.tx.Exclusive(func() {
		w.putText(0, w.s.Key([]byte("a")), "x")
		if err := w.tx.evictOne(); err != nil {
			t.Error(err)
		}
	})
	l.expect(t, "before 0/a=none", "after 0/a=x write 0001", "before 0/a=x", "after 0/a=none eviction 0001")
}

func TestObserversAreAddedAndRemoved(t *testing.T) {
	w, all, some := newWorld(t, 1), &callLog{}, &callLog{prefix: "b"}
	a, b := w.s.Key([]byte("a")), w.s.Key([]byte("b"))
	w.with(func() { w.putText(2, a, "x") }, a)
	w.tx.AddObserver(all, FromStart)
	all.expect(t, "before 2/a=none", "after 2/a=x load 0001")
	w.tx.Exclusive(func() {
		w.putText(0, b, "1")
		w.tx.AddObserver(some, FromNow)
		w.putText(0, b, "2")
		w.tx.RemoveObserver(all)
		w.putText(0, a, "3")
	})
	all.expect(t, "before 0/b=none", "after 0/b=1 write 0001", "before 0/b=1", "after 0/b=2 write 0001")
	some.expect(t, "before 0/b=1", "after 0/b=2 write 0001")
	w.tx.Outside(func() { w.s.RemoveObserver(some) })
	if w.s.observerList.Load() != nil {
		t.Error("the store still pays for observers")
	}
}

func TestObserverSeesWholeDatabases(t *testing.T) {
	w, l := openWorld(t, 1, Options{Slots: true, Databases: 2}), &callLog{prefix: "unobserved"}
	w.tx.AddObserver(l, FromNow)
	k := w.s.Key([]byte("a"))
	staging, _ := w.s.Beside(0)
	w.tx.Exclusive(func() {
		w.putText(0, k, "x")
		w.tx.Swap(0, 1)
		w.tx.DropSlots(&Slots{1}, true)
		w.putText(staging, k, "x")
		w.tx.TakeOver()
		w.putText(staging, k, "x")
		w.tx.DropBeside()
		w.tx.Flush(-1, true)
	})
	l.expect(t, "swap 0 1", "flush 1, slots true", "swap 0 2", "flush 1, slots false", "flush 2, slots false",
		"flush 0, slots false")
}

// writingObserver breaks the rule that observers do not write.
type writingObserver struct{ callLog }

func (*writingObserver) AfterChange(c Change, _ Item) { c.View.Delete(c.DB, c.Key) }

func TestObserverThatWritesPanicsAndLeavesNoLock(t *testing.T) {
	w := newWorld(t, 1)
	w.tx.AddObserver(&writingObserver{}, FromNow)
	k := w.s.Key([]byte("a"))
	defer func() {
		if r := recover(); r != "core: an observer writes to the store" || w.tx.locked() {
			t.Errorf("panic %v, locked %t", r, w.tx.locked())
		}
	}()
	w.with(func() { w.putText(0, k, "x") }, k)
}

// idleObserver does nothing, for all keys or for none.
type idleObserver struct{ observes bool }

func (o idleObserver) Observes(int, []byte) bool { return o.observes }
func (idleObserver) BeforeChange(Change, Item)   {}
func (idleObserver) AfterChange(Change, Item)    {}
func (idleObserver) Flushed(int, *Slots)         {}
func (idleObserver) Swapped(int, int)            {}

// BenchmarkObservers overwrites one key, which is the cheapest write and so shows the largest relative cost.
func BenchmarkObservers(b *testing.B) {
	for _, name := range []string{"none", "other keys", "this key"} {
		b.Run(name, func(b *testing.B) {
			s := openStore(b, Options{})
			if name != "none" {
				s.AddObserver(idleObserver{observes: name == "this key"}, FromNow)
			}
			tx, k, v := s.NewTx(), s.Key([]byte("key:000000000001")), Value{Bytes: make([]byte, 32)}
			tx.Enter()
			defer tx.Leave()
			b.ReportAllocs()
			for b.Loop() {
				tx.Lock1(k)
				if err := tx.Put(0, k, v); err != nil {
					b.Fatal(err)
				}
				tx.Unlock()
			}
		})
	}
}

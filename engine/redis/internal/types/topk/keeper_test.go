// Tests of the keeper against exact counts, without a store.

package topk

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
)

func newKeeper(k, width, depth uint64, decay float64) keeper {
	size, _ := sizeOf(k, width, depth)
	t := make(keeper, size)
	t.format(k, width, depth, decay)
	return t
}

func withRoom(t keeper, extra int) keeper {
	size, pack, _ := t.sizeFor(extra)
	if pack {
		t.pack()
	}
	if size <= len(t) {
		return t[:size:size]
	}
	return slices.Clip(append(t, make([]byte, size-len(t))...))
}

func TestFindsTheHeavyHitters(t *testing.T) {
	const k = 10
	top, members := newKeeper(k, 50, 4, 0.9), map[string]bool{}
	zipf := rand.NewZipf(rand.New(rand.NewPCG(1, 2)), 1.3, 1, 5000)
	name := func(n uint64) string { return strings.Repeat("\x00", int(n%40)) + strconv.FormatUint(n, 10) }
	for range 5000 {
		item := name(zipf.Uint64())
		top = withRoom(top, len(item))
		if expelled, ok := top.add([]byte(item), 1); ok {
			if !members[string(expelled)] || top.contains(expelled) {
				t.Fatalf("%q was expelled, but was no member or still is one", expelled)
			}
			delete(members, string(expelled))
		}
		if top.contains([]byte(item)) {
			members[item] = true
		}
	}
	ranking := top.ranking()
	for i, e := range ranking {
		if got := string(top.name(e)); !members[got] || i < 4 && got != name(uint64(i)) {
			t.Errorf("place %d: %q", i, got)
		}
	}
	if len(members) != k || len(ranking) != k {
		t.Errorf("%d members, %d ranked", len(members), len(ranking))
	}
}

func TestSpaceOfNamesIsReclaimed(t *testing.T) {
	top := newKeeper(1, 1000, 1, 0.9)
	empty := len(top)
	for i, item := range []string{strings.Repeat("x", 100_000), "", "small"} {
		top = withRoom(top, len(item))
		if _, ok := top.add([]byte(item), uint32(i+1)); ok != (i > 0) || !top.contains([]byte(item)) {
			t.Errorf("item %d: expelled %v", i, ok)
		}
		top = withRoom(top, 0)
	}
	if len(top) > empty+1000 {
		t.Errorf("%d bytes, %d when empty", len(top), empty)
	}
}

func TestDecayProbability(t *testing.T) {
	top, cell, decayed := newKeeper(1, 1, 1, 0.5), make(slot, cellSize), 0
	for range 4000 {
		cell.set(1, 2)
		top.contest(cell, 2, 1)
		decayed += 2 - int(cell.count())
	}
	if decayed < 900 || decayed > 1100 {
		t.Errorf("a count of 2 decayed %d times of 4000, want a quarter", decayed)
	}
}

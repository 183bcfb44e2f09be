//go:build arenadebug

// Tests of what is left when the arena is full.

package jsondoc

import (
	"errors"
	"testing"
)

func TestFailedEditChangesNothing(t *testing.T) {
	e, failures := newEditor(t, 9), 0
	e.mayFail = true
	for range 500 {
		e.heap.a.RefuseAfter(e.rng.Int64N(4))
		err := e.step()
		if e.heap.a.RefuseAfter(-1); err != nil {
			if failures++; !errors.Is(err, ErrNoMemory) {
				t.Fatal(err)
			}
			e.verify()
		}
	}
	if e.verify(); failures < 20 {
		t.Fatalf("only %d edits failed", failures)
	}
}

func TestFailedCloneKeepsNothing(t *testing.T) {
	h := newHeap(t)
	d := create(t, h, largeText(120))
	for blocks := int64(0); ; blocks++ {
		h.a.RefuseAfter(blocks)
		if _, ok := d.Clone(); ok {
			return
		}
		if h.a.Used() != d.Bytes() {
			t.Fatalf("%d bytes leaked after %d blocks", h.a.Used()-d.Bytes(), blocks)
		}
	}
}

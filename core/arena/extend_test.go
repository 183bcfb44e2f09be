// Growing large blocks, against a plain model.

package arena

import (
	"math/rand/v2"
	"testing"
)

func TestBlocksGrowInPlaceOrMove(t *testing.T) {
	a, r := newArena(t), rand.New(rand.NewPCG(1, 2))
	var refs [12]Ref
	var blocks [len(refs)]block
	extended, moved := 0, 0
	for step := range 3000 {
		i := r.IntN(len(refs))
		ref, b := refs[i], blocks[i]
		switch n := b.n + r.IntN(30_000); {
		case ref == 0:
			b.n = classMax + 1 + r.IntN(20_000)
			ref = a.Alloc(b.n, Movable)
		case r.IntN(8) == 0:
			check(t, a, ref, b)
			a.Free(ref, b.n)
			refs[i], blocks[i] = 0, block{}
			a.Decay()
			continue
		default:
			if a.Extend(ref, n) {
				extended++
			} else {
				ref, moved = a.Relocate(ref, b.n, n), moved+1
			}
			check(t, a, ref, b)
			a.Resized(ref, b.n, n)
			b.n = n
		}
		b.fill = byte(step)
		fill(a.Bytes(ref, b.n), b.fill)
		refs[i], blocks[i] = ref, b

		var want, tallied int64
		for i, b := range blocks {
			if refs[i] != 0 {
				want += int64(SizeOf(b.n))
			}
		}
		for _, class := range a.Large(Movable) {
			tallied += class.Bytes
		}
		free := int64(a.pages.freePages()) << pageBits
		if a.Used() != want || a.Active() != want || tallied != want || free != a.Size()-pageSize-want {
			t.Fatalf("step %d: used %d, active %d, tallied %d, free %d; want %d", step, a.Used(), a.Active(), tallied, free, want)
		}
	}
	if extended < 300 || moved < 300 {
		t.Errorf("%d blocks were extended and %d moved", extended, moved)
	}
}

func TestRelocateReturnsOldPagesAsItCopies(t *testing.T) {
	a, b := newArena(t), block{20<<20 + 5, 7}
	ref := a.Alloc(b.n, Movable)
	fill(a.Bytes(ref, b.n), b.fill)
	early, takeBack := 0, a.pages.takeBack
	a.pages.takeBack = func(m []byte) {
		if a.Used() > 2*int64(b.n) { // the old block has not been freed yet
			early += len(m)
		}
		takeBack(m)
	}
	check(t, a, a.Relocate(ref, b.n, 25<<20), b)
	if !Debug && a.pages.step == 1 && early != 20<<20 {
		t.Errorf("%d bytes were returned during the copy", early)
	}
}

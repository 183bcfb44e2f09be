// Tests of what stays resident of free pages.

package arena

import "testing"

func TestCeilingReturnsRunsThatAreTooShort(t *testing.T) {
	const short, blocks = 64 << 10, 256
	a := newArena(t)
	returned := longerPages(t, a, 1)
	a.SetCeiling(blocks * short)
	var refs []Ref
	for range blocks {
		refs = append(refs, a.Alloc(short, Movable))
	}
	for i := 0; i < blocks; i += 2 {
		a.Free(refs[i], short)
	}
	a.Free(a.Alloc(short, Movable), short)
	if *returned != 0 {
		t.Fatalf("%d bytes were returned though the arena did not grow", *returned)
	}
	for range blocks / 8 {
		a.Alloc(2*short, Movable)
	}
	if want := blocks / 4 * short; *returned < want || *returned > want+short {
		t.Errorf("%d bytes were returned, want %d", *returned, want)
	}
}

// A block from the clean start of a free run must not make the resident pages at its end count as returned.
func TestResidentPagesBehindCleanOnesAreReturned(t *testing.T) {
	const size = 4 << 20
	a := newArena(t)
	returned := longerPages(t, a, 1)
	first, second := a.Alloc(2*size, Movable), a.Alloc(size, Movable)
	a.Free(first, 2*size)
	a.Tidy()
	a.Free(second, size)
	if r := a.Alloc(size, Movable); r != first {
		t.Fatalf("the block is at %#x, not at the start of the run", r)
	}
	*returned = 0
	a.Tidy()
	if *returned < size-slackMin*pageSize {
		t.Errorf("%d of %d resident bytes were returned", *returned, size)
	}
}

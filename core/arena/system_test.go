// An arena under a system whose pages are longer than its own.

package arena

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"unsafe"

	"github.com/cachesrv/cachesrv/core/racing"
)

// longerPages makes the system's pages hold so many of the arena's, and its answer what madvise does then: a range that does not begin with a page is refused, the
// end is rounded up, and all of it reads as zero afterwards.
func longerPages(t *testing.T, a *Arena, step uint64) (returned *int) {
	t.Helper()
	returned = new(int)
	a.pages.step = step
	a.pages.takeBack = func(m []byte) {
		page := int(step) << pageBits
		at := int(uintptr(unsafe.Pointer(unsafe.SliceData(m))) - uintptr(a.base))
		if at%page != 0 {
			t.Errorf("%d bytes at %#x: invalid argument", len(m), at)
			return
		}
		end := (at + len(m) + page - 1) / page * page
		clear(a.mapping[at:min(end, len(a.mapping))])
		*returned += end - at
	}
	return returned
}

func TestLiveBlocksOutliveLongerPages(t *testing.T) {
	racing.Alone(t)
	for _, step := range []uint64{1, 4, 16} {
		t.Run(fmt.Sprint(step*pageSize), func(t *testing.T) {
			a := newArena(t)
			returned := longerPages(t, a, step)
			r := rand.New(rand.NewPCG(step, 2))
			model := map[Ref]block{}
			for i := range 30_000 {
				if r.IntN(100) < 70-20*(i/10_000) {
					b := block{randomSize(r), byte(1 + i%255)}
					ref := a.Alloc(b.n, Kind(r.IntN(int(kinds))))
					fill(a.Bytes(ref, b.n), b.fill)
					model[ref] = b
				} else {
					for ref, b := range model {
						check(t, a, ref, b)
						a.Free(ref, b.n)
						delete(model, ref)
						break
					}
				}
				if i%100 == 0 {
					a.Tidy()
				}
			}
			for ref, b := range model {
				check(t, a, ref, b)
				a.Free(ref, b.n)
			}
			if a.Tidy(); *returned == 0 {
				t.Error("nothing went back to the system")
			}
		})
	}
}

// TestLongerPagesGoBackWhole frees spans that are shorter than a page of the system: the last one of a page takes all of it along.
func TestLongerPagesGoBackWhole(t *testing.T) {
	const step = 16
	a := newArena(t)
	returned := longerPages(t, a, step)
	var refs []Ref
	for range 4096 {
		refs = append(refs, a.Alloc(4*pageSize+classMax, Fixed))
	}
	for _, odd := range []int{0, 1} {
		for i := odd; i < len(refs); i += 2 {
			a.Free(refs[i], 4*pageSize+classMax)
			a.Tidy()
		}
	}
	all := int(a.pages.top) << pageBits
	if kept := all - *returned; kept > (slackMin+2*step)<<pageBits {
		t.Errorf("%d of %d bytes stay resident", kept, all)
	}
}

// TestFileFromAnotherPageSize: a file may have holes that are shorter than a page of the system that goes on with it.
func TestFileFromAnotherPageSize(t *testing.T) {
	f, err := os.Create(filepath.Join(t.TempDir(), "memory"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	a, err := NewIn(f, 1<<30)
	if err != nil {
		t.Skip(err)
	}
	defer a.Close()
	promised := map[uint64]bool{}
	a.file.promise = func(from, pages uint64) error {
		for p := from; p < from+pages; p++ {
			promised[p] = true
		}
		return nil
	}
	a.pages.step = 16
	for _, c := range []struct {
		run  span
		want []uint64 // first and last page of what has to be there
	}{
		{span{first: 20, pages: 4}, []uint64{20, 23}},
		{span{first: 20, pages: 20}, []uint64{20, 39}},
		{span{first: 20, pages: 30}, []uint64{20, 31, 48, 49}},
		{span{first: 32, pages: 32}, nil},
		{span{first: 20, pages: 4, dirty: 4, hi: 4}, nil},
	} {
		clear(promised)
		if err := a.pages.fillEdges(&c.run); err != nil {
			t.Fatal(err)
		}
		n := 0
		for i := 0; i < len(c.want); i += 2 {
			for p := c.want[i]; p <= c.want[i+1]; p++ {
				if n++; !promised[p] {
					t.Errorf("page %d of a run at %d has no room", p, c.run.first)
				}
			}
		}
		if len(promised) != n {
			t.Errorf("%d pages of a run at %d have got room, want %d", len(promised), c.run.first, n)
		}
	}
	clear(promised)
	a.pages.backed(20, 4)
	if len(promised) != 16 || !promised[16] || !promised[31] {
		t.Errorf("a span in a hole has got room for %d pages", len(promised))
	}
}

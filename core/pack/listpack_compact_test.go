// The compact form against the standard form, under the same edits.

package pack

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
)

// randomElem covers every encoding, and the lengths at which the back length grows.
func randomElem(r *rand.Rand) Elem {
	if r.IntN(2) == 0 {
		return Number(int64(r.Uint64()) >> r.IntN(64))
	}
	lengths := []int{0, 1, 8, 8, 12, 63, 64, 125, 126, 4095, 4096, 16377, 16378}
	return Text(bytes.Repeat([]byte{byte('a' + r.IntN(3))}, lengths[r.IntN(len(lengths))]))
}

// positions lists the position of every element, and End.
func positions(lp Listpack) []int {
	var all []int
	for p := lp.First(); p < lp.End(); p = lp.Next(p) {
		all = append(all, p)
	}
	return append(all, lp.End())
}

func TestCompactMatchesStandard(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	standard, compact := NewListpack(make([]byte, EmptyListpack)), NewCompact(make([]byte, EmptyListpack))
	for range 400 {
		elems := []Elem{randomElem(r), randomElem(r)}[:r.IntN(3)]
		from := r.IntN(standard.Len() + 1)
		to := min(from+r.IntN(2+standard.Len()/10), standard.Len())
		for _, lp := range []*Listpack{&standard, &compact} {
			at := positions(*lp)
			want := len(*lp) - (at[to] - at[from]) + lp.Size(elems...)
			if *lp = slices.Grow(*lp, lp.Size(elems...)).Splice(at[from], at[to], elems...); len(*lp) != want {
				t.Fatalf("%d bytes after Splice, want %d", len(*lp), want)
			}
		}
		if !bytes.Equal(compact.AppendStandard([]byte("x"))[1:], standard) || !bytes.Equal(standard.AppendCompact([]byte("x"))[1:], compact) {
			t.Fatal("the forms do not convert into each other")
		}
		if compact.Valid(false) || len(OpenListpack(append(slices.Clone(compact), 0))) != len(compact) {
			t.Fatal("the header is misread")
		}
		compareReads(t, standard, compact)
	}
}

func compareReads(t *testing.T, standard, compact Listpack) {
	t.Helper()
	a, b, n := positions(standard), positions(compact), standard.Len()
	same := func(what string, p, q int) {
		if slices.Index(a, p) != slices.Index(b, q) || (p == NotFound) != (q == NotFound) {
			t.Fatalf("%s: element %d of the compact form, want %d", what, slices.Index(b, q), slices.Index(a, p))
		}
	}
	for i := -n - 1; i <= n; i++ {
		same("Seek "+strconv.Itoa(i), standard.Seek(i), compact.Seek(i))
	}
	same("Last", standard.Last(), compact.Last())
	for i := range n {
		same("Prev", standard.Prev(a[i]), compact.Prev(b[i]))
		text := standard.Get(a[i]).Append(nil)
		if !compact.Get(b[i]).Equal(text) {
			t.Fatalf("element %d differs", i)
		}
		for skip := range 2 {
			same("Find", standard.Find(a[0], text, skip), compact.Find(b[0], text, skip))
		}
	}
}

func TestCompactWithUnknownCount(t *testing.T) {
	var b Builder
	for i := range unknownCount + 1 {
		b.Add(Number(int64(i)))
	}
	standard := b.Done()
	compact := Listpack(standard.AppendCompact(nil))
	if compact.Get(compact.Seek(-1)).Num != unknownCount || !bytes.Equal(compact.AppendStandard(nil), standard) {
		t.Error("elements were lost")
	}
}

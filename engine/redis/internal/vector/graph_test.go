// Tests of indexes against a model, and of their recall.

package vector

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/core/arena"
	"github.com/cachesrv/cachesrv/core/racing"
)

// newArena fails the test if blocks are left at its end.
func newArena(t testing.TB) *arena.Arena {
	a, err := arena.New(1 << 30)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if a.Used() != 0 {
			t.Errorf("%d bytes leaked", a.Used())
		}
		a.Close()
	})
	return a
}

func newIndex(t testing.TB, a *arena.Arena, o Options) *Index {
	x, err := NewIndex(a, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(x.Free)
	return x
}

// source draws vectors around centres. Both the centres and the noise are standard normal.
type source struct {
	*rand.Rand
	o       Options
	centres [][]float32
}

func newSource(o Options, centres int) *source {
	s := &source{Rand: rand.New(rand.NewPCG(1, 2)), o: o}
	for range centres {
		s.centres = append(s.centres, s.around(make([]float32, o.Dim)))
	}
	return s
}

func (s *source) around(centre []float32) []float32 {
	f := slices.Clone(centre)
	for i := range f {
		f[i] += float32(s.NormFloat64())
	}
	return f
}

func (s *source) floats() []float32 { return s.around(s.centres[s.IntN(len(s.centres))]) }
func (s *source) vector() Vector    { return must(s.o.FromFloats(s.floats())) }

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func insert(x *Index, label uint64, v Vector) error {
	return x.Insert(label, x.Prepare(label, v, label))
}

func put(t testing.TB, x *Index, label int, v Vector) {
	if err := insert(x, uint64(label), v); err != nil {
		t.Fatal(err)
	}
}

func filled(t testing.TB, s *source, n int) *Index {
	x := newIndex(t, newArena(t), s.o)
	for i := range n {
		put(t, x, i, s.vector())
	}
	return x
}

// verify checks the invariants of an index, and returns how many nodes the entry reaches in layer 0.
func verify(t testing.TB, x *Index) (reached int) {
	t.Helper()
	if err := CheckIndex(x.Append(nil)); err != nil {
		t.Fatal(err)
	}
	g := &x.g
	if g.n == 0 {
		return 0
	}
	if want := g.findEntry(noSlot); g.entry != want {
		t.Fatalf("entry is %d, want %d", g.entry, want)
	}
	seen, queue := make([]bool, g.n), []uint32{g.entry}
	for seen[g.entry] = true; reached < len(queue); reached++ {
		for _, to := range g.Links(queue[reached], 0) {
			if !seen[to] {
				seen[to], queue = true, append(queue, to)
			}
		}
	}
	return reached
}

func overlap(got, want []Hit) (n int) {
	for _, h := range want {
		if slices.Contains(got, h) {
			n++
		}
	}
	return n
}

func recall(x *Index, queries []Vector, q Query) float64 {
	found, exact := 0, q
	exact.Exact = true
	for _, v := range queries {
		found += overlap(must(x.Search(v, q, nil)), must(x.Search(v, exact, nil)))
	}
	return float64(found) / float64(q.K*len(queries))
}

func (s *source) vectors(n int) (list []Vector) {
	for range n {
		list = append(list, s.vector())
	}
	return list
}

func exactDistance(m Metric, a, b []float32) float64 {
	var dot, aa, bb float64
	for i := range a {
		dot, aa, bb = dot+float64(a[i]*b[i]), aa+float64(a[i]*a[i]), bb+float64(b[i]*b[i])
	}
	return [...]float64{L2: aa + bb - 2*dot, InnerProduct: 1 - dot, Cosine: 1 - dot/math.Sqrt(aa*bb)}[m]
}

func TestDistances(t *testing.T) {
	for _, typ := range []Type{Float32, Float16, Q8} {
		for _, metric := range []Metric{L2, InnerProduct, Cosine} {
			o := Options{Dim: 75, Type: typ, Metric: metric}
			if o.Validate() != nil {
				continue
			}
			s, x, model := newSource(o, 3), newIndex(t, newArena(t), o), [][]float32{}
			for i := range 50 {
				model = append(model, s.floats())
				put(t, x, i, must(o.FromFloats(model[i])))
			}
			query := s.floats()
			hits := must(x.Search(must(o.FromFloats(query)), Query{K: math.MaxInt}, nil))
			if len(hits) != 50 || !slices.IsSortedFunc(hits, func(a, b Hit) int { return cmp.Compare(a.Distance, b.Distance) }) {
				t.Fatalf("%+v: hits are %v", o, hits)
			}
			for _, h := range hits {
				want := exactDistance(metric, query, model[h.Label])
				if tolerance := [...]float64{Float32: 1e-5, Float16: 2e-2, Q8: 1e-2}[typ]; math.Abs(float64(h.Distance)-want) > tolerance*max(1, math.Abs(want)) {
					t.Errorf("%+v: distance is %g, want %g", o, h.Distance, want)
				}
			}
		}
	}
}

func TestBadVectorsAreRefused(t *testing.T) {
	o := Options{Dim: 2, Type: Float16}
	for _, c := range []struct {
		blob string
		want error
	}{{"abc", ErrDimension}, {"\x00\x7c\x00\x00", ErrNotFinite}, {"\x00\x00\x01\x7e", ErrNotFinite}, {"\x00\x3c\x00\x00", nil}} {
		if _, err := o.FromBlob([]byte(c.blob)); !errors.Is(err, c.want) {
			t.Errorf("%q: got %v, want %v", c.blob, err, c.want)
		}
	}
	if _, err := o.FromFloats([]float32{1e6, 0}); !errors.Is(err, ErrNotFinite) {
		t.Errorf("a value beyond float16: got %v", err)
	}
	for _, scale := range []float32{1e-30, 1e30} {
		o := Options{Dim: 2, Metric: Cosine}
		if v := must(o.FromFloats([]float32{3 * scale, 4 * scale})); math.Abs(float64(v.Norm/scale)-5) > 1e-5 {
			t.Errorf("norm at scale %g is %g", scale, v.Norm)
		}
	}
}

// A copy that is saved and loaded again and again must stay identical to the original.
func TestRandomOperations(t *testing.T) {
	racing.Alone(t)
	for _, o := range []Options{
		{Dim: 900}, // several chunks
		{Dim: 5, M: 2, EFConstruction: 8},
		{Dim: 20, M: 4, Type: Float16, Metric: InnerProduct, EFConstruction: 16},
		{Dim: 3, M: 4, Type: Binary, Metric: Cosine, EFConstruction: 16}, // mostly duplicates
		{Dim: 40, M: 48, Type: Q8, Metric: Cosine, EFConstruction: 1},
	} {
		t.Run(fmt.Sprint(o), func(t *testing.T) {
			a, s, model := newArena(t), newSource(o, 4), map[int]Vector{}
			x, twin := newIndex(t, a, o), newIndex(t, a, o)
			for step := range 2000 {
				label := s.IntN(200)
				if deletions := []int{1, 5, 9}[step/400%3]; s.IntN(10) < deletions {
					_, want := model[label]
					if x.Delete(uint64(label)) != want || twin.Delete(uint64(label)) != want {
						t.Fatalf("step %d: Delete did not return %v", step, want)
					}
					delete(model, label)
				} else {
					model[label] = s.vector()
					put(t, x, label, model[label])
					put(t, twin, label, model[label])
				}
				if step%50 != 0 {
					continue
				}
				verify(t, x)
				saved := x.Append(nil)
				if !bytes.Equal(saved, twin.Append(nil)) || x.Len() != len(model) || x.g.bytes+twin.g.bytes != a.Used() {
					t.Fatalf("step %d: the copy, the length or the memory differs", step)
				}
				for label, v := range model {
					if slot, ok := x.slots.get(uint64(label)); !ok || !bytes.Equal(x.g.Vector(slot).Data, v.Data) {
						t.Fatalf("step %d: label %d has lost its vector", step, label)
					}
				}
				twin.Free()
				*twin = *must(LoadIndex(a, saved))
				if bound := o.MaxBytes(twin.Len(), 2*twin.Len()); twin.g.bytes > bound {
					t.Fatalf("step %d: %d bytes exceed the bound of %d", step, twin.g.bytes, bound)
				}
			}
			for label := range model {
				x.Delete(uint64(label))
			}
			if x.Bytes() != 0 {
				t.Errorf("an empty index takes %d bytes", x.Bytes())
			}
		})
	}
}

func TestChurnKeepsRecallAndMemory(t *testing.T) {
	racing.Alone(t)
	const n = 1000
	s := newSource(Options{Dim: 24, M: 8, EFConstruction: 48}, 10)
	x := filled(t, s, n)
	for i := range 10 * n {
		x.Delete(uint64(i))
		put(t, x, n+i, s.vector())
	}
	fresh := newIndex(t, newArena(t), s.o)
	for slot := range uint32(n) {
		put(t, fresh, int(x.g.Label(slot)), x.g.Vector(slot))
	}
	queries, q := s.vectors(300), Query{K: 10, EF: 20}
	got, want := recall(x, queries, q), recall(fresh, queries, q)
	if want < 0.95 || got < want-0.01 || x.Bytes() > fresh.Bytes()*11/10 || verify(t, x) != n {
		t.Errorf("recall %.3f, %d bytes, %d reachable; fresh: %.3f, %d bytes", got, x.Bytes(), verify(t, x), want, fresh.Bytes())
	}
}

func TestDuplicatesStayReachable(t *testing.T) {
	s := newSource(Options{Dim: 8, M: 4, EFConstruction: 16}, 1)
	x, few := newIndex(t, newArena(t), s.o), s.vectors(3)
	for i := range 600 {
		put(t, x, i, few[i%3])
	}
	if reached := verify(t, x); reached != 600 {
		t.Errorf("%d of 600 nodes are reachable", reached)
	}
	for _, v := range few {
		if hits := must(x.Search(v, Query{K: 5}, nil)); hits[4].Distance != 0 {
			t.Errorf("hits are %v", hits)
		}
	}
}

func TestFiltersRangesAndDeadlines(t *testing.T) {
	racing.Alone(t)
	s := newSource(Options{Dim: 16, M: 8, EFConstruction: 48, Metric: Cosine}, 10)
	x, queries := filled(t, s, 2000), s.vectors(40)
	for _, every := range []uint64{2, 10, 150} {
		q := Query{K: 10, EF: 30, Filter: func(label uint64) bool { return label%every == 0 }}
		if got := recall(x, queries, q); got < 0.97 {
			t.Errorf("one in %d matches: recall is %.3f", every, got)
		}
	}
	calls := 0
	hits := must(x.Search(queries[0], Query{K: 5, Effort: 4, Filter: func(uint64) bool { calls++; return false }}, nil))
	if len(hits) > 0 || calls > 4*16 {
		t.Errorf("an effort of 4 gave %d hits in %d calls", len(hits), calls)
	}

	found, odd := 0, func(label uint64) bool { return label%2 == 1 }
	for _, v := range queries {
		want := must(x.Search(v, Query{K: 60, Exact: true, Filter: odd}, nil))
		radius := want[59].Distance
		got := must(x.Range(v, radius, Query{Epsilon: 0.01, Filter: odd}, nil))
		if overlap(want, got) != len(got) || !slices.Equal(want, must(x.Range(v, radius, Query{Exact: true, Filter: odd}, nil))) {
			t.Fatalf("range hits are %v, want %v", got, want)
		}
		found += len(got)
	}
	if found < 59*len(queries) {
		t.Errorf("range searches found %d of %d", found, 60*len(queries))
	}

	past := time.Unix(1, 0)
	for _, q := range []Query{{K: 5, Deadline: past}, {K: 5, Deadline: past, Exact: true}, {K: 5, Deadline: past, Filter: odd}} {
		_, err := x.Search(queries[0], q, nil)
		if _, rangeErr := x.Range(queries[0], 2, q, nil); !errors.Is(err, ErrTimeout) || !errors.Is(rangeErr, ErrTimeout) {
			t.Errorf("%+v: got %v and %v", q, err, rangeErr)
		}
	}
}

func TestRelabel(t *testing.T) {
	s := newSource(Options{Dim: 4, M: 4, EFConstruction: 8}, 2)
	x, v := filled(t, s, 100), s.vector()
	want, _ := x.Distance(v, 10)
	x.Relabel(func(old uint64) (uint64, bool) { return old / 2, old%2 == 0 })
	labels := slices.Sorted(x.Labels())
	if got, _ := x.Distance(v, 5); got != want || len(labels) != 50 || labels[49] != 49 || verify(t, x) != 50 {
		t.Errorf("distance is %g, want %g; labels are %v", got, want, labels)
	}
}

func TestLoaderTrimsLongLists(t *testing.T) {
	o := Options{Dim: 1, M: 2}
	x, v := newIndex(t, newArena(t), o), must(o.FromFloats([]float32{1}))
	l := NewLoader(x.g.a, o)
	l.Add(0, v, 0)
	l.Links(0, []uint32{1, 2, 3, 4, 5, 6, 7})
	for label := range uint64(7) {
		l.Add(1+label, v, 0)
		l.Links(0, []uint32{0})
	}
	if x.g = l.Finish(); verify(t, x) != 8 {
		t.Error("a node is unreachable")
	}
}

func FuzzLoadIndex(f *testing.F) {
	for _, o := range []Options{{Dim: 1}, {Dim: 2, M: 2, Type: Q8, Metric: Cosine}} {
		saved := filled(f, newSource(o, 1), 8).Append(nil)
		for i := range saved {
			damaged := slices.Clone(saved)
			damaged[i] ^= 1 << (i % 3)
			if i%4 == 0 {
				f.Add(damaged)
			}
			if CheckIndex(saved[:i]) == nil {
				f.Errorf("accepted the first %d of %d bytes", i, len(saved))
			}
		}
	}
	a := newArena(f)
	f.Fuzz(func(t *testing.T, b []byte) {
		x, err := LoadIndex(a, b)
		if (err == nil) != (CheckIndex(b) == nil) {
			t.Fatalf("LoadIndex returned %v, and CheckIndex disagrees", err)
		}
		if err == nil {
			put(t, x, 99, newSource(x.Options(), 1).vector())
			for _, label := range slices.Collect(x.Labels()) {
				verify(t, x)
				x.Delete(label)
			}
		}
		if a.Used() != 0 {
			t.Fatalf("%d bytes leaked", a.Used())
		}
	})
}

func TestSearchYields(t *testing.T) {
	even := func(label uint64) bool { return label%2 == 0 }
	for name, q := range map[string]Query{
		"graph": {K: 5, EF: 20}, "scan": {K: 5, Exact: true}, "filter": {K: 5, EF: 20, Filter: even}, "effort": {K: 5, EF: 20, Filter: even, Effort: 150},
	} {
		s := newSource(Options{Dim: 4, M: 4, Metric: Cosine, EFConstruction: 16}, 1)
		x, v, past := filled(t, s, 200), s.vector(), time.Now().Add(-time.Hour)
		q.Deadline = past

		// The graph grows and moves while the search has yielded.
		q.Yield = func() (*Graph, time.Time) {
			for i := 0; i < 40 && x.Len() < 320; i++ {
				put(t, x, x.Len(), s.vector())
			}
			moved, _ := x.g.Clone()
			x.g.FreeStep(MaxLen)
			x.g = moved
			return &x.g, past
		}
		hits, err := x.Search(v, q, nil)
		if err != nil || len(hits) != q.K || x.Len() == 200 {
			t.Fatalf("%s: %d hits of %d vectors, %v", name, len(hits), x.Len(), err)
		}
		for _, h := range hits {
			if d, _ := x.Distance(v, h.Label); d != h.Distance {
				t.Errorf("%s: %v has the distance %g", name, h, d)
			}
		}

		gone := false
		q.Yield = func() (*Graph, time.Time) {
			gone = true
			return nil, past
		}
		if q.Filter != nil {
			q.Filter = func(uint64) bool {
				if gone {
					t.Errorf("%s: an abandoned search read a label", name)
				}
				return true
			}
		}
		if hits, err := x.Search(v, q, nil); len(hits) > 0 || !errors.Is(err, ErrTimeout) {
			t.Errorf("%s: an abandoned search returned %v, %v", name, hits, err)
		}
	}
}

// Tests of the index against a plain model, and of its memory and saved graphs.

package index

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/internal/search/query"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/text"
	"github.com/cachesrv/cachesrv/engine/redis/internal/vector"
)

// record is the model of a document.
type record struct {
	title, body []string
	tag         string
	number      float64 // NaN: missing
	point       [2]float32
}

var vocabulary = strings.Fields("red green blue black cat cow dog duck")

func randomRecord(rnd *rand.Rand) record {
	words := func() (list []string) {
		for range rnd.IntN(5) {
			list = append(list, vocabulary[rnd.IntN(len(vocabulary))])
		}
		return list
	}
	r := record{words(), words(), vocabulary[rnd.IntN(4)], float64(rnd.IntN(20)), [2]float32{rnd.Float32(), rnd.Float32()}}
	if rnd.IntN(8) == 0 {
		r.number = math.NaN()
	}
	return r
}

func blobOf(p [2]float32) []byte {
	return binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32(nil, math.Float32bits(p[0])), math.Float32bits(p[1]))
}

type fixture struct {
	*Index
	t     testing.TB
	bytes *atomic.Int64
}

func newFixture(t testing.TB, links int) fixture {
	def, err := (&Definition{Language: text.English}).With([]Field{
		{Name: "title", Type: Text, Weight: 2}, {Name: "body", Type: Text, Weight: 1}, {Name: "tag", Type: Tag, Separator: ","},
		{Name: "n", Type: Numeric, Flags: IndexMissing},
		{Name: "v", Type: Vector, Element: "FLOAT32", EFRuntime: 50, Vector: vector.Options{Dim: 2, M: links, EFConstruction: 20}}})
	if err != nil {
		t.Fatal(err)
	}
	f := fixture{t: t, bytes: new(atomic.Int64)}
	if f.Index, err = New(def, &Memory{Capacity: 64 << 20, Count: func(n, _ int64) { f.bytes.Add(n) }}); err != nil {
		t.Fatal(err)
	}
	return f
}

func (f fixture) put(key string, r record) {
	v, err := f.Definition().Fields[4].ParseVector(blobOf(r.point))
	texts := func(words ...string) FieldInput {
		return FieldInput{Present: true, Texts: []string{strings.Join(words, " ")}}
	}
	in := &Input{Key: key, Score: 1, Language: text.English, Fields: []FieldInput{texts(r.title...), texts(r.body...), texts(r.tag),
		{Present: !math.IsNaN(r.number), Numbers: []float64{r.number}}, {Present: true, Vectors: []vector.Vector{v}}}}
	if err := errors.Join(err, f.Put(in)); err != nil {
		f.t.Error(err)
	}
}

var center = [2]float32{0.5, 0.5}

func (f fixture) run(s string, dialect int, request Request) (*Result, error) {
	q, err := query.Parse(s, dialect, map[string]string{"v": string(blobOf(center))})
	if err != nil {
		return nil, err
	}
	p, err := NewPlan(f.Definition(), q, Options{Dialect: dialect, Slop: -1, MinPrefix: 2, MaxExpansions: 200})
	if err != nil {
		return nil, err
	}
	p.Explain()
	return f.Search(p, request)
}

// keys returns the sorted keys that match.
func (f fixture) keys(s string) (keys []string) {
	result, err := f.run(s, 2, Request{Scorer: TFIDF})
	if err != nil {
		f.t.Fatal(s, err)
	}
	for _, hit := range result.Hits {
		keys = append(keys, hit.Key)
	}
	slices.Sort(keys)
	return keys
}

func (r record) distance() float32 {
	x, y := r.point[0]-center[0], r.point[1]-center[1]
	return x*x + y*y
}

// randomQuery returns a query and what it means.
func randomQuery(rnd *rand.Rand, depth int) (string, func(record) bool) {
	a, b, n := vocabulary[rnd.IntN(8)], vocabulary[rnd.IntN(8)], float64(rnd.IntN(20))
	all := func(r record) []string { return slices.Concat(r.title, r.body) }
	switch rnd.IntN(8 + 8*min(depth, 1)) {
	case 0:
		return a, func(r record) bool { return slices.Contains(all(r), a) }
	case 1:
		return "@title:" + a, func(r record) bool { return slices.Contains(r.title, a) }
	case 2:
		return a[:2] + "*", func(r record) bool { return strings.Contains(" "+strings.Join(all(r), " "), " "+a[:2]) }
	case 3:
		return fmt.Sprintf(`"%s %s"`, a, b), func(r record) bool { return strings.Contains(strings.Join(all(r), " "), a+" "+b) }
	case 4:
		return fmt.Sprintf("@tag:{%s|%s}", a, b), func(r record) bool { return r.tag == a || r.tag == b }
	case 5:
		return fmt.Sprintf("@n:[(%v %v]", n, n+5), func(r record) bool { return r.number > n && r.number <= n+5 }
	case 6:
		return "ismissing(@n)", func(r record) bool { return math.IsNaN(r.number) }
	case 7:
		return "@v:[VECTOR_RANGE 0.1 $v]", func(r record) bool { return r.distance() <= 0.1 }
	}
	left, x := randomQuery(rnd, depth-1)
	right, y := randomQuery(rnd, depth-1)
	switch rnd.IntN(4) {
	case 0:
		return "-(" + left + ")", func(r record) bool { return !x(r) }
	case 1:
		return "(" + left + " ~" + right + ")", x
	case 2:
		return "(" + left + " " + right + ")", func(r record) bool { return x(r) && y(r) }
	}
	return "(" + left + "|" + right + ")", func(r record) bool { return x(r) || y(r) }
}

func TestAgainstModel(t *testing.T) {
	rnd, f, model := rand.New(rand.NewPCG(1, 2)), newFixture(t, 0), map[string]record{}
	empty := f.bytes.Load()
	for range 120 {
		for range 8 {
			key := fmt.Sprint("k", rnd.IntN(250))
			if model[key] = randomRecord(rnd); rnd.IntN(4) > 0 {
				f.put(key, model[key])
			} else {
				delete(model, key)
				f.Remove([]byte(key))
			}
		}
		s, matches := randomQuery(rnd, 3)
		var want []string
		for key, r := range model {
			if matches(r) {
				want = append(want, key)
			}
		}
		slices.SortFunc(want, func(a, b string) int { return cmp.Compare(model[a].distance(), model[b].distance()) })
		nearest := slices.Sorted(slices.Values(want[:min(5, len(want))]))
		if slices.Sort(want); !slices.Equal(f.keys(s), want) {
			t.Fatalf("%s: got %v, want %v", s, f.keys(s), want)
		}
		if got := f.keys(s + "=>[KNN 5 @v $v]"); !slices.Equal(got, nearest) {
			t.Fatalf("nearest of %s: got %v, want %v", s, got, nearest)
		}
	}
	for key := range model {
		f.Remove([]byte(key))
	}
	if s := f.Stats(); s.Terms != 0 || s.Records != 0 || s.Bytes-s.VectorBytes != empty {
		t.Errorf("an empty index has %+v, and had %d bytes", s, empty)
	}
	if f.Close(); f.bytes.Load() != 0 {
		t.Errorf("%d bytes are still counted", f.bytes.Load())
	}
}

// A long query must release the lock, and must not return a document that was written meanwhile and does not match.
func TestQueriesDuringWrites(t *testing.T) {
	f := newFixture(t, 4)
	const stable = 100
	write := func(i, round int) {
		f.put(fmt.Sprint("k", i), record{title: []string{fmt.Sprint("w", round), "cat"}, tag: "red", number: float64(round % 2)})
	}
	for i := range stable {
		f.put(fmt.Sprint("stable", i), record{title: []string{"cat"}, tag: "red", number: 1, point: [2]float32{float32(i), 0}})
	}
	var done atomic.Bool
	var writer sync.WaitGroup
	writer.Go(func() {
		for round := 0; !done.Load(); round++ {
			write(round%7, round)
			f.Remove(fmt.Append(nil, "k", (round+3)%7))
		}
	})
	for range 5 {
		result, err := f.run(strings.Repeat("@n:[1 1] cat @tag:{red} ", 100), 2, Request{})
		if err != nil {
			t.Error(err)
			break
		}
		found := 0
		for _, hit := range result.Hits {
			if hit.Value(f.Definition(), 3, 0).Num != 1 {
				t.Errorf("%s does not match", hit.Key)
			}
			if strings.HasPrefix(hit.Key, "stable") {
				found++
			}
		}
		if found != stable {
			t.Errorf("%d of %d unchanged documents were found", found, stable)
		}
	}
	done.Store(true)
	writer.Wait()
}

func TestDeadline(t *testing.T) {
	f, rnd := newFixture(t, 0), rand.New(rand.NewPCG(3, 4))
	for i := range 50 {
		f.put(fmt.Sprint(i), randomRecord(rnd))
	}
	result, err := f.run(strings.Repeat("@n:[0 20] ", 1000), 2, Request{Deadline: time.Unix(1, 0)})
	if err != nil || !result.TimedOut {
		t.Errorf("got %v, %v", result, err)
	}
	f.Close()
	if _, err := f.run("*", 2, Request{}); !errors.Is(err, ErrClosed) {
		t.Errorf("on a closed index: %v", err)
	}
}

func savedGraphs(t testing.TB, n int) (fixture, []record) {
	f, rnd := newFixture(t, 4), rand.New(rand.NewPCG(5, 6))
	records := make([]record, n)
	for i := range records {
		records[i] = randomRecord(rnd)
		f.put(fmt.Sprint(i), records[i])
	}
	return f, records
}

func TestGraphsAreRestored(t *testing.T) {
	from, records := savedGraphs(t, 100)
	saved, to := from.SaveGraphs(), newFixture(t, 4)
	if err := to.LoadGraphs(saved); err != nil {
		t.Fatal(err)
	}
	for i, r := range slices.Backward(records) { // in this order, a new graph would have other links
		to.put(fmt.Sprint(i), r)
	}
	if !to.DropUnclaimed(0) || !slices.Equal(to.SaveGraphs(), saved) {
		t.Error("the graph has changed")
	}

	// The keys may be from another moment than the graph.
	to = newFixture(t, 4)
	if err := to.LoadGraphs(saved); err != nil {
		t.Fatal(err)
	}
	to.put("7", record{point: center})
	to.put("new", record{})
	for !to.DropUnclaimed(10) {
	}
	if got := to.keys("@v:[VECTOR_RANGE 0 $v]"); !slices.Equal(got, []string{"7"}) || to.fields[4].vectors.Len() != 2 {
		t.Errorf("got %v, with %d vectors", got, to.fields[4].vectors.Len())
	}
}

func FuzzLoadGraphs(f *testing.F) {
	from, _ := savedGraphs(f, 3)
	f.Add(from.SaveGraphs())
	f.Fuzz(func(t *testing.T, b []byte) {
		x, err := New(from.Definition(), from.memory)
		if err != nil {
			t.Fatal(err)
		}
		defer x.Close()
		to := fixture{Index: x, t: t}
		_ = to.LoadGraphs(b) // the index must be usable either way
		to.put("1", record{})
		for !to.DropUnclaimed(100) {
		}
		to.keys("*=>[KNN 5 @v $v]")
	})
}

func FuzzSearch(f *testing.F) {
	rnd := rand.New(rand.NewPCG(7, 8))
	for range 10 {
		s, _ := randomQuery(rnd, 2)
		f.Add(s)
	}
	f.Add("(%cat% w'd*')=>{$slop:1;$inorder:true}=>[KNN 2 @v $v AS d]")
	x, _ := savedGraphs(f, 20)
	f.Fuzz(func(_ *testing.T, s string) {
		for dialect := 1; dialect <= 2; dialect++ {
			_, _ = x.run(s, dialect, Request{Scorer: Scorer(len(s) % len(Scorers))}) // most inputs are invalid
		}
	})
}

// The memory that counts against maxmemory is an estimate, which must stay near the real figure.
func TestMemoryEstimate(t *testing.T) {
	live := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.GC() // a sync.Pool keeps its contents for one more cycle
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	f, rnd, before := newFixture(t, 0), rand.New(rand.NewPCG(9, 10)), live()
	for i := range 2000 {
		r := randomRecord(rnd)
		r.tag, r.body = fmt.Sprint("user", i/4), append(r.body, fmt.Sprint("w", i), fmt.Sprint("x", rnd.IntN(100)))
		f.put(fmt.Sprint("document:", i), r)
	}
	used, s := live()-before, f.Stats()
	if estimate := s.Bytes - s.VectorBytes; estimate < used*3/4 || estimate > used*4/3 {
		t.Errorf("estimated %d bytes, but %d are in use", estimate, used)
	}
}

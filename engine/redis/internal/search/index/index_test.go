// The fixture of the package's tests, and tests of concurrency, memory and saved graphs.

package index

import (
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

	"github.com/cachesrv/cachesrv/core/arena"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/query"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/text"
	"github.com/cachesrv/cachesrv/engine/redis/internal/vector"
)

func blobOf(p [2]float32) []byte {
	return binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32(nil, math.Float32bits(p[0])), math.Float32bits(p[1]))
}

type fixture struct {
	*Index
	t     testing.TB
	bytes *atomic.Int64
}

// The fields of the fixture.
const (
	titleField = iota
	bodyField
	tagField
	numberField
	vectorField
	placeField
)

func newFixture(t testing.TB, links int) fixture {
	def, err := (&Definition{Language: text.English}).With([]Field{
		{Name: "title", Type: Text, Weight: 2}, {Name: "body", Type: Text, Weight: 1},
		{Name: "tag", Type: Tag, Separator: ",", Flags: Sortable}, {Name: "n", Type: Numeric, Flags: IndexMissing},
		{Name: "v", Type: Vector, Element: "FLOAT32", EFRuntime: 50, Vector: vector.Options{Dim: 2, M: links, EFConstruction: 20}},
		{Name: "place", Type: Geo}})
	if err != nil {
		t.Fatal(err)
	}
	f := fixture{t: t, bytes: new(atomic.Int64)}
	if f.Index, err = New(def, &Memory{Capacity: 64 << 20, Count: func(n, _ int64) { f.bytes.Add(n) }}); err != nil {
		t.Fatal(err)
	}
	return f
}

func (f fixture) tryPut(key string, r record) error {
	v, err := f.Definition().Fields[vectorField].ParseVector(blobOf(r.point))
	texts := func(words ...string) FieldInput {
		return FieldInput{Present: true, Texts: []string{strings.Join(words, " ")}}
	}
	in := &Input{Key: key, ExpireAt: r.expireAt, Score: 1 - r.penalty, Language: text.English, Fields: []FieldInput{
		texts(r.title...), texts(r.body...), texts(r.tag), {Present: true, Numbers: r.numbers},
		{Present: true, Vectors: []vector.Vector{v}}, {Present: true, Numbers: []float64{r.place().Score()}}}}
	if r.fieldsExpired {
		in.Fields[titleField].ExpireAt, in.Fields[tagField].ExpireAt, in.Fields[numberField].ExpireAt = now, now, now
	}
	return errors.Join(err, f.Put(in))
}

func (f fixture) put(key string, r record) {
	if err := f.tryPut(key, r); err != nil {
		f.t.Error(err)
	}
}

var center = [2]float32{0.5, 0.5}

const now = 1000

func (f fixture) plan(s string, dialect int) (*Plan, error) {
	q, err := query.Parse(s, dialect, map[string]string{"v": string(blobOf(center))})
	if err != nil {
		return nil, err
	}
	return NewPlan(f.Definition(), q, Options{Dialect: dialect, Slop: -1, MinPrefix: 2, MaxExpansions: 200})
}

// start begins a run that ends with the test.
func (f fixture) start(s string, request Request) *Matches {
	p, err := f.plan(s, 2)
	if err != nil {
		f.t.Fatal(s, err)
	}
	request.Now = now
	m := f.Match(p, request)
	f.t.Cleanup(m.Close)
	return m
}

func (f fixture) hits(s string, request Request) []Hit {
	hits, err := f.start(s, request).Next(math.MaxInt)
	if err != nil {
		f.t.Fatal(s, err)
	}
	return hits
}

func keysOf(hits []Hit) (keys []string) {
	for _, hit := range hits {
		keys = append(keys, hit.Key)
	}
	return keys
}

func (f fixture) keys(s string) []string { return keysOf(f.hits(s, Request{})) }

// A long query must release the lock, find each key that matches throughout once, and no document that does not match.
func TestQueriesDuringWrites(t *testing.T) {
	f := newFixture(t, 4)
	const stable = 300
	write := func(key string, word, n int) {
		f.put(key, record{title: []string{fmt.Sprint("w", word), "cat"}, tag: "red", numbers: []float64{float64(n)},
			point: [2]float32{float32(word), 0}})
	}
	for i := range stable {
		write(fmt.Sprint("stable", i), i, 1)
	}
	var done atomic.Bool
	var writers sync.WaitGroup
	writers.Go(func() {
		for round := 0; !done.Load(); round++ {
			write(fmt.Sprint("k", round%7), round, round%2)
			f.Remove(fmt.Append(nil, "k", (round+3)%7))
		}
	})
	writers.Go(func() {
		for round := 0; !done.Load(); round++ {
			write(fmt.Sprint("stable", round*7%stable), round, 1)
		}
	})
	defer writers.Wait()
	defer done.Store(true)
	for range 5 {
		found := map[string]int{}
		for _, hit := range f.hits(strings.Repeat("@n:[1 1] cat @tag:{red} ", 100), Request{Columns: []int{numberField}}) {
			if found[hit.Key]++; hit.Values[0].Num != 1 {
				t.Errorf("%s does not match", hit.Key)
			}
		}
		for i := range stable {
			if n := found[fmt.Sprint("stable", i)]; n != 1 {
				t.Fatalf("stable%d was found %d times", i, n)
			}
		}
	}
}

func TestKeysWithTheSameHash(t *testing.T) {
	var keys []string
	for i, seen := 0, map[uint32]string{}; keys == nil; i++ {
		key := fmt.Sprint(i)
		if other, ok := seen[hashOf(key)]; ok {
			keys = []string{other, key}
		}
		seen[hashOf(key)] = key
	}
	for removed := range 2 {
		f := newFixture(t, 0)
		f.put(keys[0], record{})
		f.put(keys[1], record{})
		f.Remove([]byte(keys[removed]))
		if f.Has([]byte(keys[removed])) || f.BytesOf([]byte(keys[1-removed])) < 100 || !slices.Equal(f.keys("*"), keys[1-removed:][:1]) {
			t.Errorf("after the removal of %s, the index has %v", keys[removed], f.keys("*"))
		}
	}
}

func TestDeadline(t *testing.T) {
	f, rnd := newFixture(t, 0), rand.New(rand.NewPCG(3, 4))
	for i := range 50 {
		f.put(fmt.Sprint(i), randomRecord(rnd, false))
	}
	slow := "(" + strings.Repeat("@n:[0 999] ", 200) + ")"
	for _, s := range []string{slow, slow + "=>[KNN 5 @v $v]"} {
		m := f.start(s, Request{Deadline: time.Unix(1, 0)})
		hits, err := m.Next(100)
		if !errors.Is(err, ErrTimeout) {
			t.Errorf("got %d hits and %v", len(hits), err)
		}
		got := keysOf(hits)
		m.Deadline = time.Time{}
		hits, err = m.Next(100)
		if got = append(got, keysOf(hits)...); err != nil || !slices.Equal(got, f.keys(s)) {
			t.Errorf("after a timeout, the run has returned %v and %v", got, err)
		}
	}
	f.Close()
	if _, err := f.start("*", Request{}).Next(1); !errors.Is(err, ErrClosed) {
		t.Errorf("on a closed index: %v", err)
	}
}

func TestReserve(t *testing.T) {
	f, errRefused := newFixture(t, 0), errors.New("refused")
	for i := range 1000 {
		f.put(fmt.Sprint(i), record{})
	}
	refuse := func(int64) error {
		f.put("other", record{}) // the index must not be locked
		return errRefused
	}
	for k, want := range map[int]error{10: nil, 1000: errRefused} {
		if _, _, err := f.start("*", Request{Reserve: refuse}).Top(k, Order{Value: ByScore}); !errors.Is(err, want) {
			t.Errorf("the best %d: got %v, want %v", k, err, want)
		}
	}
}

// A document that does not fit in the arena must leave nothing behind.
func TestFullArena(t *testing.T) {
	f, rnd := newFixture(t, 0), rand.New(rand.NewPCG(11, 12))
	for i := range 100 {
		f.put(fmt.Sprint(i), randomRecord(rnd, true))
	}
	for size := 1 << 20; size >= 16; size /= 2 {
		for f.memory.arena.Alloc(size, arena.Fixed) != 0 {
		}
	}
	failures := 0
	for i := range 2000 {
		key := fmt.Sprint(i % 500)
		err := f.tryPut(key, randomRecord(rnd, true))
		if (err == nil) != f.Has([]byte(key)) {
			t.Fatalf("the result of Put is %v, but Has is %v", err, f.Has([]byte(key)))
		}
		if err != nil {
			failures++
		}
	}
	for _, key := range f.Keys() {
		f.Remove([]byte(key))
	}
	if s := f.Stats(); failures == 0 || s.Terms != 0 || s.Records != 0 || s.PostingBytes != 0 || s.DocumentBytes != 0 {
		t.Errorf("after %d failures, the empty index has %+v", failures, s)
	}
}

func savedGraphs(t testing.TB, n int) (fixture, []record) {
	f, rnd := newFixture(t, 4), rand.New(rand.NewPCG(5, 6))
	records := make([]record, n)
	for i := range records {
		records[i] = randomRecord(rnd, false)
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
		defer x.Free()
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
		f.Add(randomQuery(rnd, 2).text)
	}
	f.Add("(%cat% w'd*')=>{$slop:1;$inorder:true}=>[KNN 2 @v $v AS d]")
	x, _ := savedGraphs(f, 20)
	f.Fuzz(func(_ *testing.T, s string) {
		for dialect := 1; dialect <= 2; dialect++ {
			if p, err := x.plan(s, dialect); err == nil {
				p.Explain()
				m := x.Match(p, Request{Scorer: Scorer(len(s) % len(Scorers)), Explain: true, Profile: dialect == 1})
				_, _, _ = m.Top(3, Order{Value: ByScore}) // it must not panic
				m.Close()
			}
		}
	})
}

// The part of the memory that is on the Go heap is estimated, and must stay near the real figure.
func TestMemoryEstimate(t *testing.T) {
	live := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.GC() // a sync.Pool keeps its contents for one more cycle
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	for i := range 2000 {
		text.English.Stem(fmt.Sprint("w", i)) // the cache of stems is not part of an index
	}
	f, rnd, before := newFixture(t, 0), rand.New(rand.NewPCG(9, 10)), live()
	for i := range 2000 {
		r := randomRecord(rnd, false)
		r.tag, r.body = fmt.Sprint("user", i/4), append(r.body, fmt.Sprint("w", i), fmt.Sprint("x", rnd.IntN(100)))
		f.put(fmt.Sprint("document:", i), r)
	}
	used, s := live()-before, f.Stats()
	inArena := f.postingMemory.inArena + f.documentMemory.inArena + f.columnMemory.inArena
	if used := f.memory.arena.Used(); inArena > used || inArena+s.VectorBytes < used {
		t.Errorf("counted %d bytes in the arena beside %d of vectors, but %d are in use", inArena, s.VectorBytes, used)
	}
	if estimate := s.Bytes - s.VectorBytes - inArena; estimate < used*3/4 || estimate > used*4/3 {
		t.Errorf("estimated %d bytes, but %d are in use", estimate, used)
	}
}

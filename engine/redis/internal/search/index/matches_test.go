// Tests of runs against a brute-force evaluator, on random documents and queries.

package index

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/geo"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/expr"
)

// record is the model of a document.
type record struct {
	key           string
	title, body   []string
	tag           string
	numbers       []float64
	point         [2]float32 // its vector, and its place
	penalty       float64    // 1 - its score
	expireAt      int64
	fieldsExpired bool // title, tag and numbers
}

// vocabulary has only words that are their own stems. The first are the most frequent.
var vocabulary = strings.Fields("red green blue black cat cow dog duck fish frog goat hen lamb lion mole newt owl pig rat ram")

func randomWord(rnd *rand.Rand) string {
	return vocabulary[int(math.Pow(rnd.Float64(), 3)*float64(len(vocabulary)))]
}

// randomRecord returns a record that, if it may be odd, has several numbers or a TTL now and then.
func randomRecord(rnd *rand.Rand, odd bool) record {
	words := func(most int) (list []string) {
		for range rnd.IntN(most + 1) {
			list = append(list, randomWord(rnd))
		}
		return list
	}
	r := record{title: words(3), body: words(8), tag: randomWord(rnd), point: [2]float32{rnd.Float32(), rnd.Float32()},
		penalty: []float64{0, 0, 0, 0.5}[rnd.IntN(4)]}
	if rnd.IntN(8) > 0 {
		r.numbers = []float64{float64(rnd.IntN(200) - 20)}
	}
	if !odd {
		return r
	}
	switch rnd.IntN(16) {
	case 0:
		r.numbers = append(r.numbers, float64(rnd.IntN(200)), float64(rnd.IntN(200)))
	case 1:
		r.expireAt = now + rnd.Int64N(2)
	case 2:
		r.fieldsExpired = true
	case 3:
		r.body = words(400)
	}
	return r
}

func (r record) place() geo.Point {
	return geo.Point{Lon: float64(r.point[0]), Lat: float64(r.point[1])}
}

func (r record) distance() float32 {
	x, y := r.point[0]-center[0], r.point[1]-center[1]
	return float32(x*x) + float32(y*y)
}

// live returns the record without its expired fields.
func (r record) live() record {
	if r.fieldsExpired {
		r.title, r.tag, r.numbers = nil, "", nil
	}
	return r
}

func (r record) words() []string { return slices.Concat(r.title, r.body) }

// near reports whether b follows a with at most slop words in between.
func (r record) near(a, b string, slop int) bool {
	words := r.words()
	for i, word := range words {
		if word == a && slices.Contains(words[i+1:min(i+2+slop, len(words))], b) {
			return true
		}
	}
	return false
}

func (r record) frequency(word string) (n float64) {
	for i, other := range r.words() {
		if other == word && i < len(r.title) {
			n += 2
		} else if other == word {
			n++
		}
	}
	return n
}

// modelQuery is a query and what it means.
type modelQuery struct {
	text    string
	matches func(record) bool
}

func randomClause(rnd *rand.Rand) modelQuery {
	a, b := vocabulary[rnd.IntN(len(vocabulary))], randomWord(rnd)
	low, width := float64(rnd.IntN(200)-20), []float64{0, 3, 15, 150}[rnd.IntN(4)]
	circle := &geo.Shape{At: geo.Point{Lon: 0.5, Lat: 0.5}, Radius: []float64{4000, 50000}[rnd.IntN(2)], Unit: 1}
	area := circle.Search()
	clauses := []modelQuery{
		{"*", func(record) bool { return true }},
		{a, func(r record) bool { return slices.Contains(r.words(), a) }},
		{b, func(r record) bool { return slices.Contains(r.words(), b) }},
		{"@title:" + b, func(r record) bool { return slices.Contains(r.title, b) }},
		{a[:2] + "*", func(r record) bool {
			return slices.ContainsFunc(r.words(), func(word string) bool { return word[:2] == a[:2] })
		}},
		{fmt.Sprintf(`"%s %s"`, a, b), func(r record) bool { return r.near(a, b, 0) }},
		{fmt.Sprintf("((%s %s)=>{$slop:2;$inorder:true})", a, b), func(r record) bool { return r.near(a, b, 2) }},
		{fmt.Sprintf("((%s %s)=>{$slop:1})", a, b), func(r record) bool { return r.near(a, b, 1) || r.near(b, a, 1) }},
		{fmt.Sprintf("@tag:{%s}", a), func(r record) bool { return r.tag == a }},
		{fmt.Sprintf("@tag:{%s|%s*}", b, a[:2]), func(r record) bool { return r.tag == b || strings.HasPrefix(r.tag, a[:2]) }},
		{fmt.Sprintf("@n:[(%v %v]", low-1, low+width), func(r record) bool {
			return slices.ContainsFunc(r.numbers, func(n float64) bool { return n >= low && n <= low+width })
		}},
		{"ismissing(@n)", func(r record) bool { return len(r.numbers) == 0 }},
		{"@v:[VECTOR_RANGE 0.1 $v]", func(r record) bool { return r.distance() <= 0.1 }},
		{fmt.Sprintf("@place:[0.5 0.5 %v m]", circle.Radius), func(r record) bool {
			_, ok := area.Holds(geo.FromScore(r.place().Score()), false)
			return ok
		}},
	}
	return clauses[rnd.IntN(len(clauses))]
}

func randomQuery(rnd *rand.Rand, depth int) modelQuery {
	if rnd.IntN(depth+1) == 0 {
		return randomClause(rnd)
	}
	a, b := randomQuery(rnd, depth-1), randomQuery(rnd, depth-1)
	operators := []modelQuery{
		{"-(" + a.text + ")", func(r record) bool { return !a.matches(r) }},
		{"(" + a.text + " ~" + b.text + ")", a.matches},
		{fmt.Sprintf("((%s)=>{$weight:%v})", a.text, []float64{0, 0.3, 4}[rnd.IntN(3)]), a.matches},
		{"(" + a.text + " " + b.text + ")", func(r record) bool { return a.matches(r) && b.matches(r) }},
		{"(" + a.text + " " + b.text + ")", func(r record) bool { return a.matches(r) && b.matches(r) }},
		{"(" + a.text + "|" + b.text + ")", func(r record) bool { return a.matches(r) || b.matches(r) }},
	}
	return operators[rnd.IntN(len(operators))]
}

// model is an index with the records that it should have.
type model struct {
	fixture
	rnd     *rand.Rand
	odd     bool
	records []record // in the order of writes
}

func (m *model) change(n int) {
	for range n {
		key := fmt.Sprint("k", m.rnd.IntN(1200))
		if m.records = slices.DeleteFunc(m.records, func(r record) bool { return r.key == key }); m.rnd.IntN(4) == 0 {
			m.Remove([]byte(key))
			continue
		}
		r := randomRecord(m.rnd, m.odd)
		r.key = key
		m.put(key, r)
		m.records = append(m.records, r)
	}
}

func (m *model) evaluate(q modelQuery) (list []record) {
	for _, r := range m.records {
		if r.expireAt != now && q.matches(r.live()) {
			list = append(list, r.live())
		}
	}
	return list
}

func (m *model) expect(what string, got []Hit, want []record) {
	m.t.Helper()
	var keys []string
	for _, r := range want {
		keys = append(keys, r.key)
	}
	if !slices.Equal(keysOf(got), keys) {
		m.t.Fatalf("%s: got %v, want %v", what, keysOf(got), keys)
	}
}

// expectTop compares the k best hits with the start of a sorted list of all.
func (m *model) expectTop(q modelQuery, request Request, o Order, sorted []record) {
	m.t.Helper()
	k := []int{0, 1, 10, 300}[m.rnd.IntN(4)]
	what := fmt.Sprintf("the best %d of %s by %+v and %s", k, q.text, o, Scorers[request.Scorer])
	hits, total, err := m.start(q.text, request).Top(k, o)
	if err != nil || total != len(sorted) {
		m.t.Fatalf("%s: got a total of %d and %v, want %d", what, total, err, len(sorted))
	}
	m.expect(what, hits, sorted[:min(k, len(sorted))])
}

func (m *model) check(q modelQuery) {
	want, scored := m.evaluate(q), Request{Scored: true, Scorer: Scorer(m.rnd.IntN(len(Scorers)))}
	hits, scores := m.hits(q.text, scored), map[string]float64{}
	m.expect(q.text, hits, want)
	for _, hit := range hits {
		scores[hit.Key] = hit.Score
	}
	sorted := func(descending bool, key func(record) expr.Value) []record {
		list := slices.Clone(want)
		if descending {
			slices.Reverse(list)
		}
		slices.SortStableFunc(list, func(a, b record) int { return expr.Order(key(a), key(b), descending) })
		return list
	}
	m.expectTop(q, scored, Order{Value: ByScore}, sorted(false, func(r record) expr.Value { return expr.Num(-scores[r.key]) }))

	columns, descending := Request{Columns: []int{numberField, tagField}}, m.rnd.IntN(2) == 0
	m.expectTop(q, columns, Order{0, descending}, sorted(descending, func(r record) expr.Value {
		if len(r.numbers) == 0 {
			return expr.Value{}
		}
		return expr.Num(r.numbers[0])
	}))
	m.expectTop(q, columns, Order{1, descending}, sorted(descending, func(r record) expr.Value {
		if r.tag == "" {
			return expr.Value{}
		}
		return expr.Str(r.tag)
	}))
	nearest := sorted(false, func(r record) expr.Value { return expr.Num(float64(r.distance())) })
	m.expect("the nearest of "+q.text, m.hits("("+q.text+")=>[KNN 5 @v $v]", Request{}), nearest[:min(5, len(nearest))])
}

// checkResumed changes documents between the portions of a run. A key that exists throughout must be returned once if
// it always matches, and never if it never does.
func (m *model) checkResumed(q modelQuery) {
	run, found, always, ever := m.start(q.text, Request{}), map[string]int{}, map[string]bool{}, map[string]bool{}
	for _, r := range m.evaluate(q) {
		always[r.key], ever[r.key] = true, true
	}
	for more := true; more; {
		hits, err := run.Next(150)
		if more = len(hits) == 150; err != nil {
			m.t.Fatal(err)
		}
		for range 12 {
			m.change(1)
			if last := m.records[len(m.records)-1]; last.expireAt != now && q.matches(last.live()) {
				ever[last.key] = true
			} else {
				delete(always, last.key)
			}
			for key := range always {
				always[key] = always[key] && m.Has([]byte(key))
			}
		}
		current := m.evaluate(q)
		for _, hit := range hits {
			found[hit.Key]++
			got, err := run.StillMatches(&hit)
			if want := slices.ContainsFunc(current, func(r record) bool { return r.key == hit.Key }); got != want || err != nil {
				m.t.Fatalf("%s: %s still matches: got %v and %v", q.text, hit.Key, got, err)
			}
		}
	}
	for key, n := range found {
		if n > 1 || !ever[key] {
			m.t.Fatalf("%s: %s was returned %d times", q.text, key, n)
		}
	}
	for key, matched := range always {
		if matched && found[key] == 0 {
			m.t.Fatalf("%s: %s is missing", q.text, key)
		}
	}
}

func TestAgainstBruteForce(t *testing.T) {
	for seed := range uint64(2) {
		m := &model{fixture: newFixture(t, 0), rnd: rand.New(rand.NewPCG(seed, 2)), odd: seed%2 == 1}
		empty := m.bytes.Load()
		for round := range 150 {
			m.change(25)
			if q := randomQuery(m.rnd, round%4); round%7 == 6 {
				m.checkResumed(q)
			} else {
				m.check(q)
			}
		}
		for len(m.records) > 0 { // sparse blocks and leaves are merged
			i := m.rnd.IntN(len(m.records))
			m.Remove([]byte(m.records[i].key))
			if m.records = slices.Delete(m.records, i, i+1); len(m.records)%40 == 0 {
				m.check(randomQuery(m.rnd, 1))
			}
		}
		if s := m.Stats(); s.Terms != 0 || s.Records != 0 || s.Bytes-s.VectorBytes != empty {
			t.Errorf("an empty index has %+v, and had %d bytes", s, empty)
		}
		m.change(300)
		m.Close()
		if m.Free(); m.bytes.Load() != 0 || m.memory.arena.Used() != 0 {
			t.Errorf("%d bytes are still counted, and %d allocated", m.bytes.Load(), m.memory.arena.Used())
		}
	}
}

// The graph is searched with a filter that is asked about documents in any order.
func TestFilteredGraphSearch(t *testing.T) {
	m := &model{fixture: newFixture(t, 8), rnd: rand.New(rand.NewPCG(1, 3)), odd: true}
	m.change(3000)
	m.Definition().Fields[vectorField].EFRuntime = 10
	for range 60 {
		q := randomQuery(m.rnd, 1)
		want := m.evaluate(q)
		slices.SortFunc(want, func(a, b record) int { return cmp.Compare(a.distance(), b.distance()) })
		if !strings.Contains(q.text, "VECTOR_RANGE") { // which is approximate
			m.expect(q.text, m.hits("("+q.text+")=>[KNN 2 @v $v]", Request{}), want[:min(2, len(want))])
		}
	}
}

func TestScoresOfWords(t *testing.T) {
	m := &model{fixture: newFixture(t, 0), rnd: rand.New(rand.NewPCG(1, 4))}
	m.change(500)
	for _, word := range vocabulary {
		want := m.evaluate(modelQuery{matches: func(r record) bool { return r.frequency(word) > 0 }})
		idf := math.Floor(math.Log2(1 + float64(len(m.records)+1)/float64(len(want))))
		for i, hit := range m.hits(word, Request{Scored: true, Scorer: TFIDF}) {
			r, highest := want[i], 0.0
			for _, other := range vocabulary {
				highest = max(highest, r.frequency(other))
			}
			if score := (1 - r.penalty) * r.frequency(word) * idf / highest; hit.Score != score {
				t.Fatalf("%s in %+v: got %v, want %v", word, r, hit.Score, score)
			}
		}
	}
}

// The work for a rare tag must not grow with a wide range beside it, nor that for the best hits with a common word.
func TestWorkIsSkipped(t *testing.T) {
	f := newFixture(t, 0)
	for i := range 5000 {
		f.put(fmt.Sprint(i), record{body: []string{"cat"}, tag: fmt.Sprint("t", i%500), numbers: []float64{float64(i)}})
	}
	for _, c := range []struct {
		query string
		order Order
		total int
	}{
		{"@tag:{t7} @n:[0 +inf]", Order{Value: ByScore}, 10}, {"cat @tag:{t7}", Order{Value: ByScore}, 10},
		{"cat", Order{Value: ByScore}, 5000}, {"*", Order{Value: ByScore}, 5000}, {"*", Order{0, true}, 5000},
		{"@n:[1000 +inf]", Order{0, false}, 4000},
	} {
		m := f.start(c.query, Request{Scorer: TFIDF, Columns: []int{numberField}, Deadline: time.Unix(1, 0)})
		if _, total, err := m.Top(10, c.order); err != nil || total != c.total || m.work > 400 {
			t.Errorf("%s by %+v: got %d hits and %v after %d units of work", c.query, c.order, total, err, m.work)
		}
	}
}

func TestTerms(t *testing.T) {
	f := newFixture(t, 0)
	f.put("a", record{body: []string{"cat", "cow", "dog"}, tag: "red"})
	f.put("b", record{body: []string{"cat", "cub"}, tag: "blue"})
	onlyA := Request{Visible: func(key string) bool { return key == "a" }}
	for _, c := range []struct {
		field   int
		prefix  string
		request Request
		want    []Term
	}{
		{Words, "c", Request{}, []Term{{"cat", 2}, {"cow", 1}, {"cub", 1}}},
		{Words, "c", onlyA, []Term{{"cat", 1}, {"cow", 1}}},
		{tagField, "", onlyA, []Term{{"red", 1}}},
	} {
		if got, err := f.Terms(c.field, c.prefix, nil, c.request); err != nil || !slices.Equal(got, c.want) {
			t.Errorf("got %v and %v, want %v", got, err, c.want)
		}
	}
}

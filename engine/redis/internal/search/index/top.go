// Top: the best hits of a run.

package index

import (
	"slices"

	"github.com/cachesrv/cachesrv/engine/redis/internal/search/expr"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/query"
)

// Order says how hits are ranked. Absent values come last. Ties are in the order of writes, which Descending reverses.
type Order struct {
	Value      int // a position in Hit.Values, or ByScore
	Descending bool
}

// ByScore puts the highest score first.
const ByScore = -1

// Top returns the first k of the hits that Next has not returned, and the number of all of those. It ends the run.
func (m *Matches) Top(k int, o Order) (hits []Hit, total int, err error) {
	if k == 0 {
		total, err = m.Count()
		return nil, total, err
	}
	m.Scored = m.Scored || o.Value == ByScore
	defer m.unlock()
	if !m.begin() {
		return nil, 0, m.err
	}
	best := NewRanking(k, o.Descending && o.Value != ByScore)
	switch {
	case m.plan.nearest != nil:
		m.findNeighbors(true)
		for _, hit := range m.neighbors {
			key := scoreKey(hit.Score)
			if o.Value != ByScore {
				key = hit.Values[o.Value]
			}
			if place := best.Offer(key, hit.ID); place != nil {
				*place = hit
			}
		}
		total, m.neighbors = len(m.neighbors), nil
	case o.Value == ByScore:
		total = m.topByScore(best)
	case m.followsTree(k, o):
		total = m.clause.size
		m.topOfTree(best, o)
	default:
		total = m.topByValue(best, o.Value)
	}
	return best.Sorted(), total, m.err
}

func scoreKey(score float64) expr.Value { return expr.Num(-score) }

// topByScore scores only the documents that the limits of their blocks allow to be among the best. If it need not count
// the others, it skips those blocks.
func (m *Matches) topByScore(best *Ranking) (total int) {
	skips := m.knowsCount()
	for m.advance() {
		total++
		threshold := -1.0
		if best.isFull() {
			threshold = -best.heap[0].number
		}
		if m.scoreLimit(m.current) <= threshold {
			if skips {
				m.next = min(m.boundUntil, m.horizon) + 1
			}
		} else if score := m.scoreAbove(threshold); score > threshold {
			m.offer(best, scoreKey(score))
		}
	}
	if skips {
		return m.clause.size
	}
	return total
}

func (m *Matches) topByValue(best *Ranking, value int) (total int) {
	for m.advance() {
		total++
		m.offer(best, m.value(value))
	}
	return total
}

// offer ranks the current document. It may release the lock.
func (m *Matches) offer(best *Ranking, key expr.Value) {
	hit := best.Offer(key, m.current)
	if hit == nil {
		return
	}
	isNew := hit.ID == 0
	if m.describe(hit); isNew {
		m.reserve(m.rankedBytes() + int64(hit.Explanation.Bytes()))
	}
}

// rankedBytes is the memory of a hit in a ranking that grows, with the allocation of its key.
func (m *Matches) rankedBytes() int64 {
	return int64(2*(hitBytes+rankBytes) + m.width()*valueBytes + 128)
}

// followsTree reports whether the first k hits are at one end of a field's numbers, and few enough for one stay in the
// lock. That is so when the query is *, or a range of the field that it is sorted by.
func (m *Matches) followsTree(k int, o Order) bool {
	if o.Value < len(m.plan.yields) || k > workSlice/8 || !m.knowsCount() {
		return false
	}
	field, root := m.Columns[o.Value-len(m.plan.yields)], m.plan.root
	fx := &m.x.fields[field]
	return m.plan.def.Fields[field].Type == Numeric && fx.multiples == 0 &&
		(root.Kind == query.All && fx.numbers.len >= k || root.Kind == query.Range && root.field == field)
}

func (m *Matches) topOfTree(best *Ranking, o Order) {
	numbers := &m.x.fields[m.Columns[o.Value-len(m.plan.yields)]].numbers
	s := span{tree: numbers, to: position{leaf: len(numbers.leaves)}}
	if root := m.plan.root; root.Kind == query.Range {
		s = numbers.between(root.Min, root.Max)
	}
	for p := range s.ordered(o.Descending) {
		hit := best.Offer(expr.Num(numberOf(p.key)), DocID(p.value))
		if hit == nil {
			break
		}
		m.docs.rewind()
		m.current = DocID(p.value)
		m.describe(hit)
	}
	m.finish()
}

// Ranking keeps the k hits with the lowest keys, or the highest. Its keys are all numbers or all strings, or absent.
type Ranking struct {
	k          int
	descending bool
	heap       []rank // once it is full, the worst first
	hits       []Hit
}

type rank struct {
	number float64
	text   string
	id     DocID
	hit    int32
	absent bool
}

const rankBytes = 40

// NewRanking returns an empty ranking for a positive k, or for 0 if nothing is offered.
func NewRanking(k int, descending bool) *Ranking {
	return &Ranking{k: k, descending: descending, heap: make([]rank, 0, min(k, 32)), hits: make([]Hit, 0, min(k, 32))}
}

func (r *Ranking) isFull() bool { return len(r.heap) == r.k }

func (r *Ranking) before(a, b *rank) bool {
	switch {
	case a.absent != b.absent:
		return b.absent
	case a.number != b.number:
		return a.number < b.number != r.descending
	case a.text != b.text:
		return a.text < b.text != r.descending
	}
	return a.id < b.id != r.descending
}

// Offer returns nil if a document is not among the best so far. Otherwise it returns the hit for the caller to fill,
// which is empty or the one that has dropped out.
func (r *Ranking) Offer(key expr.Value, id DocID) *Hit {
	next := rank{number: key.Num, text: key.Str, id: id, hit: int32(len(r.hits)), absent: key.IsNull()}
	switch {
	case !r.isFull():
		if r.heap, r.hits = append(r.heap, next), append(r.hits, Hit{}); r.isFull() {
			for i := r.k/2 - 1; i >= 0; i-- {
				r.sink(i, r.heap[i])
			}
		}
	case r.before(&next, &r.heap[0]):
		next.hit = r.heap[0].hit
		r.sink(0, next)
	default:
		return nil
	}
	return &r.hits[next.hit]
}

// sink stores a rank at position i of the heap, or further down.
func (r *Ranking) sink(i int, next rank) {
	h := r.heap
	for child := 2*i + 1; child < len(h); child = 2*i + 1 {
		if child+1 < len(h) && r.before(&h[child], &h[child+1]) {
			child++
		}
		if !r.before(&next, &h[child]) {
			break
		}
		h[i], i = h[child], child
	}
	h[i] = next
}

// Sorted returns the hits, the best first. It ends the use of the ranking.
func (r *Ranking) Sorted() []Hit {
	slices.SortFunc(r.heap, func(a, b rank) int {
		if r.before(&a, &b) {
			return -1
		}
		return 1
	})
	for start := range r.heap { // moves each hit to the position of its rank, cycle by cycle
		first, i := r.hits[start], start
		for int(r.heap[i].hit) != start {
			from := int(r.heap[i].hit)
			r.hits[i], r.heap[i].hit = r.hits[from], int32(i)
			i = from
		}
		r.hits[i], r.heap[i].hit = first, int32(i)
	}
	return r.hits
}

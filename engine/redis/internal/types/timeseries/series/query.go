// Query: selects the samples of a time range, and aggregates them by bucket.

package series

import (
	"cmp"
	"math"
	"slices"
	"sort"
)

// Query describes what to read from a series.
type Query struct {
	From, To int64 // both included
	Reverse  bool
	Times    []int64 // sorted; if there are any, only these
	ByValue  bool    // only values from Min to Max
	Min, Max float64

	Grid
	Kinds []Kind
	Shift int64 // added to a bucket's start in the result
	Empty bool  // report buckets without samples too
}

func byTime(a, b Sample) int { return cmp.Compare(a.Time, b.Time) }

func (q *Query) rejects(x Sample) bool {
	if q.ByValue && !(x.Value >= q.Min && x.Value <= q.Max) { //nolint:staticcheck // the negation also rejects NaN
		return true
	}
	_, listed := slices.BinarySearch(q.Times, x.Time)
	return len(q.Times) > 0 && !listed
}

// Select passes the samples that the filters let through to yield, in batches that may be empty, until it returns
// false. pending, which may be nil, counts as one more sample if it is later than the last.
func (q *Query) Select(s *Series, pending *Sample, yield func([]Sample) bool) bool {
	from, to, filtered := q.From, q.To, yield
	if len(q.Times) > 0 {
		from, to = max(from, q.Times[0]), min(to, q.Times[len(q.Times)-1])
	}
	if len(q.Times) > 0 || q.ByValue {
		filtered = func(list []Sample) bool { return yield(slices.DeleteFunc(list, q.rejects)) }
	}
	switch {
	case pending == nil || pending.Time < from || pending.Time > to || s.Count() > 0 && pending.Time <= s.Last().Time:
		return s.Scan(from, to, q.Reverse, filtered)
	case q.Reverse:
		return filtered([]Sample{*pending}) && s.Scan(from, to, true, filtered)
	}
	return s.Scan(from, to, false, filtered) && filtered([]Sample{*pending})
}

// aggregation is a running Aggregate. "Before" and "after" are in the order of the query, except for the methods
// of near.
type aggregation struct {
	*Query
	near  neighbors
	yield func(t int64, values []float64) bool

	states   []Aggregator
	values   []float64
	filled   uint32 // a bit for each state to which a sample of this bucket has contributed
	weighted bool   // one of the kinds is TWA

	open        bool
	first, last int64 // of the current bucket
}

// Aggregate passes each bucket's time, and a value for each of up to 32 Kinds, to yield, until it returns false.
//
// Empty adds the buckets between those that have samples. With TWA it also adds those at the ends of the range, and
// all of them only where the line through the samples crosses them.
func (q *Query) Aggregate(s *Series, pending *Sample, yield func(t int64, values []float64) bool) {
	g := aggregation{Query: q, near: neighbors{series: s}, yield: yield, weighted: slices.Contains(q.Kinds, TWA)}
	g.states, g.values = make([]Aggregator, len(q.Kinds)), make([]float64, len(q.Kinds))
	for i, k := range q.Kinds {
		g.states[i] = NewAggregator(k)
	}
	if q.From > q.To || !q.Select(s, pending, g.add) {
		return
	}
	if !g.open {
		g.gap(q.From, q.To, true)
		return
	}
	if g.weighted {
		_, exit := g.edges(g.first, g.last)
		if x, ok := g.neighbor(exit, !q.Reverse); ok {
			g.leave(x)
		}
	}
	switch {
	case !g.close():
	case q.Reverse:
		g.gap(q.From, g.first-1, true)
	case g.last < q.To:
		g.gap(g.last+1, q.To, true)
	}
}

func (g *aggregation) add(list []Sample) bool {
	for len(list) > 0 {
		if x := list[0]; (!g.open || x.Time < g.first || x.Time > g.last) && !g.advance(x) {
			return false
		}
		n := sort.Search(len(list), func(i int) bool { return list[i].Time < g.first || list[i].Time > g.last })
		for i := range g.states {
			if g.states[i].add(list[:n]) {
				g.filled |= 1 << i
			}
		}
		list = list[n:]
	}
	return true
}

// advance reports everything before the bucket of x, and opens that.
func (g *aggregation) advance(x Sample) bool {
	first, last := g.Bucket(x.Time)
	from, to := g.From, g.To // what has not been reported
	if g.open {
		if g.leave(x); !g.close() {
			return false
		}
		from, to = addTimes(g.last, 1), g.first-1
	}
	if g.Reverse && last < to && !g.gap(last+1, to, !g.open) || !g.Reverse && !g.gap(from, first-1, !g.open) {
		return false
	}
	entry, exit := g.edges(first, last)
	for i := range g.states {
		a := &g.states[i]
		if a.begin(entry, exit); a.Kind == TWA && !g.open {
			if before, ok := g.neighbor(entry, g.Reverse); ok {
				a.enter(before)
			}
		}
	}
	g.open, g.first, g.last, g.filled = true, first, last, 0
	return true
}

// span returns the part of a bucket that is within the range, as an interval of continuous time.
func (g *aggregation) span(first, last int64) (low, high int64) {
	return max(first, g.From), min(addTimes(last, 1), g.To)
}

// edges is span in the order of the query.
func (g *aggregation) edges(first, last int64) (entry, exit int64) {
	if entry, exit = g.span(first, last); g.Reverse {
		return exit, entry
	}
	return entry, exit
}

// neighbor returns the closest number that is earlier than an edge, or not earlier.
func (g *aggregation) neighbor(edge int64, later bool) (Sample, bool) {
	find := g.near.before
	if later {
		find = g.near.after
	}
	if found := find(edge); len(found) > 0 {
		return found[0], true
	}
	return Sample{}, false
}

func (g *aggregation) leave(x Sample) {
	for i := range g.states {
		g.states[i].leave(x)
	}
}

// close reports the current bucket.
func (g *aggregation) close() bool {
	if g.filled == 0 && !g.Empty {
		return true
	}
	for i := range g.states {
		switch a := &g.states[i]; {
		case g.filled&(1<<i) != 0:
			g.values[i] = a.result()
		case a.Kind == TWA:
			low, high := g.span(g.first, g.last)
			g.values[i] = estimate(g.near.before(low), g.near.after(high), low, high)
		default:
			g.values[i] = a.blank()
		}
	}
	return g.yield(addTimes(g.first, g.Shift), g.values)
}

// gap reports the buckets from one time to another, which have no samples. outer says that they are at an end of the
// range.
func (g *aggregation) gap(from, to int64, outer bool) bool {
	if !g.Empty || from > to || outer && !g.weighted {
		return true
	}
	var earlier, later []Sample
	if g.weighted {
		earlier, later = g.near.before(from), g.near.after(addTimes(to, 1))
		if len(earlier) == 0 || len(later) == 0 {
			return true
		}
	}
	for {
		t := from
		if g.Reverse {
			t = to
		}
		first, last := g.Bucket(t)
		for i := range g.states {
			if g.values[i] = g.states[i].blank(); g.states[i].Kind == TWA {
				low, high := g.span(first, last)
				g.values[i] = estimate(earlier, later, low, high)
			}
		}
		switch {
		case !g.yield(addTimes(first, g.Shift), g.values):
			return false
		case first <= from && last >= to:
			return true
		case g.Reverse:
			to = first - 1
		default:
			from = last + 1
		}
	}
}

// estimate is the time-weighted average of an interval without numbers, from up to two on each side, the closest
// first. The outermost number of a series holds for half of the step that leads to it.
func estimate(earlier, later []Sample, low, high int64) float64 {
	switch {
	case len(earlier) > 0 && len(later) > 0:
		return (interpolate(earlier[0], later[0], low).Value + interpolate(earlier[0], later[0], high).Value) / 2
	case len(earlier) > 1 && low-earlier[0].Time < (earlier[0].Time-earlier[1].Time)/2:
		return earlier[0].Value
	case len(later) > 1 && later[0].Time-high < (later[1].Time-later[0].Time)/2:
		return later[0].Value
	}
	return math.NaN()
}

// Reduce combines the samples of several series into one for each time. It sorts and overwrites its argument.
func Reduce(samples []Sample, k Kind) []Sample {
	slices.SortStableFunc(samples, byTime)
	out := samples[:0]
	for len(samples) > 0 {
		n := 1
		for n < len(samples) && samples[n].Time == samples[0].Time {
			n++
		}
		a, x := NewAggregator(k), Sample{samples[0].Time, math.NaN()}
		if a.add(samples[:n]) || k.counts() {
			x.Value = a.result()
		}
		out, samples = append(out, x), samples[n:]
	}
	return out
}

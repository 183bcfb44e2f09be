// Grouping and its reducers.

package aggregate

import (
	"math"
	"math/rand/v2"
	"slices"

	"github.com/cachesrv/cachesrv/engine/redis/internal/search/expr"
)

// Function is the kind of a Reducer.
type Function uint8

const (
	Count Function = iota
	CountDistinct
	Sum
	Min
	Max
	Avg
	StdDev
	Quantile
	ToList
	FirstValue
	RandomSample
)

// Reducer computes one value from a column of the rows of a group.
type Reducer struct {
	Function Function
	Column   int
	Argument float64  // the quantile, or the size of the sample
	By       *SortKey // FirstValue: the order; nil is that of the input
}

// accumulator is the state of one reducer for one group.
type accumulator struct {
	n            int
	x, squares   float64 // the sum, extreme or mean; the sum of squared deviations
	values       []expr.Value
	distinctKeys map[string]struct{}
}

const accumulatorBytes = 64

// Group adds a step whose output rows hold the values of columns, and then those of reducers. A row in which one of
// those columns is a list counts toward the group of each element.
func (p *Pipeline) Group(columns []int, reducers []Reducer) {
	g := &grouping{p: p, columns: columns, reducers: reducers, byKey: map[string]*group{}}
	g.values = make([]expr.Value, len(columns))
	p.steps = append(p.steps, step{func(row Row, _ func(Row) error) error { return g.add(row, 0) }, g.flush})
}

type group struct {
	values []expr.Value
	states []accumulator
}

type grouping struct {
	p        *Pipeline
	columns  []int
	reducers []Reducer
	byKey    map[string]*group
	groups   []*group // in the order of their first rows

	values []expr.Value // of the group that add is selecting
	key    []byte
}

// add selects the values of the columns from i on, and adds the row to each resulting group.
func (g *grouping) add(row Row, i int) error {
	if i == len(g.columns) {
		return g.accumulate(row)
	}
	v := row.At(g.columns[i])
	if len(v.List) == 0 {
		v.Kind = max(v.Kind, expr.Null)
		g.values[i] = v
		return g.add(row, i+1)
	}
	for _, g.values[i] = range v.List {
		if g.p.Interrupt != nil { // the product of several lists can be huge
			if err := g.p.Interrupt(); err != nil {
				return err
			}
		}
		if err := g.add(row, i+1); err != nil {
			return err
		}
	}
	return nil
}

func (g *grouping) accumulate(row Row) error {
	g.key = g.key[:0]
	for _, v := range g.values {
		if g.key = v.AppendKey(g.key); len(g.key) > g.p.MaxBytes {
			return g.p.charge(len(g.key))
		}
	}
	found := g.byKey[string(g.key)]
	if found == nil {
		found = &group{slices.Clone(g.values), make([]accumulator, len(g.reducers))}
		g.byKey[string(g.key)], g.groups = found, append(g.groups, found)
		if err := g.p.charge(Row{Values: g.values}.Bytes() + len(g.key) + accumulatorBytes*(1+len(g.reducers))); err != nil {
			return err
		}
	}
	for i := range g.reducers {
		if err := g.p.charge(g.reducers[i].add(&found.states[i], row)); err != nil {
			return err
		}
	}
	return nil
}

func (g *grouping) flush(next func(Row) error) error {
	g.p.Total = len(g.groups)
	for _, one := range g.groups {
		for i := range g.reducers {
			one.values = append(one.values, g.reducers[i].result(&one.states[i]))
		}
		if err := next(Row{Values: one.values}); err != nil {
			return err
		}
	}
	return nil
}

// add accumulates a row, and returns the memory that this has taken.
func (r *Reducer) add(a *accumulator, row Row) (bytes int) {
	if r.Function == Count {
		a.n++
		return 0
	}
	v := row.At(r.Column)
	switch r.Function {
	case FirstValue:
		return r.addFirst(a, v, row)
	case RandomSample:
		return r.addSample(a, v)
	case CountDistinct:
		return a.addDistinct(v, false)
	}
	if v.Kind != expr.List {
		return r.addScalar(a, v)
	}
	for _, element := range v.List {
		bytes += r.addScalar(a, element)
	}
	return bytes
}

func (r *Reducer) addScalar(a *accumulator, v expr.Value) (bytes int) {
	if r.Function == ToList {
		return a.addDistinct(v, true)
	}
	x, ok := v.Float()
	if !ok {
		return 0
	}
	switch a.n++; {
	case r.Function == Quantile:
		a.values = append(a.values, expr.Num(x))
		return a.values[0].Bytes()
	case r.Function == StdDev: // Welford's method
		delta := x - a.x
		a.x += delta / float64(a.n)
		a.squares += delta * (x - a.x)
	case r.Function == Sum || r.Function == Avg:
		a.x += x
	case a.n == 1, r.Function == Min && x < a.x, r.Function == Max && x > a.x:
		a.x = x
	}
	return 0
}

func (a *accumulator) addDistinct(v expr.Value, keep bool) (bytes int) {
	var scratch [64]byte
	key := v.AppendKey(scratch[:0])
	if _, seen := a.distinctKeys[string(key)]; seen || v.IsNull() {
		return 0
	}
	if a.distinctKeys == nil {
		a.distinctKeys = map[string]struct{}{}
	}
	a.distinctKeys[string(key)] = struct{}{}
	if keep {
		a.values = append(a.values, v)
	}
	return len(key) + v.Bytes()
}

// addFirst keeps the value and its sort key.
func (r *Reducer) addFirst(a *accumulator, v expr.Value, row Row) (bytes int) {
	var by expr.Value
	if r.By != nil {
		by = row.At(r.By.Column)
	}
	if a.values != nil && (r.By == nil || expr.Order(by, a.values[1], r.By.Descending) >= 0) {
		return 0
	}
	before := Row{Values: a.values}.Bytes()
	v.Kind = max(v.Kind, expr.Null)
	a.values = append(a.values[:0], v, by)
	return Row{Values: a.values}.Bytes() - before
}

// addSample is reservoir sampling.
func (r *Reducer) addSample(a *accumulator, v expr.Value) (bytes int) {
	if v.IsNull() {
		return 0
	}
	if a.n++; a.n <= int(r.Argument) {
		a.values = append(a.values, v)
		return v.Bytes()
	}
	if i := rand.IntN(a.n); i < len(a.values) {
		bytes, a.values[i] = v.Bytes()-a.values[i].Bytes(), v
	}
	return bytes
}

func (r *Reducer) result(a *accumulator) expr.Value {
	switch r.Function {
	case Count:
		return expr.Num(float64(a.n))
	case CountDistinct:
		return expr.Num(float64(len(a.distinctKeys)))
	case ToList, RandomSample:
		return expr.ListOf(a.values)
	case FirstValue:
		return a.values[0]
	case StdDev:
		return expr.Num(math.Sqrt(a.squares / float64(max(a.n-1, 1))))
	}
	switch {
	case a.n == 0:
		return expr.Num(math.NaN())
	case r.Function == Avg:
		return expr.Num(a.x / float64(a.n))
	case r.Function == Quantile:
		slices.SortFunc(a.values, expr.Compare)
		return a.values[max(int(math.Ceil(r.Argument*float64(a.n)))-1, 0)]
	}
	return expr.Num(a.x)
}

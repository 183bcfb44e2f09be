// Reducers: the functions that summarize the rows of a group.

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

// add accumulates a row, and returns the memory that this has taken.
func (r *Reducer) add(a *accumulator, row *Row, phase phase) (bytes int) {
	if r.Function == Count {
		a.n++
		return 0
	}
	v := row.at(r.Column)
	switch r.Function {
	case FirstValue:
		if r.By == nil {
			return r.addFirst(a, *v, expr.Value{})
		}
		return r.addFirst(a, *v, row.At(r.By.Column))
	case RandomSample:
		return r.addSample(a, *v)
	case CountDistinct:
		return a.addDistinct(*v, phase == partial)
	}
	if v.Kind != expr.List {
		return r.addScalar(a, v)
	}
	for i := range v.List {
		bytes += r.addScalar(a, &v.List[i])
	}
	return bytes
}

func (r *Reducer) addScalar(a *accumulator, v *expr.Value) (bytes int) {
	if r.Function == ToList {
		return a.addDistinct(*v, true)
	}
	if v.Kind == expr.Number {
		return r.addNumber(a, v.Num)
	}
	if x, ok := v.Float(); ok {
		return r.addNumber(a, x)
	}
	return 0
}

func (r *Reducer) addNumber(a *accumulator, x float64) (bytes int) {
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
func (r *Reducer) addFirst(a *accumulator, v, by expr.Value) (bytes int) {
	if a.values != nil && (r.By == nil || expr.Order(by, a.values[1], r.By.Descending) >= 0) {
		return 0
	}
	before := bytesOf(a.values)
	v.Kind = max(v.Kind, expr.Null)
	a.values = append(a.values[:0], v, by)
	return bytesOf(a.values) - before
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

// state encodes an accumulator for merge.
func (a *accumulator) state() expr.Value {
	return expr.ListOf(append([]expr.Value{expr.Num(float64(a.n)), expr.Num(a.x), expr.Num(a.squares)}, a.values...))
}

// merge accumulates the state of another shard, and returns the memory that this has taken.
func (r *Reducer) merge(a *accumulator, state []expr.Value) (bytes int) {
	b := accumulator{n: int(state[0].Num), x: state[1].Num, squares: state[2].Num, values: state[3:]}
	switch r.Function {
	case CountDistinct, ToList:
		for _, v := range b.values {
			bytes += a.addDistinct(v, r.Function == ToList)
		}
	case FirstValue:
		bytes = r.addFirst(a, b.values[0], b.values[1])
	case Quantile:
		a.values, bytes = append(a.values, b.values...), bytesOf(b.values)
	case RandomSample:
		bytes = -bytesOf(a.values)
		a.values = mergeSamples(int(r.Argument), *a, b)
		bytes += bytesOf(a.values)
	case StdDev: // Chan's method
		delta, share := b.x-a.x, float64(b.n)/float64(max(a.n+b.n, 1))
		a.x += delta * share
		a.squares += b.squares + delta*delta*float64(a.n)*share
	case Min, Max:
		if b.n > 0 {
			r.addNumber(a, b.x)
		}
		return 0
	default:
		a.x += b.x
	}
	a.n += b.n
	return bytes
}

// mergeSamples draws from each sample in proportion to the values that it stands for.
func mergeSamples(size int, a, b accumulator) (sample []expr.Value) {
	for len(sample) < size && a.n+b.n > 0 {
		from := &b
		if rand.IntN(a.n+b.n) < a.n {
			from = &a
		}
		i := rand.IntN(len(from.values))
		sample = append(sample, from.values[i])
		from.values[i], from.values, from.n = from.values[0], from.values[1:], from.n-1
	}
	return sample
}

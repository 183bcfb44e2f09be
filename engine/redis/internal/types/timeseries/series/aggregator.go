// Aggregator: reduces the samples of a bucket to one value.

package series

import "math"

// Kind is an aggregation function. The numbers are those of RDB files.
type Kind uint8

// The aggregation functions.
const (
	Min Kind = iota + 1
	Max
	Sum
	Avg
	Count
	First
	Last
	Spread
	StdP
	StdS
	VarP
	VarS
	TWA // the time-weighted average: the mean height of the line through the samples
	CountNaN
	CountAll
)

func (k Kind) counts() bool { return k == Count || k == CountNaN || k == CountAll }

// accepts reports whether a value contributes to the result.
func (k Kind) accepts(v float64) bool { return k == CountAll || math.IsNaN(v) == (k == CountNaN) }

// Aggregator is the state of one bucket. Its fields are those that RDB files have for a rule's open bucket.
//
//	Kind              A            B                N      Flag
//	Min, Max, Spread  maximum      minimum
//	Sum, the counts   the result
//	Avg               sum or mean                   count  A is the mean, because the sum would overflow
//	First             the result                           A is set
//	Last              the result
//	Std*, Var*        sum          sum of squares   count
//	TWA               area         previous value   count  the line comes from a sample before the bucket
type Aggregator struct {
	Kind Kind
	Flag bool
	A, B float64
	N    uint64

	// The times of TWA. In a reverse query, Entry is after Exit and From is after To.
	Prev        int64 // of the previous sample
	Entry, Exit int64 // the bucket's edges
	From, To    int64 // what the area covers
}

// NewAggregator returns the state before any sample.
func NewAggregator(k Kind) Aggregator {
	a := Aggregator{Kind: k}
	switch k {
	case Min, Max, Spread:
		a.A, a.B = -math.MaxFloat64, math.MaxFloat64
	case Last:
		a.A = math.NaN()
	}
	return a
}

// begin starts the next bucket. Last and TWA remember the previous sample.
func (a *Aggregator) begin(entry, exit int64) {
	switch a.Kind {
	case Last:
	case TWA:
		*a = Aggregator{Kind: TWA, Flag: a.N > 0, Prev: a.Prev, B: a.B, Entry: entry, Exit: exit}
	default:
		*a = NewAggregator(a.Kind)
	}
}

// add takes samples of the bucket, and reports whether any of them contributed.
//
// Here and below, float64 around a product prevents a fused multiply-add, so that replicas on other CPUs agree.
func (a *Aggregator) add(list []Sample) (filled bool) {
	if len(list) > 0 && a.addNumbers(list) {
		return true
	}
	for _, x := range list {
		v := x.Value
		if !a.Kind.accepts(v) {
			continue
		}
		switch filled = true; a.Kind {
		case Min:
			if v < a.B {
				a.B = v
			}
		case Max:
			if v > a.A {
				a.A = v
			}
		case Spread:
			a.A, a.B = max(a.A, v), min(a.B, v)
		case Sum:
			a.A += v
		case Avg:
			if sum := a.A + v; !a.Flag && math.Abs(sum) <= math.MaxFloat64 {
				a.A = sum
			} else {
				a.addToMean(v)
			}
			a.N++
		case First:
			if !a.Flag {
				a.A, a.Flag = v, true
			}
		case Last:
			a.A = v
		case StdP, StdS, VarP, VarS:
			a.A, a.B, a.N = a.A+v, a.B+float64(v*v), a.N+1
		case TWA:
			a.extend(x)
		default:
			a.A++
		}
	}
	return filled
}

// addNumbers is add for the most common kinds, without its decisions for each sample (BenchmarkAggregate). It reports
// false, and changes nothing, for other kinds and if NaN or an overflow needs those decisions.
func (a *Aggregator) addNumbers(list []Sample) bool {
	switch {
	case a.Kind == Sum, a.Kind == Avg && !a.Flag:
		sum := a.A
		for _, x := range list {
			sum += x.Value
		}
		if math.IsNaN(sum) || math.IsInf(sum, 0) {
			return false
		}
		if a.A = sum; a.Kind == Avg {
			a.N += uint64(len(list))
		}
	case math.IsNaN(list[0].Value):
		return false
	case a.Kind == Min:
		for _, x := range list {
			if x.Value < a.B {
				a.B = x.Value
			}
		}
	case a.Kind == Max:
		for _, x := range list {
			if x.Value > a.A {
				a.A = x.Value
			}
		}
	default:
		return false
	}
	return true
}

func (a *Aggregator) addToMean(v float64) {
	n := float64(a.N)
	if !a.Flag {
		a.A, a.Flag = a.A/max(n, 1), true
	}
	a.A = float64(a.A*(n/(n+1))) + v/(n+1)
}

// enter has the line come from a sample outside the bucket.
func (a *Aggregator) enter(x Sample) { a.Prev, a.B, a.Flag = x.Time, x.Value, true }

// extend draws the line to the bucket's next sample.
func (a *Aggregator) extend(x Sample) {
	switch prev := (Sample{a.Prev, a.B}); {
	case a.N > 0:
		a.A += trapezoid(prev, x)
	case a.Flag:
		a.From, a.A = a.Entry, trapezoid(interpolate(prev, x, a.Entry), x)
	default:
		a.From = x.Time
	}
	a.Prev, a.B, a.To, a.N = x.Time, x.Value, x.Time, a.N+1
}

// leave draws the line to the bucket's edge, towards a sample outside.
func (a *Aggregator) leave(x Sample) {
	if prev := (Sample{a.Prev, a.B}); a.Kind == TWA && a.N > 0 && !math.IsNaN(x.Value) {
		a.A, a.To = a.A+trapezoid(prev, interpolate(prev, x, a.Exit)), a.Exit
	}
}

// interpolate returns the point at t of the line through two samples.
func interpolate(p, q Sample, t int64) Sample {
	if p.Time == q.Time { // a sample at the end of a range is its own neighbor
		return Sample{t, p.Value}
	} else if p.Time > q.Time {
		p, q = q, p
	}
	return Sample{t, p.Value + float64(t-p.Time)*(q.Value-p.Value)/float64(q.Time-p.Time)}
}

func trapezoid(p, q Sample) float64 {
	return float64((p.Value + q.Value) * math.Abs(float64(q.Time-p.Time)) / 2)
}

// result is the value of a bucket to which a sample has contributed.
func (a *Aggregator) result() float64 {
	switch a.Kind {
	case Min:
		return a.B
	case Spread:
		return a.A - a.B
	case Avg:
		if !a.Flag {
			return a.A / float64(a.N)
		}
	case VarP, VarS:
		return a.variance()
	case StdP, StdS:
		return math.Sqrt(a.variance())
	case TWA:
		if a.From == a.To {
			return a.B
		}
		return a.A / math.Abs(float64(a.To-a.From))
	}
	return a.A
}

func (a *Aggregator) variance() float64 {
	if a.N < 2 {
		return 0
	}
	n := float64(a.N)
	deviations := max(a.B-a.A*a.A/n, 0) // rounding can make it negative
	if a.Kind == StdS || a.Kind == VarS {
		n--
	}
	return deviations / n
}

// blank is the value of a bucket to which no sample has contributed. TWA needs more: see estimate.
func (a *Aggregator) blank() float64 {
	switch {
	case a.Kind == Last:
		return a.A
	case a.Kind == Sum || a.Kind.counts():
		return 0
	}
	return math.NaN()
}

// Grid divides time into buckets, one of which starts at Align.
type Grid struct{ Duration, Align int64 }

// Bucket returns the first and last time of the bucket that has t. Buckets are cut off at 0 and at the latest time.
func (g Grid) Bucket(t int64) (first, last int64) {
	into := (t - g.Align) % g.Duration
	if into < 0 {
		into += g.Duration
	}
	return max(t-into, 0), addTimes(t, g.Duration-1-into)
}

// addTimes adds two numbers that are not negative, and saturates.
func addTimes(a, b int64) int64 { return a + min(b, math.MaxInt64-a) }

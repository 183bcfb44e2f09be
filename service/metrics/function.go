// The functions of metric math. Each reports whether its arguments are valid.

package metrics

import (
	"maps"
	"math"
	"slices"
	"time"
)

type function func(e *evaluation, arguments []term) (term, bool)

var functions = map[string]function{
	"SUM": together(sum), "AVG": average, "MIN": together(slices.Min[[]float64]), "MAX": together(slices.Max[[]float64]),
	"ABS": eachValue(math.Abs), "CEIL": eachValue(math.Ceil), "FLOOR": eachValue(math.Floor),
	"DIFF": steps(func(before, now Point) float64 { return now.Value - before.Value }),
	"RATE": steps(func(before, now Point) float64 { return (now.Value - before.Value) / now.At.Sub(before.At).Seconds() }),
	"LOG":  eachValue(math.Log), "LOG10": eachValue(math.Log10), "RUNNING_SUM": apart(runningSum),
	"DIFF_TIME":       steps(func(before, now Point) float64 { return now.At.Sub(before.At).Seconds() }),
	"DATAPOINT_COUNT": together(statistics["SampleCount"]), "METRIC_COUNT": metricCount,
	"IF": choose, "FILL": fill, "PERIOD": periodOfSeries, "REMOVE_EMPTY": removeEmpty,
}

func functionNames() []string {
	return append(slices.Sorted(maps.Keys(functions)), metricsCall, searchCall)
}

// together aggregates several series into one, or one series into a scalar.
func together(of statistic) function {
	return func(_ *evaluation, arguments []term) (term, bool) {
		if len(arguments) != 1 || arguments[0].kind < aSeries {
			return term{}, false
		}
		a := arguments[0]
		if a.kind == aSeries {
			values := make([]float64, 0, a.size())
			for _, p := range a.series[0] {
				values = append(values, p.Value)
			}
			if len(values) == 0 {
				return term{number: none}, true
			}
			return term{number: of(values)}, true
		}
		at := map[int64][]float64{}
		for _, list := range a.series {
			for _, p := range list {
				at[p.At.UnixNano()] = append(at[p.At.UnixNano()], p.Value)
			}
		}
		out := []Point{}
		for _, moment := range slices.Sorted(maps.Keys(at)) {
			out = appendPoint(out, time.Unix(0, moment).UTC(), of(at[moment]))
		}
		return term{kind: aSeries, series: [][]Point{out}, period: a.period}, true
	}
}

// average is AVG. A series of an array that has no point at a time counts as 0 there.
func average(e *evaluation, arguments []term) (term, bool) {
	if len(arguments) == 1 && arguments[0].kind == anArray {
		return together(func(values []float64) float64 { return sum(values) / float64(len(arguments[0].series)) })(e, arguments)
	}
	return together(statistics["Average"])(e, arguments)
}

func metricCount(_ *evaluation, arguments []term) (term, bool) {
	if len(arguments) != 1 || arguments[0].kind != anArray {
		return term{}, false
	}
	return term{number: float64(len(arguments[0].series))}, true
}

// removeEmpty drops the series of an array that have no points.
func removeEmpty(_ *evaluation, arguments []term) (term, bool) {
	if len(arguments) != 1 || arguments[0].kind != anArray {
		return term{}, false
	}
	out := term{kind: anArray, period: arguments[0].period}
	for i, list := range arguments[0].series {
		if len(list) > 0 {
			out.series, out.labels = append(out.series, list), append(out.labels, arguments[0].label(i))
		}
	}
	return out, true
}

func runningSum(list []Point) []Point {
	total := 0.0
	return each(list, func(v float64) float64 {
		total += v
		return total
	})
}

// apart applies a function to each series separately.
func apart(of func(list []Point) []Point) function {
	return func(_ *evaluation, arguments []term) (term, bool) {
		if len(arguments) != 1 || arguments[0].kind < aSeries {
			return term{}, false
		}
		out := arguments[0]
		out.series = nil
		for _, list := range arguments[0].series {
			out.series = append(out.series, of(list))
		}
		return out, true
	}
}

func eachValue(of func(float64) float64) function {
	return apart(func(list []Point) []Point { return each(list, of) })
}

// steps compares each point with the one before.
func steps(of func(before, now Point) float64) function {
	return apart(func(list []Point) (out []Point) {
		for i := 1; i < len(list); i++ {
			out = appendPoint(out, list[i].At, of(list[i-1], list[i]))
		}
		return out
	})
}

// choose is IF(condition, value) and IF(condition, value, otherwise). Without the last, there is nothing where the
// condition does not hold.
func choose(_ *evaluation, arguments []term) (term, bool) {
	if len(arguments) == 2 {
		arguments = append(arguments, term{number: none})
	}
	if len(arguments) != 3 || slices.ContainsFunc(arguments, func(t term) bool { return t.kind != aNumber && t.kind != aSeries }) {
		return term{}, false
	}
	condition, yes, no := arguments[0], arguments[1], arguments[2]
	if condition.kind == aNumber {
		if condition.number != 0 {
			return yes, true
		}
		return no, true
	}
	var out []Point
	for _, p := range condition.series[0] {
		from := &no
		if p.Value != 0 {
			from = &yes
		}
		if from.kind == aNumber {
			out = appendPoint(out, p.At, from.number)
			continue
		}
		list := from.series[0]
		for len(list) > 0 && list[0].At.Before(p.At) {
			list = list[1:]
		}
		if from.series = [][]Point{list}; len(list) > 0 && list[0].At.Equal(p.At) {
			out = append(out, list[0])
		} else if p.Value != 0 { // in CloudWatch a missing value is 0 in the first branch, and no point in the second
			out = append(out, Point{p.At, 0})
		}
	}
	return term{kind: aSeries, series: [][]Point{out}, period: condition.period}, true
}

// fill is FILL(series or array, filler): a value for every period that has none. The filler is a number, a series,
// REPEAT or LINEAR.
func fill(e *evaluation, arguments []term) (term, bool) {
	if len(arguments) != 2 || arguments[0].kind < aSeries {
		return term{}, false
	}
	out, with := arguments[0], arguments[1]
	if with.kind == anArray || with.kind == aWord && with.word != "REPEAT" && with.word != "LINEAR" {
		return term{}, false
	}
	out.series, out.period = nil, max(out.period, time.Minute) // an empty array has no period
	end, size := minTime(e.to, e.a.Now()), 0
	for _, list := range arguments[0].series {
		var filled []Point
		next := 0 // the first point of the list that is not used yet
		for at := e.from.Truncate(time.Minute); at.Before(end) && len(filled) < datapointsPage; at = at.Add(out.period) {
			if next < len(list) && !list[next].At.After(at) {
				filled, next = append(filled, Point{at, list[next].Value}), next+1
			} else {
				filled = appendPoint(filled, at, filler(with, list, next, at))
			}
		}
		if out.series, size = append(out.series, filled), size+len(filled); size > maxPoints {
			break // the caller refuses the request
		}
	}
	return out, true
}

// filler returns the value for a gap before list[next], or none.
func filler(with term, list []Point, next int, at time.Time) float64 {
	switch {
	case with.kind == aNumber:
		return with.number
	case with.kind == aSeries:
		if i, found := slices.BinarySearchFunc(with.series[0], at, func(p Point, at time.Time) int { return p.At.Compare(at) }); found {
			return with.series[0][i].Value
		}
	case with.word == "REPEAT" && next > 0:
		return list[next-1].Value
	case with.word == "LINEAR" && next > 0 && next < len(list):
		before, after := list[next-1], list[next]
		return before.Value + (after.Value-before.Value)*at.Sub(before.At).Seconds()/after.At.Sub(before.At).Seconds()
	}
	return none
}

// periodOfSeries is for rates per second: calls/PERIOD(calls).
func periodOfSeries(_ *evaluation, arguments []term) (term, bool) {
	if len(arguments) != 1 || arguments[0].period <= 0 {
		return term{}, false
	}
	return term{number: arguments[0].period.Seconds()}, true
}

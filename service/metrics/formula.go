// Formulas: the text of an expression, as in 100*SUM([h1, h2])/calls or IF(errors > 5, 1, 0).

package metrics

import (
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api/cloudwatch"
)

// term is a part of a formula: a number, a word, or series of points.
type term struct {
	number float64
	word   string
	series [][]Point
	labels []string // of the series in an array
	kind   termKind
	period time.Duration // of the series
}

type termKind int

const (
	aNumber termKind = iota
	aWord
	aSeries // one
	anArray // of any length, as in [a, b] and METRICS()
)

// formula is read from left to right.
type formula struct {
	e     *evaluation
	query cloudwatch.MetricDataQuery
	text  string // what is left of it
	depth int
}

func (e *evaluation) calculated(q cloudwatch.MetricDataQuery) (term, error) {
	f := &formula{e: e, query: q, text: q.Expression}
	t, err := f.operation(0)
	switch {
	case err != nil:
		return t, err
	case f.next() != 0:
		return t, f.wrong()
	case t.kind < aSeries:
		return t, wrongFormula("The expression %q returns a scalar, not a series or an array of series.", q.Expression)
	}
	return t, nil
}

func wrongFormula(format string, values ...any) error {
	return cloudwatch.InvalidParameterValueException.New(format, values...)
}

func (f *formula) wrong() error {
	return wrongFormula("Syntax error in an expression at %q. cachesrv supports numbers, query Ids, arithmetic, comparisons, AND, OR and the functions %s.", f.text, strings.Join(functionNames(), ", "))
}

// next is the first character that is no space, 0 at the end.
func (f *formula) next() byte {
	if f.text = strings.TrimLeft(f.text, " \t\r\n"); f.text == "" {
		return 0
	}
	return f.text[0]
}

func (f *formula) take(word string) bool {
	f.next()
	rest, is := strings.CutPrefix(f.text, word)
	if is {
		f.text = rest
	}
	return is
}

func truth(is bool) float64 {
	if is {
		return 1
	}
	return 0
}

type operator struct {
	sign string
	of   func(a, b float64) float64
}

var or, and = func(a, b float64) float64 { return truth(a != 0 || b != 0) }, func(a, b float64) float64 { return truth(a != 0 && b != 0) }

// operators by ascending precedence. An operator is listed before those that are its prefixes.
var operators = [][]operator{
	{{"||", or}, {"OR ", or}},
	{{"&&", and}, {"AND ", and}},
	{
		{"==", func(a, b float64) float64 { return truth(a == b) }}, {"!=", func(a, b float64) float64 { return truth(a != b) }},
		{"<=", func(a, b float64) float64 { return truth(a <= b) }}, {">=", func(a, b float64) float64 { return truth(a >= b) }},
		{"<", func(a, b float64) float64 { return truth(a < b) }}, {">", func(a, b float64) float64 { return truth(a > b) }},
	},
	{{"+", func(a, b float64) float64 { return a + b }}, {"-", minus}},
	{{"*", func(a, b float64) float64 { return a * b }}, {"/", func(a, b float64) float64 { return a / b }}},
	{{"^", math.Pow}},
}

func minus(a, b float64) float64 { return a - b }

// operation reads parts with operators of one rank between them.
func (f *formula) operation(rank int) (term, error) {
	if rank == len(operators) {
		return f.single()
	}
	left, err := f.operation(rank + 1)
	for err == nil {
		at := slices.IndexFunc(operators[rank], func(o operator) bool { return f.take(o.sign) })
		if at < 0 {
			return left, nil
		}
		var right term
		if right, err = f.operation(rank + 1); err == nil {
			left, err = f.combine(left, right, operators[rank][at].of)
		}
	}
	return left, err
}

var (
	smallWord = regexp.MustCompile(`^[a-z][a-zA-Z0-9_]*`)
	largeWord = regexp.MustCompile(`^[A-Z][A-Z0-9_]*`)
	number    = regexp.MustCompile(`^([0-9]+(\.[0-9]*)?|\.[0-9]+)`)
	quoted    = regexp.MustCompile(`^("[^"]*"|'[^']*')`)
)

// cut consumes a token of a kind, or returns "".
func (f *formula) cut(kind *regexp.Regexp) string {
	word := kind.FindString(f.text)
	f.text = f.text[len(word):]
	return word
}

func (f *formula) single() (term, error) {
	if f.depth++; f.depth > 50 {
		return term{}, f.wrong()
	}
	defer func() { f.depth-- }()
	switch {
	case f.next() == 0:
		return term{}, f.wrong()
	case f.take("("):
		t, err := f.operation(0)
		if err == nil && !f.take(")") {
			err = f.wrong()
		}
		return t, err
	case f.take("-"):
		t, err := f.single()
		if err != nil {
			return t, err
		}
		return f.combine(term{}, t, minus)
	case f.take("["):
		list, err := f.list("]")
		t := term{kind: anArray}
		for _, one := range list {
			if one.kind < aSeries {
				return t, wrongFormula("Brackets must contain series, as in [m1, m2].")
			}
			if t.add(one); len(t.series) > queriesMost {
				return t, wrongFormula("An array can have at most %d series.", queriesMost)
			}
		}
		return t, err
	}
	return f.value()
}

// value reads a text, a number, the name of a query or a call.
func (f *formula) value() (term, error) {
	if text := f.cut(quoted); text != "" {
		return term{kind: aWord, word: text[1 : len(text)-1]}, nil
	}
	if id := f.cut(smallWord); id != "" {
		return f.e.named(id)
	}
	if text := f.cut(number); text != "" {
		n, err := strconv.ParseFloat(text, 64)
		if err != nil {
			return term{}, f.wrong()
		}
		return term{number: n}, nil
	}
	before, name := f.text, f.cut(largeWord)
	if name != "" && f.next() != '(' {
		return term{kind: aWord, word: name}, nil
	}
	if functions[name] == nil && name != metricsCall && name != searchCall {
		f.text = before
		return term{}, f.wrong()
	}
	f.text = f.text[1:]
	return f.call(name)
}

// metricsCall is the name of the function that returns all queries of the request.
const metricsCall = "METRICS"

// call reads the arguments of a function, whose name and bracket have been read, and calls it.
func (f *formula) call(name string) (term, error) {
	arguments, err := f.list(")")
	if err != nil {
		return term{}, err
	}
	if name == metricsCall {
		return f.e.metrics(arguments)
	}
	if name == searchCall {
		return f.e.search(f.query, arguments)
	}
	t, ok := functions[name](f.e, arguments)
	if !ok {
		return term{}, wrongFormula("Invalid arguments for %s.", name)
	}
	return t, f.e.spend(t.size())
}

// list reads parts with commas between them, up to an end.
func (f *formula) list(end string) (list []term, err error) {
	for !f.take(end) {
		if len(list) > 0 && !f.take(",") {
			return nil, f.wrong()
		}
		t, err := f.operation(0)
		if err != nil {
			return nil, err
		}
		list = append(list, t)
	}
	return list, nil
}

// metrics is METRICS(), all metrics of the request, and METRICS("word"), those with the word in their Id.
func (e *evaluation) metrics(arguments []term) (term, error) {
	out, with := term{kind: anArray}, ""
	if len(arguments) > 1 || len(arguments) == 1 && arguments[0].kind != aWord {
		return out, wrongFormula("METRICS takes no argument, or a quoted substring of query Ids.")
	} else if len(arguments) == 1 {
		with = arguments[0].word
	}
	for _, id := range slices.Sorted(maps.Keys(e.queries)) {
		if e.queries[id].MetricStat == nil || !strings.Contains(id, with) {
			continue
		}
		t, err := e.named(id)
		if err != nil {
			return out, err
		}
		out.add(t)
	}
	return out, nil
}

// add appends the series of another term to an array.
func (t *term) add(other term) {
	for i, list := range other.series {
		t.series, t.labels = append(t.series, list), append(t.labels, other.label(i))
	}
	t.period = max(t.period, other.period)
}

// label is "" for a series that a function has made of several.
func (t term) label(i int) string {
	if i < len(t.labels) {
		return t.labels[i]
	}
	return ""
}

func (t term) size() (n int) {
	for _, list := range t.series {
		n += len(list)
	}
	return n
}

// combine calculates with two terms. Points that would divide by zero are left out.
func (f *formula) combine(a, b term, of func(a, b float64) float64) (term, error) {
	out := term{kind: max(a.kind, b.kind), period: max(a.period, b.period), labels: a.labels}
	if b.kind > a.kind {
		out.labels = b.labels
	}
	switch {
	case a.kind == aWord || b.kind == aWord, a.kind == anArray && b.kind == anArray:
		return out, wrongFormula("Operands must be numbers or single series: combine several series with SUM, AVG, MIN or MAX.")
	case out.kind == aNumber:
		out.number = of(a.number, b.number)
	case b.kind == aNumber:
		for _, list := range a.series {
			out.series = append(out.series, each(list, func(v float64) float64 { return of(v, b.number) }))
		}
	case a.kind == aNumber:
		for _, list := range b.series {
			out.series = append(out.series, each(list, func(v float64) float64 { return of(a.number, v) }))
		}
	default: // one of them is a single series
		for _, x := range a.series {
			for _, y := range b.series {
				list := joined(x, y, of)
				if err := f.e.spend(len(list)); err != nil { // one long series can lengthen all of an array
					return out, err
				}
				out.series = append(out.series, list)
			}
		}
		return out, nil
	}
	return out, f.e.spend(out.size())
}

// appendPoint omits NaN and infinity, which JSON cannot represent.
func appendPoint(list []Point, at time.Time, v float64) []Point {
	if math.IsNaN(v) || math.IsInf(v, 0) {
		return list
	}
	return append(list, Point{at, v})
}

func each(list []Point, of func(float64) float64) (out []Point) {
	for _, p := range list {
		out = appendPoint(out, p.At, of(p.Value))
	}
	return out
}

// joined has a point wherever either series has one. As in CloudWatch, the missing value counts as 0.
func joined(a, b []Point, of func(a, b float64) float64) (out []Point) {
	for len(a) > 0 || len(b) > 0 {
		switch {
		case len(b) == 0 || len(a) > 0 && a[0].At.Before(b[0].At):
			out, a = appendPoint(out, a[0].At, of(a[0].Value, 0)), a[1:]
		case len(a) == 0 || b[0].At.Before(a[0].At):
			out, b = appendPoint(out, b[0].At, of(0, b[0].Value)), b[1:]
		default:
			out, a, b = appendPoint(out, a[0].At, of(a[0].Value, b[0].Value)), a[1:], b[1:]
		}
	}
	return out
}

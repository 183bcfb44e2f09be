// The syntax of FT.AGGREGATE.

package ft

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/internal/search/aggregate"
)

// step is one clause of an aggregation as it was written.
type step struct {
	name       string // LOAD, APPLY, FILTER, GROUPBY, SORTBY or LIMIT
	expression string
	as         string
	loads      []output // nil: LOAD *
	properties []string // of GROUPBY and SORTBY
	descending []bool
	reducers   []reducer

	offset, count int // LIMIT; count is also the MAX of SORTBY
	hasMax        bool
}

// reducer is one REDUCE as it was written.
type reducer struct {
	aggregate.Reducer
	property, by, as string
}

var reducerNames = []string{aggregate.Count: "COUNT", aggregate.CountDistinct: "COUNT_DISTINCT", aggregate.Sum: "SUM",
	aggregate.Min: "MIN", aggregate.Max: "MAX", aggregate.Avg: "AVG", aggregate.StdDev: "STDDEV", aggregate.Quantile: "QUANTILE",
	aggregate.ToList: "TOLIST", aggregate.FirstValue: "FIRST_VALUE", aggregate.RandomSample: "RANDOM_SAMPLE"}

const maxSample = 1000

func (r *request) parseAggregation(e *entry, words [][]byte) (*aggregation, error) {
	a := newArguments(words)
	g := &aggregation{queryArguments: r.beginQuery(a, words), entry: e}
	var steps []step
	for parts := 0; a.more(); {
		switch option := a.option(); option {
		case "ADDSCORES":
			g.scored = true
		case "WITHOUTCOUNT":
			g.countsRows = true
		case splitOption:
			if g.split, g.shardCursor = true, a.cursorID(); !r.Internal {
				a.fail(errArgument(option))
			}
		case "WITHCURSOR":
			g.parseCursor(a)
		case "LOAD", "APPLY", "FILTER", "GROUPBY", "SORTBY", "LIMIT":
			s := parseStep(a, option)
			steps = append(steps, s)
			if parts += 1 + len(s.loads) + len(s.properties) + len(s.reducers); parts > maxProperties {
				a.fail(errManyProperties)
			}
		default:
			g.parseOption(a, option)
		}
	}
	if a.err != nil {
		return nil, a.err
	}
	if err := g.compile(e.def); err != nil {
		return nil, err
	}
	return g, g.build(steps)
}

func (g *aggregation) parseCursor(a *arguments) {
	g.cursorCount, g.cursorIdle = defaultCursorCount, maxCursorIdle
	for {
		switch {
		case a.take("COUNT"):
			g.cursorCount = a.integer(1)
		case a.take("MAXIDLE"):
			g.cursorIdle = min(time.Duration(a.integer(1))*time.Millisecond, maxCursorIdle)
		default:
			return
		}
	}
}

func parseStep(a *arguments, name string) step {
	s := step{name: name}
	switch name {
	case "LOAD":
		if !a.take("*") {
			s.loads = parseOutputs(a)
		}
	case "APPLY":
		s.expression = a.text()
		if s.as = s.expression; a.take("AS") {
			s.as = a.text()
		}
	case "FILTER":
		s.expression = a.text()
	case "LIMIT":
		s.offset, s.count = a.integer(0), a.integer(0)
	case "SORTBY":
		a.nested(func(a *arguments) {
			for a.more() {
				s.properties = append(s.properties, property(a.text()))
				s.descending = append(s.descending, !a.take("ASC") && a.take("DESC"))
			}
		})
		if s.hasMax = a.take("MAX"); s.hasMax {
			s.count = a.integer(0)
		}
	case "GROUPBY":
		for _, word := range a.list() {
			s.properties = append(s.properties, property(word))
		}
		for len(s.reducers) <= maxProperties && a.take("REDUCE") {
			s.reducers = append(s.reducers, parseReducer(a))
		}
	}
	return s
}

func parseReducer(a *arguments) (red reducer) {
	name := "COUNT_DISTINCTISH"
	if red.Function = aggregate.CountDistinct; !a.take(name) {
		red.Function = aggregate.Function(a.choice(reducerNames...))
		name = reducerNames[red.Function]
	}
	a.last = name
	a.nested(func(a *arguments) {
		words := make([]string, len(a.rest))
		for i, word := range a.rest {
			words[i] = property(word)
		}
		red.as = strings.ToLower("__generated_alias" + name + strings.Join(words, ","))
		red.parseArguments(a)
	})
	if a.take("AS") {
		red.as = a.text()
	}
	return red
}

func (red *reducer) parseArguments(a *arguments) {
	if red.Function == aggregate.Count {
		return
	}
	red.property = property(a.text())
	switch {
	case red.Function == aggregate.Quantile:
		if red.Argument = a.float(0, 1); a.more() {
			a.integer(1) // the resolution; quantiles are exact
		}
	case red.Function == aggregate.RandomSample:
		if red.Argument = float64(a.integer(0)); red.Argument > maxSample {
			a.fail(fmt.Errorf("a sample is limited to %d values", maxSample))
		}
	case red.Function == aggregate.FirstValue && a.take("BY"):
		red.by, red.By = property(a.text()), &aggregate.SortKey{}
		red.By.Descending = !a.take("ASC") && a.take("DESC")
	}
}

var errLateLoad = errors.New("LOAD cannot follow GROUPBY")

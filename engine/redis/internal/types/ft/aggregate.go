// FT.AGGREGATE: turning its clauses into the columns and steps of a pipeline.

package ft

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/internal/search/aggregate"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/expr"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/index"
)

// aggregation is a parsed FT.AGGREGATE.
type aggregation struct {
	queryArguments
	entry       *entry
	cursorCount int // 0: no cursor
	cursorIdle  time.Duration
	split       bool  // the coordinator wants this shard's half of the steps
	shardCursor int64 // and will fetch its rows from a cursor with this ID

	steps   []aggregate.Step
	columns []string // of the rows after the steps so far

	// arrays has the columns that hold the first match of a path, from dialect 3 on. If true, a reply shows all matches
	// instead, which are in Row.Extra.
	arrays map[string]bool

	indexed   []indexedInput
	fields    []int                // whose values the hits carry
	stored    map[int]locator      // by column, the inputs that are read from the keys
	inArray   map[int]string       // the names of those whose matches are all loaded
	labelOnly map[int]*index.Field // those of them whose value comes with the hit
	width     int                  // of the rows that enter the pipeline

	loadAll    bool
	grouped    bool
	countsRows bool // without a sort or grouping, the total is the rows of the reply and not the matches
}

// indexedInput is a column whose value comes with a hit.
type indexedInput struct {
	column int
	value  int // a position in Hit.Values, hitKey or hitScore
}

const (
	hitKey = -1 - iota
	hitScore
)

const (
	scoreProperty = "__score"
	defaultSorted = 10 // rows that a SORTBY passes if nothing limits it
)

func (g *aggregation) addColumn(name string) int {
	if column := slices.Index(g.columns, name); column >= 0 {
		return column
	}
	g.columns = append(g.columns, name)
	return len(g.columns) - 1
}

func (g *aggregation) addInput(name string) int {
	column := g.addColumn(name)
	g.width = len(g.columns)
	return column
}

// load adds a column for a property. Its value comes from the index if that has it, unless the exact text is wanted and
// the index has only its normalized form, or the first of several.
func (g *aggregation) load(source, name string, exact bool) int {
	def, at, column := g.entry.def, g.entry.locate(source), g.addInput(name)
	switch field := def.Find(source); {
	case at.key:
		g.indexed = append(g.indexed, indexedInput{column, hitKey})
	case field >= 0 && def.Fields[field].KeepsValue() && (!exact || !def.JSON && (at.numeric || def.Fields[field].Has(index.Unnormalized))):
		g.indexed = append(g.indexed, indexedInput{column, len(g.plan.Distances) + len(g.fields)})
		g.fields = append(g.fields, field)
	default:
		g.stored[column] = at
	}
	if def.JSON && g.options.Dialect >= 3 && !at.key {
		if g.arrays[name] = exact; exact {
			g.inArray[column] = name
		}
	}
	return column
}

// resolve returns the column of a property. As in Redis, SORTBY and GROUPBY load any field of the schema, while
// expressions can use only those that are sortable or loaded.
func (g *aggregation) resolve(name string, anyField bool) (int, error) {
	if column := slices.Index(g.columns, name); column >= 0 {
		return column, nil
	}
	def := g.entry.def
	field := def.Find(name)
	switch {
	case g.grouped:
	case len(g.columns) > maxProperties:
		return 0, errManyProperties
	case g.loadAll && !def.JSON:
		return g.load(name, name, true), nil
	case name == keyProperty, field >= 0 && (anyField || def.Fields[field].Has(index.Sortable)):
		return g.load(name, name, false), nil
	}
	return 0, fmt.Errorf("Property `%.64s` not loaded nor in pipeline", name) //nolint:staticcheck // wire text
}

func (g *aggregation) build(steps []step) error {
	g.stored, g.inArray, g.arrays = map[int]locator{}, map[int]string{}, map[string]bool{}
	for i, name := range g.plan.Distances {
		g.indexed = append(g.indexed, indexedInput{g.addInput(name), i})
	}
	if g.scored {
		g.indexed = append(g.indexed, indexedInput{g.addInput(scoreProperty), hitScore})
	}
	steps = withoutEmptySorts(steps)
	for i := range steps {
		// The two are one step in Redis, where the later of MAX and LIMIT decides, unless LIMIT wants no rows.
		if i+1 < len(steps) && steps[i].name == "LIMIT" && steps[i+1].name == "SORTBY" {
			if steps[i+1].hasMax && steps[i].count > 0 {
				steps[i].count = cmp.Or(steps[i+1].count, defaultSorted)
			}
			steps[i], steps[i+1] = steps[i+1], steps[i]
		}
		if err := g.addStep(&steps[i], steps[i+1:]); err != nil {
			return err
		}
	}
	return nil
}

// withoutEmptySorts reduces each SORTBY without properties to its MAX, unless a LIMIT overrides that.
func withoutEmptySorts(steps []step) []step {
	kept := steps[:0]
	for i, s := range steps {
		switch {
		case s.name != "SORTBY" || len(s.properties) > 0:
			kept = append(kept, s)
		case s.count > 0 && (i+1 == len(steps) || steps[i+1].name != "LIMIT"):
			kept = append(kept, step{name: "LIMIT", count: s.count})
		}
	}
	return kept
}

func (g *aggregation) addStep(s *step, later []step) error {
	switch s.name {
	case "LOAD":
		if g.grouped {
			return errLateLoad
		}
		g.loadAll = g.loadAll || s.loads == nil
		for _, o := range s.loads {
			if name := property(o.name); !slices.Contains(g.columns, name) {
				g.load(property(o.source), name, true)
			}
		}
	case "APPLY", "FILTER":
		return g.addExpression(s)
	case "LIMIT":
		g.steps = append(g.steps, aggregate.Step{Kind: aggregate.Limit, Offset: s.offset, Count: s.count})
	case "SORTBY":
		return g.addSort(s, later)
	case "GROUPBY":
		return g.addGroup(s)
	}
	return nil
}

// use is resolve for a property that a step reads.
func (g *aggregation) use(by *aggregate.Step, name string) (int, error) {
	column, err := g.resolve(name, by.Blocks())
	by.Reads = append(by.Reads, column)
	return column, err
}

func (g *aggregation) addExpression(s *step) (err error) {
	next := aggregate.Step{Kind: aggregate.Filter}
	if next.Expr, err = expr.Parse(s.expression, g.params, func(name string) (int, error) { return g.use(&next, name) }); err != nil {
		return err
	}
	if s.name == "APPLY" {
		next.Kind, next.Column = aggregate.Apply, g.addColumn(s.as)
		delete(g.arrays, s.as)
	} else {
		g.countsRows = true
	}
	g.steps = append(g.steps, next)
	return nil
}

func (g *aggregation) addSort(s *step, later []step) error {
	next := aggregate.Step{Kind: aggregate.Sort}
	for i, name := range s.properties {
		column, err := g.use(&next, name)
		if err != nil {
			return err
		}
		next.Keys = append(next.Keys, aggregate.SortKey{Column: column, Descending: s.descending[i]})
	}
	var limited bool
	next.Count, limited = sortedRows(s.count, later)
	if g.steps = append(g.steps, next); !limited {
		g.steps = append(g.steps, aggregate.Step{Kind: aggregate.Limit, Count: next.Count})
	}
	return nil
}

// sortedRows returns how many rows a SORTBY with a MAX, or 0, has to pass, and whether a later LIMIT has decided that.
func sortedRows(most int, later []step) (n int, limited bool) {
	filtered := false
	for _, s := range later {
		switch {
		case s.name == "LIMIT" && !filtered:
			return s.offset + s.count, true
		case s.name == "LIMIT", s.name == "GROUPBY":
			return cmp.Or(most, math.MaxInt32), false
		}
		filtered = filtered || s.name == "FILTER" || s.name == "SORTBY"
	}
	return cmp.Or(most, defaultSorted), false
}

func (g *aggregation) addGroup(s *step) (err error) {
	next := aggregate.Step{Kind: aggregate.Group}
	find := func(name string) int {
		column, failed := g.use(&next, name)
		err = cmp.Or(err, failed)
		return column
	}
	names := slices.Clone(s.properties)
	for _, name := range s.properties {
		next.By = append(next.By, find(name))
	}
	for _, red := range s.reducers {
		if red.Function != aggregate.Count {
			red.Column = find(red.property)
		}
		if red.By != nil {
			red.By.Column = find(red.by)
		}
		if slices.Contains(names, red.as) {
			return fmt.Errorf("Property `%.64s` specified more than once", red.as) //nolint:staticcheck // wire text
		}
		next.Reducers, names = append(next.Reducers, red.Reducer), append(names, red.as)
	}
	g.labelGroups(&next, s.properties)
	g.steps, g.columns, g.grouped = append(g.steps, next), names, true
	return err
}

// labelGroups finds the properties of a GROUPBY that a reply shows with all matches, and has only those loaded so.
// As in Redis, the first match selects the group, whose first document supplies the others.
func (g *aggregation) labelGroups(group *aggregate.Step, properties []string) {
	var labels []string
	for _, name := range properties {
		if shown, isPath := g.arrays[name]; shown || isPath && g.loadMatches(group, name) {
			labels = append(labels, name)
		}
	}
	if !g.grouped {
		maps.DeleteFunc(g.inArray, func(_ int, name string) bool { return !slices.Contains(labels, name) })
	}
	clear(g.arrays)
	for _, name := range labels {
		g.arrays[name] = true
	}
	group.Labels = labels
}

// loadMatches adds all matches to the column of a field, and reports whether it has.
func (g *aggregation) loadMatches(group *aggregate.Step, name string) bool {
	def, column := g.entry.def, slices.Index(g.columns, name)
	field := def.Find(name)
	if field < 0 {
		return false
	}
	if _, stored := g.stored[column]; !stored {
		if g.labelOnly == nil {
			g.labelOnly = map[int]*index.Field{}
		}
		g.stored[column], g.labelOnly[column], group.Late = g.entry.locate(name), &def.Fields[field], append(group.Late, column)
	}
	g.inArray[column] = name
	return true
}

// blocks reports whether the aggregation sorts or groups.
func (g *aggregation) blocks() bool { return slices.ContainsFunc(g.steps, aggregate.Step.Blocks) }

// FT.AGGREGATE index query [option …] [step …]
func cmdAGGREGATE(r *request) error {
	if r.Internal && len(r.Args) == 5 && string(r.Args[2]) == resumeOption { // a query comes with more options
		return r.resumeShardCursor()
	}
	return r.runQuery(func(e *entry) error {
		g, err := r.parseAggregation(e, r.Args[2:])
		switch {
		case err != nil:
			return err
		case r.Internal:
			return r.answerAggregation(g)
		case g.cursorCount > 0:
			x, err := r.execute(g)
			if err != nil {
				return err
			}
			return r.readCursor(r.newCursor(x), r.replyPage)
		}
		t, err := r.aggregate(g)
		if err == nil {
			r.replyTable(t, 0)
		}
		return err
	})
}

// execute starts an aggregation on all shards. The caller closes it.
func (r *request) execute(g *aggregation) (*execution, error) {
	if r.coordinates() {
		return r.executeOnShards(g)
	}
	return r.executeHere(g, g.steps, g.cursorCount > 0)
}

// aggregate returns the whole result, whose reply it has reserved.
func (r *request) aggregate(g *aggregation) (t table, err error) {
	x, err := r.execute(g)
	if err != nil {
		return t, err
	}
	defer x.feed.close()
	if t, err = x.all(); err != nil {
		return t, err
	}
	if err := r.checkTimeout(t.outcome); err != nil {
		return t, err
	}
	return t, r.reserveTable(t)
}

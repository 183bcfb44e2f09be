// FT.AGGREGATE: building the pipeline, and feeding it the rows of all shards.

package ft

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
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

	pipeline *aggregate.Pipeline
	columns  []string // of the rows at the end of the pipeline so far
	inputs   []input
	fields   []int // whose values the hits carry
	width    int   // of the rows that enter the pipeline
	loadAll  bool
	grouped  bool
	filtered bool
}

// input is a column whose value comes from a hit.
type input struct {
	column int
	hit    func(*index.Hit) expr.Value // nil: it is read from the key
	at     locator
}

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

func (g *aggregation) addInput(name string, in input) int {
	in.column = g.addColumn(name)
	g.inputs, g.width = append(g.inputs, in), len(g.columns)
	return in.column
}

// load adds a column for a property. Unless the exact text is wanted, a sortable field's value comes from the index.
func (g *aggregation) load(source, name string, exact bool) int {
	def, in := g.entry.def, input{at: g.entry.locate(source)}
	field := def.Find(source)
	switch {
	case in.at.key:
		in.hit = func(hit *index.Hit) expr.Value { return expr.Str(hit.Key) }
	case field >= 0 && def.Fields[field].KeepsValue() && (!exact || in.at.numeric && !def.JSON):
		at := len(g.plan.Distances) + len(g.fields)
		in.hit, g.fields = func(hit *index.Hit) expr.Value { return hit.Values[at] }, append(g.fields, field)
	}
	return g.addInput(name, in)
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

func (g *aggregation) build(steps []step, maxBytes int) error {
	g.pipeline = aggregate.New(maxBytes)
	for i, name := range g.plan.Distances {
		g.addInput(name, input{hit: func(hit *index.Hit) expr.Value { return hit.Values[i] }})
	}
	if g.scored {
		g.addInput(scoreProperty, input{hit: func(hit *index.Hit) expr.Value { return expr.Num(hit.Score) }})
	}
	for i := range steps {
		if i+1 < len(steps) && steps[i].name == "LIMIT" && steps[i+1].name == "SORTBY" { // the two are one step in Redis
			steps[i], steps[i+1] = steps[i+1], steps[i]
		}
		if err := g.addStep(&steps[i], steps[i+1:]); err != nil {
			return err
		}
	}
	return nil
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
		e, err := expr.Parse(s.expression, g.params, func(name string) (int, error) { return g.resolve(name, false) })
		if err != nil {
			return err
		}
		if s.name == "APPLY" {
			g.pipeline.Apply(e, g.addColumn(s.as))
		} else {
			g.pipeline.Filter(e)
			g.filtered = true
		}
	case "LIMIT":
		g.pipeline.Limit(s.offset, s.count)
	case "SORTBY":
		keys := make([]aggregate.SortKey, len(s.properties))
		for i, name := range s.properties {
			column, err := g.resolve(name, true)
			if err != nil {
				return err
			}
			keys[i] = aggregate.SortKey{Column: column, Descending: s.descending[i]}
		}
		g.pipeline.Sort(keys, cmp.Or(s.count, sortedRows(later)))
	case "GROUPBY":
		return g.addGroup(s)
	}
	return nil
}

// sortedRows is how many rows a SORTBY without MAX has to pass to the steps after it.
func sortedRows(later []step) int {
	filtered := false
	for _, s := range later {
		switch {
		case s.name == "LIMIT" && !filtered:
			return s.offset + s.count
		case s.name == "LIMIT", s.name == "GROUPBY":
			return math.MaxInt32
		}
		filtered = filtered || s.name == "FILTER" || s.name == "SORTBY"
	}
	return defaultSorted
}

func (g *aggregation) addGroup(s *step) (err error) {
	find := func(name string) int {
		column, failed := g.resolve(name, true)
		err = cmp.Or(err, failed)
		return column
	}
	var columns []int
	var reducers []aggregate.Reducer
	names := slices.Clone(s.properties)
	for _, name := range s.properties {
		columns = append(columns, find(name))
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
		reducers, names = append(reducers, red.Reducer), append(names, red.as)
	}
	g.pipeline.Group(columns, reducers)
	g.columns, g.grouped = names, true
	return err
}

// FT.AGGREGATE index query [option …] [step …]
func cmdAGGREGATE(r *request) error {
	return r.runQuery(func(e *entry) error {
		g, err := r.parseAggregation(e, r.Args[2:])
		if err != nil {
			return err
		}
		if r.Internal {
			part, err := r.collectRows(g)
			if err != nil {
				return err
			}
			return r.answer(part)
		}
		t, err := r.aggregate(g)
		if err != nil {
			return err
		}
		if g.cursorCount > 0 {
			return r.openCursor(g, t)
		}
		r.replyTable(t, 0)
		return nil
	})
}

func (r *request) aggregate(g *aggregation) (t table, err error) {
	g.pipeline.Interrupt = func() error {
		if r.Tx.Outside(func() {}); g.overdue() { // lets in a command that waits for exclusive access
			return errTimeout
		}
		return nil
	}
	if r.coordinates() {
		t.outcome, err = r.pushAllShards(g)
	} else {
		t.outcome, err = r.produceRows(g, func(_ string, row aggregate.Row) error { return g.pipeline.Push(row) })
	}
	if errors.Is(err, errTimeout) {
		t.outcome.TimedOut = true
	} else if err != nil && !errors.Is(err, aggregate.ErrDone) {
		return t, err
	}
	if t.outcome.TimedOut { // the rows so far get as much time again
		g.deadline = time.Now().Add(g.timeout)
	}
	g.pipeline.Interrupt = func() error {
		if g.overdue() {
			return errTimeout
		}
		return nil
	}
	r.outside(func() { t.rows, err = g.pipeline.Finish() })
	if errors.Is(err, errTimeout) {
		t.outcome.TimedOut = true
	} else if err != nil {
		return t, err
	}
	switch t.columns = g.columns; {
	case g.pipeline.Total >= 0:
		t.outcome.Total = g.pipeline.Total
	case g.filtered:
		t.outcome.Total = len(t.rows)
	}
	if t.nameBytes() > r.Server.MaxReply {
		return t, command.ErrReplyTooLong
	}
	return t, r.checkTimeout(t.outcome)
}

// produceRows evaluates the query on this shard, and emits a row for each hit until emit fails.
func (r *request) produceRows(g *aggregation, emit func(key string, row aggregate.Row) error) (o outcome, err error) {
	l := &loader{request: r, entry: g.entry, query: &g.queryArguments}
	if l.run, o, err = r.evaluate(g.entry, &g.queryArguments, g.fields); err != nil {
		return o, err
	}
	defer l.run.Close()
	const batch = 256
	for more := true; more; {
		var hits []index.Hit
		r.outside(func() { hits, err = l.run.Next(batch) })
		if err := o.note(l.run, err); err != nil {
			return o, err
		}
		o.Total += len(hits)
		if err = g.emitRows(l, hits, emit); errors.Is(err, aggregate.ErrDone) {
			var rest int
			r.outside(func() { rest, err = l.run.Count() })
			o.Total += rest
			return o, o.note(l.run, err)
		}
		if more = err == nil && len(hits) == batch && !o.TimedOut; more && g.overdue() {
			return o, errTimeout
		}
	}
	return o, err
}

func (g *aggregation) emitRows(l *loader, hits []index.Hit, emit func(key string, row aggregate.Row) error) (err error) {
	readsKeys := g.loadAll || slices.ContainsFunc(g.inputs, func(in input) bool { return in.hit == nil })
	for i := range hits {
		row, found := aggregate.Row{Values: make([]expr.Value, g.width)}, true
		for _, in := range g.inputs {
			if in.hit != nil {
				row.Values[in.column] = in.hit(&hits[i])
			}
		}
		if readsKeys {
			found, err = l.read(&hits[i], false, func(src *source) error { return g.readInputs(src, &row) })
		}
		if err == nil && found {
			err = emit(hits[i].Key, row)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (g *aggregation) readInputs(src *source, row *aggregate.Row) error {
	size := 0
	for _, in := range g.inputs {
		if in.hit != nil {
			continue
		}
		if size > g.pipeline.MaxBytes {
			return errTooLarge
		}
		row.Values[in.column] = src.value(in.at)
		size += row.Values[in.column].Bytes()
	}
	if g.loadAll && !g.grouped {
		row.Extra = src.everything(g.options.Dialect >= 3)
	}
	return nil
}

// shardRows are the rows of one shard, before any step.
type shardRows struct {
	Outcome outcome
	Keys    []string
	Rows    []aggregate.Row
}

func (r *request) collectRows(g *aggregation) (part shardRows, err error) {
	size := 0
	part.Outcome, err = r.produceRows(g, func(key string, row aggregate.Row) error {
		if size += len(key) + row.Bytes(); size > g.pipeline.MaxBytes {
			return errTooLarge
		}
		part.Keys, part.Rows = append(part.Keys, key), append(part.Rows, row)
		return nil
	})
	if errors.Is(err, errTimeout) {
		part.Outcome.TimedOut, err = true, nil
	}
	return part, err
}

func (r *request) pushAllShards(g *aggregation) (o outcome, err error) {
	parts, err := gather(r, g.entry, "FT.AGGREGATE", r.forwarded(&g.queryArguments), g.deadline,
		func() (shardRows, error) { return r.collectRows(g) })
	if err != nil {
		return o, err
	}
	var rows []aggregate.Row
	seen := map[string]bool{} // a key that is migrating can be on two shards
	for _, part := range parts {
		o.add(part.Outcome)
		for i, key := range part.Keys[:min(len(part.Keys), len(part.Rows))] {
			if !seen[key] {
				seen[key], rows = true, append(rows, part.Rows[i])
			}
		}
	}
	if k := g.plan.Neighbors(); k >= 0 { // the distance is the first column
		slices.SortStableFunc(rows, func(a, b aggregate.Row) int { return expr.Compare(a.At(0), b.At(0)) })
		rows = rows[:min(k, len(rows))]
		o.Total = len(rows)
	}
	if g.timeout > 0 { // the shards may have used up the time
		g.deadline = time.Now().Add(g.timeout)
	}
	for _, row := range rows {
		if err := g.pipeline.Push(row); err != nil {
			return o, err
		}
	}
	return o, nil
}

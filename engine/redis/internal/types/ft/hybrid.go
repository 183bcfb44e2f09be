// FT.HYBRID: a text query and a vector query, whose best results are combined and then aggregated.
//
// Both run as searches of their own, on all shards, so ranks are those of the whole cluster.

package ft

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/aggregate"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/expr"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/index"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/query"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/text"
	"github.com/cachesrv/cachesrv/engine/redis/internal/vector"
)

// The names that the vector query uses for itself.
const (
	hybridVector   = "__hybrid_vector"
	hybridDistance = "__hybrid_distance"
)

// unscoredTagsOption makes the tags of an FT.SEARCH only filter, as they do in the text query of FT.HYBRID. It is sent
// only for a query with tags, because the shards of earlier releases refuse it.
const unscoredTagsOption = "_UNSCOREDTAGS"

// FT.HYBRID index SEARCH query [option …] VSIM @field vector [option …] [COMBINE …] [step …]
func cmdHYBRID(r *request) error {
	return r.runQuery(func(e *entry) error {
		h, err := r.parseHybrid()
		if err != nil {
			return err
		}
		if err := h.check(e.def); err != nil {
			return err
		}
		options := []string{"WITHSCORES", "SCORER", h.scorerName}
		if h.unscoredTags {
			options = append(options, unscoredTagsOption)
		}
		byText, err := r.subquery(e, h, h.text, options...)
		if err != nil {
			return err
		}
		byVector, err := r.subquery(e, h, h.vectorQuery(), "SORTBY", hybridDistance)
		if err != nil {
			return err
		}
		byText.Outcome.add(byVector.Outcome)
		t, err := r.aggregateFused(e, h, h.fuse(byText.List, byVector.List, e.def.Fields[e.def.Find(h.field)].Vector.Metric))
		if err != nil {
			return err
		}
		t.outcome.add(outcome{TimedOut: byText.Outcome.TimedOut, Truncated: byText.Outcome.Truncated, Indexing: byText.Outcome.Indexing})
		if err := r.reserveTable(t); err != nil {
			return err
		}
		r.replyHybrid(h, t)
		return nil
	})
}

// check validates what the searches do not, and resolves the vector.
func (h *hybrid) check(def *index.Definition) error {
	field := def.Find(h.field)
	if field < 0 || def.Fields[field].Type != index.Vector {
		return fmt.Errorf("`%.64s` is not a VECTOR field of the index", h.field)
	}
	if name, named := strings.CutPrefix(h.vector, "$"); named {
		if blob, known := h.params[name]; known {
			h.vector = blob
		} else if _, err := def.Fields[field].ParseVector([]byte(h.vector)); err != nil { // a vector may start with $ too
			return fmt.Errorf("No such parameter `%.64s`", name) //nolint:staticcheck // wire text
		}
	}
	for i, source := range []string{h.text, h.filter} {
		root, err := query.Parse(source, h.options.Dialect, h.params)
		if err != nil {
			return err
		}
		if root != nil && hasVector(root) {
			return errors.New("the text query and the filter of FT.HYBRID cannot have vector clauses")
		}
		if i == 0 && root != nil {
			h.unscoredTags = unscoreTags(root)
		}
	}
	names := slices.DeleteFunc([]string{keyProperty, h.textAs, h.vectorAs, h.combinedAs}, func(name string) bool { return name == "" })
	for i, name := range names {
		if i > 0 && (def.Find(name) >= 0 || slices.Contains(names[:i], name) || name == scoreProperty && name != h.combinedAs) {
			return fmt.Errorf("Property `%.64s` already exists in schema or query", name) //nolint:staticcheck // wire text
		}
	}
	return nil
}

func hasVector(n *query.Node) bool {
	return n.Vector != nil || slices.ContainsFunc(n.Children, hasVector)
}

// unscoreTags gives all tag clauses the weight 0, and reports whether there are any.
func unscoreTags(n *query.Node) (found bool) {
	if n.Kind == query.Tags {
		n.Weight = 0
		return true
	}
	for _, child := range n.Children {
		found = unscoreTags(child) || found
	}
	return found
}

// vectorQuery returns the second query in the syntax of FT.SEARCH.
func (h *hybrid) vectorQuery() string {
	field := []byte{'@'}
	for _, c := range []byte(h.field) {
		if !text.IsWordByte(c) {
			field = append(field, '\\')
		}
		field = append(field, c)
	}
	attributes := strings.Join(append([]string{"$yield_distance_as:" + hybridDistance}, h.attributes...), ";")
	if h.neighbors > 0 {
		return fmt.Sprintf("(%s)=>[KNN %d %s $%s]=>{%s}", h.filter, min(h.neighbors, h.window), field, hybridVector, attributes)
	}
	clause := fmt.Sprintf("%s:[VECTOR_RANGE %s $%s]=>{%s}", field, formatFloat(h.radius), hybridVector, attributes)
	if strings.TrimSpace(h.filter) == "*" {
		return clause
	}
	return fmt.Sprintf("(%s) (%s)", clause, h.filter)
}

// subquery returns the window of a search, with the properties to load.
func (r *request) subquery(e *entry, h *hybrid, source string, options ...string) (matches, error) {
	params, returned := []string{hybridVector, h.vector}, []string{}
	for name, value := range h.params {
		params = append(params, name, value)
	}
	timeout := h.timeout
	if timeout > 0 {
		timeout = max(timeout-time.Since(h.start), time.Millisecond)
	}
	words := slices.Concat([]string{source, "LIMIT", "0", strconv.Itoa(h.window), "DIALECT", strconv.Itoa(h.options.Dialect),
		"TIMEOUT", strconv.FormatInt(timeout.Milliseconds(), 10)}, options, appendList(nil, "PARAMS", params))
	for _, o := range h.loads {
		if o.source != scoreProperty {
			returned = append(returned, o.source, "AS", o.name)
		}
	}
	if !h.loadAll {
		words = appendList(words, "RETURN", returned)
	}
	s, err := r.parseSearch(e, command.Words(words...))
	if err != nil {
		return matches{}, err
	}
	return r.search(e, s)
}

// fused is a document that one of the queries has found, or both.
type fused struct {
	*match
	combined         float64
	byText, byVector expr.Value // its scores
}

// similarity turns a distance into a score that is higher for nearer vectors. For unit vectors it is from 0 to 1.
func similarity(distance float64, metric vector.Metric) float64 {
	if metric == vector.L2 {
		return 1 / (1 + distance)
	}
	return 1 - distance/2
}

// fuse combines two rankings, and returns the best documents first.
func (h *hybrid) fuse(byText, byVector []match, metric vector.Metric) (list []*fused) {
	byKey := map[string]*fused{}
	add := func(m *match, rank int, weighted float64) *fused {
		f := byKey[m.Key]
		if f == nil {
			f = &fused{match: m}
			byKey[m.Key], list = f, append(list, f)
		}
		if h.linear {
			f.combined += weighted
		} else {
			f.combined += 1 / (h.constant + float64(rank+1))
		}
		return f
	}
	for i := range byText {
		add(&byText[i], i, h.alpha*byText[i].Score).byText = expr.Num(byText[i].Score)
	}
	for i := range byVector {
		score := similarity(byVector[i].SortKey.Num, metric)
		add(&byVector[i], i, h.beta*score).byVector = expr.Num(score)
	}
	slices.SortFunc(list, func(a, b *fused) int {
		return cmp.Or(cmp.Compare(b.combined, a.combined), cmp.Compare(a.Seq, b.Seq), strings.Compare(a.Key, b.Key))
	})
	return list
}

// fusedRows is the aggregate.Source of the combined documents, which have all their properties.
type fusedRows struct {
	g       *aggregation
	h       *hybrid
	list    []*fused
	columns map[string]int
	numeric map[string]bool
	row     aggregate.Row
}

// newFusedRows sets the input columns of an aggregation.
func newFusedRows(g *aggregation, h *hybrid, list []*fused) *fusedRows {
	s := &fusedRows{g: g, h: h, list: list, columns: map[string]int{}, numeric: map[string]bool{}}
	add := func(name, source string) {
		if _, known := s.columns[name]; !known && name != "" && name != hybridDistance {
			s.columns[name], s.numeric[name] = g.addInput(name), g.entry.locate(source).numeric
		}
	}
	add(keyProperty, keyProperty)
	add(scoreProperty, scoreProperty)
	for _, o := range h.loads {
		add(o.name, o.source)
	}
	for _, name := range []string{h.textAs, h.vectorAs, h.combinedAs} {
		add(name, keyProperty)
	}
	if h.loadAll {
		for i := range g.entry.def.Fields {
			add(g.entry.def.Fields[i].Identifier, g.entry.def.Fields[i].Name)
		}
	}
	return s
}

// Next implements aggregate.Source.
func (s *fusedRows) Next() (*aggregate.Row, error) {
	if len(s.list) == 0 {
		return nil, nil
	}
	f := s.list[0]
	s.list, s.row = s.list[1:], aggregate.Row{Values: make([]expr.Value, s.g.width), ID: s.row.ID + 1, Key: f.Key}
	for i, name := range f.Names {
		if _, known := s.columns[name]; known {
			s.set(name, f.Values[i])
		} else if name != hybridDistance {
			s.row.Extra = append(s.row.Extra, name, f.Values[i].Text())
		}
	}
	for _, o := range s.h.loads {
		if o.source == scoreProperty {
			s.set(o.name, expr.Num(f.combined))
		}
	}
	s.set(keyProperty, expr.Str(f.Key))
	s.set(scoreProperty, expr.Num(f.combined))
	s.set(s.h.combinedAs, expr.Num(f.combined))
	s.set(s.h.textAs, f.byText)
	s.set(s.h.vectorAs, f.byVector)
	return &s.row, nil
}

func (s *fusedRows) set(name string, v expr.Value) {
	if s.numeric[name] && v.Kind == expr.String {
		if n, ok := parseNumber([]byte(v.Str)); ok {
			v = expr.Num(n)
		}
	}
	if column, known := s.columns[name]; known {
		s.row.Values[column] = v
	}
}

// Deferred implements aggregate.Source.
func (*fusedRows) Deferred() []int { return nil }

// Load implements aggregate.Source.
func (*fusedRows) Load(*aggregate.Row, []int) (bool, error) { return true, nil }

// page separates the LIMIT that selects the reply from the steps, so that the rows before it can be counted.
func (h *hybrid) page() (steps []step, offset, count int) {
	if count = defaultSorted; h.unsorted {
		count = math.MaxInt32
	}
	for i, s := range h.steps {
		switch {
		case s.name == "SORTBY":
			s.count = cmp.Or(s.count, math.MaxInt32)
		case s.name == "LIMIT" && !slices.ContainsFunc(h.steps[i:], func(s step) bool { return s.name == "GROUPBY" || s.name == "FILTER" }):
			offset, count = s.offset, s.count
			continue
		}
		steps = append(steps, s)
	}
	return steps, offset, count
}

// aggregateFused runs the steps on the combined documents.
func (r *request) aggregateFused(e *entry, h *hybrid, list []*fused) (t table, err error) {
	g := &aggregation{queryArguments: h.queryArguments, entry: e, grouped: true} // as after GROUPBY, a step loads nothing
	g.plan = &index.Plan{}
	source := newFusedRows(g, h, list)
	steps, offset, count := h.page()
	if err := g.build(steps); err != nil {
		return t, err
	}
	g.renewDeadline()
	rows, err := aggregate.New(&execution{request: r, g: g}, source, g.steps, r.Server.MaxReply).Read(math.MaxInt)
	t = table{aggregation: g, outcome: outcome{Total: len(rows)}, rows: rows[min(offset, len(rows)):]}
	t.rows = t.rows[:min(count, len(t.rows))]
	return t, err
}

// hides reports whether the reply leaves out a column that steps can use: with LOAD, the key and the combined score,
// and the latter also if it has another name.
func (h *hybrid) hides(name string) bool {
	loads := h.loadAll || len(h.loads) > 0
	return (name == keyProperty && loads || name == scoreProperty && name != h.combinedAs && (loads || h.combinedAs != "")) &&
		!slices.ContainsFunc(h.loads, func(o output) bool { return o.name == name }) &&
		!slices.ContainsFunc(h.steps, func(s step) bool { return s.name == "GROUPBY" })
}

// replyHybrid has the same structure in both protocols.
func (r *request) replyHybrid(h *hybrid, t table) {
	r.Mapping(4)
	r.Status("total_results")
	r.Integer(int64(t.outcome.Total))
	r.Status("results")
	r.Array(len(t.rows))
	for i := range t.rows {
		row := &t.rows[i]
		var shown []int
		for column, name := range t.columns {
			if row.At(column).Kind != expr.Absent && !h.hides(name) {
				shown = append(shown, column)
			}
		}
		var extra []string
		for pair := range slices.Chunk(row.Extra, 2) {
			if !slices.Contains(t.columns, pair[0]) {
				extra = append(extra, pair...)
			}
		}
		r.Mapping(len(shown) + len(extra)/2)
		for _, column := range shown {
			r.BulkString(t.columns[column])
			r.replyValue(row.At(column))
		}
		for _, s := range extra {
			r.BulkString(s)
		}
	}
	r.Status("warnings")
	r.Statuses(t.outcome.warnings())
	r.Status("execution_time")
	r.Double(milliseconds(time.Since(h.start)))
}

// The replies of FT.SEARCH and FT.AGGREGATE.

package ft

import (
	"slices"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/aggregate"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/expr"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/index"
)

// replyResults writes the frame of a query's reply around n results. In RESP2 each takes width elements. In RESP3, the
// caller appends extra entries to the map.
func (r *request) replyResults(o outcome, n, width, extra int, result func(i int)) {
	if !r.V3 {
		r.Array(1 + n*width)
		r.Integer(int64(o.Total))
		for i := range n {
			result(i)
		}
		return
	}
	r.Mapping(5 + extra)
	r.Status("attributes")
	r.Array(0)
	r.Status("format")
	r.Status("STRING")
	r.Status("results")
	r.Array(n)
	for i := range n {
		result(i)
	}
	r.Status("total_results")
	r.Integer(int64(o.Total))
	r.Status("warning")
	r.Statuses(o.warnings())
}

// label names the next part of a result, in RESP3 only.
func (r *request) label(name string) {
	if r.V3 {
		r.Status(name)
	}
}

// endResult writes the last entry of a result's map.
func (r *request) endResult() {
	if r.V3 {
		r.Status("values")
		r.Array(0)
	}
}

func (r *request) replyValue(v expr.Value) {
	switch v.Kind {
	case expr.Absent, expr.Null:
		r.Null()
	case expr.List:
		r.Array(len(v.List))
		for _, element := range v.List {
			r.replyValue(element)
		}
	default:
		r.BulkString(v.Text())
	}
}

func (r *request) replyMatches(s *search, found matches, extra int) {
	width := 1 + command.FlagOf(s.scored) + command.FlagOf(s.payloads) + command.FlagOf(s.sortKeys) + command.FlagOf(!s.noContent)
	r.replyResults(found.Outcome, len(found.List), width, extra, func(i int) {
		m := &found.List[i]
		if r.V3 {
			r.Mapping(width + 1)
		}
		r.label("id")
		r.BulkString(m.Key)
		if s.scored {
			r.label("score")
			r.replyScore(m)
		}
		if s.payloads {
			if r.label("payload"); m.Payload != nil {
				r.BulkString(*m.Payload)
			} else {
				r.Null()
			}
		}
		if s.sortKeys {
			r.label("sortkey")
			r.replySortKey(m.SortKey)
		}
		if !s.noContent {
			r.label("extra_attributes")
			r.Mapping(len(m.Names))
			for j, name := range m.Names {
				r.BulkString(name)
				r.replyValue(m.Values[j])
			}
		}
		r.endResult()
	})
}

func (r *request) replyScore(m *match) {
	if m.Explanation == nil {
		r.Double(m.Score)
		return
	}
	r.Array(2)
	r.Double(m.Score)
	r.replyExplanation(m.Explanation)
}

func (r *request) replyExplanation(e *index.Explanation) {
	if len(e.Parts) == 0 {
		r.Status(e.Text)
		return
	}
	r.Array(2)
	r.Status(e.Text)
	r.Array(len(e.Parts))
	for i := range e.Parts {
		r.replyExplanation(&e.Parts[i])
	}
}

func (r *request) replySortKey(v expr.Value) {
	switch v.Kind {
	case expr.Number:
		r.BulkString("#" + formatFloat(v.Num))
	case expr.String:
		r.BulkString("$" + v.Str)
	default:
		r.Null()
	}
}

// table is the output of an aggregation, or one page of it.
type table struct {
	*aggregation
	outcome outcome
	rows    []aggregate.Row
}

// cell returns what a reply shows of a column.
func (t table) cell(row *aggregate.Row, column int) expr.Value {
	if name := t.columns[column]; len(row.Extra) > 0 && t.arrays[name] {
		for pair := range slices.Chunk(row.Extra, 2) {
			if pair[0] == name {
				return expr.Str(pair[1])
			}
		}
	}
	return row.At(column)
}

// reserveTable checks and reserves the length of a reply, which repeats the names of the columns in each row.
func (r *request) reserveTable(t table) error {
	names, rest := 0, 0
	for i := range t.rows {
		row := &t.rows[i]
		for column, name := range t.columns[:min(len(t.columns), len(row.Values))] {
			if row.Values[column].Kind != expr.Absent {
				names += len(name)
			}
		}
		rest += row.Bytes()
	}
	if names > r.Server.MaxReply {
		return command.ErrReplyTooLong
	}
	return r.ReserveReply(int64(names + rest))
}

func (r *request) replyTable(t table, extra int) {
	var names []string
	var values []expr.Value
	r.replyResults(t.outcome, len(t.rows), 1, extra, func(i int) {
		row := &t.rows[i]
		if r.V3 {
			r.Mapping(2)
		}
		r.label("extra_attributes")
		names, values = slices.Grow(names[:0], len(t.columns)), slices.Grow(values[:0], len(t.columns))
		for column, name := range t.columns {
			if v := t.cell(row, column); v.Kind != expr.Absent {
				names, values = append(names, name), append(values, v)
			}
		}
		computed := names
		for pair := range slices.Chunk(row.Extra, 2) {
			if !slices.Contains(computed, pair[0]) {
				names, values = append(names, pair[0]), append(values, expr.Str(pair[1]))
			}
		}
		r.Mapping(len(names))
		for j, name := range names {
			r.BulkString(name)
			r.replyValue(values[j])
		}
		r.endResult()
	})
}

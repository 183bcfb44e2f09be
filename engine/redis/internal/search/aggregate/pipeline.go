// The pipeline and its steps, except for grouping.

// Package aggregate filters, transforms, groups and sorts rows of values. It knows neither indexes nor commands.
//
// Rows are pushed through a Pipeline one by one. Only sorting, grouping and the output keep rows, and they share one
// memory limit.
package aggregate

import (
	"errors"
	"fmt"
	"slices"

	"github.com/cachesrv/cachesrv/engine/redis/internal/search/expr"
)

// Row is one record. A step may modify and keep the row that it is given.
type Row struct {
	Values []expr.Value // by column; may be shorter than the number of columns
	Extra  []string     // names and values of properties that have no column
}

// At returns the value of a column.
func (r Row) At(column int) expr.Value {
	if column < len(r.Values) {
		return r.Values[column]
	}
	return expr.Value{}
}

// Bytes estimates the row's memory.
func (r Row) Bytes() int {
	n := 48
	for _, v := range r.Values {
		n += v.Bytes()
	}
	for _, s := range r.Extra {
		n += 16 + len(s)
	}
	return n
}

// ErrDone is returned by Push once further rows cannot change the output.
var ErrDone = errors.New("the pipeline needs no more rows")

// step is one stage. It passes rows on to next, either at once or in flush.
type step struct {
	push  func(row Row, next func(Row) error) error
	flush func(next func(Row) error) error
}

// Pipeline is a list of steps for one run.
type Pipeline struct {
	MaxBytes  int          // of the rows and groups that are kept
	Interrupt func() error // is called regularly; its error ends the run

	// Total is the number of rows that reached the last sort or left the last grouping, or -1 without such a step.
	Total int

	steps []step
	heads []func(Row) error // heads[i] feeds step i; the last one feeds out
	out   []Row
	bytes int
	ticks int
}

// New returns an empty pipeline.
func New(maxBytes int) *Pipeline { return &Pipeline{MaxBytes: maxBytes, Total: -1} }

// Len is the number of steps.
func (p *Pipeline) Len() int { return len(p.steps) }

func (p *Pipeline) charge(n int) error {
	if p.bytes += n; p.bytes > p.MaxBytes {
		return fmt.Errorf("the aggregation needs more than %d bytes of memory", p.MaxBytes)
	}
	return nil
}

func (p *Pipeline) link() {
	if p.heads != nil {
		return
	}
	p.heads = make([]func(Row) error, len(p.steps)+1)
	p.heads[len(p.steps)] = func(row Row) error {
		p.out = append(p.out, row)
		return p.charge(row.Bytes())
	}
	for i, s := range p.steps {
		p.heads[i] = func(row Row) error {
			if p.ticks++; p.ticks%64 == 0 && p.Interrupt != nil {
				if err := p.Interrupt(); err != nil {
					return err
				}
			}
			return s.push(row, p.heads[i+1])
		}
	}
}

// Push feeds one row. No step may be added afterwards.
func (p *Pipeline) Push(row Row) error {
	p.link()
	return p.heads[0](row)
}

// Finish ends the input and returns the output. With an error, it returns the rows that were complete by then.
func (p *Pipeline) Finish() ([]Row, error) {
	p.link()
	for i, s := range p.steps {
		if s.flush == nil {
			continue
		}
		if err := s.flush(p.heads[i+1]); err != nil && !errors.Is(err, ErrDone) {
			return p.out, err
		}
	}
	return p.out, nil
}

// Apply adds a step that stores the value of e in a column.
func (p *Pipeline) Apply(e *expr.Expr, column int) {
	p.steps = append(p.steps, step{push: func(row Row, next func(Row) error) error {
		v, err := e.Eval(row.Values)
		if err != nil {
			return err
		}
		if missing := column + 1 - len(row.Values); missing > 0 {
			row.Values = append(row.Values, make([]expr.Value, missing)...)
		}
		v.Kind = max(v.Kind, expr.Null)
		row.Values[column] = v
		if v.Bytes() > 4096 && row.Bytes() > p.MaxBytes { // many steps could each add a large string
			return p.charge(row.Bytes())
		}
		return next(row)
	}})
}

// Filter adds a step that drops the rows for which e is false.
func (p *Pipeline) Filter(e *expr.Expr) {
	p.steps = append(p.steps, step{push: func(row Row, next func(Row) error) error {
		v, err := e.Eval(row.Values)
		if err != nil || !v.True() {
			return err
		}
		return next(row)
	}})
}

// Limit adds a step that skips offset rows and passes count.
func (p *Pipeline) Limit(offset, count int) {
	seen := 0
	p.steps = append(p.steps, step{push: func(row Row, next func(Row) error) error {
		switch seen++; {
		case seen <= offset:
			return nil
		case seen-offset > count:
			return ErrDone
		}
		return next(row)
	}})
}

// SortKey is one criterion of a sort.
type SortKey struct {
	Column     int
	Descending bool
}

// Sort adds a stable sort that passes at most keep rows.
func (p *Pipeline) Sort(keys []SortKey, keep int) {
	var rows []Row
	seen := 0
	trim := func() {
		slices.SortStableFunc(rows, func(a, b Row) int {
			for _, k := range keys {
				if order := expr.Order(a.At(k.Column), b.At(k.Column), k.Descending); order != 0 {
					return order
				}
			}
			return 0
		})
		for len(rows) > keep {
			p.bytes -= rows[len(rows)-1].Bytes()
			rows = rows[:len(rows)-1]
		}
	}
	push := func(row Row, _ func(Row) error) error {
		if seen++; len(rows)/2 > keep {
			trim()
		}
		rows = append(rows, row)
		return p.charge(row.Bytes())
	}
	flush := func(next func(Row) error) error {
		trim()
		p.Total = seen
		for _, row := range rows {
			p.bytes -= row.Bytes()
			if err := next(row); err != nil {
				return err
			}
		}
		return nil
	}
	p.steps = append(p.steps, step{push, flush})
}

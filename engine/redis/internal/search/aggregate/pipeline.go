// Pipeline: one run of a list of steps, and the memory that it holds.

// Package aggregate filters, transforms, groups and sorts rows of values. It knows neither indexes nor commands.
//
// Each stage of a Pipeline pulls rows from the one before it, so a run does only the work that its output needs. Only
// sorting, grouping and the output keep rows. An error of the Host or the Source loses no row: the run can go on later,
// which is how a cursor works.
package aggregate

import (
	"fmt"
	"slices"

	"github.com/cachesrv/cachesrv/engine/redis/internal/search/expr"
)

// Row is one record.
type Row struct {
	Values []expr.Value // by column; may be shorter than the number of columns
	Extra  []string     // names and values of properties that have no column
	ID     uint64       // of its document, which breaks ties in a sort; 0 for a group
	Key    string       `codec:"-"` // of its document
}

// At returns the value of a column.
func (r *Row) At(column int) expr.Value { return *r.at(column) }

// absent is never modified.
var absent expr.Value

// at is At without the copy, which is most of the cost of grouping or comparing a row.
func (r *Row) at(column int) *expr.Value {
	if column < len(r.Values) {
		return &r.Values[column]
	}
	return &absent
}

// Bytes estimates the row's memory.
func (r *Row) Bytes() int {
	n := 96 + len(r.Key) + bytesOf(r.Values)
	for _, s := range r.Extra {
		n += 16 + len(s)
	}
	return n
}

func bytesOf(values []expr.Value) (n int) {
	for i := range values {
		n += values[i].Bytes()
	}
	return n
}

// set makes r a copy of another row.
func (r *Row) set(other *Row) {
	r.Values, r.Extra = append(r.Values[:0], other.Values...), append(r.Extra[:0], other.Extra...)
	r.ID, r.Key = other.ID, other.Key
}

// Everything is the deferred column that stands for a row's Extra.
const Everything = -1

// Source supplies the rows of a pipeline.
type Source interface {
	// Next returns nil after the last row. The pipeline may modify a row until the next call.
	Next() (*Row, error)
	// Deferred returns the columns that Next leaves empty because they are costly.
	Deferred() []int
	// Load fills some of those, and reports whether the row still exists.
	Load(row *Row, columns []int) (found bool, err error)
}

// Host is the request in which a pipeline runs.
type Host interface {
	// Reserve announces more working memory.
	Reserve(bytes int64) error
	// Pause is called regularly. Its error interrupts the run.
	Pause() error
	// Outside runs work that takes long without a Pause.
	Outside(work func())
}

// stage returns its next row, which the caller may modify until the next call, or nil at the end.
type stage func() (*Row, error)

// Pipeline is for one goroutine at a time.
type Pipeline struct {
	// Total is the number of rows that reached the last sort or left the last grouping, or -1 until one has ended.
	Total int
	// Omitted counts the rows that the source has left out because a sort, as the first step, would not pass them.
	Omitted int

	host     Host
	last     stage
	out      []Row
	spare    []expr.Value // for the next rows of out
	ended    bool
	ticks    int
	maxBytes int
	held     int // bytes of the rows and groups that are kept
	peak     int // of held, with the row on its way
	reserved int
}

// unreserved is the memory that a run may use without telling its host.
const unreserved = 8 << 10

// New returns a pipeline that keeps at most maxBytes.
func New(host Host, source Source, steps []Step, maxBytes int) *Pipeline {
	p := &Pipeline{Total: -1, host: host, maxBytes: maxBytes, reserved: unreserved}
	p.link(source, steps)
	return p
}

// Read returns the output that has not been discarded. Without an error, that is at least n rows, or all of the rest.
func (p *Pipeline) Read(n int) ([]Row, error) {
	for len(p.out) < n && !p.ended {
		row, err := p.last()
		if err != nil {
			return p.out, err
		}
		if p.ended = row == nil; !p.ended {
			p.emit(row)
		}
	}
	return p.out, p.Fit(0)
}

// emit copies a row to the output. The values of several rows share an allocation.
func (p *Pipeline) emit(row *Row) {
	const together = 10
	width := len(row.Values)
	if len(p.spare) < width {
		p.spare, p.out = make([]expr.Value, together*width), slices.Grow(p.out, together)
	}
	p.out, p.spare = append(p.out, Row{Values: p.spare[:0:width]}), p.spare[width:]
	p.out[len(p.out)-1].set(row)
	p.Hold(row.Bytes())
}

// Discard removes the first n rows of the output, and reports whether more may follow.
func (p *Pipeline) Discard(n int) (more bool) {
	for i := range n {
		p.held -= p.out[i].Bytes()
	}
	rest := make([]Row, len(p.out)-n) // copies, which keep none of the discarded values alive
	for i := range rest {
		rest[i].set(&p.out[n+i])
	}
	p.out, p.spare = rest, nil
	return len(p.out) > 0 || !p.ended
}

// Held returns the bytes that the pipeline keeps.
func (p *Pipeline) Held() int { return p.held }

// Hold counts n more bytes as kept, or fewer if it is negative. They are reserved before the next row.
func (p *Pipeline) Hold(n int) {
	p.held += n
	p.peak = max(p.peak, p.held)
}

// Resume prepares for another request of the host. What is kept already has been accounted for elsewhere.
func (p *Pipeline) Resume() { p.peak, p.reserved = p.held, min(p.held+unreserved, p.maxBytes) }

// Fit reserves what is kept, and n bytes beside it.
func (p *Pipeline) Fit(n int) error {
	if p.peak = max(p.peak, p.held+n); p.peak > p.maxBytes {
		return fmt.Errorf("the aggregation needs more than %d bytes of memory", p.maxBytes)
	}
	if p.peak <= p.reserved {
		return nil
	}
	wanted := min(p.peak+p.peak/16, p.maxBytes)
	if err := p.host.Reserve(int64(wanted - p.reserved)); err != nil {
		return err
	}
	p.reserved = wanted
	return nil
}

// check follows each unit of work, at a point from which the run can go on after an error.
func (p *Pipeline) check() error {
	if p.ticks++; p.ticks%64 != 0 && p.peak <= p.reserved {
		return nil
	}
	return p.pause()
}

func (p *Pipeline) pause() error {
	if err := p.Fit(0); err != nil {
		return err
	}
	return p.host.Pause()
}

// checked puts a check behind a stage.
func (p *Pipeline) checked(from stage) stage {
	var delayed *Row
	return func() (row *Row, err error) {
		if delayed != nil {
			row, delayed = delayed, nil
		} else if row, err = from(); row == nil {
			return nil, err
		}
		if err := p.check(); err != nil {
			delayed = row
			return nil, err
		}
		return row, nil
	}
}

// link builds the stages. It loads each deferred column as late as it can, and never if no step or output uses it.
func (p *Pipeline) link(source Source, steps []Step) {
	p.last = p.checked(source.Next)
	add := func(s stage) { p.last = p.checked(s) }
	deferred := map[int]bool{}
	for _, column := range source.Deferred() {
		deferred[column] = true
	}
	loadFor := func(rest []Step) {
		if columns := takeNeeded(deferred, rest); len(columns) > 0 {
			add(load(p.last, source, columns))
		}
	}
	for i, s := range steps {
		s.Late = slices.DeleteFunc(slices.Clone(s.Late), func(column int) bool { return !deferred[column] })
		for _, column := range s.Late {
			delete(deferred, column)
		}
		if slices.ContainsFunc(s.Reads, func(column int) bool { return deferred[column] }) {
			loadFor(steps[i:])
		}
		switch s.Kind {
		case Apply:
			add(p.apply(p.last, s.Expr, s.Column))
			delete(deferred, s.Column)
		case Filter:
			add(filter(p.last, s.Expr))
		case Sort:
			add(p.sort(p.last, s.Keys, s.Count+min(len(deferred), 1)*SpareRows))
		case Group:
			add(p.group(p.last, source, &s))
			clear(deferred)
		case Limit:
			if s.Offset > 0 {
				add(skip(p.last, s.Offset))
			}
			loadFor(steps[i:]) // so that a row which has gone away does not shorten the page
			add(take(p.last, s.Count))
		}
	}
	loadFor(nil)
}

// takeNeeded removes and returns the deferred columns that are needed before rows are next sorted or grouped.
func takeNeeded(deferred map[int]bool, rest []Step) (columns []int) {
	if end := slices.IndexFunc(rest, Step.Blocks); end >= 0 {
		for _, s := range rest[:end+1] {
			for _, column := range s.Reads {
				if deferred[column] {
					columns = append(columns, column)
					delete(deferred, column)
				}
			}
		}
		return columns
	}
	for column := range deferred {
		columns = append(columns, column)
	}
	clear(deferred)
	return columns
}

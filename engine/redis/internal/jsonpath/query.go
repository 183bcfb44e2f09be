// Query: evaluation of a path against a document.

package jsonpath

import (
	"errors"

	"github.com/cachesrv/cachesrv/engine/redis/internal/jsondoc"
)

// ErrTooExpensive is returned for a path that exceeds the work limit, such as $..*..*..* on a deep document.
var ErrTooExpensive = errors.New("path is too expensive to evaluate on this document")

// The work limit is baseWork plus workPerValue for each value in the document. Applying a selector or testing a filter
// term costs 1. A match costs more, because it takes memory.
const (
	baseWork     = 1 << 22
	workPerValue = 64
	matchWork    = 8
)

// Work on strings has a limit of its own, in steps: baseSteps plus stepsPerByte for each byte of the document. A regular
// expression takes a step for each byte and instruction, and comparing or hashing one for every bytesPerStep.
const (
	baseSteps    = 1 << 25
	stepsPerByte = 128
	bytesPerStep = 32
)

// Query evaluates paths. It reuses its buffers, so its results are valid until its next use.
type Query struct {
	top      jsondoc.Value
	work     int64 // what remains of the limit
	steps    int64 // what remains of the limit for strings
	extended bool  // the limits include the document's share, which is computed only if necessary
	exceeded bool
	disputed bool
	missed   bool

	// values holds the matches. While a filter is tested, the values of its operands follow them.
	values []jsondoc.Value

	locating  bool
	current   jsondoc.Location // of the value that is being visited
	positions []uint32         // backs the locations of all matches
	locations []jsondoc.Location
}

// Select returns the values that a path matches, in order. A union can match a value more than once.
func (q *Query) Select(p *Path, top jsondoc.Value) ([]jsondoc.Value, error) {
	q.locating = false
	return q.run(p, top)
}

// Locate is Select that also returns the location of each match.
func (q *Query) Locate(p *Path, top jsondoc.Value) ([]jsondoc.Value, []jsondoc.Location, error) {
	q.locating, q.positions, q.locations = true, q.positions[:0], q.locations[:0]
	values, err := q.run(p, top)
	return values, q.locations, err
}

// Disputed reports whether the last evaluation met a case in which Valkey's dialect selects other values: an index
// before the start, a filter on something other than an array or after a wildcard, or != between unlike operands.
func (q *Query) Disputed() bool { return q.disputed }

// MissedMember reports whether the last evaluation reached an object that lacks the name at the end of the path.
func (q *Query) MissedMember() bool { return q.missed }

// Release drops buffers that are too large to keep.
func (q *Query) Release() {
	if cap(q.values) > 1024 || cap(q.positions) > 8192 {
		*q = Query{}
	}
}

func (q *Query) run(p *Path, top jsondoc.Value) ([]jsondoc.Value, error) {
	q.top, q.work, q.steps, q.extended, q.exceeded = top, baseWork, baseSteps, false, false
	q.values, q.current, q.disputed, q.missed = q.values[:0], q.current[:0], false, false
	if q.visit(p.steps, top); q.exceeded {
		return nil, ErrTooExpensive
	}
	return q.values, nil
}

// spend reports whether evaluation may continue after n units of work.
func (q *Query) spend(n int) bool {
	q.work -= int64(n)
	return q.work >= 0 && !q.exceeded || q.extend()
}

// spendSteps is spend for work on strings.
func (q *Query) spendSteps(n int64) bool {
	q.steps -= n
	return q.steps >= 0 && !q.exceeded || q.extend()
}

func (q *Query) extend() bool {
	if !q.extended {
		q.work, q.extended = q.work+workPerValue*int64(q.top.Count()), true
		q.steps += stepsPerByte * q.top.Bytes()
	}
	q.exceeded = q.exceeded || q.work < 0 || q.steps < 0
	return !q.exceeded
}

// visit applies the remaining steps to v. Each recursion descends one level, so the document's depth bounds it.
func (q *Query) visit(steps []step, v jsondoc.Value) {
	if len(steps) == 0 {
		q.match(v)
		return
	}
	if steps[0].kind == selectFilter && v.Kind() != jsondoc.Array {
		q.disputed = true
	}
	if !v.IsContainer() {
		return
	}
	rest := steps[1+steps[0].union:]
	for i := range 1 + steps[0].union {
		if !q.spend(1) || !q.spendSteps(int64(len(steps[i].name)/bytesPerStep)) {
			return
		}
		q.apply(&steps[i], rest, v)
	}
	if steps[0].descend {
		for it := v.Iter(); it.Next() && q.spend(1); {
			q.enter(steps, it.Value(), it.Pos())
		}
	}
}

func (q *Query) match(v jsondoc.Value) {
	if !q.spend(matchWork) {
		return
	}
	q.values = append(q.values, v)
	if q.locating {
		start := len(q.positions)
		q.positions = append(q.positions, q.current...)
		q.locations = append(q.locations, q.positions[start:len(q.positions):len(q.positions)])
	}
}

// enter visits the entry at a position of the current container.
func (q *Query) enter(steps []step, entry jsondoc.Value, pos int) {
	q.current = append(q.current, uint32(pos))
	q.visit(steps, entry)
	q.current = q.current[:len(q.current)-1]
}

// apply visits the entries of a container that a selector selects.
func (q *Query) apply(s *step, rest []step, v jsondoc.Value) {
	switch {
	case s.kind == selectName && v.Kind() == jsondoc.Object:
		if member, pos := v.Member(s.name); member.Ok() {
			q.enter(rest, member, pos)
		} else if q.locating && len(rest) == 0 && !s.descend {
			q.missed = true
		}
	case s.kind == selectIndex && v.Kind() == jsondoc.Array:
		i := int(s.start)
		if i < 0 {
			i += v.Len()
		}
		if i < 0 {
			i, q.disputed = 0, true // as in Redis, an index before the start selects the first element
		}
		if element := v.Index(i); element.Ok() {
			q.enter(rest, element, i)
		}
	case s.kind == selectSlice && v.Kind() == jsondoc.Array && s.every != 0:
		q.slice(s, rest, v)
	case s.kind == selectAll || s.kind == selectFilter:
		if len(rest) > 0 && rest[0].kind == selectFilter {
			q.disputed = true
		}
		for it := v.Iter(); it.Next() && q.spend(1); {
			if s.kind == selectAll || q.test(s.filter, it.Value()) {
				q.enter(rest, it.Value(), it.Pos())
			}
		}
	}
}

func (q *Query) slice(s *step, rest []step, v jsondoc.Value) {
	n := int64(v.Len())
	low, high := int64(0), n
	start, end := low, high
	if s.every < 0 {
		low, high = -1, n-1
		start, end = high, low
	}
	bound := func(i int64) int64 {
		if i < 0 {
			i += n
		}
		return min(max(i, low), high)
	}
	if s.hasStart {
		start = bound(s.start)
	}
	if s.hasEnd {
		end = bound(s.end)
	}
	if s.every < 0 {
		for i := start; i > end && q.spend(1); i += s.every {
			q.enter(rest, v.Index(int(i)), int(i))
		}
		return
	}
	for i, it := start, v.Iter(); i < end && q.spend(1); i += s.every {
		it.SkipTo(int(i))
		it.Next()
		q.enter(rest, it.Value(), int(i))
	}
}

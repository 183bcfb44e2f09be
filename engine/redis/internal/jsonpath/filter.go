// Filter expressions and their evaluation.

package jsonpath

import (
	"bytes"
	"sync/atomic"

	"github.com/cachesrv/cachesrv/engine/redis/internal/jsondoc"
)

type operator uint8

const (
	opOr operator = iota
	opAnd
	opNot
	opExists
	opEqual
	opNotEqual
	opLess
	opLessOrEqual
	opGreater
	opGreaterOrEqual
	opRegexp // =~
	opMatch
	opSearch
)

// expression is a node of a filter.
type expression struct {
	op          operator
	terms       []*expression // of opOr, opAnd and opNot
	left, right operand
	pattern     atomic.Pointer[pattern] // the last one that was compiled; atomic, because queries may share a Path
}

// operand is a literal, a function call, or a path from the tested value or from the top of the document.
type operand struct {
	literal  jsondoc.Value
	call     *call
	absolute bool
	steps    []step
}

// hasPattern reports whether the right operand is a regular expression.
func (e *expression) hasPattern() bool { return e.op >= opRegexp }

// standard reports whether a comparison follows RFC 9535 where that differs from Redis 8.8, which has no functions:
// two operands without a value are equal, only numbers and strings are ordered, and <= and >= hold for all equal values.
func (e *expression) standard() bool { return e.left.call != nil || e.right.call != nil }

// holdsIfEqual reports whether equal operands satisfy the operator. != counts, as it is evaluated as a negated ==.
func (e *expression) holdsIfEqual() bool {
	return e.op == opEqual || e.op == opNotEqual || e.op == opLessOrEqual || e.op == opGreaterOrEqual
}

// simplified replaces a conjunction or disjunction of one term with that term.
func (e *expression) simplified() *expression {
	if len(e.terms) == 1 {
		return e.terms[0]
	}
	return e
}

// test evaluates a filter for v. A comparison holds if it holds for any pair of its operands' values. != is the
// negation of ==, so it also holds if an operand selects nothing.
func (q *Query) test(e *expression, v jsondoc.Value) bool {
	if !q.spend(1) {
		return false
	}
	if e.op == opNot {
		return !q.test(e.terms[0], v)
	}
	if e.op == opOr || e.op == opAnd {
		for _, term := range e.terms {
			if q.test(term, v) == (e.op == opOr) {
				return e.op == opOr
			}
		}
		return e.op == opAnd
	}
	start, locating := len(q.values), q.locating
	q.locating = false
	q.push(&e.left, v)
	middle := len(q.values)
	result := middle > start
	if result && e.op != opExists {
		q.push(&e.right, v)
		result = q.anyPair(e, q.values[start:middle], q.values[middle:])
	} else if e.standard() && e.holdsIfEqual() {
		q.push(&e.right, v)
		result = len(q.values) == start
	}
	if e.op == opNotEqual && (middle == start || middle == len(q.values)) {
		q.disputed = true
	}
	q.pop(start)
	q.locating = locating
	return result != (e.op == opNotEqual)
}

// pop removes the values of operands from q.values, and refunds what they cost for staying in memory.
func (q *Query) pop(start int) {
	q.work += int64(len(q.values)-start) * (matchWork - 1)
	q.values = q.values[:start]
}

// push appends the values of an operand to q.values.
func (q *Query) push(o *operand, v jsondoc.Value) {
	switch {
	case o.literal.Ok():
		q.match(o.literal)
	case o.call != nil:
		q.pushResult(o.call, v)
	case o.absolute:
		q.visit(o.steps, q.top)
	default:
		q.visit(o.steps, v)
	}
}

func (q *Query) anyPair(e *expression, left, right []jsondoc.Value) bool {
	for _, a := range left {
		for _, b := range right {
			if !q.spend(1) {
				return false
			}
			if q.holds(e, a, b) {
				return true
			}
		}
	}
	return false
}

func (q *Query) holds(e *expression, a, b jsondoc.Value) bool {
	if a.Kind() == jsondoc.String && b.Kind() == jsondoc.String {
		compared := len(b.Str()) // a pattern is compared with the one that was compiled last
		if !e.hasPattern() {
			compared = min(compared, len(a.Str()))
		}
		if !q.spendSteps(int64(compared / bytesPerStep)) {
			return false
		}
	}
	switch {
	case e.op == opEqual || e.op == opNotEqual:
		if e.op == opNotEqual && a.Kind() != b.Kind() && (!a.IsNumber() || !b.IsNumber()) {
			q.disputed = true
		}
		return q.equal(a, b)
	case e.hasPattern():
		return a.Kind() == jsondoc.String && b.Kind() == jsondoc.String && q.matches(e, a.Str(), b.Str())
	case e.standard() && !a.IsNumber() && a.Kind() != jsondoc.String:
		return e.holdsIfEqual() && q.equal(a, b)
	}
	order, ok := compare(a, b)
	switch e.op {
	case opLess:
		return ok && order < 0
	case opLessOrEqual:
		return ok && order <= 0
	case opGreater:
		return ok && order > 0
	}
	return ok && order >= 0
}

func (q *Query) equal(a, b jsondoc.Value) bool {
	if a.IsContainer() && a.Kind() == b.Kind() && a.Len() == b.Len() && (!q.spend(a.Count()) || !q.spendSteps(a.Bytes()/bytesPerStep)) {
		return false
	}
	return jsondoc.Equal(a, b, false)
}

// compare orders two scalars of the same type.
func compare(a, b jsondoc.Value) (order int, ok bool) {
	switch {
	case a.IsNumber() && b.IsNumber():
		return jsondoc.CompareNumbers(a, b), true
	case a.Kind() != b.Kind() || a.IsContainer():
		return 0, false
	case a.Kind() == jsondoc.String:
		return bytes.Compare(a.Str(), b.Str()), true
	case a.Bool() == b.Bool():
		return 0, true
	case a.Bool():
		return 1, true
	}
	return -1, true
}

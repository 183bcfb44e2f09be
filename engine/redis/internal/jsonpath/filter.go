// Filter expressions and their evaluation.

package jsonpath

import (
	"bytes"
	"regexp"
	"regexp/syntax"

	"github.com/cachesrv/cachesrv/engine/redis/internal/jsondoc"
)

type operator uint8

const (
	opOr operator = iota
	opAnd
	opExists
	opEqual
	opNotEqual
	opLess
	opLessOrEqual
	opGreater
	opGreaterOrEqual
	opMatch
)

// expression is a node of a filter.
type expression struct {
	op          operator
	terms       []*expression // of opOr and opAnd
	left, right operand
	pattern     *pattern // the last one that opMatch has compiled; this makes a Path unsafe for concurrent use
}

// operand is a literal, or a path from the tested value or from the top of the document.
type operand struct {
	literal  jsondoc.Value
	absolute bool
	steps    []step
}

type pattern struct {
	text   string
	regexp *regexp.Regexp // nil if the text is invalid; it then matches nothing, as in Redis
	size   int            // instructions of its program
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
	}
	if e.op == opNotEqual && (middle == start || middle == len(q.values)) {
		q.disputed = true
	}
	q.work += int64(len(q.values)-start) * (matchWork - 1) // these values do not stay in memory
	q.values, q.locating = q.values[:start], locating
	return result != (e.op == opNotEqual)
}

// push appends the values of an operand to q.values.
func (q *Query) push(o *operand, v jsondoc.Value) {
	switch {
	case o.literal.Ok():
		q.match(o.literal)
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
		if e.op != opMatch {
			compared = min(compared, len(a.Str()))
		}
		if !q.spendSteps(int64(compared / bytesPerStep)) {
			return false
		}
	}
	switch e.op {
	case opEqual, opNotEqual:
		if e.op == opNotEqual && a.Kind() != b.Kind() && (!a.IsNumber() || !b.IsNumber()) {
			q.disputed = true
		}
		if a.IsContainer() && a.Kind() == b.Kind() && a.Len() == b.Len() && (!q.spend(a.Count()) || !q.spendSteps(a.Bytes()/bytesPerStep)) {
			return false
		}
		return jsondoc.Equal(a, b, false)
	case opMatch:
		return a.Kind() == jsondoc.String && b.Kind() == jsondoc.String && q.matches(e, a.Str(), b.Str())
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

// matches reports whether s contains a match of a regular expression. In the worst case, matching takes time in
// proportion to the string's length times the program's size.
func (q *Query) matches(e *expression, s, text []byte) bool {
	if e.pattern == nil || e.pattern.text != string(text) {
		if len(text) > MaxLength {
			return false
		}
		if e.pattern = compile(string(text)); !q.spend(len(text) + e.pattern.size) {
			return false
		}
	}
	return e.pattern.regexp != nil && q.spendSteps(int64(len(s)+1)*int64(e.pattern.size)) && e.pattern.regexp.Match(s)
}

func compile(text string) *pattern {
	p := &pattern{text: text}
	tree, err := syntax.Parse(text, syntax.Perl)
	if err != nil {
		return p
	}
	if program, err := syntax.Compile(tree.Simplify()); err == nil {
		p.size = len(program.Inst)
	}
	if re, err := regexp.Compile(text); err == nil {
		p.regexp = re
	}
	return p
}

// The functions of filters, as RFC 9535 defines them: length, count, value, match and search.

package jsonpath

import (
	"unicode/utf8"

	"github.com/cachesrv/cachesrv/engine/redis/internal/jsondoc"
)

// function is a function that yields one value, or none. match and search yield truth values, and are operators.
type function uint8

const (
	fnLength function = iota
	fnCount
	fnValue
)

type call struct {
	function function
	argument operand
}

// bytesPerCountingStep is what counting characters covers in a step, which is less than comparing bytes does.
const bytesPerCountingStep = 4

// patternTest parses the arguments of match or search.
func (s *parser) patternTest(op operator) *expression {
	s.extended = true
	s.descend()
	e := &expression{op: op}
	s.require("(")
	e.left = s.singleOperand()
	s.require(",")
	e.right = s.singleOperand()
	s.require(")")
	s.nesting--
	return e
}

// call parses the argument of a function.
func (s *parser) call(f function) *call {
	s.extended = true
	s.descend()
	c := &call{function: f}
	s.require("(")
	switch next := s.peek(); {
	case f == fnLength:
		c.argument = s.singleOperand()
	case next == '@' || next == '$':
		c.argument = s.operand()
	default:
		s.expected("'@' or '$'")
	}
	s.require(")")
	s.nesting--
	return c
}

// singleOperand parses an operand that has at most one value.
func (s *parser) singleOperand() operand {
	start := s.pos
	o := s.operand()
	if !isStatic(o.steps) {
		s.pos = start
		s.expected("a literal, a function or a path of single names and indexes")
	}
	return o
}

// pushResult appends the result of a function to q.values, if it has one.
func (q *Query) pushResult(c *call, v jsondoc.Value) {
	if !q.spend(1) {
		return
	}
	start := len(q.values)
	q.push(&c.argument, v)
	var result jsondoc.Value
	switch arguments := q.values[start:]; {
	case c.function == fnCount:
		result = jsondoc.NewInt(nil, int64(len(arguments)))
	case len(arguments) != 1:
	case c.function == fnValue:
		result = arguments[0]
	default:
		result = q.length(arguments[0])
	}
	if q.pop(start); result.Ok() {
		q.match(result)
	}
}

// length returns the number of entries or characters of v, and the zero Value if it is neither container nor string.
func (q *Query) length(v jsondoc.Value) jsondoc.Value {
	switch {
	case v.IsContainer():
		return jsondoc.NewInt(nil, int64(v.Len()))
	case v.Kind() == jsondoc.String && q.spendSteps(int64(len(v.Str())/bytesPerCountingStep)):
		return jsondoc.NewInt(nil, int64(utf8.RuneCount(v.Str())))
	}
	return jsondoc.Value{}
}

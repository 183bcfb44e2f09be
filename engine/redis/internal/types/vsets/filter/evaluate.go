// Values, their conversions, and the evaluation of a compiled expression.

package filter

import (
	"bytes"
	"math"
)

type kind uint8

const (
	number kind = iota // true and false are 1 and 0
	text
	null
	list  // of the expression
	array // of the attributes; text is its JSON
)

type value struct {
	kind   kind
	number float64
	text   []byte
	items  []value
}

func boolean(b bool) value {
	if b {
		return value{number: 1}
	}
	return value{}
}

// toNumber is 0 for anything but a number, or a string that holds one.
func (v *value) toNumber() float64 {
	if v.kind == text {
		n, _ := parseNumber(bytes.TrimLeft(v.text, " \t\n\v\f\r"))
		return n
	}
	return v.number
}

func (v *value) isTrue() bool {
	switch v.kind {
	case number:
		return v.number != 0
	case text:
		return len(v.text) > 0
	}
	return v.kind != null
}

func (v *value) equals(other *value) bool {
	switch {
	case v.kind == text && other.kind == text:
		return bytes.Equal(v.text, other.text)
	case v.kind == null || other.kind == null:
		return v.kind == other.kind
	}
	return v.toNumber() == other.toNumber()
}

// contains tests for an item of a list or array, or for a substring.
func (v *value) contains(wanted *value) bool {
	switch v.kind {
	case text:
		return wanted.kind == text && bytes.Contains(v.text, wanted.text)
	case array:
		found, _ := scanArray(v.text, wanted)
		return found
	}
	for i := range v.items {
		if wanted.equals(&v.items[i]) {
			return true
		}
	}
	return false
}

// Matches reports whether the expression is true for an element's attributes. It is false if any selected field is
// missing, malformed or an object, wherever the selector stands.
func (e *Expression) Matches(attributes []byte) bool {
	top := -1
	for i := range e.program {
		switch t := &e.program[i]; t.op {
		case opValue:
			top++
			e.stack[top] = t.value
		case opSelect:
			v, ok := field(attributes, t.value.text)
			if !ok {
				return false
			}
			top++
			e.stack[top] = v
		case opNot:
			e.stack[top] = boolean(!e.stack[top].isTrue())
		default:
			top--
			e.stack[top] = apply(t.op, &e.stack[top], &e.stack[top+1])
		}
	}
	return e.stack[0].isTrue()
}

func apply(op opcode, a, b *value) value {
	switch op {
	case opOr:
		return boolean(a.isTrue() || b.isTrue())
	case opAnd:
		return boolean(a.isTrue() && b.isTrue())
	case opEqual:
		return boolean(a.equals(b))
	case opNotEqual:
		return boolean(!a.equals(b))
	case opIn:
		return boolean(b.contains(a))
	}
	x, y := a.toNumber(), b.toNumber()
	switch op {
	case opLess:
		return boolean(x < y)
	case opLessOrEqual:
		return boolean(x <= y)
	case opGreater:
		return boolean(x > y)
	case opGreaterOrEqual:
		return boolean(x >= y)
	case opAdd:
		return value{number: x + y}
	case opSubtract:
		return value{number: x - y}
	case opMultiply:
		return value{number: x * y}
	case opDivide:
		return value{number: x / y}
	case opModulo:
		return value{number: math.Mod(x, y)}
	}
	return value{number: math.Pow(x, y)}
}

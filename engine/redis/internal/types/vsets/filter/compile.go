// Compiling an expression into postfix order.

// Package filter compiles and evaluates the FILTER expressions of VSIM, which select elements by their JSON attributes.
// It does not recurse, and evaluation allocates only for strings with escapes.
package filter

import (
	"bytes"
	"errors"
	"fmt"
	"strconv"
)

// The limits bound the cost of testing one element.
const (
	MaxBytes  = 256 << 10
	MaxTokens = 1024 // values, selectors, operators and parentheses; a list is one
)

// ErrTooLong is returned for an expression beyond the limits.
var ErrTooLong = fmt.Errorf("FILTER expression is longer than %d bytes or %d tokens", MaxBytes, MaxTokens)

// SyntaxError reports an invalid expression.
type SyntaxError struct {
	Near []byte // the expression from the error on, or all of it if no single place is wrong
}

func (e *SyntaxError) Error() string {
	return "syntax error in FILTER expression near: " + string(e.Near[:min(len(e.Near), 128)])
}

type opcode uint8

const (
	opValue opcode = iota
	opSelect
	opOpen
	opClose
	opOr
	opAnd
	opEqual
	opNotEqual
	opLess
	opLessOrEqual
	opGreater
	opGreaterOrEqual
	opIn
	opAdd
	opSubtract
	opMultiply
	opDivide
	opModulo
	opPower
	opNot
)

// precedence is 0 for what is not an operator.
var precedence = [...]uint8{
	opOr: 1, opAnd: 2,
	opEqual: 3, opNotEqual: 3, opLess: 3, opLessOrEqual: 3, opGreater: 3, opGreaterOrEqual: 3, opIn: 3,
	opAdd: 4, opSubtract: 4, opMultiply: 5, opDivide: 5, opModulo: 5, opPower: 6, opNot: 7,
}

// symbols has each operator before those that are a prefix of it.
var symbols = [...]struct {
	text string
	op   opcode
}{
	{"(", opOpen}, {")", opClose}, {"||", opOr}, {"&&", opAnd}, {"==", opEqual}, {"!=", opNotEqual}, {"!", opNot},
	{"<=", opLessOrEqual}, {"<", opLess}, {">=", opGreaterOrEqual}, {">", opGreater}, {"+", opAdd}, {"-", opSubtract},
	{"**", opPower}, {"*", opMultiply}, {"/", opDivide}, {"%", opModulo},
	{"or", opOr}, {"and", opAnd}, {"not", opNot}, {"in", opIn},
}

type token struct {
	op    opcode
	value value // of opValue; for opSelect, text is the name of the field
}

// Expression is a compiled filter. It aliases its source, and is for one goroutine at a time.
type Expression struct {
	program []token
	stack   []value
}

// Compile parses an expression. It returns ErrTooLong or a *SyntaxError.
func Compile(source []byte) (*Expression, error) {
	if len(source) > MaxBytes {
		return nil, ErrTooLong
	}
	var tokens []token
	l := lexer{source: source}
	for l.skipSpace(); l.at < len(source); l.skipSpace() {
		if len(tokens) == MaxTokens {
			return nil, ErrTooLong
		}
		afterOperand := len(tokens) > 0 && precedence[tokens[len(tokens)-1].op] == 0 && tokens[len(tokens)-1].op != opOpen
		t, ok := l.token(afterOperand)
		if !ok && l.at < len(source) {
			return nil, &SyntaxError{source[l.at:]}
		} else if !ok {
			return nil, &SyntaxError{source}
		}
		tokens = append(tokens, t)
	}
	program, ok := postfix(tokens)
	depth := stackDepth(program)
	if !ok || depth == 0 {
		return nil, &SyntaxError{source}
	}
	return &Expression{program, make([]value, depth)}, nil
}

// postfix is the shunting-yard algorithm. It reports false for unbalanced parentheses.
func postfix(tokens []token) (program []token, ok bool) {
	program = make([]token, 0, len(tokens))
	var pending []opcode
	flush := func(from uint8) {
		for len(pending) > 0 && precedence[pending[len(pending)-1]] >= from {
			program, pending = append(program, token{op: pending[len(pending)-1]}), pending[:len(pending)-1]
		}
	}
	for _, t := range tokens {
		switch t.op {
		case opValue, opSelect:
			program = append(program, t)
		case opOpen, opNot:
			pending = append(pending, t.op)
		case opClose:
			if flush(1); len(pending) == 0 {
				return nil, false
			}
			pending = pending[:len(pending)-1]
		case opPower: // associates to the right
			flush(precedence[t.op] + 1)
			pending = append(pending, t.op)
		default:
			flush(precedence[t.op])
			pending = append(pending, t.op)
		}
	}
	flush(1)
	return program, len(pending) == 0
}

// stackDepth is the size of the stack that a program needs, or 0 if it lacks an operand or does not leave one result.
func stackDepth(program []token) (deepest int) {
	depth := 0
	for _, t := range program {
		if t.op == opValue || t.op == opSelect {
			depth++
		} else if t.op != opNot {
			depth--
		}
		if depth < 1 {
			return 0
		}
		deepest = max(deepest, depth)
	}
	if depth != 1 {
		return 0
	}
	return deepest
}

// lexer reads tokens. After a failure, at is the place to report.
type lexer struct {
	source []byte
	at     int
}

func isDigit(c byte) bool  { return c >= '0' && c <= '9' }
func isLetter(c byte) bool { return c|0x20 >= 'a' && c|0x20 <= 'z' }
func isSpace(c byte) bool  { return c == ' ' || c >= '\t' && c <= '\r' }

// peek returns 0 past the end.
func (l *lexer) peek(ahead int) byte {
	if l.at+ahead < len(l.source) {
		return l.source[l.at+ahead]
	}
	return 0
}

func (l *lexer) skipSpace() {
	for isSpace(l.peek(0)) {
		l.at++
	}
}

func (l *lexer) take(text string) bool {
	found := len(l.source)-l.at >= len(text) && string(l.source[l.at:l.at+len(text)]) == text
	if found {
		l.at += len(text)
	}
	return found
}

// token reads one token. A minus sign begins a number unless it follows an operand.
func (l *lexer) token(afterOperand bool) (t token, ok bool) {
	switch c := l.peek(0); {
	case c == '.':
		l.at++
		start := l.at
		for c := l.peek(0); isLetter(c) || isDigit(c) || c == '_' || c == '-'; c = l.peek(0) {
			l.at++
		}
		return token{opSelect, value{text: l.source[start:l.at]}}, true
	case c == '[':
		t.value, ok = l.list()
		return t, ok
	case c == '"' || c == '\'' || isDigit(c) || c == '-' && !afterOperand && isDigit(l.peek(1)):
		t.value, ok = l.literal()
		return t, ok
	case l.take("null"):
		return token{value: value{kind: null}}, true
	case l.take("true"):
		return token{value: boolean(true)}, true
	case l.take("false"):
		return token{value: boolean(false)}, true
	}
	for _, s := range symbols {
		if l.take(s.text) {
			return token{op: s.op}, true
		}
	}
	for c := l.peek(0); isLetter(c) || c == '=' || c == '&' || c == '|'; c = l.peek(0) { // Redis points past a wrong operator
		l.at++
	}
	return t, false
}

// literal reads a number or a string. As in Redis, a backslash keeps a quote from ending the string, and is part of it.
func (l *lexer) literal() (value, bool) {
	if quote := l.peek(0); quote == '"' || quote == '\'' {
		end := closingQuote(l.source, l.at)
		if end < 0 {
			l.at = len(l.source)
			return value{}, false
		}
		v := value{kind: text, text: l.source[l.at+1 : end]}
		l.at = end + 1
		return v, true
	}
	n, length := leadingNumber(l.source[l.at:])
	l.at += length
	return value{number: n}, length > 0
}

// list reads literals between brackets. A comma may follow the last one.
func (l *lexer) list() (value, bool) {
	v := value{kind: list}
	l.at++
	for l.skipSpace(); !l.take("]"); l.skipSpace() {
		item, ok := l.literal()
		if l.skipSpace(); !ok || !l.take(",") && l.peek(0) != ']' {
			return v, false
		}
		v.items = append(v.items, item)
	}
	return v, true
}

// closingQuote returns the position of the quote that matches the one at start, or -1.
func closingQuote(b []byte, start int) int {
	for i := start + 1; i < len(b); i++ {
		switch b[i] {
		case b[start]:
			return i
		case '\\':
			i++
		}
	}
	return -1
}

// leadingNumber parses the decimal number that b begins with. length is 0 if there is none.
func leadingNumber(b []byte) (n float64, length int) {
	for ; length < len(b); length++ {
		c := b[length]
		sign := (c == '-' || c == '+') && length > 0 && b[length-1]|0x20 == 'e' || c == '-' && length == 0
		if !isDigit(c) && c != '.' && c|0x20 != 'e' && !sign {
			break
		}
	}
	n, ok := parseNumber(b[:length])
	if !ok {
		return 0, 0
	}
	return n, length
}

// parseNumber accepts what C's strtod does. A number that is too large is infinite.
func parseNumber(b []byte) (float64, bool) {
	digits := bytes.TrimLeft(b, "+-")
	if len(digits) == 0 || bytes.IndexByte(b, '_') >= 0 {
		return 0, false
	}
	if c := digits[0]; !isDigit(c) && c != '.' && !bytes.EqualFold(digits, []byte("inf")) &&
		!bytes.EqualFold(digits, []byte("infinity")) && !bytes.EqualFold(digits, []byte("nan")) {
		return 0, false // spares the allocation of an error for ordinary words
	}
	if len(digits) > 2 && digits[1]|0x20 == 'x' && !bytes.ContainsAny(digits, "pP") {
		b = append(b[:len(b):len(b)], "p0"...) // Go requires an exponent in a hexadecimal number
	}
	n, err := strconv.ParseFloat(string(b), 64)
	return n, err == nil || errors.Is(err, strconv.ErrRange)
}

// The parser of paths and filter expressions.

package jsonpath

import (
	"bytes"
	"fmt"
	"math"
	"strings"

	"github.com/cachesrv/cachesrv/engine/redis/internal/jsondoc"
)

// Limits of a path.
const (
	MaxLength  = 128 << 10 // bytes
	MaxNesting = 64        // parentheses, filters and function calls within each other
)

// Errors for paths beyond the limits.
var (
	ErrTooLong = fmt.Errorf("path is longer than %d bytes", MaxLength)
	ErrTooDeep = fmt.Errorf("path has filters or parentheses nested more than %d levels deep", MaxNesting)
)

// SyntaxError describes an invalid path.
type SyntaxError struct {
	Offset   int
	Expected string
}

// Error follows the wording of Redis.
func (e *SyntaxError) Error() string {
	return fmt.Sprintf("Error occurred at position %d of the path, expected one of the following: %s", e.Offset, e.Expected)
}

// parser has a sticky error: the first failure moves it to the end of the input, which ends every loop.
type parser struct {
	in       []byte
	pos      int
	nesting  int
	legacy   bool
	extended bool // see Path.Extended
	err      error
}

// Parse replaces p with the path in text.
func (p *Path) Parse(text []byte) error {
	p.steps, p.legacy, p.extended = p.steps[:0], IsLegacy(text), false
	if len(text) > MaxLength {
		return ErrTooLong
	}
	s := parser{in: text, legacy: p.legacy}
	switch {
	case !p.legacy:
		s.pos = 1
	case len(text) == 1 && text[0] == '.':
		return nil
	case s.peekName() != '.':
		p.steps = s.selector(p.steps)
	}
	if p.steps = s.steps(p.steps); s.pos < len(text) {
		s.expected("'.' or '['")
	}
	p.extended = s.extended
	return s.err
}

func (s *parser) fail(err error) {
	if s.err == nil {
		s.err = err
	}
	s.pos = len(s.in)
}

func (s *parser) expected(what string) { s.fail(&SyntaxError{s.pos, what}) }

// blanks are the characters that may separate tokens. Redis knows only the space.
const blanks = " \t\n\r"

// peek skips blanks and returns the next byte, or 0 at the end.
func (s *parser) peek() byte {
	for {
		c := s.peekName()
		if c != '\t' && c != '\n' && c != '\r' {
			return c
		}
		s.pos, s.extended = s.pos+1, true
	}
}

// peekName is peek where an unquoted name may follow. It skips only spaces, since a name can contain the other blanks.
func (s *parser) peekName() byte {
	for ; s.pos < len(s.in); s.pos++ {
		if c := s.in[s.pos]; c != ' ' {
			return c
		}
	}
	return 0
}

// accept consumes a token if it is next.
func (s *parser) accept(token string) bool {
	if s.peek() != token[0] || len(s.in)-s.pos < len(token) || string(s.in[s.pos:s.pos+len(token)]) != token {
		return false
	}
	s.pos += len(token)
	return true
}

func (s *parser) require(token string) {
	if !s.accept(token) {
		s.expected("'" + token + "'")
	}
}

// steps appends steps for as long as the input continues with one.
func (s *parser) steps(steps []step) []step {
	for {
		first, descend := len(steps), false
		switch s.peek() {
		case '.':
			if s.pos++; s.pos < len(s.in) && s.in[s.pos] == '.' {
				s.pos, descend = s.pos+1, true
			}
		case '[':
		default:
			return steps
		}
		steps = s.selector(steps)
		steps[first].descend = descend
	}
}

// endsName marks the bytes that cannot be part of an unquoted name.
var endsName = func() (set [256]bool) {
	for _, c := range []byte(".[]()<>=!'\"|&*, \x00") {
		set[c] = true
	}
	return set
}()

// selector appends a name, a wildcard or the selectors in brackets. It appends at least one step, even if it fails.
func (s *parser) selector(steps []step) []step {
	switch s.peekName() {
	case '*':
		s.pos++
		return append(steps, step{kind: selectAll})
	case '[':
		s.pos++
		first := len(steps)
		for more := true; more; more = s.accept(",") {
			steps = append(steps, s.bracketed())
		}
		steps[first].union = len(steps) - first - 1
		s.require("]")
		return steps
	}
	start := s.pos
	for s.pos < len(s.in) && !endsName[s.in[s.pos]] {
		s.pos++
	}
	name := s.in[start:s.pos]
	if len(name) == 0 {
		s.expected("a name, '*' or '['")
	} else if name[len(name)-1] < ' ' && s.pos < len(s.in) && (!s.legacy || s.nesting > 0) {
		// Blanks before the next token are not part of the name. RFC 9535 does not cover legacy paths, except for filters.
		if trimmed := bytes.TrimRight(name, blanks); len(trimmed) > 0 {
			name, s.pos = trimmed, start+len(trimmed)
		}
	}
	return append(steps, step{kind: selectName, name: name})
}

// bracketed parses one selector within brackets.
func (s *parser) bracketed() (st step) {
	switch s.peek() {
	case '*':
		s.pos++
		return step{kind: selectAll}
	case '?':
		s.pos++
		return step{kind: selectFilter, filter: s.or()}
	case '"', '\'':
		return step{kind: selectName, name: s.quoted()}
	}
	st.kind = selectIndex
	st.start, st.hasStart = s.integer()
	if !s.accept(":") {
		if !st.hasStart {
			s.expected("an index, a slice, a quoted name, '*' or a filter")
		}
		return st
	}
	st.kind, st.every = selectSlice, 1
	st.end, st.hasEnd = s.integer()
	if s.accept(":") {
		if every, ok := s.integer(); ok {
			st.every = every
		}
		s.extended = s.extended || st.every == 0
	}
	return st
}

// integer parses an optional integer. It saturates at a magnitude beyond every index, where sums cannot overflow.
func (s *parser) integer() (n int64, ok bool) {
	negative := s.accept("-")
	for ; s.pos < len(s.in) && s.in[s.pos]-'0' <= 9; s.pos++ {
		n, ok = min(n*10+int64(s.in[s.pos]-'0'), math.MaxInt32), true
	}
	if !negative {
		return n, ok
	}
	if !ok {
		s.expected("a digit")
	}
	return -n, ok
}

// quoted parses a string in single or double quotes.
func (s *parser) quoted() []byte {
	quote, start, escaped := s.in[s.pos], s.pos+1, false
	for s.pos = start; s.pos < len(s.in) && s.in[s.pos] != quote; s.pos++ {
		if s.in[s.pos] == '\\' {
			s.pos, escaped = s.pos+1, true
		}
	}
	if s.pos >= len(s.in) {
		s.pos = len(s.in)
		s.expected("a closing quote")
		return nil
	}
	text := s.in[start:s.pos]
	s.pos++
	if !escaped {
		return text
	}
	text, ok := unescape(text)
	if !ok {
		s.pos = start
		s.expected("a string with valid escapes")
	}
	return text
}

// unescape resolves the escapes of JSON, and \'. It rewrites the text as a JSON string for the document parser.
func unescape(text []byte) ([]byte, bool) {
	literal := []byte{'"'}
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\' && text[i+1] == '\'':
			literal, i = append(literal, '\''), i+1
		case c == '\\':
			literal, i = append(literal, c, text[i+1]), i+1
		case c == '"' || c < ' ':
			literal = fmt.Appendf(literal, `\u%04x`, c)
		default:
			literal = append(literal, c)
		}
	}
	var p jsondoc.Parser
	v, err := p.Parse(append(literal, '"'))
	if err != nil {
		return nil, false
	}
	return v.Str(), true
}

// descend counts a level of nesting, which the caller takes back.
func (s *parser) descend() {
	if s.nesting++; s.nesting > MaxNesting {
		s.fail(ErrTooDeep)
	}
}

// or parses a filter expression, in which && binds tighter than ||.
func (s *parser) or() *expression {
	s.descend()
	anyOf := &expression{op: opOr}
	for more := true; more; more = s.accept("||") {
		allOf := &expression{op: opAnd}
		for more := true; more; more = s.accept("&&") {
			allOf.terms = append(allOf.terms, s.term())
		}
		anyOf.terms = append(anyOf.terms, allOf.simplified())
	}
	s.nesting--
	return anyOf.simplified()
}

var comparisons = []struct {
	token string
	op    operator
}{{"==", opEqual}, {"!=", opNotEqual}, {"<=", opLessOrEqual}, {">=", opGreaterOrEqual}, {"<", opLess}, {">", opGreater}, {"=~", opRegexp}}

// term parses a test with any number of negations before it.
func (s *parser) term() *expression {
	negated := false
	for s.accept("!") {
		negated, s.extended = !negated, true
	}
	if negated {
		return &expression{op: opNot, terms: []*expression{s.test()}}
	}
	return s.test()
}

// test parses a comparison, an existence test, a call of match or search, or an expression in parentheses.
func (s *parser) test() *expression {
	switch {
	case s.accept("("):
		e := s.or()
		s.require(")")
		return e
	case s.accept("match"):
		return s.patternTest(opMatch)
	case s.accept("search"):
		return s.patternTest(opSearch)
	}
	e := &expression{op: opExists, left: s.operand()}
	for _, c := range comparisons {
		if s.accept(c.token) {
			e.op, e.right = c.op, s.operand()
			return e
		}
	}
	if e.left.call != nil {
		s.expected("a comparison")
	}
	return e
}

func (s *parser) operand() (o operand) {
	switch c := s.peek(); {
	case c == '@' || c == '$':
		s.pos++
		o.absolute = c == '$'
		if c = s.peek(); c == '*' || !endsName[c] {
			o.steps = s.selector(nil)
		}
		o.steps = s.steps(o.steps)
	case c == '"' || c == '\'':
		o.literal = jsondoc.NewString(nil, s.quoted())
	case s.accept("length"):
		o.call = s.call(fnLength)
	case s.accept("count"):
		o.call = s.call(fnCount)
	case s.accept("value"):
		o.call = s.call(fnValue)
	default:
		rest := s.in[s.pos:]
		if end := bytes.IndexFunc(rest, func(r rune) bool { return !strings.ContainsRune(literalBytes, r) }); end >= 0 {
			rest = rest[:end]
		}
		var p jsondoc.Parser
		var err error
		if o.literal, err = p.Parse(rest); err != nil {
			s.expected("'@', '$', a number, a string, true, false, null, length, count or value")
		} else {
			s.pos += len(rest)
		}
	}
	return o
}

// literalBytes are the characters of numbers, true, false and null.
const literalBytes = "0123456789+-.eEtrufalsn"

// The lexical level of the parser: words, quotes, parameters and numbers.

package query

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/engine/redis/internal/search/text"
)

// parser is a recursive descent parser. The first error latches and moves it to the end of the input.
type parser struct {
	s       string
	at      int
	dialect int
	params  map[string]string
	depth   int
	nodes   int
	err     error

	repeated int // bytes that parameters have substituted, less the length of all parameters
}

func (p *parser) fail(err error) {
	if p.err == nil {
		p.err = err
	}
	p.at = len(p.s)
}

func (p *parser) expected(what string) {
	near := p.s[p.at:min(p.at+16, len(p.s))]
	if near == "" {
		near = "the end"
	}
	p.fail(&SyntaxError{p.at, near, what})
}

// byteAt returns the byte at an offset from the position, or 0 past the end.
func (p *parser) byteAt(offset int) byte {
	if p.at+offset < len(p.s) {
		return p.s[p.at+offset]
	}
	return 0
}

func (p *parser) has(prefix string) bool { return strings.HasPrefix(p.s[p.at:], prefix) }

func (p *parser) skipSpace() {
	for p.at < len(p.s) && p.s[p.at] <= ' ' {
		p.at++
	}
}

// take consumes a symbol after optional whitespace.
func (p *parser) take(symbol string) bool {
	p.skipSpace()
	if !p.has(symbol) {
		return false
	}
	p.at += len(symbol)
	return true
}

func (p *parser) need(symbol string) {
	if !p.take(symbol) {
		p.expected(symbol)
	}
}

// keyword consumes a whole word in any case.
func (p *parser) keyword(word string) bool {
	p.skipSpace()
	end := p.at + len(word)
	if end > len(p.s) || !strings.EqualFold(p.s[p.at:end], word) || text.IsWordByte(p.byteAt(len(word))) {
		return false
	}
	p.at = end
	return true
}

// peek skips whitespace and the punctuation that only separates words. It returns the next byte, or 0 at the end.
func (p *parser) peek() byte {
	for ; p.at < len(p.s); p.at++ {
		switch c := p.s[p.at]; {
		case c == '-' && p.atNegativeNumber(): // documents are indexed without the sign
		case p.atWord(), strings.IndexByte(`()[]{}|-~@*%$":;`, c) >= 0, p.has("=>"):
			return c
		case c == '\'' && p.dialect > 1 && (p.at == 0 || !text.IsWordByte(p.s[p.at-1])) && p.closingQuote() >= 0:
			return c
		}
	}
	return 0
}

func (p *parser) atNegativeNumber() bool {
	n := 1
	for p.byteAt(n) >= '0' && p.byteAt(n) <= '9' {
		n++
	}
	return n > 1 && !text.IsWordByte(p.byteAt(n))
}

func (p *parser) atWord() bool {
	return text.IsWordByte(p.byteAt(0)) || p.byteAt(0) == '\\' && p.at+1 < len(p.s)
}

// word reads a word at the position, and removes its escapes.
func (p *parser) word() string {
	start := p.at
	for p.atWord() {
		if p.s[p.at] == '\\' {
			p.at++
		}
		p.at++
	}
	if p.at == start {
		p.expected("a word")
		return ""
	}
	return text.Unescape(p.s[start:p.at])
}

// closingQuote returns the offset of the quote that closes the one at the position, or -1.
func (p *parser) closingQuote() int {
	for i := p.at + 1; i < len(p.s); i++ {
		switch p.s[i] {
		case '\\':
			i++
		case p.s[p.at]:
			return i
		}
	}
	return -1
}

// quoted reads a string in quotes, and keeps its escapes.
func (p *parser) quoted() string {
	end := p.closingQuote()
	if end < 0 {
		p.expected("a closing quote")
		return ""
	}
	s := p.s[p.at+1 : end]
	p.at = end + 1
	return s
}

// parameter reads $name and returns its value.
func (p *parser) parameter() string {
	if p.dialect < 2 {
		p.expected("a word: parameters need DIALECT 2")
		return ""
	}
	p.at++
	return p.lookUp(p.word())
}

func (p *parser) lookUp(name string) string {
	value, ok := p.params[name]
	if !ok {
		p.fail(fmt.Errorf("No such parameter `%.64s`", name)) //nolint:staticcheck // wire text
	}
	if p.repeated += len(value); p.repeated > MaxRepeated {
		p.fail(errRepeated)
		return ""
	}
	return value
}

func (p *parser) wordOrParameter() string {
	if p.byteAt(0) == '$' {
		return text.Unescape(p.parameter())
	}
	return p.word()
}

// argument reads a parameter, or the text up to the next whitespace or closing symbol.
func (p *parser) argument() string {
	if p.skipSpace(); p.byteAt(0) == '$' {
		return p.parameter()
	}
	start := p.at
	for p.byteAt(0) > ' ' && strings.IndexByte(",;|)]}", p.s[p.at]) < 0 {
		p.at++
	}
	if p.at == start {
		p.expected("a value")
		return ""
	}
	return p.s[start:p.at]
}

// number reads a number, which may be infinite or a parameter with a sign.
func (p *parser) number() float64 {
	sign := 1.0
	if p.skipSpace(); p.has("-$") {
		sign = -1
	}
	start := p.at
	if p.has("-$") || p.has("+$") {
		p.at++
	}
	f, err := strconv.ParseFloat(p.argument(), 64)
	if p.err == nil && (err != nil || math.IsNaN(f)) {
		p.at = start
		p.expected("a number")
	}
	return sign * f
}

// integer reads an integer from least to MaxInt32.
func (p *parser) integer(least int, what string) int {
	start := p.at
	n, err := strconv.ParseInt(p.argument(), 10, 64)
	if p.err == nil && (err != nil || n < int64(least)) {
		p.at = start
		p.expected(what)
	}
	return int(min(n, math.MaxInt32))
}

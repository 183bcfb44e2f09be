// The parser of expressions.

package expr

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/engine/redis/internal/search/text"
)

// Limits of an expression. Evaluation recurses at most MaxNodes deep.
const (
	MaxDepth  = 128
	MaxNodes  = 4096
	MaxString = 16 << 20 // bytes of a computed string
)

// Expr is a parsed expression.
type Expr struct {
	op       string // an operator, or "" for the other kinds
	function *function
	args     []*Expr
	column   int // of a property; -1 for a constant
	constant Value
}

// Resolver returns the position of a property in the rows that an expression will be evaluated on.
type Resolver func(property string) (column int, err error)

// parser is a precedence climbing parser. The first error latches and moves it to the end of the input.
type parser struct {
	s       string
	at      int
	resolve Resolver
	params  map[string]string
	depth   int
	nodes   int
	err     error
}

// Parse parses an expression. $name stands for one of params.
func Parse(s string, params map[string]string, resolve Resolver) (*Expr, error) {
	p := &parser{s: s, resolve: resolve, params: params}
	e := p.binary(0)
	if p.skipSpace(); p.at < len(s) {
		p.expected("an operator")
	}
	if p.err != nil {
		return nil, p.err
	}
	return e, nil
}

func (p *parser) fail(err error) {
	if p.err == nil {
		p.err = err
	}
	p.at = len(p.s)
}

func (p *parser) expected(what string) {
	p.fail(fmt.Errorf("Syntax error at offset %d of an expression: expected %s", p.at, what)) //nolint:staticcheck // wire text
}

func (p *parser) skipSpace() {
	for p.at < len(p.s) && p.s[p.at] <= ' ' {
		p.at++
	}
}

func (p *parser) take(symbol string) bool {
	if p.skipSpace(); !strings.HasPrefix(p.s[p.at:], symbol) {
		return false
	}
	p.at += len(symbol)
	return true
}

func (p *parser) node(e Expr) *Expr {
	if p.nodes++; p.nodes > MaxNodes {
		p.fail(fmt.Errorf("an expression has more than %d operands and operators", MaxNodes))
	}
	return &e
}

func (p *parser) constant(v Value) *Expr { return p.node(Expr{column: -1, constant: v}) }

// operators are listed by ascending precedence. Within a level, a symbol precedes its prefixes.
var operators = [][]string{{"||"}, {"&&"}, {"==", "!=", "<=", ">=", "<", ">"}, {"+", "-"}, {"*", "/", "%"}, {"^"}}

const powerLevel = 5

func (p *parser) binary(level int) *Expr {
	if level == len(operators) {
		return p.operand()
	}
	left := p.binary(level + 1)
	for op := p.operator(level); op != ""; op = p.operator(level) {
		var right *Expr
		if level == powerLevel { // associates to the right
			right = p.nested(level)
		} else {
			right = p.binary(level + 1)
		}
		left = p.node(Expr{op: op, args: []*Expr{left, right}})
	}
	return left
}

func (p *parser) operator(level int) string {
	for _, op := range operators[level] {
		if p.take(op) {
			return op
		}
	}
	return ""
}

// nested is binary for a subexpression. Every recursion passes through it.
func (p *parser) nested(level int) *Expr {
	if p.depth++; p.depth > MaxDepth {
		p.fail(fmt.Errorf("an expression is nested more than %d levels deep", MaxDepth))
	}
	e := p.binary(level)
	p.depth--
	return e
}

func (p *parser) operand() *Expr {
	switch {
	case p.take("("):
		e := p.nested(0)
		if !p.take(")") {
			p.expected(")")
		}
		return e
	case p.take("!"):
		return p.node(Expr{op: "!", args: []*Expr{p.nested(len(operators))}})
	case p.take("-"):
		return p.node(Expr{op: "*", args: []*Expr{p.constant(Num(-1)), p.nested(len(operators))}})
	case p.take("+"):
		return p.nested(len(operators))
	case p.take("@"):
		return p.property()
	case p.take("$"):
		name := p.name()
		value, ok := p.params[name]
		if !ok {
			p.fail(fmt.Errorf("No such parameter `%.64s`", name)) //nolint:staticcheck // wire text
		}
		return p.constant(Str(value))
	case p.take(`"`), p.take("'"):
		return p.quoted(p.s[p.at-1])
	case p.at < len(p.s) && (p.s[p.at] == '.' || p.s[p.at] >= '0' && p.s[p.at] <= '9'):
		return p.number()
	}
	return p.call()
}

func (p *parser) name() string {
	start := p.at
	for ; p.at < len(p.s); p.at++ {
		if p.s[p.at] == '\\' && p.at+1 < len(p.s) {
			p.at++
		} else if !text.IsWordByte(p.s[p.at]) {
			break
		}
	}
	if p.at == start {
		p.expected("an operand")
		return ""
	}
	return text.Unescape(p.s[start:p.at])
}

func (p *parser) property() *Expr {
	name := p.name()
	if p.err != nil {
		return nil
	}
	column, err := p.resolve(name)
	if err != nil {
		p.fail(err)
	}
	return p.node(Expr{column: column})
}

func (p *parser) quoted(quote byte) *Expr {
	for start := p.at; p.at < len(p.s); p.at++ {
		if p.s[p.at] == quote {
			p.at++
			return p.constant(Str(text.Unescape(p.s[start : p.at-1])))
		}
		if p.s[p.at] == '\\' && p.at+1 < len(p.s) {
			p.at++
		}
	}
	p.expected("a closing quote")
	return nil
}

func (p *parser) number() *Expr {
	start := p.at
	for ; p.at < len(p.s); p.at++ {
		c := p.s[p.at]
		exponentSign := (c == '-' || c == '+') && p.s[p.at-1]|0x20 == 'e'
		if c != '.' && c|0x20 != 'e' && (c < '0' || c > '9') && !exponentSign {
			break
		}
	}
	f, err := strconv.ParseFloat(p.s[start:p.at], 64)
	if err != nil {
		p.at = start
		p.expected("a number")
	}
	return p.constant(Num(f))
}

// call parses a named constant or a function call.
func (p *parser) call() *Expr {
	name := strings.ToLower(p.name())
	switch name {
	case "inf", "infinity":
		return p.constant(Num(math.Inf(1)))
	case "null":
		return p.constant(null)
	}
	f := findFunction(name)
	if f == nil || !p.take("(") {
		p.fail(fmt.Errorf("Unknown function name '%.64s'", name)) //nolint:staticcheck // wire text
		return nil
	}
	e := p.node(Expr{function: f})
	for p.err == nil && !p.take(")") {
		if len(e.args) > 0 && !p.take(",") {
			p.expected(", or )")
		}
		e.args = append(e.args, p.nested(0))
	}
	if len(e.args) < f.least || len(e.args) > f.most {
		p.fail(fmt.Errorf("wrong number of arguments for function '%s'", name))
	}
	return e
}

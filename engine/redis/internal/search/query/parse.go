// The grammar of boolean operators and text clauses.

package query

import (
	"fmt"
	"strings"

	"github.com/cachesrv/cachesrv/engine/redis/internal/search/text"
)

var (
	errTooDeep  = fmt.Errorf("the query is nested more than %d levels deep", MaxDepth)
	errTooLarge = fmt.Errorf("the query has more than %d clauses", MaxNodes)
	errRepeated = fmt.Errorf("repeated parameters add more than %d bytes to the query", MaxRepeated)
	errPattern  = fmt.Errorf("a fuzzy word or wildcard pattern is longer than %d bytes", MaxPattern)
)

// Parse parses a query. It returns nil for one without clauses, which matches nothing.
//
// From dialect 2 on, negation and field selectors apply to one clause, and intersection binds more tightly than union.
// In dialect 1, a run of words is one clause, and union binds more tightly than intersection.
func Parse(s string, dialect int, params map[string]string) (*Node, error) {
	p := &parser{s: s, dialect: dialect, params: params}
	for _, value := range params {
		p.repeated -= len(value)
	}
	if p.peek(); p.at == len(s) {
		return nil, nil
	}
	root := p.expression()
	if p.peek() == '=' && dialect > 1 {
		root = p.nearest(root)
	}
	if p.peek(); p.at < len(s) {
		p.expected("the end of the query")
	}
	if p.err != nil {
		return nil, p.err
	}
	return root, nil
}

func (p *parser) node(kind Kind, children ...*Node) *Node {
	if p.nodes++; p.nodes > MaxNodes {
		p.fail(errTooLarge)
	}
	return &Node{Kind: kind, Offset: p.at, Children: children, Weight: 1, Slop: -1}
}

// list parses operands for as long as more reports another, and joins them.
func (p *parser) list(kind Kind, operand func() *Node, more func() bool) *Node {
	first := operand()
	if !more() {
		return first
	}
	n := p.node(kind, first, operand())
	for more() {
		n.Children = append(n.Children, operand())
	}
	return n
}

func (p *parser) moreAlternatives() bool { return p.peek() == '|' && p.take("|") }

func (p *parser) moreClauses() bool {
	c := p.peek()
	return c != 0 && c != ')' && c != '|' && c != '='
}

func (p *parser) expression() *Node {
	if p.dialect < 2 {
		return p.list(And, func() *Node { return p.list(Or, p.clause, p.moreAlternatives) }, p.moreClauses)
	}
	return p.list(Or, func() *Node { return p.list(And, p.clause, p.moreClauses) }, p.moreAlternatives)
}

// clause parses an operand with its prefix operators and attributes. Every recursion passes through it.
func (p *parser) clause() *Node {
	if p.depth++; p.depth > MaxDepth {
		p.fail(errTooDeep)
	}
	defer func() { p.depth-- }()
	var n *Node
	switch c := p.peek(); {
	case c == '-':
		p.at++
		return p.node(Not, p.clause())
	case c == '~':
		p.at++
		return p.node(Optional, p.clause())
	case c == '(':
		first := p.depth == 1 && p.nodes == 0
		p.at++
		n = p.expression()
		if p.peek() == '=' && p.dialect > 1 && first {
			return p.nearestInGroup(n)
		}
		p.need(")")
	case c == '@':
		n = p.field()
	case p.dialect < 2 && p.atPlainWord():
		n = p.list(And, p.term, p.atPlainWord)
	default:
		n = p.term()
	}
	for p.peek() == '=' && strings.HasPrefix(strings.TrimLeft(p.s[p.at+2:], " \t\r\n"), "{") {
		p.attributes(n)
	}
	return n
}

// nearestInGroup parses the end of (filter=>[KNN …]), which must be the whole query.
func (p *parser) nearestInGroup(filter *Node) *Node {
	n := p.nearest(filter)
	p.need(")")
	if p.peek(); p.at < len(p.s) {
		p.expected("the end of the query")
	}
	return n
}

// atPlainWord reports whether a word follows that is not a pattern.
func (p *parser) atPlainWord() bool {
	if p.peek(); !p.atWord() {
		return false
	}
	start := p.at
	p.word()
	plain := p.byteAt(0) != '*'
	p.at = start
	return plain
}

// term parses a word, phrase or pattern.
func (p *parser) term() *Node {
	c := p.peek()
	n := p.node(Word)
	switch {
	case c == '"' || c == '\'':
		if n.Text = p.quoted(); p.byteAt(0) == '*' && n.Text != "" {
			p.at++
			n.Kind, n.Text = Prefix, text.Unescape(n.Text)
		} else if n.Text != "" {
			n.Kind = Phrase
		}
	case c == '%':
		for n.Kind = Fuzzy; n.Distance < 3 && p.byteAt(0) == '%'; p.at++ {
			n.Distance++
		}
		n.Text = p.pattern(p.wordOrParameter())
		p.need("%%%"[:n.Distance])
	case c == '*':
		p.need("*")
		if !p.atWord() && p.byteAt(0) != '$' {
			if n.Kind = All; p.dialect < 2 && p.depth > 1 {
				p.expected("a word after *")
			}
			break
		}
		if n.Kind, n.Text = Suffix, p.wordOrParameter(); p.byteAt(0) == '*' {
			p.at++
			n.Kind = Infix
		}
	case p.dialect > 1 && p.has("w'"):
		p.wildcard(n)
	case p.dialect > 1 && p.isMissing():
		p.need("@")
		n.Kind, n.Field = Missing, p.word()
		p.need(")")
	default:
		if n.Text = p.wordOrParameter(); p.byteAt(0) == '*' {
			p.at++
			n.Kind = Prefix
		}
	}
	return n
}

func (p *parser) isMissing() bool {
	start := p.at
	if p.keyword("ismissing") && p.take("(") {
		return true
	}
	p.at = start
	return false
}

func (p *parser) wildcard(n *Node) {
	p.at++
	n.Kind, n.Text = Wildcard, p.quoted()
	if name, ok := strings.CutPrefix(n.Text, "$"); ok {
		n.Text = p.lookUp(name)
	}
	p.pattern(n.Text)
}

func (p *parser) pattern(s string) string {
	if len(s) > MaxPattern {
		p.fail(errPattern)
	}
	return s
}

// attributes parses =>{$name: value; …}.
func (p *parser) attributes(n *Node) {
	p.need("=>")
	p.need("{")
	for p.err == nil && !p.take("}") {
		p.need("$")
		start := p.at
		name := strings.ToLower(p.word())
		p.need(":")
		switch {
		case name == "weight":
			if n.Weight = p.number(); n.Weight < 0 {
				p.expected("a weight that is not negative")
			}
		case name == "slop":
			n.Slop = p.integer(-1, "a slop")
		case name == "inorder":
			n.InOrder = p.boolean()
		case name == "phonetic":
			n.Phonetic = new(p.boolean())
		case n.Vector != nil && p.vectorOption(n.Vector, name):
		case p.err == nil:
			p.at = start
			p.expected("a known attribute")
		}
		p.take(";")
	}
}

func (p *parser) boolean() bool {
	switch strings.ToLower(p.argument()) {
	case "true", "1":
		return true
	case "false", "0":
	default:
		p.expected("true or false")
	}
	return false
}

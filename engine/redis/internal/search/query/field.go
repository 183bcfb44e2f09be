// The grammar of clauses on fields: tags, ranges, areas and vectors.

package query

import (
	"math"
	"strings"

	"github.com/cachesrv/cachesrv/engine/redis/internal/search/shape"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/text"
)

// field parses a clause that starts with @.
func (p *parser) field() *Node {
	n := p.node(InFields)
	p.need("@")
	n.Field = p.word()
	if p.dialect > 1 {
		if comparison := p.comparison(n); comparison != nil {
			return comparison
		}
	}
	n.Fields = []string{n.Field}
	for p.take("|") {
		p.take("@")
		p.node(InFields) // counts toward the limit
		n.Fields = append(n.Fields, p.word())
	}
	p.need(":")
	switch {
	case len(n.Fields) == 1 && p.take("{"):
		p.tags(n)
	case len(n.Fields) == 1 && p.take("["):
		p.brackets(n)
	case p.dialect < 2:
		n.Children = []*Node{p.list(Or, p.clause, p.moreWords)}
	default:
		n.Children = []*Node{p.clause()}
		if p.err == nil && namesField(n.Children[0]) {
			p.at = n.Offset
			p.expected("only text clauses after a text field")
		}
	}
	return n
}

// moreWords consumes a | if a text clause follows it, which in dialect 1 stays within the field.
func (p *parser) moreWords() bool {
	start := p.at
	if p.moreAlternatives() && (p.peek() == '"' || p.atWord()) {
		return true
	}
	p.at = start
	return false
}

func namesField(n *Node) bool {
	for _, child := range n.Children {
		if namesField(child) {
			return true
		}
	}
	return n.Field != ""
}

// comparison parses an operator and a number. It returns nil if no operator follows.
func (p *parser) comparison(n *Node) *Node {
	low, high := math.Inf(-1), math.Inf(1)
	negated := false
	switch {
	case p.take(">="):
		low = p.number()
	case p.take("<="):
		high = p.number()
	case p.take(">"):
		low, high = Between(Bound{p.number(), true}, Bound{Value: high})
	case p.take("<"):
		low, high = Between(Bound{Value: low}, Bound{p.number(), true})
	case p.has("=="), p.has("!="):
		negated = p.has("!")
		p.at += 2
		low = p.number()
		high = low
	default:
		return nil
	}
	n.Kind, n.Min, n.Max = Range, low, high
	if negated {
		return p.node(Not, n)
	}
	return n
}

// tags parses what follows {.
func (p *parser) tags(n *Node) {
	n.Kind = Tags
	for more := true; more; more = p.take("|") {
		n.Children = append(n.Children, p.tag())
	}
	p.need("}")
}

// tag parses one alternative. Punctuation other than braces, bars and stars at its ends needs no escape.
func (p *parser) tag() *Node {
	p.skipSpace()
	n := p.node(Word)
	if p.dialect > 1 && p.has("w'") {
		p.wildcard(n)
		return n
	}
	suffix := p.take("*")
	var prefix bool
	switch c := p.byteAt(0); {
	case c == '$' && p.dialect > 1:
		n.Text, prefix = text.Unescape(p.parameter()), p.take("*")
	case c == '"', c == '\'' && p.dialect > 1 && p.closingQuote() >= 0:
		n.Text, prefix = text.Unescape(p.quoted()), p.take("*")
	default:
		n.Text, prefix = p.bareTag()
	}
	switch {
	case prefix && suffix:
		n.Kind = Infix
	case prefix:
		n.Kind = Prefix
	case suffix:
		n.Kind = Suffix
	}
	return n
}

// bareTag reads a tag without quotes, and reports whether a star ends it.
func (p *parser) bareTag() (tag string, star bool) {
	start, end := p.at, p.at
	for ; p.at < len(p.s) && strings.IndexByte("{|}", p.s[p.at]) < 0; p.at++ {
		c := p.s[p.at]
		if c == '\\' && p.at+1 < len(p.s) {
			p.at++
		}
		if c > ' ' {
			end, star = p.at+1, c == '*'
		}
	}
	if star {
		end--
	}
	if end == start {
		p.expected("a tag")
	}
	return text.Unescape(p.s[start:end]), star
}

// brackets parses what follows [.
func (p *parser) brackets(n *Node) {
	switch {
	case p.dialect > 1 && p.keyword("vector_range"):
		if n.Kind, n.Max = VectorRange, p.number(); n.Max < 0 {
			p.expected("a radius that is not negative")
		}
		n.Vector = &Vector{Blob: p.blob("the vector")}
	case p.dialect > 1 && p.relation(n):
		n.Kind, n.Text = Shape, p.blob("the shape")
	default:
		p.numbers(n)
	}
	p.need("]")
}

// relation reports whether the name of a relation between shapes follows.
func (p *parser) relation(n *Node) bool {
	for relation, name := range shape.Relations {
		if p.keyword(strings.ToLower(name)) {
			n.Relation = shape.Relation(relation)
			return true
		}
	}
	return false
}

// numbers parses one number, the two of a range, or the three and the unit of a circle.
func (p *parser) numbers(n *Node) {
	n.Kind = Range
	low := p.bound()
	if p.skipSpace(); p.has("]") && p.dialect > 1 {
		n.Min, n.Max = Between(low, low)
		return
	}
	p.take(",")
	n.Min, n.Max = Between(low, p.bound())
	if p.skipSpace(); p.has("]") {
		return
	}
	p.take(",")
	radius := p.number()
	p.take(",")
	unit := MetersPer(strings.ToLower(p.argument()))
	if unit == 0 {
		p.expected("a radius in m, km, mi or ft")
	}
	n.Kind, n.Circle = Radius, Circle{n.Min, n.Max, radius * unit}
}

// bound reads one end of a range. After ( it is exclusive.
func (p *parser) bound() Bound {
	exclusive := p.take("(")
	return Bound{p.number(), exclusive}
}

func (p *parser) blob(what string) string {
	if p.skipSpace(); p.byteAt(0) != '$' {
		p.expected("a parameter with " + what)
		return ""
	}
	return p.parameter()
}

// nearest parses =>[KNN k @field $vector …] and its attributes.
func (p *parser) nearest(filter *Node) *Node {
	n := p.node(Nearest, filter)
	p.need("=>")
	p.need("[")
	if !p.keyword("knn") {
		p.expected("KNN")
	}
	v := &Vector{K: p.integer(0, "the number of neighbors")}
	p.need("@")
	n.Field, n.Vector = p.word(), v
	v.Blob = p.blob("the vector")
	for p.err == nil && !p.take("]") {
		start := p.at
		if name := strings.ToLower(p.word()); !p.vectorOption(v, name) && p.err == nil {
			p.at = start
			p.expected("an option of KNN")
		}
	}
	if p.peek() == '=' {
		p.attributes(n)
	}
	if v.As == "" {
		v.As = "__" + n.Field + "_score"
	}
	return n
}

// vectorOption reads the value of an option, and reports whether there is one of that name.
func (p *parser) vectorOption(v *Vector, name string) bool {
	switch name {
	case "as", "yield_distance_as":
		v.As = text.Unescape(p.argument())
	case "ef_runtime":
		v.EF = p.integer(1, "a positive EF_RUNTIME")
	case "epsilon":
		if v.Epsilon = p.number(); v.Epsilon <= 0 {
			p.expected("a positive EPSILON")
		}
	case "hybrid_policy":
		policy := strings.ToLower(p.argument())
		if v.Exact = policy == "adhoc_bf"; !v.Exact && policy != "batches" {
			p.expected("ADHOC_BF or BATCHES")
		}
	case "batch_size": // filters are applied during the graph search, which has no batches
		p.integer(1, "a positive BATCH_SIZE")
	case "shard_k_ratio": // every shard returns K
		p.number()
	default:
		return false
	}
	return true
}

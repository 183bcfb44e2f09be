// Plan: a query that has been checked against a definition.

package index

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/cachesrv/cachesrv/engine/redis/geo"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/query"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/shape"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/text"
	"github.com/cachesrv/cachesrv/engine/redis/internal/vector"
)

// Options are the arguments of a query beside its text.
type Options struct {
	Dialect     int
	Language    *text.Language // nil: the definition's
	Verbatim    bool           // no stemming
	NoStopWords bool
	Slop        int // for the intersections that have none of their own; negative: any
	InOrder     bool
	Fields      []string // the text fields to search; nil: all
	Keys        []string // the keys to search; nil: all

	MinPrefix     int // characters that a prefix or suffix must have
	MaxExpansions int // terms that a pattern may stand for
}

// Plan is immutable once it is made.
type Plan struct {
	// Distances are the names under which vector clauses yield their distances.
	Distances []string

	def     *Definition
	options Options
	root    *node // selects the documents, or those that nearest chooses from
	nearest *node
	yields  []*node // by position in Distances

	allText, stemmed, phonetic fieldMask
	bySound                    *bool // the attribute $phonetic of the clause that is being compiled
	clauses, words, points     int
	err                        error
}

// node is a clause with its fields resolved. A node of kind query.Or without children matches nothing.
type node struct {
	*query.Node
	children []*node
	field    int       // negative in text clauses
	mask     fieldMask // of a text clause
	text     string    // normalized
	stem     string    // of a word; "": the word is searched verbatim
	sound    string    // of a word; see soundOf
	synonyms []string  // the groups of a word
	phrase   bool
	inFields bool // it follows the names of text fields
	vector   vector.Vector
	area     *geo.Search
	shape    *shape.Shape
}

func nothing() *node { return &node{Node: &query.Node{Kind: query.Or, Weight: 1}} }

// NewPlan checks a query. A nil query matches nothing.
func NewPlan(def *Definition, q *query.Node, o Options) (*Plan, error) {
	if o.Language == nil {
		o.Language = def.Language
	}
	p := &Plan{def: def, options: o, allText: def.indexedText, stemmed: def.textMask(NoStem)}
	p.phonetic = p.allText.without(def.textMask(Phonetic))
	mask := p.allText
	if o.Fields != nil {
		mask = p.maskOf(&query.Node{Fields: o.Fields}, false)
	}
	if q != nil && q.Kind == query.Nearest {
		p.nearest = p.onField(q, Vector)
		q = q.Children[0]
	}
	if q != nil {
		p.root = p.compile(q, mask)
	}
	if p.root == nil {
		p.root = nothing()
	}
	return p, p.err
}

// Neighbors returns K of a KNN query, or -1. The distance of KNN is the first of Distances.
func (p *Plan) Neighbors() int {
	if p.nearest == nil {
		return -1
	}
	return p.nearest.Vector.K
}

func (p *Plan) fail(err error) *node {
	if p.err == nil {
		p.err = err
	}
	return nothing()
}

// compile returns nil for a clause that consists of stop words.
func (p *Plan) compile(q *query.Node, mask fieldMask) *node {
	if outer := p.bySound; q.Phonetic != nil {
		p.bySound = q.Phonetic
		defer func() { p.bySound = outer }()
	}
	switch q.Kind {
	case query.All:
		return &node{Node: q}
	case query.And, query.Or, query.Not, query.Optional:
		return p.compileOperator(q, mask)
	case query.InFields:
		n := p.compile(q.Children[0], mask.and(p.maskOf(q, p.options.Dialect > 1)))
		if n != nil {
			n.inFields = true
		}
		return inherit(n, q)
	case query.Phrase:
		return p.compilePhrase(q, mask)
	case query.Tags:
		return p.compileTags(q)
	case query.Range:
		return p.onField(q, Numeric)
	case query.Radius:
		return p.compileRadius(q)
	case query.Shape:
		return p.compileShape(q)
	case query.VectorRange:
		return p.onField(q, Vector)
	case query.Missing:
		field := p.def.Find(q.Field)
		if field < 0 || !p.def.Fields[field].Has(IndexMissing) {
			return p.fail(fmt.Errorf("'ismissing' requires field '%.64s' to be defined with 'INDEXMISSING'", q.Field))
		}
		return &node{Node: q, field: field}
	}
	if q.Kind == query.Word && p.options.Language.Ideographic() && q.Text != "" {
		return p.compilePhrase(q, mask)
	}
	return p.compileWord(q, mask, !p.options.Verbatim)
}

// inherit gives n the attributes of a clause that is left out of the plan.
func inherit(n *node, outer *query.Node) *node {
	if n == nil || outer.Weight == 1 && outer.Slop < 0 && !outer.InOrder {
		return n
	}
	if n.Kind == query.Tags || n.Kind == query.Optional {
		return weigh(n, outer.Weight)
	}
	q := *n.Node
	if q.Weight *= outer.Weight; !n.phrase && (outer.Slop >= 0 || outer.InOrder) {
		q.Slop, q.InOrder = outer.Slop, outer.InOrder
	}
	n.Node = &q
	return n
}

// weigh multiplies the weight of a clause. Tags and optional clauses pass it on to their children; as in Redis, it
// counts twice for a list of tags.
func weigh(n *node, weight float64) *node {
	if weight == 1 {
		return n
	}
	passes := n.Kind == query.Tags || n.Kind == query.Optional
	if passes {
		for _, child := range n.children {
			weigh(child, weight)
		}
	}
	if !passes || len(n.children) > 1 {
		q := *n.Node
		q.Weight *= weight
		n.Node = &q
	}
	return n
}

// unweighted returns a copy of a clause with the weight 1.
func unweighted(q *query.Node) *query.Node {
	plain := *q
	plain.Weight = 1
	return &plain
}

// absorbs reports whether a child of an intersection or union is merged with it. As in Redis, that happens to one of the
// first two, and decides between which words a score measures distances.
func (p *Plan) absorbs(n, child *node) bool {
	first := len(n.children) == 0 || len(n.children) == 1 && p.options.Dialect > 1
	return first && (n.Kind == query.And || n.Kind == query.Or) && child.Kind == n.Kind && !child.phrase && !child.inFields &&
		child.Weight == 1 && child.Slop == n.Slop && child.InOrder == n.InOrder
}

func (p *Plan) compileOperator(q *query.Node, mask fieldMask) *node {
	n := &node{Node: q}
	if o := p.options; q.Kind == query.And && (o.Slop >= 0 || o.InOrder) {
		near := *q
		if near.InOrder = q.InOrder || o.InOrder; q.Slop < 0 {
			near.Slop = o.Slop
		}
		n.Node = &near
	}
	for _, child := range q.Children {
		switch c := p.compile(child, mask); {
		case c == nil:
		case p.absorbs(n, c) && n.InOrder:
			n.children = append(n.children, c.children...)
		case p.absorbs(n, c):
			n.children = append(c.children, n.children...)
		default:
			n.children = append(n.children, c)
		}
	}
	switch {
	case len(n.children) == 0:
		return nil
	case len(n.children) == 1 && (q.Kind == query.And || q.Kind == query.Or):
		return inherit(n.children[0], q)
	case q.Kind == query.Optional:
		n.Node = unweighted(q)
		return weigh(n, q.Weight)
	}
	return n
}

func (p *Plan) unknownField(q *query.Node, name string) *node {
	return p.fail(fmt.Errorf("Unknown field at offset %d near %.64s", q.Offset, name)) //nolint:staticcheck // wire text
}

func (p *Plan) wrongType(q *query.Node, name string, want FieldType) *node {
	return p.fail(fmt.Errorf("Expected a %s field at offset %d near %.64s", want, q.Offset, name)) //nolint:staticcheck // wire text
}

// maskOf resolves the fields of a text clause. Unless it is strict, it ignores names that are not text fields.
func (p *Plan) maskOf(q *query.Node, strict bool) (mask fieldMask) {
	for _, name := range q.Fields {
		switch field := p.def.Find(name); {
		case field >= 0 && p.def.Fields[field].Type == Text:
			mask.add(p.def.Fields[field].textID)
		case strict && field < 0:
			p.unknownField(q, name)
		case strict:
			p.wrongType(q, name, Text)
		}
	}
	return mask.and(p.allText)
}

// onField resolves the field of a clause. In dialect 1, a clause on an unknown field matches nothing.
func (p *Plan) onField(q *query.Node, want FieldType) *node {
	n := &node{Node: q, field: p.def.Find(q.Field)}
	switch {
	case (n.field < 0 || p.def.Fields[n.field].Type != want) && p.options.Dialect < 2:
		return nothing()
	case n.field < 0:
		return p.unknownField(q, q.Field)
	case p.def.Fields[n.field].Type != want:
		return p.wrongType(q, q.Field, want)
	case want != Vector:
		return n
	}
	var err error
	if n.vector, err = p.def.Fields[n.field].ParseVector([]byte(q.Vector.Blob)); err != nil {
		return p.fail(fmt.Errorf("Error parsing vector similarity query: query %w", err)) //nolint:staticcheck // wire text
	}
	if p.clauses++; p.clauses > maxVectorClauses {
		return p.fail(fmt.Errorf("the query has more than %d vector clauses", maxVectorClauses))
	}
	if name := q.Vector.As; name != "" {
		if p.def.Find(name) >= 0 || slices.Contains(p.Distances, name) {
			return p.fail(fmt.Errorf("Property `%.64s` already exists in schema or query", name)) //nolint:staticcheck // wire text
		}
		p.Distances, p.yields = append(p.Distances, name), append(p.yields, n)
	}
	return n
}

// maxVectorClauses bounds the searches of vector indexes, and the distances of each hit.
const maxVectorClauses = 64

func (p *Plan) compileRadius(q *query.Node) *node {
	n, circle := p.onField(q, Geo), shapeOf(q.Circle)
	if !circle.At.Valid() || !(circle.Radius > 0) || math.IsInf(circle.Radius, 0) {
		return p.fail(errors.New("invalid longitude, latitude or radius"))
	}
	n.area = new(circle.Search())
	return n
}

// maxPoints bounds the shapes of a query together, because checking a polygon takes quadratic time.
const maxPoints = 2 * shape.MaxPoints

func (p *Plan) compileShape(q *query.Node) *node {
	n := p.onField(q, GeoShape)
	if p.err != nil {
		return n
	}
	var err error
	if n.shape, err = shape.Parse(q.Text, p.def.Fields[n.field].Spherical); err != nil {
		return p.fail(err)
	}
	if p.points += n.shape.Points(); p.points > maxPoints {
		return p.fail(fmt.Errorf("the shapes of the query have more than %d points", maxPoints))
	}
	return n
}

func shapeOf(c query.Circle) *geo.Shape {
	return &geo.Shape{At: geo.Point{Lon: c.Lon, Lat: c.Lat}, Radius: c.Meters, Unit: 1}
}

var errEmpty = errors.New("Use `INDEXEMPTY` in field creation in order to index and query for empty strings") //nolint:staticcheck // wire text

func (p *Plan) compileTags(q *query.Node) *node {
	n := p.onField(q, Tag)
	if n.Kind != query.Tags {
		return n
	}
	f := &p.def.Fields[n.field]
	for _, tag := range q.Children {
		if tag.Kind == query.Word && tag.Text == "" && !f.Has(IndexEmpty) {
			return p.fail(errEmpty)
		}
		n.children = append(n.children, &node{Node: tag, field: n.field, text: f.normalizeTag(tag.Text)})
	}
	n.Node = unweighted(q)
	return weigh(n, q.Weight)
}

var errNotPhonetic = errors.New("field does not support phonetics")

func (p *Plan) compileWord(q *query.Node, mask fieldMask, stem bool) *node {
	n := &node{Node: q, field: -1, mask: mask, text: text.Fold(q.Text)}
	if q.Kind == query.Word {
		switch {
		case n.text == "" && mask.and(p.def.textMask(IndexEmpty)) == mask:
			return p.fail(errEmpty)
		case !p.options.NoStopWords && p.def.IsStopWord(n.text):
			return nil
		case stem && n.text != "" && mask.and(p.stemmed) != fieldMask{}:
			n.stem = p.options.Language.Stem(n.text)
		}
		if stem {
			n.synonyms = p.def.Synonyms.Groups(n.text)
		}
		switch indexed := mask.and(p.phonetic) != (fieldMask{}); {
		case !indexed && p.bySound != nil && *p.bySound:
			return p.fail(errNotPhonetic)
		case indexed && stem && (p.bySound == nil || *p.bySound):
			n.sound = soundOf(n.text)
		}
	}
	if p.words++; p.words > query.MaxNodes {
		return p.fail(fmt.Errorf("the query has more than %d words", query.MaxNodes))
	}
	return n
}

func (p *Plan) compilePhrase(q *query.Node, mask fieldMask) *node {
	n := &node{Node: &query.Node{Kind: query.And, Weight: q.Weight, Slop: max(q.Slop, 0), InOrder: true}, phrase: true}
	for t := range p.options.Language.Tokens(q.Text) {
		word := &query.Node{Kind: query.Word, Text: t.Word, Weight: 1}
		if c := p.compileWord(word, mask, q.Kind == query.Word && !p.options.Verbatim); p.err != nil {
			return c
		} else if c != nil {
			n.children = append(n.children, c)
		}
	}
	switch len(n.children) {
	case 0:
		return nil
	case 1:
		return inherit(n.children[0], q)
	}
	return n
}

// matcher returns the test of a pattern, and the prefix that all of its matches have. The test is nil if the pattern is
// too short.
func (n *node) matcher(minPrefix int) (prefix string, match func(string) bool) {
	switch {
	case n.Kind == query.Fuzzy:
		return "", text.NewFuzzy(n.text, n.Distance).Match
	case n.Kind == query.Wildcard:
		return n.text[:strings.IndexAny(n.text+"*", "*?\\")], func(s string) bool { return text.MatchWildcard(n.text, s) }
	case utf8.RuneCountInString(n.text) < minPrefix:
		return "", nil
	case n.Kind == query.Prefix:
		return n.text, func(s string) bool { return strings.HasPrefix(s, n.text) }
	case n.Kind == query.Suffix:
		return "", func(s string) bool { return strings.HasSuffix(s, n.text) }
	}
	return "", func(s string) bool { return strings.Contains(s, n.text) }
}

// Highlights reports whether a folded word of a document is one that the query searches for.
func (p *Plan) Highlights(word string) bool {
	return p.root.highlights(p, word, p.options.Language.Stem(word))
}

func (n *node) highlights(p *Plan, word, stem string) bool {
	switch {
	case n.Kind == query.Not || n.Kind == query.Tags:
		return false
	case n.field >= 0:
		return slices.ContainsFunc(n.children, func(c *node) bool { return c.highlights(p, word, stem) })
	case n.Kind == query.Word:
		return word == n.text || n.stem != "" && stem == n.stem || n.sound != "" && soundOf(word) == n.sound ||
			slices.ContainsFunc(p.def.Synonyms.Groups(word), func(group string) bool { return slices.Contains(n.synonyms, group) })
	}
	_, match := n.matcher(p.options.MinPrefix)
	return match != nil && match(word)
}

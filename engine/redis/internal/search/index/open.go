// Opening a run: looking up the terms of a plan, and choosing an iterator for each clause.

package index

import (
	"cmp"
	"math"
	"math/bits"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/engine/redis/internal/search/query"
)

// clause is a node with what the index has for it.
type clause struct {
	*node
	children []*clause
	terms    []expansion
	size     int     // about the most documents that it can match
	share    float64 // of the documents that it matches if its children are independent
	exact    bool    // size is the number of its documents
	cost     cost
}

// needsTerm reports whether every document of the clause is found in the postings of a term.
func (c *clause) needsTerm() bool {
	switch c.Kind {
	case query.And:
		return slices.ContainsFunc(c.children, (*clause).needsTerm)
	case query.Or, query.Tags:
		return !slices.ContainsFunc(c.children, func(child *clause) bool { return !child.needsTerm() })
	}
	return len(c.terms) > 0
}

// expansion is a term that a word or pattern stands for.
type expansion struct {
	*term
	fields  fieldMask
	weights []float32
	weight  float64
}

// maxTerms bounds the terms of all patterns of a query together.
const maxTerms = 1 << 20

// resolve looks up the terms of a clause and estimates its size. It may pause.
func (m *Matches) resolve(n *node) *clause {
	c, all := &clause{node: n}, m.x.ids.len
	if !m.proceed(16) {
		return c
	}
	m.stepWork++
	for _, child := range n.children {
		if c.children = append(c.children, m.resolve(child)); m.err != nil {
			return c
		}
	}
	switch n.Kind {
	case query.And:
		c.size, c.share = all, 1
		for _, child := range c.children {
			c.size, c.share = min(c.size, child.size), c.share*child.share
		}
		return c
	case query.Or, query.Tags:
		for _, child := range c.children {
			c.size, c.share = c.size+child.size, c.share+child.share-c.share*child.share
		}
		c.exact = len(c.children) == 1 && c.children[0].exact
		return c
	case query.Not:
		c.size, c.share = all, 1-c.children[0].share
		return c
	case query.All, query.Optional, query.VectorRange, query.Missing:
		c.size, c.exact = all, n.Kind == query.All
	case query.Range, query.Radius, query.Shape:
		c.exact = n == m.plan.root && n.Kind == query.Range && m.x.fields[n.field].multiples == 0
		for _, s := range m.spans(n) {
			if c.exact {
				c.size += s.count()
			} else {
				c.size += s.estimate()
			}
		}
	default:
		m.resolveTerms(c)
	}
	c.share = min(float64(c.size)/float64(max(all, 1)), 1)
	return c
}

// spans returns the numbers of a range, or the geohashes of the cells that cover a circle.
func (m *Matches) spans(n *node) (list []span) {
	numbers := &m.x.fields[n.field].numbers
	if n.Kind == query.Range {
		return []span{numbers.between(n.Min, n.Max)}
	}
	if n.Kind == query.Shape {
		return m.shapeSpans(n)
	}
	cover := shapeOf(n.Circle).Cover()
	for _, cell := range cover.Cells() {
		list = append(list, numbers.between(cell.Scores()))
	}
	return list
}

// resolveTerms looks up a word, tag or pattern. As in Redis, the weight of a word does not extend to its stem.
func (m *Matches) resolveTerms(c *clause) {
	d, def := m.x.words, m.x.Definition()
	if c.field >= 0 {
		d = m.x.fields[c.field].tags
	}
	add := func(t *term, fields fieldMask, weight float64) {
		if t == nil || c.field < 0 && fields == (fieldMask{}) {
			return
		}
		e := expansion{term: t, fields: fields, weight: weight}
		if c.field < 0 && strings.HasPrefix(t.text, stemPrefix) {
			e.weights = def.stemWeights
		} else if c.field < 0 {
			e.weights = def.weights
		}
		c.terms, c.size = append(c.terms, e), c.size+int(t.documents)
	}
	if c.Kind == query.Word {
		add(d.byText[c.text], c.mask, c.Weight)
	} else if prefix, match := c.matcher(m.plan.options.MinPrefix); match != nil {
		left := min(m.plan.options.MaxExpansions, maxTerms-m.expansions)
		onlyWords := c.field < 0 && c.Kind != query.Fuzzy && def.textMask(SuffixTrie) != def.indexedText
		m.eachTerm(d, prefix, func(t *term) bool {
			if t.text == "" || !match(t.text) || onlyWords && isDerived(t.text) {
				return true
			}
			if len(c.terms) == left {
				m.Truncated = true
				return false
			}
			add(t, c.mask, 1)
			return true
		})
	}
	for _, group := range c.synonyms {
		add(d.byText[synonymPrefix+group], c.mask, 1)
	}
	if c.sound != "" {
		add(d.byText[c.sound], c.mask, 1)
	}
	if stemmed := c.mask.and(m.plan.stemmed); c.stem != "" {
		add(d.byText[stemPrefix+c.stem], stemmed, 1)
		if c.stem != c.text {
			add(d.byText[c.stem], stemmed, 1)
		}
	}
	m.expansions += len(c.terms)
	c.exact = len(c.terms) == 1 && !m.masks(c.terms[0])
	m.reserve(int64(len(c.terms)) * readerBytes)
}

const readerBytes = 288 // with its expansion, and its branch of a union

// masks reports whether the occurrences of a term have to be read to know if a document matches.
func (m *Matches) masks(t expansion) bool {
	return t.weights != nil && (t.fields != m.x.Definition().indexedText || m.x.timedFields > 0)
}

// eachTerm calls f for the terms with a prefix in order, until it returns false. It may pause between calls.
func (m *Matches) eachTerm(d *dictionary, prefix string, f func(*term) bool) {
	for next := (&term{text: prefix}); next != nil && m.proceed(0); {
		from, work := next, 0
		next = nil
		d.sorted.AscendGreaterOrEqual(from, func(t *term) bool {
			if work >= workSlice {
				next = t
				return false
			}
			work += 1 + len(t.text)/4
			return strings.HasPrefix(t.text, prefix) && f(t)
		})
		m.work += work
	}
}

// open returns the iterator of a clause that will be asked about so many candidates. It may pause.
func (m *Matches) open(c *clause, candidates int) iterator {
	if !m.proceed(8) {
		return &empty{}
	}
	if c.Weight != math.Trunc(c.Weight) {
		m.rounds = true
	}
	it := m.openKind(c, candidates)
	if m.x.timedFields > 0 && (c.Kind == query.Tags || c.Kind == query.Range || c.Kind == query.Radius || c.Kind == query.Shape) {
		it = &unexpired{it, m, c.field}
	}
	if m.Profile && !isEmpty(it) {
		return &measured{iterator: it, cost: &c.cost}
	}
	return it
}

func isEmpty(it iterator) bool {
	_, ok := it.(*empty)
	return ok
}

func (m *Matches) openKind(c *clause, candidates int) iterator {
	switch c.Kind {
	case query.All:
		return &everything{constant{m, match{kind: wildcardMatch, weight: c.Weight}}}
	case query.And:
		return m.openIntersection(c, candidates)
	case query.Or, query.Tags:
		var children []iterator
		for _, child := range c.children {
			if it := m.open(child, candidates); !isEmpty(it) {
				children = append(children, it)
			}
		}
		if len(children) == 1 && c.Weight == 1 && (c.Kind == query.Or || len(c.children) == 1) {
			return children[0]
		}
		return m.newUnion(orMatch, c.Weight, children)
	case query.Not:
		return &negation{constant{m: m}, m.open(c.children[0], candidates)}
	case query.Optional:
		return &optional{iterator: m.open(c.children[0], candidates)}
	case query.Missing:
		var present iterator = &empty{}
		if t := m.x.presence.byText[c.Field]; t != nil {
			present = &unexpired{m.newReader(expansion{term: t}), m, c.field}
		}
		return &negation{constant{m: m}, present}
	case query.Range, query.Radius:
		return m.openNumbers(c, candidates)
	case query.Shape:
		return m.openShapes(c, candidates)
	case query.VectorRange:
		return m.openVectorRange(c.node, candidates)
	}
	if c.Kind == query.Word && len(c.terms) == 1 {
		return m.newReader(c.terms[0])
	}
	readers := make([]iterator, len(c.terms))
	for i, t := range c.terms {
		readers[i] = m.newReader(t)
	}
	if c.Kind == query.Word {
		return m.newUnion(orMatch, 1, readers)
	}
	return m.newUnion(patternMatch, c.Weight, readers)
}

func (m *Matches) newReader(t expansion) *reader {
	r := &reader{m: m, term: t.term, idf: m.idf(int(t.documents)), weights: t.weights, fields: t.fields, masked: m.masks(t)}
	r.result = match{kind: termMatch, weight: t.weight, reader: r}
	return r
}

func (m *Matches) newUnion(kind matchKind, weight float64, children []iterator) iterator {
	if len(children) == 0 {
		return &empty{}
	}
	u := &union{m: m, result: match{kind: kind, weight: weight}, children: children, heap: make([]branch, len(children))}
	u.rewind()
	return u
}

// openIntersection lets the rarest child lead. The others are asked only about its documents.
func (m *Matches) openIntersection(c *clause, candidates int) iterator {
	a := &intersection{m: m, result: match{kind: andMatch, weight: c.Weight, parts: make([]*match, len(c.children))},
		slop: c.Slop, inOrder: c.InOrder}
	if a.inOrder && a.slop < 0 {
		a.slop = math.MaxInt32
	}
	type opened struct {
		*clause
		iterator
	}
	children := make([]opened, len(c.children))
	leader := slices.IndexFunc(c.children, func(child *clause) bool { return child.size == c.size })
	for i, child := range c.children {
		if i == leader {
			children[i] = opened{child, m.open(child, candidates)}
		} else {
			children[i] = opened{child, m.open(child, min(candidates, c.size))}
		}
		if isEmpty(children[i].iterator) {
			return children[i].iterator
		}
	}
	sorted := func(key func(opened) int) []iterator {
		list := make([]iterator, 0, len(children))
		for _, o := range slices.SortedStableFunc(slices.Values(children), func(a, b opened) int { return cmp.Compare(key(a), key(b)) }) {
			list = append(list, o.iterator)
		}
		return list
	}
	a.byRarity = sorted(func(o opened) int { return o.size })
	a.children = sorted(func(o opened) int { // Redis measures the distances between words in this order
		if a.inOrder || o.Kind == query.And {
			return 0
		} else if o.Kind == query.Range || o.Kind == query.Radius {
			return o.size + m.bucketSize()
		}
		return o.size
	})
	return a
}

// bucketSize is about how many numbers Redis keeps together. Its scores depend on that: it reckons the size of a range
// in whole buckets, and only one that spans several of them counts in spread.
func (m *Matches) bucketSize() int { return min(m.documents/5, 2000) }

// openNumbers lists the documents of a range or radius if they are few, and otherwise reads the column for each
// candidate. A list costs a fraction of such a read for each entry, but has to be complete before the first hit.
func (m *Matches) openNumbers(c *clause, candidates int) iterator {
	base := constant{m, match{kind: numberMatch, weight: 1}} // as in Redis, $weight has no effect
	if c.size == 0 {
		return &empty{}
	}
	if c.Kind == query.Radius || c.Min < c.Max && c.size > m.bucketSize()*2/3 && m.documents > 16 {
		base.result.kind = rangeMatch
	}
	if c.size > 2*candidates || c.size > m.x.ids.len/8 {
		return &filter{base, m.acceptsNumber(c.node)}
	}
	return m.listNumbers(c, base)
}

// listNumbers collects the documents in the spans of a clause.
func (m *Matches) listNumbers(c *clause, base constant) iterator {
	if !m.reserve(int64(c.size) * 8) {
		return &empty{}
	}
	ids := make([]DocID, 0, c.size)
	for _, s := range m.spans(c.node) {
		for pairs := range s.chunks {
			for _, p := range pairs {
				if c.area == nil || c.inArea(p.key) {
					ids = append(ids, DocID(p.value))
				}
			}
		}
	}
	m.work += c.size / 2
	return &idList{constant: base, ids: sortIDs(ids)}
}

// sortIDs sorts in place and removes duplicates. Many IDs in a narrow range go through a bitmap, which takes linear time.
func sortIDs(ids []DocID) []DocID {
	if len(ids) < 64 || slices.IsSorted(ids) {
		slices.Sort(ids)
		return slices.Compact(ids)
	}
	low, high := slices.Min(ids), slices.Max(ids)
	if (high-low)/64 > DocID(min(16*len(ids), max(len(ids), 1<<14))) {
		slices.Sort(ids)
		return slices.Compact(ids)
	}
	bitmap := make([]uint64, (high-low)/64+1)
	for _, id := range ids {
		bitmap[(id-low)/64] |= 1 << ((id - low) % 64)
	}
	ids = ids[:0]
	for i, word := range bitmap {
		for ; word != 0; word &= word - 1 {
			ids = append(ids, low+DocID(64*i+bits.TrailingZeros64(word)))
		}
	}
	return ids
}

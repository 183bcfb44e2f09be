// The second phase of a run: matching one document.

package index

import (
	"math"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/engine/redis/geo"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/query"
)

// match reports whether a document matches a clause.
func (r *Result) match(n *node, doc *Document) bool {
	r.work += 1 + len(n.terms)
	switch n.Kind {
	case query.All, query.Optional:
		return true
	case query.And:
		for _, child := range n.children {
			if !r.match(child, doc) {
				return false
			}
		}
		return n.Slop < 0 && !n.InOrder || r.isClose(n, doc)
	case query.Or:
		return slices.ContainsFunc(n.children, func(child *node) bool { return r.match(child, doc) })
	case query.Not:
		return !r.match(n.children[0], doc)
	}
	if n.field < 0 {
		for range r.tokens(n, doc) {
			return true
		}
		return false
	}
	values := doc.valuesOf(n.field, r.Now)
	switch n.Kind {
	case query.Missing:
		return len(values) == 0
	case query.VectorRange:
		_, ok := n.distances[doc.id]
		return ok && len(values) > 0
	}
	return slices.ContainsFunc(values, n.matchValue)
}

func (n *node) matchValue(v value) bool {
	switch {
	case !v.indexed:
		return false
	case n.Kind == query.Range:
		return v.number >= n.Min && v.number <= n.Max
	case n.Kind == query.Radius:
		_, ok := n.area.Holds(geo.FromScore(v.number), false)
		return ok
	}
	return n.findTag(v.text) != nil
}

func (n *node) findTag(tag string) *termMatch {
	i, found := slices.BinarySearchFunc(n.terms, tag, func(t termMatch, tag string) int { return strings.Compare(t.text, tag) })
	if !found {
		return nil
	}
	return &n.terms[i]
}

// tokens yields the occurrences that match a text clause, term by term, with the position of the term in n.terms.
func (r *Result) tokens(n *node, doc *Document) func(func(int, token) bool) {
	return func(yield func(int, token) bool) {
		live := r.liveText(doc)
		for i := range n.terms {
			mask := n.terms[i].mask.and(live)
			for _, t := range doc.occurrences(n.terms[i].id) {
				if r.work++; mask.has(t.textID()) && !yield(i, t) {
					return
				}
			}
		}
	}
}

// liveText returns the text fields that have not expired in a document.
func (r *Result) liveText(doc *Document) (live fieldMask) {
	if !doc.hasExpiredField(r.Now) {
		return r.plan.allText
	}
	for i, f := range r.plan.def.Fields {
		if f.Type == Text && len(doc.valuesOf(i, r.Now)) > 0 {
			live.add(f.textID)
		}
	}
	return live
}

// appendPositions appends the positions of the words that make a document match a clause to r.positions.
func (r *Result) appendPositions(n *node, doc *Document) {
	switch {
	case n.field < 0:
		for _, t := range r.tokens(n, doc) {
			r.positions = append(r.positions, t.position())
		}
	case n.Kind == query.And:
		for _, child := range n.children {
			r.appendPositions(child, doc)
		}
	case n.Kind == query.Or || n.Kind == query.Optional:
		for _, child := range n.children {
			if r.match(child, doc) {
				r.appendPositions(child, doc)
			}
		}
	}
}

// childPositions returns the sorted positions of each child that has some. They are valid until r.positions is cut
// back to its previous length.
func (r *Result) childPositions(n *node, doc *Document) (lists [][]int32) {
	for _, child := range n.children {
		if r.overdue(1) { // nested clauses are matched once for each level
			break
		}
		start := len(r.positions)
		if n.Kind == query.And || r.match(child, doc) {
			r.appendPositions(child, doc)
		}
		if list := slices.Clip(r.positions[start:]); len(list) > 0 {
			slices.Sort(list)
			lists = append(lists, list)
		}
	}
	return lists
}

// isClose reports whether the children of an intersection occur within its slop, and in order if it asks for that.
func (r *Result) isClose(n *node, doc *Document) bool {
	defer func(start int) { r.positions = r.positions[:start] }(len(r.positions))
	lists, slop := r.childPositions(n, doc), n.Slop
	if slop < 0 {
		slop = math.MaxInt32
	}
	switch {
	case r.stopped():
		return false
	case len(lists) < 2:
		return true
	case n.InOrder:
		return r.occurInOrder(lists, slop)
	}
	for !r.overdue(len(lists)) {
		first, last := 0, lists[0][0]
		for i, list := range lists {
			if last = max(last, list[0]); list[0] < lists[first][0] {
				first = i
			}
		}
		if int(last-lists[first][0])-(len(lists)-1) <= slop {
			return true
		}
		if lists[first] = lists[first][1:]; len(lists[first]) == 0 {
			break
		}
	}
	return false
}

func (r *Result) occurInOrder(lists [][]int32, slop int) bool {
	for _, first := range lists[0] {
		last := first
		for i := 1; i < len(lists); i++ {
			for len(lists[i]) > 0 && lists[i][0] <= last {
				lists[i] = lists[i][1:]
			}
			if len(lists[i]) == 0 {
				return false
			}
			last = lists[i][0]
		}
		if int(last-first)-(len(lists)-1) <= slop {
			return true
		}
		if r.overdue(len(lists)) {
			break
		}
	}
	return false
}

// The first phase of a run: selecting candidates from the index's structures, under its read lock.

package index

import (
	"slices"
	"strings"
	"time"

	"github.com/RoaringBitmap/roaring/v2"

	"github.com/cachesrv/cachesrv/engine/redis/internal/search/query"
)

// candidates returns a new set with at least the documents that match n; exact reports that it has no others. The set
// is meaningless if the run has stopped.
func (r *Result) candidates(n *node) (set *roaring.Bitmap, exact bool) {
	if r.stopped() {
		return roaring.New(), false
	}
	start := time.Now()
	set, exact = r.evaluate(n)
	n.count, n.took = set.GetCardinality(), time.Since(start)
	r.pause(16 + len(r.x.docs)/256)
	return set, exact
}

func (r *Result) evaluate(n *node) (set *roaring.Bitmap, exact bool) {
	switch n.Kind {
	case query.All:
		return r.x.all.Clone(), true
	case query.And:
		return r.intersection(n)
	case query.Or:
		set, exact = roaring.New(), true
		for _, child := range n.children {
			other, ok := r.candidates(child)
			set.Or(other)
			exact = exact && ok
		}
		return set, exact
	case query.Not:
		if set, exact = r.candidates(n.children[0]); exact {
			return roaring.AndNot(r.x.all, set), true
		}
		return r.x.all.Clone(), false
	case query.Optional:
		r.candidates(n.children[0]) // looks up the terms for scoring
		return r.x.all.Clone(), true
	case query.Missing:
		return roaring.AndNot(r.x.all, r.x.fields[n.field].present), true
	case query.Range:
		return r.numbers(n.field, n.Min, n.Max), true
	case query.Radius:
		set = roaring.New()
		cover := shapeOf(n.Circle).Cover()
		for _, cell := range cover.Cells() {
			from, to := cell.Scores()
			set.Or(r.numbers(n.field, from, to))
		}
		return set, false
	case query.VectorRange:
		return r.withinRange(n), true
	}
	return r.termCandidates(n)
}

func (r *Result) intersection(n *node) (set *roaring.Bitmap, exact bool) {
	exact = n.Slop < 0 && !n.InOrder
	for _, child := range n.children {
		other, ok := r.candidates(child)
		if exact = exact && ok; set == nil {
			set = other
		} else {
			set.And(other)
		}
	}
	return set, exact
}

// numbers returns the documents with a value from low to high.
func (r *Result) numbers(field int, low, high float64) *roaring.Bitmap {
	set := roaring.New()
	var ids []uint32
	var dense []uint64 // replaces ids once it is smaller
	for next, more := (number{value: low}), true; more; {
		more = false
		seen := 0
		r.x.fields[field].numbers.AscendGreaterOrEqual(next, func(e number) bool {
			if seen++; e.value > high || seen > workSlice {
				next, more = e, e.value <= high
				return false
			}
			if int(e.id/64) < len(dense) {
				dense[e.id/64] |= 1 << (e.id % 64)
			} else {
				ids = append(ids, e.id)
			}
			return true
		})
		if more = r.pause(seen) && more; more && dense == nil {
			dense = make([]uint64, len(r.x.docs)/64+1)
		}
	}
	slices.Sort(ids)
	set.AddMany(ids)
	if dense != nil {
		set.Or(roaring.FromDense(dense, true))
	}
	return set
}

// termCandidates looks up the terms of a text or tag clause.
func (r *Result) termCandidates(n *node) (set *roaring.Bitmap, exact bool) {
	switch {
	case n.Kind == query.Tags:
		for _, tag := range n.children {
			r.lookUp(n, tag, r.x.fields[n.field].tags)
		}
		slices.SortFunc(n.terms, func(a, b termMatch) int { return strings.Compare(a.text, b.text) })
	case n.mask != fieldMask{}:
		r.lookUp(n, n, r.x.words)
		if n.sound != "" {
			n.addTerm(r.x.stems.find(n.sound), n.mask)
		}
		if n.stem != "" {
			n.addTerm(r.x.stems.find(n.stem), n.mask.and(r.plan.stemmed))
		}
		if n.stem != "" && n.stem != n.text {
			n.addTerm(r.x.words.find(n.stem), n.mask.and(r.plan.stemmed))
		}
	}
	set, exact = roaring.New(), true
	for _, t := range n.terms {
		t.addTo(set)
		exact = exact && (n.Kind == query.Tags || t.mask == r.plan.allText)
		if !r.pause(8 + t.documents/64) {
			break
		}
	}
	return set, exact
}

func (n *node) addTerm(t *term, mask fieldMask) {
	if t != nil {
		n.terms = append(n.terms, termMatch{t, mask, t.len()})
	}
}

// maxTerms bounds the terms of all patterns of a query together.
const maxTerms = 1 << 20

// lookUp adds the terms that a word or pattern stands for to n.
func (r *Result) lookUp(n, pattern *node, d *dictionary) {
	if pattern.Kind == query.Word {
		n.addTerm(d.find(pattern.text), n.mask)
		r.pause(16)
		return
	}
	prefix, match := pattern.matcher(r.plan.options.MinPrefix)
	left := min(r.plan.options.MaxExpansions, maxTerms-r.expansions)
	for next, more := prefix, match != nil && !r.stopped(); more; {
		more = false
		work := 0
		d.tree.AscendGreaterOrEqual(entry{text: next}, func(e entry) bool {
			if !strings.HasPrefix(e.text, prefix) {
				return false
			}
			if work >= workSlice {
				next, more = e.text, true
				return false
			}
			if work += 1 + len(e.text)/4; e.text == "" || !match(e.text) {
				return true
			}
			if left--; left < 0 {
				r.Truncated = true
				return false
			}
			r.expansions++
			n.addTerm(e.term, n.mask)
			return true
		})
		more = r.pause(work) && more
	}
}

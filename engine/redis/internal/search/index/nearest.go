// Vector clauses: the nearest neighbors, and those within a radius.

package index

import (
	"cmp"
	"slices"
	"time"

	"github.com/RoaringBitmap/roaring/v2"

	"github.com/cachesrv/cachesrv/engine/redis/internal/search/query"
	"github.com/cachesrv/cachesrv/engine/redis/internal/vector"
)

// A search of the vector index holds the read lock throughout. One that would take long is replaced by an exact scan,
// which can pause.
const (
	graphTime     = 25 * time.Millisecond
	maxDirectScan = 1 << 21 // elements of a FLAT index that are scanned without a pause
)

// distance returns the distance to the nearest of a document's vectors.
func (r *Result) distance(n *node, doc *Document) (nearest float32, found bool) {
	values := doc.valuesOf(n.field, r.Now)
	if len(values) == 0 {
		return 0, false
	}
	for i := range int(values[0].number) {
		if d, ok := r.x.fields[n.field].vectors.Distance(n.vector, label(doc.id, i)); ok && (!found || d < nearest) {
			nearest, found = d, true
		}
	}
	return nearest, found
}

// direct returns the query for the vector index, and whether that should be asked rather than scanned.
func (r *Result) direct(n *node) (q vector.Query, ok bool) {
	f := &r.plan.def.Fields[n.field]
	q.EF, q.Epsilon = cmp.Or(n.Vector.EF, f.EFRuntime), float32(cmp.Or(n.Vector.Epsilon, f.Epsilon))
	if q.Deadline = time.Now().Add(graphTime); !r.Deadline.IsZero() && r.Deadline.Before(q.Deadline) {
		q.Deadline = r.Deadline
	}
	return q, !n.Vector.Exact && (f.Vector.M > 0 || r.x.fields[n.field].vectors.Len() <= maxDirectScan/f.Vector.Dim)
}

// scan calls f with the distance of each document in a set; nil is all documents.
func (r *Result) scan(n *node, set *roaring.Bitmap, f func(*Document, float32)) {
	if set == nil {
		set = r.x.all.Clone()
	}
	r.eachDocument(set, 4+r.plan.def.Fields[n.field].Vector.Dim/64, func(doc *Document) {
		if d, ok := r.distance(n, doc); ok {
			f(doc, d)
		}
	})
}

// withinRange finds the documents of a VECTOR_RANGE clause and keeps their distances.
func (r *Result) withinRange(n *node) *roaring.Bitmap {
	set, radius := roaring.New(), float32(n.Max)
	n.distances = map[uint32]float32{}
	add := func(doc *Document, d float32) {
		if doc != nil && d <= radius && set.CheckedAdd(doc.id) {
			n.distances[doc.id] = d
		}
	}
	if q, ok := r.direct(n); ok {
		if hits, err := r.x.fields[n.field].vectors.Range(n.vector, radius, q, nil); err == nil {
			for _, hit := range hits {
				add(r.x.document(uint32(hit.Label)), hit.Distance)
			}
			r.pause(workSlice)
			return set
		}
		r.pause(workSlice)
	}
	if !r.stopped() {
		r.scan(n, nil, add)
	}
	return set
}

// remeasure updates the VECTOR_RANGE clauses for a document that was written after they were evaluated. The read lock is
// held.
func (r *Result) remeasure(n *node, doc *Document) {
	for _, child := range n.children {
		r.remeasure(child, doc)
	}
	if n.Kind != query.VectorRange || n.distances == nil {
		return
	}
	if d, ok := r.distance(n, doc); ok && d <= float32(n.Max) {
		n.distances[doc.id] = d
	} else {
		delete(n.distances, doc.id)
	}
}

// neighbor is a candidate of KNN.
type neighbor struct {
	doc      *Document
	distance float32
}

func compareNeighbors(a, b neighbor) int {
	return cmp.Or(cmp.Compare(a.distance, b.distance), cmp.Compare(a.doc.seq, b.doc.seq))
}

// selectNearest finds the K nearest documents of a set that are hits; nil is all documents.
func (r *Result) selectNearest(set *roaring.Bitmap, exact bool) {
	n, start := r.plan.nearest, time.Now()
	k := min(n.Vector.K, len(r.x.byKey))
	if k == 0 {
		return
	}
	accepts := func(doc *Document) bool {
		if doc.seq > r.startSeq {
			r.dropDeadTerms()
			r.remeasure(r.plan.root, doc)
		}
		return r.accepts(doc, exact)
	}
	found, ok := r.searchNearest(n, k, set, accepts)
	if !ok && r.pause(workSlice) {
		found = r.scanNearest(n, k, set, accepts)
	}
	n.distances = make(map[uint32]float32, len(found))
	for _, one := range found {
		n.distances[one.doc.id] = one.distance
		r.Hits = append(r.Hits, Hit{Document: one.doc})
	}
	n.count, n.took = uint64(len(found)), time.Since(start)
}

// searchNearest asks the vector index. It returns false if a scan is cheaper, or if this search has taken too long.
func (r *Result) searchNearest(n *node, k int, set *roaring.Bitmap, accepts func(*Document) bool) ([]neighbor, bool) {
	vectors := r.x.fields[n.field].vectors
	q, ok := r.direct(n)
	if set != nil && ok {
		// A graph search computes about 20 distances for each candidate that it keeps, and has to pass over the documents
		// that the filter rejects.
		size, all := float64(set.GetCardinality()), float64(vectors.Len())
		ok = vectors.Options().M > 0 && size*size > 20*float64(max(q.EF, k))*all
	}
	if !ok {
		return nil, false
	}
	q.Filter = func(l uint64) bool {
		doc := r.x.document(uint32(l))
		return doc != nil && (set == nil || set.Contains(doc.id)) && len(doc.valuesOf(n.field, r.Now)) > 0 && accepts(doc)
	}
	for q.K = k; ; q.K *= 2 { // repeats only if documents have several vectors
		hits, err := vectors.Search(n.vector, q, nil)
		found := make([]neighbor, 0, len(hits))
		seen := roaring.New()
		for _, hit := range hits {
			if id := uint32(hit.Label); seen.CheckedAdd(id) {
				found = append(found, neighbor{r.x.docs[id], hit.Distance})
			}
		}
		if err != nil || len(found) >= k || len(hits) < q.K {
			slices.SortFunc(found, compareNeighbors)
			return found[:min(k, len(found))], err == nil
		}
	}
}

func (r *Result) scanNearest(n *node, k int, set *roaring.Bitmap, accepts func(*Document) bool) []neighbor {
	best := NewTop(k, compareNeighbors)
	r.scan(n, set, func(doc *Document, d float32) {
		if one := (neighbor{doc, d}); best.Wants(one) && accepts(doc) {
			best.Add(one)
		}
	})
	return best.Sorted()
}

// Vector clauses: the nearest neighbors, and those within a radius.

package index

import (
	"cmp"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/internal/search/expr"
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
func (m *Matches) distance(n *node, slot uint32) (nearest float32, found bool) {
	if m.x.fieldExpired(slot, n.field, m.Now) {
		return 0, false
	}
	for i := 0; i == 0 || m.plan.def.JSON; i++ {
		d, ok := m.x.fields[n.field].vectors.Distance(n.vector, label(slot, i))
		if !ok {
			break
		}
		if m.work += 4 + len(n.vector.Data)/256; !found || d < nearest {
			nearest, found = d, true
		}
	}
	return nearest, found
}

// direct returns the query for the vector index, and whether that may be asked.
func (m *Matches) direct(n *node) (q vector.Query, ok bool) {
	f := &m.plan.def.Fields[n.field]
	q.EF, q.Epsilon = cmp.Or(n.Vector.EF, f.EFRuntime), float32(cmp.Or(n.Vector.Epsilon, f.Epsilon))
	if q.Deadline = time.Now().Add(graphTime); !m.Deadline.IsZero() && m.Deadline.Before(q.Deadline) {
		q.Deadline = m.Deadline
	}
	return q, !n.Vector.Exact && (f.Vector.M > 0 || m.x.fields[n.field].vectors.Len() <= maxDirectScan/f.Vector.Dim)
}

// idOf returns the document of a vector, or 0 if its key is only reserved or its field has expired.
func (m *Matches) idOf(n *node, label uint64) DocID {
	doc := m.x.docs.at(uint32(label))
	if doc == nil || m.x.fieldExpired(uint32(label), n.field, m.Now) {
		return 0
	}
	return doc.id
}

// openVectorRange lists the documents of a VECTOR_RANGE clause, or measures each candidate if those are few.
func (m *Matches) openVectorRange(n *node, candidates int) iterator {
	vectors, radius := m.x.fields[n.field].vectors, float32(n.Max)
	few := vectors.Len() / 4
	if vectors.Options().M > 0 {
		few = min(few, 256)
	}
	if q, ok := m.direct(n); ok && candidates > few {
		m.work += workSlice
		if hits, err := vectors.Range(n.vector, radius, q, nil); err == nil {
			ids := make([]DocID, len(hits))
			for i, hit := range hits {
				ids[i] = m.idOf(n, hit.Label)
			}
			m.reserve(int64(len(ids)) * 8)
			return &idList{ids: sortIDs(ids)}
		}
	}
	return &filter{constant{m: m}, func(slot uint32) bool {
		d, ok := m.distance(n, slot)
		return ok && d <= radius
	}}
}

// findNeighbors finds the K nearest of the documents that the root matches. After an error it goes on with the next
// call, unless the caller makes do with the nearest so far.
func (m *Matches) findNeighbors(partial bool) {
	if m.searched {
		return
	}
	n, start := m.plan.nearest, time.Now()
	if m.nearest == nil {
		m.nearest = NewRanking(min(n.Vector.K, m.x.ids.len), false)
		if m.nearest.k == 0 || m.searchNearest(n, m.nearest) {
			m.finish()
		}
	}
	m.scanNearest(n, m.nearest)
	if m.nearestCost.took += time.Since(start); m.err == nil || partial {
		m.searched, m.neighbors = true, m.nearest.Sorted()
		m.nearestCost.matches = uint64(len(m.neighbors))
		m.finish()
	}
}

func (m *Matches) scanNearest(n *node, best *Ranking) {
	for m.rewind(); m.unfinished() && m.advance(); {
		if d, ok := m.distance(n, m.slot()); ok {
			m.offer(best, expr.Num(float64(d)))
		}
	}
}

// visit makes a document the current one, whatever the position, and reports whether it is a hit.
func (m *Matches) visit(id DocID) bool {
	m.rewind()
	return id != 0 && m.test(id) == id
}

// searchNearest asks the vector index. It returns false if a scan is cheaper, or if this search has taken too long.
func (m *Matches) searchNearest(n *node, best *Ranking) bool {
	vectors := m.x.fields[n.field].vectors
	q, ok := m.direct(n)
	filtered := m.plan.root.Kind != query.All || m.only != nil
	if filtered && ok {
		// A graph search computes about 20 distances for each candidate that it keeps, seeks it in each term, and has to
		// pass over the documents that the filter rejects.
		size, all := m.clause.share*float64(m.documents), float64(vectors.Len())
		if m.only != nil {
			size = min(size, float64(len(m.only.ids)))
		}
		ok = vectors.Options().M > 0 && size*size > float64((20+4*m.expansions)*max(q.EF, best.k))*all
	}
	if !ok || m.x.lastID != m.horizon && filtered { // lists of IDs lack the keys that were written since the start
		return false
	}
	unrestricted := !filtered && m.Visible == nil && m.x.timedKeys == 0
	q.Filter = func(label uint64) bool {
		id := m.idOf(n, label)
		return id != 0 && (unrestricted || m.visit(id))
	}
	for q.K = best.k; ; q.K *= 2 { // repeats only if documents have several vectors
		hits, err := vectors.Search(n.vector, q, nil)
		if err != nil || m.err != nil {
			m.work += workSlice
			return false
		}
		if found := distinct(hits, m.plan.def.JSON); len(found) >= best.k || len(hits) < q.K {
			m.rankNeighbors(n, found, best)
			return true
		}
	}
}

// distinct keeps the first vector of each document, if those can have several.
func distinct(hits []vector.Hit, several bool) (kept []vector.Hit) {
	if !several {
		return hits
	}
	seen := make(map[uint32]bool, len(hits))
	for _, hit := range hits {
		if slot := uint32(hit.Label); !seen[slot] {
			seen[slot], kept = true, append(kept, hit)
		}
	}
	return kept
}

func (m *Matches) rankNeighbors(n *node, found []vector.Hit, best *Ranking) {
	for _, one := range found {
		id := m.idOf(n, one.Label)
		if hit := best.Offer(expr.Num(float64(one.Distance)), id); hit != nil {
			m.visit(id)
			m.describe(hit)
		}
	}
	m.reserve(int64(len(found)) * m.rankedBytes())
}

// Searches: nearest neighbours, filters and ranges, in the graph or by a scan.

package vector

import (
	"math"
	"math/bits"
	"slices"
	"time"
)

// Query holds the parameters of a search.
type Query struct {
	K  int // hits wanted
	EF int // candidates to keep; raised to K
	// Filter selects the labels that may be hits. It is called only for vectors that are near enough to matter.
	Filter func(label uint64) bool
	Exact  bool // scan, even if there is a graph
	// Effort ends a filtered search at that many nodes, with the hits found so far. With 0, a search that the graph
	// does not answer quickly becomes a scan, so it returns K hits if as many match.
	Effort   int
	Epsilon  float32   // Range follows links up to (1+Epsilon) times the radius
	Deadline time.Time // zero: none
	// Yield, if set, is called when the deadline of a Search has passed, and may release the owner's lock meanwhile. It
	// returns the graph to continue in, and the next deadline. That graph must have the same vectors in the same slots,
	// and may have more. With nil, the search returns ErrTimeout and no hits, and does not read the old graph again.
	Yield func() (*Graph, time.Time)
}

// Hit is one result of a search.
type Hit struct {
	Label    uint64
	Distance float32
}

const (
	maxBeam = 4096 // the beam is a sorted array, so a wider search scans instead
	// A graph search computes at least this many distances per candidate that it keeps, at random addresses. A scan of
	// fewer vectors is faster, and exact.
	scanFactor = 8
	rangeEF    = 32 // candidates that lead a range search into its radius
)

var anyDistance = float32(math.Inf(1))

// Search appends the K nearest vectors to hits, nearest first. With ErrTimeout it returns those found so far.
func (g *Graph) Search(v Vector, q Query, hits []Hit) ([]Hit, error) {
	k := min(q.K, g.n)
	if k <= 0 {
		return hits, nil
	}
	w := g.worker()
	defer w.release()
	w.limit(&q)
	w.yield = q.Yield
	ef := max(q.EF, k)
	limited := q.Filter != nil && q.Effort > 0 && q.Effort < g.n
	var found []candidate
	switch {
	case q.Exact || g.options.M == 0 || !limited && g.scans(ef):
	case q.Filter == nil:
		found = w.searchLayer(v, w.descend(v, g.entry, 0), 0, ef)
	case limited:
		found = w.searchFiltered(v, w.descend(v, g.entry, 0), ef, q.Filter, q.Effort)
		return w.appendHits(hits, found[:min(k, len(found))])
	default:
		found = w.searchFiltered(v, w.descend(v, g.entry, 0), ef, q.Filter, ef+g.n/(4*scanFactor))
		if len(w.frontier) > 0 && !w.timedOut {
			found = nil // the filter is too selective for the graph
		}
	}
	if len(found) < k && !w.timedOut {
		found = w.scan(v, k, anyDistance, q.Filter)
	}
	return w.appendHits(hits, found[:min(k, len(found))])
}

func (g *Graph) scans(ef int) bool { return ef > maxBeam || ef*scanFactor >= g.n }

// Range appends the vectors within radius to hits, nearest first. It ignores K and Effort. With ErrTimeout it returns
// those found so far.
func (g *Graph) Range(v Vector, radius float32, q Query, hits []Hit) ([]Hit, error) {
	w := g.worker()
	defer w.release()
	w.limit(&q)
	ef := max(q.EF, rangeEF)
	if q.Exact || g.options.M == 0 || g.scans(ef) {
		return w.appendHits(hits, w.scan(v, g.n, radius, q.Filter))
	}
	reach := radius + float32(max(radius, -radius)*max(q.Epsilon, 0))
	found := w.flood(v, w.searchLayer(v, w.descend(v, g.entry, 0), 0, ef), reach)
	found = slices.DeleteFunc(found, func(c candidate) bool {
		return c.distance() > radius || q.Filter != nil && !q.Filter(w.Label(c.slot()))
	})
	slices.Sort(found)
	return w.appendHits(hits, found)
}

func (w *worker) appendHits(hits []Hit, found []candidate) ([]Hit, error) {
	if w.abandoned {
		return hits, ErrTimeout
	}
	for _, c := range found {
		hits = append(hits, Hit{w.Label(c.slot()), c.distance()})
	}
	if w.timedOut {
		return hits, ErrTimeout
	}
	return hits, nil
}

// descend moves towards v through the layers above the given one, and returns the nearest node that it finds.
func (w *worker) descend(v Vector, start uint32, layer int) candidate {
	nearest := candidateOf(w.measure(v, []uint32{start})[0], start)
	for l := w.Level(start); l > layer; l-- {
		nearest = w.searchLayer(v, nearest, l, 1)[0]
	}
	return nearest
}

// searchLayer returns up to ef nodes near v, nearest first. The result is valid until the next call.
func (w *worker) searchLayer(v Vector, start candidate, layer, ef int) []candidate {
	w.clearMarks()
	w.marks[start.slot()] = w.epoch
	beam := append(slices.Grow(w.beam[:0], ef), start&^expanded)
	for next := 0; next < len(beam) && !w.expired(); {
		beam[next] |= expanded
		fresh := w.visit(w.Links(beam[next].slot(), layer))
		for i, d := range w.measure(v, fresh) {
			c := candidateOf(d, fresh[i])
			if len(beam) < ef {
				beam = append(beam, math.MaxUint64)
			} else if c > beam[ef-1] {
				continue
			}
			at := position(beam, c)
			copy(beam[at+1:], beam[at:])
			beam[at], next = c, min(next, at)
		}
		for next < len(beam) && beam[next]&expanded != 0 {
			next++
		}
	}
	w.beam = beam
	return beam
}

// position is where c belongs in a sorted beam whose last candidate is larger. It has no unpredictable branch.
func position(beam []candidate, c candidate) (at int) {
	for n := len(beam); n > 1; n -= n / 2 {
		_, below := bits.Sub64(uint64(beam[at+n/2-1]), uint64(c), 0)
		at += n / 2 & -int(below)
	}
	return at
}

// searchFiltered is searchLayer in layer 0 for the nodes that pass a filter. It travels through all nodes, and stops
// when it has reached effort of them. Only then does it leave w.frontier non-empty.
func (w *worker) searchFiltered(v Vector, start candidate, ef int, filter func(uint64) bool, effort int) []candidate {
	w.clearMarks()
	w.marks[start.slot()] = w.epoch
	w.frontier, w.nearest = w.frontier[:0], w.nearest[:0]
	if w.abandoned {
		return nil
	}
	consider := func(c candidate) {
		if w.nearest.admits(c, ef) {
			w.frontier.push(^c)
			if filter(w.Label(c.slot())) {
				w.nearest.keep(c, ef)
			}
		}
	}
	consider(start &^ expanded)
	for ; len(w.frontier) > 0 && effort > 1 && !w.expired(); effort-- {
		c := ^w.frontier.pop()
		if len(w.nearest) == ef && c > w.nearest[0] {
			w.frontier = w.frontier[:0]
			break
		}
		fresh := w.visit(w.Links(c.slot(), 0))
		for i, d := range w.measure(v, fresh) {
			consider(candidateOf(d, fresh[i]))
		}
	}
	slices.Sort(w.nearest)
	return w.nearest
}

// flood returns the seeds and all nodes that layer 0 connects to them without leaving reach, in no order.
func (w *worker) flood(v Vector, seeds []candidate, reach float32) []candidate {
	w.clearMarks()
	found := append(w.ranked[:0], seeds...)
	for _, c := range seeds {
		w.marks[c.slot()] = w.epoch
	}
	for next := 0; next < len(found) && !w.expired(); next++ {
		if found[next].distance() > reach {
			continue
		}
		fresh := w.visit(w.Links(found[next].slot(), 0))
		for i, d := range w.measure(v, fresh) {
			if d <= reach {
				found = append(found, candidateOf(d, fresh[i]))
			}
		}
	}
	w.ranked = found
	return found
}

// scan returns the k nearest nodes within radius, nearest first.
func (w *worker) scan(v Vector, k int, radius float32, filter func(uint64) bool) []candidate {
	return w.scanSlots(v, k, radius, func(slot uint32) bool { return filter == nil || filter(w.Label(slot)) })
}

func (w *worker) scanSlots(v Vector, k int, radius float32, accept func(slot uint32) bool) []candidate {
	var batch [32]uint32
	w.nearest = w.nearest[:0]
	for from := 0; from < w.n && !w.expired(); from += len(batch) {
		slots := batch[:min(len(batch), w.n-from)]
		for i := range slots {
			slots[i] = uint32(from + i)
		}
		for i, d := range w.measure(v, slots) {
			if c := candidateOf(d, slots[i]); d <= radius && w.nearest.admits(c, k) && accept(slots[i]) {
				w.nearest.keep(c, k)
			}
		}
	}
	slices.Sort(w.nearest)
	return w.nearest
}

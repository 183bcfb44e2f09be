// How points, edges and shapes lie to each other.

package shape

import (
	"cmp"
	"math"
	"slices"
)

// Turn is the longitudes of a full circle.
const Turn = 360

const radian = math.Pi / 180

// space is the plane or the sphere.
type space bool

const sphere space = true

// span is the measure of a difference in X by which an edge weights the Y of its ends.
func (s space) span(dx float64) float64 {
	if s == sphere {
		return math.Sin(dx * radian)
	}
	return dx
}

type edge struct{ from, to point }

func (e edge) straddles(x float64) bool { return (e.from.x <= x) != (e.to.x <= x) }

func (e edge) overlapsInX(other edge) bool {
	return min(e.from.x, e.to.x) <= max(other.from.x, other.to.x) && min(other.from.x, other.to.x) <= max(e.from.x, e.to.x)
}

// heightAt returns Y on an edge that is not vertical.
func (s space) heightAt(e edge, x float64) float64 {
	return (e.from.y*s.span(e.to.x-x) + e.to.y*s.span(x-e.from.x)) / s.span(e.to.x-e.from.x)
}

// side is 1 if p is to the left of an edge's line, -1 if it is to the right, and 0 if rounding may hide which.
func (s space) side(e edge, p point) int {
	const rounding = 2e-15
	a, b := e.from, e.to
	area := a.y*s.span(p.x-b.x) + b.y*s.span(a.x-p.x) + p.y*s.span(b.x-a.x)
	doubt := max(math.Abs(a.x), math.Abs(b.x))*math.Abs(b.y-a.y) +
		max(math.Abs(a.y), math.Abs(b.y))*(math.Abs(p.x-a.x)+math.Abs(p.x-b.x))
	if s == sphere {
		doubt *= radian
	}
	if math.Abs(area) <= rounding*doubt {
		return 0
	}
	return cmp.Compare(area, 0)
}

// touches reports whether a point is on an edge.
func (s space) touches(e edge, p point) bool {
	if !e.overlapsInX(edge{p, p}) || s.side(e, p) != 0 {
		return false
	}
	return e.from.x != e.to.x || p.y >= min(e.from.y, e.to.y) && p.y <= max(e.from.y, e.to.y)
}

// crosses reports whether two edges that overlap in X pass through each other, away from their ends.
func (s space) crosses(a, b edge) bool {
	first, second := s.side(a, b.from), s.side(a, b.to)
	return first*second < 0 && s.side(b, a.from) == second && s.side(b, a.to) == first
}

func (s *Shape) edges(yield func(edge) bool) {
	for _, ring := range s.rings {
		for i := range len(ring) - 1 {
			if !yield(edge{ring[i], ring[i+1]}) {
				return
			}
		}
	}
}

type location uint8

const (
	outside location = iota
	boundary
	inside
)

// locate counts the edges above a point. A shape that is a point has no boundary.
func (s *Shape) locate(p point) location {
	in := s.rings == nil && p == s.inner
	for e := range s.edges {
		if s.touches(e, p) {
			return boundary
		}
		if e.straddles(p.x) && (s.side(e, p) < 0) == (e.from.x < e.to.x) {
			in = !in
		}
	}
	if in {
		return inside
	}
	return outside
}

// Relation is a test of a shape against another.
type Relation uint8

const (
	Within     Relation = iota // it has no point outside of the other, and is not only on its boundary
	Contains                   // the other is Within it
	Intersects                 // they have a point in common
	Disjoint                   // they have none
)

// Relations are the names of the relations.
var Relations = []string{Within: "WITHIN", Contains: "CONTAINS", Intersects: "INTERSECTS", Disjoint: "DISJOINT"}

// Is reports whether s has a relation to another shape of the same space.
func (s *Shape) Is(relation Relation, other *Shape) bool {
	switch relation {
	case Within:
		return s.atAnyTurn(other, (*Shape).within)
	case Contains:
		return other.atAnyTurn(s, (*Shape).within)
	}
	return s.atAnyTurn(other, (*Shape).intersects) == (relation == Intersects)
}

// atAnyTurn applies a test where the bounds of two shapes overlap, which on a sphere they may do a turn apart.
func (s *Shape) atAnyTurn(other *Shape, test func(a, b *Shape) bool) bool {
	overlap := func(by float64) bool { return s.West+by <= other.East && other.West <= s.East+by }
	if s.south > other.north || other.south > s.north {
		return false
	}
	if overlap(0) && test(s, other) {
		return true
	}
	return s.space == sphere && (overlap(Turn) && test(s.shifted(Turn), other) || overlap(-Turn) && test(s, other.shifted(Turn)))
}

// first returns the point, or one of the outline.
func (s *Shape) first() point {
	if s.rings == nil {
		return s.inner
	}
	return s.rings[0][0]
}

func (s *Shape) intersects(other *Shape) bool {
	if other.locate(s.first()) != outside || s.locate(other.first()) != outside {
		return true
	}
	for a := range s.edges {
		for b := range other.edges {
			if a.overlapsInX(b) && (s.crosses(a, b) || s.touches(a, b.from) || s.touches(b, a.from)) {
				return true
			}
		}
	}
	return false
}

// within relies on an interior being connected: unless the other's boundary enters it, it is all on one side.
func (s *Shape) within(other *Shape) bool {
	if s.West < other.West || s.East > other.East || other.locate(s.inner) != inside {
		return false
	}
	for e := range other.edges {
		if s.rings != nil && e.overlapsInX(edge{point{x: s.West}, point{x: s.East}}) && s.isEnteredBy(e) {
			return false
		}
	}
	return true
}

// isEnteredBy reports whether a part of an edge is in the polygon's interior.
func (s *Shape) isEnteredBy(e edge) bool {
	cuts := append(make([]point, 0, 8), e.from, e.to)
	for own := range s.edges {
		if !own.overlapsInX(e) {
			continue
		}
		if s.crosses(own, e) {
			return true
		}
		if s.touches(e, own.from) {
			cuts = append(cuts, own.from)
		}
	}
	slices.SortFunc(cuts, func(a, b point) int { return cmp.Or(cmp.Compare(a.x, b.x), cmp.Compare(a.y, b.y)) })
	for i, end := range cuts[1:] {
		middle := point{(cuts[i].x + end.x) / 2, (cuts[i].y + end.y) / 2}
		if cuts[i].x != end.x {
			middle.y = s.heightAt(e, middle.x)
		}
		if s.locate(middle) == inside {
			return true
		}
	}
	return false
}

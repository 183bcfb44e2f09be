// Shapes: the values of GEOSHAPE fields, and the clauses on them.
//
// A shape's number in its field is its western bound. With the width of the widest shape, that limits the candidates of
// a clause to one range of numbers.

package index

import (
	"math"

	"github.com/cachesrv/cachesrv/engine/redis/internal/search/shape"
)

// fieldShape is a document's value of one field.
type fieldShape struct {
	field int
	shape *shape.Shape
}

func (x *Index) linkShape(slot uint32, doc *document, field int, s *shape.Shape) {
	e, fx := x.extrasOf(slot, doc), &x.fields[field]
	e.shapes, fx.widest = append(e.shapes, fieldShape{field, s}), max(fx.widest, s.East-s.West)
	x.chargeExtras(e, sizeOf[fieldShape](1)+s.Bytes())
}

// shapeSpans returns the western bounds that the shapes which match a clause can have.
func (m *Matches) shapeSpans(n *node) []span {
	fx := &m.x.fields[n.field]
	reach := fx.widest * (1 + 1e-9) // more than rounding has taken
	low, high := n.shape.West-reach, n.shape.East
	switch n.Relation {
	case shape.Within:
		low = n.shape.West
	case shape.Contains:
		low, high = n.shape.East-reach, n.shape.West
	case shape.Disjoint:
		return []span{fx.numbers.between(math.Inf(-1), math.Inf(1))}
	}
	list := []span{fx.numbers.between(low, high)}
	if m.plan.def.Fields[n.field].Spherical {
		list = append(list, fx.numbers.between(low-shape.Turn, high-shape.Turn), fx.numbers.between(low+shape.Turn, high+shape.Turn))
	}
	return list
}

// acceptsShape returns the test of a clause.
func (m *Matches) acceptsShape(n *node) func(slot uint32) bool {
	return func(slot uint32) bool {
		if !m.x.docs.at(slot).hasExtras || m.plan.def.Fields[n.field].Has(NoIndex) {
			return false
		}
		for _, own := range m.x.extras[slot].shapes {
			if own.field == n.field {
				m.work += own.shape.Points() * n.shape.Points() / 16
				return own.shape.Is(n.Relation, n.shape)
			}
		}
		return false
	}
}

// filteredList tests the documents of a list.
type filteredList struct {
	filter
	list iterator
}

func (f *filteredList) rewind() { f.list.rewind() }

func (f *filteredList) seek(id DocID) DocID {
	if next := f.list.seek(id); next != id {
		return next
	}
	return f.filter.seek(id)
}

// openShapes tests only the documents in the clause's spans if they are few.
func (m *Matches) openShapes(c *clause, candidates int) iterator {
	exact := filter{constant{m, match{kind: numberMatch, weight: c.Weight}}, m.acceptsShape(c.node)}
	if c.size > 2*candidates || c.size > m.x.ids.len/2 {
		return &exact
	}
	list := m.listNumbers(c, exact.constant)
	if isEmpty(list) {
		return list
	}
	return &filteredList{exact, list}
}

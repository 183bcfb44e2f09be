// The block of one element: its name, its slot in the graph, and its attributes.

package vsets

import (
	"encoding/binary"

	"github.com/cachesrv/cachesrv/core/arena"
	"github.com/cachesrv/cachesrv/core/rank"
)

// An element is a member of package rank with the score 0. After the name come the slot and the length of the
// attributes, 32 bits each, and the attributes. Slices of a block are valid until the element changes.
const elementHead = 8

func elementSize(name, attributes int) int { return rank.MemberBytes(name) + elementHead + attributes }

// newElement returns 0 if the arena is full.
func (s *set) newElement(name, attributes []byte, slot uint32) arena.Ref {
	e := rank.NewMemberWith(s.a, 0, name, elementHead+len(attributes), arena.Movable)
	if e == 0 {
		return 0
	}
	b := rank.Extra(s.a, e, elementHead+len(attributes))
	binary.LittleEndian.PutUint32(b, slot)
	binary.LittleEndian.PutUint32(b[4:], uint32(len(attributes)))
	copy(b[elementHead:], attributes)
	s.elementBytes += uint64(arena.SizeOf(elementSize(len(name), len(attributes))))
	if len(attributes) > 0 {
		s.withAttributes++
	}
	return e
}

func (s *set) freeElement(e arena.Ref) {
	attributes := len(s.attributes(e))
	size := elementSize(len(s.name(e)), attributes)
	s.a.Free(e, size)
	s.elementBytes -= uint64(arena.SizeOf(size))
	if attributes > 0 {
		s.withAttributes--
	}
}

func (s *set) name(e arena.Ref) []byte { return rank.Name(s.a, e) }

func (s *set) slot(e arena.Ref) uint32 { return binary.LittleEndian.Uint32(rank.Extra(s.a, e, 4)) }

func (s *set) setSlot(e arena.Ref, slot uint32) {
	binary.LittleEndian.PutUint32(rank.Extra(s.a, e, 4), slot)
}

// attributes are empty if the element has none.
func (s *set) attributes(e arena.Ref) []byte {
	n := int(binary.LittleEndian.Uint32(rank.Extra(s.a, e, elementHead)[4:]))
	return rank.Extra(s.a, e, elementHead+n)[elementHead:]
}

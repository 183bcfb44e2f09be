// A set in the arena: its root, and adding, removing, freeing, compacting and copying elements.

package vsets

import (
	"encoding/binary"
	"math/rand/v2"
	"sync/atomic"

	"github.com/zeebo/xxh3"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/arena"
	"github.com/cachesrv/cachesrv/core/rank"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/vector"
)

// set is the body of a key, opened on the stack. A change ends with Encode. The tree orders the elements' blocks by
// name, and each node of the graph has its element's block as its label.
type set struct {
	a     *arena.Arena
	graph vector.Graph
	names rank.Tree

	projection     projection
	elementBytes   uint64 // of all element blocks, rounding included
	withAttributes uint64 // elements that have some
	additions      uint64 // for VINFO: vectors added or replaced
	uid            uint64 // for VINFO
	// epoch is a random number that stays the same while elements are only added or compacted. A search that has
	// released the lock may continue if it finds the same epoch.
	epoch uint64
}

// The root is the bytes of all blocks, the roots of the graph and the tree, and seven words.
const (
	atGraph   = 8
	atNames   = atGraph + vector.RootBytes
	atWords   = atNames + rank.RootBytes
	rootBytes = atWords + 7*8
)

// createdSets numbers the sets of the process.
var createdSets atomic.Uint64

func newSet(a *arena.Arena, o vector.Options) set {
	return set{a: a, graph: vector.New(a, o), names: rank.Open(a, rank.Root{}), uid: createdSets.Add(1) - 1, epoch: rand.Uint64()}
}

func open(a *arena.Arena, root []byte) set {
	word := func(i int) uint64 { return binary.LittleEndian.Uint64(root[atWords+8*i:]) }
	s := set{
		a: a, graph: vector.Open(a, root[atGraph:]), names: rank.Open(a, rank.Decode(root[atNames:])),
		elementBytes: word(2), withAttributes: word(3), additions: word(4), uid: word(5), epoch: word(6),
	}
	s.projection = projection{arena.Ref(word(0)), int(word(1)), s.graph.Options().Dim}
	return s
}

// Encode writes the root.
func (s *set) Encode(root []byte) {
	binary.LittleEndian.PutUint64(root, uint64(s.Bytes()))
	s.graph.Encode(root[atGraph:])
	s.names.Encode(root[atNames:])
	for i, word := range [...]uint64{uint64(s.projection.matrix), uint64(s.projection.in), s.elementBytes, s.withAttributes, s.additions, s.uid, s.epoch} {
		binary.LittleEndian.PutUint64(root[atWords+8*i:], word)
	}
}

// Bytes is the memory of all blocks, rounding included.
func (s *set) Bytes() int64 {
	n := s.graph.Bytes() + int64(s.names.NodeBytes()) + int64(s.elementBytes)
	if s.projection.matrix != 0 {
		n += int64(arena.SizeOf(s.projection.bytes()))
	}
	return n
}

// read opens the set of the request's key for a command that does not change it.
func read(c *command.Context) (s set, ok bool, err error) {
	it, err := c.ReadType(0, id)
	if err != nil || !it.Ok() {
		return set{}, false, err
	}
	return open(c.Tx.Arena(), it.Value()), true, nil
}

// store makes a new set the value of a key. After an error the set is freed.
func (s *set) store(c *command.Context, k core.Key) error {
	var root [rootBytes]byte
	s.Encode(root[:])
	err := c.Tx.Put(c.DB, k, core.Value{Type: id, Owns: true, Bytes: root[:]})
	if err != nil {
		s.free()
	}
	return err
}

// find returns the element of a name, or 0.
func (s *set) find(name []byte) arena.Ref {
	_, e := s.names.RankOf(0, name)
	return e
}

// at returns the element in a slot of the graph.
func (s *set) at(slot uint32) arena.Ref { return arena.Ref(s.graph.Label(slot)) }

// insert adds an element whose node is still to be added, in the given slot. It returns 0 if the arena is full.
func (s *set) insert(name, attributes []byte, slot uint32) arena.Ref {
	e := s.newElement(name, attributes, slot)
	if e != 0 && !s.names.Insert(e) {
		s.freeElement(e)
		return 0
	}
	return e
}

// add adds an element that is not there yet. It reports false, and changes nothing, if the arena is full. The level of
// the node follows from the name, so that a replica builds the same graph.
func (s *set) add(name, attributes []byte, v vector.Vector, ef int) bool {
	e := s.insert(name, attributes, uint32(s.graph.Len()))
	if e == 0 {
		return false
	}
	if !s.graph.Add(uint64(e), v, xxh3.Hash(name), ef) {
		s.names.Delete(e)
		s.freeElement(e)
		return false
	}
	s.additions++
	return true
}

func (s *set) setVector(slot uint32, v vector.Vector, ef int) {
	s.graph.Replace(slot, v, ef)
	s.additions++
	s.epoch = rand.Uint64()
}

// setAttributes invalidates e. It reports false, and changes nothing, if the arena is full.
func (s *set) setAttributes(e arena.Ref, attributes []byte) bool {
	to := s.relocate(e, attributes)
	if to == 0 {
		return false
	}
	s.names.Replace(e, to)
	s.freeElement(e)
	s.epoch = rand.Uint64()
	return true
}

// relocate gives an element's node a new block, and returns that, or 0. The tree still refers to the old one.
func (s *set) relocate(e arena.Ref, attributes []byte) arena.Ref {
	to := s.newElement(s.name(e), attributes, s.slot(e))
	if to != 0 {
		s.graph.SetLabel(s.slot(e), uint64(to))
	}
	return to
}

func (s *set) remove(e arena.Ref) {
	if slot := s.slot(e); s.graph.Delete(slot) {
		s.setSlot(s.at(slot), slot)
	}
	s.names.Delete(e)
	s.freeElement(e)
	s.epoch = rand.Uint64()
}

// FreeStep frees about budget elements, and reports whether nothing is left.
func (s *set) FreeStep(budget int) (done bool) {
	if s.projection.matrix != 0 {
		s.a.Free(s.projection.matrix, s.projection.bytes())
		s.projection.matrix = 0
	}
	names, nodes := s.names.FreeStep(budget, s.freeElement), s.graph.FreeStep(budget)
	return names && nodes
}

func (s *set) free() { s.FreeStep(vector.MaxLen) }

// compactingNames marks a position of Compact as a rank in the tree, which follows the graph.
const compactingNames = 1 << 32

// Compact moves the blocks of about budget elements out of evacuated spans. 0 starts and ends the iteration.
func (s *set) Compact(from uint64, budget int) (next uint64, moved int) {
	if p := &s.projection; from == 0 && p.matrix != 0 && s.a.Evacuating(p.matrix) {
		if to, ok := p.clone(s.a); ok {
			s.a.Free(p.matrix, p.bytes())
			*p = to
			moved++
		}
	}
	if from < compactingNames {
		next, n := s.graph.Compact(from, budget)
		if moved += n; next != 0 {
			return next, moved
		}
		from = compactingNames
	}
	move := func(e arena.Ref) arena.Ref {
		to := s.relocate(e, s.attributes(e))
		if to != 0 {
			s.freeElement(e)
		}
		return to
	}
	start := int(from - compactingNames)
	for at := start; at < s.names.Len(); {
		if at-start >= budget {
			return compactingNames + uint64(at), moved
		}
		var n int
		at, n = s.names.Compact(at, move)
		moved += n
	}
	return 0, moved
}

// Clone copies the set. It reports false, and keeps nothing, if the arena is full.
func (s *set) Clone() (set, bool) {
	out := newSet(s.a, s.graph.Options())
	out.additions = s.additions
	var ok bool
	if out.graph, ok = s.graph.Clone(); !ok {
		return set{}, false
	}
	if s.projection.matrix != 0 {
		out.projection, ok = s.projection.clone(s.a)
	}
	cursor := s.names.Seek(0)
	for e, _, more := s.names.Ascend(&cursor); ok && more; e, _, more = s.names.Ascend(&cursor) {
		to := out.insert(s.name(e), s.attributes(e), s.slot(e))
		out.graph.SetLabel(s.slot(e), uint64(to))
		ok = to != 0
	}
	if !ok {
		out.free()
		return set{}, false
	}
	return out, true
}

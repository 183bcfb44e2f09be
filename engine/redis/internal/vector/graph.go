// Graph: adding, replacing and deleting nodes.

package vector

import (
	"cmp"
	"math"
	"unsafe"

	"github.com/cachesrv/cachesrv/core/arena"
)

// Graph holds vectors in the slots 0 to Len()-1, linked in HNSW layers unless M is 0. It is a small value for the
// stack. An owner that keeps it in the arena calls Encode after each change.
type Graph struct {
	records
	a           *arena.Arena
	table       arena.Ref
	n, capacity int
	entry       uint32 // where searches start: the lowest slot of the highest level, so that files need not name it
	bytes       int64
}

// noSlot stands for no node.
const noSlot = math.MaxUint32

// New returns an empty graph, which has no blocks. The options must be valid.
func New(a *arena.Arena, o Options) Graph { return Graph{records: newRecords(o), a: a} }

// Len is the number of nodes.
func (g *Graph) Len() int { return g.n }

// TopLevel is the highest level of any node. The graph must not be empty.
func (g *Graph) TopLevel() int { return g.Level(g.entry) }

// levelOf draws a level from a uniform hash: each layer has 1/M of the nodes of the one below.
func (g *Graph) levelOf(hash uint64) (level int) {
	m := uint64(g.options.M)
	for limit := uint64(math.MaxUint64); m > 0 && level < MaxLevel; level++ {
		if limit /= m; hash >= limit {
			break
		}
	}
	return level
}

// Add puts a vector into the slot Len(). hash decides the node's level. ef is the number of candidates for its links,
// or 0 for that of the options. Add reports false, and changes nothing, if the arena is full.
func (g *Graph) Add(label uint64, v Vector, hash uint64, ef int) bool {
	return g.add(label, &Insertion{vector: v, hash: hash}, ef)
}

func (g *Graph) add(label uint64, in *Insertion, ef int) bool {
	slot, level := uint32(g.n), g.levelOf(in.hash)
	if !g.push(label, in.vector, level) {
		return false
	}
	if slot > 0 {
		g.attach(slot, g.entry, in, ef)
	}
	if slot == 0 || level > g.TopLevel() {
		g.entry = slot
	}
	return true
}

// Replace gives a node another vector, which must not alias the graph. It keeps its slot and allocates nothing.
func (g *Graph) Replace(slot uint32, v Vector, ef int) { g.replace(slot, &Insertion{vector: v}, ef) }

func (g *Graph) replace(slot uint32, in *Insertion, ef int) {
	v := in.vector
	if g.n == 1 || g.holds(slot, v) {
		g.setVector(slot, v)
		return
	}
	g.detach(slot)
	g.setVector(slot, v)
	start := g.entry
	if start == slot {
		start = g.findEntry(slot)
	}
	g.attach(slot, start, in, ef)
}

// Delete removes a node. Unless it was the last, the last node moves into its slot, and Delete reports true.
func (g *Graph) Delete(slot uint32) (moved bool) {
	g.detach(slot)
	g.freeUpper(slot)
	top := g.TopLevel()
	g.n--
	last := uint32(g.n)
	if slot != last {
		copy(unsafe.Slice(g.at(slot), g.stride), unsafe.Slice(g.at(last), g.stride))
		for layer := range g.Level(slot) + 1 {
			for _, neighbour := range g.Links(slot, layer) {
				g.list(neighbour, layer).replace(last, slot)
			}
		}
	}
	if slot == g.entry {
		g.entry = g.findEntry(noSlot)
	} else if slot < g.entry && g.Level(slot) == top {
		g.entry = slot
	}
	g.shrink()
	return slot != last
}

// findEntry reads every node's level. That is rare: one node in Len() is the entry.
func (g *Graph) findEntry(except uint32) (entry uint32) {
	top := -1
	for slot := uint32(0); slot < uint32(g.n) && (g.options.M > 0 || top < 0); slot++ {
		if level := g.Level(slot); level > top && slot != except {
			entry, top = slot, level
		}
	}
	return entry
}

// beamWidth is the number of candidates for a node's links. ef is 0 for that of the options.
func (g *Graph) beamWidth(ef int) int {
	return min(max(cmp.Or(ef, g.options.EFConstruction, defaultEFConstruction), g.options.M), maxBeam)
}

// attach links a node in all its layers. Where the insertion has no candidates, it searches from start.
func (g *Graph) attach(slot, start uint32, in *Insertion, ef int) {
	if g.options.M == 0 {
		return
	}
	w := g.worker()
	defer w.release()
	v, level := g.Vector(slot), min(g.Level(slot), g.Level(start))
	var nearest candidate
	for layer := level; layer >= 0; layer-- {
		candidates := w.prepared(in, slot, layer)
		if len(candidates) == 0 {
			if layer == level {
				nearest = w.descend(v, start, level)
			}
			candidates = w.searchLayer(v, nearest, layer, g.beamWidth(ef))
		}
		nearest = candidates[0]
		w.connect(slot, layer, candidates)
	}
}

// detach unlinks a node, and joins its neighbours to each other.
func (g *Graph) detach(slot uint32) {
	if g.options.M == 0 {
		return
	}
	w := g.worker()
	defer w.release()
	for layer := range g.Level(slot) + 1 {
		l := g.list(slot, layer)
		orphans := l.links()
		l[0] = 0
		for _, orphan := range orphans {
			g.list(orphan, layer).remove(slot)
		}
		w.repair(orphans, layer)
		if layer == 0 {
			for _, orphan := range orphans {
				w.rescue(orphan, slot)
			}
		}
	}
}

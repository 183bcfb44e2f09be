// Insertion: adding a vector in two steps, of which the expensive one only reads the graph.

package vector

import (
	"bytes"
	"slices"
)

// Insertion is a vector with the candidates for its links. The graph may change before it is inserted.
type Insertion struct {
	vector Vector
	hash   uint64
	nodes  int           // of the graph when it was searched
	layers [][]neighbour // from layer 0 up
}

// neighbour is a candidate with its label, which shows whether its slot still has the same node.
type neighbour struct {
	candidate
	label uint64
}

// Prepare searches for the neighbours of a vector that is to be added, or to replace that of a label. seed decides the
// level of a new node.
func (x *Index) Prepare(label uint64, v Vector, seed uint64) Insertion {
	g := &x.g
	in := Insertion{vector: v, hash: mix(seed), nodes: g.n}
	if g.options.M == 0 || g.n == 0 || len(v.Data) != g.padded {
		return in
	}
	level := g.levelOf(in.hash)
	if slot, ok := x.slots.get(label); ok {
		if level = g.Level(slot); g.holds(slot, v) {
			return in
		}
	}
	w := g.worker()
	defer w.release()
	in.layers = make([][]neighbour, min(level, g.TopLevel())+1)
	nearest := w.descend(v, g.entry, len(in.layers)-1)
	for layer := len(in.layers) - 1; layer >= 0; layer-- {
		candidates := w.searchLayer(v, nearest, layer, g.beamWidth(0))
		nearest, in.layers[layer] = candidates[0], make([]neighbour, len(candidates))
		for i, c := range candidates {
			in.layers[layer][i] = neighbour{c, g.Label(c.slot())}
		}
	}
	return in
}

func (g *Graph) holds(slot uint32, v Vector) bool {
	old := g.Vector(slot)
	return old.Scale == v.Scale && bytes.Equal(old.Data, v.Data)
}

// Insert adds or replaces the vector of a label. With ErrNoMemory nothing has changed.
func (x *Index) Insert(label uint64, in Insertion) error {
	if len(in.vector.Data) != x.g.padded {
		return ErrDimension
	}
	if slot, ok := x.slots.get(label); ok {
		x.g.replace(slot, &in, 0)
		return nil
	}
	if !x.g.add(label, &in, 0) {
		return ErrNoMemory
	}
	x.slots.set(label, uint32(x.g.n-1))
	return nil
}

// maxLatecomers is how many nodes may be added between Prepare and Insert before the search is repeated.
const maxLatecomers = 64

// prepared returns the sorted candidates for the links of a slot in a layer: those of an insertion that still exist, and
// the nodes that were added since. It returns none if the layer has to be searched.
func (w *worker) prepared(in *Insertion, slot uint32, layer int) []candidate {
	if layer >= len(in.layers) || w.n-in.nodes > maxLatecomers {
		return nil
	}
	usable := func(other uint32) bool { return other != slot && int(other) < w.n && w.Level(other) >= layer }
	list := w.beam[:0]
	for _, n := range in.layers[layer] {
		if usable(n.slot()) && w.Label(n.slot()) == n.label {
			list = append(list, n.candidate)
		}
	}
	if w.beam = list; len(list) <= len(in.layers[layer])/2 {
		return nil
	}
	for other := uint32(in.nodes); int(other) < w.n; other++ {
		if usable(other) {
			c := candidateOf(w.measure(in.vector, []uint32{other})[0], other)
			at, _ := slices.BinarySearch(list, c)
			list = slices.Insert(list, at, c)
		}
	}
	return list
}

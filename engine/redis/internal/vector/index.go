// Index: a graph whose vectors are addressed by label.

package vector

import (
	"iter"

	"github.com/cachesrv/cachesrv/core/arena"
)

// Index is a graph with a table from labels to slots.
type Index struct {
	g     Graph
	slots labelTable
}

// NewIndex returns an empty index whose vectors will be in a.
func NewIndex(a *arena.Arena, o Options) (*Index, error) {
	if err := o.Validate(); err != nil {
		return nil, err
	}
	return &Index{g: New(a, o)}, nil
}

// Options are what the index was made with.
func (x *Index) Options() Options { return x.g.options }

// Len is the number of vectors.
func (x *Index) Len() int { return x.g.n }

// Bytes is the memory of the arena blocks, rounding included, and of the label table.
func (x *Index) Bytes() int64 { return x.g.bytes + x.slots.bytes() }

// Has reports whether a label has a vector.
func (x *Index) Has(label uint64) bool {
	_, ok := x.slots.get(label)
	return ok
}

// Delete removes the vector of a label, and reports whether it had one.
func (x *Index) Delete(label uint64) bool {
	slot, ok := x.slots.get(label)
	if !ok {
		return false
	}
	x.slots.remove(label)
	if x.g.Delete(slot) {
		x.slots.set(x.g.Label(slot), slot)
	}
	return true
}

// Search appends the K nearest vectors to hits, nearest first. With ErrTimeout it returns those found so far.
func (x *Index) Search(v Vector, q Query, hits []Hit) ([]Hit, error) { return x.g.Search(v, q, hits) }

// Range appends the vectors within radius to hits, nearest first. With ErrTimeout it returns those found so far.
func (x *Index) Range(v Vector, radius float32, q Query, hits []Hit) ([]Hit, error) {
	return x.g.Range(v, radius, q, hits)
}

// Distance is the distance between v and the vector of a label, if it has one.
func (x *Index) Distance(v Vector, label uint64) (float32, bool) {
	slot, ok := x.slots.get(label)
	if !ok {
		return 0, false
	}
	return x.g.Distance(v, slot), true
}

// Labels iterates over all labels. The index must not change meanwhile.
func (x *Index) Labels() iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		for slot := range uint32(x.g.n) {
			if !yield(x.g.Label(slot)) {
				return
			}
		}
	}
}

// Relabel gives every vector a new label, or deletes it. The new labels must be distinct.
func (x *Index) Relabel(f func(old uint64) (label uint64, keep bool)) {
	for i := x.g.n - 1; i >= 0; i-- { // backwards, so that a deletion moves a node that is done
		if label, keep := f(x.g.Label(uint32(i))); keep {
			x.g.SetLabel(uint32(i), label)
		} else {
			x.g.Delete(uint32(i))
		}
	}
	x.slots = labelTable{}
	for slot := range uint32(x.g.n) {
		x.slots.set(x.g.Label(slot), slot)
	}
}

// Free deletes all vectors, and returns their blocks to the arena.
func (x *Index) Free() {
	x.g.FreeStep(MaxLen)
	x.slots = labelTable{}
}

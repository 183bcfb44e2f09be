// Loading a saved graph: validating its links, and storing it without computing distances.

package vector

import (
	"errors"
	"math/rand/v2"

	"github.com/cachesrv/cachesrv/core/arena"
)

// Checker validates untrusted links. A graph whose lists all pass is safe to load.
type Checker struct {
	lastList []uint32 // by slot: the last list that had it
	lists    uint32
	// Each link adds a salted hash of its two ends and layer to balance, or subtracts it, by its direction. The sum is 0
	// if all links have their reverse, which also proves that both ends are part of the layer.
	salt, balance uint64
}

// NewChecker returns a checker for a graph of n nodes.
func NewChecker(n int) *Checker { return &Checker{lastList: make([]uint32, n), salt: rand.Uint64()} }

// List checks the links of one node in one layer.
func (c *Checker) List(slot uint32, layer int, links []uint32) error {
	c.lists++
	for _, to := range links {
		if uint64(to) >= uint64(len(c.lastList)) || to == slot || c.lastList[to] == c.lists {
			return errors.New("a link is repeated, or leads to its own node or to none")
		}
		c.lastList[to] = c.lists
		hash := mix(mix(c.salt^(uint64(min(slot, to))<<32|uint64(max(slot, to)))) + c.salt + uint64(layer))
		if slot > to {
			hash = -hash
		}
		c.balance += hash
	}
	return nil
}

// Finish follows the last list.
func (c *Checker) Finish() error {
	if c.balance != 0 {
		return errors.New("a link has no reverse link")
	}
	return nil
}

// mix is the finalizer of SplitMix64.
func mix(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// Loader builds a graph from nodes whose links have passed a Checker.
type Loader struct {
	g       Graph
	dropped []droppedLink
}

// droppedLink did not fit into the list of its first node. Redis lets lists grow beyond 2M.
type droppedLink struct {
	from, to uint32
	layer    int
}

// NewLoader begins a graph.
func NewLoader(a *arena.Arena, o Options) *Loader { return &Loader{g: New(a, o)} }

// Add appends a node of a level up to MaxLevel. v needs no padding. If the arena is full, Add reports false.
func (l *Loader) Add(label uint64, v Vector, level int) bool { return l.g.push(label, v, level) }

// Links sets the links of the last node in a layer.
func (l *Loader) Links(layer int, links []uint32) {
	slot := uint32(l.g.n - 1)
	list := l.g.list(slot, layer)
	list[0] = uint32(copy(list[1:], links))
	for _, to := range links[list[0]:] {
		l.dropped = append(l.dropped, droppedLink{slot, to, layer})
	}
}

// Abandon frees an incomplete graph.
func (l *Loader) Abandon() { l.g.FreeStep(MaxLen) }

// Finish returns the graph, after all nodes have been added.
func (l *Loader) Finish() Graph {
	l.g.entry = l.g.findEntry(noSlot)
	w := l.g.worker()
	defer w.release()
	for _, d := range l.dropped {
		w.list(d.to, d.layer).remove(d.from)
	}
	for _, d := range l.dropped {
		if len(w.Links(d.to, d.layer)) == 0 {
			w.splice(d.to, d.from, d.layer)
		}
	}
	return l.g
}

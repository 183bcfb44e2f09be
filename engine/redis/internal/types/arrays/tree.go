// Tree: the root and the inner nodes of an array.

package arrays

import (
	"math"

	"github.com/cachesrv/cachesrv/core/arena"
)

// maxIndex is the highest index, so that the length fits into 64 bits.
const maxIndex = math.MaxUint64 - 1

// tree is an array, decoded from the value of its item.
//
// Full inner nodes are split in half, and empty ones are freed, but nodes are never merged. A level is added only after
// fanout/2 times as many splits as the one below it took, which keeps the height below maxHeight.
type tree struct {
	arena  *arena.Arena
	bytes  int64
	count  uint64 // elements
	length uint64 // the highest index plus one
	cursor uint64 // where ARINSERT writes next; above maxIndex if it cannot
	root   link   // zero if the array is empty
	leaves uint32
	nodes  uint32
	height int // levels of inner nodes
}

const (
	rootBytes = 49
	maxHeight = 20
)

func openTree(a *arena.Arena, root []byte) tree {
	return tree{
		arena: a, bytes: int64(le.Uint64(root)), count: le.Uint64(root[8:]), length: le.Uint64(root[16:]),
		cursor: le.Uint64(root[24:]), root: link(le.Uint64(root[32:])),
		leaves: le.Uint32(root[40:]), nodes: le.Uint32(root[44:]), height: int(root[48]),
	}
}

// Encode writes the value of the item.
func (t *tree) Encode(root []byte) {
	le.PutUint64(root, uint64(t.bytes))
	le.PutUint64(root[8:], t.count)
	le.PutUint64(root[16:], t.length)
	le.PutUint64(root[24:], t.cursor)
	le.PutUint64(root[32:], uint64(t.root))
	le.PutUint32(root[40:], t.leaves)
	le.PutUint32(root[44:], t.nodes)
	root[48] = byte(t.height)
}

// Bytes returns the memory of all blocks, including rounding.
func (t *tree) Bytes() int64 { return t.bytes }

// alloc returns 0 if the arena is full.
func (t *tree) alloc(size int) arena.Ref {
	r := t.arena.Alloc(size, arena.Movable)
	if r != 0 {
		t.bytes += int64(arena.SizeOf(size))
	}
	return r
}

func (t *tree) free(r arena.Ref, size int) {
	t.arena.Free(r, size)
	t.bytes -= int64(arena.SizeOf(size))
}

// link is the reference and the size of a leaf or an inner node.
type link uint64

func newLink(r arena.Ref, size int) link { return link(r)<<16 | link(size) }
func (l link) ref() arena.Ref            { return arena.Ref(l >> 16) }
func (l link) size() int                 { return int(uint16(l)) }

// node is an inner node: up to fanout slots, and their number in the last byte. A slot has the lowest index that its
// child may hold, and the child's link. The index in the first slot is ignored.
type node []byte

const (
	fanout    = 31
	slotBytes = 16
	nodeBytes = 512
)

func (n node) len() int               { return int(n[nodeBytes-1]) }
func (n node) setLen(slots int)       { n[nodeBytes-1] = byte(slots) }
func (n node) low(i int) uint64       { return le.Uint64(n[i*slotBytes:]) }
func (n node) child(i int) link       { return link(le.Uint64(n[i*slotBytes+8:])) }
func (n node) setChild(i int, l link) { le.PutUint64(n[i*slotBytes+8:], uint64(l)) }

// find returns the slot that covers an index.
func (n node) find(index uint64) int {
	i, end := 0, n.len()
	for end-i > 1 {
		if middle := (i + end) / 2; n.low(middle) <= index {
			i = middle
		} else {
			end = middle
		}
	}
	return i
}

func (n node) insert(i int, low uint64, child link) {
	copy(n[(i+1)*slotBytes:], n[i*slotBytes:n.len()*slotBytes])
	le.PutUint64(n[i*slotBytes:], low)
	n.setChild(i, child)
	n.setLen(n.len() + 1)
}

func (n node) remove(i int) {
	copy(n[i*slotBytes:], n[(i+1)*slotBytes:n.len()*slotBytes])
	n.setLen(n.len() - 1)
}

func (t *tree) node(l link) node { return t.arena.Bytes(l.ref(), nodeBytes) }

// newNode returns an empty node, or zero if the arena is full.
func (t *tree) newNode() link {
	r := t.alloc(nodeBytes)
	if r == 0 {
		return 0
	}
	l := newLink(r, nodeBytes)
	t.node(l).setLen(0)
	t.nodes++
	return l
}

func (t *tree) freeNode(l link) {
	t.free(l.ref(), nodeBytes)
	t.nodes--
}

// path leads from the root to a leaf. It is valid until the tree's structure changes.
type path struct {
	nodes     [maxHeight]link
	slots     [maxHeight]uint8
	leaf      link
	low, high uint64 // the indexes that belong in the leaf
}

// descend finds the leaf that covers an index.
func (t *tree) descend(p *path, index uint64) {
	p.leaf, p.low, p.high = t.root, 0, math.MaxUint64
	for level := range t.height {
		n := t.node(p.leaf)
		i := n.find(index)
		if i > 0 {
			p.low = n.low(i)
		}
		if i+1 < n.len() {
			p.high = n.low(i+1) - 1
		}
		p.nodes[level], p.slots[level], p.leaf = p.leaf, uint8(i), n.child(i)
	}
}

// relink replaces the link to the block at a level of a path. The leaf is at level t.height.
func (t *tree) relink(p *path, level int, l link) {
	if level == 0 {
		t.root = l
	} else {
		t.node(p.nodes[level-1]).setChild(int(p.slots[level-1]), l)
	}
}

// addLeaf adds a leaf for the indexes from low on, which it takes over from the leaf that covers low. It reports false
// if the arena is full; the elements are unchanged then.
func (t *tree) addLeaf(low uint64, entries []byte) bool {
	leaf := t.writeLeaf(0, entries)
	switch {
	case leaf == 0:
		return false
	case t.root == 0:
		t.root = leaf
	default:
		parent := t.parentWithRoom(low)
		if parent == nil {
			t.free(leaf.ref(), leaf.size())
			return false
		}
		parent.insert(parent.find(low)+1, low, leaf)
	}
	t.leaves++
	return true
}

// parentWithRoom splits the full nodes above the leaf that covers an index, and returns the lowest node. It works from
// the top, so that the tree is valid if it has to return nil because the arena is full.
func (t *tree) parentWithRoom(index uint64) node {
	if t.height == 0 || t.node(t.root).len() == fanout {
		top := t.newNode()
		if top == 0 {
			return nil
		}
		t.node(top).insert(0, 0, t.root)
		t.root = top
		t.height++
	}
	parent := t.node(t.root)
	for range t.height - 1 {
		i := parent.find(index)
		if left := t.node(parent.child(i)); left.len() == fanout {
			l := t.newNode()
			if l == 0 {
				return nil
			}
			const kept = fanout / 2
			right := t.node(l)
			copy(right, left[kept*slotBytes:fanout*slotBytes])
			right.setLen(fanout - kept)
			left.setLen(kept)
			parent.insert(i+1, right.low(0), l)
		}
		parent = t.node(parent.child(parent.find(index)))
	}
	return parent
}

// removeLeaf frees the leaf of a path, and the nodes that are no longer needed.
func (t *tree) removeLeaf(p *path) {
	t.free(p.leaf.ref(), p.leaf.size())
	t.leaves--
	for level := t.height - 1; level >= 0; level-- {
		n := t.node(p.nodes[level])
		if n.remove(int(p.slots[level])); n.len() > 0 {
			break
		}
		t.freeNode(p.nodes[level])
	}
	if t.leaves == 0 {
		t.root, t.height = 0, 0
	}
	for t.height > 0 && t.node(t.root).len() == 1 {
		top := t.root
		t.root = t.node(top).child(0)
		t.freeNode(top)
		t.height--
	}
}

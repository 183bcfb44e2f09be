// Operations on a whole tree: building, copying, freeing and compacting.

package arrays

import (
	"math"

	"github.com/cachesrv/cachesrv/core/arena"
)

// builder makes a tree from elements in ascending order, a leaf at a time.
type builder struct {
	tree    tree
	failed  bool // the arena was full
	pending leafBuffer
	used    int    // bytes of pending
	first   uint64 // index of the first pending element
}

func (b *builder) add(index uint64, value []byte) {
	if b.failed {
		return
	}
	t := &b.tree
	var buf [maxCell]byte
	c := t.newCell(&buf, value)
	if b.failed = c == nil; b.failed {
		return
	}
	entries := appendEntry(b.pending[:b.used], index-t.length, c)
	if b.used == 0 || len(entries) > maxLeafBytes {
		b.flush()
		b.first, entries = index, appendEntry(b.pending[:0], index, c)
	}
	b.used, t.length = len(entries), index+1
	t.count++
}

func (b *builder) flush() {
	entries := b.pending[:b.used]
	if b.used = 0; len(entries) == 0 || b.tree.addLeaf(b.first, entries) {
		return
	}
	b.failed = true
	for r := (entryReader{entries: entries}); r.next(); {
		b.tree.freeCell(r.cell())
	}
}

// finish returns the tree. It reports false, and keeps nothing, if the arena was full.
func (b *builder) finish() (tree, bool) {
	if b.flush(); b.failed {
		b.tree.freeAll()
		return tree{}, false
	}
	return b.tree, true
}

// Clone copies the array. It reports false, and keeps nothing, if the arena is full.
func (t *tree) Clone() (tree, bool) {
	b := builder{tree: tree{arena: t.arena, cursor: t.cursor}}
	for index, value := range t.scan(0, maxIndex) {
		b.add(index, value)
	}
	return b.finish()
}

// FreeStep frees about budget elements and reports whether nothing is left. Only another step may follow it.
func (t *tree) FreeStep(budget int) (done bool) {
	var p path
	for t.root != 0 && budget > 0 {
		t.descend(&p, maxIndex)
		for r := t.read(p.leaf); r.next(); budget-- {
			t.freeCell(r.cell())
		}
		t.removeLeaf(&p)
	}
	return t.root == 0
}

func (t *tree) freeAll() { t.FreeStep(math.MaxInt) }

// Compact moves the blocks that lie in evacuated spans, for about budget elements from an index on. It returns the index
// to continue at, or 0 when it is done.
func (t *tree) Compact(from uint64, budget int) (next uint64, moved int) {
	move := func(r arena.Ref, size int) arena.Ref {
		if !t.arena.Evacuating(r) {
			return r
		}
		to := t.alloc(size)
		if to == 0 {
			return r
		}
		copy(t.arena.Bytes(to, size), t.arena.Bytes(r, size))
		t.free(r, size)
		moved++
		return to
	}
	var p path
	for t.root != 0 {
		t.descend(&p, from)
		for level := range t.height {
			p.nodes[level] = newLink(move(p.nodes[level].ref(), nodeBytes), nodeBytes)
			t.relink(&p, level, p.nodes[level])
		}
		leaf := newLink(move(p.leaf.ref(), p.leaf.size()), p.leaf.size())
		t.relink(&p, t.height, leaf)
		for r := t.read(leaf); r.next(); budget-- {
			if c := r.cell(); c.external() {
				le.PutUint64(c[len(c)-refBytes:], uint64(move(c.block())))
			}
		}
		if from = p.high + 1; from == 0 || budget <= 0 {
			return from, moved
		}
	}
	return 0, moved
}

// maxBytes is an upper bound of the memory that a built tree needs for one element, apart from its first blocks.
func maxBytes(value []byte) int64 {
	if len(value) > maxInline {
		return int64(arena.SizeOf(len(value))) + 32
	}
	return int64(len(value)+12) * 5 / 4
}

// Reading, setting and deleting the elements of a tree. Values that are read alias the arena until the next change.

package arrays

import "iter"

func (t *tree) get(index uint64) (value []byte, ok bool) {
	var p path
	t.descend(&p, index)
	r := t.read(p.leaf)
	if found, _, _ := r.seek(index); !found || r.index != index {
		return nil, false
	}
	return r.cell().value(t.arena), true
}

// scan iterates over the elements between two indexes, both included. It runs backwards if from is the higher one.
func (t *tree) scan(from, to uint64) iter.Seq2[uint64, []byte] {
	return func(yield func(uint64, []byte) bool) {
		if from <= to {
			t.forwards(from, to, yield)
		} else {
			t.backwards(from, to, yield)
		}
	}
}

func (t *tree) forwards(low, high uint64, yield func(uint64, []byte) bool) {
	var p path
	for ; ; low = p.high + 1 {
		t.descend(&p, low)
		r := t.read(p.leaf)
		for more, _, _ := r.seek(low); more; more = r.next() {
			if r.index > high || !yield(r.index, r.cell().value(t.arena)) {
				return
			}
		}
		if p.high >= high {
			return
		}
	}
}

func (t *tree) backwards(high, low uint64, yield func(uint64, []byte) bool) {
	var p path
	var found [maxLeafElements]struct {
		index   uint64
		at, end uint16
	}
	for ; ; high = p.low - 1 {
		t.descend(&p, high)
		r, n := t.read(p.leaf), 0
		for more, _, _ := r.seek(low); more && r.index <= high; more = r.next() {
			found[n].index, found[n].at, found[n].end = r.index, uint16(r.at), uint16(r.end)
			n++
		}
		for n--; n >= 0; n-- {
			if e := found[n]; !yield(e.index, cell(r.entries[e.at:e.end]).value(t.arena)) {
				return
			}
		}
		if p.low <= low {
			return
		}
	}
}

// set stores a copy of a value. It reports false, and changes no element, if the arena is full.
func (t *tree) set(index uint64, value []byte) bool {
	var buf [maxCell]byte
	c := t.newCell(&buf, value)
	if c == nil {
		return false
	}
	if !t.setCell(index, c) {
		t.freeCell(c)
		return false
	}
	t.length = max(t.length, index+1)
	return true
}

func (t *tree) setCell(index uint64, c cell) bool {
	var p path
	var buf leafBuffer
	var oldBuf [maxCell]byte
	for {
		t.descend(&p, index)
		r := t.read(p.leaf)
		more, offset, base := r.seek(index)
		entries := appendEntry(append(buf[:0], r.entries[:offset]...), index-base, c)
		var old cell
		if more && r.index == index {
			old = append(oldBuf[:0], r.cell()...)
			entries = append(entries, r.entries[r.end:]...)
		} else if more {
			entries = r.appendRest(entries, index+1)
		}
		switch full := len(entries) > maxLeafBytes; {
		case p.leaf == 0 || full && !more && (index == base || index >= t.length):
			// Ascending writes start a new leaf, which leaves the previous one full.
			if !t.addLeaf(index, appendEntry(buf[:0], index, c)) {
				return false
			}
		case full:
			if !t.splitLeaf(p.leaf) {
				return false
			}
			continue
		default:
			leaf := t.writeLeaf(p.leaf, entries)
			if leaf == 0 {
				return false
			}
			t.relink(&p, t.height, leaf)
		}
		if old == nil {
			t.count++
		} else {
			t.freeCell(old)
		}
		return true
	}
}

// splitLeaf moves the upper half of a leaf to a new one. The leaf has no room for another entry, so it has at least three.
func (t *tree) splitLeaf(leaf link) bool {
	r := t.read(leaf)
	for r.end < len(r.entries)/2 {
		r.next()
	}
	kept, last := r.end, r.index
	r.next()
	var buf leafBuffer
	if !t.addLeaf(r.index, r.appendRest(buf[:0], 0)) {
		return false
	}
	var p path
	t.descend(&p, last)
	t.relink(&p, t.height, t.writeLeaf(leaf, append(buf[:0], r.entries[:kept]...)))
	return true
}

// remove deletes the elements from low to high. It needs no memory.
func (t *tree) remove(low, high uint64) {
	var p path
	for from := low; ; from = p.high + 1 {
		t.descend(&p, from)
		if t.removeInLeaf(&p, from, high); p.high >= high {
			break
		}
	}
	if high >= t.length-1 {
		t.length = 0
		for index := range t.scan(maxIndex, 0) {
			t.length = index + 1
			break
		}
	}
}

func (t *tree) removeInLeaf(p *path, low, high uint64) {
	r, before := t.read(p.leaf), t.count
	more, offset, base := r.seek(low)
	for ; more && r.index <= high; more = r.next() {
		t.freeCell(r.cell())
		t.count--
	}
	if t.count == before {
		return
	}
	if offset == 0 && !more {
		t.removeLeaf(p)
		return
	}
	var buf leafBuffer
	entries := append(buf[:0], r.entries[:offset]...)
	if more { // its gap grows by fewer bytes than the removed entries took
		entries = r.appendRest(entries, base)
	}
	t.relink(p, t.height, t.writeLeaf(p.leaf, entries))
}

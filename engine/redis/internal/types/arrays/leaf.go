// Leaves: blocks of packed elements in ascending order of their indexes.

package arrays

import (
	"encoding/binary"

	"github.com/cachesrv/cachesrv/core/arena"
)

// A leaf is the length of its entries in two bytes, and the entries. An entry is a varint with the number of unused
// indexes before it, which for the first is its index, and a cell. A cell is a varint with the length of the value, and
// then the value, or the reference of its own block if it is longer than maxInline.
const (
	leafHeader   = 2
	maxLeafBytes = 512 - leafHeader
	maxInline    = 127
	refBytes     = 8
	maxCell      = 1 + maxInline
	maxEntry     = binary.MaxVarintLen64 + maxCell

	maxLeafElements = maxLeafBytes / 2
)

var le = binary.LittleEndian

// leafBuffer holds the entries of a leaf that may have grown too long by one.
type leafBuffer [maxLeafBytes + maxEntry]byte

// cell is an encoded value.
type cell []byte

func (c cell) external() bool { return c[0] > maxInline }

// block returns the block of an external value.
func (c cell) block() (r arena.Ref, size int) {
	n, at := binary.Uvarint(c)
	return arena.Ref(le.Uint64(c[at:])), int(n)
}

// value aliases the arena.
func (c cell) value(a *arena.Arena) []byte {
	if c.external() {
		return a.Bytes(c.block())
	}
	return c[1:]
}

// newCell encodes a value into buf. It returns nil if the arena is full.
func (t *tree) newCell(buf *[maxCell]byte, value []byte) cell {
	c := binary.AppendUvarint(buf[:0], uint64(len(value)))
	if len(value) <= maxInline {
		return append(c, value...)
	}
	r := t.alloc(len(value))
	if r == 0 {
		return nil
	}
	copy(t.arena.Bytes(r, len(value)), value)
	return le.AppendUint64(c, uint64(r))
}

func (t *tree) freeCell(c cell) {
	if c.external() {
		t.free(c.block())
	}
}

// entryReader iterates over the entries of a leaf.
type entryReader struct {
	entries []byte
	index   uint64 // of the current entry
	base    uint64 // the lowest index that the next entry can have
	at, end int    // the offsets of the current cell and of the next entry
}

func (r *entryReader) next() bool {
	if r.end == len(r.entries) {
		return false
	}
	gap, n := uint64(r.entries[r.end]), 1
	if gap > 0x7f {
		gap, n = binary.Uvarint(r.entries[r.end:])
	}
	r.index, r.at = r.base+gap, r.end+n
	r.base = r.index + 1
	if size := int(r.entries[r.at]); size <= maxInline {
		r.end = r.at + 1 + size
	} else {
		_, n = binary.Uvarint(r.entries[r.at:])
		r.end = r.at + n + refBytes
	}
	return true
}

// seek advances to the first entry at or after index. It also returns the offset and the base before that entry, or
// after the last one if none is found.
func (r *entryReader) seek(index uint64) (found bool, offset int, base uint64) {
	for {
		offset, base = r.end, r.base
		if found = r.next(); !found || r.index >= index {
			return found, offset, base
		}
	}
}

func (r *entryReader) cell() cell { return r.entries[r.at:r.end] }

// appendRest appends the current entry and all later ones to entries that end before the index base.
func (r *entryReader) appendRest(dst []byte, base uint64) []byte {
	return appendEntry(dst, r.index-base, r.entries[r.at:])
}

func appendEntry(dst []byte, gap uint64, c cell) []byte {
	return append(binary.AppendUvarint(dst, gap), c...)
}

// read returns a reader before the first entry of a leaf. The zero link has no entries.
func (t *tree) read(leaf link) entryReader {
	if leaf == 0 {
		return entryReader{}
	}
	b := t.arena.Bytes(leaf.ref(), leaf.size())
	return entryReader{entries: b[leafHeader : leafHeader+int(le.Uint16(b))]}
}

// writeLeaf replaces the entries of a leaf, or creates one if old is zero. It returns zero, and changes nothing, if the
// leaf has to grow and the arena is full. entries must not alias the leaf.
func (t *tree) writeLeaf(old link, entries []byte) link {
	leaf := old
	if size := arena.SizeOf(leafHeader + len(entries)); size != old.size() {
		switch r := t.alloc(size); {
		case r != 0:
			if leaf = newLink(r, size); old != 0 {
				t.free(old.ref(), old.size())
			}
		case size > old.size():
			return 0
		}
	}
	b := t.arena.Bytes(leaf.ref(), leaf.size())
	le.PutUint16(b, uint16(copy(b[leafHeader:], entries)))
	return leaf
}

// List: a directory of arena blocks in key order.

// Package blocks is the body that time series are built on: a sorted directory of variable-length blocks.
// It knows how to free, copy and compact them, and nothing about their contents, which must not refer to the arena.
package blocks

import (
	"encoding/binary"

	"github.com/cachesrv/cachesrv/core/arena"
)

// RootBytes is the length of an encoded root.
const RootBytes = 40

// EntryBytes is the length of a directory entry: key, reference and length of a block.
const EntryBytes = 20

var le = binary.LittleEndian

// List is a decoded root. Slices that it returns alias the arena until the block is resized or deleted. Methods that
// allocate report false, and change nothing, if the arena is exhausted.
type List struct {
	Words [2]uint64 // the owner's part of the root

	a     *arena.Arena
	bytes int64
	ref   arena.Ref // of the directory
	dir   []byte    // all of it, used or not
	n     int
}

// New returns an empty list.
func New(a *arena.Arena) List { return List{a: a} }

// Open decodes a root.
func Open(a *arena.Arena, root []byte) List {
	l := List{a: a, bytes: int64(le.Uint64(root)), ref: arena.Ref(le.Uint64(root[8:])), n: int(le.Uint32(root[16:]))}
	l.Words = [2]uint64{le.Uint64(root[24:]), le.Uint64(root[32:])}
	if l.ref != 0 {
		l.dir = a.Bytes(l.ref, int(le.Uint32(root[20:]))*EntryBytes)
	}
	return l
}

// Encode writes the root.
func (l *List) Encode(root []byte) {
	le.PutUint64(root, uint64(l.bytes))
	le.PutUint64(root[8:], uint64(l.ref))
	le.PutUint32(root[16:], uint32(l.n))
	le.PutUint32(root[20:], uint32(len(l.dir)/EntryBytes))
	le.PutUint64(root[24:], l.Words[0])
	le.PutUint64(root[32:], l.Words[1])
}

// Bytes is the memory of all blocks and the directory.
func (l *List) Bytes() int64 { return l.bytes }

// Arena is where the blocks are.
func (l *List) Arena() *arena.Arena { return l.a }

// Len is the number of blocks, and Cap the number that the directory has room for.
func (l *List) Len() int { return l.n }
func (l *List) Cap() int { return len(l.dir) / EntryBytes }

// Key returns the key of block i.
func (l *List) Key(i int) uint64 { return le.Uint64(l.dir[i*EntryBytes:]) }

// SetKey changes a key. The caller keeps the order.
func (l *List) SetKey(i int, key uint64) { le.PutUint64(l.dir[i*EntryBytes:], key) }

func (l *List) place(i int) (arena.Ref, int) {
	e := l.dir[i*EntryBytes:][:EntryBytes]
	return arena.Ref(le.Uint64(e[8:])), int(le.Uint32(e[16:]))
}

func (l *List) setPlace(i int, r arena.Ref, n int) {
	e := l.dir[i*EntryBytes:][:EntryBytes]
	le.PutUint64(e[8:], uint64(r))
	le.PutUint32(e[16:], uint32(n))
}

// Block returns block i.
func (l *List) Block(i int) []byte { return l.a.Bytes(l.place(i)) }

// Floor returns the last block from first on whose key is at most key, or first if there is none.
func (l *List) Floor(first int, key uint64) int {
	for end := l.n; end-first > 1; {
		if mid := (first + end) / 2; l.Key(mid) <= key {
			first = mid
		} else {
			end = mid
		}
	}
	return first
}

func (l *List) alloc(n int) arena.Ref {
	r := l.a.Alloc(n, arena.Movable)
	if r != 0 {
		l.bytes += int64(arena.SizeOf(n))
	}
	return r
}

func (l *List) free(r arena.Ref, n int) {
	l.a.Free(r, n)
	l.bytes -= int64(arena.SizeOf(n))
}

// moveDirectory moves the directory to a new block with room for so many entries.
func (l *List) moveDirectory(entries int) bool {
	r := l.alloc(entries * EntryBytes)
	if r == 0 {
		return false
	}
	dir := l.a.Bytes(r, entries*EntryBytes)
	if l.ref != 0 {
		copy(dir, l.dir[:l.n*EntryBytes])
		l.free(l.ref, len(l.dir))
	}
	l.ref, l.dir = r, dir
	return true
}

// Insert adds a block of n bytes, with undefined content, before block i.
func (l *List) Insert(i int, key uint64, n int) ([]byte, bool) {
	if l.n == l.Cap() && !l.moveDirectory(l.n+l.n/2+2) {
		return nil, false
	}
	r := l.alloc(n)
	if r == 0 {
		return nil, false
	}
	copy(l.dir[(i+1)*EntryBytes:], l.dir[i*EntryBytes:l.n*EntryBytes])
	l.n++
	l.SetKey(i, key)
	l.setPlace(i, r, n)
	return l.a.Bytes(r, n), true
}

// Resize changes the length of block i. Its content stays, and added bytes are undefined.
func (l *List) Resize(i, n int) ([]byte, bool) {
	r, old := l.place(i)
	if arena.SizeOf(old) == arena.SizeOf(n) {
		l.a.Resized(r, old, n)
		l.setPlace(i, r, n)
	} else if !l.move(i, n) {
		return nil, false
	}
	return l.Block(i), true
}

func (l *List) move(i, n int) bool {
	to := l.alloc(n)
	if to == 0 {
		return false
	}
	copy(l.a.Bytes(to, n), l.Block(i))
	l.free(l.place(i))
	l.setPlace(i, to, n)
	return true
}

// Delete frees the blocks from i up to, but not including, j.
func (l *List) Delete(i, j int) {
	if i == j {
		return
	}
	for at := i; at < j; at++ {
		l.free(l.place(at))
	}
	copy(l.dir[i*EntryBytes:], l.dir[j*EntryBytes:l.n*EntryBytes])
	if l.n -= j - i; l.Cap() > 4*l.n+8 {
		l.moveDirectory(2*l.n + 2) // on failure the larger directory stays
	}
}

// FreeStep frees up to budget blocks, and the directory after the last.
func (l *List) FreeStep(budget int) bool {
	for ; budget > 0 && l.n > 0; budget-- {
		l.n--
		l.free(l.place(l.n))
	}
	if l.n == 0 && l.ref != 0 {
		l.free(l.ref, len(l.dir))
		l.ref, l.dir = 0, nil
	}
	return l.n == 0
}

// Free frees everything.
func (l *List) Free() { l.FreeStep(l.n) }

// Compact moves blocks out of evacuated spans. The cursor is a block's position.
func (l *List) Compact(from uint64, budget int) (next uint64, moved int) {
	if from == 0 && l.ref != 0 && l.a.Evacuating(l.ref) && l.moveDirectory(l.Cap()) {
		moved++
	}
	i := int(from)
	for ; i < l.n && budget > 0; i++ {
		budget--
		if r, n := l.place(i); l.a.Evacuating(r) && l.move(i, n) {
			moved++
			budget -= n / 256
		}
	}
	if i >= l.n {
		return 0, moved
	}
	return uint64(i), moved
}

// Clone copies all blocks.
func (l *List) Clone() (List, bool) {
	twin := List{a: l.a, Words: l.Words}
	if l.n > 0 && !twin.moveDirectory(l.Cap()) {
		return List{}, false
	}
	for i := range l.n {
		from := l.Block(i)
		to, ok := twin.Insert(i, l.Key(i), len(from))
		if !ok {
			twin.Free()
			return List{}, false
		}
		copy(to, from)
	}
	return twin, true
}

// Body: the blocks of a document as the store sees them, to free, compact and copy.

package jsondoc

import "github.com/cachesrv/cachesrv/core/arena"

// RootBytes is the size of the item value of a document that owns blocks: their total size, then a reference.
const RootBytes = 8 + refBytes

// Body is the set of blocks that a document owns.
type Body struct {
	arena *arena.Arena
	bytes int64
	ref   [refBytes]byte
}

// OpenBody decodes a root.
func OpenBody(a *arena.Arena, root []byte) Body {
	return Body{arena: a, bytes: int64(le.Uint64(root)), ref: [refBytes]byte(root[8:])}
}

// Encode writes the root.
func (b *Body) Encode(root []byte) {
	le.PutUint64(root, uint64(b.bytes))
	copy(root[8:], b.ref[:])
}

// Bytes returns the memory of all blocks, including rounding.
func (b *Body) Bytes() int64 { return b.bytes }

// allocBlock returns a new block, or 0 if the arena is full.
func (b *Body) allocBlock(size int) (arena.Ref, []byte) {
	r := b.arena.Alloc(size, arena.Movable)
	if r == 0 {
		return 0, nil
	}
	b.bytes += int64(arena.SizeOf(size))
	return r, b.arena.Bytes(r, size)
}

func (b *Body) free(r arena.Ref, size int) {
	b.arena.Free(r, size)
	b.bytes -= int64(arena.SizeOf(size))
}

// freeDirectory frees a directory and its index, but not its pages.
func (b *Body) freeDirectory(r arena.Ref) {
	dir := directoryAt(b.arena, r)
	if dir.indexRef() != 0 {
		b.free(dir.indexRef(), dir.indexBytes())
	}
	b.free(r, len(dir))
}

// nextRef returns the first reference among entries, or nil, and what follows it. Names are never references, so they
// need not be told from values.
func nextRef(entries []byte) (ref, rest []byte) {
	for len(entries) > 0 {
		n := sizeOf(entries)
		if isRef(entries) {
			return entries[:n], entries[n:]
		}
		entries = entries[n:]
	}
	return nil, nil
}

// FreeStep frees about budget entries and reports whether nothing is left. Only another step may follow it.
func (b *Body) FreeStep(budget int) (done bool) { return b.freeSome(b.ref[:], &budget) }

// freeAll frees everything that a reference owns.
func (b *Body) freeAll(ref []byte) {
	budget := maxEncoded
	b.freeSome(ref, &budget)
}

// freeSome frees pages from the end. It zeroes a reference that is done, so that the next step skips it.
func (b *Body) freeSome(ref []byte, budget *int) (done bool) {
	r := refOf(ref)
	switch {
	case r == 0:
		return true
	case ref[0] == tagBlob:
		b.free(r, len(blobAt(b.arena, r)))
	default:
		dir := directoryAt(b.arena, r)
		for i := dir.get(dirPages) - 1; i >= 0; i-- {
			if *budget <= 0 {
				return false
			}
			for child, rest := nextRef(dir.page(b.arena, i)); child != nil; child, rest = nextRef(rest) {
				if !b.freeSome(child, budget) {
					return false
				}
			}
			*budget -= dir.end(i) - dir.start(i)
			b.free(dir.pageRef(i), dir.pageSize(i))
			dir.set(dirPages, i)
		}
		b.freeDirectory(r)
	}
	setRef(ref, 0)
	return true
}

// copyBlock returns a copy of a block, or 0 if the arena is full.
func (b *Body) copyBlock(from []byte) (arena.Ref, []byte) {
	r, to := b.allocBlock(len(from))
	copy(to, from)
	return r, to
}

// compaction is the state of one call of Compact.
type compaction struct {
	*Body
	budget, moved int
}

// Compact moves the blocks that lie in evacuated spans, about budget entries at a time. It returns 0 when it is done.
// Each directory records its own progress, so the cursor has no other meaning. Blocks that are missed because of an
// edit between two calls wait for the next evacuation.
func (b *Body) Compact(from uint64, budget int) (next uint64, moved int) {
	c := compaction{Body: b, budget: max(budget, 1)}
	if c.compact(b.ref[:], from != 0) {
		return 0, c.moved
	}
	return 1, c.moved
}

// move returns the reference of a block after moving it if necessary.
func (c *compaction) move(r arena.Ref, size int) arena.Ref {
	if !c.arena.Evacuating(r) {
		return r
	}
	to, _ := c.copyBlock(c.arena.Bytes(r, size))
	if to == 0 {
		return r
	}
	c.free(r, size)
	c.moved++
	return to
}

func (c *compaction) compact(ref []byte, resume bool) (done bool) {
	if ref[0] == tagBlob {
		setRef(ref, c.move(refOf(ref), len(blobAt(c.arena, refOf(ref)))))
		return true
	}
	setRef(ref, c.move(refOf(ref), len(directoryAt(c.arena, refOf(ref)))))
	dir, object := directoryAt(c.arena, refOf(ref)), ref[0] == tagPagedObject
	if dir.indexRef() != 0 {
		dir.setIndex(c.move(dir.indexRef(), dir.indexBytes()), dir.indexBytes())
	}
	pos := 0
	if resume {
		pos = dir.get(dirCursor)
	}
	for i := dir.find(pos); i < dir.get(dirPages); i++ {
		dir.setPageRef(i, c.move(dir.pageRef(i), dir.pageSize(i)))
		for rest := skipEntries(dir.page(c.arena, i), pos-dir.start(i), object); len(rest) > 0; pos++ {
			var value []byte
			_, value, rest = splitEntry(rest, object)
			if c.budget <= 0 || isRef(value) && !c.compact(value, resume) {
				dir.set(dirCursor, pos)
				return false
			}
			c.budget--
		}
	}
	dir.set(dirCursor, 0)
	return true
}

// Clone copies all blocks. It returns false, and keeps nothing, if the arena is full.
func (b *Body) Clone() (Body, bool) {
	twin := Body{arena: b.arena, ref: b.ref}
	if !twin.clone(twin.ref[:]) {
		twin.freeAll(twin.ref[:])
		return Body{}, false
	}
	return twin, true
}

// clone points a reference to a copy of its blocks. After a failure, the reference owns only what was copied.
func (b *Body) clone(ref []byte) bool {
	if ref[0] == tagBlob {
		r, _ := b.copyBlock(blobAt(b.arena, refOf(ref)))
		setRef(ref, r)
		return r != 0
	}
	from := directoryAt(b.arena, refOf(ref))
	r, copied := b.copyBlock(from)
	if setRef(ref, r); r == 0 {
		return false
	}
	to := directory(copied)
	to.set(dirPages, 0)
	if from.indexRef() != 0 {
		r, _ = b.copyBlock(from.index(b.arena))
		if to.setIndex(r, from.indexBytes()); r == 0 {
			return false
		}
	}
	for i := range from.get(dirPages) {
		r, page := b.copyBlock(from.page(b.arena, i))
		if r == 0 {
			return false
		}
		to.setPageRef(i, r)
		to.set(dirPages, i+1)
		ok := true
		for child, rest := nextRef(page); child != nil; child, rest = nextRef(rest) {
			if ok {
				ok = b.clone(child)
			} else {
				setRef(child, 0)
			}
		}
		if !ok {
			return false
		}
	}
	return true
}

// ownedBytes returns the memory of the blocks that a reference owns.
func ownedBytes(a *arena.Arena, ref []byte) int64 {
	if ref[0] == tagBlob {
		return int64(arena.SizeOf(len(blobAt(a, refOf(ref)))))
	}
	dir := directoryAt(a, refOf(ref))
	n := int64(arena.SizeOf(len(dir)))
	if dir.indexRef() != 0 {
		n += int64(arena.SizeOf(dir.indexBytes()))
	}
	for i := range dir.get(dirPages) {
		n += int64(arena.SizeOf(dir.pageSize(i)))
		for child, rest := nextRef(dir.page(a, i)); child != nil; child, rest = nextRef(rest) {
			n += ownedBytes(a, child)
		}
	}
	return n
}

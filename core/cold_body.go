// Cold bodies: hashes, lists, sets and sorted sets of several blocks, which are flattened into one record.

package core

import (
	"sync/atomic"

	"github.com/cachesrv/cachesrv/core/deque"
	"github.com/cachesrv/cachesrv/core/dict"
	"github.com/cachesrv/cachesrv/core/internal/coldlog"
	"github.com/cachesrv/cachesrv/core/sorted"
)

// maxColdBody is the memory of the largest body that moves to disk. A command on one element has to rebuild all of
// them, under the shard's lock.
const maxColdBody = 256 << 10

// flattener is a Body that can move to disk. Its flat form is shorter than its blocks.
type flattener interface{ Flatten(b []byte) []byte }

// flatTypes has a bit for each type whose bodies are flatteners.
const flatTypes = 1<<List | 1<<Set | 1<<SortedSet | 1<<Hash

// flatten returns the record of a body, which is valid until the next call. ti.work is held.
func (ti *tier) flatten(it Item) []byte {
	b := ti.s.body(it)
	ti.flat = b.(flattener).Flatten(ti.flat[:0])
	ti.s.types.structures[it.Type()].spare.Put(b)
	return ti.flat
}

func rootBytes(t Type) int {
	switch t {
	case List:
		return deque.RootBytes
	case SortedSet:
		return sorted.RootBytes
	}
	return dict.RootBytes
}

// inflate builds a body in the arena and returns its root, or nil if the arena is full.
func (s *Store) inflate(t Type, flat []byte) []byte {
	var body Body
	hash := (&Tx{s: s}).Hash
	var ok bool
	switch t {
	case List:
		d, built := deque.Inflate(s.mem, flat)
		body, ok = &d, built
	case SortedSet:
		z, built := sorted.Inflate(s.mem, flat, hash)
		body, ok = &z, built
	default:
		kind := dict.Map
		if t == Set {
			kind = dict.Set
		}
		d, built := dict.Inflate(s.mem, kind, flat, hash)
		body, ok = &d, built
	}
	if !ok {
		return nil
	}
	root := make([]byte, rootBytes(t))
	body.Encode(root)
	return root
}

// copyWithRoot returns the copy of a cold body. It does not own the blocks, although it looks as if it did.
func copyWithRoot(stub Item, root []byte) Item {
	v, _ := stub.reshaped(0)
	v.Owns = true
	sh := shapeOf(len(stub.Name()), &v, len(root))
	sh.flags |= isCopy
	it := Item{b: make([]byte, sh.bytes()), ref: stub.ref}
	sh.writeHead(it.b, &v)
	sh.fill(it.b, stub.Name(), root)
	it.setAccess(stub.Access())
	return it
}

// freeCopy frees the blocks of a copy, if it has any.
func (s *Store) freeCopy(it Item) {
	if !it.Ok() || !it.Owns() {
		return
	}
	b := s.body(it)
	for !b.FreeStep(freeStep) {
	}
	s.types.structures[it.Type()].spare.Put(b)
}

// bodyCopies are the copies of a shard's cold bodies. Unlike other copies they have blocks in the arena, which have to
// be freed. Like any item they are valid only while the shard stays locked, so its next holder may free them: the
// dispatcher does after each command, and the tier's worker after other users. The shard's lock guards them.
type bodyCopies struct {
	found   map[coldlog.Addr]Item // by lookups
	visited Item                  // by the last scan callback or observer
	bytes   atomic.Int64          // of their blocks; may be read without the lock
}

func (ti *tier) copiesOf(hash uint64) *bodyCopies { return &ti.copies[hash>>ti.s.shift] }

// keepFound keeps the copy of a body for further lookups.
func (t *Tx) keepFound(k Key, a coldlog.Addr, it Item) {
	ti := t.s.tier
	c := ti.copiesOf(k.Hash)
	if c.found == nil {
		c.found = map[coldlog.Addr]Item{}
	}
	c.found[a], t.copied = it, true
	ti.noteCopy(c, it)
}

func (ti *tier) noteCopy(c *bodyCopies, it Item) {
	const tidyFrom = 1 << 20
	c.bytes.Add(it.Owned())
	if ti.copiedBytes.Add(it.Owned()) > tidyFrom {
		ti.ring()
	}
}

func (ti *tier) dropCopy(c *bodyCopies, it Item) {
	c.bytes.Add(-it.Owned())
	ti.copiedBytes.Add(-it.Owned())
	ti.s.freeCopy(it)
}

// keepVisited keeps a copy until the shard's next one.
func (ti *tier) keepVisited(hash uint64, it Item) {
	if it.Owns() {
		c := ti.copiesOf(hash)
		if c.visited.Ok() {
			ti.dropCopy(c, c.visited)
		}
		c.visited = it
		ti.noteCopy(c, it)
	}
}

// freeCopies frees the copies of a locked shard.
func (ti *tier) freeCopies(shard int) {
	c := &ti.copies[shard]
	for _, it := range c.found {
		ti.dropCopy(c, it)
	}
	if c.visited.Ok() {
		ti.dropCopy(c, c.visited)
	}
	c.found, c.visited = nil, Item{}
}

// freeAllCopies frees the copies of all shards that are not locked for long. The caller is in the store, without locks.
func (ti *tier) freeAllCopies() {
	for i := range ti.copies {
		if ti.copies[i].bytes.Load() > 0 && ti.s.tryLock(i) {
			ti.freeCopies(i)
			ti.s.shards[i].mu.Unlock()
		}
	}
}

// DropCopies frees the memory of the collections that this Tx has borrowed from disk, in the shards that it holds. The
// items that it has found become invalid. Without this call the tier's worker frees them later.
func (t *Tx) DropCopies() {
	if !t.copied {
		return
	}
	t.copied = false
	ti := t.s.tier
	for i := range ti.copies {
		if ti.copies[i].bytes.Load() > 0 && t.Holds(Key{Hash: uint64(i) << t.s.shift}) {
			ti.freeCopies(i)
		}
	}
}

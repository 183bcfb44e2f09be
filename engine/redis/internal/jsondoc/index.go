// Index: the hash table from member names to positions in a large object.

package jsondoc

import (
	"bytes"

	"github.com/cachesrv/cachesrv/core/arena"
)

const (
	maxUnindexed = 16 // up to this many members, a scan is as fast as hashing
	slotBytes    = 8
)

// index is an open-addressing table with linear probing, at most three quarters full. A slot holds 32 bits of the
// name's hash above the position plus one; 0 is a free slot.
type index []byte

func (d directory) indexRef() arena.Ref { return arena.Ref(le.Uint64(d[dirIndex:])) }
func (d directory) indexBytes() int     { return d.get(dirIndexSize) * slotBytes }

func (d directory) setIndex(r arena.Ref, size int) {
	le.PutUint64(d[dirIndex:], uint64(r))
	d.set(dirIndexSize, size/slotBytes)
}

func (d directory) index(a *arena.Arena) index { return a.Bytes(d.indexRef(), d.indexBytes()) }

// slotFor returns the slot value of a member.
func slotFor(h Heap, name []byte, pos int) uint64 { return h.Hash(name)<<32 | uint64(pos+1) }

// home returns the offset at which probing for a slot value starts.
func (x index) home(slot uint64) int { return int(slot>>32*uint64(len(x)/slotBytes)>>32) * slotBytes }

func (x index) at(offset int) uint64 { return le.Uint64(x[offset:]) }

func (x index) next(offset int) int {
	if offset += slotBytes; offset < len(x) {
		return offset
	}
	return 0
}

func (x index) insert(slot uint64) {
	i := x.home(slot)
	for x.at(i) != 0 {
		i = x.next(i)
	}
	le.PutUint64(x[i:], slot)
}

// remove deletes a slot value, and moves later ones back so that no probe sequence has a gap.
func (x index) remove(slot uint64) {
	gap := x.home(slot)
	for x.at(gap) != slot {
		gap = x.next(gap)
	}
	for i := x.next(gap); x.at(i) != 0; i = x.next(i) {
		if (i-x.home(x.at(i))+len(x))%len(x) >= (i-gap+len(x))%len(x) {
			le.PutUint64(x[gap:], x.at(i))
			gap = i
		}
	}
	le.PutUint64(x[gap:], 0)
}

// lookup is Value.Member for an object with an index.
func (d directory) lookup(h Heap, name []byte) (Value, int) {
	a, want := h.Arena(), slotFor(h, name, 0)
	x := d.index(a)
	for i := x.home(want); x.at(i) != 0; i = x.next(i) {
		if slot := x.at(i); slot>>32 == want>>32 {
			pos := int(uint32(slot)) - 1
			if found, value := d.entry(a, pos, true); bytes.Equal(content(found), name) {
				return Value{value, h}, pos
			}
		}
	}
	return Value{}, 0
}

// buildIndex gives an object a new index with room for at least the given number of members.
func (d *Doc) buildIndex(dir directory, members int) bool {
	r, b := d.alloc(arena.SizeOf((members + members/2) * slotBytes))
	if r == 0 {
		return false
	}
	x := index(b)
	clear(x)
	if dir.indexRef() == 0 {
		for it := (Iter{dir: dir, object: true, heap: d.heap}); it.Next(); {
			x.insert(slotFor(d.heap, it.Name(), it.Pos()))
		}
	} else {
		old := dir.index(d.arena)
		for i := 0; i < len(old); i += slotBytes {
			if slot := old.at(i); slot != 0 {
				x.insert(slot)
			}
		}
		d.free(dir.indexRef(), len(old))
	}
	dir.setIndex(r, len(x))
	return true
}

// reserveMember makes room in an object's index for one more member.
func (d *Doc) reserveMember(dir directory) bool {
	members := dir.count() + 1
	if dir.indexRef() == 0 && members <= maxUnindexed || members <= dir.get(dirIndexSize)/4*3 {
		return true
	}
	return d.buildIndex(dir, members+members/2)
}

// shrinkIndex replaces an index that is mostly empty. If the arena is full, the old one stays.
func (d *Doc) shrinkIndex(dir directory) {
	if members := max(dir.count(), maxUnindexed); members < dir.get(dirIndexSize)/6 {
		d.buildIndex(dir, members+members/2)
	}
}

// Large values: room around them in their block, so that a small change does not copy them.

package core

import (
	"encoding/binary"
	"math"

	"github.com/cachesrv/cachesrv/core/arena"
	"github.com/cachesrv/cachesrv/core/table"
)

// A large value keeps its offset in its block:
//
//	header, optional fields | gap | key | value | spare capacity
//
// New optional fields and a longer key take their bytes from the gap. A value that grows takes them from the spare
// capacity, which it gets only once it has grown, and which counts as the item's memory. Large items from older memory
// files have no gap until their first change, which copies them.
const (
	largeValue = 64 << 10 // copying a shorter one takes a few µs

	// A new item's gap is this part of its value, within bounds.
	gapShare          = 1024
	leastGap, mostGap = 256, 32 << 10

	// The gap holds the number of spare bytes (32 bits), behind the longest possible header.
	spareAt     = headBytes + 28
	leastNameAt = spareAt + 4

	// A value that has to move gets this part of its length as spare capacity, so that each byte is copied about that
	// many times. One that can grow where it is takes at most extendStep in advance.
	spareShare = 4
	extendStep = 1 << 20

	// Spare capacity may exceed a memory limit that evicts by this part of it. A full cache has no other room to give.
	overdraftShare = 64
)

// room is the part of a large item's block that it does not use. The zero room is that of all other items.
type room struct {
	gap   uint16
	spare int32 // bytes beyond arena.SizeOf of the item; negative in a shape that needs a longer block
}

// write stores the room in the header of a long item.
func (r room) write(b []byte) {
	b[5] = 0
	binary.LittleEndian.PutUint16(b[6:], r.gap)
	if r.gap != 0 {
		binary.LittleEndian.PutUint32(b[spareAt:], uint32(r.spare))
	}
}

// hasGap tests the length first, which costs small items no load.
func (it Item) hasGap() bool {
	return len(it.b) > largeValue && it.b[1]&isLong != 0 && it.b[6]|it.b[7] != 0
}

func (it Item) spare() int {
	if !it.hasGap() {
		return 0
	}
	return int(binary.LittleEndian.Uint32(it.b[spareAt:]))
}

// gapFor is the gap of a new item with a value of n bytes.
func gapFor(n int) int {
	if n < largeValue {
		return 0
	}
	return min(max(n/gapShare, leastGap), mostGap)
}

// padded returns the shape for a new block.
func (sh shape) padded() shape {
	sh.room.gap = uint16(gapFor(sh.value))
	return sh
}

// inPlace returns the shape with which the item's value stays where it is. If there is none, it returns the shape for a
// new block and false.
func (it Item) inPlace(sh shape) (shape, bool) {
	if sh.value < largeValue || !it.hasGap() {
		return sh.padded(), false
	}
	nameAt := len(it.b) - len(it.Value()) - sh.name
	gap := nameAt - sh.nameAt()
	if nameAt < leastNameAt || gap > math.MaxUint16 {
		return sh.padded(), false
	}
	sh.room.gap = uint16(gap)
	sh.room.spare = int32(it.Size() - arena.SizeOf(sh.bytes()))
	return sh, true
}

// resizeLarge prepares the rewrite of an item whose value becomes a large one of sh.value bytes. It returns the item,
// whose block may have grown or moved, and its next shape; or the zero Item if there is no memory.
func (t *Tx) resizeLarge(db int, p *table.Probe, it Item, k Key, sh shape) (Item, shape) {
	kept, ok := it.inPlace(sh)
	switch {
	case !ok:
		return it, kept
	case int(kept.room.spare) > min(it.spare()+largeValue/4, sh.value/2): // it shrinks by enough to give memory back
		return it, sh.padded()
	case kept.room.spare < 0:
		if it = t.enlarge(db, p, it, k, kept.bytes()); it.Ok() {
			kept, _ = it.inPlace(sh)
		}
	}
	return it, kept
}

// enlarge gives an item with a gap a block of need bytes or more, as spare capacity. The zero Item: no memory.
func (t *Tx) enlarge(db int, p *table.Probe, it Item, k Key, need int) Item {
	s, ks, used, had := t.s, t.s.space(db, k), len(it.b), it.Size()
	ks.changing(p.Index(), it.ref)
	// A value that grows by much at once gets nothing in advance: its copy is paid for.
	advance := t.affordable(k, max(used+used/spareShare-need, 0), need-had)
	size, ref := arena.SizeOf(need+min(advance, extendStep)), it.ref
	if !s.mem.Extend(ref, size) {
		s.sizes.dying.Add(int64(had)) // or other writers would evict for both blocks
		size = arena.SizeOf(need + advance)
		if ref = s.mem.Relocate(it.ref, used, size); ref == 0 && advance > 0 {
			size = arena.SizeOf(need)
			ref = s.mem.Relocate(it.ref, used, size)
		}
		s.sizes.dying.Add(-int64(had))
		if ref == 0 {
			return Item{}
		}
		p.Set(ref, p.Marked())
	}
	it = Item{b: s.mem.Bytes(ref, used), ref: ref}
	binary.LittleEndian.PutUint32(it.b[spareAt:], uint32(size-arena.SizeOf(used)))
	ks.bytes += int64(size - had)
	return it
}

// affordable returns how many of want spare bytes the limits of a key allow, after it has grown by growth bytes.
func (t *Tx) affordable(k Key, want, growth int) int {
	s := t.s
	allow := func(l Limit) {
		if l.Max == 0 {
			return
		}
		most := max(l.Max-l.Used-int64(growth), 0) / 2
		if l.Evicts || t.replays { // a replayed write is never refused
			most = max(most, l.Max/overdraftShare)
		}
		want = int(min(int64(want), most))
	}
	allow(Limit{Max: s.evictor.limit.Load(), Used: s.used(), Evicts: s.Evicts() || s.Demotes()})
	if list := s.observerList.Load(); list != nil {
		for _, o := range list.sizes {
			if limits, ok := o.(LimitObserver); ok {
				allow(limits.LimitOf(k.Name))
			}
		}
	}
	return want
}

// moveLarge is Move for an item with the value v that keeps its block, in the shape sh. An empty item takes the target's
// place first, which is all that can fail; then the two exchange their blocks.
func (t *Tx) moveLarge(db int, k Key, toDB int, to Key, v Value, sh shape) error {
	s := t.s
	_, _, replaced := t.find(toDB, to)
	t.beforeChange(toDB, to, replaced, Replaced) // so that a SizeObserver gets the final size too
	v.Bytes = nil
	if err := t.Put(toDB, to, v); err != nil {
		return err
	}
	p, it := s.lookup(db, k)
	t.beforeMove(db, k, it, toDB, to)
	q, empty := s.lookup(toDB, to)
	from, into := s.space(db, k), s.space(toDB, to)
	from.changing(p.Index(), it.ref)
	from.leaves(it)
	into.leaves(empty)
	sh.writeHead(it.b, &v)
	copy(it.b[sh.nameAt():], to.Name)
	q.Set(it.ref, q.Marked())
	p.Set(empty.ref, p.Marked())
	into.comes(it)
	from.comes(empty)
	t.wrote(to.Hash, it)
	t.deleted(k.Hash)
	s.remove(from, &p, empty)
	return nil
}

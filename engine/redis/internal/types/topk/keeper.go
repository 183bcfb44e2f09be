// The HeavyKeeper algorithm (Gong et al., 2018): a table of decaying counters, and a heap of the most frequent items.

package topk

import (
	"bytes"
	"cmp"
	"math"
	"slices"

	"github.com/cachesrv/cachesrv/engine/redis/internal/types/sketch"
)

// keeper is a header, a min-heap of k entries, a table of depth rows of width cells, and the names of the entries. A
// new name is appended, and the space of the one that it replaces is reclaimed by pack.
type keeper []byte

// Offsets in the header.
const (
	atK        = 0  // uint32
	atWidth    = 4  // uint32
	atDepth    = 8  // uint32
	atNamesEnd = 12 // uint32: where the next name goes
	atDecay    = 16 // float64
	atRandom   = 24 // uint64: the state of the random number generator
	atLive     = 32 // uint32: the total length of the names in use
	headerSize = 40
)

// Offsets in a cell of the table, and in an entry of the heap.
const (
	atFingerprint = 0
	atCount       = 4
	cellSize      = 8
	atNameOffset  = 8
	atNameLength  = 12
	entrySize     = 16
)

const fingerprintSeed = 1919

// sizeOf returns the length of a keeper without room for names.
func sizeOf(k, width, depth uint64) (int, error) {
	size, err := sketch.Size(headerSize, k, entrySize)
	if err != nil {
		return 0, err
	}
	return sketch.Size(size, width, depth, cellSize)
}

// format initializes zeroed bytes of at least the length that sizeOf returned.
func (t keeper) format(k, width, depth uint64, decay float64) {
	sketch.PutU32(t, atK, uint32(k))
	sketch.PutU32(t, atWidth, uint32(width))
	sketch.PutU32(t, atDepth, uint32(depth))
	sketch.PutF64(t, atDecay, decay)
	sketch.PutU32(t, atNamesEnd, uint32(t.namesStart()))
}

func (t keeper) k() int          { return int(sketch.U32(t, atK)) }
func (t keeper) width() uint32   { return sketch.U32(t, atWidth) }
func (t keeper) depth() uint32   { return sketch.U32(t, atDepth) }
func (t keeper) decay() float64  { return sketch.F64(t, atDecay) }
func (t keeper) tableStart() int { return headerSize + t.k()*entrySize }
func (t keeper) namesStart() int { return t.tableStart() + int(t.width()*t.depth())*cellSize }
func (t keeper) table() []byte   { return t[t.tableStart():t.namesStart()] }

// slot is a cell or an entry.
type slot []byte

func (s slot) fingerprint() uint32 { return sketch.U32(s, atFingerprint) }
func (s slot) count() uint32       { return sketch.U32(s, atCount) }

func (s slot) set(fingerprint, count uint32) {
	sketch.PutU32(s, atFingerprint, fingerprint)
	sketch.PutU32(s, atCount, count)
}

func (t keeper) cell(item []byte, row uint32) slot {
	i := row*t.width() + sketch.Murmur32(item, row)%t.width()
	return slot(t[t.tableStart()+int(i)*cellSize:][:cellSize])
}

func (t keeper) entry(i int) slot { return slot(t[headerSize+i*entrySize:][:entrySize]) }

func (t keeper) name(entry slot) []byte {
	return t[sketch.U32(entry, atNameOffset):][:sketch.U32(entry, atNameLength)]
}

// setName gives an entry a name, for which there is room. The old name stays readable until the next pack.
func (t keeper) setName(entry slot, name []byte) {
	end, n := sketch.U32(t, atNamesEnd), uint32(len(name))
	copy(t[end:end+n], name)
	sketch.PutU32(t, atNamesEnd, end+n)
	sketch.PutU32(t, atLive, sketch.U32(t, atLive)+n-sketch.U32(entry, atNameLength))
	sketch.PutU32(entry, atNameOffset, end)
	sketch.PutU32(entry, atNameLength, n)
}

// sizeFor returns the length that the keeper should have to take extra bytes of new names, and whether it must be
// packed first. The slack keeps packing rare.
func (t keeper) sizeFor(extra int) (size int, pack bool, err error) {
	need := t.namesStart() + int(sketch.U32(t, atLive)) + extra
	if need > sketch.MaxSize {
		return 0, false, sketch.ErrTooLarge
	}
	slack := int(sketch.U32(t, atLive)) + 4*t.k() + len(t.table())/64 + 64
	if int(sketch.U32(t, atNamesEnd))+extra <= len(t) && len(t) <= need+4*slack+4096 {
		return len(t), false, nil
	}
	if need+slack/2 <= len(t) && len(t) <= need+4*slack {
		return len(t), true, nil
	}
	return min(need+slack, sketch.MaxSize), true, nil
}

// pack moves the names in use to the start of their area.
func (t keeper) pack() {
	start := t.namesStart()
	names := make([]byte, 0, sketch.U32(t, atLive))
	for i := range t.k() {
		e, at := t.entry(i), start+len(names)
		names = append(names, t.name(e)...)
		sketch.PutU32(e, atNameOffset, uint32(at))
	}
	sketch.PutU32(t, atNamesEnd, uint32(start+copy(t[start:], names)))
}

// random returns the next number in [0, 1) from SplitMix64. The state is part of the value, so a replica that applies
// the same commands draws the same numbers.
func (t keeper) random() float64 {
	x := sketch.U64(t, atRandom) + 0x9e3779b97f4a7c15
	sketch.PutU64(t, atRandom, x)
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return float64((x^x>>31)>>11) / (1 << 53)
}

// contest applies n occurrences of an item to a cell that another item holds. Each one decrements the cell with a
// probability that falls exponentially with its count. It returns the item's count if it has taken over the cell.
func (t keeper) contest(cell slot, fingerprint, n uint32) uint32 {
	const negligible = 0x1p-53
	count := cell.count()
	for chance := sketch.Pow(t.decay(), count); n > 0 && chance >= negligible; n-- {
		if t.random() >= chance {
			continue
		}
		if count--; count == 0 {
			cell.set(fingerprint, n)
			return n
		}
		chance = sketch.Pow(t.decay(), count)
	}
	cell.set(cell.fingerprint(), count)
	return 0
}

// add counts an item n more times. If it enters the heap in place of another item, add returns that item's name,
// which is valid until the next pack. There must be room for the item's name.
func (t keeper) add(item []byte, n uint32) (expelled []byte, ok bool) {
	fingerprint := sketch.Murmur32(item, fingerprintSeed)
	var estimate uint32
	for row := range t.depth() {
		cell := t.cell(item, row)
		if cell.count() != 0 && cell.fingerprint() != fingerprint {
			estimate = max(estimate, t.contest(cell, fingerprint, n))
			continue
		}
		cell.set(fingerprint, uint32(min(uint64(cell.count())+uint64(n), math.MaxUint32)))
		estimate = max(estimate, cell.count())
	}
	root := t.entry(0)
	if estimate < root.count() {
		return nil, false
	}
	i := t.index(item, fingerprint)
	if i < 0 {
		i, expelled = 0, t.name(root)
		ok = len(expelled) > 0 || root.fingerprint() != 0 // the empty name has a fingerprint, an unused entry has none
		t.setName(root, item)
	}
	t.entry(i).set(fingerprint, estimate)
	t.siftDown(i)
	return expelled, ok
}

// index returns the item's position in the heap, or -1.
func (t keeper) index(item []byte, fingerprint uint32) int {
	for i := t.k() - 1; i >= 0; i-- {
		if e := t.entry(i); e.fingerprint() == fingerprint && bytes.Equal(t.name(e), item) {
			return i
		}
	}
	return -1
}

// siftDown restores the heap order below entry i. Ties decide which item is expelled next, so they are broken as in
// Redis: the entry passes an equal child on the first level only.
func (t keeper) siftDown(i int) {
	for first := true; 2*i+1 < t.k(); first = false {
		next := 2*i + 1
		if next+1 < t.k() && t.entry(next+1).count() < t.entry(next).count() {
			next++
		}
		parent, child := t.entry(i), t.entry(next)
		if child.count() > parent.count() || child.count() == parent.count() && !first {
			return
		}
		a, b := (*[entrySize]byte)(parent), (*[entrySize]byte)(child)
		*a, *b = *b, *a
		i = next
	}
}

func (t keeper) contains(item []byte) bool {
	return t.index(item, sketch.Murmur32(item, fingerprintSeed)) >= 0
}

// estimate returns the item's count in the table. For an item in the heap, it ignores cells that have decayed below
// the heap's minimum.
func (t keeper) estimate(item []byte) (count uint32) {
	fingerprint := sketch.Murmur32(item, fingerprintSeed)
	for row := range t.depth() {
		if cell := t.cell(item, row); cell.fingerprint() == fingerprint {
			count = max(count, cell.count())
		}
	}
	if count < t.entry(0).count() && t.index(item, fingerprint) >= 0 {
		return 0
	}
	return count
}

// ranking returns the entries that have a count, most frequent first.
func (t keeper) ranking() []slot {
	var entries []slot
	for i := range t.k() {
		if e := t.entry(i); e.count() > 0 {
			entries = append(entries, e)
		}
	}
	slices.SortStableFunc(entries, func(a, b slot) int { return cmp.Compare(b.count(), a.count()) })
	return entries
}

// The Cuckoo filter: its layout, lookups, insertions, deletions and compaction.

package cuckoo

import (
	"bytes"
	"errors"
	"math/bits"

	"github.com/cachesrv/cachesrv/engine/redis/internal/types/sketch"
)

// filter is a header followed by one or more tables, oldest first. Each table has expansion times the buckets of the
// one before. A bucket is a run of one-byte fingerprints, in which zero marks a free slot.
type filter []byte

// Offsets in the header.
const (
	atItems      = 0  // uint64
	atDeletes    = 8  // uint64: since the last compaction
	atBuckets    = 16 // uint32: of the first table, a power of two
	atTables     = 20 // uint32
	atBucketSize = 24 // uint32
	atMaxKicks   = 28 // uint32
	atExpansion  = 32 // uint32: a power of two, or zero if the filter does not grow
	headerSize   = 40
)

// The limits of the stored formats.
const (
	maxBucketSize = 255
	maxKicks      = 65535
	maxExpansion  = 32768
	maxTables     = 65535
)

// params is a filter's header.
type params struct {
	items, deletes                                   uint64
	buckets, tables, bucketSize, maxKicks, expansion uint64
}

// newParams describes an empty filter. The capacity is at least the bucket size.
func newParams(capacity, bucketSize, kicks, expansion uint64) params {
	if expansion > 0 {
		expansion = ceilPowerOfTwo(expansion)
	}
	return params{buckets: ceilPowerOfTwo(capacity / bucketSize), tables: 1, bucketSize: bucketSize, maxKicks: kicks, expansion: expansion}
}

func ceilPowerOfTwo(n uint64) uint64 { return 1 << bits.Len64(n-1) }

// size validates the parameters and returns the length of the filter.
func (p params) size() (size int, err error) {
	switch {
	case bits.OnesCount64(p.buckets) != 1:
		return 0, errors.New("the number of buckets is not a power of two")
	case p.bucketSize < 1 || p.bucketSize > maxBucketSize:
		return 0, errors.New("the bucket size is out of range")
	case p.maxKicks < 1 || p.maxKicks > maxKicks:
		return 0, errors.New("the iteration limit is out of range")
	case bits.OnesCount64(p.expansion) > 1 || p.expansion > maxExpansion:
		return 0, errors.New("the expansion is not a power of two up to 32768")
	case p.tables < 1 || p.tables > maxTables || p.tables > 1 && p.expansion == 0:
		return 0, errors.New("the number of sub-filters is out of range")
	}
	size = headerSize
	for i, buckets := uint64(0), p.buckets; i < p.tables && err == nil; i, buckets = i+1, buckets*p.expansion {
		size, err = sketch.Size(size, buckets, p.bucketSize)
	}
	return size, err
}

func (p params) write(f filter) {
	sketch.PutU64(f, atItems, p.items)
	sketch.PutU64(f, atDeletes, p.deletes)
	sketch.PutU32(f, atBuckets, uint32(p.buckets))
	sketch.PutU32(f, atTables, uint32(p.tables))
	sketch.PutU32(f, atBucketSize, uint32(p.bucketSize))
	sketch.PutU32(f, atMaxKicks, uint32(p.maxKicks))
	sketch.PutU32(f, atExpansion, uint32(p.expansion))
}

func (f filter) field(at int) uint64 { return uint64(sketch.U32(f, at)) }
func (f filter) items() uint64       { return sketch.U64(f, atItems) }
func (f filter) tables() int         { return int(f.field(atTables)) }

func (f filter) params() params {
	return params{
		items: f.items(), deletes: sketch.U64(f, atDeletes), buckets: f.field(atBuckets), tables: f.field(atTables),
		bucketSize: f.field(atBucketSize), maxKicks: f.field(atMaxKicks), expansion: f.field(atExpansion),
	}
}

// table is one sub-filter.
type table struct {
	slots      []byte
	mask       uint64 // the number of buckets, less one
	bucketSize uint64
}

// span returns the index of the first bucket of table i, counted over all tables, and the number of its buckets.
func (f filter) span(i int) (first, buckets uint64) {
	base, expansion := f.field(atBuckets), f.field(atExpansion)
	if expansion <= 1 {
		return base * uint64(i), base
	}
	buckets = base << (i * bits.TrailingZeros64(expansion))
	return (buckets - base) / (expansion - 1), buckets
}

func (f filter) table(i int) table {
	first, buckets := f.span(i)
	size := f.field(atBucketSize)
	return table{f[headerSize+first*size:][:buckets*size], buckets - 1, size}
}

// used returns the length of the header and the tables. After a compaction it may be less than len(f).
func (f filter) used() int {
	end, _ := f.span(f.tables())
	return headerSize + int(end*f.field(atBucketSize))
}

func (t table) bucket(hash uint64) []byte { return t.slots[hash&t.mask*t.bucketSize:][:t.bucketSize] }

// probe is an item's fingerprint and a hash that selects one of its two buckets.
type probe struct {
	hash        uint64
	fingerprint byte
}

func probeOf(item []byte) probe {
	h := sketch.Murmur64(item, 0)
	return probe{h, byte(h%255 + 1)}
}

// other returns the hash of the second bucket. The relation is symmetric, so a stored fingerprint can be moved.
func (p probe) other() uint64 { return p.hash ^ uint64(p.fingerprint)*0x5bd1e995 }

// find returns the first slot in the probe's buckets that holds content, or nil.
func (t table) find(p probe, content byte) *byte {
	for _, hash := range [...]uint64{p.hash, p.other()} {
		b := t.bucket(hash)
		for i := range b {
			if b[i] == content {
				return &b[i]
			}
		}
	}
	return nil
}

// place stores the fingerprint if one of its buckets has a free slot.
func (t table) place(p probe) bool {
	slot := t.find(p, 0)
	if slot != nil {
		*slot = p.fingerprint
	}
	return slot != nil
}

// displace stores the fingerprint by moving up to limit others to their second buckets. If that frees no slot, it
// undoes the moves. Victims are taken in rotation, not at random, so that every server makes the same moves.
func (t table) displace(p probe, limit uint64) bool {
	swap := func(kick uint64) {
		slot := &t.bucket(p.hash)[kick%t.bucketSize]
		*slot, p.fingerprint = p.fingerprint, *slot
	}
	for kick := range limit {
		swap(kick)
		p.hash = p.other()
		b := t.bucket(p.hash)
		if i := bytes.IndexByte(b, 0); i >= 0 {
			b[i] = p.fingerprint
			return true
		}
	}
	for kick := limit; kick > 0; kick-- {
		p.hash = p.other()
		swap(kick - 1)
	}
	return false
}

func (f filter) contains(p probe) bool {
	for i := range f.tables() {
		if f.table(i).find(p, p.fingerprint) != nil {
			return true
		}
	}
	return false
}

// count returns an upper bound of how often the item is in the filter.
func (f filter) count(p probe) (n int) {
	fingerprint := []byte{p.fingerprint}
	for i := range f.tables() {
		t := f.table(i)
		n += bytes.Count(t.bucket(p.hash), fingerprint) + bytes.Count(t.bucket(p.other()), fingerprint)
	}
	return n
}

// insert adds an item. If it finds no room, it returns false and the filter is unchanged.
func (f filter) insert(p probe) bool {
	last, placed := f.tables()-1, false
	for i := last; i >= 0 && !placed; i-- {
		placed = f.table(i).place(p)
	}
	if !placed && !f.table(last).displace(p, f.field(atMaxKicks)) {
		return false
	}
	sketch.PutU64(f, atItems, f.items()+1)
	return true
}

// remove deletes one occurrence of an item. It may compact the filter.
func (f filter) remove(p probe) bool {
	for i := f.tables() - 1; i >= 0; i-- {
		slot := f.table(i).find(p, p.fingerprint)
		if slot == nil {
			continue
		}
		*slot = 0
		items, deletes := max(f.items(), 1)-1, sketch.U64(f, atDeletes)+1
		sketch.PutU64(f, atItems, items)
		sketch.PutU64(f, atDeletes, deletes)
		if f.tables() > 1 && float64(deletes) > float64(items)*0.1 {
			f.compact(false)
		}
		return true
	}
	return false
}

// compact moves fingerprints to older tables and drops the trailing tables that become empty. Unless thorough, it
// stops after the first table that it cannot empty.
func (f filter) compact(thorough bool) {
	for i := f.tables() - 1; i > 0; i-- {
		emptied := f.drain(i)
		if emptied && i == f.tables()-1 {
			sketch.PutU32(f, atTables, uint32(i))
		}
		if !emptied && !thorough {
			break
		}
	}
	sketch.PutU64(f, atDeletes, 0)
}

// drain moves as many fingerprints as possible from table n to older ones. Those are no larger, so a bucket's index
// has all the hash bits that they need.
func (f filter) drain(n int) (emptied bool) {
	t := f.table(n)
	emptied = true
	for at, fingerprint := range t.slots {
		if fingerprint == 0 {
			continue
		}
		p, moved := probe{uint64(at) / t.bucketSize, fingerprint}, false
		for i := 0; i < n && !moved; i++ {
			moved = f.table(i).place(p)
		}
		if moved {
			t.slots[at] = 0
		}
		emptied = emptied && moved
	}
	return emptied
}

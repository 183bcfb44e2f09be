// The scalable Bloom filter: its layout, lookups and insertions.

package bloom

import (
	"errors"
	"iter"

	"github.com/cachesrv/cachesrv/engine/redis/internal/types/sketch"
)

// filter is a header followed by one or more layers, oldest first. Items are added to the last layer. When that is
// full, a larger one with a lower error rate is appended.
type filter []byte

// Offsets in a filter's header.
const (
	atFlags      = 0  // uint32
	atExpansion  = 4  // uint32: the capacity of a layer relative to the one before
	atLayers     = 8  // uint32: their number
	atLast       = 12 // uint32: the offset of the last layer
	atErrorRate  = 16 // float64, Valkey's scheme only
	atTightening = 24 // float64, Valkey's scheme only: the error rate of a layer relative to the one before
	atSeed       = 32 // Valkey's scheme only
	seedSize     = 32
	headerSize   = atSeed + seedSize
)

// The flags of a filter. Those in redisFlags have the values of Redis's formats.
const (
	exactSize  = 1 // bitmaps are not rounded up to a power of two
	hash64     = 4
	nonScaling = 8
	redisFlags = exactSize | hash64 | nonScaling

	valkeyScheme = 1 << 8
	randomSeed   = 1 << 9 // Valkey's formats record whether the seed differs from the default
)

// layer is a plain Bloom filter: a header and a bitmap.
type layer []byte

// Offsets in a layer's header.
const (
	atBytes         = 0  // uint32: the length of the bitmap
	atHashes        = 4  // uint32
	atModulus       = 8  // uint64: the number of bits in use
	atItems         = 16 // uint64
	atCapacity      = 24 // uint64
	atLayerRate     = 32 // float64; this and the following fields are for Redis's scheme only
	atBitsPerItem   = 40 // float64
	atBits          = 48 // uint32
	atLog2          = 52 // uint32: if not zero, the modulus is two to this power
	layerHeaderSize = 56
)

var (
	errFull     = errors.New("the filter is full and does not scale")
	errRateZero = errors.New("the error rate of the next layer is zero")
)

func (f filter) flags() uint32       { return sketch.U32(f, atFlags) }
func (f filter) has(bit uint32) bool { return f.flags()&bit != 0 }
func (f filter) expansion() uint32   { return sketch.U32(f, atExpansion) }
func (f filter) layerCount() int     { return int(sketch.U32(f, atLayers)) }
func (f filter) errorRate() float64  { return sketch.F64(f, atErrorRate) }
func (f filter) tightening() float64 { return sketch.F64(f, atTightening) }
func (f filter) seed() []byte        { return f[atSeed:headerSize] }
func (f filter) first() layer        { return f.layerAt(headerSize) }
func (f filter) last() layer         { return layer(f[sketch.U32(f, atLast):]) }

func (f filter) layerAt(offset int) layer {
	return layer(f[offset : offset+layerHeaderSize+int(sketch.U32(f, offset+atBytes))])
}

func (f filter) layers() iter.Seq[layer] {
	return func(yield func(layer) bool) {
		for at := headerSize; at < len(f); {
			l := f.layerAt(at)
			if !yield(l) {
				return
			}
			at += len(l)
		}
	}
}

// totals returns the sums over all layers.
func (f filter) totals() (items, capacity, bitmapBytes uint64) {
	for l := range f.layers() {
		items += l.items()
		capacity += l.capacity()
		bitmapBytes += uint64(len(l.bitmap()))
	}
	return items, capacity, bitmapBytes
}

func (l layer) bitmap() []byte   { return l[layerHeaderSize:] }
func (l layer) items() uint64    { return sketch.U64(l, atItems) }
func (l layer) capacity() uint64 { return sketch.U64(l, atCapacity) }
func (l layer) full() bool       { return l.items() >= l.capacity() }

// probe is the pair of hashes from which an item's bit positions in every layer follow.
type probe struct {
	a, b   uint64
	valkey bool
}

func (f filter) probe(item []byte) probe {
	switch {
	case f.has(hash64):
		a := sketch.Murmur64(item, 0xc6a4a7935bd1e995)
		return probe{a: a, b: sketch.Murmur64(item, a)}
	case f.has(valkeyScheme):
		return probe{a: sketch.SipSlice(item, f.seed()[:16]), b: sketch.SipSlice(item, f.seed()[16:]), valkey: true}
	}
	a := sketch.Murmur32(item, 0x9747b28c)
	return probe{a: uint64(a), b: uint64(sketch.Murmur32(item, a))}
}

// position returns the i-th bit position before it is reduced to the size of a bitmap.
func (p probe) position(i uint64) uint64 {
	const largestPrime = 1<<64 - 59
	x := p.a + i*p.b
	if p.valkey {
		if i == 1 {
			return p.b
		}
		if i > 1 && x >= largestPrime {
			x -= largestPrime
		}
	}
	return x
}

func (l layer) contains(p probe) bool {
	bitmap, modulus := l.bitmap(), sketch.U64(l, atModulus)
	for i := range uint64(sketch.U32(l, atHashes)) {
		if x := p.position(i) % modulus; bitmap[x/8]&(1<<(x%8)) == 0 {
			return false
		}
	}
	return true
}

// insert sets an item's bits, and counts the item unless they were all set. The loop does not branch on the bits, so
// that its cache misses overlap.
func (l layer) insert(p probe) (added bool) {
	bitmap, modulus := l.bitmap(), sketch.U64(l, atModulus)
	var changed byte
	for i := range uint64(sketch.U32(l, atHashes)) {
		x := p.position(i) % modulus
		changed |= 1 << (x % 8) &^ bitmap[x/8]
		bitmap[x/8] |= 1 << (x % 8)
	}
	if changed != 0 {
		sketch.PutU64(l, atItems, l.items()+1)
	}
	return changed != 0
}

// contains starts with the last layer, which is the largest and so the most likely to hold the item.
func (f filter) contains(p probe) bool { return f.last().contains(p) || f.olderContain(p) }

// olderContain checks the layers before the last.
func (f filter) olderContain(p probe) bool {
	for at, end := headerSize, int(sketch.U32(f, atLast)); at < end; {
		l := f.layerAt(at)
		if l.contains(p) {
			return true
		}
		at += len(l)
	}
	return false
}

// attach formats the zeroed bytes at the end of f, which has just grown by s.size(), as a new layer.
func (f filter) attach(s shape) layer {
	at := len(f) - s.size()
	sketch.PutU32(f, atLayers, uint32(f.layerCount()+1))
	sketch.PutU32(f, atLast, uint32(at))
	l := layer(f[at:])
	modulus := s.bits
	if s.log2 > 0 {
		modulus = 1 << s.log2
	}
	sketch.PutU32(l, atBytes, uint32(s.bytes))
	sketch.PutU32(l, atHashes, uint32(s.hashes))
	sketch.PutU64(l, atModulus, modulus)
	sketch.PutU64(l, atItems, s.items)
	sketch.PutU64(l, atCapacity, s.capacity)
	sketch.PutF64(l, atLayerRate, s.errorRate)
	sketch.PutF64(l, atBitsPerItem, s.bitsPerItem)
	sketch.PutU32(l, atBits, uint32(s.bits))
	sketch.PutU32(l, atLog2, uint32(s.log2))
	return l
}

func (l layer) shape() shape {
	return shape{
		capacity: l.capacity(), items: l.items(), bytes: uint64(len(l.bitmap())),
		bits: uint64(sketch.U32(l, atBits)), log2: uint64(sketch.U32(l, atLog2)), hashes: uint64(sketch.U32(l, atHashes)),
		errorRate: sketch.F64(l, atLayerRate), bitsPerItem: sketch.F64(l, atBitsPerItem),
	}
}

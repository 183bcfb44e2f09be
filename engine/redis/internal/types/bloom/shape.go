// The dimensions of new filters and layers, in Redis's and in Valkey's scheme.

package bloom

import (
	"math"
	"math/bits"

	"github.com/cachesrv/cachesrv/engine/redis/internal/types/sketch"
)

// params describes a filter apart from its layers.
type params struct {
	flags      uint32
	expansion  uint32
	errorRate  float64
	tightening float64
	seed       [seedSize]byte
}

// shape describes a layer apart from the contents of its bitmap.
type shape struct {
	capacity, items        uint64
	bytes, bits, log2      uint64
	hashes                 uint64
	errorRate, bitsPerItem float64
}

const (
	// Redis's formats depend on these roundings of ln 2 and its square.
	redisLn2        = 0.693147180559945
	redisLn2Squared = 0.480453013918201

	redisTightening = 0.5
	minNormal       = 0x1p-1022
)

// defaultSeed is the seed of the Valkey filters that do not have a random one.
var defaultSeed = [seedSize]byte([]byte("\x59\x0f\xf5\x22\xea\x78\x11\xda\xa7\x14\xd8\x09\x3b\x3e\x7b\xd9" +
	"\x1d\x89\x8a\x73\x3e\x98\x88\x87\x30\x7f\x97\xcd\x28\x07\x33\x83"))

func (s shape) size() int { return layerHeaderSize + int(s.bytes) }

// write fills in the header of a filter that has no layers yet.
func (p *params) write(f filter) {
	sketch.PutU32(f, atFlags, p.flags)
	sketch.PutU32(f, atExpansion, p.expansion)
	sketch.PutF64(f, atErrorRate, p.errorRate)
	sketch.PutF64(f, atTightening, p.tightening)
	copy(f.seed(), p.seed[:])
}

// params returns what the filter was created with. In Redis's scheme, that follows from the first layer.
func (f filter) params() params {
	p := params{f.flags(), f.expansion(), f.errorRate(), f.tightening(), [seedSize]byte(f.seed())}
	if !f.has(valkeyScheme) {
		p.errorRate, p.tightening = f.first().shape().errorRate, redisTightening
		if !f.has(nonScaling) {
			p.errorRate /= redisTightening
		}
	}
	return p
}

// firstShape returns the first layer of a new filter.
func (p *params) firstShape(capacity uint64) (shape, error) {
	switch {
	case p.flags&valkeyScheme != 0:
		return valkeyShape(capacity, p.errorRate)
	case p.flags&nonScaling != 0:
		return redisShape(capacity, p.errorRate, p.flags)
	}
	// The rates of all layers add up to the requested one.
	return redisShape(capacity, p.errorRate*redisTightening, p.flags)
}

// nextShape returns the layer that follows last in a filter of n layers.
func (p *params) nextShape(last shape, n int) (shape, error) {
	if p.flags&nonScaling != 0 || p.expansion == 0 {
		return shape{}, errFull
	}
	overflow, capacity := bits.Mul64(last.capacity, uint64(p.expansion))
	if overflow != 0 || capacity > maxCapacity {
		return shape{}, sketch.ErrTooLarge
	}
	if p.flags&valkeyScheme == 0 {
		return redisShape(capacity, last.errorRate*redisTightening, p.flags)
	}
	rate := p.errorRate * sketch.Pow(p.tightening, uint32(n))
	if rate <= minNormal {
		return shape{}, errRateZero
	}
	return valkeyShape(capacity, rate)
}

// scaleTo returns the capacity of a filter that starts with the layer first and grows until it can hold target items.
// If it cannot grow that far, the error says why.
func (p *params) scaleTo(first shape, target uint64) (capacity uint64, err error) {
	s, size := first, headerSize+first.size()
	for n := 1; ; n++ {
		if capacity += s.capacity; capacity >= target {
			return capacity, nil
		}
		if s, err = p.nextShape(s, n); err != nil {
			return capacity, err
		}
		if size += s.size(); size > sketch.MaxSize || n == maxLayers {
			return capacity, sketch.ErrTooLarge
		}
	}
}

func redisShape(capacity uint64, rate float64, flags uint32) (shape, error) {
	if rate <= 0 {
		return shape{}, errRateZero
	}
	s := shape{capacity: capacity, errorRate: rate, bitsPerItem: -sketch.Log(rate) / redisLn2Squared}
	s.hashes = redisHashes(s.bitsPerItem)
	need := float64(float64(capacity) * s.bitsPerItem)
	if need > 8*sketch.MaxSize {
		return shape{}, sketch.ErrTooLarge
	}
	s.bits = max(uint64(need), 1)
	if flags&exactSize == 0 {
		s.log2 = uint64(bits.Len64(s.bits))
		s.bits = 1 << s.log2
		s.capacity += uint64(math.Floor(float64(s.bits)-need) / s.bitsPerItem)
	}
	s.bytes = (s.bits + 63) / 64 * 8
	s.bits = 8 * s.bytes
	_, err := sketch.Size(headerSize+layerHeaderSize, s.bytes)
	return s, err
}

func redisHashes(bitsPerItem float64) uint64 { return uint64(math.Ceil(redisLn2 * bitsPerItem)) }

func valkeyShape(capacity uint64, rate float64) (shape, error) {
	ln2 := float64(math.Ln2) // a variable, so that its square is rounded as at run time
	need := math.Ceil(float64(capacity) * sketch.Log(rate) / (-8 * (ln2 * ln2)))
	if need > sketch.MaxSize-headerSize-layerHeaderSize || capacity > maxCapacity {
		return shape{}, sketch.ErrTooLarge
	}
	s := shape{capacity: capacity, bytes: uint64(need), bits: 8 * uint64(need)}
	s.hashes = max(uint64(math.Round(float64(s.bits)/float64(capacity)*ln2)), 1)
	return s, nil
}

// Limits that keep the cost of a lookup bounded and sums over layers within 63 bits.
const (
	maxLayers   = 1 << 16
	maxCapacity = 1 << 46
	maxHashes   = 1100 // the smallest positive error rate needs 1,075
)

// growth returns the layer that a full filter needs for its next item.
func (f filter) growth() (shape, error) {
	p := f.params()
	s, err := p.nextShape(f.last().shape(), f.layerCount())
	if err == nil && (len(f)+s.size() > sketch.MaxSize || f.layerCount() == maxLayers) {
		err = sketch.ErrTooLarge
	}
	return s, err
}

// Validation of filters that come from outside, in any format.

package bloom

import (
	"errors"
	"fmt"

	"github.com/cachesrv/cachesrv/engine/redis/internal/types/sketch"
)

// plan is a decoded filter that has not been stored yet.
type plan struct {
	params
	layers []plannedLayer
	size   int // of the layers
}

type plannedLayer struct {
	shape
	fill func(bitmap []byte) // nil if the bitmap is empty
}

// addLayer validates a layer and appends it.
func (p *plan) addLayer(s shape, fill func(bitmap []byte)) error {
	var problem string
	switch {
	case len(p.layers) == maxLayers:
		problem = "too many sub-filters"
	case s.bytes > sketch.MaxSize || headerSize+p.size+s.size() > sketch.MaxSize:
		return sketch.ErrTooLarge
	case s.bits == 0 || s.bits > 8*s.bytes || s.log2 > 32 || s.bits < 1<<s.log2:
		problem = "the number of bits does not match the bitmap"
	case s.hashes == 0 || s.hashes > maxHashes:
		problem = "the number of hash functions is out of range"
	case s.capacity == 0 || s.capacity > maxCapacity || s.items > maxCapacity:
		problem = "the capacity or the number of items is out of range"
	case p.flags&valkeyScheme != 0:
	case !isFraction(s.errorRate):
		problem = "the error rate is out of range"
	case !(s.bitsPerItem > 0 && s.bitsPerItem < 2*maxHashes) || s.hashes != redisHashes(s.bitsPerItem):
		problem = "the number of hash functions does not match the bits per item"
	}
	if problem != "" {
		return fmt.Errorf("sub-filter %d: %s", len(p.layers), problem)
	}
	p.layers = append(p.layers, plannedLayer{s, fill})
	p.size += s.size()
	return nil
}

// setRedis validates and takes the header fields of Redis's formats.
func (p *plan) setRedis(flags, expansion uint64) error {
	if flags&^redisFlags != 0 || expansion>>32 != 0 {
		return errors.New("unknown options or an expansion out of range")
	}
	p.flags, p.expansion = uint32(flags), uint32(expansion)
	return nil
}

// checkItems compares the total that Redis's formats state with the layers, of which there must be at least one.
func (p *plan) checkItems(total uint64) error {
	for _, l := range p.layers {
		total -= l.items
	}
	if len(p.layers) == 0 || total != 0 {
		return errors.New("the sub-filters do not add up to the number of items")
	}
	return nil
}

// setValkey validates and takes the header fields of Valkey's formats.
func (p *plan) setValkey(layers, expansion uint64, errorRate, tightening float64, random uint64) error {
	if layers == 0 || expansion>>32 != 0 || !isFraction(errorRate) || !isFraction(tightening) || random > 1 {
		return errors.New("a parameter of the filter is out of range")
	}
	p.params = params{flags: valkeyScheme | uint32(random)*randomSeed, expansion: uint32(expansion), errorRate: errorRate, tightening: tightening}
	if expansion == 0 {
		p.flags |= nonScaling
	}
	return nil
}

// In Valkey's formats, a bitmap follows a header with these offsets.
const (
	bitmapVersion    = 1 // the first byte
	atBitmapLength   = 1 // uint64
	atBitmapHashes   = 9 // uint32
	atBitmapSeed     = 13
	bitmapHeaderSize = atBitmapSeed + seedSize
)

// addValkeyLayer validates a bitmap with its header and appends it. b must stay valid until the plan is built.
func (p *plan) addValkeyLayer(b []byte, capacity, items uint64) error {
	if len(b) < bitmapHeaderSize || b[0] != bitmapVersion || sketch.U64(b, atBitmapLength) != uint64(len(b)-bitmapHeaderSize) {
		return fmt.Errorf("sub-filter %d: invalid bitmap header", len(p.layers))
	}
	seed, bitmap := [seedSize]byte(b[atBitmapSeed:]), b[bitmapHeaderSize:]
	if len(p.layers) == 0 {
		p.seed = seed
	}
	if seed != p.seed {
		return fmt.Errorf("sub-filter %d: its seed differs from the first one's", len(p.layers))
	}
	n := uint64(len(bitmap))
	s := shape{capacity: capacity, items: items, bytes: n, bits: 8 * n, hashes: uint64(sketch.U32(b, atBitmapHashes))}
	return p.addLayer(s, func(to []byte) { copy(to, bitmap) })
}

// build writes the filter to zeroed bytes of the length headerSize + p.size.
func (p *plan) build(f filter) {
	p.write(f)
	end := headerSize
	for _, planned := range p.layers {
		end += planned.size()
		if l := f[:end].attach(planned.shape); planned.fill != nil {
			planned.fill(l.bitmap())
		}
	}
}

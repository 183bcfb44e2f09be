// The Count-Min Sketch: a matrix of saturating counters.

package cms

import (
	"math"
	"math/bits"

	"github.com/cachesrv/cachesrv/engine/redis/internal/types/sketch"
)

// matrix is a header followed by depth rows of width 32-bit counters.
type matrix []byte

// Offsets in the header.
const (
	atWidth     = 0 // uint32
	atDepth     = 4 // uint32
	atTotal     = 8 // uint64: the sum of all increments
	headerSize  = 16
	counterSize = 4
)

// saturated is the value at which a counter stops.
const saturated = math.MaxUint32

func sizeOf(width, depth uint64) (int, error) {
	return sketch.Size(headerSize, width, depth, counterSize)
}

// dimensions returns the width and depth with which an estimate exceeds the true count by more than the fraction
// overestimate of the total with at most the given probability. Redis computes the depth in single precision.
func dimensions(overestimate, probability float64) (width, depth float64) {
	p := float64(float32(probability))
	if p == 0 {
		return math.Ceil(2 / overestimate), math.Inf(1)
	}
	log10 := func(x float64) float32 { return float32(sketch.Log(x) / math.Ln10) }
	return math.Ceil(2 / overestimate), math.Ceil(float64(log10(p) / log10(0.5)))
}

// format initializes zeroed bytes of the length that sizeOf returned.
func (m matrix) format(width, depth uint64) {
	sketch.PutU32(m, atWidth, uint32(width))
	sketch.PutU32(m, atDepth, uint32(depth))
}

func (m matrix) width() uint32 { return sketch.U32(m, atWidth) }
func (m matrix) depth() uint32 { return sketch.U32(m, atDepth) }
func (m matrix) total() uint64 { return sketch.U64(m, atTotal) }

// offset locates the item's counter in a row.
func (m matrix) offset(item []byte, row uint32) int {
	return headerSize + counterSize*int(row*m.width()+sketch.Murmur32(item, row)%m.width())
}

// add counts an item n more times, and returns its new estimate. n is below 2^63.
func (m matrix) add(item []byte, n uint64) uint32 {
	estimate := uint32(saturated)
	for row := range m.depth() {
		at := m.offset(item, row)
		count := uint32(min(uint64(sketch.U32(m, at))+n, saturated))
		sketch.PutU32(m, at, count)
		estimate = min(estimate, count)
	}
	sketch.PutU64(m, atTotal, m.total()+n)
	return estimate
}

func (m matrix) estimate(item []byte) uint32 {
	estimate := uint32(saturated)
	for row := range m.depth() {
		estimate = min(estimate, sketch.U32(m, m.offset(item, row)))
	}
	return estimate
}

// term is a source of a merge.
type term struct {
	matrix
	weight int64
}

// mergeable reports whether every counter of the weighted sum, and its total, is in range. The terms have the same
// dimensions.
func mergeable(terms []term) bool {
	for at := headerSize; at < len(terms[0].matrix); at += counterSize {
		var sum checkedSum
		for _, t := range terms {
			sum.add(uint64(sketch.U32(t.matrix, at)), t.weight)
		}
		if !sum.within(saturated) {
			return false
		}
	}
	var sum checkedSum
	for _, t := range terms {
		sum.add(t.total(), t.weight)
	}
	return sum.within(math.MaxInt64)
}

// merge replaces m with the weighted sum of mergeable terms. m may be one of them.
func (m matrix) merge(terms []term) {
	for at := headerSize; at < len(m); at += counterSize {
		var sum uint32
		for _, t := range terms {
			sum += sketch.U32(t.matrix, at) * uint32(t.weight)
		}
		sketch.PutU32(m, at, sum)
	}
	var total uint64
	for _, t := range terms {
		total += t.total() * uint64(t.weight)
	}
	sketch.PutU64(m, atTotal, total)
}

// checkedSum is a sum of products that remembers whether any step left the range of int64.
type checkedSum struct {
	value    int64
	overflow bool
}

func (s *checkedSum) add(count uint64, weight int64) {
	magnitude := uint64(weight)
	if weight < 0 {
		magnitude = -magnitude
	}
	high, low := bits.Mul64(count, magnitude)
	product := int64(low)
	if weight < 0 {
		product = -product
	}
	next := s.value + product
	s.overflow = s.overflow || high != 0 || low > math.MaxInt64 || (next < s.value) != (product < 0)
	s.value = next
}

func (s *checkedSum) within(limit int64) bool { return !s.overflow && s.value >= 0 && s.value <= limit }

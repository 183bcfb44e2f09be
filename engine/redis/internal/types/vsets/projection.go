// The projection of REDUCE: a matrix that maps the vectors of clients to fewer dimensions.

package vsets

import (
	"encoding/binary"
	"math"
	"math/bits"
	"slices"

	"github.com/cachesrv/cachesrv/core/arena"
	"github.com/cachesrv/cachesrv/engine/redis/internal/vector/simd"
)

// maxProjection bounds the entries of a matrix. One short request could otherwise allocate 16 GB.
const maxProjection = 1 << 24

// projection is a block of out rows with in little-endian floats each, padded with zeros for the kernels. The matrix is
// stored, not derived, because a snapshot may bring any.
type projection struct {
	matrix  arena.Ref // 0: the set has no projection
	in, out int
}

func (p projection) rowBytes() int { return (4*p.in + 31) &^ 31 }
func (p projection) bytes() int    { return p.out * p.rowBytes() }

// row aliases the arena, and has no padding.
func (p projection) row(a *arena.Arena, i int) []byte {
	return a.Bytes(p.matrix, p.bytes())[i*p.rowBytes():][:4*p.in]
}

// allocate returns a projection of the same shape with a matrix of zeros, or false if the arena is full.
func (p projection) allocate(a *arena.Arena) (projection, bool) {
	if p.matrix = a.Alloc(p.bytes(), arena.Movable); p.matrix != 0 {
		clear(a.Bytes(p.matrix, p.bytes()))
	}
	return p, p.matrix != 0
}

func (p projection) clone(a *arena.Arena) (projection, bool) {
	to, ok := p.allocate(a)
	if ok {
		copy(a.Bytes(to.matrix, p.bytes()), a.Bytes(p.matrix, p.bytes()))
	}
	return to, ok
}

// fillHadamard writes the first rows of a Walsh-Hadamard matrix, scaled to length 1. Redis creates the same matrix, so
// a replicated VADD has the same effect on both servers.
func (p projection) fillHadamard(a *arena.Arena) {
	magnitude := math.Float32bits(1 / float32(math.Sqrt(float64(p.in))))
	for i := range p.out {
		row := p.row(a, i)
		for j := range p.in {
			binary.LittleEndian.PutUint32(row[4*j:], magnitude|uint32(bits.OnesCount(uint(i&j)))<<31)
		}
	}
}

// apply replaces the input's floats by their projection.
func (p projection) apply(a *arena.Arena, in *input) {
	in.data = in.data[:0]
	for _, f := range in.floats {
		in.data = binary.LittleEndian.AppendUint32(in.data, math.Float32bits(f))
	}
	in.data = append(in.data, make([]byte, p.rowBytes()-len(in.data))...)
	in.rows = in.rows[:0]
	for i := range p.out {
		in.rows = append(in.rows, &p.row(a, i)[0])
	}
	in.floats = slices.Grow(in.floats[:0], p.out)[:p.out]
	simd.Best().DotFloat32(&in.data[0], &in.rows[0], p.out, p.rowBytes(), &in.floats[0])
}

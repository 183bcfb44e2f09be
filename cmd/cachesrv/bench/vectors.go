// The data of bench vectors: clustered random vectors, and their exact nearest neighbors.

package bench

import (
	"context"
	"encoding/binary"
	"math"
	"math/rand/v2"
	"slices"
)

// vectorData derives vectors from their numbers, and stores only the centers. Centers and noise are standard normal.
type vectorData struct {
	seed    uint64
	centers [][]float32
}

func newVectorData(dim, clusters int, seed uint64) *vectorData {
	d, r := &vectorData{seed: seed}, rand.New(rand.NewPCG(seed, math.MaxUint64))
	for range clusters {
		center := make([]float32, dim)
		for i := range center {
			center[i] = float32(r.NormFloat64())
		}
		d.centers = append(d.centers, center)
	}
	return d
}

// firstQuery is the number of the first query vector. Those of elements are lower.
const firstQuery = 1 << 62

// vector returns a vector of length 1.
func (d *vectorData) vector(number uint64) []float32 {
	r := rand.New(rand.NewPCG(d.seed, mix64(number)))
	v := slices.Clone(d.centers[r.IntN(len(d.centers))])
	for i := range v {
		v[i] += float32(r.NormFloat64())
	}
	length := float32(math.Sqrt(float64(dot(v, v))))
	for i := range v {
		v[i] /= length
	}
	return v
}

// blob is a vector in the FP32 format.
func (d *vectorData) blob(number uint64) string {
	var b []byte
	for _, f := range d.vector(number) {
		b = binary.LittleEndian.AppendUint32(b, math.Float32bits(f))
	}
	return string(b)
}

func dot(a, b []float32) float32 {
	var s0, s1, s2, s3 float32
	for ; len(a) >= 4 && len(b) >= 4; a, b = a[4:], b[4:] {
		s0, s1, s2, s3 = s0+a[0]*b[0], s1+a[1]*b[1], s2+a[2]*b[2], s3+a[3]*b[3]
	}
	for i := range a {
		s0 += a[i] * b[i]
	}
	return s0 + s1 + s2 + s3
}

// neighbors is how many results a query asks for.
const neighbors = 10

type neighbor struct {
	number     uint64
	similarity float32
}

// nearest returns the exact neighbors of the first queries among the vectors 0 to n-1, most similar first.
func (d *vectorData) nearest(ctx context.Context, n, queries int) ([][]neighbor, error) {
	vectors, best := make([][]float32, queries), make([][]neighbor, queries)
	for q := range vectors {
		vectors[q] = d.vector(firstQuery + uint64(q))
	}
	for number := uint64(0); number < uint64(n) && ctx.Err() == nil; number++ {
		v := d.vector(number)
		for q, list := range best {
			found, at := neighbor{number, dot(v, vectors[q])}, len(list)
			for at > 0 && list[at-1].similarity < found.similarity {
				at--
			}
			if at < neighbors {
				best[q] = slices.Insert(list[:min(len(list), neighbors-1)], at, found)
			}
		}
	}
	return best, ctx.Err()
}

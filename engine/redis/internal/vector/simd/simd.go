// Package simd computes the distances between one vector and many, with the widest instructions that the CPU has.
//
// All implementations return the same bits, so that replicas on different CPUs build the same graphs. Floats are summed
// in 64 lanes, which are folded in halves down to 8. The remaining elements are added to those, they are folded to 4,
// and the result is (l0+l1)+(l2+l3). Fused multiply-add is not used, since portable code cannot reproduce it cheaply.
package simd

import (
	"slices"
	"sync"
)

//go:generate go run -C gen . -out ../kernels_amd64.s -stubs ../kernels_amd64.go -pkg simd

// Kernel compares query with count > 0 vectors, and stores a result for each in out. Elements are little endian and
// need no alignment. Each vector has size bytes, padded with zeros to a multiple of 8 floats, 16 int8 values or 64 bits.
// Kernels also prefetch the bytes right after each vector.
type Kernel func(query *byte, vectors **byte, count, size int, out *float32)

// Kernels is the implementation for one instruction set. L2 is the squared Euclidean distance. The elements of DotInt8
// must not be -128, and there may be at most 131,072.
type Kernels struct {
	Name                                                  string
	DotFloat32, L2Float32, DotFloat16, L2Float16, DotInt8 Kernel
}

// Best returns the fastest implementation for this CPU that passes the self-check. The check runs at first use, since
// no test machine has every instruction set, and a wrong kernel would silently corrupt graphs.
var Best = sync.OnceValue(func() *Kernels { return firstCorrect(available()) })

// available lists the implementations that this CPU can run, fastest first.
func available() []Kernels { return slices.Concat(accelerated(), []Kernels{portable}) }

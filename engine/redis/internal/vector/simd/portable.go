// The kernels in plain Go. Products are converted explicitly, which keeps the compiler from fusing them with sums.

package simd

import (
	"encoding/binary"
	"math"
	"math/bits"
	"unsafe"

	"github.com/x448/float16"
)

var portable = Kernels{"go", floatKernel(4, false), floatKernel(4, true), floatKernel(2, false), floatKernel(2, true), dotInt8}

func floatKernel(element int, l2 bool) Kernel {
	return func(query *byte, vectors **byte, count, size int, out *float32) {
		results := unsafe.Slice(out, count)
		for i, v := range unsafe.Slice(vectors, count) {
			results[i] = sumFloats(unsafe.Slice(query, size), unsafe.Slice(v, size), element, l2)
		}
	}
}

func sumFloats(a, b []byte, element int, l2 bool) float32 {
	var lanes [64]float32
	for block := len(lanes) * element; len(a) >= block; a, b = a[block:], b[block:] {
		accumulate(lanes[:], a, b, element, l2)
	}
	fold(lanes[:64])
	fold(lanes[:32])
	fold(lanes[:16])
	for ; len(a) > 0; a, b = a[8*element:], b[8*element:] {
		accumulate(lanes[:8], a, b, element, l2)
	}
	fold(lanes[:8])
	return (lanes[0] + lanes[1]) + (lanes[2] + lanes[3])
}

func accumulate(lanes []float32, a, b []byte, element int, l2 bool) {
	for i := range lanes {
		var x, y float32
		if element == 4 {
			x = math.Float32frombits(binary.LittleEndian.Uint32(a[4*i:]))
			y = math.Float32frombits(binary.LittleEndian.Uint32(b[4*i:]))
		} else {
			x = float16.Frombits(binary.LittleEndian.Uint16(a[2*i:])).Float32()
			y = float16.Frombits(binary.LittleEndian.Uint16(b[2*i:])).Float32()
		}
		if l2 {
			x -= y
			y = x
		}
		lanes[i] += float32(x * y)
	}
}

// fold adds the upper half of the lanes to the lower.
func fold(lanes []float32) {
	for i, upper := range lanes[len(lanes)/2:] {
		lanes[i] += upper
	}
}

func dotInt8(query *byte, vectors **byte, count, size int, out *float32) {
	a, results := unsafe.Slice(query, size), unsafe.Slice(out, count)
	for i, v := range unsafe.Slice(vectors, count) {
		var sum int32
		for j, b := range unsafe.Slice(v, size) {
			sum += int32(int8(a[j])) * int32(int8(b))
		}
		results[i] = float32(sum)
	}
}

// Hamming is the Kernel that counts differing bits. It needs no assembly: the compiler emits POPCNT or CNT.
func Hamming(query *byte, vectors **byte, count, size int, out *float32) {
	a, results := unsafe.Slice(query, size), unsafe.Slice(out, count)
	for i, v := range unsafe.Slice(vectors, count) {
		b, sum := unsafe.Slice(v, size), 0
		for j := 0; j+8 <= size; j += 8 {
			sum += bits.OnesCount64(binary.LittleEndian.Uint64(a[j:j+8]) ^ binary.LittleEndian.Uint64(b[j:j+8]))
		}
		results[i] = float32(sum)
	}
}

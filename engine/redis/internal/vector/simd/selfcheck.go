// The self-check: an implementation must return the same bits as plain Go before it is used.

package simd

import (
	"encoding/binary"
	"math/rand/v2"
)

// firstCorrect returns the first implementation that agrees with the last one, which is the reference.
func firstCorrect(list []Kernels) *Kernels {
	reference := &list[len(list)-1]
	for i := range list[:len(list)-1] {
		k := &list[i]
		if agree(k.DotFloat32, reference.DotFloat32, 4) && agree(k.L2Float32, reference.L2Float32, 4) &&
			agree(k.DotFloat16, reference.DotFloat16, 2) && agree(k.L2Float16, reference.L2Float16, 2) &&
			agree(k.DotInt8, reference.DotInt8, 1) {
			return k
		}
	}
	return reference
}

// agree compares two kernels for elements of a size. The dimensions cover the main loop, the tail, and both together.
func agree(kernel, reference Kernel, element int) bool {
	r := rand.New(rand.NewPCG(1, 2))
	for _, dim := range []int{16, 48, 64, 128, 208} {
		size := dim * element
		data := make([]byte, 0, 4*size)
		for range 4 * dim {
			switch element {
			case 4:
				data = binary.LittleEndian.AppendUint32(data, r.Uint32()&0x81ffffff|0x3e000000) // ±0.125 to 2
			case 2:
				data = binary.LittleEndian.AppendUint16(data, uint16(r.Uint32())&0xbfff) // below ±2
			default:
				data = append(data, byte(r.IntN(255)-127))
			}
		}
		vectors := []*byte{&data[size], &data[2*size], &data[3*size]}
		var got, want [3]float32
		kernel(&data[0], &vectors[0], len(vectors), size, &got[0])
		reference(&data[0], &vectors[0], len(vectors), size, &want[0])
		if got != want {
			return false
		}
	}
	return true
}

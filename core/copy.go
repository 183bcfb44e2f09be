// Copying large values into the arena.

package core

import "unsafe"

// streamFrom is the length from which a value is written around the CPU cache. Its block is rarely in the cache, and an
// ordinary copy would first read every line that it overwrites. BenchmarkCopyValue: 6 instead of 10 µs for 100 KB.
const streamFrom = 64 << 10

// copyValue is copy for a value of streamFrom bytes or more. dst must be at least as long as src; they may overlap.
func copyValue(dst, src []byte) {
	dst = dst[:len(src)]
	to, from := uintptr(unsafe.Pointer(&dst[0])), uintptr(unsafe.Pointer(&src[0]))
	if !hasStreamCopy || max(to, from)-min(to, from) < uintptr(len(src)) {
		copy(dst, src)
		return
	}
	head := int(-to & 63)
	end := head + (len(src)-head)&^63
	copy(dst[:head], src)
	streamCopy(&dst[head], &src[head], end-head)
	copy(dst[end:], src[end:])
}

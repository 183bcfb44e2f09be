// Non-temporal stores, on CPUs with AVX.

package core

import "golang.org/x/sys/cpu"

var hasStreamCopy = cpu.X86.HasAVX

// streamCopy copies n bytes, a positive multiple of 64, to the start of a cache line. The ranges must not overlap.
//
//go:noescape
func streamCopy(dst, src *byte, n int)

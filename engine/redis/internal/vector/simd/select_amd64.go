// The choice of kernels on amd64.

package simd

import "github.com/klauspost/cpuid/v2"

func accelerated() (list []Kernels) {
	if !cpuid.CPU.Supports(cpuid.AVX2, cpuid.F16C) {
		return nil
	}
	if cpuid.CPU.Supports(cpuid.AVX512F, cpuid.AVX512BW) {
		list = append(list, Kernels{"avx512", dotFloat32AVX512, l2Float32AVX512, dotFloat16AVX512, l2Float16AVX512, dotInt8AVX512})
	}
	return append(list, Kernels{"avx2", dotFloat32AVX2, l2Float32AVX2, dotFloat16AVX2, l2Float16AVX2, dotInt8AVX2})
}

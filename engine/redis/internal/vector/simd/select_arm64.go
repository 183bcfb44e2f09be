// The choice of kernels on arm64, where every CPU has NEON.

package simd

func accelerated() []Kernels {
	return []Kernels{{"neon", dotFloat32NEON, l2Float32NEON, dotFloat16NEON, l2Float16NEON, dotInt8NEON}}
}

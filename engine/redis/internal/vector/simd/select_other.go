//go:build !amd64 && !arm64

// Other architectures have the portable kernels only.

package simd

func accelerated() []Kernels { return nil }

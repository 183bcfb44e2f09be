//go:build !amd64

// Other architectures copy large values like small ones.

package core

const hasStreamCopy = false

func streamCopy(_, _ *byte, _ int) { panic("core: no non-temporal stores on this architecture") }

// Other architectures compute a key's slot with tables.

//go:build !amd64

package core

const hasCRC = false

func crcFast([]byte) (crc uint16, braces bool) { return 0, true }

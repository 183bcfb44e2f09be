// The hash functions that the stored formats prescribe.

package sketch

import (
	"encoding/binary"
	"math/bits"
)

// Murmur32 is MurmurHash2.
func Murmur32(p []byte, seed uint32) uint32 {
	const m = 0x5bd1e995
	h := seed ^ uint32(len(p))
	for ; len(p) >= 4; p = p[4:] {
		k := binary.LittleEndian.Uint32(p) * m
		h = h*m ^ (k^k>>24)*m
	}
	if len(p) > 0 {
		h = (h ^ uint32(partialWord(p))) * m
	}
	h = (h ^ h>>13) * m
	return h ^ h>>15
}

// Murmur64 is MurmurHash64A.
func Murmur64(p []byte, seed uint64) uint64 {
	const m = 0xc6a4a7935bd1e995
	h := seed ^ uint64(len(p))*m
	for ; len(p) >= 8; p = p[8:] {
		k := binary.LittleEndian.Uint64(p) * m
		h = (h ^ (k^k>>47)*m) * m
	}
	if len(p) > 0 {
		h = (h ^ partialWord(p)) * m
	}
	h = (h ^ h>>47) * m
	return h ^ h>>47
}

// SipSlice is SipHash-1-3 of len(p), as eight bytes, followed by p. That is how Rust hashes a byte slice. The key has
// 16 bytes.
func SipSlice(p, key []byte) uint64 {
	k0, k1 := binary.LittleEndian.Uint64(key), binary.LittleEndian.Uint64(key[8:])
	s := sipState{k0 ^ 0x736f6d6570736575, k1 ^ 0x646f72616e646f6d, k0 ^ 0x6c7967656e657261, k1 ^ 0x7465646279746573}
	n := uint64(len(p))
	s = s.absorb(n)
	for ; len(p) >= 8; p = p[8:] {
		s = s.absorb(binary.LittleEndian.Uint64(p))
	}
	s = s.absorb((n+8)<<56 | partialWord(p))
	s.v2 ^= 0xff
	s = s.absorb(0).absorb(0).absorb(0)
	return s.v0 ^ s.v1 ^ s.v2 ^ s.v3
}

type sipState struct{ v0, v1, v2, v3 uint64 }

// absorb mixes in one word with one round.
func (s sipState) absorb(word uint64) sipState {
	s.v3 ^= word
	s.v0 += s.v1
	s.v2 += s.v3
	s.v1 = bits.RotateLeft64(s.v1, 13) ^ s.v0
	s.v3 = bits.RotateLeft64(s.v3, 16) ^ s.v2
	s.v0 = bits.RotateLeft64(s.v0, 32) + s.v3
	s.v2 += s.v1
	s.v1 = bits.RotateLeft64(s.v1, 17) ^ s.v2
	s.v3 = bits.RotateLeft64(s.v3, 21) ^ s.v0
	s.v2 = bits.RotateLeft64(s.v2, 32)
	s.v0 ^= word
	return s
}

// partialWord reads fewer than eight bytes as a little-endian number.
func partialWord(p []byte) (word uint64) {
	for i := len(p) - 1; i >= 0; i-- {
		word = word<<8 | uint64(p[i])
	}
	return word
}

// Tests of the hash functions against SMHasher's verification values.

package sketch

import (
	"encoding/binary"
	"testing"
)

// verification hashes the keys {}, {0}, {0, 1} and so on with falling seeds, and then the concatenated results.
func verification(appendHash func(to, key []byte, seed int) []byte) uint32 {
	var key, hashes []byte
	for i := range 256 {
		hashes = appendHash(hashes, key, 256-i)
		key = append(key, byte(i))
	}
	return U32(appendHash(nil, hashes, 0), 0)
}

func TestMurmur(t *testing.T) {
	if got := verification(func(to, key []byte, seed int) []byte {
		return binary.LittleEndian.AppendUint32(to, Murmur32(key, uint32(seed)))
	}); got != 0x27864c1e {
		t.Errorf("Murmur32: %#x", got)
	}
	if got := verification(func(to, key []byte, seed int) []byte {
		return binary.LittleEndian.AppendUint64(to, Murmur64(key, uint64(seed)))
	}); got != 0x1f0d3804 {
		t.Errorf("Murmur64: %#x", got)
	}
}

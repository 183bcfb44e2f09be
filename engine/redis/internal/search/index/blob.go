// Vectors as clients send them.

package index

import (
	"encoding/binary"
	"fmt"
	"math"

	"github.com/cachesrv/cachesrv/engine/redis/internal/vector"
)

// Elements are the types that the elements of a vector field can have. All but FLOAT16 are stored as FLOAT32.
var Elements = []string{"FLOAT32", "FLOAT64", "BFLOAT16", "FLOAT16", "INT8", "UINT8"}

// BlobBytes is the length of the field's vectors in hashes and queries.
func (f *Field) BlobBytes() int {
	switch f.Element {
	case "FLOAT32":
		return 4 * f.Vector.Dim
	case "FLOAT64":
		return 8 * f.Vector.Dim
	case "BFLOAT16", "FLOAT16":
		return 2 * f.Vector.Dim
	}
	return f.Vector.Dim
}

// ParseVector converts a little-endian blob.
func (f *Field) ParseVector(blob []byte) (vector.Vector, error) {
	if len(blob) != f.BlobBytes() {
		return vector.Vector{}, fmt.Errorf("vector blob size (%d) does not match index's expected size (%d)", len(blob), f.BlobBytes())
	}
	if f.Element == "FLOAT32" || f.Element == "FLOAT16" {
		return f.Vector.FromBlob(blob)
	}
	floats := make([]float32, f.Vector.Dim)
	for i := range floats {
		switch f.Element {
		case "FLOAT64":
			floats[i] = float32(math.Float64frombits(binary.LittleEndian.Uint64(blob[8*i:])))
		case "BFLOAT16":
			floats[i] = math.Float32frombits(uint32(binary.LittleEndian.Uint16(blob[2*i:])) << 16)
		case "INT8":
			floats[i] = float32(int8(blob[i]))
		default:
			floats[i] = float32(blob[i])
		}
	}
	return f.Vector.Encode(nil, floats)
}

// Little-endian fields at fixed offsets of a value.

package sketch

import (
	"encoding/binary"
	"math"
)

// U32 reads the 32-bit field at an offset.
func U32(b []byte, at int) uint32 { return binary.LittleEndian.Uint32(b[at:]) }

// U64 reads the 64-bit field at an offset.
func U64(b []byte, at int) uint64 { return binary.LittleEndian.Uint64(b[at:]) }

// F64 reads the floating-point field at an offset.
func F64(b []byte, at int) float64 { return math.Float64frombits(U64(b, at)) }

// PutU32 writes the 32-bit field at an offset.
func PutU32(b []byte, at int, v uint32) { binary.LittleEndian.PutUint32(b[at:], v) }

// PutU64 writes the 64-bit field at an offset.
func PutU64(b []byte, at int, v uint64) { binary.LittleEndian.PutUint64(b[at:], v) }

// PutF64 writes the floating-point field at an offset.
func PutF64(b []byte, at int, v float64) { PutU64(b, at, math.Float64bits(v)) }

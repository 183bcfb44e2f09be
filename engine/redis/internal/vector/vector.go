// Options, and the stored form of a vector: normalization and quantization.

package vector

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/x448/float16"
)

// Type is how the elements of a vector are stored. Its values are serialized.
type Type uint8

const (
	Float32 Type = iota
	Q8           // -127 to 127, spread over ±Scale
	Binary       // one bit, set for a positive element
	Float16
)

// Metric is a distance function. Its values are serialized.
type Metric uint8

const (
	L2           Metric = iota // the squared Euclidean distance
	InnerProduct               // 1 minus the dot product
	Cosine                     // 1 minus the cosine: 0 to 2
)

const (
	MaxDim   = 1 << 16
	MaxM     = 4096
	MaxLevel = 16
	// MaxLen leaves one bit of a slot number to the search.
	MaxLen = 1<<31 - 1

	defaultEFConstruction = 200
)

var (
	ErrDimension = errors.New("wrong number of dimensions")
	ErrNotFinite = errors.New("vector is not finite")
	ErrNoMemory  = errors.New("out of memory")
	ErrTimeout   = errors.New("search timed out")
)

// Options describe an index.
type Options struct {
	Dim            int
	Type           Type
	Metric         Metric
	M              int // links that a new node gets in each layer; it may later have twice as many. 0: no graph
	EFConstruction int // candidates for those links; 0 is the default
}

// Validate reports options that no index can have.
func (o Options) Validate() error {
	switch {
	case o.Dim < 1 || o.Dim > MaxDim:
		return fmt.Errorf("dimensions must be between 1 and %d", MaxDim)
	case o.Type > Float16 || o.Metric > Cosine:
		return errors.New("unknown element type or metric")
	case (o.Type == Q8 || o.Type == Binary) && o.Metric != Cosine:
		return errors.New("quantized vectors need the cosine metric")
	case o.M != 0 && (o.M < 2 || o.M > MaxM):
		return fmt.Errorf("the number of links (M) must be between 2 and %d", MaxM)
	case o.EFConstruction < 0 || o.EFConstruction > math.MaxInt32:
		return errors.New("the construction EF is out of range")
	}
	return nil
}

// Vector is a vector in the stored form of some Options.
type Vector struct {
	Data  []byte  // little-endian elements, padded with zeros for the kernels
	Scale float32 // Q8: the largest magnitude. Float16 with Cosine: 1/Norm, as normalizing would round again. Else 1
	Norm  float32 // Cosine: the length before normalization. Else 1
}

func roundUp(n, unit int) int { return (n + unit - 1) / unit * unit }

// DataBytes is the length of a vector's elements without padding. Bits come in whole 64-bit words.
func (o Options) DataBytes() int {
	switch o.Type {
	case Float32:
		return 4 * o.Dim
	case Float16:
		return 2 * o.Dim
	case Q8:
		return o.Dim
	}
	return roundUp(o.Dim, 64) / 8
}

func (o Options) paddedBytes() int {
	return roundUp(o.DataBytes(), [...]int{Float32: 32, Q8: 16, Binary: 8, Float16: 16}[o.Type])
}

// CheckData validates the unpadded elements of a stored vector. It accepts NaN, which Redis can store: such a vector is
// as far as can be from all others.
func (o Options) CheckData(data []byte) error {
	switch {
	case len(data) != o.DataBytes():
		return ErrDimension
	case o.Type == Q8 && bytes.IndexByte(data, 0x80) >= 0:
		return errors.New("quantized element is out of range")
	}
	return nil
}

// FromBlob converts little-endian floats: 16 bits each for Float16, and 32 otherwise.
func (o Options) FromBlob(blob []byte) (Vector, error) {
	width := 4
	if o.Type == Float16 {
		width = 2
	}
	if len(blob) != width*o.Dim {
		return Vector{}, ErrDimension
	}
	f := make([]float32, o.Dim)
	for i := range f {
		if width == 2 {
			f[i] = float16.Frombits(binary.LittleEndian.Uint16(blob[2*i:])).Float32()
		} else {
			f[i] = math.Float32frombits(binary.LittleEndian.Uint32(blob[4*i:]))
		}
	}
	return o.Encode(nil, f)
}

// FromFloats converts f, and leaves it unchanged.
func (o Options) FromFloats(f []float32) (Vector, error) { return o.Encode(nil, slices.Clone(f)) }

// Encode is FromFloats without allocation: it overwrites f, and reuses buf for the result if that is large enough.
func (o Options) Encode(buf []byte, f []float32) (Vector, error) {
	if len(f) != o.Dim {
		return Vector{}, ErrDimension
	}
	v := Vector{Data: append(buf[:0], make([]byte, o.paddedBytes())...), Scale: 1, Norm: 1}
	if o.Type == Float16 {
		for i := range f {
			h := float16.Fromfloat32(f[i])
			binary.LittleEndian.PutUint16(v.Data[2*i:], h.Bits())
			f[i] = h.Float32()
		}
	}
	norm := length(f)
	if !(norm <= math.MaxFloat32) {
		return Vector{}, ErrNotFinite
	}
	if o.Metric == Cosine && norm > 0 {
		v.Norm = norm
	}
	switch o.Type {
	case Float32:
		for i, x := range f {
			binary.LittleEndian.PutUint32(v.Data[4*i:], math.Float32bits(x/v.Norm))
		}
	case Float16:
		v.Scale = 1 / v.Norm
	case Q8:
		v.Scale = quantize(v.Data, f, v.Norm)
	case Binary:
		for i, x := range f {
			if x > 0 {
				v.Data[i/8] |= 1 << (i % 8)
			}
		}
	}
	return v, nil
}

// length sums in 32 bits, which gives the norms that Redis reports, unless that overflows or underflows.
func length(f []float32) float32 {
	var sum float32
	for _, x := range f {
		sum += float32(x * x)
	}
	wide := float64(sum)
	if sum < 1e-30 || sum > math.MaxFloat32 {
		wide = 0
		for _, x := range f {
			wide += float64(x) * float64(x) // the product is exact, so fusing it changes nothing
		}
	}
	return float32(math.Sqrt(wide))
}

const signBit = 1 << 31

// quantize rounds f/norm to bytes, and returns the magnitude that 127 stands for.
func quantize(data []byte, f []float32, norm float32) float32 {
	var largest uint32
	for i := range f {
		f[i] /= norm
		largest = max(largest, math.Float32bits(f[i])&^signBit)
	}
	if largest == 0 {
		return 0
	}
	factor, data := 127/math.Float32frombits(largest), data[:len(f)]
	for i, x := range f {
		half := math.Float32frombits(math.Float32bits(0.49999997) | math.Float32bits(x)&signBit)
		data[i] = byte(int32(float32(x*factor) + half))
	}
	return math.Float32frombits(largest)
}

// Element approximates element i of the vector that v was made from. Binary vectors give 1 or -1.
func (o Options) Element(v Vector, i int) float32 {
	switch o.Type {
	case Float32:
		return math.Float32frombits(binary.LittleEndian.Uint32(v.Data[4*i:])) * v.Norm
	case Float16:
		return float16.Frombits(binary.LittleEndian.Uint16(v.Data[2*i:])).Float32()
	case Q8:
		return float32(int8(v.Data[i])) * v.Scale / 127 * v.Norm
	}
	return float32(v.Data[i/8]>>(i%8)&1)*2 - 1
}

// Version 4 of the snapshot encoding: CBOR (RFC 8949) with typed arrays (RFC 8746).

package json

import (
	"errors"
	"fmt"
	"math"
	"strconv"

	"github.com/cachesrv/cachesrv/engine/redis/internal/jsondoc"
)

// CBOR's major types.
const (
	cborUnsigned = iota
	cborNegative
	cborBytes
	cborText
	cborArray
	cborMap
	cborTag
	cborSimple
)

var errCBORTruncated = errors.New("CBOR data is truncated")

// cborReader converts CBOR to JSON text. Unlike a decoder into Go values, it keeps the order of members.
type cborReader struct{ in []byte }

func cborToText(in []byte) ([]byte, error) {
	r := cborReader{in}
	text, err := r.appendItem(make([]byte, 0, 2*len(in)), 0, false)
	if err == nil && len(r.in) > 0 {
		err = errors.New("CBOR data has trailing bytes")
	}
	return text, err
}

func (r *cborReader) take(n uint64) (b []byte, err error) {
	if n > uint64(len(r.in)) {
		return nil, errCBORTruncated
	}
	b, r.in = r.in[:n], r.in[n:]
	return b, nil
}

// head reads the major type of an item and its argument, which takes size bytes after the first.
func (r *cborReader) head() (major byte, arg uint64, size int, err error) {
	b, err := r.take(1)
	if err != nil {
		return 0, 0, 0, err
	}
	major, info := b[0]>>5, b[0]&31
	switch {
	case info < 24:
		return major, uint64(info), 0, nil
	case info > 27:
		return 0, 0, 0, errors.New("CBOR items of indefinite length are not supported")
	}
	b, err = r.take(1 << (info - 24))
	for _, c := range b {
		arg = arg<<8 | uint64(c)
	}
	return major, arg, len(b), err
}

func (r *cborReader) appendItem(text []byte, depth int, isName bool) ([]byte, error) {
	major, arg, size, err := r.head()
	switch {
	case err != nil:
		return nil, err
	case major == cborText:
		s, err := r.take(arg)
		return jsondoc.AppendQuoted(text, s), err
	case isName:
		return nil, errors.New("a CBOR map key is not a string")
	case major == cborUnsigned:
		return strconv.AppendUint(text, arg, 10), nil
	case major == cborNegative && arg <= math.MaxInt64:
		return strconv.AppendInt(text, -1-int64(arg), 10), nil
	case major == cborArray || major == cborMap:
		return appendContainer(text, major == cborMap, arg, depth, func(text []byte, isName bool) ([]byte, error) {
			return r.appendItem(text, depth+1, isName)
		})
	case major == cborTag:
		return r.appendTypedArray(text, arg, depth)
	case major == cborSimple && size > 1:
		return appendFiniteFloat(text, floatFromBits(arg, size))
	case major == cborSimple && arg >= 20 && arg <= 22:
		return append(text, [...]string{"false", "true", "null"}[arg-20]...), nil
	}
	return nil, fmt.Errorf("a CBOR item of major type %d has no JSON equivalent", major)
}

// floatFromBits decodes an IEEE 754 number of 2, 4 or 8 bytes.
func floatFromBits(bits uint64, size int) float64 {
	switch size {
	case 8:
		return math.Float64frombits(bits)
	case 4:
		return float64(math.Float32frombits(uint32(bits)))
	}
	exponent, fraction, sign := int(bits>>10&31), float64(bits&1023), 1-float64(bits>>15)*2
	switch exponent {
	case 0:
		return sign * math.Ldexp(fraction, -24)
	case 31:
		return math.NaN()
	}
	return sign * math.Ldexp(1024+fraction, exponent-25)
}

type elementKind uint8

const (
	unsignedElement elementKind = iota
	signedElement
	floatElement
	bfloatElement // the upper half of a 32-bit float
)

// typedArrays has the little-endian typed arrays by tag. The tag for bfloat16 is Redis's own.
var typedArrays = map[uint64]struct {
	kind elementKind
	size int
}{
	64: {unsignedElement, 1}, 69: {unsignedElement, 2}, 70: {unsignedElement, 4}, 71: {unsignedElement, 8},
	72: {signedElement, 1}, 77: {signedElement, 2}, 78: {signedElement, 4}, 79: {signedElement, 8},
	84: {floatElement, 2}, 85: {floatElement, 4}, 86: {floatElement, 8}, 65536: {bfloatElement, 2},
}

// appendTypedArray widens narrow floats exactly. Redis also uses them for doubles that happen to fit, so a shorter
// decimal would change the value.
func (r *cborReader) appendTypedArray(text []byte, tag uint64, depth int) ([]byte, error) {
	element, known := typedArrays[tag]
	if !known {
		return nil, fmt.Errorf("unknown CBOR tag %d", tag)
	}
	size := uint64(element.size)
	major, length, _, err := r.head()
	if err != nil {
		return nil, err
	}
	if major != cborBytes || length%size != 0 {
		return nil, errors.New("a CBOR typed array is malformed")
	}
	return appendContainer(text, false, length/size, depth, func(text []byte, _ bool) ([]byte, error) {
		b, err := r.take(size)
		if err != nil {
			return nil, err
		}
		var bits uint64
		for i, c := range b {
			bits |= uint64(c) << (8 * i)
		}
		switch unused := 64 - 8*size; element.kind {
		case unsignedElement:
			return strconv.AppendUint(text, bits, 10), nil
		case signedElement:
			return strconv.AppendInt(text, int64(bits<<unused)>>unused, 10), nil
		case bfloatElement:
			return appendFiniteFloat(text, floatFromBits(bits<<16, 4))
		}
		return appendFiniteFloat(text, floatFromBits(bits, element.size))
	})
}

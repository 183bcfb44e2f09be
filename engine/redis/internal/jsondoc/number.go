// Numbers: their encodings, comparison and text form.

package jsondoc

import (
	"bytes"
	"cmp"
	"math"
	"math/bits"
	"strconv"
)

// A decimal of up to 15 digits is the shortest text of its nearest double, and one division yields that double. Such
// numbers are stored as digits and scale: 19.99 takes 3 bytes, and is parsed and printed without float conversion.
const maxDecimalDigits = 15

// Floats of a magnitude in this range are printed without an exponent, as Redis prints them.
const (
	minPlainExponent = -5
	minPlain         = 1e-5
	maxPlain         = 1e16 // exclusive
)

var powersOf10 = [maxDecimalDigits + 1]uint64{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15}

// NewInt encodes an Integer into buf, which may be nil.
func NewInt(buf []byte, n int64) Value { return Value{b: appendInt(buf[:0], n)} }

// NewUint encodes an Integer into buf, which may be nil.
func NewUint(buf []byte, n uint64) Value { return Value{b: appendUint(buf[:0], n)} }

// NewFloat encodes a finite Float into buf, which may be nil.
func NewFloat(buf []byte, f float64) Value { return Value{b: appendDouble(buf[:0], f)} }

func appendInt(dst []byte, n int64) []byte {
	if uint64(n) <= maxSmall {
		return append(dst, tagSmall+byte(n))
	}
	return appendSigned(dst, tagInt, n)
}

func appendUint(dst []byte, n uint64) []byte {
	if n <= math.MaxInt64 {
		return appendInt(dst, int64(n))
	}
	return le.AppendUint64(append(dst, tagUint), n)
}

func appendDouble(dst []byte, f float64) []byte {
	return le.AppendUint64(append(dst, tagDouble), math.Float64bits(f))
}

// appendSigned appends n in as few bytes as it needs, after a tag that includes their number.
func appendSigned(dst []byte, tag byte, n int64) []byte {
	width := bits.Len64(uint64(n^n>>63))/8 + 1
	dst = le.AppendUint64(append(dst, tag+byte(width)), uint64(n))
	return dst[:len(dst)-8+width]
}

// signed decodes what appendSigned wrote.
func signed(b []byte) int64 {
	n := int64(int8(b[len(b)-1]))
	for i := len(b) - 2; i > 0; i-- {
		n = n<<8 | int64(b[i])
	}
	return n
}

// Int returns the value if it is an Integer that fits an int64.
func (v Value) Int() (int64, bool) {
	switch tag := v.b[0]; {
	case tag < tagSmall || tag >= tagDecimal:
		return 0, false
	case tag < tagInt:
		return int64(tag - tagSmall), true
	}
	return signed(v.b), true
}

// Uint returns the value if it is an Integer that is not negative.
func (v Value) Uint() (uint64, bool) {
	if v.b[0] == tagUint {
		return le.Uint64(v.b[1:]), true
	}
	n, ok := v.Int()
	return uint64(n), ok && n >= 0
}

// Float returns a number as a double, rounded if it is a large Integer.
func (v Value) Float() float64 {
	if n, ok := v.Int(); ok {
		return float64(n)
	}
	switch v.b[0] {
	case tagDouble:
		return math.Float64frombits(le.Uint64(v.b[1:]))
	case tagUint:
		return float64(le.Uint64(v.b[1:]))
	}
	n := signed(v.b)
	return float64(n>>4) / float64(powersOf10[n&15])
}

// CompareNumbers orders two numbers: Integers exactly, and any other pair as doubles.
func CompareNumbers(a, b Value) int {
	if a.Kind() != Integer || b.Kind() != Integer {
		return cmp.Compare(a.Float(), b.Float())
	}
	x, xFits := a.Int()
	y, yFits := b.Int()
	switch {
	case xFits && yFits:
		return cmp.Compare(x, y)
	case xFits:
		return -1
	case yFits:
		return 1
	}
	return cmp.Compare(le.Uint64(a.b[1:]), le.Uint64(b.b[1:]))
}

// appendDecimalText prints an encoded decimal.
func appendDecimalText(dst, b []byte) []byte {
	n := signed(b)
	digits, scale := n>>4, int(n&15)
	if digits < 0 {
		dst, digits = append(dst, '-'), -digits
	}
	var text [maxDecimalDigits + 2]byte
	i := len(text)
	for ; scale >= 0 || digits > 0; scale-- {
		if scale == 0 {
			i--
			text[i] = '.'
		}
		i--
		text[i] = '0' + byte(digits%10)
		digits /= 10
	}
	return append(dst, text[i:]...)
}

// AppendFloat appends the shortest text that parses to the finite number f. It always has a fraction or an exponent.
func AppendFloat(dst []byte, f float64) []byte {
	if abs := math.Abs(f); abs == 0 || abs >= minPlain && abs < maxPlain {
		start := len(dst)
		dst = strconv.AppendFloat(dst, f, 'f', -1, 64)
		if bytes.IndexByte(dst[start:], '.') < 0 {
			dst = append(dst, ".0"...)
		}
		return dst
	}
	var buf [32]byte
	text := strconv.AppendFloat(buf[:0], f, 'e', -1, 64)
	e := bytes.IndexByte(text, 'e')
	dst = append(dst, text[:e+1]...)
	if text[e+1] == '-' {
		dst = append(dst, '-')
	}
	return append(dst, bytes.TrimLeft(text[e+2:], "0")...)
}

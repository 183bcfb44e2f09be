// Narrow floating-point formats, for the FPHA option of JSON.SET.

package json

import (
	"math"
	"strconv"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// floatWidth is a binary floating-point format.
type floatWidth struct {
	name        string
	precision   int // significant bits
	maxExponent int // all finite values are below 2^maxExponent
}

var floatWidths = [...]floatWidth{{"bf16", 8, 128}, {"fp16", 11, 16}, {"fp32", 24, 128}, {"fp64", 53, 1024}}

// roundingTo returns the rounding for a format's name, or nil.
func roundingTo(name []byte) func(float64) (float64, bool) {
	for _, w := range floatWidths {
		if command.EqualFold(name, w.name) {
			return w.shortest
		}
	}
	return nil
}

// round returns the format's nearest value, with ties to even and an unbounded exponent.
func (w floatWidth) round(f float64) float64 {
	_, exponent := math.Frexp(f)
	unit := max(exponent, 3-w.maxExponent) - w.precision // subnormal numbers share the smallest exponent
	return math.Ldexp(math.RoundToEven(math.Ldexp(f, -unit)), unit)
}

// shortest rounds f to the format, and returns the number that Redis prints for the result: the shortest decimal that
// rounds to it. Most of those have a compact encoding. It returns false if f is out of range.
func (w floatWidth) shortest(f float64) (float64, bool) {
	f = w.round(f)
	if math.Abs(f) >= math.Ldexp(1, w.maxExponent) {
		return 0, false
	}
	if w.precision == 53 || w.precision < 24 && f == math.Trunc(f) {
		return f, true
	}
	var buf [32]byte
	for digits := range 9 {
		short, err := strconv.ParseFloat(string(strconv.AppendFloat(buf[:0], f, 'e', digits, 64)), 64)
		if err == nil && w.round(short) == f {
			return short, true
		}
	}
	return f, true
}

// Floating-point functions whose results are the same on every CPU, so that a replica computes what its primary did.
// The compiler may fuse a product with a sum on some architectures; an explicit float64 conversion prevents that.

package sketch

import "math"

// Log is the natural logarithm of a positive, finite x. Unlike math.Log, it is nearly always correctly rounded, as the
// C library's is, so filters get the same dimensions here as in Redis and Valkey.
func Log(x float64) float64 {
	const ln2High, ln2Low = 0x1.62e42feep-1, 0x1.a39ef35793c76p-33
	m, exp := math.Frexp(x)
	if m < math.Sqrt2/2 {
		m, exp = m+m, exp-1
	}
	// ln m = 2 atanh s, with s = (m-1)/(m+1). The first term of the series needs s in double length.
	f := m - 1
	d := 2 + f
	s := f / d
	sLow := (math.FMA(-s, d, f) - float64(s*(f-(d-2)))) / d
	s2, series := float64(s*s), 0.0
	for n := 25.0; n > 1; n -= 2 {
		series = float64(s2 * (1/n + series))
	}
	high, first := float64(float64(exp)*ln2High), s+s
	sum := high + first
	low := first - (sum - high) + float64(float64(exp)*ln2Low)
	return sum + (low + (float64(first*series) + float64(2*sLow)/(1-s2)))
}

// Pow is x to the power of n, by repeated squaring.
func Pow(x float64, n uint32) float64 {
	result := 1.0
	for ; n > 0; n >>= 1 {
		if n&1 != 0 {
			result *= x
		}
		x *= x
	}
	return result
}

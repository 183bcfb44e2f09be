// Tests of how SORT reads scores.

package generic

import (
	"math"
	"testing"
)

// TestSortScore: numbers as C reads them.
func TestSortScore(t *testing.T) {
	for text, want := range map[string]float64{
		"": 0, "0": 0, "-0": 0, "12": 12, " 12": 12, "\t\n1.5": 1.5, "+3": 3, ".5": .5, "5.": 5, "1e3": 1000, "0x10": 16, "-0x1p3": -8, "inf": math.Inf(1), "-Infinity": math.Inf(-1), "1\x00abc": 1, "\x00": 0,
		"1.7976931348623157e308": math.MaxFloat64, "0e999": 0, "9223372036854775807": 1 << 63,
	} {
		if got, ok := sortScore([]byte(text)); !ok || got != want {
			t.Errorf("%q: %v %v, want %v", text, got, ok, want)
		}
	}
	for _, text := range []string{" ", "a", "1a", "1 ", "nan", "-nan", "1e400", "-1e400", "1e-400", "5e-324", "0x", "1e", "--1", "1_000", "+", ".", "1,5", "infinit"} {
		if f, ok := sortScore([]byte(text)); ok {
			t.Errorf("%q is read as %v", text, f)
		}
	}
}

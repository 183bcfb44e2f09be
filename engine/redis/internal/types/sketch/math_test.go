// Tests of the portable arithmetic and of size checks.

package sketch

import (
	"errors"
	"math"
	"math/rand/v2"
	"testing"
)

func TestLog(t *testing.T) {
	for x, want := range map[float64]float64{
		1: 0, 2: math.Ln2, 10: math.Ln10, 0.5: -math.Ln2, 0x1p-1074: -1074 * math.Ln2,
		0.005: -5.298317366548036, 0.01: -4.605170185988091,
	} {
		if got := Log(x); got != want {
			t.Errorf("Log(%v) = %v, want %v", x, got, want)
		}
	}
	r := rand.New(rand.NewPCG(1, 2))
	for range 10000 {
		x := math.Ldexp(1+r.Float64(), r.IntN(120)-60)
		if got, want := Log(x), math.Log(x); math.Nextafter(got, want) != want {
			t.Fatalf("Log(%v) = %v, want about %v", x, got, want)
		}
	}
}

func TestPow(t *testing.T) {
	if Pow(0.5, 0) != 1 || Pow(0.5, 11) != 1.0/2048 || Pow(0.9, math.MaxUint32) != 0 || Pow(1, math.MaxUint32) != 1 {
		t.Error("wrong power")
	}
}

func TestSize(t *testing.T) {
	if n, err := Size(16, 3, 5, 4); n != 76 || err != nil {
		t.Errorf("got %d, %v", n, err)
	}
	for _, factors := range [][]uint64{{MaxSize}, {1 << 32, 1 << 32}, {1 << 16, 1 << 16, 1 << 16, 1 << 16}, {2, math.MaxUint64}} {
		if _, err := Size(1, factors...); !errors.Is(err, ErrTooLarge) {
			t.Errorf("%v: %v", factors, err)
		}
	}
}

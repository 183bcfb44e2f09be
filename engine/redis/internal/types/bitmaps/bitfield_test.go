// Tests of BITFIELD's arithmetic and of the access that a request needs.

package bitmaps

import (
	"math/big"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// exactly adds without limits and then applies what is to become of a sum that does not fit.
func exactly(value *big.Int, by int64, bits int, signed bool, o overflow) (sum *big.Int, fits bool) {
	one := big.NewInt(1)
	least, most := big.NewInt(0), new(big.Int).Lsh(one, uint(bits))
	span := new(big.Int).Set(most)
	if signed {
		most.Rsh(most, 1)
		least.Neg(most)
	}
	most.Sub(most, one)
	sum = new(big.Int).Add(value, big.NewInt(by))
	over, under := sum.Cmp(most) > 0, sum.Cmp(least) < 0
	switch {
	case !over && !under:
		return sum, true
	case o == saturate && over:
		return most, false
	case o == saturate:
		return least, false
	}
	sum.Sub(sum, least).Mod(sum, span).Add(sum, least)
	return sum, false
}

func TestFieldArithmetic(t *testing.T) {
	rnd := rand.New(rand.NewPCG(6, 6))
	edges := []int64{0, 1, -1, 2, 127, 128, -128, -129, 1 << 62, 1<<63 - 1, -1 << 63, -1<<63 + 1}
	draw := func() int64 {
		if rnd.IntN(2) == 0 {
			return edges[rnd.IntN(len(edges))]
		}
		return int64(rnd.Uint64()) >> rnd.IntN(64)
	}
	for range 100_000 {
		bits, o, set := 1+rnd.IntN(64), overflow(rnd.IntN(2)), rnd.IntN(2) == 0
		by, raw := draw(), draw()
		if set { // any number, and nothing to add
			by = 0
		}
		value := raw
		if !set {
			value = raw << (64 - bits) >> (64 - bits) // what a field can hold
		}
		want, fits := exactly(big.NewInt(value), by, bits, true, o)
		if far := new(big.Int).Sub(big.NewInt(1<<(bits-1)-1), big.NewInt(value)); bits < 64 && o == saturate && !far.IsInt64() {
			want = big.NewInt(1<<(bits-1) - 1) // the original's oddity
		}
		if x, ok := addSigned(value, by, bits, o); ok != fits || int64(x) != want.Int64() {
			t.Fatalf("i%d %d + %d, mode %d: %d %v, want %v %v", bits, value, by, o, int64(x), ok, want, fits)
		}
		if bits == 64 {
			continue
		}
		unsigned := uint64(raw)
		if !set {
			unsigned = unsigned << (64 - bits) >> (64 - bits)
		}
		want, fits = exactly(new(big.Int).SetUint64(unsigned), by, bits, false, o)
		if x, ok := addUnsigned(unsigned, by, bits, o); ok != fits || x != want.Uint64() {
			t.Fatalf("u%d %d + %d, mode %d: %d %v, want %v %v", bits, unsigned, by, o, x, ok, want, fits)
		}
	}
}

// TestBitfieldAccess: a BITFIELD of nothing but GET reads, everything else may write.
func TestBitfieldAccess(t *testing.T) {
	for line, want := range map[string]command.Access{
		"bitfield k": command.RO | command.Reads, "bitfield k get u8 0": command.RO | command.Reads, "bitfield k overflow sat GET u8 0": command.RO | command.Reads,
		"bitfield k get u8": command.RW | command.Reads | command.Updates, "bitfield k get u8 0 set u8 0 1": command.RW | command.Reads | command.Updates, "bitfield k overflow": command.RW | command.Reads | command.Updates,
	} {
		var args [][]byte
		for _, w := range strings.Fields(line) {
			args = append(args, []byte(w))
		}
		if got := bitfieldAccess(args); got != want {
			t.Errorf("%s: %b, want %b", line, got, want)
		}
	}
}

// Tests of the chunk encodings.

package series

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

func sameSamples(a, b []Sample) bool {
	return slices.EqualFunc(a, b, func(x, y Sample) bool {
		return x.Time == y.Time && math.Float64bits(x.Value) == math.Float64bits(y.Value)
	})
}

func TestChunksKeepEveryBit(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 2))
	for round := range 200 {
		var list []Sample
		x := Sample{}
		for range 1 + rnd.IntN(150) {
			x.Time += 1 + rnd.Int64N(1<<rnd.IntN(56))
			x.Value = math.Float64frombits(math.Float64bits(x.Value) ^ rnd.Uint64()>>rnd.IntN(70)<<rnd.IntN(64))
			list = append(list, x)
		}
		c := Encode(round%4 == 0, 48, list)
		in := Chunk{Raw: c.Raw, Size: c.Size, Count: c.Count, Bits: c.Bits, First: c.First, Data: c.Data[:c.Used()]}
		if !in.Import() || !sameSamples(in.samples(nil, 0, math.MaxInt64), list) {
			t.Fatalf("%v do not come back", list)
		}
		i := rnd.IntN(len(list))
		if part := list[i:][:1+rnd.IntN(len(list)-i)]; !sameSamples(c.samples(nil, part[0].Time, part[len(part)-1].Time), part) {
			t.Fatalf("%v do not come back from %v", part, list)
		}
		if !c.Raw && (in.Delta != c.Delta || in.Leading != c.Leading || in.Trailing != c.Trailing) {
			t.Fatalf("imported state %+v, want %+v", in, c)
		}
	}
}

// The bits are those of a DUMP from Redis 8.8.
func TestCompressedBits(t *testing.T) {
	c := Encode(false, 48, []Sample{{5, 1}, {6, 2}, {7, 3}})
	var got []byte
	for i := range c.Bits {
		got = append(got, '0'+c.Data[i/8]>>(i%8)&1)
	}
	if want := "1010000111000001010011111111111011001100000001"; string(got) != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// A chunk that Import accepts can be read, and appended to.
func FuzzImport(f *testing.F) {
	for _, raw := range []bool{false, true} {
		c := Encode(raw, 48, []Sample{{5, 1}, {6, 2.5}, {700, 2.5}, {1 << 40, -3}})
		f.Add(raw, uint16(c.Count), uint16(c.Bits), c.First.Time, c.Data[:c.Used()])
	}
	f.Fuzz(func(t *testing.T, raw bool, count, bits uint16, first int64, data []byte) {
		c := Chunk{Raw: raw, Size: len(data), Count: int(count), Bits: int(bits), First: Sample{first, 1}, Data: data}
		if !c.Import() || c.Count == 0 || c.Last.Time == math.MaxInt64 {
			return
		}
		want := append(c.samples(nil, 0, math.MaxInt64), Sample{c.Last.Time + 1, 7})
		c.Data, c.Size = append(slices.Clone(data), make([]byte, slack)...), c.Size+slack
		if !c.add(want[len(want)-1]) || len(want) != c.Count || !sameSamples(c.samples(nil, 0, math.MaxInt64), want) {
			t.Fatalf("got %v, want %v", c.samples(nil, 0, math.MaxInt64), want)
		}
	})
}

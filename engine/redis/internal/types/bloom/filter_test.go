// Tests of the filter in every scheme, without a store.

package bloom

import (
	"bytes"
	"encoding/hex"
	"errors"
	"slices"
	"strconv"
	"testing"

	"github.com/cachesrv/cachesrv/engine/redis/internal/types/sketch"
)

func newFilter(t testing.TB, p params, capacity uint64) filter {
	t.Helper()
	s, err := p.firstShape(capacity)
	if err != nil {
		t.Fatal(err)
	}
	f := make(filter, headerSize+s.size())
	p.write(f)
	f.attach(s)
	return f
}

func addTo(t testing.TB, f filter, item string) filter {
	t.Helper()
	p := f.probe([]byte(item))
	if f.contains(p) {
		return f
	}
	if f.last().full() {
		s, err := f.growth()
		if err != nil {
			t.Fatal(err)
		}
		f = append(f, make([]byte, s.size())...)
		f.attach(s)
	}
	f.last().insert(p)
	return f
}

func TestErrorRateHoldsWhileGrowing(t *testing.T) {
	for name, flags := range map[string]uint32{"redis": exactSize | hash64, "rounded": hash64, "32-bit": 0, "valkey": valkeyScheme} {
		const n = 3000
		f := newFilter(t, params{flags: flags, expansion: 2, errorRate: 0.01, tightening: 0.5, seed: defaultSeed}, 200)
		for i := range n {
			f = addTo(t, f, "in"+strconv.Itoa(i))
		}
		falsePositives := 0
		for i := range n {
			if !f.contains(f.probe([]byte("in" + strconv.Itoa(i)))) {
				t.Fatalf("%s: item %d is lost", name, i)
			}
			if f.contains(f.probe([]byte("out" + strconv.Itoa(i)))) {
				falsePositives++
			}
		}
		// Valkey's first layer has the full rate, so all layers together approach twice that.
		if items, capacity, _ := f.totals(); f.layerCount() < 3 || items > capacity || items < n*0.97 || falsePositives > n*0.025 {
			t.Errorf("%s: %d layers, %d items of %d, %d false positives", name, f.layerCount(), items, capacity, falsePositives)
		}
	}
}

// The expected bitmap comes from the Rust library that Valkey uses.
func TestValkeyBitmap(t *testing.T) {
	f := newFilter(t, params{flags: valkeyScheme, errorRate: 0.01, seed: [seedSize]byte([]byte("0123456789abcdefghijklmnopqrstuv"))}, 10)
	for _, item := range []string{"a", "apple", "12345678", "a-rather-long-item-name"} {
		f = addTo(t, f, item)
	}
	if got := hex.EncodeToString(f.last().bitmap()); got != "8a4280410cb0800821026610" || f.last().shape().hashes != 7 {
		t.Errorf("bitmap %s, shape %+v", got, f.last().shape())
	}
}

func TestValkeyPositionsWrapAtThePrime(t *testing.T) {
	p := probe{a: 1<<64 - 9, b: 1, valkey: true}
	if p.position(0) != p.a || p.position(1) != 1 || p.position(2) != 52 {
		t.Errorf("positions %d, %d, %d", p.position(0), p.position(1), p.position(2))
	}
}

func TestGrowthEnds(t *testing.T) {
	for _, c := range []struct {
		params
		want error
	}{
		{params{flags: redisFlags, expansion: 2, errorRate: 0.01}, errFull},
		{params{flags: exactSize | hash64, expansion: 32768, errorRate: 0.01}, sketch.ErrTooLarge},
		{params{flags: exactSize | hash64, expansion: 1, errorRate: 0.01}, errRateZero},
		{params{flags: valkeyScheme, expansion: 1, errorRate: 0.01, tightening: 0.5}, errRateZero},
		{params{flags: valkeyScheme, expansion: 1<<32 - 1, errorRate: 0.01, tightening: 0.5}, sketch.ErrTooLarge},
	} {
		if _, err := c.scaleTo(newFilter(t, c.params, 10).first().shape(), 1<<62); !errors.Is(err, c.want) {
			t.Errorf("%+v: %v, want %v", c.params, err, c.want)
		}
	}
}

// loadArgument encodes a filter as Valkey's append-only file does.
func loadArgument(f filter) []byte {
	b := make([]byte, 30)
	b[0] = 1
	sketch.PutU32(b, 1, f.expansion())
	sketch.PutF64(b, 5, f.errorRate())
	sketch.PutF64(b, 13, f.tightening())
	sketch.PutU64(b, 22, uint64(f.layerCount()))
	for l := range f.layers() {
		s := l.shape()
		head, tail := make([]byte, 8+bitmapHeaderSize), make([]byte, 16)
		sketch.PutU64(head, 0, bitmapHeaderSize+s.bytes)
		head[8] = 1
		sketch.PutU64(head, 9, s.bytes)
		sketch.PutU32(head, 17, uint32(s.hashes))
		copy(head[21:], f.seed())
		sketch.PutU64(tail, 0, s.items)
		sketch.PutU64(tail, 8, s.capacity)
		b = slices.Concat(b, head, l.bitmap(), tail)
	}
	return b
}

func grown(t testing.TB, p params) filter {
	f := newFilter(t, p, 2)
	for i := range 5 {
		f = addTo(t, f, strconv.Itoa(i))
	}
	return f
}

var valkeyParams = params{flags: valkeyScheme, expansion: 2, errorRate: 0.01, tightening: 0.5, seed: defaultSeed}

func TestDecodeLoad(t *testing.T) {
	want := grown(t, valkeyParams)
	data := loadArgument(want)
	var p plan
	if err := p.decodeLoad(data); err != nil {
		t.Fatal(err)
	}
	got := make(filter, headerSize+p.size)
	if p.build(got); !bytes.Equal(got, want) {
		t.Errorf("got %x, want %x", got, want)
	}
	for n := range len(data) {
		if new(plan).decodeLoad(data[:n]) == nil {
			t.Fatalf("the first %d bytes were accepted", n)
		}
	}
}

func FuzzTransfer(f *testing.F) {
	f.Add(loadArgument(grown(f, valkeyParams)))
	f.Add(grown(f, params{flags: exactSize | hash64, expansion: 2, errorRate: 0.01}).firstChunk())
	f.Fuzz(func(t *testing.T, data []byte) {
		for _, decode := range []func(*plan, []byte) error{(*plan).decodeLoad, (*plan).decodeFirstChunk} {
			var p plan
			if decode(&p, data) != nil || p.size > 1<<20 {
				continue
			}
			built := make(filter, headerSize+p.size)
			p.build(built)
			_, _ = built.growth()
			probe := built.probe(data)
			if built.last().insert(probe); !built.contains(probe) {
				t.Error("an item is lost")
			}
		}
	})
}

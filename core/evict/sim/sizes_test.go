//go:build !race

// The density policy on items of mixed sizes. Not under the race detector: one goroutine, many accesses.
package sim

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/cachesrv/cachesrv/core/evict"
)

// sizedLoad is a Zipf 0.9 trace whose keys have sizes that are independent of their popularity.
type sizedLoad struct {
	keys  []uint32
	sizes []uint32
	bytes int64 // of all keys
}

// newSizedLoad draws log-normal sizes with a median of 1 KB, clamped to 50 B and 200 KB. With sigma 0 they are equal.
func newSizedLoad(keys int, sigma float64, seed uint64) sizedLoad {
	r := rand.New(rand.NewPCG(seed, 5))
	l := sizedLoad{keys: make([]uint32, 30*keys), sizes: make([]uint32, keys)}
	for i := range l.sizes {
		l.sizes[i] = uint32(min(max(1000*math.Exp(sigma*r.NormFloat64()), 50), 200_000))
		l.bytes += int64(l.sizes[i])
	}
	next := zipf(r, keys, 0.9)
	for i := range l.keys {
		l.keys[i] = next()
	}
	return l
}

// replay returns the hit ratio and the byte hit ratio of the second half of the trace, in percent, for a cache that holds
// a tenth of the bytes.
func (l sizedLoad) replay(tb testing.TB, policy string, samples int) (hits, byteHits float64) {
	c, err := NewCache(policy, evict.Options{Samples: samples, Seed: 1, NowMs: func() int64 { return 0 }})
	if err != nil {
		tb.Fatal(err)
	}
	half, requested := len(l.keys)/2, 0.0
	for i, key := range l.keys {
		if i == half {
			hits, byteHits, requested = 0, 0, 0
		}
		hash, size := Hash(key, 1), l.sizes[key]
		requested += float64(size)
		if c.Read(hash, 0) {
			hits++
			byteHits += float64(size)
			continue
		}
		c.Fit(l.bytes/10 - int64(size)) // like the store, which evicts before it writes
		c.Put(hash, size, 0)
	}
	return 100 * hits / float64(len(l.keys)-half), 100 * byteHits / requested
}

func TestDensityAvoidsAThirdOfTheMissesWithMixedSizes(t *testing.T) {
	l := newSizedLoad(10_000, 1.5, 1)
	adaptive, _ := l.replay(t, "allkeys-adaptive", 0)
	density, _ := l.replay(t, "allkeys-density", 0)
	if 100-density > (100-adaptive)*2/3 {
		t.Errorf("allkeys-density hits %.1f%%, allkeys-adaptive %.1f%%; want a third fewer misses", density, adaptive)
	}
}

func TestDensityMatchesAdaptiveWithEqualSizes(t *testing.T) {
	l := newSizedLoad(5000, 0, 1)
	adaptive, _ := l.replay(t, "allkeys-adaptive", 0)
	density, _ := l.replay(t, "allkeys-density", 0)
	if density < adaptive-1 {
		t.Errorf("allkeys-density hits %.1f%%, allkeys-adaptive %.1f%%; want at most 1 point less", density, adaptive)
	}
}

// BenchmarkSizes prints the figures for mixed sizes in docs/hitratio.md.
func BenchmarkSizes(b *testing.B) {
	for b.Loop() {
		for _, sigma := range []float64{0, 1, 1.5, 2} {
			l := newSizedLoad(20_000, sigma, 2026)
			row := func(policy string, samples int) {
				hits, byteHits := l.replay(b, policy, samples)
				fmt.Printf("sigma %.1f  %-16s  samples %2d  hits %.1f  byte hits %.1f\n", sigma, policy, samples, hits, byteHits)
			}
			row("allkeys-adaptive", 16)
			row("allkeys-density", 64)
			if sigma == 1.5 {
				row("allkeys-density", 32)
				row("allkeys-density", 16)
			}
		}
	}
}

// Tests and benchmarks of queries.

package series

import (
	"math"
	"testing"

	"github.com/cachesrv/cachesrv/core/arena"
)

// seriesOf returns a series of n samples, one second apart.
func seriesOf(tb testing.TB, chunkSize, n int, value func(i int) float64) *Series {
	a, err := arena.New(64 << 20)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(a.Close)
	s, err := New(a, Settings{ChunkSize: chunkSize}, Meta{})
	for i := 0; i < n && err == nil; i++ {
		err = s.Append(Sample{int64(i) * 1000, value(i)})
	}
	if err != nil {
		tb.Fatal(err)
	}
	return &s
}

// BenchmarkAggregate reduces 1,000 samples to 10 buckets.
func BenchmarkAggregate(b *testing.B) {
	s := seriesOf(b, 4096, 1000, func(i int) float64 { return 20 + float64(i*7%50)/10 })
	for name, k := range map[string]Kind{"avg": Avg, "max": Max, "std": StdP} {
		b.Run(name, func(b *testing.B) {
			q := Query{To: math.MaxInt64, Grid: Grid{Duration: 100_000}, Kinds: []Kind{k}}
			for b.Loop() {
				q.Aggregate(s, nil, func(int64, []float64) bool { return true })
			}
		})
	}
}

// Tests and benchmarks of queries.

package series

import (
	"math"
	"math/rand/v2"
	"slices"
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

func TestNeighborsSkipNaN(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 2))
	for _, oneIn := range []int{1, 3, 40, 1000} {
		var numbers []Sample
		near := neighbors{series: seriesOf(t, 48, 200, func(i int) float64 {
			if rnd.IntN(oneIn) > 0 {
				return math.NaN()
			}
			numbers = append(numbers, Sample{int64(i) * 1000, float64(i)})
			return float64(i)
		})}
		for range 300 {
			at := rnd.Int64N(410) * 500
			i := firstFrom(numbers, at)
			before := near.before(at)
			slices.Reverse(before)
			if got, want := append(before, near.after(at)...), numbers[max(i-2, 0):min(i+2, len(numbers))]; !sameSamples(got, want) {
				t.Fatalf("around %d: got %v, want %v", at, got, want)
			}
		}
	}
}

// Searching the whole run for each bucket would take minutes.
func TestWeightedAverageCrossesALongRunOfNaN(t *testing.T) {
	const n = 200_000
	s := seriesOf(t, 4096, n+1, func(i int) float64 {
		if i%n != 0 {
			return math.NaN()
		}
		return float64(i)
	})
	q, buckets := Query{To: math.MaxInt64, Grid: Grid{Duration: 2000}, Kinds: []Kind{TWA}, Empty: true}, 0
	q.Aggregate(s, nil, func(at int64, values []float64) bool {
		if want := float64(min(at/1000+1, n)); at > 0 && values[0] != want {
			t.Fatalf("bucket %d: got %v, want %v", at, values[0], want)
		}
		buckets++
		return true
	})
	if buckets != n/2+1 {
		t.Errorf("got %d buckets", buckets)
	}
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

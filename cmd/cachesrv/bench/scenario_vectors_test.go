// The vector set scenario on Redis 8, and its exact neighbors.

package bench

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func TestVectorsScenario(t *testing.T) {
	t.Parallel() // a server of its own
	args := []string{"vectors", "--spawn", harness.Need(t, string(harness.Redis8)), "--vectors", "200", "--dim", "16", "--clusters", "2", "--queries", "20", "--duration", "10ms", "--rounds", "1"}
	r := result(t, append(args, "--quantization", "noquant", "--replace", "1")...)
	r.within(t, 0, map[string][2]float64{"recall": {0.98, 1}, "ef": {10, 200}, "bytes_per_vector": {64, 10_000}})
	r = result(t, append(args, "--quantization", "bin", "--ef", "200")...) // 16 bits cannot rank the neighbors
	r.within(t, 0, map[string][2]float64{"recall": {0.1, 0.9}, "ef": {200, 200}})
	if _, err := call(t, append(args, "--recall", "2")...); err == nil || !strings.Contains(err.Error(), "--recall") {
		t.Errorf("a recall of 2: %v", err)
	}
}

func TestNearestVectors(t *testing.T) {
	d := newVectorData(7, 3, 1)
	got, err := d.nearest(context.Background(), 100, 2)
	if err != nil {
		t.Fatal(err)
	}
	for q := range got {
		var all []neighbor
		for number := range uint64(100) {
			all = append(all, neighbor{number, dot(d.vector(number), d.vector(firstQuery+uint64(q)))})
		}
		slices.SortFunc(all, func(a, b neighbor) int { return cmp.Compare(b.similarity, a.similarity) })
		if !slices.Equal(got[q], all[:neighbors]) {
			t.Errorf("query %d: got %v, want %v", q, got[q], all[:neighbors])
		}
	}
}

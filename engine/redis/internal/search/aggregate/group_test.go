// Tests of the memory limit of grouping.

package aggregate

import (
	"slices"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/engine/redis/internal/search/expr"
)

func TestGroupingStopsAtTheLimit(t *testing.T) {
	const limit = 100_000
	for name, step := range map[string]Step{
		"columns":  {Kind: Group, By: make([]int, 100)},
		"reducers": {Kind: Group, Reducers: slices.Repeat([]Reducer{{Function: CountDistinct}}, 100)},
	} {
		in := &table{rows: []Row{{Values: []expr.Value{expr.Str(strings.Repeat("x", limit/10))}}}}
		p := New(in, in, []Step{step}, limit)
		if _, err := p.Read(1); err == nil || p.peak > 2*limit {
			t.Errorf("%s: got %v after %d bytes", name, err, p.peak)
		}
	}
}

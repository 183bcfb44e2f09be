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
	for name, add := range map[string]func(*Pipeline){
		"columns":  func(p *Pipeline) { p.Group(make([]int, 100), nil) },
		"reducers": func(p *Pipeline) { p.Group(nil, slices.Repeat([]Reducer{{Function: CountDistinct}}, 100)) },
	} {
		p := New(limit)
		add(p)
		if err := p.Push(Row{Values: []expr.Value{expr.Str(strings.Repeat("x", limit/10))}}); err == nil || p.bytes > 2*limit {
			t.Errorf("%s: got %v after %d bytes", name, err, p.bytes)
		}
	}
}

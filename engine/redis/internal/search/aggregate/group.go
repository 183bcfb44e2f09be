// Grouping.

package aggregate

import (
	"slices"

	"github.com/cachesrv/cachesrv/engine/redis/internal/search/expr"
)

type group struct {
	values []expr.Value
	states []accumulator
	bytes  int
}

type grouping struct {
	*Step
	p      *Pipeline
	byKey  map[string]*group // nil once the input has ended
	groups []*group          // in the order of their first rows

	row      *Row         // the input that has groups left to be added to
	elements []int        // for each of its columns, the position in the list
	values   []expr.Value // that those select
	key      []byte
	out      Row
}

func (p *Pipeline) group(from stage, s *Step) stage {
	g := &grouping{Step: s, p: p, byKey: map[string]*group{}, elements: make([]int, len(s.By)), values: make([]expr.Value, len(s.By))}
	return func() (*Row, error) {
		if g.byKey != nil {
			if err := g.consume(from); err != nil {
				return nil, err
			}
			g.byKey, g.key, p.Total = nil, nil, len(g.groups)
		}
		return g.next(), nil
	}
}

func (g *grouping) consume(from stage) (err error) {
	for {
		if g.row != nil { // the product of several lists can be huge
			err = g.p.check()
		} else {
			g.row, err = from()
		}
		if err != nil || g.row == nil {
			return err
		}
		if err := g.accumulate(); err != nil {
			return err
		}
		g.advance()
	}
}

// advance selects the next combination of the row's list elements, or ends the row.
func (g *grouping) advance() {
	for i := len(g.By) - 1; i >= 0; i-- {
		if g.elements[i]++; g.elements[i] < len(g.row.At(g.By[i]).List) {
			return
		}
		g.elements[i] = 0
	}
	g.row = nil
}

// accumulate adds the row to the selected group. It fails only for a run that has exceeded its limit.
func (g *grouping) accumulate() error {
	key := g.key[:0]
	for i, column := range g.By {
		v := &g.values[i]
		if *v = g.row.At(column); len(v.List) > 0 {
			*v = v.List[g.elements[i]]
		}
		v.Kind = max(v.Kind, expr.Null)
		if key = v.AppendKey(key); len(key) > g.p.maxBytes {
			return g.p.Fit(len(key))
		}
	}
	found, added := g.byKey[string(key)], 0
	if g.key = key; found == nil {
		found = &group{values: slices.Clone(g.values), states: make([]accumulator, len(g.Reducers))}
		g.byKey[string(key)], g.groups = found, append(g.groups, found)
		added = bytesOf(g.values) + len(key) + accumulatorBytes*(2+len(g.Reducers))
	}
	for i := range g.Reducers {
		if g.phase == merging {
			added += g.Reducers[i].merge(&found.states[i], g.row.Values[len(g.By)+i].List)
		} else {
			added += g.Reducers[i].add(&found.states[i], g.row, g.phase)
		}
		if added > g.p.maxBytes {
			return g.p.Fit(added)
		}
	}
	found.bytes += added
	g.p.Hold(added)
	return nil
}

// next returns the row of the oldest group, and frees the group.
func (g *grouping) next() *Row {
	if len(g.groups) == 0 {
		return nil
	}
	one := g.groups[0]
	g.groups[0], g.groups = nil, g.groups[1:]
	g.out.Values = append(g.out.Values[:0], one.values...)
	for i := range g.Reducers {
		if state := &one.states[i]; g.phase == partial {
			g.out.Values = append(g.out.Values, state.state())
		} else {
			g.out.Values = append(g.out.Values, g.Reducers[i].result(state))
		}
	}
	g.p.Hold(-one.bytes)
	return &g.out
}

// Grouping.

package aggregate

import (
	"slices"

	"github.com/cachesrv/cachesrv/engine/redis/internal/search/expr"
)

type group struct {
	values  []expr.Value
	extra   []string
	states  []accumulator
	bytes   int
	labeled bool
}

type grouping struct {
	*Step
	p      *Pipeline
	source Source
	byKey  map[string]*group // nil once the input has ended
	byText map[string]*group // instead, for a single column with a string
	groups []*group          // in the order of their first rows

	row      *Row  // the input that has groups left to be added to
	elements []int // for each of its columns, the position in the list
	key      []byte
	out      Row
}

func (p *Pipeline) group(from stage, source Source, s *Step) stage {
	g := &grouping{Step: s, p: p, source: source, byKey: map[string]*group{}, byText: map[string]*group{}, elements: make([]int, len(s.By))}
	return func() (*Row, error) {
		if g.byKey != nil {
			if err := g.consume(from); err != nil {
				return nil, err
			}
			g.byKey, g.byText, g.key, p.Total = nil, nil, nil, len(g.groups)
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
		if g.elements[i]++; g.elements[i] < len(g.row.at(g.By[i]).List) {
			return
		}
		g.elements[i] = 0
	}
	g.row = nil
}

// selected returns the row's value in one of the columns, or the selected element of its list.
func (g *grouping) selected(i int) *expr.Value {
	v := g.row.at(g.By[i])
	if len(v.List) > 0 {
		return &v.List[g.elements[i]]
	}
	if v.Kind == expr.List { // an empty one counts as a missing value
		return &absent
	}
	return v
}

// find returns the selected group, and its memory if it is new. It returns nil if that alone exceeds the limit.
func (g *grouping) find() (found *group, bytes int) {
	if len(g.By) == 1 && g.selected(0).Kind == expr.String {
		text := g.selected(0).Str
		if found = g.byText[text]; found == nil {
			found, bytes = g.newGroup()
			g.byText[text] = found
		}
		return found, bytes
	}
	g.key = g.key[:0]
	for i := range g.By {
		if g.key = g.selected(i).AppendKey(g.key); len(g.key) > g.p.maxBytes {
			return nil, len(g.key)
		}
	}
	if found = g.byKey[string(g.key)]; found == nil {
		found, bytes = g.newGroup()
		g.byKey[string(g.key)], bytes = found, bytes+len(g.key)
	}
	return found, bytes
}

func (g *grouping) newGroup() (one *group, bytes int) {
	one = &group{values: make([]expr.Value, len(g.By)), states: make([]accumulator, len(g.Reducers))}
	for i := range one.values {
		one.values[i] = *g.selected(i)
		one.values[i].Kind = max(one.values[i].Kind, expr.Null)
	}
	g.groups = append(g.groups, one)
	return one, bytesOf(one.values) + accumulatorBytes*(2+len(g.Reducers))
}

// label copies the row's labels to a group, unless the row's document has gone away.
func (g *grouping) label(one *group) error {
	row, extra := g.row, len(g.row.Extra)
	defer func() { row.Extra = row.Extra[:extra] }() // the row may be loaded again
	if len(g.Late) > 0 {
		if found, err := g.source.Load(row, g.Late); err != nil || !found {
			return err
		}
	}
	for pair := range slices.Chunk(row.Extra, 2) {
		if slices.Contains(g.Labels, pair[0]) {
			one.extra = append(one.extra, pair...)
			g.hold(one, 32+len(pair[1]))
		}
	}
	one.labeled = true
	return nil
}

func (g *grouping) hold(one *group, bytes int) {
	one.bytes += bytes
	g.p.Hold(bytes)
}

// accumulate adds the row to the selected group. After an error of the Source, it can be called again.
func (g *grouping) accumulate() error {
	found, added := g.find()
	if found == nil {
		return g.p.Fit(added)
	}
	if len(g.Labels) > 0 && !found.labeled {
		g.hold(found, added)
		added = 0
		if err := g.label(found); err != nil {
			return err
		}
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
	g.hold(found, added)
	return nil
}

// next returns the row of the oldest group, and frees the group.
func (g *grouping) next() *Row {
	if len(g.groups) == 0 {
		return nil
	}
	one := g.groups[0]
	g.groups[0], g.groups = nil, g.groups[1:]
	g.out.Values, g.out.Extra = append(g.out.Values[:0], one.values...), one.extra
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

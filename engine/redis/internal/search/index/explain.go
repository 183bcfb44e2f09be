// Describing a plan, for FT.EXPLAIN and FT.PROFILE.

package index

import (
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/internal/search/query"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/shape"
)

// Step describes one clause, and after a run what it has cost.
type Step struct {
	Type       string
	Detail     string
	Candidates uint64
	Took       time.Duration
	Children   []Step
	Terms      []string // that a pattern stood for
	Pattern    bool
}

// cost is what a run has spent on a clause.
type cost struct {
	matches uint64
	took    time.Duration
}

// measured records the cost of an iterator.
type measured struct {
	iterator
	cost *cost
	last DocID
}

func (it *measured) seek(id DocID) DocID {
	start := time.Now()
	next := it.iterator.seek(id)
	if it.cost.took += time.Since(start); next == id && id != it.last {
		it.cost.matches, it.last = it.cost.matches+1, id
	}
	return next
}

// Steps returns the tree of clauses, with the costs of a run that has Profile set.
func (m *Matches) Steps() Step {
	if m.clause == nil {
		return m.plan.steps(unresolved(m.plan.root), m.nearestCost)
	}
	return m.plan.steps(m.clause, m.nearestCost)
}

func unresolved(n *node) *clause {
	c := &clause{node: n}
	for _, child := range n.children {
		c.children = append(c.children, unresolved(child))
	}
	return c
}

func (p *Plan) steps(root *clause, nearest cost) Step {
	n := p.nearest
	if n == nil {
		return root.describe()
	}
	s := Step{Type: "VECTOR", Candidates: nearest.matches, Took: nearest.took,
		Detail: fmt.Sprintf("K=%d nearest vectors in @%s, yields distance as `%s`", n.Vector.K, n.Field, n.Vector.As)}
	if root.Kind != query.All {
		s.Children = []Step{root.describe()}
	}
	return s
}

func (n *clause) describe() Step {
	s := Step{Candidates: n.cost.matches, Took: n.cost.took}
	for _, child := range n.children {
		s.Children = append(s.Children, child.describe())
	}
	switch n.Kind {
	case query.All:
		s.Type = "WILDCARD"
	case query.And:
		if s.Type = "INTERSECT"; n.phrase {
			s.Type = "EXACT"
		}
	case query.Or:
		if s.Type = "UNION"; len(n.children) == 0 {
			s.Type = "EMPTY"
		}
	case query.Not:
		s.Type = "NOT"
	case query.Optional:
		s.Type = "OPTIONAL"
	case query.Tags:
		s.Type = "TAG:@" + n.Field
	case query.Missing:
		s.Type, s.Detail = "ISMISSING", n.Field
	case query.Range:
		s.Type, s.Detail = "NUMERIC", fmt.Sprintf("%s <= @%s <= %s", formatBound(n.Min), n.Field, formatBound(n.Max))
	case query.Radius:
		s.Type, s.Detail = "GEO", fmt.Sprintf("@%s: %f,%f --> %f m", n.Field, n.Circle.Lon, n.Circle.Lat, n.Circle.Meters)
	case query.Shape:
		s.Type, s.Detail = "GEOSHAPE", fmt.Sprintf("@%s: %s %.256s", n.Field, shape.Relations[n.Relation], n.Text)
	case query.VectorRange:
		s.Type, s.Detail = "VECTOR", fmt.Sprintf("vectors in @%s within %g", n.Field, n.Max)
	case query.Word:
		s.Type, s.Detail = "TEXT", n.text
		if expanded := n.expansions(); len(expanded) > 0 {
			s.Type, s.Detail, s.Children = "UNION", "", append([]Step{{Type: "TEXT", Detail: n.text}}, expanded...)
		}
	default:
		s.Type = map[query.Kind]string{query.Prefix: "PREFIX", query.Suffix: "SUFFIX", query.Infix: "INFIX",
			query.Wildcard: "WILDCARD", query.Fuzzy: "FUZZY"}[n.Kind]
		s.Detail, s.Pattern = n.text, true
		for _, t := range n.terms {
			s.Terms = append(s.Terms, t.text)
		}
	}
	return s
}

// expansions returns the terms that a word stands for beside itself, in Redis's notation.
func (n *node) expansions() (steps []Step) {
	add := func(term string) { steps = append(steps, Step{Type: "TEXT", Detail: term + "(expanded)"}) }
	for _, group := range n.synonyms {
		add("~" + group)
	}
	if n.sound != "" {
		add("<" + n.sound[1:])
	}
	if n.stem != "" {
		add("+" + n.stem)
	}
	if n.stem != "" && n.stem != n.text {
		add(n.stem)
	}
	return steps
}

// formatBound prints a bound of a range. An exclusive bound has been moved inside by the smallest step, which the usual
// six decimals would hide.
func formatBound(f float64) string {
	if math.IsInf(f, 0) {
		return strings.ToLower(strings.TrimPrefix(fmt.Sprint(f), "+"))
	}
	if f != math.Round(f*1e6)/1e6 {
		return fmt.Sprint(f)
	}
	return fmt.Sprintf("%f", f)
}

// Explain prints the plan, one clause per line.
func (p *Plan) Explain() string {
	var out strings.Builder
	p.steps(unresolved(p.root), cost{}).print(&out, "")
	return out.String()
}

func (s Step) print(out *strings.Builder, indent string) {
	switch {
	case len(s.Children) > 0:
		fmt.Fprintf(out, "%s%s {\n", indent, s.Type)
		for _, child := range s.Children {
			child.print(out, indent+"  ")
		}
		if out.WriteString(indent + "}"); s.Detail != "" {
			out.WriteString(" => {" + s.Detail + "}")
		}
		out.WriteString("\n")
	case s.Type == "TEXT":
		fmt.Fprintf(out, "%s%s\n", indent, s.Detail)
	case s.Detail == "":
		fmt.Fprintf(out, "%s<%s>\n", indent, s.Type)
	default:
		fmt.Fprintf(out, "%s%s {%s}\n", indent, s.Type, s.Detail)
	}
}

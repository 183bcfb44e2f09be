// Positions of words: phrases, slop, and the distances that lower a score.

package index

import (
	"errors"
	"math"
	"slices"
)

// maxPositions bounds the positions of all clauses in one document, which may repeat the same words.
const maxPositions = 2 * maxPosition

var errManyPositions = errors.New("the words of the query occur too often in a document")

// positionsOf returns the sorted positions of the words of a match. They are valid until m.positions is reset. For a
// score, all fields count, and only the first term of a pattern.
func (m *Matches) positionsOf(p *match, forScore bool) []int32 {
	start := len(m.positions)
	m.appendPositions(p, forScore)
	list := m.positions[start:]
	if p.kind != termMatch {
		slices.Sort(list)
	}
	return list
}

func (m *Matches) appendPositions(p *match, forScore bool) {
	if len(m.positions) > maxPositions {
		m.err = errManyPositions
	}
	if m.overdue(1) {
		return
	}
	if r := p.reader; r != nil {
		all, fields := forScore || !r.masked, r.fields
		if !all {
			fields = r.liveFields()
		}
		for o := range r.occurrences().all {
			if all || fields.has(o.textID) {
				m.positions = append(m.positions, o.position)
			}
		}
	}
	for _, part := range p.parts {
		if m.appendPositions(part, forScore); forScore && p.kind == patternMatch {
			break
		}
	}
}

// isClose reports whether those parts of an intersection that have positions occur with at most slop other words
// between them.
func (m *Matches) isClose(parts []*match, slop int, inOrder bool) bool {
	m.positions = m.positions[:0]
	lists := make([][]int32, 0, 8)
	for _, part := range parts {
		if list := m.positionsOf(part, false); len(list) > 0 {
			lists = append(lists, list)
		}
	}
	if len(lists) < 2 {
		return true
	}
	if inOrder {
		return m.occurInOrder(lists, slop)
	}
	for !m.overdue(len(lists)) {
		first, last := 0, lists[0][0]
		for i, list := range lists {
			if last = max(last, list[0]); list[0] < lists[first][0] {
				first = i
			}
		}
		if width := int(last - lists[first][0]); width > 0 && width-(len(lists)-1) <= slop {
			return true
		}
		if lists[first] = lists[first][1:]; len(lists[first]) == 0 {
			break
		}
	}
	return false
}

func (m *Matches) occurInOrder(lists [][]int32, slop int) bool {
	for _, first := range lists[0] {
		last := first
		for i := 1; i < len(lists); i++ {
			for len(lists[i]) > 0 && lists[i][0] <= last {
				lists[i] = lists[i][1:]
			}
			if len(lists[i]) == 0 {
				return false
			}
			last = lists[i][0]
		}
		if int(last-first)-(len(lists)-1) <= slop {
			return true
		}
		if m.overdue(len(lists)) {
			break
		}
	}
	return false
}

// spread is the penalty for words that are far apart: the norm of the distances between the successive parts of the
// query's outermost clause. Where there are no distances, it is the number of parts less one.
func (m *Matches) spread(p *match) float64 {
	if len(p.parts) < 2 || p.kind == patternMatch {
		return 1
	}
	m.positions = m.positions[:0]
	var previous []int32
	squares, first := 0.0, true
	for _, part := range p.parts {
		if !part.isPlaced() {
			continue
		}
		list := m.positionsOf(part, true)
		if !first {
			d := float64(gap(previous, list))
			squares += d * d
		}
		previous, first = list, false
	}
	if squares == 0 {
		return float64(len(p.parts) - 1)
	}
	return math.Floor(math.Sqrt(squares))
}

// isPlaced reports whether a part counts in spread. As in Redis, a list of tags or a wide range does, although it
// has no positions.
func (p *match) isPlaced() bool {
	if p.kind == termMatch {
		return p.reader.weights != nil
	}
	return p.kind == rangeMatch || slices.ContainsFunc(p.parts, func(part *match) bool { return part.kind > wildcardMatch })
}

// gap returns the smallest distance between two lists of positions, or the first that is at most 1. An empty list stands
// for a position before the document.
func gap(a, b []int32) int32 {
	if len(a) == 0 {
		a, b = b, a
	}
	switch {
	case len(a) == 0:
		return 0
	case len(b) == 0:
		return a[0] + 1
	}
	least := int32(math.MaxInt32)
	for ; len(a) > 0 && least > 1; a = a[1:] {
		if a[0] > b[0] {
			a, b = b, a
		}
		least = min(least, b[0]-a[0])
	}
	return least
}

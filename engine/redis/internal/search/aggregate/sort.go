// Sorting, with a heap of the best rows.

package aggregate

import (
	"cmp"
	"slices"

	"github.com/cachesrv/cachesrv/engine/redis/internal/search/expr"
)

// SortKey is one criterion of a sort.
type SortKey struct {
	Column     int
	Descending bool
}

// SpareRows are kept by a sort beyond its Count, to replace rows that go away before they are loaded.
const SpareRows = 16

type sorting struct {
	p    *Pipeline
	keys []SortKey
	keep int
	seen int
	rows []*ranked // once there are keep of them, a heap with the worst first
}

type ranked struct {
	Row
	arrival int
}

func (p *Pipeline) sort(from stage, keys []SortKey, keep int) stage {
	s, sorted := &sorting{p: p, keys: keys, keep: keep}, false
	return func() (*Row, error) {
		for !sorted {
			row, err := from()
			if err != nil {
				return nil, err
			}
			if sorted = row == nil; sorted {
				s.finish()
			} else {
				s.add(row)
			}
		}
		if len(s.rows) == 0 {
			return nil, nil
		}
		row := &s.rows[0].Row
		s.rows[0], s.rows = nil, s.rows[1:]
		p.Hold(-row.Bytes())
		return row, nil
	}
}

// compare orders the ties of documents by their last write, in the direction of the last key, as Redis does.
func (s *sorting) compare(a, b *Row) int {
	descending := false
	for _, k := range s.keys {
		if order := expr.Order(a.At(k.Column), b.At(k.Column), k.Descending); order != 0 {
			return order
		}
		descending = k.Descending
	}
	if descending {
		return cmp.Compare(b.ID, a.ID)
	}
	return cmp.Compare(a.ID, b.ID)
}

func (s *sorting) order(a, b *ranked) int {
	return cmp.Or(s.compare(&a.Row, &b.Row), cmp.Compare(a.arrival, b.arrival))
}

func (s *sorting) add(row *Row) {
	switch s.seen++; {
	case len(s.rows) < s.keep:
		added := &ranked{arrival: s.seen}
		added.set(row)
		s.p.Hold(row.Bytes())
		if s.rows = append(s.rows, added); len(s.rows) == s.keep {
			for i := s.keep/2 - 1; i >= 0; i-- {
				s.sink(i)
			}
		}
	case s.keep > 0 && s.compare(row, &s.rows[0].Row) < 0:
		worst := s.rows[0]
		s.p.Hold(row.Bytes() - worst.Bytes())
		worst.set(row)
		worst.arrival = s.seen
		s.sink(0)
	}
}

func (s *sorting) sink(i int) {
	heap := s.rows
	for child := 2*i + 1; child < len(heap); i, child = child, 2*child+1 {
		if child+1 < len(heap) && s.order(heap[child], heap[child+1]) < 0 {
			child++
		}
		if s.order(heap[i], heap[child]) > 0 {
			return
		}
		heap[i], heap[child] = heap[child], heap[i]
	}
}

func (s *sorting) finish() {
	s.p.host.Outside(func() { slices.SortFunc(s.rows, s.order) })
	s.p.Total, s.p.Omitted = s.seen+s.p.Omitted, 0
}

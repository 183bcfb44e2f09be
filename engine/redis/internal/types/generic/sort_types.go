// What SORT needs of the other types: the elements of lists and sorted sets, fields of hashes, and a list to store into.

package generic

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

// loadOrdered loads a collection that has an order of its own.
func (s *sorting) loadOrdered(p value.Place, t core.Type) error {
	if t == core.SortedSet {
		return s.loadScores(value.OpenSortedSet(p))
	}
	var l value.List
	l.Open(p, &s.c.W.Scratch)
	return s.loadList(&l)
}

// inOrder sets the window of n elements and says what is to be loaded: all of them, or if they stay in their order only the window, which DESC
// counts from the end.
func (s *sorting) inOrder(n int) (from, count int) {
	s.window(n)
	if from, count = 0, n; s.asIs {
		from, count = s.from, s.to-s.from
		s.from, s.to = 0, count
		if s.desc {
			from = n - 1 - from
		}
	}
	return from, count
}

// loadList loads a list.
func (s *sorting) loadList(l *value.List) error {
	from, count := s.inOrder(l.Len())
	if err := s.makeVector(count, l.Share(count, l.Len())); err != nil || count == 0 {
		return err
	}
	step := 1
	if s.asIs && s.desc {
		step = -1
		from++ // a cursor stands before an element
	}
	for at := l.Seek(from); len(s.vector) < count; {
		e, ok := at.Step(step)
		if !ok {
			break
		}
		s.add(e, true)
	}
	return nil
}

// loadScores loads a sorted set.
func (s *sorting) loadScores(z value.SortedSet) error {
	rank, count := s.inOrder(z.Len())
	if err := s.makeVector(count, 0); err != nil || count == 0 {
		return err
	}
	for w := z.From(rank, s.asIs && s.desc); len(s.vector) < count; {
		m, ok := w.Next()
		if !ok {
			break
		}
		s.add(m, false)
	}
	return nil
}

// fieldOf is a field of a hash.
func (s *sorting) fieldOf(k core.Key, it core.Item, field []byte) ([]byte, bool) {
	h := value.OpenHash(value.At(s.c.Tx, s.c.Server.Limits, s.c.DB, k, it))
	v, ok := h.Get(field)
	if !ok && s.store && h.HasDue() && s.c.Tx.Journalling() { // it may have expired, which the journal has to know before what is stored without it
		s.c.Host.Journal([][]byte{[]byte("HDEL"), k.Name, field})
	}
	if ok && v.IsNum() {
		return s.own(v), true
	}
	return v.Text, ok
}

// storeList makes a key a list of some values, whatever it was.
func storeList(c *command.Context, k core.Key, values [][]byte) error {
	var l value.List
	l.Open(value.At(c.Tx, c.Server.Limits, c.DB, k, core.Item{}), &c.W.Scratch)
	_, err := l.Push(false, values)
	return err
}

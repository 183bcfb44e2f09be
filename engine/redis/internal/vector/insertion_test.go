// Tests of insertions that are prepared while the graph changes.

package vector

import (
	"testing"

	"github.com/cachesrv/cachesrv/core/racing"
)

func TestPreparedInsertions(t *testing.T) {
	racing.Alone(t)
	const n, writers = 1000, 8
	s := newSource(Options{Dim: 24, M: 8, EFConstruction: 48}, 10)
	x := newIndex(t, newArena(t), s.o)
	for range 4 * n / writers { // adds, replaces and deletes between the two steps
		var labels [writers]uint64
		var insertions [writers]Insertion
		for i := range writers {
			labels[i] = s.Uint64N(n)
			insertions[i] = x.Prepare(labels[i], s.vector(), labels[i])
		}
		x.Delete(s.Uint64N(n))
		for i := range writers {
			if err := x.Insert(labels[i], insertions[i]); err != nil {
				t.Fatal(err)
			}
		}
	}
	fresh := newIndex(t, newArena(t), s.o)
	for slot := range uint32(x.Len()) {
		put(t, fresh, int(x.g.Label(slot)), x.g.Vector(slot))
	}
	queries, q := s.vectors(300), Query{K: 10, EF: 20}
	if got, want := recall(x, queries, q), recall(fresh, queries, q); got < want-0.01 || verify(t, x) != x.Len() {
		t.Errorf("recall %.3f, against %.3f without preparation; %d of %d are reachable", got, want, verify(t, x), x.Len())
	}
}

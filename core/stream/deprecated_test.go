// The names of earlier releases still work.

package stream

import (
	"testing"

	"github.com/cachesrv/cachesrv/core/pack"
)

func TestDeprecatedOwnership(t *testing.T) {
	_, s := filled(t, 2)
	g, _ := s.AddGroup([]byte("g"), ID{}, 0)
	owner, _ := g.AddConsumer([]byte("owner"), 1)
	other, _ := g.AddConsumer([]byte("other"), 1)
	n := g.Hand(owner, ID{1, 1}, 1, 1)
	if name := string(n.Consumer().Name()); name != "owner" || !owner.Has(n) || other.Has(n) || g.Orphans() != 0 {
		t.Errorf("owned by %q (%v, other %v), %d orphans", name, owner.Has(n), other.Has(n), g.Orphans())
	}
	if g.Note(ID{1, 2}, 1, 1); g.Orphans() != 1 {
		t.Errorf("%d orphans, want 1", g.Orphans())
	}
}

func TestDeprecatedValidNode(t *testing.T) {
	node := pack.NewListpack(make([]byte, 128))
	for _, n := range []int64{1, 1, 1, 9, 0, flagSame | flagDeleted, 0, 1, 9, 4, flagSame, 2, 3, 9, 4} {
		node = node.Append(pack.Number(n))
	}
	if first, last, ok := ValidNode(node, ID{5, 0}, ID{4, 0}); !ok || first != (ID{5, 1}) || last != (ID{7, 3}) {
		t.Errorf("first %v, last %v, valid %v", first, last, ok)
	}
	if _, _, ok := ValidNode(node, ID{5, 0}, ID{5, 0}); ok {
		t.Error("a node that is out of order is valid")
	}
	if _, _, ok := ValidNode(node[:len(node)-2], ID{5, 0}, ID{}); ok {
		t.Error("a truncated node is valid")
	}
}

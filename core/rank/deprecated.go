// Names that earlier releases exported, kept for the programs that use them.

package rank

import (
	"bytes"

	"github.com/cachesrv/cachesrv/core/arena"
)

// InOrder reports whether m sorts after all members added so far, and so may be added.
//
// Deprecated: Sort the members before adding them.
func (b *Builder) InOrder(m arena.Ref) bool {
	if b.open[0] == 0 {
		return true
	}
	a, l := b.t.a, b.t.leaf(b.open[0])
	key, last := keyOf(Score(a, m)), int(l.n)-1
	return key > l.keys[last] || key == l.keys[last] && bytes.Compare(Name(a, m), Name(a, l.member(last))) > 0
}

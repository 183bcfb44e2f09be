// The names of earlier releases still work.

package rank

import "testing"

func TestDeprecatedInOrder(t *testing.T) {
	a := newArena(t)
	b := NewBuilder(a)
	for i := range 3 * leafFill {
		m := NewMember(a, float64(i/2), []byte{byte(i % 2)})
		if !b.InOrder(m) || !b.Add(m) {
			t.Fatalf("member %d was refused", i)
		}
		if b.InOrder(m) || b.InOrder(NewMember(a, -1, []byte("z"))) {
			t.Fatalf("after member %d, an equal or smaller member is in order", i)
		}
	}
}

// The names of earlier releases still work.

package sorted

import "testing"

func TestDeprecatedDraftLen(t *testing.T) {
	d, ok := NewDraft(newArena(t, 16<<20))
	if !ok || !d.Insert(1, []byte("a"), 1) || !d.Insert(2, []byte("b"), 1) || d.Len() != 2 {
		t.Fatalf("%d members after two insertions", d.Len())
	}
	d.Drop()
}

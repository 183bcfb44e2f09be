// The names of earlier releases still work.

package deque

import "testing"

func TestDeprecatedLimits(t *testing.T) {
	want := Limits{Fill: 7, Depth: 2}
	if d := New(newArena(t, 1<<20), want); d.Limits() != want {
		t.Errorf("got %+v, want %+v", d.Limits(), want)
	}
}

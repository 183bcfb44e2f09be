// The names of earlier releases still work.

package pack

import (
	"bytes"
	"testing"
)

func TestDeprecatedEdits(t *testing.T) {
	of := func(numbers ...int64) Listpack {
		lp := NewListpack(make([]byte, 128))
		for _, n := range numbers {
			lp = lp.Append(Number(n))
		}
		return lp
	}
	lp := of(1, 2)
	got := lp.SpliceTo(make([]byte, 128), lp.First(), lp.Skip(lp.First(), 1), Number(7000), Number(8))
	if !bytes.Equal(got, of(7000, 8, 2)) || !bytes.Equal(lp, of(1, 2)) {
		t.Errorf("SpliceTo returned %x and left %x", got, lp)
	}
	if got := lp.MergeFront(of(3, 4)); !bytes.Equal(got, of(3, 4, 1, 2)) {
		t.Errorf("MergeFront returned %x", got)
	}
}

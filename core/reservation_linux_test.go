// A memory file and the limit on address space.

package core

import (
	"errors"
	"testing"
)

func TestMemoryFileThatCannotBeMappedIsKept(t *testing.T) {
	w := newWarmth(t)
	w.churn(3000)
	if err := w.s.Keep(nil); err != nil {
		t.Fatal(err)
	}
	narrow := w.o
	narrow.Reserve = 128 << 10
	if s, err := Open(narrow); !errors.Is(err, ErrNoAddresses) {
		if err == nil {
			s.Close()
		}
		t.Fatalf("the start was not refused: %v", err)
	}
	w.open()
	w.check()
}

// Cluster mode in a memory file, which only Linux has.

package core

import (
	"errors"
	"testing"
)

func TestWarmRestartBySlot(t *testing.T) {
	w := openWarmth(t, Options{Slots: true, Databases: 3})
	for range 4 {
		w.churn(5_000)
		w.now.Add(30_000)
		w.check()
		before := w.s.Memory()
		w.restart()
		if after := w.s.Memory(); after.Items != before.Items || after.Tables != before.Tables || after.Wheels != before.Wheels {
			t.Errorf("memory was %+v, is %+v", before, after)
		}
		w.check()
	}
	w.now.Add(2_000_000)
	w.s.sweepAll(w.now.Load())
	w.check() // the wheels have found all of them
	if n := w.s.Expiring(0); n != 0 {
		t.Errorf("%d keys that are due are left", n)
	}
	if err := w.s.Keep([]byte("memo")); err != nil {
		t.Fatal(err)
	}
	w.o.Slots = false
	w.open()
	if got := w.s.Warm(); got.Restored || !errors.Is(got.Why, ErrSettings) {
		t.Errorf("a file by slot was opened without: %+v", got)
	}
}

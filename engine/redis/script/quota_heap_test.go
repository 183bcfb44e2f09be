// The baseline of a run's memory limit.

package script

import (
	"runtime"
	"testing"
)

func TestEarlierGarbageDoesNotRaiseTheMemoryLimit(t *testing.T) {
	q := quota{limits: Limits{Memory: 8 << 20}}
	garbage := make([]byte, 64<<20)
	q.look(0)
	runtime.KeepAlive(garbage)
	runtime.GC()
	runtime.GC() // a sync.Pool keeps its contents for one more cycle
	q.look(0)
	held := make([]byte, 32<<20)
	q.look(0)
	runtime.KeepAlive(held)
	if q.why != stopMemory {
		t.Error("a script holds four times its limit")
	}
}

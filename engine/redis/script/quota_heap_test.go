// The baseline of a run's memory limit.

package script

import (
	"runtime"
	"testing"

	"github.com/cachesrv/cachesrv/engine/redis/lua"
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

// largestRequest is a Budget that grants everything.
type largestRequest int64

func (b *largestRequest) Extend(held, more int64) (int64, error) {
	*b = max(*b, largestRequest(held+more))
	return held + more, nil
}

// A script can allocate megabytes before the clock makes it look at the heap.
func TestSmallAllocationsReachTheBudget(t *testing.T) {
	var asked largestRequest
	q := &quota{limits: Limits{Memory: 512 << 10, Budget: &asked}}
	thread := lua.NewThread(q)
	runtime.GC()
	runtime.GC()
	var held [4000][]byte
	for i := range held {
		q.Room(thread, 1024)
		held[i] = make([]byte, 1024)
	}
	runtime.KeepAlive(&held)
	if asked < 2<<20 {
		t.Errorf("a script that holds 4 MB has asked for %d bytes", asked)
	}
}

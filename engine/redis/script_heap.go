// The garbage collector's pace while there are scripts, large transactions or costly commands, and in a container.

package redis

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"sync/atomic"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/internal/budget"
)

// Scripts allocate garbage constantly, while the rest of the server's heap is only about 3 MB. At Go's default pace
// that heap would be marked again for every 3 MB of garbage, which took a tenth of the CPU time of BullMQ's scripts. So
// from the first script on, a live heap below smallHeap may grow fourfold. A larger one keeps Go's pace, except for
// cached scripts and queued transactions: with the same headroom for garbage, they would take twice the memory that
// maxmemory charges for them.
const (
	smallHeap   = 5 << 20
	smallGrowth = 300 // percent
	usualGrowth = 100
	leastGrowth = 20
)

// leastGarbage is the least room for garbage. A server with a larger budget for working memory gets twice that budget.
const leastGarbage = 4 << 20

// heapPace is process-wide. growth is changed by the first script, then by the finalizer goroutine.
var heapPace struct {
	once     sync.Once
	growth   int
	retained atomic.Int64                  // bytes of cached scripts, functions and large transactions
	budget   atomic.Pointer[budget.Budget] // of the server that has last reserved working memory
	store    atomic.Pointer[core.Store]    // of a server in a container
	busy     atomic.Bool                   // paceHeap has been called
}

// In a container, garbage gets a tenth of what maxmemory leaves. Go applies its percentage to a heap of at least minHeap.
const (
	garbageShare          = 10
	leastContainerGarbage = 2 << 20
	minHeap               = 4 << 20
)

// fitGarbage keeps the garbage within the store's container, if it has one.
func fitGarbage(store *core.Store) {
	if store.Container() > 0 {
		heapPace.store.Store(store)
		monitorHeap()
	}
}

// boundGarbage keeps the garbage in proportion to a budget from the next collection on.
func boundGarbage(b *budget.Budget) {
	if heapPace.budget.Load() != b {
		heapPace.budget.Store(b)
	}
	paceHeap()
}

// paceHeap is called for work that makes much garbage.
func paceHeap() {
	if !heapPace.busy.Load() {
		heapPace.busy.Store(true)
	}
	monitorHeap()
}

// monitorHeap starts to monitor the heap, unless the operator has configured the GC pace.
func monitorHeap() {
	heapPace.once.Do(func() {
		if os.Getenv("GOGC") == "" {
			heapPace.growth = usualGrowth
			collected(nil)
		}
	})
}

// retainHeap declares n more bytes of the heap (fewer, if negative) as long-lived.
func retainHeap(n int64) {
	heapPace.retained.Add(n)
	paceHeap()
}

// releaseHeap returns the memory of a large script or transaction to the system. An idle server would keep it for minutes.
func (e *Engine) releaseHeap() { engine.Go("release memory", e.log, debug.FreeOSMemory) }

// heapGrowthFor returns the GC percentage for a heap of live bytes, of which retained are long-lived.
func heapGrowthFor(live, retained int64) int {
	if live < smallHeap {
		return smallGrowth
	}
	return max(int(usualGrowth*(live-retained)/live), leastGrowth)
}

// liveHeap returns the bytes that the last collection has found in use.
func liveHeap() int64 {
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(sample)
	return int64(sample[0].Value.Uint64())
}

// unused is an unreferenced object, so its finalizer runs after the next collection.
type unused [64]byte

func collected(*unused) {
	live := liveHeap()
	growth := heapGrowthFor(live, heapPace.retained.Load())
	if b := heapPace.budget.Load(); b != nil {
		growth = min(growth, max(int(100*max(2*b.Size(), leastGarbage)/max(live, 1)), leastGrowth))
	}
	if !heapPace.busy.Load() {
		growth = min(growth, usualGrowth)
	}
	if s := heapPace.store.Load(); s != nil && s.MaxMemory() > 0 {
		room := max((s.Container()-s.MaxMemory())/garbageShare, leastContainerGarbage)
		growth = int(min(int64(growth), max(100*room/max(live, minHeap), leastGrowth)))
	}
	if growth != heapPace.growth {
		heapPace.growth = growth
		debug.SetGCPercent(growth)
	}
	runtime.SetFinalizer(new(unused), collected)
}

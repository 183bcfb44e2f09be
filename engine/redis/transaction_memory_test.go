package redis

import (
	"runtime"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
)

// TestLargeTransactionLeavesLittleGarbage: a queued INCR needs 69 bytes; spare capacity, which is not resident, counts
// here too.
func TestLargeTransactionLeavesLittleGarbage(t *testing.T) {
	c := newRig(t, core.Options{}).client()
	const batches, each = 60, 1000
	batch := []byte(strings.Repeat(request("INCR", "k"), each))
	retained := heapPace.retained.Load()
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	c.do("MULTI")
	for range batches {
		c.worker.Out = c.worker.Out[:0]
		c.Feed(c.worker, batch)
	}
	c.do("EXEC")
	runtime.ReadMemStats(&after)
	c.want(bulk("60000"), "GET", "k")
	if per := (after.TotalAlloc - before.TotalAlloc) / (batches * each); per > 300 {
		t.Errorf("%d bytes were allocated per request", per)
	}
	if left := heapPace.retained.Load() - retained; left != 0 {
		t.Errorf("%d bytes are still declared as retained", left)
	}
}

// Reservation: dividing the process's resource limits between the arena and the Go heap.

package core

import (
	"math"

	"github.com/cachesrv/cachesrv/core/arena"
)

// A full arena only refuses a write, but a Go heap that cannot grow crashes the process, so the heap always keeps a
// share.
const (
	leastHeap  = 32 << 20
	heapStep   = 64 << 20 // the unit in which the Go heap reserves address space
	ampleHeap  = 1 << 30  // for scripts, and long requests and replies
	leastArena = 4 << 20
)

// reserve returns the size of the arena, 0 for the maximum. kept is the length of an existing memory file.
func (o *Options) reserve(kept int64) int64 {
	if o.Reserve != 0 {
		return o.Reserve
	}
	addresses, private := arena.Headroom()
	if addresses != math.MaxInt64 {
		addresses -= heapStep - leastHeap/2
	}
	if o.File != "" { // a shared mapping is not private memory
		return reservation(addresses, o.MaxMemory, kept)
	}
	return reservation(min(addresses, private), o.MaxMemory, 0)
}

// HeapHeadroom returns how much the resource limits allow the Go heap to grow; math.MaxInt64 without limits.
func HeapHeadroom() int64 {
	addresses, private := arena.Headroom()
	if addresses != math.MaxInt64 {
		addresses &^= heapStep - 1
	}
	return min(addresses, private)
}

// reservation returns the arena's share of free bytes, for up to limit bytes of data (0: unlimited), of which kept
// already exist.
func reservation(free, limit, kept int64) int64 {
	if free == math.MaxInt64 {
		return 0
	}
	n := free / 2
	if limit = min(limit, free); limit > 0 {
		n = limit + min(limit/2+16<<20, (free-limit)/2) // fragmentation and lazy freeing need room above the limit
	}
	n = max(n, free-max(ampleHeap, free/8), kept+kept/8)
	n = min(n, free-max(leastHeap, free/16))
	return max(n&^(1<<20-1), leastArena)
}

// Capacity returns the highest memory limit that the arena can honor. A higher limit is capped to it.
func (s *Store) Capacity() int64 { return s.mem.Size() - s.mem.Size()/16 }

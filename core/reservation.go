// Reservation: how the arena and the Go heap share what the process's resource limits allow.

package core

import (
	"math"

	"github.com/cachesrv/cachesrv/core/arena"
)

// A full arena refuses a write, but a Go heap that cannot grow ends the process. So the heap always keeps a part.
const (
	leastHeap  = 32 << 20
	heapStep   = 64 << 20 // in which the Go heap reserves addresses: less than that is of no use to it
	ampleHeap  = 1 << 30  // for scripts, and long requests and replies
	leastArena = 4 << 20
)

// reserve is the size of the arena for these options; 0 is the largest. kept is the length of an existing memory file.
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

// HeapHeadroom is by how much the process's resource limits let the Go heap grow; math.MaxInt64: there are none.
func HeapHeadroom() int64 {
	addresses, private := arena.Headroom()
	if addresses != math.MaxInt64 {
		addresses &^= heapStep - 1
	}
	return min(addresses, private)
}

// reservation is the arena's part of free bytes, for data of up to limit bytes (0: any amount) of which kept exist already.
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

// Capacity is the highest memory limit that the arena can honour. Under a higher one, eviction begins here.
func (s *Store) Capacity() int64 { return s.mem.Size() - s.mem.Size()/16 }

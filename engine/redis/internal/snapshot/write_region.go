// region: the buffers of a small server's spool, outside the Go heap.

package snapshot

import "github.com/cachesrv/cachesrv/core/arena"

// region is reused by every spool. On the heap, its buffers would let as much garbage gather again before a collection.
type region struct {
	memory []byte
	used   int // guarded by the spool's mu
}

// takeRegion returns room for the buffers of a spool; nil if they are large, and so a small part of the server's memory.
func (mgr *Manager) takeRegion(size spoolSize) *region {
	if size.buffer == SpoolBuffer {
		return nil
	}
	if r := mgr.idleRegion.Swap(nil); r != nil {
		return r // if maxmemory has grown, the heap has the rest
	}
	return &region{memory: arena.Outside((size.most + 2*size.calm) * (size.buffer + bufferSlack))}
}

// returnRegion gives the pages back to the system. None of the buffers is in use any more.
func (mgr *Manager) returnRegion(r *region) {
	if r != nil {
		arena.Vacate(r.memory[:r.used])
		r.used = 0
		mgr.idleRegion.Store(r)
	}
}

// cut returns an empty buffer; nil if there is no room.
func (r *region) cut(n int) []byte {
	if r == nil || r.used+n > len(r.memory) {
		return nil
	}
	r.used += n
	return r.memory[r.used-n : r.used-n : r.used]
}

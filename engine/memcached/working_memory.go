// The working memory of a request for a cold or a large value. See package budget.

package memcached

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/internal/budget"
	"github.com/cachesrv/cachesrv/engine/internal/suspension"
)

// largeItem is the item-size-max above which replies are reserved. That costs every retrieval a second lookup, and
// smaller values are usually sent straight from the store.
const largeItem = 2 << 20

var workingRows = budget.Rows(func(r *reading) *budget.Budget { return &r.e.working })

// workingMemory returns what a command needs for reading the value of a key and for replying with it. Nothing is locked.
func (x *call) workingMemory(k core.Key, access core.ValueAccess) (need int64, cold bool) {
	if x.e.store.Tiered() {
		need = x.tx.ColdSize(0, k).Buffer
	}
	cold = need > 0
	if access == core.Borrowed && x.e.set.itemMax > largeItem {
		x.tx.Lock1(k)
		if it := x.tx.Peek(0, k); it.Ok() {
			need += int64(it.ValueLen())
		}
		x.tx.Unlock()
	}
	return need, cold
}

// reserve reports whether the current command may use n bytes, and is then the last of this Feed. Otherwise it has
// suspended the connection, and the command has to be retried.
func (x *call) reserve(n int64) bool {
	s := x.s
	if n <= budget.Free || !x.maySuspend() {
		return true
	}
	if s.reserved == nil {
		s.reserved = x.e.working.New()
	}
	if x.w.Yield(); s.reserved.Grow(n) {
		return true
	}
	x.suspended, x.queued = true, true
	s.suspend(suspension.WorkingMemory)
	s.reserved.Wait(s.c.Await())
	return false
}

// endWorking, at the end of a Feed, leaves the reservation to the reply, unless the command is going to be retried.
func (x *call) endWorking() {
	s := x.s
	if reads := s.tier.KeepsMemory(); !reads && !x.queued {
		x.w.HoldUntilSent(s.reserved)
		s.reserved = nil
	}
	x.queued = false
}

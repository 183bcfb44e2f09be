// Large requests take a share of the working memory budget while they arrive.

package engine

import (
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/engine/internal/budget"
)

// SetWorkingMemory makes connections wait for b before they read large requests. An engine calls it in Attach.
func (s *Server) SetWorkingMemory(b *budget.Budget) { s.working.Store(b) }

// AwaitsInputMemory reports that the connection is suspended because it may not read yet. Any goroutine may call it.
func (c *Conn) AwaitsInputMemory() bool { return c.has(flagAwait) && c.has(flagInput) }

// heldInput is the reservation of a request that is incomplete. It belongs to the connection's owner; the timer
// only sets lapsed and shrinks the reservation.
type heldInput struct {
	reserved *budget.Reservation
	timer    *time.Timer // nil until the reservation is granted
	lapsed   atomic.Bool
}

// inputIsScarce reports that the request is too large, for this server's budget, to leave its buffers as garbage.
func (c *Conn) inputIsScarce() bool {
	return c.input != nil && int64(c.want) > c.input.reserved.BudgetSize()/2
}

func (h *heldInput) stopTimer() {
	if h.timer != nil {
		h.timer.Stop()
		h.timer = nil
	}
}

// releaseInput (owner) ends the reservation before the request runs, which may need the turn itself.
func (c *Conn) releaseInput() {
	c.flags.And(^flagInput)
	c.input.stopTimer()
	c.input.reserved.Release()
	c.input = nil
}

// Large requests take a share of the working memory budget while they arrive.

package engine

import (
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/engine/internal/budget"
)

const (
	// inputShare is how many requests of a size must fit the budget for that size to need no reservation.
	inputShare = 32
	// inputPatience is how long a request may hold its share. That of a slower client is an ordinary client buffer.
	inputPatience = time.Second
)

// SetWorkingMemory makes connections wait for b before they read large requests. An engine calls it in Attach.
func (s *Server) SetWorkingMemory(b *budget.Budget) { s.working.Store(b) }

// AwaitsInputMemory reports that the connection is suspended because it may not read yet. Any goroutine may call it.
func (c *Conn) AwaitsInputMemory() bool { return c.has(flagAwait) && c.has(flagInput) }

// heldInput is the reservation of a request that is incomplete. Its connection's owner uses it, and the timer lapsed.
type heldInput struct {
	reserved *budget.Reservation
	timer    *time.Timer // nil until the reservation is granted
	lapsed   atomic.Bool
}

// mayRead (owner) reserves the buffer for the next read of a large request, or suspends the connection. The client then
// waits for TCP's flow control.
func (c *Conn) mayRead() bool {
	b := c.srv.working.Load()
	if b == nil || int64(max(c.want, c.expected)) <= b.Size()/inputShare {
		return true
	}
	c.expected = 0 // no buffer for a request that has not been announced
	need := int64(max(c.inputSize(len(c.in)), c.loanSize()))
	if need <= budget.Free {
		return true
	}
	if c.input == nil {
		c.input = &heldInput{reserved: b.New()}
	}
	h := c.input
	c.flags.And(^flagInput)
	switch {
	case h.lapsed.Load():
		h.reserved.Release()
	case !h.reserved.Grow(need):
		h.stopTimer()
		c.flags.Or(flagInput)
		h.reserved.WaitHolding(c.Await())
		return false
	case h.timer == nil:
		h.timer = time.AfterFunc(inputPatience, func() {
			h.lapsed.Store(true)
			h.reserved.Shrink(0) // unlike Release, it does not cancel a wait that has just begun
		})
	}
	return true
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

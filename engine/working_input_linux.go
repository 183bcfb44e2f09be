// How an event loop reserves working memory before it reads a large request.

package engine

import (
	"time"

	"github.com/cachesrv/cachesrv/engine/internal/budget"
)

const (
	// inputShare is how many requests of a size must fit the budget for that size to need no reservation.
	inputShare = 32
	// inputPatience is how long a request may hold its share. That of a slower client is an ordinary client buffer.
	inputPatience = time.Second
)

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

// The working memory of a request: reserving it, waiting for it, and giving it back. See package budget.

package redis

import (
	"errors"
	"runtime/debug"
	"time"

	"github.com/cachesrv/cachesrv/engine/internal/budget"
	"github.com/cachesrv/cachesrv/engine/internal/suspension"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// callPatience bounds how long a call from another shard waits for working memory. The request that has the turn here
// may itself be waiting for that shard.
const callPatience = 5 * time.Second

// ReserveWorking implements command.Host.
func (c *client) ReserveWorking(total int64, atomic bool) error {
	switch {
	case c.script != nil:
		c.script.reserve(total * scriptCopies)
	case c.conn == nil && !c.Internal || c.Tx.Replays(): // one at a time, and the replies are discarded
	case c.multi != nil && c.multi.Running || atomic && !c.DenyBlocking:
		c.reserveAtomic(total)
	case c.DenyBlocking: // an agent that serves a blocked client, whose output buffer takes the reply
	case !c.reservation().Grow(total):
		return command.ErrNoWorkingMemory
	}
	return nil
}

// AwaitWorkingTurn implements command.Host.
func (c *client) AwaitWorkingTurn() error {
	if c.conn == nil || c.DenyBlocking || c.Tx.Replays() || c.reservation().HasTurn() {
		return nil
	}
	return command.ErrNoWorkingMemory
}

// reservation returns that of the current request, which becomes the last one of this Feed.
func (c *client) reservation() *budget.Reservation {
	c.W.Yield()
	if c.Working.Reserved == nil {
		c.Working.Reserved = c.e.shared.Working.New()
		boundGarbage(&c.e.shared.Working)
	}
	return c.Working.Reserved
}

// reserveAtomic reserves for a request that cannot be repeated. It does not wait for a script that is overdue.
//
// Others wait here with their locks. So from now on the request must call Yield before it waits for a shard or the store.
func (c *client) reserveAtomic(total int64) {
	c.reservation().GrowAtomic(total, func() bool {
		c.Tx.HoldLong()
		return c.conn == nil || c.conn.Killed() || c.e.scripts.busy.Load() > 0
	})
}

// awaitWorkingMemory suspends a request that has got ErrNoWorkingMemory.
func (c *client) awaitWorkingMemory() error {
	if c.e.scripts.busy.Load() > 0 { // it may have the turn
		return c.e.scripts.busyError()
	}
	err := c.suspend(suspension.WorkingMemory)
	c.Working.Waits = true
	c.Working.Reserved.Wait(c.conn.Await())
	return err
}

// endWorking, at the end of a Feed, releases the reservation or leaves it to the reply.
func (c *client) endWorking() {
	w := c.Working
	c.Working = command.Working{}
	if w.Reserved == nil {
		return
	}
	if c.tier.KeepsMemory() || w.Waits {
		c.Working.Reserved = w.Reserved
		return
	}
	// Without a collection, the next request's memory would come on top of this one's garbage.
	if held, exceeds := w.Reserved.Held(); exceeds && held-w.Reply > max(c.e.shared.Working.Size(), liveHeap()/4) {
		debug.FreeOSMemory()
	}
	c.W.HoldUntilSent(w.Reserved)
}

// repeatForWorkingMemory runs attempt, for a client without a connection, until it has the memory that it needs. It
// waits outside the store.
func (c *client) repeatForWorkingMemory(attempt func() error) error {
	defer func() { c.Working.Reserved.Release() }()
	for {
		err := attempt()
		if !errors.Is(err, command.ErrNoWorkingMemory) {
			return err
		}
		r, granted := c.Working.Reserved, make(chan struct{})
		c.W.Out, c.Working = c.W.Out[:0], command.Working{Reserved: r}
		r.Wait(func() { close(granted) })
		select {
		case <-granted:
		case <-time.After(callPatience):
			r.Release()
			c.DenyBlocking = true // runs without a reservation
		}
	}
}

// Working memory: how a handler reserves what it allocates in proportion to the data or the request.

package command

import "github.com/cachesrv/cachesrv/engine/internal/budget"

// ErrNoWorkingMemory is for the dispatcher alone: it repeats the request when its turn has come.
var ErrNoWorkingMemory error = ReplyError("TRYAGAIN the server is out of working memory")

// Working is what a client has asked for since its session was last fed.
type Working struct {
	Heap    int64 // the sum of Reserve
	Reply   int64 // the longest output that ReserveReply has announced
	covered int64 // beyond budget.Free

	Reserved *budget.Reservation // nil below budget.Free; it outlasts Feed only while the client waits for it
}

// Reserve announces that the handler is about to allocate n more bytes. They stay reserved until the request ends.
//
// Call it before the command changes anything, and return its error, without a lock that the dispatcher does not know
// of: the request is then repeated from the start. Inside a script or a transaction it waits instead, and does not fail.
func (c *Context) Reserve(n int64) error {
	c.Working.Heap += n
	if c.Working.Heap+c.Working.Reply <= c.Working.covered+budget.Free {
		return nil
	}
	return c.cover()
}

// ReserveReply is Reserve for about n more bytes of the reply, which stay reserved until they are sent. It counts what
// has been replied already, so a loop that cannot know its total calls it for each element.
func (c *Context) ReserveReply(n int64) error {
	if int64(len(c.W.Out))+n <= max(c.Working.Reply, budget.Free) {
		return nil
	}
	c.Working.Reply = int64(len(c.W.Out)) + n
	return c.Reserve(0)
}

// cover reserves an eighth more than is needed, so that a growing reply rarely takes the budget's mutex.
func (c *Context) cover() error {
	total := c.Working.Heap + c.Working.Reply
	total += min(total/8, 1<<20)
	if err := c.Host.ReserveWorking(total); err != nil {
		return err
	}
	c.Working.covered = total - budget.Free
	return nil
}

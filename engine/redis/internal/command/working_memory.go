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

	Reserved *budget.Reservation // nil below budget.Free
	Waits    bool                // the request is suspended for Reserved, which therefore outlasts this Feed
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
	return c.cover(false)
}

// ReserveReply is Reserve for about n more bytes of the reply, which stay reserved until they are sent. It counts what
// has been replied already, so a loop that cannot know its total calls it for each element.
func (c *Context) ReserveReply(n int64) error {
	if int64(len(c.W.Out))+n <= max(c.Working.Reply, budget.Free) {
		return nil
	}
	return c.coverReply(n, false)
}

// RepeatedElement follows each element of a reply that may contain the same ones as often as the client likes. It
// limits the reply to MaxReply, and reserves it.
func (c *Context) RepeatedElement() error {
	if len(c.W.Out) > c.Server.MaxReply {
		return ErrOutOfRange
	}
	return c.ReserveReply(0)
}

// ReplyGrew is ReserveReply(0) for a command that cannot be abandoned, as when it has begun to change data. It may
// wait, with the keys locked. The command must have called AwaitTurn.
func (c *Context) ReplyGrew() {
	if int64(len(c.W.Out)) > max(c.Working.Reply, budget.Free) {
		_ = c.coverReply(0, true) // an atomic reservation does not fail
	}
}

// AwaitTurn postpones a command that reserves atomically while others have overdrawn the budget. Return its error.
func (c *Context) AwaitTurn() error {
	if !c.Server.Working.Overdrawn() {
		return nil
	}
	return c.Host.AwaitWorkingTurn()
}

// ReserveDraft is Reserve for a temporary structure in the store's arena. Until the caller has freed it and called
// done, its bytes do not count toward maxmemory, so that other clients' writes do not evict data for it.
func (c *Context) ReserveDraft(n int64) (done func(), err error) {
	if err := c.Reserve(n); err != nil || n < budget.Free {
		return func() {}, err
	}
	store := c.Server.Store
	n = min(n, store.MaxMemory()/4) // n is only a bound, and writers may exceed the limit by what the draft does not use
	store.AddForeign(-n)
	return func() { store.AddForeign(n) }, nil
}

func (c *Context) coverReply(n int64, atomic bool) error {
	c.Working.Reply = int64(len(c.W.Out)) + n
	if c.Working.Heap+c.Working.Reply <= c.Working.covered+budget.Free {
		return nil
	}
	return c.cover(atomic)
}

// cover reserves an eighth more than is needed, so that a growing reply rarely takes the budget's mutex.
func (c *Context) cover(atomic bool) error {
	total := c.Working.Heap + c.Working.Reply
	total += min(total/8, 1<<20)
	if err := c.Host.ReserveWorking(total, atomic || c.Dirty > 0); err != nil {
		return err
	}
	c.Working.covered = total - budget.Free
	return nil
}

// Suspension: the one way in which a request waits without blocking its event loop.

package redis

import (
	"errors"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/internal/suspension"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// connState is how Feed continues after the current request.
type connState uint8

const (
	stateServing connState = iota // with the next request
	stateRetry                    // suspended until the end of this Feed; the request stays in the input and is repeated
	stateBlocked                  // likewise, but the request is consumed: the end of the wait supplies its reply
	stateClosing                  // it does not, and no later Feed runs a request
)

func (c *client) suspended() bool { return c.state == stateRetry || c.state == stateBlocked }

// Results of admission steps and handlers that are for the dispatcher, and never reach a client.
var (
	// errSuspended reports that suspend has been called.
	errSuspended = errors.New("the request is suspended")
	// errHeld asks for a retry once a long-held lock is free, or the tier is ready. It leaves the waiting to the caller,
	// which may be an Applier and have no connection.
	errHeld error = command.ReplyError("BUSY the keys are locked by a script")
)

// suspend ends the current attempt of a request, which must not have changed anything. The caller then arranges for
// conn.Resume and returns the result, errSuspended. Commands inside a transaction or a script cannot be suspended.
//
// The request is parsed and admitted again after the wait. Everything that applies to one request (ASKING, CLIENT REPLY
// SKIP, CLIENT CACHING, its charge against the user's limits) is consumed only when the request ends, so it applies to
// each attempt alike.
func (c *client) suspend(why suspension.Reason) error {
	c.suspendAs(stateRetry, why)
	return errSuspended
}

func (c *client) suspendAs(state connState, why suspension.Reason) {
	if c.state != stateClosing {
		c.state = state
	}
	c.public.suspension.Suspend(c.conn, why)
}

// suspendFor is suspend with a retry after a delay.
func (c *client) suspendFor(why suspension.Reason, delay time.Duration) error {
	err, conn, log := c.suspend(why), c.conn, c.e.log
	time.AfterFunc(delay, func() { engine.Go("retry after "+why.String(), log, conn.Resume) })
	return err
}

// awaitStore suspends a request that has got errHeld, or cannot enter the store. While a script is overdue it returns
// the BUSY error instead.
func (c *client) awaitStore() error {
	if c.tier.Waits() { // Feed starts the reads, because it knows the requests that follow
		return c.suspend(suspension.Tier)
	}
	if c.e.scripts.busy.Load() > 0 {
		return c.e.scripts.busyError()
	}
	err := c.suspend(suspension.Lock)
	c.conn.AwaitStore()
	if c.e.scripts.busy.Load() > 0 {
		c.e.store.Nudge() // the script has become overdue since the first check, and would not wake this client
	}
	return err
}

// Suspension implements suspension.Session.
func (c *client) Suspension() *suspension.State { return &c.public.suspension }

// Writes that wait for a higher memory limit; see package memwait.

package redis

import (
	"errors"

	"github.com/cachesrv/cachesrv/engine/internal/suspension"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/iam"
	"github.com/cachesrv/cachesrv/engine/redis/internal/memwait"
)

// awaitRoom suspends a request that may add more than fits. Nothing may be locked.
func (c *client) awaitRoom(cmd *command.Row) error {
	c.roomWait.NextRequest()
	if cmd.Flags&command.DenyOOM == 0 && (cmd != c.e.table.Exec && cmd.Declares == nil || !c.mayChange(cmd, c.Args)) {
		return nil
	}
	need := int64(c.estimate(cmd))
	if cmd == c.e.table.Exec && c.multi != nil {
		need += int64(c.multi.held)
	}
	if c.Tx.Fits(need + memwait.Margin) {
		c.roomWait.Admit()
		return nil
	}
	if err := c.retryForRoom(need); errors.Is(err, errSuspended) {
		return err
	}
	return nil // the wait is over, and the request may fit without the margin
}

// retryIfFull is retryForRoom for a write that makeRoom has refused with err.
func (c *client) retryIfFull(cmd *command.Row, err error) error {
	if errors.Is(err, command.ErrOOM) {
		return c.retryForRoom(int64(c.estimate(cmd)))
	}
	return err
}

// retryForRoom suspends the current request briefly, or returns ErrOOM once it has waited long enough.
func (c *client) retryForRoom(need int64) error {
	if c.conn == nil || !c.e.shared.RoomWait.Retry(&c.roomWait, need) {
		return command.ErrOOM
	}
	return c.suspendFor(suspension.Memory, memwait.Interval)
}

// CACHESRV WATCH-MEMORY
func cmdCACHESRVWATCHMEMORY(c *client) error {
	if err := iam.MayActForOthers(c.public.user.Load()); err != nil { // a client must not displace the supervisor
		return err
	}
	c.e.shared.RoomWait.Watch(c.conn)
	c.conn.SetIdleExempt(true)
	c.OK()
	return nil
}

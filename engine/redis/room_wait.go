// Writes that wait for a higher memory limit; see package memwait.

package redis

import (
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/iam"
	"github.com/cachesrv/cachesrv/engine/redis/internal/memwait"
)

// awaitsRoom suspends a request that may add more than fits, and reports whether it has. Nothing may be locked.
func (c *client) awaitsRoom(cmd *command.Row) bool {
	c.roomWait.NextRequest()
	if cmd.Flags&command.DenyOOM == 0 && (cmd != c.e.table.Exec && cmd.Declares == nil || !c.mayChange(cmd, c.Args)) {
		return false
	}
	need := int64(c.estimate(cmd))
	if cmd == c.e.table.Exec && c.multi != nil {
		need += int64(c.multi.held)
	}
	if c.Tx.Fits(need + memwait.Margin) {
		c.roomWait.Admit()
		return false
	}
	return c.suspendForRoom(need)
}

// suspendForRoom has the current request fed again shortly, unless it has waited long enough.
func (c *client) suspendForRoom(need int64) bool {
	if c.conn == nil || !c.e.shared.RoomWait.Retry(&c.roomWait, need) {
		return false
	}
	c.parked, c.route.Asked = true, false
	c.conn.Suspend()
	conn, log := c.conn, c.e.log
	time.AfterFunc(memwait.Interval, func() { engine.Go("wait for memory", log, conn.Resume) })
	return true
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

// Admission on replicas and under a lease, and the replies that wait at the reply barrier.

package redis

import (
	"strconv"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
)

// holdReplies has the replies of this Feed wait at the gate until its changes are safe.
func (c *client) holdReplies() {
	c.logged = c.e.repl.Changes.End()
	if c.repl.Link == nil && c.e.repl.Group.Leases.Load() && !c.e.repl.Group.Leased() { // the process was stopped for a while, and another server may be the primary by now
		c.conn.Kill(lateReply)
	}
	if c.e.data.Log() != nil || c.e.repl.Group.Synced() {
		c.conn.HoldFor(c.logged)
	}
}

// checkLease gives the error of a command that a member does not run at the moment. The clocks are those that the client has read for its batch and for its statistics: to read
// them for every command was 7 % of a pipelined GET.
func (c *client) checkLease(cmd *command.Row) error {
	g := &c.e.repl.Group
	leased, waits := g.LeasedAt(g.ClockOrigin+c.run.start, c.Tx.Now()*int64(time.Millisecond)), g.Durability.Int() != 0
	if c.run.leased = leased && !waits; c.run.leased {
		return nil
	}
	switch alert := c.e.alert.Load(); {
	case alert&command.AlertLoading != 0:
		return nil
	case g.Arbiter && c.has(cmd, command.Write|command.ReadOnly):
		return replication.ErrArbiter
	case waits && alert&command.AlertReplica != 0 && !c.e.cluster.On && c.readsData(cmd) && int64(g.ClockOrigin+c.run.start) < g.ReadsFencedUntil.Load():
		return replication.ErrNotPrimary
	case !leased && (c.writes(cmd) || (waits || c.e.cluster.On) && c.readsData(cmd)) && g.Unleased(alert):
		if c.e.cluster.On && alert&command.AlertPause == 0 {
			c.e.cluster.LeaseExpired()
			alert = c.e.alert.Load()
		}
		if alert&command.AlertPause != 0 { // the lease may be on its way, or another primary
			c.parked = c.holdBack(cmd) || c.holdReader()
			if c.parked || !g.Unleased(c.e.alert.Load()) {
				return nil
			}
		}
		return g.NotPrimary()
	}
	c.leasedRead = c.leasedRead || c.readsData(cmd)
	return nil
}

// readsData tells whether a command shows data.
func (c *client) readsData(cmd *command.Row) bool {
	return cmd.Cats&command.CatScripting != 0 || c.has(cmd, command.ReadOnly|command.Write)
}

// lateReply is the reason for closing a connection whose reply may be stale.
const lateReply = "the server's lease expired before it could reply"

// holdReads applies the barrier to a batch that has only read.
func (c *client) holdReads() {
	g := &c.e.repl.Group
	if !c.leasedRead || c.repl.Link != nil || !g.Synced() {
		return
	}
	if !g.Leased() {
		c.conn.Kill(lateReply)
		return
	}
	g.Barrier.HoldReplies(c.conn, c.e.repl.Changes.End())
}

// WroteIn notes a key that a client has written in another database than its own, which the dispatcher does not know of.
func (c *client) WroteIn(db int, k core.Key) {
	if c.e.alert.Load()&command.AlertReplica != 0 && !c.Tx.Replays() && !c.Tx.Journalling() {
		c.e.repl.LocalKeys.Wrote(&c.e.repl, db, []core.Key{k})
	}
}

// refuseOnReplica gives the error of a command that a replica does not run for clients.
func (c *client) refuseOnReplica(cmd *command.Row) error {
	f := c.e.repl.Replica
	if c.redirects && (c.has(cmd, command.Write) || !c.route.ReadOnly && c.has(cmd, command.ReadOnly)) {
		if host, port, ok := f.PrimaryAddr(); ok {
			return command.Redirection("REDIRECT " + host + ":" + strconv.Itoa(port))
		}
	}
	switch {
	case f.ReadOnly.Bool() && c.has(cmd, command.Write):
		if c.e.cluster.Standalone.Load() {
			if to := c.e.cluster.RedirectWrite(c.Routing(), cmd); to != nil {
				return to
			}
		}
		return replication.ErrReadOnly
	case f.Stale() && (cmd.Flags&command.Stale == 0 || !c.all(cmd, command.Stale)):
		return replication.ErrMasterDown
	}
	return nil
}

// has tells whether a command, or one that it is about to run as EXEC, has one of some flags; all, whether they all have.
func (c *client) has(cmd *command.Row, of command.Flags) bool {
	if cmd.Flags&of != 0 {
		return true
	}
	if cmd == c.e.table.Exec && c.multi != nil {
		for _, q := range c.multi.Requests {
			if q.Cmd.Flags&of != 0 {
				return true
			}
		}
	}
	return false
}

func (c *client) all(cmd *command.Row, of command.Flags) bool {
	if cmd == c.e.table.Exec && c.multi != nil {
		for _, q := range c.multi.Requests {
			if q.Cmd.Flags&of == 0 {
				return false
			}
		}
	}
	return true
}

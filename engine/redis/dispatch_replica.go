// Admission on replicas and under a lease, and the replies that wait at the reply barrier.

package redis

import (
	"strconv"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/internal/suspension"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
)

// holdReplies holds the replies of this Feed at the reply barrier until its writes are durable.
func (c *client) holdReplies() {
	c.logged = c.e.repl.Changes.End()
	if c.repl.Link == nil && c.e.repl.Group.Leases.Load() && !c.e.repl.Group.Leased() { // the process stalled, and another server may be the primary by now
		c.conn.Kill(lateReply)
	} else if c.repl.Link == nil && c.e.repl.Changes.Fenced() { // a shutdown does not wait for running writes before it aborts scripts
		c.conn.Kill("the server is aborting a script, and has not recorded the write")
	}
	if c.e.data.Log() != nil || c.e.repl.Group.Synced() {
		c.conn.HoldFor(c.logged)
	}
}

func (c *client) needsLease() bool { return !c.run.leased && c.e.repl.Group.Leases.Load() }

// checkLease returns an error for a command that a group member cannot run at the moment. It reuses the clock readings
// of the client's batch and statistics: reading the clocks for every command cost 7 % of a pipelined GET.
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
		if alert&command.AlertPause != 0 { // a lease renewal or a new primary may be imminent
			if c.holdBack(cmd, suspension.Lease) || c.holdReader(suspension.Lease) {
				return errSuspended
			}
			if !g.Unleased(c.e.alert.Load()) {
				return nil
			}
		}
		return g.NotPrimary()
	}
	c.leasedRead = c.leasedRead || c.readsData(cmd)
	return nil
}

// readsData reports whether a command exposes data.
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

// WroteIn records a key that a client wrote outside its selected database, which the dispatcher does not see.
func (c *client) WroteIn(db int, k core.Key) {
	if c.e.alert.Load()&command.AlertReplica != 0 && !c.Tx.Replays() && !c.Tx.Journalling() {
		c.e.repl.LocalKeys.Wrote(&c.e.repl, db, []core.Key{k})
	}
}

// refuseOnReplica returns an error for a command that a replica does not run for clients.
func (c *client) refuseOnReplica(cmd *command.Row) error {
	f := c.e.repl.Replica
	if c.gateway.On && !c.route.ReadOnly {
		return replication.ErrReadOnly
	}
	if c.hasBit(bitRedirects) && (c.has(cmd, command.Write) || !c.route.ReadOnly && c.has(cmd, command.ReadOnly)) {
		if host, port, ok := f.PrimaryAddr(); ok {
			return command.Redirection("REDIRECT " + host + ":" + strconv.Itoa(port))
		}
	}
	switch {
	case f.RefusesWrites() && c.has(cmd, command.Write):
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

// has reports whether a command, or for EXEC any queued command, has one of the flags. all reports whether every queued
// command has one.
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

// REPLICAOF and SLAVEOF.

package redis

import (
	"strings"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

func replicaofCommands() []*command.Row {
	const order = command.Admin | command.NoScript | command.Stale | command.NoAsyncLoading | command.Free
	const host = `args:<host-port:{host port:int} | no-one:{NO ONE}>`
	return []*command.Row{
		{Name: "replicaof", Arity: 3, Flags: order, Group: "server", Since: "5.0.0", Syntax: host, Cost: "O(1)", Sum: "Makes the server a replica, or a master again.", Run: server(cmdREPLICAOF)},
		{Name: "slaveof", Arity: 3, Flags: order, Group: "server", Since: "1.0.0", Syntax: host, Cost: "O(1)", Gone: command.Deprecation{Since: "5.0.0", Instead: "`REPLICAOF`"}, Run: server(cmdREPLICAOF),
			Sum: "Makes the server a replica, or a master again."},
	}
}

// REPLICAOF host port | NO ONE
func cmdREPLICAOF(c *client) error {
	e, by := c.e, addr(c.conn.Remote())
	if e.replicas.hand.waits() {
		return command.ReplyError("ERR REPLICAOF not allowed while failing over.")
	}
	promote := e.follower.promote
	switch {
	case e.cluster.follows.Load():
		promote = e.cluster.takeOver
	case e.cluster.on:
		return command.ReplyError("ERR REPLICAOF not allowed in cluster mode.")
	case e.group.on:
		return errGroupDecides
	}
	if e.scripts.busy.Load() > 0 { // the role changes when nobody is in the store, and nobody knows when that will be
		return e.scripts.busyError()
	}
	// Who is about to follow another one, or nobody, still follows: that is waited for.
	host, port, follows := e.follower.primary()
	changes := c.multi != nil && len(c.multi.after) > 0 // by the same transaction
	if command.EqualFold(c.Args[1], "no") && command.EqualFold(c.Args[2], "one") {
		if follows || changes {
			c.changeRole(promote)
			e.log.Info("MASTER MODE enabled", "by", by)
		}
		c.OK()
		return nil
	}
	n, ok := resp.ParseInt(c.Args[2])
	if !ok || n < 0 || n > 65535 {
		return command.ReplyError("ERR Invalid master port")
	}
	name := string(c.Args[1])
	if follows && !changes && strings.EqualFold(name, host) && int(n) == port && !e.follower.leaves() {
		c.Status("OK Already connected to specified master")
		return nil
	}
	c.changeRole(func() error { return e.follower.replicateFrom(name, int(n), false, nil) })
	e.log.Info("REPLICAOF enabled", "primary", name, "port", n, "by", by)
	c.OK()
	return nil
}

// changeRole runs f outside of the store, which has to be empty for that: at once, or behind the transaction that has keys locked.
func (c *client) changeRole(f func() error) {
	e := c.e
	run := func() {
		if err := f(); err != nil {
			e.log.Error("Cannot change the server's replication role", "error", err)
		}
	}
	if !c.entered {
		run()
	} else if !c.Tx.Outside(run) {
		c.multi.after = append(c.multi.after, run)
	}
}

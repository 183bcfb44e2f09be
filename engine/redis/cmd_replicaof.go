// REPLICAOF and SLAVEOF.

package redis

import (
	"strings"

	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

func replicaofCommands() []*command {
	const order = admin | noscript | stale | noAsyncLoading | free
	const host = `args:<host-port:{host port:int} | no-one:{NO ONE}>`
	return []*command{
		{name: "replicaof", arity: 3, flags: order, group: "server", since: "5.0.0", syntax: host, cost: "O(1)", sum: "Makes the server a replica, or a master again.", run: cmdREPLICAOF},
		{name: "slaveof", arity: 3, flags: order, group: "server", since: "1.0.0", syntax: host, cost: "O(1)", gone: deprecation{"5.0.0", "`REPLICAOF`"}, run: cmdREPLICAOF,
			sum: "Makes the server a replica, or a master again."},
	}
}

// REPLICAOF host port | NO ONE
func cmdREPLICAOF(c *client) error {
	e, by := c.e, addr(c.conn.Remote())
	if e.replicas.hand.waits() {
		return replyError("ERR REPLICAOF not allowed while failing over.")
	}
	promote := e.follower.promote
	switch {
	case e.cluster.follows.Load():
		promote = e.cluster.takeOver
	case e.cluster.on:
		return replyError("ERR REPLICAOF not allowed in cluster mode.")
	case e.group.on:
		return errGroupDecides
	}
	if e.scripts.busy.Load() > 0 { // the role changes when nobody is in the store, and nobody knows when that will be
		return e.scripts.busyError()
	}
	// Who is about to follow another one, or nobody, still follows: that is waited for.
	host, port, follows := e.follower.primary()
	changes := c.multi != nil && len(c.multi.after) > 0 // by the same transaction
	if equalFold(c.args[1], "no") && equalFold(c.args[2], "one") {
		if follows || changes {
			c.changeRole(promote)
			e.log.Info("MASTER MODE enabled", "by", by)
		}
		c.ok()
		return nil
	}
	n, ok := resp.ParseInt(c.args[2])
	if !ok || n < 0 || n > 65535 {
		return replyError("ERR Invalid master port")
	}
	name := string(c.args[1])
	if follows && !changes && strings.EqualFold(name, host) && int(n) == port && !e.follower.leaves() {
		c.status("OK Already connected to specified master")
		return nil
	}
	c.changeRole(func() error { return e.follower.replicateFrom(name, int(n), false, nil) })
	e.log.Info("REPLICAOF enabled", "primary", name, "port", n, "by", by)
	c.ok()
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
	} else if !c.tx.Outside(run) {
		c.multi.after = append(c.multi.after, run)
	}
}

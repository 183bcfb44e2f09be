// REPLICAOF and SLAVEOF.

package replication

import (
	"strings"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

func replicaofCommands() []*command.Row {
	const order = command.Admin | command.NoScript | command.Stale | command.NoAsyncLoading | command.Free
	const host = `args:<host-port:{host port:int} | no-one:{NO ONE}>`
	return []*command.Row{
		{Name: "replicaof", Arity: 3, Flags: order, Group: "server", Since: "5.0.0", Syntax: host, Cost: "O(1)", Sum: "Makes the server a replica, or a master again.", Run: handler(cmdREPLICAOF)},
		{Name: "slaveof", Arity: 3, Flags: order, Group: "server", Since: "1.0.0", Syntax: host, Cost: "O(1)", Gone: command.Deprecation{Since: "5.0.0", Instead: "`REPLICAOF`"}, Run: handler(cmdREPLICAOF),
			Sum: "Makes the server a replica, or a master again."},
	}
}

// REPLICAOF host port | NO ONE
func cmdREPLICAOF(c Request) error {
	mgr, by := c.mgr, command.Addr(c.Conn.Remote())
	if mgr.Primary.Failover.InProgress() {
		return command.ReplyError("ERR REPLICAOF not allowed while failing over.")
	}
	promote := mgr.Replica.Promote
	switch {
	case mgr.takingOver():
		promote = mgr.Cluster.TakeOver
	case mgr.clustered():
		return command.ReplyError("ERR REPLICAOF not allowed in cluster mode.")
	case mgr.Group.On:
		return errGroupElects
	}
	// A role change needs the store exclusively, and a script may hold it indefinitely. A primary whose lease has been
	// withdrawn is being replaced, and aborts it.
	noOne := command.EqualFold(c.Args[1], "no") && command.EqualFold(c.Args[2], "one")
	replaced := !noOne && mgr.Group.Unleased(mgr.alert.Load())
	if err := mgr.host.ScriptBusy(); err != nil && !replaced {
		return err
	}
	// A server that is switching primaries or being promoted still counts as a replica; the role change waits for that.
	host, port, follows := mgr.Replica.PrimaryAddr()
	changes := c.Multi != nil && len(c.Multi.After) > 0 // role changes queued by the same transaction
	if noOne {
		if follows || changes {
			c.changeRole(promote)
			mgr.log.Info("MASTER MODE enabled", "by", by)
		}
		c.OK()
		return nil
	}
	n, ok := resp.ParseInt(c.Args[2])
	if !ok || n < 0 || n > 65535 {
		return command.ReplyError("ERR Invalid master port")
	}
	name := string(c.Args[1])
	if follows && !changes && strings.EqualFold(name, host) && int(n) == port && !mgr.Replica.Switching() {
		c.Status("OK Already connected to specified master")
		return nil
	}
	c.changeRole(func() error {
		if replaced {
			mgr.AbortScripts(0)
		}
		return mgr.Replica.ReplicateFrom(name, int(n), false, nil)
	})
	mgr.log.Info("REPLICAOF enabled", "primary", name, "port", n, "by", by)
	c.OK()
	return nil
}

// changeRole runs f outside the store, which f needs exclusively: immediately, or after the transaction that holds key
// locks.
func (c Request) changeRole(f func() error) {
	mgr := c.mgr
	run := func() {
		if err := f(); err != nil {
			mgr.log.Error("Cannot change the server's replication role", "error", err)
		}
	}
	if !c.Entered {
		run()
	} else if !c.Tx.Outside(run) {
		c.Multi.After = append(c.Multi.After, run)
	}
}

// WAIT and WAITAOF, which wait for acknowledgements, and CLIENT UNBLOCK.

package redis

import "github.com/cachesrv/cachesrv/engine/redis/resp"

func waitCommands() []*command {
	return []*command{
		{name: "wait", arity: 3, flags: blocking, cats: catConnection, run: cmdWAIT, late: lateWAIT, tips: []string{"request_policy:all_shards", "response_policy:agg_min"},
			group: "generic", since: "3.0.0", syntax: "numreplicas:int timeout:int", cost: "O(1)", sum: "Waits until replicas have acknowledged the connection's writes."},
		{name: "waitaof", arity: 4, flags: blocking, cats: catConnection, run: cmdWAITAOF, late: lateWAITAOF, tips: []string{"request_policy:all_shards", "response_policy:agg_min"},
			group: "generic", since: "7.2.0", syntax: "numlocal:int numreplicas:int timeout:int", cost: "O(1)",
			sum: "Waits until the connection's writes are synced to the append-only file, locally or on replicas."},
	}
}

// WAIT numreplicas timeout
func cmdWAIT(c *client) error {
	if _, _, follows := c.e.follower.primary(); follows {
		return errWaitOnReplica
	}
	replicas, err := integer(c.args[1])
	if err != nil {
		return err
	}
	ms, err := c.blockTime(c.args[2])
	if err != nil {
		return err
	}
	need := acks{replicas: replicas}
	if have := c.e.acks(c.lastChange(), false); have.enough(need) || c.denyBlocking {
		c.integer(have.replicas)
		return nil
	}
	c.awaitAcks(need, false, ms)
	return nil
}

func lateWAIT(b *blocked) []byte {
	return resp.AppendInt(b.someText[:0], b.c.e.acks(b.pos, false).replicas)
}

// WAITAOF numlocal numreplicas timeout
func cmdWAITAOF(c *client) error {
	local, ok := resp.ParseInt(c.args[1])
	switch {
	case !ok:
		return errNotInt
	case local < 0 || local > 1:
		return errLocalRange
	}
	replicas, ok := resp.ParseInt(c.args[2])
	if !ok || replicas < 0 {
		return errPositive
	}
	ms, err := c.blockTime(c.args[3])
	if err != nil {
		return err
	}
	if _, _, follows := c.e.follower.primary(); follows {
		return errWaitAOFReplica
	}
	if local > 0 && !c.e.settings.Bool("appendonly") {
		return errNoAppend
	}
	need := acks{local, replicas}
	if have := c.e.acks(c.lastChange(), true); have.enough(need) || c.denyBlocking {
		c.w.Out = have.appendTo(c.w.Out)
		return nil
	}
	c.awaitAcks(need, true, ms)
	return nil
}

func lateWAITAOF(b *blocked) []byte { return b.c.e.acks(b.pos, true).appendTo(b.someText[:0]) }

// unblockRow is CLIENT UNBLOCK's.
func unblockRow() *command {
	return &command{name: "unblock", arity: -3, flags: noscript | loading | stale | free | admin, cats: catConnection, since: "5.0.0",
		syntax: "client-id:int [timeout_error:<TIMEOUT | ERROR>]", cost: "O(1)", sum: "Unblocks a blocked connection.", run: cmdCLIENTUNBLOCK}
}

// CLIENT UNBLOCK client-id [TIMEOUT | ERROR]
func cmdCLIENTUNBLOCK(c *client) error {
	failed := false
	switch {
	case len(c.args) > 4:
		return errSubcommand(c)
	case len(c.args) == 4 && equalFold(c.args[3], "error"):
		failed = true
	case len(c.args) == 4 && !equalFold(c.args[3], "timeout"):
		return errUnblockHow
	}
	id, err := integer(c.args[2])
	if err != nil {
		return err
	}
	conn := c.e.server.Load().Conn(uint64(id))
	if conn == nil {
		c.flag(false)
		return nil
	}
	o, ok := conn.Session().(*client)
	c.flag(ok && o.public.blocked.Load().unblock(failed))
	return nil
}

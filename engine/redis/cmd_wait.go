// WAIT and WAITAOF, which wait for acknowledgements, and CLIENT UNBLOCK.

package redis

import (
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

func waitCommands() []*command.Row {
	return []*command.Row{
		{Name: "wait", Arity: 3, Flags: command.Blocking, Cats: command.CatConnection, Run: server(cmdWAIT), Late: lateWAIT, Tips: []string{"request_policy:all_shards", "response_policy:agg_min"},
			Group: "generic", Since: "3.0.0", Syntax: "numreplicas:int timeout:int", Cost: "O(1)", Sum: "Waits until replicas have acknowledged the connection's writes."},
		{Name: "waitaof", Arity: 4, Flags: command.Blocking, Cats: command.CatConnection, Run: server(cmdWAITAOF), Late: lateWAITAOF, Tips: []string{"request_policy:all_shards", "response_policy:agg_min"},
			Group: "generic", Since: "7.2.0", Syntax: "numlocal:int numreplicas:int timeout:int", Cost: "O(1)",
			Sum: "Waits until the connection's writes are synced to the append-only file, locally or on replicas."},
	}
}

// WAIT numreplicas timeout
func cmdWAIT(c *client) error {
	if _, _, follows := c.e.repl.Replica.PrimaryAddr(); follows {
		return errWaitOnReplica
	}
	replicas, err := command.Integer(c.Args[1])
	if err != nil {
		return err
	}
	ms, err := c.BlockTime(c.Args[2])
	if err != nil {
		return err
	}
	need := acks{replicas: replicas}
	if have := c.e.acks(c.lastChange(), false); have.enough(need) || c.DenyBlocking {
		c.Integer(have.replicas)
		return nil
	}
	c.awaitAcks(need, false, ms)
	return nil
}

func lateWAIT(c *command.Context) []byte {
	b := clientOf(c).waiter()
	return resp.AppendInt(b.someText[:0], b.c.e.acks(b.pos, false).replicas)
}

// WAITAOF numlocal numreplicas timeout
func cmdWAITAOF(c *client) error {
	local, ok := resp.ParseInt(c.Args[1])
	switch {
	case !ok:
		return command.ErrNotInt
	case local < 0 || local > 1:
		return errLocalRange
	}
	replicas, ok := resp.ParseInt(c.Args[2])
	if !ok || replicas < 0 {
		return command.ErrPositive
	}
	ms, err := c.BlockTime(c.Args[3])
	if err != nil {
		return err
	}
	if _, _, follows := c.e.repl.Replica.PrimaryAddr(); follows {
		return errWaitAOFReplica
	}
	if local > 0 && !c.e.settings.Bool("appendonly") {
		return errNoAppend
	}
	need := acks{local, replicas}
	if have := c.e.acks(c.lastChange(), true); have.enough(need) || c.DenyBlocking {
		c.W.Out = have.appendTo(c.W.Out)
		return nil
	}
	c.awaitAcks(need, true, ms)
	return nil
}

func lateWAITAOF(c *command.Context) []byte {
	b := clientOf(c).waiter()
	return b.c.e.acks(b.pos, true).appendTo(b.someText[:0])
}

// unblockRow is CLIENT UNBLOCK's.
func unblockRow() *command.Row {
	return &command.Row{Name: "unblock", Arity: -3, Flags: command.NoScript | command.Loading | command.Stale | command.Free | command.Admin | command.Managed, Cats: command.CatConnection, Since: "5.0.0",
		Syntax: "client-id:int [timeout_error:<TIMEOUT | ERROR>]", Cost: "O(1)", Sum: "Unblocks a blocked connection.", Run: server(cmdCLIENTUNBLOCK)}
}

// CLIENT UNBLOCK client-id [TIMEOUT | ERROR]
func cmdCLIENTUNBLOCK(c *client) error {
	failed := false
	switch {
	case len(c.Args) > 4:
		return command.ErrSubcommand(&c.Context)
	case len(c.Args) == 4 && command.EqualFold(c.Args[3], "error"):
		failed = true
	case len(c.Args) == 4 && !command.EqualFold(c.Args[3], "timeout"):
		return errUnblockHow
	}
	id, err := command.Integer(c.Args[2])
	if err != nil {
		return err
	}
	conn := c.e.server.Load().Conn(uint64(id))
	if conn == nil {
		c.Flag(false)
		return nil
	}
	o, ok := conn.Session().(*client)
	c.Flag(ok && o.public.blocked.Load().unblock(failed))
	return nil
}

var (
	errWaitOnReplica  error = command.ReplyError("ERR WAIT cannot be used with replica instances. Please also note that since Redis 4.0 if a replica is configured to be writable (which is not the default) writes to replicas are just local and are not propagated.")
	errWaitAOFReplica error = command.ReplyError("ERR WAITAOF cannot be used with replica instances. Please also note that writes to replicas are just local and are not propagated.")
)

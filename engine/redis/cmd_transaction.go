// The transaction commands: MULTI, EXEC, DISCARD, WATCH, UNWATCH.

package redis

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

func transactionCommands() []*command.Row {
	const first = command.NoScript | command.Loading | command.Stale | command.Fast | command.AllowBusy
	return []*command.Row{
		{Name: "multi", Arity: 1, Flags: first | command.Free | command.Immediate | command.OpensMulti, Cats: command.CatTransaction, Run: server(cmdMULTI),
			Group: "transactions", Since: "1.2.0", Cost: "O(1)", Sum: "Starts a transaction: commands are queued until EXEC."},
		{Name: "exec", Arity: 1, Flags: command.NoScript | command.Loading | command.Stale | command.Quiet | command.Immediate | command.RunsMulti | command.NoHotKeys, Cats: command.CatTransaction, Run: server(cmdEXEC),
			Group: "transactions", Since: "1.2.0", Cost: "Depends on the queued commands.", Sum: "Atomically runs the queued commands of a transaction."},
		{Name: "discard", Arity: 1, Flags: first | command.Free | command.Immediate, Cats: command.CatTransaction, Run: server(cmdDISCARD),
			Group: "transactions", Since: "2.0.0", Cost: "O(N) in the number of queued commands", Sum: "Discards a transaction."},
		{Name: "watch", Arity: -2, Flags: first | command.Immediate | command.HeaderOnly, Cats: command.CatTransaction, Keys: command.AllKeys(command.RO), Run: server(cmdWATCH),
			Group: "transactions", Since: "2.2.0", Syntax: "key:key+", Cost: "O(1) per key", Sum: "Watches keys: the next transaction aborts if any of them changes."},
		{Name: "unwatch", Arity: 1, Flags: first | command.Free, Cats: command.CatTransaction, Run: server(cmdUNWATCH),
			Group: "transactions", Since: "2.2.0", Cost: "O(1)", Sum: "Unwatches all keys."},
	}
}

// MULTI
func cmdMULTI(c *client) error {
	if c.multi != nil {
		return errNestedMulti
	}
	c.multi = c.e.transactions.Get().(*transaction)
	c.multi.db = c.DB
	c.public.queued.Store(1)
	c.OK()
	return nil
}

// EXEC
func cmdEXEC(c *client) error {
	t := c.multi
	if t == nil {
		return errExecAlone
	}
	if err := c.AwaitTurn(); err != nil {
		return err
	}
	err := t.execute(c)
	for _, f := range t.After {
		c.outside(f)
	}
	if t.saves {
		c.outside(c.e.data.StartScheduledSave)
	}
	if err != errHeld { // else it comes again
		c.discard()
	}
	return err
}

// DISCARD
func cmdDISCARD(c *client) error {
	if c.multi == nil {
		return errDiscardAlone
	}
	c.discard()
	c.OK()
	return nil
}

// WATCH key [key ...]
func cmdWATCH(c *client) error {
	if c.multi != nil {
		return errWatchInMulti
	}
	if c.watch == nil {
		c.watch = &core.Watch{}
		c.e.watching.Add(1)
		c.public.watch.Store(c.watch)
	}
	before, bytes := c.watch.Keys(), c.watch.Bytes()
	for _, k := range c.Keys {
		c.Tx.Watch(c.watch, c.DB, k)
	}
	c.e.watchedKeys.Add(int64(c.watch.Keys() - before))
	c.public.watched.Store(int32(c.watch.Keys()))
	c.hold(c.watch.Bytes() - bytes)
	c.OK()
	return nil
}

// UNWATCH
func cmdUNWATCH(c *client) error {
	c.unwatch()
	c.OK()
	return nil
}

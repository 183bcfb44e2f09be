// The transaction commands: MULTI, EXEC, DISCARD, WATCH, UNWATCH.

package redis

import "github.com/cachesrv/cachesrv/core"

func transactionCommands() []*command {
	const first = noscript | loading | stale | fast | allowBusy
	return []*command{
		{name: "multi", arity: 1, flags: first | free | immediate, cats: catTransaction, run: cmdMULTI,
			group: "transactions", since: "1.2.0", cost: "O(1)", sum: "Starts a transaction: commands are queued until EXEC."},
		{name: "exec", arity: 1, flags: noscript | loading | stale | quiet | immediate, cats: catTransaction, run: cmdEXEC,
			group: "transactions", since: "1.2.0", cost: "Depends on the queued commands.", sum: "Atomically runs the queued commands of a transaction."},
		{name: "discard", arity: 1, flags: first | free | immediate, cats: catTransaction, run: cmdDISCARD,
			group: "transactions", since: "2.0.0", cost: "O(N) in the number of queued commands", sum: "Discards a transaction."},
		{name: "watch", arity: -2, flags: first | immediate, cats: catTransaction, keys: allKeys(ro), run: cmdWATCH,
			group: "transactions", since: "2.2.0", syntax: "key:key+", cost: "O(1) per key", sum: "Watches keys: the next transaction aborts if any of them changes."},
		{name: "unwatch", arity: 1, flags: first | free, cats: catTransaction, run: cmdUNWATCH,
			group: "transactions", since: "2.2.0", cost: "O(1)", sum: "Unwatches all keys."},
	}
}

// MULTI
func cmdMULTI(c *client) error {
	if c.multi != nil {
		return errNestedMulti
	}
	c.multi = c.e.transactions.Get().(*transaction)
	c.multi.db = c.db
	c.public.queued.Store(1)
	c.ok()
	return nil
}

// EXEC
func cmdEXEC(c *client) error {
	t := c.multi
	if t == nil {
		return errExecAlone
	}
	err := t.execute(c)
	for _, f := range t.after {
		c.outside(f)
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
	c.ok()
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
	for _, k := range c.keys {
		c.tx.Watch(c.watch, c.db, k)
	}
	c.e.watchedKeys.Add(int64(c.watch.Keys() - before))
	c.public.watched.Store(int32(c.watch.Keys()))
	c.hold(c.watch.Bytes() - bytes)
	c.ok()
	return nil
}

// UNWATCH
func cmdUNWATCH(c *client) error {
	c.unwatch()
	c.ok()
	return nil
}

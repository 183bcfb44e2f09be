// Data tiering in the dispatcher: cold values are fetched before a command runs, while its connection is suspended.

package redis

import (
	"errors"
	"slices"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/internal/tierwait"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// awaitsTier lets a client be suspended for the disk tier, if there is one.
func (c *client) awaitsTier() {
	if c.e.store.Tiered() {
		c.tier = new(tierwait.Waiter)
	}
}

func usesData(cmd *command.Row) bool { return cmd.Flags&command.Free == 0 || cmd.HasKeys() }

// runTiered runs a handler once the values of its keys are in memory. A command inside a transaction or a script cannot
// be retried: EXEC and EVAL have fetched the keys that they know of, and any other is read synchronously.
func (c *client) runTiered(cmd *command.Row, access core.ValueAccess, run func(*command.Context) error) (err error) {
	cold := access != core.Headers && slices.ContainsFunc(c.Keys, func(k core.Key) bool { return c.Tx.IsCold(c.DB, k) })
	if w := c.tier; w != nil && (c.multi == nil || !c.multi.Running) {
		if c.mustAwaitTier(cmd, cold) {
			return errHeld
		}
		w.Begin(c.Tx)
		defer w.End(c.Tx)
	}
	defer c.Tx.SetAccess(c.Tx.SetAccess(access))
	defer c.recoverCold(cmd, &err)
	if cold && cmd.Flags&command.OwnLocks == 0 {
		for k := range cmd.ValueKeys(c.e.store, c.Args) {
			if err := c.Tx.Prepare(c.DB, k); err != nil {
				return tierError(err)
			}
		}
	}
	return run(&c.Context)
}

// mustAwaitTier prefetches the values of the current command, and reports whether it has to wait for them or for room.
func (c *client) mustAwaitTier(cmd *command.Row, cold bool) bool {
	w := c.tier
	if w.Reading() {
		return true
	}
	grows := cold && cmd.Flags&command.Write != 0 || cmd.Declares != nil && cmd.Flags&command.ReadOnly == 0
	if cold {
		for k := range cmd.ValueKeys(c.e.store, c.Args) {
			w.Need(c.Tx, c.DB, k)
		}
	}
	need := 0
	if t := c.multi; t != nil && cmd == c.e.table.Exec && !t.broken {
		rest, db := t.Words, c.DB
		for _, q := range t.Requests {
			args := rest[:q.Words]
			rest, grows, need = rest[q.Words:], grows || q.Cmd.Flags&command.Write != 0, t.held
			db = c.selected(q.Cmd, args, db)
			for k := range q.Cmd.ValueKeys(c.e.store, args) {
				w.Need(c.Tx, db, k)
			}
		}
	}
	return w.MustRead() || w.MustThrottle(c.Tx, grows, need+wireBytes(c.Args...))
}

// selected returns the database that a client of db is in after a request.
func (c *client) selected(cmd *command.Row, args [][]byte, db int) int {
	if cmd.Flags&command.Selects != 0 {
		if to, err := c.DbIndex(args[1], command.ErrNotInt); err == nil {
			return to
		}
	}
	return db
}

// suspendForTier suspends the connection of a command that has to wait. rest is the input after that command, whose
// cold values are read along with the command's own.
func (c *client) suspendForTier(rest []byte) {
	const maxRequests = 256
	var parser resp.Parser
	lim := resp.Limits{MaxBulk: c.e.shared.MaxBulk.Int()}
	ahead := lookahead{db: c.DB}
	for i := 0; i < maxRequests && c.tier.LooksAhead() && len(rest) > 0 && rest[0] == '*'; i++ {
		args, n, err := parser.Next(rest, c.W.Args, &lim)
		c.W.Args = args[:0]
		if err != nil || n == 0 || !c.prefetchLater(args, &ahead) {
			break
		}
		rest = rest[n:]
	}
	c.tier.Suspend(c.e.store, c.conn.Await())
}

// lookahead is the position in the requests after the current one.
type lookahead struct{ db, commands int }

// prefetchLater prefetches for a later request, and reports whether it is worth looking beyond that.
func (c *client) prefetchLater(args [][]byte, ahead *lookahead) bool {
	if len(args) == 0 {
		return true
	}
	cmd := c.e.table.Find(args[0])
	if cmd != nil && len(cmd.Subs) > 0 && len(args) > 1 {
		cmd = cmd.Sub(args[1])
	}
	if cmd == nil || !cmd.ArityOK(len(args)) || cmd.Flags&(command.Immediate|command.Blocking) != 0 {
		return false
	}
	if ahead.db = c.selected(cmd, args, ahead.db); usesData(cmd) {
		ahead.commands++
	}
	for k := range cmd.ValueKeys(c.e.store, args) {
		if !c.tier.LooksAhead() {
			return false
		}
		c.tier.LookAhead(c.Tx, ahead.db, k, ahead.commands)
	}
	return true
}

// throttle suspends a write for which the tier has yet to make room. Commands that free memory go ahead.
func (c *client) throttle(cmd *command.Row, need int) error {
	switch {
	case cmd.Flags&command.DenyOOM == 0:
	case c.tier == nil:
		if !c.fit(int64(need)) {
			return command.ErrOOM
		}
	default:
		c.tier.Throttle(need)
		return c.awaitStore()
	}
	return nil
}

// unreadableError is the reply to a command that needs a value which cannot be read from disk.
type unreadableError struct{ cause error }

func (e unreadableError) Error() string { return "IOERR " + e.cause.Error() }

func (e unreadableError) Unwrap() error { return e.cause }

func isUnreadable(err error) bool { return errors.As(err, new(unreadableError)) }

func tierError(err error) error {
	if errors.Is(err, core.ErrFull) {
		return command.ErrOOM
	}
	return unreadableError{err}
}

// recoverCold turns the failed read of an undeclared key into the command's error.
func (c *client) recoverCold(cmd *command.Row, err *error) {
	switch r := recover().(type) {
	case nil:
	case *core.ColdError:
		if *err = tierError(r); cmd.Flags&command.OwnLocks != 0 {
			c.Tx.Unlock()
		}
	default:
		panic(r)
	}
}

// DEBUG DEMOTE
func debugDEMOTE(c *client) error {
	if !c.e.store.Tiered() {
		return command.ReplyError("ERR data tiering is not enabled")
	}
	c.Integer(c.Tx.DemoteAll())
	return nil
}

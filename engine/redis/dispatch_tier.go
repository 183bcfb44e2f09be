// Data tiering in the dispatcher: cold values are fetched before a command runs, while its connection is suspended.

package redis

import (
	"errors"
	"iter"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/internal/budget"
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
// be retried: EXEC and EVAL have fetched the keys that they know of, up to a limit, and any other is read synchronously.
func (c *client) runTiered(cmd *command.Row, access core.ValueAccess, run func(*command.Context) error) (err error) {
	cold := c.usesCold(cmd, access)
	nested := c.multi != nil && c.multi.Running
	var demand coldDemand
	if w := c.tier; w != nil && !nested {
		if cold || cmd == c.e.table.Exec {
			demand = c.demandOf(c.neededBy(cmd), cmd.Declares != nil || cmd == c.e.table.Exec)
		}
		if err := c.awaitTier(cmd, demand); err != nil {
			return err
		}
		w.Begin(c.Tx)
		defer w.End(c.Tx)
	}
	defer c.Tx.DropCopies()
	defer c.Tx.SetAccess(c.Tx.SetAccess(access))
	defer c.recoverCold(cmd, &err)
	if cold && cmd.Flags&command.OwnLocks == 0 {
		if nested && c.Tx.Alone() {
			c.Tx.Spill()
		}
		for k := range cmd.ValueKeys(c.e.store, c.Args) {
			if err := c.Tx.Prepare(c.DB, k); err != nil {
				return tierError(err)
			}
		}
	}
	switch {
	case !demand.spills || c.route.Open.Active():
	case cmd == c.e.table.Exec:
		c.multi.roams = true
	default:
		if held := c.alone(func() { err = run(&c.Context) }); held != nil {
			return held
		}
		return err
	}
	return run(&c.Context)
}

// usesCold reports whether the current command, or an observer of its keys, may need a value that is on disk.
func (c *client) usesCold(cmd *command.Row, access core.ValueAccess) bool {
	for _, k := range c.Keys {
		if access != core.Headers && c.Tx.IsCold(c.DB, k) || access == core.Headers && removesKeys(cmd) && c.Tx.RemovalReads(c.DB, k) {
			return true
		}
	}
	return false
}

// removesKeys reports whether a command does nothing but remove the keys that it names.
func removesKeys(cmd *command.Row) bool {
	return len(cmd.Keys) == 1 && cmd.Keys[0].Access == command.RM|command.Deletes
}

// neededValue is a key whose value a request is going to use.
type neededValue struct {
	db       int
	key      core.Key
	promoted bool // or may be, by a script
}

// neededBy yields the values of the current command, or of the transaction that it executes.
func (c *client) neededBy(cmd *command.Row) iter.Seq[neededValue] {
	if t := c.multi; t != nil && cmd == c.e.table.Exec && !t.broken {
		return c.neededByAll(t)
	}
	return func(yield func(neededValue) bool) { c.yieldNeeded(cmd, c.Args, c.DB, yield) }
}

func (c *client) neededByAll(t *transaction) iter.Seq[neededValue] {
	return func(yield func(neededValue) bool) {
		rest, db := t.Words, c.DB
		for _, q := range t.Requests {
			args := rest[:q.Words]
			rest, db = rest[q.Words:], c.selected(q.Cmd, args, db)
			if !c.yieldNeeded(q.Cmd, args, db, yield) {
				return
			}
		}
	}
}

func (c *client) yieldNeeded(cmd *command.Row, args [][]byte, db int, yield func(neededValue) bool) bool {
	access := cmd.ValueAccess(args)
	if access == core.Headers && removesKeys(cmd) {
		for walk := cmd.WalkKeys(args); walk.Next(); {
			if k := c.e.store.Key(args[walk.Arg]); c.Tx.RemovalReads(db, k) && !yield(neededValue{db: db, key: k}) {
				return false
			}
		}
	}
	for k := range cmd.ValueKeys(c.e.store, args) {
		if !yield(neededValue{db, k, access == core.Resident}) {
			return false
		}
	}
	return true
}

// coldDemand is what a request needs of the tier.
type coldDemand struct {
	keys     int   // how many of its needed values, cold or not, are prefetched
	buffers  int64 // the memory of their reads
	promoted int64 // the memory of all values that move back

	// spills is set if a transaction or a script promotes too much for the memory limit. It then gets the store to itself,
	// which lets it move values to disk between its commands.
	spills bool
}

// demandOf measures the needed values. A single command uses all of them at once. A batch, which is a transaction or a
// script, uses them in turn, if at all, and prefetches only as many as half of the working memory holds.
func (c *client) demandOf(needed iter.Seq[neededValue], batch bool) (d coldDemand) {
	limit := c.e.shared.Working.Size() / 2
	for v := range needed {
		size := c.Tx.ColdSize(v.db, v.key)
		if !batch || d.buffers < limit {
			d.keys, d.buffers = d.keys+1, d.buffers+size.Buffer
		}
		if v.promoted && size.Item > 0 {
			d.spills = batch && d.promoted > limit
			d.promoted += size.Item
		}
	}
	return d
}

// replaySpills is coldDemand.spills for a transaction of a primary or of the AOF.
func (c *client) replaySpills(t *transaction) bool {
	return c.e.store.Tiered() && c.demandOf(c.neededByAll(t), true).spills
}

// awaitTier prefetches the values of the current command. It returns errHeld if the command has to wait for them or for
// room, and the error of Reserve if it has to wait for working memory.
func (c *client) awaitTier(cmd *command.Row, d coldDemand) error {
	w := c.tier
	if w.Reading() {
		return errHeld
	}
	if d.buffers > budget.Free {
		if err := c.Reserve(d.buffers); err != nil {
			return err
		}
		w.Large()
	}
	if d.buffers > 0 {
		left := d.keys
		for v := range c.neededBy(cmd) {
			w.Need(c.Tx, v.db, v.key)
			if left--; left == 0 {
				break
			}
		}
	}
	grows, need := d.buffers > 0 && cmd.Flags&command.Write != 0 || cmd.Declares != nil && cmd.Flags&command.ReadOnly == 0, 0
	if t := c.multi; t != nil && cmd == c.e.table.Exec && !t.broken {
		grows, need = c.writes(cmd), t.held
	}
	if w.MustRead() || w.MustThrottle(c.Tx, grows, need+wireBytes(c.Args...)) {
		return errHeld
	}
	return nil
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
	c.tier.Suspend(c.e.store, c.Working.Reserved.Resuming(c.conn.Await()))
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

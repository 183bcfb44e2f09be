// Room: what a write adds to the store is made room for before it is added, so that the memory limit holds; see overdraft for the exception.

package redis

import (
	"errors"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// makeRoom evicts what a write that is about to be run needs. Nothing may be locked.
func (c *client) makeRoom(cmd *command.Row) error {
	if !c.Limited() {
		return nil
	}
	if c.e.shared.Quotas.On() {
		if !c.FitsQuota(cmd) {
			if err := c.admitQuotas(cmd); err != nil {
				return err
			}
		}
		if c.e.store.MaxMemory() == 0 {
			return nil
		}
	}
	need := c.estimate(cmd)
	err := c.Tx.TryMakeRoom(need)
	if err != nil && errors.Is(err, core.ErrCongested) {
		return c.throttle(cmd, need)
	}
	fits := c.admits(int64(need), err == nil)
	if c.track != nil && !c.muted() {
		c.track.deliver() // what was evicted for the command comes before its reply
	}
	if !fits && cmd.Flags&command.DenyOOM != 0 {
		return command.ErrOOM
	}
	return nil
}

// overdraft is the most that a write may add for which no room could be made. Redis admits any write that begins below
// the limit, and evicts afterwards; without a bound one request could take all memory, or empty the cache.
const overdraft = 1 << 20

// fit evicts for a write of n bytes and reports whether it may run. Nothing may be locked.
func (c *client) fit(n int64) bool { return c.admits(n, c.Tx.MakeRoom(int(n)) == nil) }

// admits is fit after the eviction.
func (c *client) admits(n int64, fits bool) bool {
	c.overdrawn = !fits && n <= overdraft && c.e.store.Evicts() && c.Tx.Fits(0)
	return fits || c.overdrawn
}

// repay evicts after a write that was admitted without room. The client's invalidations follow the write's reply.
func (c *client) repay() {
	c.overdrawn = false
	if !c.entered {
		return
	}
	c.Tx.Trim()
	if c.track != nil && !c.muted() {
		c.track.deliver()
	}
}

// estimate is about what a write adds to the store: its own bytes and an item's overhead, less what it overwrites if it
// is large and that may matter.
func (c *client) estimate(cmd *command.Row) int {
	const overhead = 32
	n := overhead
	if cmd.Grows != nil {
		n += int(c.writing(cmd).Growth())
	}
	for _, a := range c.Args {
		n += len(a)
	}
	if n >= command.LargeOverwrite && (cmd.Flags&command.DenyOOM != 0 || cmd.Declares != nil) && (c.multi != nil || !c.Tx.Fits(int64(n))) {
		freed := int(c.writing(cmd).Freed())
		if freed >= n/2 {
			c.conn.ExemptInput()
		}
		n = max(n-freed, overhead)
	}
	return n
}

// writing describes the current request before its handler runs.
func (c *client) writing(cmd *command.Row) command.Writing {
	return command.Writing{Context: &c.Context, Cmd: cmd, Locked: c.DenyBlocking}
}

// errRoom is for the dispatcher alone: a command needs c.short bytes that are not there.
var errRoom error = command.ReplyError("OOM this command needs more memory")

// mostTries is how often a command that needs more room is begun anew: what it works with may have grown in between.
const mostTries = 3

// NeedRoom implements command.Host. Inside of transactions and scripts
// nothing can be evicted: they are refused only where nothing ever is, else the next write makes up for it.
func (c *client) NeedRoom(n int64) error {
	if c.script != nil || c.multi != nil && c.multi.Running {
		if c.e.store.Evicts() || c.e.store.Demotes() {
			return nil
		}
		return command.ErrOOM
	}
	if c.overdrawn && n <= overdraft || c.tier.HasRoom(n) {
		return nil
	}
	c.short = n
	return errRoom
}

// withRoom makes the room that a command has asked for, and runs it again. It returns errRoom if there is none.
func (c *client) withRoom(cmd *command.Row) (err error) {
	mark, before := len(c.W.Out), c.st.lookups()
	defer c.st.restore(before)
	for range mostTries {
		if c.evictInQuotas(cmd); !c.fit(c.short) {
			break
		}
		c.tier.MadeRoom(max(c.short, 1))
		if err = c.execute(cmd); err != errRoom {
			return err
		}
		c.W.Out = c.W.Out[:mark]
	}
	return errRoom
}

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

// estimate is about what a write adds to the store: its own bytes and an item's overhead.
func (c *client) estimate(cmd *command.Row) int {
	n := 32
	if cmd.Grows != nil {
		n += c.growth(c.Args[max(cmd.Single, 1)], cmd.Grows(c.Args))
	}
	for _, a := range c.Args {
		n += len(a)
	}
	return n
}

// growth is how much longer the string at a key gets if it is to have n bytes. It looks the key up only where it matters, so that one
// bit set in a long bitmap does not evict as much as the bitmap.
func (c *client) growth(name []byte, n int) int {
	if n < 1024 {
		return n
	}
	k := c.e.store.Key(name)
	if !c.Tx.TryLock1(k) {
		return n
	}
	if it := c.Tx.Peek(c.DB, k); it.Ok() {
		n = max(n-it.ValueLen(), 0)
	}
	c.Tx.Unlock()
	return n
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
	if c.overdrawn && n <= overdraft {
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
		if !c.fit(c.short) {
			break
		}
		if err = c.execute(cmd); err != errRoom {
			return err
		}
		c.W.Out = c.W.Out[:mark]
	}
	return errRoom
}

// The working memory of a request: reserving it, waiting for it, and giving it back. See package budget.

package redis

import "github.com/cachesrv/cachesrv/engine/redis/internal/command"

// ReserveWorking implements command.Host.
func (c *client) ReserveWorking(total int64) error {
	if c.conn == nil || c.DenyBlocking || c.Tx.Replays() {
		return nil
	}
	if c.Working.Reserved == nil {
		c.Working.Reserved = c.e.shared.Working.New()
	}
	if c.W.Yield(); !c.Working.Reserved.Grow(total) {
		return command.ErrNoWorkingMemory
	}
	return nil
}

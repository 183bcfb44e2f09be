// Values that cannot be read from the disk tier: deleting them while snapshots fail, and stopping without them.

package redis

import (
	"context"
	"errors"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// repairsTier reports whether a command may run although snapshots fail. Unreadable values make them fail, and deleting
// their keys is the remedy.
func (c *client) repairsTier(cmd *command.Row) bool {
	return removesKeys(cmd) && c.e.store.TierHealth().Unreadable > 0
}

// saveReadable saves the final snapshot. The tier does not outlive the process, so its unreadable values are lost either
// way: the snapshot omits those that the policy may evict, and with force all of them.
func (e *Engine) saveReadable(ctx context.Context, force bool) error {
	if !force && !e.store.Evicts() {
		return e.data.Save(ctx)
	}
	if e.store.TierHealth().Unreadable == 0 {
		if err := e.data.Save(ctx); !errors.As(err, new(*core.ColdError)) {
			return err
		}
	}
	omission, before := core.OmitEvictable, e.store.TierStats().Lost
	if force {
		omission = core.OmitAll
	}
	e.store.OmitUnreadable(omission)
	defer e.store.OmitUnreadable(core.OmitEvicted)
	err := e.data.Save(ctx)
	if err == nil {
		e.log.Warn("The final snapshot omits keys whose values cannot be read from the disk tier", "keys", e.store.TierStats().Lost-before)
	}
	return err
}

// The causes that commands report to the store's observers.

package redis

import "github.com/cachesrv/cachesrv/core"

// asMigration reports a client's changes as a migration until restore is called. A replayed command keeps the cause of
// its stream.
func (c *client) asMigration() (restore func()) {
	tx, cause := c.tx, c.tx.Cause
	if cause == core.CauseWrite {
		tx.Cause = core.CauseMigration
	}
	return func() { tx.Cause = cause }
}

// The causes that commands report to the store's observers.

package command

import "github.com/cachesrv/cachesrv/core"

// AsMigration reports a client's changes as a migration until restore is called. A replayed command keeps the cause of
// its stream.
func (c *Context) AsMigration() (restore func()) {
	tx, cause := c.Tx, c.Tx.Cause
	if cause == core.CauseWrite {
		tx.Cause = core.CauseMigration
	}
	return func() { tx.Cause = cause }
}

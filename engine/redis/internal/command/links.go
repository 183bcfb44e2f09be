// Locking the keys that a value refers to.

package command

import (
	"slices"

	"github.com/cachesrv/cachesrv/core"
)

// LockLinked locks keys, which include those of the request, and the keys that their values link to. It may release
// all locks for a moment, so call it before anything is changed, look items up again afterwards, and return its error.
// The row needs the flag Linked, which has a transaction take these locks before its first command.
func (c *Context) LockLinked(keys []core.Key, writes bool) error {
	for all := keys; ; {
		kept, err := c.Host.Reach(all, writes)
		if err != nil || kept && len(all) > len(keys) {
			return err
		}
		all = slices.Clip(keys)
		for _, k := range keys {
			if it := c.Tx.Peek(c.DB, k); it.Ok() && c.Server.Types.Of(it.Type()).Links != nil { // such values are never cold
				all = c.Server.Types.Of(it.Type()).Links(c, k, it, all)
			}
		}
		if len(all) == len(keys) {
			return nil
		}
	}
}

// Keys that a background job is about to delete. MIGRATE would take them out of its reach.

package migrate

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// dropInvalidated deletes those of the command's keys, as the job would.
func (c client) dropInvalidated() {
	for _, k := range c.Keys {
		if !c.invalidated(k) || !c.Tx.Delete(c.DB, k) {
			continue
		}
		c.Changed(1)
		c.Event(command.ClassGeneric, "del", k)
		if c.Tell(); c.Tx.Journalling() {
			c.Tell([]byte("DEL"), k.Name)
		}
	}
}

func (c client) invalidated(k core.Key) bool {
	for aux := range c.Server.Table.EachAux {
		if aux.Deletes != nil && aux.Deletes(c.Server, c.DB, k.Name) {
			return true
		}
	}
	return false
}

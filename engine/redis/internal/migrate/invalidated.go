// Keys that a background job is about to delete. MIGRATE would take them out of its reach.

package migrate

import (
	"fmt"
	"slices"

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

// deleteInvalidated deletes on the target the keys of a job that has begun during their transfer, because the target's own
// job may be over. It enters a failure in their refusals.
func (c client) deleteInvalidated(m *migration, there []int, refusals []string) error {
	const batch = 256 // keys; bounds the replies that wait unread
	var stale []int   // by their place in there
	for n, i := range there {
		if refusals[n] == "" && c.invalidated(c.Keys[i]) {
			stale = append(stale, n)
		}
	}
	for some := range slices.Chunk(stale, batch) {
		for _, n := range some {
			m.begin([]byte("ASKING"))
			m.begin([]byte("DEL"), c.Keys[there[n]].Name)
		}
		replies, err := m.refusals(2 * len(some))
		if err != nil {
			return err
		}
		for k, n := range some {
			if refusal := replies[2*k+1]; refusal != "" {
				refusals[n] = fmt.Sprintf("%s (key %.200q was copied although it is being invalidated)", refusal, c.Keys[there[n]].Name)
			}
		}
	}
	return nil
}

func (c client) invalidated(k core.Key) bool {
	for aux := range c.Server.Table.EachAux {
		if aux.Deletes != nil && aux.Deletes(c.Server, c.DB, k.Name) {
			return true
		}
	}
	return false
}

//go:build linux

// Moving primaries off drained hosts. Replicas stay.

package controller

import (
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// evacuate starts the next move of an available cache, and reports whether there is one. It also corrects the outcome of
// an election that had no other choice.
func (ctl *controller) evacuate(c *records.Cache) bool {
	if c.Migration != nil {
		return false
	}
	for _, sh := range c.Shards {
		from := sh.Node(sh.Primary)
		if !ctl.s.HostDrained(from.Host) || !ctl.members[from.ID].up() {
			continue
		}
		if to := ctl.readyTarget(sh); to != nil {
			ctl.changeUnchanged(c, func(s *state.State, c *records.Cache) error {
				c.Switchover, c.Status = &records.Switchover{Shard: sh.ID, Node: to.ID}, records.StatusModifying
				s.Event(c, "%s is promoting %s, because %s is%s, which is drained", c.Title(), to.ID, from.ID, onHost(s, from.Host))
				return nil
			})
			return true
		}
	}
	return false
}

//go:build linux

// In its maintenance window, a cache is upgraded to the installed binary.

package controller

import (
	"time"

	"github.com/cachesrv/cachesrv/service/internal/records"
)

// outdated reports whether a server runs another binary than the installed one.
func (ctl *controller) outdated(m *member) bool {
	return m.process != nil && m.machine.Outdated(m.process)
}

// upgrade takes the next step of a rolling upgrade: the replicas restart, one of them is promoted in a switchover, and
// the former primary restarts last. No write is lost. A shard without a replica is briefly unavailable.
func (ctl *controller) upgrade(c *records.Cache) {
	if c.Status != records.StatusAvailable || !records.DuringWeekly(c.MaintenanceWindow, time.Now().UTC()) {
		return
	}
	for _, sh := range c.Shards {
		primary := ctl.members[sh.Primary]
		var candidate *records.Node
		for _, n := range sh.Nodes {
			if n.ID == sh.Primary {
				continue
			}
			if ctl.outdated(ctl.members[n.ID]) {
				ctl.restartForUpgrade(c, n.ID)
				return
			}
			if m := ctl.members[n.ID]; m.up() && m.info.InSync {
				candidate = n
			}
		}
		switch {
		case !ctl.outdated(primary):
		case candidate != nil:
			ctl.s.Event(c, "%s is upgrading to the installed version: promoting %s", c.Title(), candidate.ID)
			ctl.change(func(c *records.Cache) {
				c.Switchover, c.Status = &records.Switchover{Shard: sh.ID, Node: candidate.ID}, records.StatusModifying
			})
			return
		case len(sh.Nodes) > 1: // the replicas are down, and may return before the window ends
		case c.Kind().Persistent: // otherwise a restart would lose the data
			ctl.restartForUpgrade(c, sh.Primary)
			return
		}
	}
}

func (ctl *controller) restartForUpgrade(c *records.Cache, id string) {
	ctl.s.NodeEvent(c, id, "Cache node %s is restarting with the installed version", id)
	ctl.change(func(c *records.Cache) { c.Reboot, c.Status = append(c.Reboot, id), records.StatusModifying })
}

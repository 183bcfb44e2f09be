//go:build linux

// Service updates: a cache is upgraded to the installed binary in its maintenance window, or when the operator applies
// the update.

package controller

import (
	"reflect"
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// outdatedNodes returns the nodes for whose servers the installed binary is an update.
func (ctl *controller) outdatedNodes(c *records.Cache) (ids []string) {
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			if m := ctl.members[n.ID]; m.process != nil && m.machine.Outdated(m.process) {
				ids = append(ids, n.ID)
			}
		}
	}
	return ids
}

// trackUpdate records the progress of the cache's update, and reports whether the next step is due. The status is
// decided in a transaction, because the API may apply or stop the update at any time.
func (ctl *controller) trackUpdate(c *records.Cache, outdated []string) (due bool) {
	update := ctl.s.UpdateFor(c, outdated)
	if update == nil {
		return false
	}
	if action := update.ActionOf(c); action != nil && reflect.DeepEqual(*action, action.Next(c, outdated, time.Now().UTC())) {
		return action.Status == records.UpdateInProgress
	}
	if update.Name == "" {
		update.Version = ctl.s.InstalledVersion()
	}
	committed := ctl.update(func(s *state.State, _ *records.Cache) error {
		status, err := s.AdvanceUpdate(c, outdated, update.Version)
		due = status == records.UpdateInProgress
		return err
	})
	return committed && due
}

// upgrade takes the next step of a rolling upgrade: the replicas restart, one of them is promoted in a switchover, and
// the former primary restarts last. No write is lost. A shard without a replica is briefly unavailable.
func (ctl *controller) upgrade(c *records.Cache, outdated []string) {
	if !ctl.upgradedAreReady(c, outdated) {
		return
	}
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			if n.ID != sh.Primary && slices.Contains(outdated, n.ID) {
				ctl.restartForUpgrade(c, n.ID)
				return
			}
		}
		switch candidate := ctl.readyTarget(sh); {
		case !slices.Contains(outdated, sh.Primary):
		case candidate != nil:
			ctl.s.Event(c, "%s is upgrading to the installed version: promoting %s", c.Title(), candidate.ID)
			ctl.change(func(c *records.Cache) {
				c.Switchover, c.Status = &records.Switchover{Shard: sh.ID, Node: candidate.ID}, records.StatusModifying
			})
			return
		case len(sh.Nodes) > 1: // the replicas are down or drained, and may return
		case c.Kind().Persistent: // otherwise a restart would lose the data
			ctl.restartForUpgrade(c, sh.Primary)
			return
		}
	}
}

// upgradedAreReady reports whether the nodes that have restarted serve all requests again, as after rebuilding their
// indexes.
func (ctl *controller) upgradedAreReady(c *records.Cache, outdated []string) bool {
	return !slices.ContainsFunc(c.Processes(), func(n *records.Node) bool {
		return ctl.members[n.ID].info.Health.NotReady && !slices.Contains(outdated, n.ID)
	})
}

func (ctl *controller) restartForUpgrade(c *records.Cache, id string) {
	ctl.s.NodeEvent(c, id, "Cache node %s is restarting with the installed version", id)
	ctl.change(func(c *records.Cache) { c.Reboot, c.Status = append(c.Reboot, id), records.StatusModifying })
}

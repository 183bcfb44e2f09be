//go:build linux

// Removing nodes and deleting caches.

package controller

import (
	"errors"
	"os"

	"github.com/cachesrv/cachesrv/service/internal/backups"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// removeDeparted removes the servers of nodes that are no longer in the record.
func (ctl *controller) removeDeparted(c *records.Cache) {
	for id, m := range ctl.members {
		if c.Process(id) != nil {
			continue
		}
		if ctl.s.HostLost(m.host) { // observe covers only the nodes in the record
			m.hostLost = true
			m.detach()
		}
		if (m.hostLost || !ctl.s.HostLate(m.host)) && ctl.quarantine(m) && ctl.remove(m) {
			delete(ctl.members, id)
		}
	}
}

// quarantine moves the files that must be kept to lost/, and reports whether the node may be removed. On a lost host, or
// after a crash of the service, they are quarantined as those of an orphan.
func (ctl *controller) quarantine(m *member) bool {
	if !m.keepData || m.hostLost {
		return true
	}
	if err := m.machine.Quarantine(m.id); err != nil {
		ctl.failed("cannot move the node's directory to lost/", m.id, err)
		return false
	}
	m.keepData = false
	return true
}

// remove kills a server and deletes its data. It reports whether that is complete.
func (ctl *controller) remove(m *member) bool {
	if m.dir != ctl.s.NodeDir(m.id) { // files that have not been delivered to its host
		if err := os.RemoveAll(m.dir); err != nil {
			ctl.failed("cannot remove the node's staged files", m.id, err)
			return false
		}
	}
	if m.hostLost { // completed when the host returns
		m.needsWipe = true
		return true
	}
	if m.process != nil {
		m.process.Kill()
	}
	m.detach()
	if m.process != nil {
		return false
	}
	if err := m.machine.Remove(m.id); err != nil { // this also stops a server that has not been discovered yet
		if !errors.Is(err, machine.ErrUnreachable) {
			ctl.failed("cannot remove the node's directory", m.id, err)
		}
		return false
	}
	m.settings, m.users = "", ""
	ctl.s.Observed.SetDown(m.id, false)
	return true
}

// deleteCache removes the nodes, endpoints and record of the cache. It reports whether that is complete.
func (ctl *controller) deleteCache(c *records.Cache) bool {
	if c.Kind().Elastic && backups.Saving(ctl.s, c) { // its nodes are needed until then
		ctl.converge(c)
		return false
	}
	if c.FinalSnapshot != "" && !ctl.takeFinalSnapshot(c) {
		return false
	}
	ctl.removeDeparted(c)
	ctl.observe(c)
	if !ctl.cancelJob() {
		return false
	}
	for _, m := range ctl.members {
		if m.id != c.Retained && !ctl.remove(m) {
			return false
		}
	}
	if err := errors.Join(os.RemoveAll(c.StagedData), os.RemoveAll(backups.StagingDir(ctl.s, c))); err != nil {
		ctl.failed("cannot remove staged data", "", err)
		return false
	}
	ctl.closeEndpoints(c)
	return ctl.update(func(s *state.State, _ *records.Cache) error {
		s.Event(c, "%s deleted", c.Title())
		return s.RemoveCache(c)
	})
}

// takeFinalSnapshot creates the final snapshot in the background, and keeps reconciling the nodes meanwhile, because
// they may crash. It reports whether the snapshot is complete. If it fails, the cache is not deleted.
func (ctl *controller) takeFinalSnapshot(c *records.Cache) bool {
	r := ctl.s.Snapshots().Rows[c.FinalSnapshot]
	if r == nil || r.Status == records.StatusAvailable {
		return true
	}
	if ctl.finalSave == nil {
		ended := make(chan error, 1)
		ctl.finalSave = ended
		ctl.s.Start("snapshot "+r.Name, func() {
			err := errInterrupted
			defer func() {
				ended <- err
				ctl.trigger()
			}()
			err = backups.Save(ctl.s, r)
		})
	}
	select {
	case err := <-ctl.finalSave:
		if ctl.finalSave = nil; err != nil && ctl.s.Ctx.Err() == nil {
			ctl.cancelDeletion(c, err)
		}
	default:
		ctl.converge(c)
	}
	return false
}

// cancelDeletion cancels the deletion of a cache whose final snapshot has failed.
func (ctl *controller) cancelDeletion(c *records.Cache, why error) {
	ctl.log.Error("the final snapshot failed: the cache is not deleted", "error", why)
	ctl.s.Event(c, "%s was not deleted, because its final snapshot %s failed: %v", c.Title(), records.SnapshotAPIName(c.FinalSnapshot), why)
	withoutRetained := func(s *state.State, _ *records.Cache) bool {
		retained := s.Clusters().Rows[c.Retained]
		return retained == nil || s.RemoveCache(retained) == nil
	}
	ctl.changeIf(withoutRetained, func(c *records.Cache) { c.Status, c.FinalSnapshot, c.Retained = records.StatusAvailable, "", "" })
}

// closeEndpoints closes the endpoints of a cache that has no servers any more.
func (ctl *controller) closeEndpoints(c *records.Cache) {
	var all []string
	for _, address := range c.Addresses() {
		all = append(all, c.Listeners(address)...)
	}
	freed := map[machine.Machine]bool{}
	for _, m := range ctl.members {
		if !freed[m.machine] {
			freed[m.machine] = true
			m.machine.CloseEndpoints(all)
		}
	}
}

//go:build linux

// The end of nodes, and of whole caches.

package service

import (
	"errors"
	"os"
)

// forget ends the servers of nodes that the record has no more.
func (k *keeper) forget(c *cache) {
	for id, m := range k.members {
		if _, n := c.find(id); n != nil {
			continue
		}
		if k.s.silent(m.host) { // look has not noticed: it sees only the nodes on record
			m.away = true
			m.gone()
		}
		if (m.away || !k.s.late(m.host)) && k.remove(m) {
			delete(k.members, id)
		}
	}
}

// remove ends a server for good, with its data.
func (k *keeper) remove(m *member) bool {
	if m.dir != k.s.nodeDir(m.id) { // what has not reached its host
		if err := os.RemoveAll(m.dir); err != nil {
			m.log.Error("cannot remove the node's staged files", "error", err)
			return false
		}
	}
	if m.away { // it is done when the host is back
		m.first = true
		return true
	}
	if m.process != nil {
		m.process.Kill()
	}
	m.gone()
	if m.process != nil {
		return false
	}
	if err := m.on.drop(m.id); err != nil { // it ends a server too that nobody here has heard of yet
		if !errors.Is(err, errNoAnswer) {
			m.log.Error("cannot remove the node's directory", "error", err)
		}
		return false
	}
	m.settings, m.users = "", ""
	k.s.mu.Lock()
	defer k.s.mu.Unlock()
	delete(k.s.down, m.id)
	return true
}

// dissolve ends everything that belongs to the cache. false: something is left.
func (k *keeper) dissolve(c *cache) bool {
	if c.FinalSnapshot != "" && !k.lastSave(c) {
		return false
	}
	k.forget(c)
	k.look(c)
	if !k.abandon() {
		return false
	}
	for _, m := range k.members {
		if m.id != c.Retained && !k.remove(m) {
			return false
		}
	}
	if err := errors.Join(os.RemoveAll(c.Data), os.RemoveAll(k.s.prepared(c))); err != nil {
		k.log.Error("cannot remove staged data", "error", err)
		return false
	}
	k.free(c)
	k.s.mu.Lock()
	defer k.s.mu.Unlock()
	if err := k.s.drop(c); err != nil {
		k.log.Error("cannot remove the cache's record", "error", err)
		return false
	}
	k.s.tell(c, "%s deleted", c.title())
	return true
}

// lastSave makes the final snapshot in the background, and keeps the servers running meanwhile: they may have crashed
// since the request. true: it is done. If it fails, the cache is not deleted.
func (k *keeper) lastSave(c *cache) bool {
	k.s.mu.Lock()
	r := k.s.snapshots.rows[c.FinalSnapshot]
	k.s.mu.Unlock()
	if r == nil || r.Status == statusAvailable {
		return true
	}
	if k.finalSave == nil {
		ended := make(chan error, 1)
		k.finalSave = ended
		k.s.start("snapshot "+r.Name, func() {
			err := errInterrupted
			defer func() {
				ended <- err
				k.stir()
			}()
			err = k.s.save(r)
		})
	}
	select {
	case err := <-k.finalSave:
		if k.finalSave = nil; err != nil && k.s.ctx.Err() == nil {
			k.keepAfterAll(c, err)
		}
	default:
		k.pass(c)
	}
	return false
}

// keepAfterAll cancels the deletion of a cache whose final snapshot has failed.
func (k *keeper) keepAfterAll(c *cache, why error) {
	k.log.Error("the final snapshot failed: the cache is not deleted", "error", why)
	k.s.tell(c, "%s was not deleted, because its final snapshot %s failed: %v", c.title(), c.FinalSnapshot, why)
	withoutRetained := func() bool {
		retained := k.s.clusters.rows[c.Retained]
		return retained == nil || k.s.drop(retained) == nil
	}
	k.changeIf(withoutRetained, func(c *cache) { c.Status, c.FinalSnapshot, c.Retained = statusAvailable, "", "" })
}

// free closes the endpoints of a cache that has no servers any more.
func (k *keeper) free(c *cache) {
	var all []string
	for _, address := range c.addresses() {
		all = append(all, c.at(address))
	}
	freed := map[machine]bool{}
	for _, m := range k.members {
		if !freed[m.on] {
			freed[m.on] = true
			m.on.free(all)
		}
	}
}

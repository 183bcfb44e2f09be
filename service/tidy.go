//go:build linux

// What is left on hosts of nodes that are gone, and of hosts that are.

package service

import "time"

const tidyPeriod = 2 * time.Second

// tidy ends, on all hosts, what belongs to no node there any more.
func (s *Service) tidy() {
	t := time.NewTicker(tidyPeriod)
	defer t.Stop()
	before := map[string]bool{} // a node may just be coming or going
	for {
		select {
		case <-t.C:
		case <-s.ctx.Done():
			return
		}
		s.forgetHosts()
		astray := map[string]bool{}
		s.mu.Lock()
		var hosts []string
		for id := range s.hosts.rows {
			hosts = append(hosts, id)
		}
		s.mu.Unlock()
		for _, id := range hosts {
			if s.silent(id) {
				continue
			}
			list, err := s.machineOf(id).nodes()
			if err != nil {
				s.log.Debug("cannot list the nodes of a host", "host", id, "error", err)
				continue
			}
			for _, node := range list {
				if !s.hasNode(id, node) && !s.adopt(id, node) {
					if key := id + " " + node; !before[key] {
						astray[key] = true
					} else if err := s.machineOf(id).lose(node); err != nil { // also one that was replaced: it may have writes that no other has
						s.log.Error("cannot remove the leftover files of a node", "node", node, "host", id, "error", err)
					}
				}
			}
		}
		before = astray
	}
}

// hasNode tells whether a node is on record for a host.
func (s *Service) hasNode(host, node string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.caches() {
		if _, n := c.find(node); n != nil {
			return n.Host == host
		}
	}
	return false
}

// forgetHosts lets go of hosts that have been away for long and have no nodes any more, so that others may vote in their places. One that comes back joins again by itself.
func (s *Service) forgetHosts() {
	s.mu.Lock()
	defer s.mu.Unlock()
	used := s.used()
	for id, h := range s.hosts.rows {
		if used[id] != 0 || s.reign.silence(id) < hostLease+s.options.ReplaceAfter {
			continue
		}
		err := s.hosts.remove(id)
		if err == nil {
			err = s.reign.h.member.Forget(id)
		}
		s.log.Warn("removing a host that has been unreachable for a long time; it can rejoin", "address", h.Address, "error", err)
	}
}

//go:build linux

// Cleaning up orphaned nodes and lost hosts.

package controller

import (
	"errors"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

const orphanScanPeriod = 2 * time.Second

// collectOrphans periodically quarantines the node directories that are not assigned to their host.
func collectOrphans(s *state.State) {
	t := time.NewTicker(orphanScanPeriod)
	defer t.Stop()
	before := map[string]bool{} // a node must be orphaned in two scans: it may be in transition
	for {
		select {
		case <-t.C:
		case <-s.Ctx.Done():
			return
		}
		forgetHosts(s)
		astray := map[string]bool{}
		var hosts []string
		for id := range s.Hosts().Rows {
			hosts = append(hosts, id)
		}
		for _, id := range hosts {
			if s.HostLost(id) {
				continue
			}
			list, err := s.MachineOf(id).Nodes()
			if err != nil {
				s.Log.Debug("cannot list the nodes of a host", "host", id, "error", err)
				continue
			}
			for _, node := range list {
				if !hasNode(s, id, node) && !adoptNode(s, id, node) {
					if key := id + " " + node; !before[key] {
						astray[key] = true
					} else if err := s.MachineOf(id).Quarantine(node); err != nil { // not deleted: a replaced primary may have writes that no other node has
						s.Log.Error("cannot remove the leftover files of a node", "node", node, "host", id, "error", err)
					}
				}
			}
		}
		before = astray
	}
}

// hasNode reports whether a node is assigned to a host.
func hasNode(s *state.State, host, node string) bool {
	for _, c := range s.Caches() {
		if n := c.Process(node); n != nil {
			return n.Host == host
		}
	}
	return false
}

// forgetHosts removes hosts that have been unreachable for long and have no nodes left, so that others can become
// voters. A removed host rejoins automatically when it returns.
func forgetHosts(s *state.State) {
	obsolete := func(s *state.State, id string) bool {
		return s.Fleet.ExpiredFor(id) >= s.Options.ReplaceAfter && s.AllocatedMemory()[id] == 0
	}
	for id, h := range s.Hosts().Rows {
		if !obsolete(s, id) {
			continue
		}
		err := s.Update(func(s *state.State) error {
			if !obsolete(s, id) {
				return errors.New("the host is in use again")
			}
			return s.Hosts().Remove(id)
		})
		if err == nil {
			err = s.Fleet.Forget(id)
		}
		s.Log.Warn("removing a host that has been unreachable for a long time; it can rejoin", "address", h.Address, "error", err)
	}
}

// adoptNode reassigns a node that is recorded under a former ID of its host, which has lost its Raft log and rejoined.
// It reports whether the host keeps the node.
func adoptNode(s *state.State, host, id string) bool {
	for _, c := range s.Caches() {
		n := c.Process(id)
		if n == nil {
			continue
		}
		was, is := s.Hosts().Rows[n.Host], s.Hosts().Rows[host]
		if was == nil || is == nil || was.Address != is.Address {
			return false
		}
		if !s.HostLost(n.Host) { // the former ID's lease is about to expire
			return true
		}
		_, err := s.ChangeCacheAt(records.KeyOf(c), func(c *records.Cache) error {
			if now := c.Process(id); now != nil && now.Host == n.Host {
				now.Host, now.Zone = host, is.Zone
			}
			return nil
		})
		s.Log.Info("a host that rejoined keeps its node", "address", is.Address, "node", id, "error", err)
		return true
	}
	return false
}

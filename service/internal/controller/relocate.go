//go:build linux

// Moving nodes to other hosts, and which caches need leases.

package controller

import (
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// needsLease reports whether a replica on another host could be promoted, so that the cache's primaries need a lease.
func needsLease(s *state.State, c *records.Cache) bool {
	if s.Fleet == nil || c.Kind().Standby && !c.Fenceable || c.Kind().Consensus {
		return false
	}
	for _, sh := range c.Shards {
		if slices.ContainsFunc(sh.Nodes, func(n *records.Node) bool { return n.Host != sh.Nodes[0].Host }) {
			return true
		}
	}
	return false
}

// relocate moves at most one node to another host: if its host has been lost for too long, or has another node of the
// same shard.
func (ctl *controller) relocate(c *records.Cache, settled bool) {
	if !ctl.s.MultiHost() {
		return
	}
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			m := ctl.members[n.ID]
			if m == nil || n.ID == sh.Primary && (c.Kind().Persistent || len(sh.Nodes) > 1) {
				continue
			}
			// The replica of a new shard has no data yet, and the slots wait for it.
			gone := m.hostLost && (time.Since(m.lostSince) > ctl.s.Options.ReplaceAfter || awaitsSlots(c, sh))
			crowded := settled && c.Status == records.StatusAvailable && !c.Kind().Consensus && slices.ContainsFunc(sh.Nodes, func(o *records.Node) bool { return o != n && o.Host == n.Host })
			if (gone || crowded) && ctl.move(c, sh, n) {
				return
			}
		}
	}
}

// move assigns a node to another host, where it does a full sync. It returns false if no host has capacity.
func (ctl *controller) move(c *records.Cache, sh *records.Shard, n *records.Node) bool {
	s := ctl.s.Pin()
	to := s.HostFor(c, sh, n.Zone, s.AllocatedMemory())
	at := s.Hosts().Rows[to]
	if to == "" {
		return false
	}
	ctl.changeNode(n.ID, func(n *records.Node) { n.Host, n.Zone, n.Synced, n.Staleness, n.Joined = to, at.Zone, false, "", false })
	ctl.s.NodeEvent(c, n.ID, "Cache node %s is moving to host %s", n.ID, at.Address)
	return true
}

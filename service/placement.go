//go:build linux

// Which host a node is on. The nodes of a shard are on different ones, unless there is only one host.

package service

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
)

// leased tells whether the primaries of a cache need a lease: another host may have a replica take over.
func (s *Service) leased(c *cache) bool {
	if s.reign == nil || c.memcached() && !c.Fenceable || c.Cluster {
		return false
	}
	for _, sh := range c.Shards {
		if slices.ContainsFunc(sh.Nodes, func(n *node) bool { return n.Host != sh.Nodes[0].Host }) {
			return true
		}
	}
	return false
}

// relocate moves one node to another host: if its own has been away for too long, or has two nodes of a shard, as when it was the only one.
func (k *keeper) relocate(c *cache, settled bool) {
	if !k.s.several() {
		return
	}
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			m := k.members[n.ID]
			if m == nil || n.ID == sh.Primary && (!c.memcached() || len(sh.Nodes) > 1) {
				continue
			}
			gone := m.away && time.Since(m.left) > k.s.options.ReplaceAfter
			crowded := settled && c.Status == statusAvailable && !c.Cluster && slices.ContainsFunc(sh.Nodes, func(o *node) bool { return o != n && o.Host == n.Host })
			if (gone || crowded) && k.move(c, sh, n) {
				return
			}
		}
	}
}

// move gives a node another host, where it gets its data anew. false: none has room.
func (k *keeper) move(c *cache, sh *shard, n *node) bool {
	k.s.mu.Lock()
	to := k.s.hostFor(c, sh, n.Zone, k.s.used())
	var at host
	if to != "" {
		at = *k.s.hosts.rows[to]
	}
	k.s.mu.Unlock()
	if to == "" {
		return false
	}
	k.changeNode(n.ID, func(n *node) { n.Host, n.Zone, n.Synced, n.Copy, n.Joined = to, at.Zone, false, "", false })
	k.s.tellNode(c, n.ID, "Cache node %s is moving to host %s", n.ID, at.Address)
	return true
}

// used is how much memory of each host its nodes have. s.mu is held.
func (s *Service) used() map[string]int64 {
	used := map[string]int64{}
	for _, c := range s.caches() {
		c.addTo(used)
	}
	return used
}

func (c *cache) addTo(used map[string]int64) {
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			used[n.Host] += c.Memory
		}
	}
}

// placeNodes gives the nodes of a record a host that have none yet, and refuses what no host has room for. s.mu is held.
func (s *Service) placeNodes(c *cache) error {
	if s.reign == nil {
		return nil
	}
	used, before := s.used(), map[string]int64{}
	if old := s.tableOf(c.Group).rows[c.ID]; old != nil {
		old.addTo(before)
	}
	for id, memory := range before {
		used[id] -= memory
	}
	now := map[string]int64{}
	c.addTo(now)
	for id, memory := range now {
		if h := s.hosts.rows[id]; h != nil && h.Memory != 0 && memory > before[id] && used[id]+memory > h.Memory {
			return api.InsufficientCacheClusterCapacityFault.New("Host %s has %s available for caches, but needs %s", h.Address, gib(h.Memory), gib(used[id]+memory))
		}
		used[id] += memory
	}
	settled := true
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			if n.Host != "" {
				continue
			}
			settled = false
			if n.Host = s.hostFor(c, sh, n.Zone, used); n.Host == "" {
				return api.InsufficientCacheClusterCapacityFault.New("The %d nodes of a shard need one host each with %s free; hosts: %s", len(sh.Nodes), gib(c.Memory), s.hostList(used))
			}
			if used[n.Host] += c.Memory; s.several() {
				n.Zone = s.hosts.rows[n.Host].Zone
			}
		}
	}
	if !settled && c.MultiAZ && s.several() {
		for _, sh := range c.Shards {
			if !slices.ContainsFunc(sh.Nodes, func(n *node) bool { return n.Zone != sh.Nodes[0].Zone }) {
				return api.InvalidParameterCombinationException.New("Multi-AZ requires hosts in different zones, but all hosts with free memory are in %s: set a host's zone with `cachesrv service --zone`", sh.Nodes[0].Zone)
			}
		}
	}
	return nil
}

// hostFor chooses the host of one more node; "": none has room, or each has one of the shard already. The zone is a wish.
func (s *Service) hostFor(c *cache, sh *shard, zone string, used map[string]int64) (best string) {
	in := map[string]int{}   // nodes of this shard by zone
	on := map[string]int{}   // nodes of this cache by host
	near := map[string]int{} // those of a memcached by zone: one is enough, if it has hosts for all
	for _, other := range c.Shards {
		for _, n := range other.Nodes {
			if on[n.Host]++; n.Host == "" {
				continue
			}
			if other == sh {
				in[n.Zone]++
			} else if c.memcached() {
				near[n.Zone]++
			}
		}
	}
	order := func(a, b string) int {
		x, y := s.hosts.rows[a], s.hosts.rows[b]
		wished := func(h *host) int {
			if h.Zone == zone {
				return 0
			}
			return 1
		}
		return cmp.Or(wished(x)-wished(y), in[x.Zone]-in[y.Zone], on[a]-on[b], near[y.Zone]-near[x.Zone], cmp.Compare(used[a], used[b]), strings.Compare(a, b))
	}
	for id, h := range s.hosts.rows {
		taken := s.several() && slices.ContainsFunc(sh.Nodes, func(n *node) bool { return n.Host == id })
		if taken || s.silent(id) || h.Memory != 0 && used[id]+c.Memory > h.Memory {
			continue
		}
		if best == "" || order(id, best) < 0 {
			best = id
		}
	}
	return best
}

// hostList tells of all hosts.
func (s *Service) hostList(used map[string]int64) string {
	var list []string
	for id, h := range s.hosts.rows {
		state := gib(max(0, h.Memory-used[id])) + " free"
		if s.silent(id) {
			state = "silent"
		}
		list = append(list, h.Address+" in "+h.Zone+" ("+state+")")
	}
	slices.Sort(list)
	return strings.Join(list, ", ")
}

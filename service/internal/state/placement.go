//go:build linux

// Which host a node is on. The nodes of a shard are on different ones, unless there is only one host.

package state

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

// AllocatedMemory is how much memory of each host its nodes have.
func (s *State) AllocatedMemory() map[string]int64 {
	used := map[string]int64{}
	for _, c := range s.Caches() {
		c.AddTo(used)
	}
	return used
}

// PlaceNodes gives the nodes of a record a host that have none yet, and refuses what no host has room for.
func (s *State) PlaceNodes(c *records.Cache) error {
	if s.Fleet == nil {
		return nil
	}
	used, before := s.AllocatedMemory(), map[string]int64{}
	if old := s.TableOf(c.Group).Rows[c.ID]; old != nil {
		old.AddTo(before)
	}
	for id, memory := range before {
		used[id] -= memory
	}
	now := map[string]int64{}
	c.AddTo(now)
	for id, memory := range now {
		if h := s.Hosts().Rows[id]; h != nil && h.Memory != 0 && memory > before[id] && used[id]+memory > h.Memory {
			return api.InsufficientCacheClusterCapacityFault.New("Host %s has %s available for caches, but needs %s", h.Address, Gib(h.Memory), Gib(used[id]+memory))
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
			if n.Host = s.HostFor(c, sh, n.Zone, used); n.Host == "" {
				return api.InsufficientCacheClusterCapacityFault.New("The %d nodes of a shard need one host each with %s free; hosts: %s", len(sh.Nodes), Gib(c.Memory), s.hostList(used))
			}
			if used[n.Host] += c.Memory; s.MultiHost() {
				n.Zone = s.Hosts().Rows[n.Host].Zone
			}
		}
	}
	if !settled && c.MultiAZ && s.MultiHost() {
		for _, sh := range c.Shards {
			if !slices.ContainsFunc(sh.Nodes, func(n *records.Node) bool { return n.Zone != sh.Nodes[0].Zone }) {
				return api.InvalidParameterCombinationException.New("Multi-AZ requires hosts in different zones, but all hosts with free memory are in %s: set a host's zone with `cachesrv service --zone`", sh.Nodes[0].Zone)
			}
		}
	}
	return nil
}

// HostFor chooses the host of one more node; "": none has room, or each has one of the shard already. The zone is a wish.
func (s *State) HostFor(c *records.Cache, sh *records.Shard, zone string, used map[string]int64) (best string) {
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
			} else if c.Kind().Partitioned {
				near[n.Zone]++
			}
		}
	}
	order := func(a, b string) int {
		x, y := s.Hosts().Rows[a], s.Hosts().Rows[b]
		wished := func(h *records.Host) int {
			if h.Zone == zone {
				return 0
			}
			return 1
		}
		return cmp.Or(wished(x)-wished(y), in[x.Zone]-in[y.Zone], on[a]-on[b], near[y.Zone]-near[x.Zone], cmp.Compare(used[a], used[b]), strings.Compare(a, b))
	}
	for id, h := range s.Hosts().Rows {
		taken := s.MultiHost() && slices.ContainsFunc(sh.Nodes, func(n *records.Node) bool { return n.Host == id })
		if taken || s.HostLost(id) || h.Memory != 0 && used[id]+c.Memory > h.Memory {
			continue
		}
		if best == "" || order(id, best) < 0 {
			best = id
		}
	}
	return best
}

// hostList tells of all hosts.
func (s *State) hostList(used map[string]int64) string {
	var list []string
	for id, h := range s.Hosts().Rows {
		state := Gib(max(0, h.Memory-used[id])) + " free"
		if s.HostLost(id) {
			state = "silent"
		}
		list = append(list, h.Address+" in "+h.Zone+" ("+state+")")
	}
	slices.Sort(list)
	return strings.Join(list, ", ")
}

func Mib(n int64) string { return fmt.Sprintf("%.1f MiB", float64(n)/(1<<20)) }

func Gib(n int64) string { return fmt.Sprintf("%.1f GiB", float64(n)/(1<<30)) }

//go:build linux

// Placing nodes on hosts. The nodes of a shard are on different hosts, unless there is only one.

package state

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

// AllocatedMemory returns the memory of the nodes on each host.
func (s *State) AllocatedMemory() map[string]int64 {
	used := map[string]int64{}
	for _, c := range s.Caches() {
		c.AddTo(used)
	}
	return used
}

// PlaceNodes assigns hosts to the new nodes of a record, and rejects it if the hosts lack capacity.
func (s *State) PlaceNodes(c *records.Cache) error {
	if s.Fleet == nil {
		return nil
	}
	used, before := s.AllocatedMemory(), map[string]int64{}
	old := s.CacheAt(records.KeyOf(c))
	if old != nil {
		old.AddTo(before)
	}
	for id, memory := range before {
		used[id] -= memory
	}
	gw := c.Gateway()
	if old != nil && gw != nil && gw.Host != old.Gateway().Host {
		before[gw.Host] += records.GatewayMemory // a lost gateway is replaced even on a full host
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
				return api.InsufficientCacheClusterCapacityFault.New("The %d nodes of a shard need one host each with %s free; hosts: %s", len(sh.Nodes), Gib(c.MemoryOf(sh)), s.hostList(used))
			}
			if used[n.Host] += c.MemoryOf(sh); s.MultiHost() {
				n.Zone = s.Hosts().Rows[n.Host].Zone
			}
		}
	}
	if gw != nil && gw.Host == "" {
		if gw.Host = s.HostForGateway(c, used); gw.Host == "" {
			return api.InsufficientCacheClusterCapacityFault.New("The endpoint needs a host with %s free; hosts: %s", Mib(records.GatewayMemory), s.hostList(used))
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

// HostFor chooses the host for another node of a shard, preferably in zone. It returns "" if every host is full or
// already has a node of the shard.
func (s *State) HostFor(c *records.Cache, sh *records.Shard, zone string, used map[string]int64) (best string) {
	in := map[string]int{}   // nodes of this shard by zone
	on := map[string]int{}   // nodes of this cache by host
	near := map[string]int{} // other Memcached nodes by zone: they stay in one zone if it has enough hosts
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
		if taken || !s.HostTakesNodes(id) || c.Kind().Elastic && !h.Serverless || h.Memory != 0 && used[id]+c.MemoryOf(sh) > h.Memory {
			continue
		}
		if best == "" || order(id, best) < 0 {
			best = id
		}
	}
	return best
}

// HostForGateway chooses the host for the gateway of a serverless cache, preferably that of its first primary, which
// saves a network hop. It returns "" if every host is full.
func (s *State) HostForGateway(c *records.Cache, used map[string]int64) (best string) {
	for _, id := range slices.Sorted(maps.Keys(s.Hosts().Rows)) {
		switch h := s.Hosts().Rows[id]; {
		case !s.HostTakesNodes(id), !h.Serverless, h.Memory != 0 && used[id]+records.GatewayMemory > h.Memory:
		case id == c.FallbackNode().Host:
			return id
		case best == "" || used[id] < used[best]:
			best = id
		}
	}
	return best
}

// hostList describes all hosts for an error message.
func (s *State) hostList(used map[string]int64) string {
	var list []string
	for id, h := range s.Hosts().Rows {
		state := Gib(max(0, h.Memory-used[id])) + " free"
		if s.HostLost(id) {
			state = "silent"
		} else if h.Drained {
			state = "drained"
		}
		list = append(list, h.Address+" in "+h.Zone+" ("+state+")")
	}
	slices.Sort(list)
	return strings.Join(list, ", ")
}

func Mib(n int64) string { return fmt.Sprintf("%.1f MiB", float64(n)/(1<<20)) }

func Gib(n int64) string { return fmt.Sprintf("%.1f GiB", float64(n)/(1<<30)) }

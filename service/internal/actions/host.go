//go:build linux

// DescribeHosts, an extension of ElastiCache's API that lists the hosts and their nodes.

package actions

import (
	"cmp"
	"context"
	"os"
	"slices"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// The states of a host.
const (
	hostLeads  = "leading"
	hostSilent = "silent"
)

func describeHosts(_ context.Context, s *state.State, _ *api.DescribeHostsInput) (*api.DescribeHostsOutput, error) {
	s = s.Pin()
	hosts := map[string]*records.Host{}
	if s.Fleet != nil {
		hosts = s.Hosts().Rows
	} else {
		name, err := os.Hostname()
		if err != nil {
			return nil, err
		}
		hosts[""] = &records.Host{Address: name, Zone: s.Options.Region, Memory: s.Options.Memory}
	}
	used, runs := s.AllocatedMemory(), nodesByHost(s)
	out := &api.DescribeHostsOutput{}
	for id, h := range hosts {
		out.Hosts = append(out.Hosts, describeHost(s, id, h, used[id], runs[id]))
	}
	slices.SortFunc(out.Hosts, func(a, b api.Host) int { return cmp.Compare(a.Address, b.Address) })
	return out, nil
}

func describeHost(s *state.State, id string, h *records.Host, used int64, nodes []api.HostCacheNode) api.Host {
	a := api.Host{Address: h.Address, AvailabilityZone: h.Zone, Status: records.StatusAvailable, CacheNodes: nodes}
	switch {
	case id == s.HostID():
		a.Status = hostLeads
	case s.HostLost(id):
		a.Status = hostSilent
	}
	if slices.ContainsFunc(nodes, func(n api.HostCacheNode) bool { return n.DrainStatus != "" }) {
		a.DrainStatus = hostDraining
	} else if h.Drained {
		a.DrainStatus = hostDrained
	}
	if h.Memory != 0 {
		a.MemoryMB, a.MemoryLeftMB = new(int(h.Memory>>20)), new(int(max(0, h.Memory-used)>>20))
	}
	return a
}

// nodesByHost returns the nodes on each host, ordered by cache.
func nodesByHost(s *state.State) map[string][]api.HostCacheNode {
	on := map[string][]api.HostCacheNode{}
	for _, c := range s.Caches() {
		for _, sh := range c.Shards {
			for _, n := range sh.Nodes {
				a := api.HostCacheNode{CacheClusterId: n.ID, CurrentRole: "replica"}
				if n.ID == sh.Primary {
					if a.CurrentRole = "primary"; s.HostDrained(n.Host) {
						a.DrainStatus, a.DrainMessage = primaryMove(s, c, sh)
					}
				}
				on[n.Host] = append(on[n.Host], a)
			}
		}
		for _, gateway := range c.Gateways() {
			a := api.HostCacheNode{CacheClusterId: gateway.ID, CurrentRole: "gateway"}
			if s.HostDrained(gateway.Host) {
				a.DrainStatus, a.DrainMessage = gatewayMove(s, c)
			}
			on[gateway.Host] = append(on[gateway.Host], a)
		}
	}
	return on
}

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
	hosts, own := map[string]*records.Host{}, ""
	if s.Fleet != nil {
		hosts, own = s.Hosts().Rows, s.HostID()
	} else {
		name, err := os.Hostname()
		if err != nil {
			return nil, err
		}
		hosts[own] = &records.Host{Address: name, Zone: s.Options.Region, Memory: s.Options.Memory}
	}
	used, runs := s.AllocatedMemory(), nodesByHost(s)
	out := &api.DescribeHostsOutput{}
	for id, h := range hosts {
		a := api.Host{Address: h.Address, AvailabilityZone: h.Zone, Status: records.StatusAvailable, CacheNodes: runs[id]}
		switch {
		case id == own:
			a.Status = hostLeads
		case s.HostLost(id):
			a.Status = hostSilent
		}
		if h.Memory != 0 {
			a.MemoryMB, a.MemoryLeftMB = new(int(h.Memory>>20)), new(int(max(0, h.Memory-used[id])>>20))
		}
		out.Hosts = append(out.Hosts, a)
	}
	slices.SortFunc(out.Hosts, func(a, b api.Host) int { return cmp.Compare(a.Address, b.Address) })
	return out, nil
}

// nodesByHost returns the nodes on each host, ordered by cache.
func nodesByHost(s *state.State) map[string][]api.HostCacheNode {
	on := map[string][]api.HostCacheNode{}
	for _, c := range s.Caches() {
		for _, sh := range c.Shards {
			for _, n := range sh.Nodes {
				role := "replica"
				if n.ID == sh.Primary {
					role = "primary"
				}
				on[n.Host] = append(on[n.Host], api.HostCacheNode{CacheClusterId: n.ID, CurrentRole: role})
			}
		}
		for _, gateway := range c.Gateways() {
			on[gateway.Host] = append(on[gateway.Host], api.HostCacheNode{CacheClusterId: gateway.ID, CurrentRole: "gateway"})
		}
	}
	return on
}

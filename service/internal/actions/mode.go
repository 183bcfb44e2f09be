//go:build linux

// Requests that change the cluster mode of a group.

package actions

import (
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/parameters"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// changeMode changes the cluster mode of a group. In compatible mode, the nodes stay standalone but also serve cluster
// clients.
func changeMode(c *records.Cache, mode string) error {
	now := c.Mode()
	switch {
	case mode == "" || mode == now:
		return nil
	case now == records.ModeEnabled:
		return api.InvalidParameterCombinationException.New("Cluster mode cannot be disabled for %s. Create a snapshot and restore it into a group with ClusterMode disabled", c.ID)
	case mode == records.ModeEnabled && now == records.ModeDisabled:
		return api.InvalidParameterCombinationException.New("The cluster mode of %s must be compatible before it can be enabled", c.ID)
	case mode == records.ModeEnabled:
		if !c.AutomaticFailover {
			return api.InvalidParameterCombinationException.New("Enabling cluster mode for %s requires automatic failover and a replica", c.ID)
		}
		c.Enabling = true
		return nil
	}
	c.Compatible = mode == records.ModeCompatible
	if family := strings.TrimSuffix(c.Parameters, parameters.ClusterSuffix); strings.HasPrefix(family, parameters.DefaultPrefix) {
		if c.Parameters = family; c.Compatible {
			c.Parameters += parameters.ClusterSuffix
		}
	}
	return nil
}

// addTemporaryReplica adds a third node to a two-node group while cluster mode is enabled, if there is capacity. The
// other nodes are rebuilt in turn, and the group should always have a replica. The new node is the first in cluster
// mode.
func addTemporaryReplica(s *state.State, c *records.Cache) {
	sh := c.Shards[0]
	if !c.Enabling || len(sh.Nodes) != 2 || checkMemory(s, c, 1) != nil || s.Fleet != nil && s.HostFor(c, sh, "", s.AllocatedMemory()) == "" {
		return
	}
	if addresses, err := s.AllocateAddresses(1, c.Port); err == nil {
		addNode(s, c, sh, addresses[0], nil)
		n := sh.Nodes[2]
		n.ClusterMode, n.Temporary = true, true
	}
}

// onlyFirstDatabase rejects a group with keys outside database 0.
func onlyFirstDatabase(s *state.State, group string) error {
	for _, text := range primaryInfo(s, true, group, "keyspace") {
		if machine.UsesOtherDatabases(text) {
			return api.InvalidParameterCombinationException.New("The cluster mode of %s cannot be enabled: %s", group, machine.OnlyDatabaseZero)
		}
	}
	return nil
}

//go:build linux

// Warm standbys, an extension for Memcached: each node has a replica that takes over its endpoint.

package actions

import (
	"fmt"
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// setStandby adds a standby to each node of a cluster, or removes them.
func setStandby(s *state.State, c *records.Cache, wanted bool) error {
	if wanted == c.Standby {
		return nil
	}
	if !c.Kind().Standby {
		return api.InvalidParameterCombinationException.New("A warm standby is supported only for memcached: use a replication group for replicas of %s", c.Engine)
	}
	c.Standby = wanted
	if !wanted {
		for _, sh := range c.Shards {
			sh.Nodes = slices.DeleteFunc(sh.Nodes, func(n *records.Node) bool { return n.ID != sh.Primary })
		}
		return nil
	}
	return addStandbys(s, c, c.Shards)
}

// addStandbys adds a standby in another zone to each of the shards.
func addStandbys(s *state.State, c *records.Cache, shards []*records.Shard) error {
	if err := checkMemoryFor(s, c, len(shards)); err != nil {
		return err
	}
	addresses, err := s.AllocateAddresses(len(shards), c.Port)
	if err != nil {
		return api.InsufficientCacheClusterCapacityFault.New("Cannot allocate addresses for the standby nodes: %v", err)
	}
	for i, sh := range shards {
		sh.LastNode++
		sh.Nodes = append(sh.Nodes, &records.Node{ID: fmt.Sprintf("%s.%s.%d", c.ID, sh.ID, sh.LastNode), Address: addresses[i], Zone: leastUsedZone(s, sh), Created: time.Now().UTC()})
	}
	return nil
}

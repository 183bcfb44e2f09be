//go:build linux

// ModifyReplicationGroupShardConfiguration: more and fewer shards.

package service

import (
	"context"
	"slices"

	"github.com/cachesrv/cachesrv/service/api"
)

func (s *Service) modifyReplicationGroupShardConfiguration(_ context.Context, in *api.ModifyReplicationGroupShardConfigurationInput) (*api.ModifyReplicationGroupShardConfigurationOutput, error) {
	if err := atOnce(in.ApplyImmediately); err != nil {
		return nil, err
	}
	used := s.measure(true, in.ReplicationGroupId)
	s.mu.Lock()
	defer s.mu.Unlock()
	c, err := s.changeGroup(in.ReplicationGroupId, func(c *cache) error {
		now := len(c.Shards)
		switch {
		case !c.Cluster:
			return api.InvalidReplicationGroupStateFault.New("%s is not in cluster mode.", c.ID)
		case c.Status != statusAvailable:
			return busyGroup(c)
		case in.NodeGroupCount < 1 || in.NodeGroupCount > mostShards:
			return api.InvalidParameterValueException.New("A replication group must have 1 to %d node groups, not %d", mostShards, in.NodeGroupCount)
		case in.NodeGroupCount >= now && len(in.NodeGroupsToRemove)+len(in.NodeGroupsToRetain) > 0:
			return api.InvalidParameterCombinationException.New("%s has %d node groups: a NodeGroupCount of %d leaves none to remove", c.ID, now, in.NodeGroupCount)
		}
		c.Status, c.Unbalanced = statusModifying, true
		var err error
		if in.NodeGroupCount < now {
			if err = c.dismissShards(in); err == nil {
				err = s.checkScaleIn(c, used)
			}
		} else {
			err = s.moreShards(c, in.NodeGroupCount-now, in.ReshardingConfiguration)
		}
		c.Misplaced = c.misplaced()
		return err
	})
	if err != nil {
		return nil, err
	}
	return &api.ModifyReplicationGroupShardConfigurationOutput{ReplicationGroup: s.groupOf(c)}, nil
}

// moreShards adds shards as large as the first one, in the zones that the caller names for each. They get their slots when they have joined. s.mu is held.
func (s *Service) moreShards(c *cache, count int, places []api.ReshardingConfiguration) error {
	if len(places) > count {
		return api.InvalidParameterCombinationException.New("ReshardingConfiguration lists %d node groups, but %d are being added", len(places), count)
	}
	nodes := len(c.Shards[0].Nodes)
	if err := s.room(c.Memory * int64(count*nodes)); err != nil {
		return err
	}
	addresses, err := s.take(count*nodes, c.Port)
	if err != nil {
		return api.InsufficientCacheClusterCapacityFault.New("Cannot allocate addresses for the nodes: %v", err)
	}
	var asked []string
	for _, p := range places {
		asked = append(asked, p.NodeGroupId)
	}
	ids, err := newShardIDs(c.Shards, count, asked)
	if err != nil {
		return err
	}
	for i := range count {
		sh := &shard{ID: ids[i]}
		var zones []string
		if i < len(places) {
			zones = places[i].PreferredAvailabilityZones
		}
		if err := s.checkZones(zones...); err != nil {
			return err
		}
		for _, address := range addresses[i*nodes : (i+1)*nodes] {
			s.addNode(c, sh, address, zones)
		}
		sh.Primary = sh.Nodes[0].ID
		c.Shards = append(c.Shards, sh)
	}
	return nil
}

// dismissShards has those end that the caller names, or all but those.
func (c *cache) dismissShards(in *api.ModifyReplicationGroupShardConfigurationInput) error {
	if (len(in.NodeGroupsToRemove) == 0) == (len(in.NodeGroupsToRetain) == 0) {
		return api.InvalidParameterCombinationException.New("Removing node groups requires either NodeGroupsToRemove or NodeGroupsToRetain")
	}
	for _, id := range slices.Concat(in.NodeGroupsToRemove, in.NodeGroupsToRetain) {
		if c.shard(id) == nil {
			return api.NodeGroupNotFoundFault.New("Node group %s not found in replication group %s.", id, c.ID)
		}
	}
	left := 0
	for _, sh := range c.Shards {
		if len(in.NodeGroupsToRetain) > 0 && slices.Contains(in.NodeGroupsToRetain, sh.ID) || len(in.NodeGroupsToRemove) > 0 && !slices.Contains(in.NodeGroupsToRemove, sh.ID) {
			left++
			continue
		}
		for _, n := range sh.Nodes {
			n.Leaving = true
		}
	}
	if left != in.NodeGroupCount {
		return api.InvalidParameterCombinationException.New("NodeGroupCount is %d, but %d node groups would remain", in.NodeGroupCount, left)
	}
	return nil
}

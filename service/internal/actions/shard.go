//go:build linux

// ModifyReplicationGroupShardConfiguration: adding and removing shards.

package actions

import (
	"context"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

func modifyReplicationGroupShardConfiguration(_ context.Context, s *state.State, in *api.ModifyReplicationGroupShardConfigurationInput) (_ *api.ModifyReplicationGroupShardConfigurationOutput, err error) {
	if err := requireImmediate(in.ApplyImmediately); err != nil {
		return nil, err
	}
	used := measureUsage(s, true, in.ReplicationGroupId)
	s = s.Begin()
	defer s.End(&err)
	if c := s.Groups().Rows[strings.ToLower(in.ReplicationGroupId)]; c != nil {
		if err := checkIndependent(s, c, "change the node groups of the datastore instead"); err != nil {
			return nil, err
		}
	}
	c, err := reshard(s, in, used)
	if err != nil {
		return nil, err
	}
	return &api.ModifyReplicationGroupShardConfigurationOutput{ReplicationGroup: renderGroup(s, c)}, nil
}

// reshard starts the migration of slots to the requested shards. s is in a transaction.
func reshard(s *state.State, in *api.ModifyReplicationGroupShardConfigurationInput, used map[string]machine.Usage) (*records.Cache, error) {
	return changeGroup(s, in.ReplicationGroupId, func(c *records.Cache) error {
		now := len(c.Shards)
		switch {
		case !c.Kind().Slotted:
			return api.InvalidReplicationGroupStateFault.New("%s is not in cluster mode.", c.ID)
		case c.Status != records.StatusAvailable:
			return busyGroup(c)
		case in.NodeGroupCount < 1 || in.NodeGroupCount > maxShards:
			return api.InvalidParameterValueException.New("A replication group must have 1 to %d node groups, not %d", maxShards, in.NodeGroupCount)
		case in.NodeGroupCount >= now && len(in.NodeGroupsToRemove)+len(in.NodeGroupsToRetain) > 0:
			return api.InvalidParameterCombinationException.New("%s has %d node groups: a NodeGroupCount of %d leaves none to remove", c.ID, now, in.NodeGroupCount)
		}
		c.Status, c.Unbalanced = records.StatusModifying, true
		var err error
		if in.NodeGroupCount < now {
			if err = retireShards(c, in); err == nil {
				err = checkScaleIn(s, c, used)
			}
		} else {
			err = appendShards(s, c, in.NodeGroupCount-now, in.ReshardingConfiguration)
		}
		c.Misplaced = c.MisplacedSlots()
		return err
	})
}

// appendShards adds shards with as many nodes as the first one, in the requested zones. They get their slots after
// joining.
func appendShards(s *state.State, c *records.Cache, count int, places []api.ReshardingConfiguration) error {
	if len(places) > count {
		return api.InvalidParameterCombinationException.New("ReshardingConfiguration lists %d node groups, but %d are being added", len(places), count)
	}
	nodes := len(c.Shards[0].Nodes)
	if err := checkMemory(s, c, count*nodes); err != nil {
		return err
	}
	addresses, err := s.AllocateAddresses(count*nodes, c.Port)
	if err != nil {
		return api.InsufficientCacheClusterCapacityFault.New("Cannot allocate addresses for the nodes: %v", err)
	}
	var requested []string
	for _, p := range places {
		requested = append(requested, p.NodeGroupId)
	}
	ids, err := newShardIDs(c.Shards, count, requested)
	if err != nil {
		return err
	}
	for i := range count {
		sh := &records.Shard{ID: ids[i]}
		var zones []string
		if i < len(places) {
			zones = places[i].PreferredAvailabilityZones
		}
		if err := checkZones(s, zones...); err != nil {
			return err
		}
		for _, address := range addresses[i*nodes : (i+1)*nodes] {
			addNode(s, c, sh, address, zones)
		}
		sh.Primary = sh.Nodes[0].ID
		c.Shards = append(c.Shards, sh)
	}
	return nil
}

// retireShards marks the shards that the request removes, or does not retain, as leaving.
func retireShards(c *records.Cache, in *api.ModifyReplicationGroupShardConfigurationInput) error {
	if (len(in.NodeGroupsToRemove) == 0) == (len(in.NodeGroupsToRetain) == 0) {
		return api.InvalidParameterCombinationException.New("Removing node groups requires either NodeGroupsToRemove or NodeGroupsToRetain")
	}
	for _, id := range slices.Concat(in.NodeGroupsToRemove, in.NodeGroupsToRetain) {
		if c.Shard(id) == nil {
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

// eachSlotOnce checks that the node groups cover every slot exactly once.
func eachSlotOnce(groups []string) error {
	var taken [core.SlotCount]bool
	count := 0
	for _, text := range groups {
		for first, last := range records.SlotRanges(text) {
			if first < 0 {
				return api.InvalidParameterValueException.New("Slots must be ranges within 0 to %d, such as 0-8191, not %q", core.SlotCount-1, text)
			}
			for slot := first; slot <= last; slot++ {
				if taken[slot] {
					return api.InvalidParameterValueException.New("Slot %d is in two node groups", slot)
				}
				taken[slot] = true
				count++
			}
		}
	}
	if count < core.SlotCount {
		return api.InvalidParameterValueException.New("The node groups must cover slots 0 to %d: %d are missing", core.SlotCount-1, core.SlotCount-count)
	}
	return nil
}

// renderResharding returns the progress of slot migration, or nil if there is none.
func renderResharding(c *records.Cache) *api.ReshardingStatus {
	if !c.Unbalanced || c.Misplaced == 0 {
		return nil
	}
	return &api.ReshardingStatus{SlotMigration: &api.SlotMigration{ProgressPercentage: 100 * float64(c.Misplaced-min(c.Misplaced, c.MisplacedSlots())) / float64(c.Misplaced)}}
}

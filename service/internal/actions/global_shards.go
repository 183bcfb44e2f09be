//go:build linux

// Resharding a global datastore: the primary group migrates its slots, and the secondaries mirror its set of shards.

package actions

import (
	"context"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/global"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// shardChange is one of the three requests. Count is nil for a rebalance.
type shardChange struct {
	Count          *int
	Increase       bool
	Regions        []api.RegionalConfiguration
	Remove, Retain []string // global node group IDs
}

var globalResharding = primaryAction[shardChange]{"global.reshard", reshardGlobal}

func changeGlobalShards(ctx context.Context, s *state.State, id string, immediately bool, change *shardChange) (*api.GlobalReplicationGroup, error) {
	if err := requireImmediate(immediately); err != nil {
		return nil, err
	}
	return globalResharding.do(ctx, s, id, change)
}

func increaseGlobalNodeGroups(ctx context.Context, s *state.State, in *api.IncreaseNodeGroupsInGlobalReplicationGroupInput) (*api.IncreaseNodeGroupsInGlobalReplicationGroupOutput, error) {
	out, err := changeGlobalShards(ctx, s, in.GlobalReplicationGroupId, in.ApplyImmediately, &shardChange{Count: &in.NodeGroupCount, Increase: true, Regions: in.RegionalConfigurations})
	return &api.IncreaseNodeGroupsInGlobalReplicationGroupOutput{GlobalReplicationGroup: out}, err
}

func decreaseGlobalNodeGroups(ctx context.Context, s *state.State, in *api.DecreaseNodeGroupsInGlobalReplicationGroupInput) (*api.DecreaseNodeGroupsInGlobalReplicationGroupOutput, error) {
	out, err := changeGlobalShards(ctx, s, in.GlobalReplicationGroupId, in.ApplyImmediately, &shardChange{Count: &in.NodeGroupCount, Remove: in.GlobalNodeGroupsToRemove, Retain: in.GlobalNodeGroupsToRetain})
	return &api.DecreaseNodeGroupsInGlobalReplicationGroupOutput{GlobalReplicationGroup: out}, err
}

func rebalanceGlobalSlots(ctx context.Context, s *state.State, in *api.RebalanceSlotsInGlobalReplicationGroupInput) (*api.RebalanceSlotsInGlobalReplicationGroupOutput, error) {
	out, err := changeGlobalShards(ctx, s, in.GlobalReplicationGroupId, in.ApplyImmediately, &shardChange{})
	return &api.RebalanceSlotsInGlobalReplicationGroupOutput{GlobalReplicationGroup: out}, err
}

func reshardGlobal(ctx context.Context, s *state.State, g *records.GlobalDatastore, change *shardChange) error {
	if err := checkResharding(ctx, s, g, change); err != nil {
		return err
	}
	request, resharding, err := reshardingOf(g, change)
	if err != nil {
		return err
	}
	used, proposed := measureUsage(s, true, request.ReplicationGroupId), g.GlobalDocument
	start := func(s *state.State) error {
		c, err := reshard(s, request, used)
		if err == nil {
			proposed.Shards, proposed.Resharding = global.ShardsOf(c), resharding
		}
		return err
	}
	if err := s.Rehearse(start); err != nil {
		return err
	}
	if err := checkSecondaries(ctx, s, g, &proposed); err != nil {
		return err
	}
	return global.While(s, g, func(s *state.State) error {
		if err := start(s); err != nil {
			return err
		}
		return global.Edit(s, g, func(d global.Draft) {
			d.Shards, d.Resharding = proposed.Shards, resharding
			d.Eventf("Resharding of global datastore %s to %d node groups started", d.ID, request.NodeGroupCount)
		})
	})
}

// checkResharding requires all members to be in sync, because a slot moves only once each of them has it.
func checkResharding(ctx context.Context, s *state.State, g *records.GlobalDatastore, change *shardChange) error {
	switch count := value(change.Count, 0); {
	case g.Spec.Mode != records.ModeEnabled:
		return api.InvalidParameterValueException.New("Global datastore %s is not in cluster mode.", g.ID)
	case change.Count == nil:
	case change.Increase && count <= len(g.Shards):
		return api.InvalidParameterValueException.New("NodeGroupCount must be more than the current %d, not %d.", len(g.Shards), count)
	case !change.Increase && count >= len(g.Shards):
		return api.InvalidParameterValueException.New("NodeGroupCount must be less than the current %d, not %d.", len(g.Shards), count)
	case !change.Increase && (len(change.Remove) == 0) == (len(change.Retain) == 0):
		return api.InvalidParameterCombinationException.New("Specify either GlobalNodeGroupsToRemove or GlobalNodeGroupsToRetain")
	}
	if err := checkIdle(g); err != nil {
		return err
	}
	for _, m := range g.Secondaries() { // for reports on the current version
		if err := global.Exchange(ctx, s, g.UID, m); err != nil {
			return secondaryUnreachable(m, err)
		}
	}
	awaitGlobal(ctx, s, g.ID) // the last steps of the previous operation may be a moment behind its members
	if now := s.GlobalNamed(g.ID); now == nil || now.Version != g.Version {
		return global.ErrStale
	}
	if !global.Ready(s, g) {
		return api.InvalidGlobalReplicationGroupStateFault.New("Global datastore %s must be available, but is %s.", g.ID, global.Status(s, g))
	}
	return nil
}

// reshardingOf returns the request for the primary group, and the zones of the new shards in all regions.
func reshardingOf(g *records.GlobalDatastore, change *shardChange) (*api.ModifyReplicationGroupShardConfigurationInput, *records.GlobalResharding, error) {
	local := func(ids []string) (list []string) {
		for _, id := range ids {
			list = append(list, strings.TrimPrefix(strings.ToLower(id), g.ID+"-"))
		}
		return list
	}
	request := &api.ModifyReplicationGroupShardConfigurationInput{ReplicationGroupId: g.Own().Group, NodeGroupCount: value(change.Count, len(g.Shards)),
		NodeGroupsToRemove: local(change.Remove), NodeGroupsToRetain: local(change.Retain)}
	resharding := &records.GlobalResharding{Zones: map[string][][]string{}}
	for _, r := range change.Regions {
		m := memberNamed(g, r.ReplicationGroupId, r.ReplicationGroupRegion)
		if m == nil {
			return nil, nil, notAssociated(g, r.ReplicationGroupId, r.ReplicationGroupRegion)
		}
		for i, place := range r.ReshardingConfiguration {
			if i == len(request.ReshardingConfiguration) {
				request.ReshardingConfiguration = append(request.ReshardingConfiguration, api.ReshardingConfiguration{})
			}
			own := &request.ReshardingConfiguration[i]
			if place.NodeGroupId != "" {
				if differs(own.NodeGroupId, place.NodeGroupId) {
					return nil, nil, api.InvalidParameterCombinationException.New("All regions must list the same new node groups in the same order, not %s and %s", own.NodeGroupId, place.NodeGroupId)
				}
				own.NodeGroupId = place.NodeGroupId
			}
			if m.Token == g.Self {
				own.PreferredAvailabilityZones = place.PreferredAvailabilityZones
			}
			resharding.Zones[m.Region] = append(resharding.Zones[m.Region], place.PreferredAvailabilityZones)
		}
	}
	return request, resharding, nil
}

func (memberGroups) MirrorShards(s *state.State, g *records.GlobalDatastore) error {
	return global.While(s, g, func(s *state.State) error { return mirrorShards(s, g) })
}

// mirrorShards adds and retires the shards of a secondary. s is in a transaction.
func mirrorShards(s *state.State, g *records.GlobalDatastore) error {
	_, err := changeGroup(s, g.Own().Group, func(c *records.Cache) error {
		add, retire := global.ShardChanges(g, c)
		for _, id := range retire {
			c.Unbalanced = true // should it be promoted before the slots have followed, it migrates them itself
			for _, n := range c.Shard(id).Nodes {
				n.Leaving = true
			}
		}
		if c.Status = records.StatusModifying; len(add) == 0 {
			return nil
		}
		zones := value(g.Resharding, records.GlobalResharding{}).Zones[g.Own().Region]
		places := make([]api.ReshardingConfiguration, len(add))
		for i, id := range add {
			if places[i].NodeGroupId = id; i < len(zones) {
				places[i].PreferredAvailabilityZones = zones[i]
			}
		}
		return appendShards(s, c, len(add), places)
	})
	return err
}

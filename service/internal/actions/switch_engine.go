//go:build linux

// SwitchEngine, an extension that copies the strings of a cache into a new cache with the other engine.

package actions

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/backups"
	"github.com/cachesrv/cachesrv/service/internal/parameters"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

func switchEngine(ctx context.Context, s *state.State, in *api.SwitchEngineInput) (*api.SwitchEngineOutput, error) {
	from, err := switchSource(s, in)
	if err != nil {
		return nil, err
	}
	to, id := strings.ToLower(in.Engine), cmp.Or(in.TargetId, from.ID)
	if value(in.DryRun, false) {
		return dryRunSwitch(ctx, s, from, &records.Cache{CacheSpec: records.CacheSpec{Engine: to, Parameters: parameters.DefaultPrefix + parameters.Newest(to, "").Family, Memory: from.Memory}})
	}
	nodeType, copies, where := cmp.Or(in.CacheNodeType, from.NodeType), len(from.Shards[0].Nodes) > 1, &records.CopySource{Group: from.Group, ID: from.ID}
	if to == records.EngineMemcached {
		out, err := newCluster(s, &api.CreateCacheClusterInput{CacheClusterId: id, Engine: to, CacheNodeType: nodeType, WarmStandbyEnabled: &copies, CacheSubnetGroupName: from.SubnetGroup,
			SecurityGroupIds: from.SecurityGroups, PreferredMaintenanceWindow: from.MaintenanceWindow, AutoMinorVersionUpgrade: &from.MinorUpgrades, NotificationTopicArn: from.Topic, Tags: renderTags(from.Tags)}, where)
		if err != nil {
			return nil, err
		}
		return &api.SwitchEngineOutput{CacheCluster: out.CacheCluster}, nil
	}
	nodes := 1
	if copies {
		nodes = 2
	}
	out, err := newGroup(s, &api.CreateReplicationGroupInput{ReplicationGroupId: id, ReplicationGroupDescription: cmp.Or(from.Description, from.ID), Engine: to, CacheNodeType: nodeType, NumCacheClusters: &nodes,
		AutomaticFailoverEnabled: &copies, CacheSubnetGroupName: from.SubnetGroup, SecurityGroupIds: from.SecurityGroups, PreferredMaintenanceWindow: from.MaintenanceWindow,
		AutoMinorVersionUpgrade: &from.MinorUpgrades, NotificationTopicArn: from.Topic, Tags: renderTags(from.Tags)}, where)
	if err != nil {
		return nil, err
	}
	return &api.SwitchEngineOutput{ReplicationGroup: out.ReplicationGroup}, nil
}

// switchSource returns the source cache if it can be copied to the requested engine.
func switchSource(s *state.State, in *api.SwitchEngineInput) (*records.Cache, error) {
	if (in.CacheClusterId == "") == (in.ReplicationGroupId == "") {
		return nil, api.InvalidParameterCombinationException.New("Specify a cache cluster or a replication group")
	}
	c := s.Groups().Rows[strings.ToLower(in.ReplicationGroupId)]
	if in.ReplicationGroupId != "" && c == nil {
		return nil, state.GroupNotFound(in.ReplicationGroupId)
	}
	if c == nil {
		var n *records.Node
		if c, n = clusterNamed(s, in.CacheClusterId); c == nil {
			return nil, clusterNotFound(in.CacheClusterId)
		} else if n != nil {
			return nil, api.InvalidParameterCombinationException.New("%s is a node of replication group %s: specify the replication group", in.CacheClusterId, c.ID)
		}
	}
	to := strings.ToLower(in.Engine)
	switch {
	case !slices.Contains([]string{records.EngineRedis, records.EngineValkey, records.EngineMemcached}, to):
		return nil, api.InvalidParameterValueException.New("%q is not a valid engine: expected redis, valkey or memcached", in.Engine)
	case c.Kind().Protocol == records.KindOf(to).Protocol:
		return nil, api.InvalidParameterCombinationException.New("%s has the engine %s. Use ModifyReplicationGroup or ModifyCacheCluster to switch between redis and valkey", c.ID, c.Engine)
	case c.Status != records.StatusAvailable && c.Group:
		return nil, busyGroup(c)
	case c.Status != records.StatusAvailable:
		return nil, busyCluster(c)
	case c.TLS || c.AtRest || len(c.Tokens) > 0 || len(c.Users) > 0:
		return nil, api.InvalidParameterCombinationException.New("%s is protected by encryption or a password, which the new cache would not have", c.ID)
	case c.Kind().Protocol == records.ProtocolRESP && s.ParameterOf(c, parameters.ParameterNamed(c.Engine, parameters.RenameCommands)) != "":
		return nil, api.InvalidParameterCombinationException.New("%s has renamed commands, which the copy may need: reset %s and reboot it first", c.ID, parameters.RenameCommands)
	}
	return c, nil
}

// dryRunSwitch reports which keys would be copied and which would not.
func dryRunSwitch(ctx context.Context, s *state.State, from, to *records.Cache) (*api.SwitchEngineOutput, error) {
	found, err := backups.StringSource(s, from, to).Survey(ctx)
	if err != nil {
		return nil, api.InvalidParameterValueException.New("The keys of %s cannot be read: %v", from.ID, err)
	}
	out := &api.SwitchEngineOutput{KeysThatMove: new(int(found.Keys)), KeysLeftBehind: []api.KeysLeftBehind{}}
	for _, l := range found.Left {
		out.KeysLeftBehind = append(out.KeysLeftBehind, api.KeysLeftBehind{Reason: l.Reason, Keys: new(int(l.Keys)), Example: l.Example})
	}
	return out, nil
}

// copyTarget returns the cache into which c is being copied, or nil.
func copyTarget(s *state.State, c *records.Cache) *records.Cache {
	for _, to := range s.NodeBasedCaches() {
		if to.FromCache != nil && to.FromCache.Group == c.Group && to.FromCache.ID == c.ID && to.Status == records.StatusCreating {
			return to
		}
	}
	return nil
}

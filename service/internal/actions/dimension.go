//go:build linux

// The scalable dimensions: replicas, shards and Memcached nodes.

package actions

import (
	"slices"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

type dimension struct {
	name    string
	kind    string // the prefix of the ResourceId
	unit    string // for messages
	min     int
	max     int
	metrics map[string]predefined
	count   func(c *records.Cache) int
	resize  func(s *state.State, c *records.Cache, n int) error
}

// predefined is a metric that decreases as the dimension's capacity increases.
type predefined struct{ metric, role string }

const shardsDimension = "elasticache:replication-group:NodeGroups"

var dimensions = []dimension{
	{
		name: "elasticache:replication-group:Replicas", kind: "replication-group", unit: "replicas per shard", min: 1, max: MaxReplicas,
		metrics: map[string]predefined{"ElastiCacheReplicaEngineCPUUtilization": {"EngineCPUUtilization", "Replica"}},
		count:   func(c *records.Cache) int { return len(c.Shards[0].Nodes) - 1 },
		resize:  scaleReplicas,
	},
	{
		name: shardsDimension, kind: "replication-group", unit: "shards", min: 1, max: maxShards,
		metrics: map[string]predefined{
			"ElastiCachePrimaryEngineCPUUtilization":                  {"EngineCPUUtilization", "Primary"},
			"ElastiCacheDatabaseMemoryUsagePercentage":                {"DatabaseMemoryUsagePercentage", "Primary"},
			"ElastiCacheDatabaseMemoryUsageCountedForEvictPercentage": {"DatabaseMemoryUsageCountedForEvictPercentage", "Primary"},
		},
		count:  func(c *records.Cache) int { return len(c.Shards) },
		resize: scaleShards,
	},
	{
		name: "elasticache:cache-cluster:Nodes", kind: "cache-cluster", unit: "nodes", min: 1, max: 60,
		metrics: map[string]predefined{
			"ElastiCacheEngineCPUUtilization":          {"EngineCPUUtilization", ""},
			"ElastiCacheDatabaseMemoryUsagePercentage": {"DatabaseMemoryUsagePercentage", ""},
		},
		count:  func(c *records.Cache) int { return len(c.Shards) },
		resize: scaleNodes,
	},
}

func dimensionOf(name string) *dimension {
	if at := slices.IndexFunc(dimensions, func(d dimension) bool { return d.name == name }); at >= 0 {
		return &dimensions[at]
	}
	return nil
}

func (d *dimension) bounds(least, limit int) error {
	if least < d.min || limit > d.max || least > limit {
		return errScalingInvalid.New("MinCapacity and MaxCapacity are required and must be between %d and %d %s, not %d and %d.", d.min, d.max, d.unit, least, limit)
	}
	return nil
}

func scaleReplicas(s *state.State, c *records.Cache, n int) (err error) {
	if n > len(c.Shards[0].Nodes)-1 {
		_, err = increaseReplicaCount(s.Ctx, s, &api.IncreaseReplicaCountInput{ReplicationGroupId: c.ID, NewReplicaCount: &n, ApplyImmediately: true})
	} else {
		_, err = decreaseReplicaCount(s.Ctx, s, &api.DecreaseReplicaCountInput{ReplicationGroupId: c.ID, NewReplicaCount: &n, ApplyImmediately: true})
	}
	return err
}

func scaleShards(s *state.State, c *records.Cache, n int) error {
	_, err := modifyReplicationGroupShardConfiguration(s.Ctx, s, &api.ModifyReplicationGroupShardConfigurationInput{ReplicationGroupId: c.ID, NodeGroupCount: n, NodeGroupsToRemove: shardsBeyond(c, n), ApplyImmediately: true})
	return err
}

func scaleNodes(s *state.State, c *records.Cache, n int) error {
	in := &api.ModifyCacheClusterInput{CacheClusterId: c.ID, NumCacheNodes: &n, CacheNodeIdsToRemove: shardsBeyond(c, n)}
	return s.Update(func(s *state.State) error { return modifyCluster(s, in, nil) }) // the action would also apply pending changes
}

// shardsBeyond returns the IDs of all shards after the first n.
func shardsBeyond(c *records.Cache, n int) (ids []string) {
	for _, sh := range c.Shards[min(n, len(c.Shards)):] {
		ids = append(ids, sh.ID)
	}
	return ids
}

//go:build linux

// What can be scaled: replicas, shards, and the nodes of a memcached.

package service

import (
	"slices"

	"github.com/cachesrv/cachesrv/service/api"
)

// dimension is what can be scaled.
type dimension struct {
	name    string
	kind    string // of the resource's name
	unit    string // in sentences
	least   int
	most    int
	metrics map[string]predefined
	count   func(c *cache) int
	resize  func(s *Service, c *cache, n int) error
}

// predefined is a metric that falls as nodes of a dimension come.
type predefined struct{ metric, role string }

var dimensions = []dimension{
	{
		name: "elasticache:replication-group:Replicas", kind: "replication-group", unit: "replicas per shard", least: 1, most: mostReplicas,
		metrics: map[string]predefined{"ElastiCacheReplicaEngineCPUUtilization": {"EngineCPUUtilization", "Replica"}},
		count:   func(c *cache) int { return len(c.Shards[0].Nodes) - 1 },
		resize:  (*Service).scaleReplicas,
	},
	{
		name: "elasticache:replication-group:NodeGroups", kind: "replication-group", unit: "shards", least: 1, most: mostShards,
		metrics: map[string]predefined{
			"ElastiCachePrimaryEngineCPUUtilization":                  {"EngineCPUUtilization", "Primary"},
			"ElastiCacheDatabaseMemoryUsagePercentage":                {"DatabaseMemoryUsagePercentage", "Primary"},
			"ElastiCacheDatabaseMemoryUsageCountedForEvictPercentage": {"DatabaseMemoryUsageCountedForEvictPercentage", "Primary"},
		},
		count:  func(c *cache) int { return len(c.Shards) },
		resize: (*Service).scaleShards,
	},
	{
		name: "elasticache:cache-cluster:Nodes", kind: "cache-cluster", unit: "nodes", least: 1, most: 60,
		metrics: map[string]predefined{
			"ElastiCacheEngineCPUUtilization":          {"EngineCPUUtilization", ""},
			"ElastiCacheDatabaseMemoryUsagePercentage": {"DatabaseMemoryUsagePercentage", ""},
		},
		count:  func(c *cache) int { return len(c.Shards) },
		resize: (*Service).scaleNodes,
	},
}

func dimensionOf(name string) *dimension {
	if at := slices.IndexFunc(dimensions, func(d dimension) bool { return d.name == name }); at >= 0 {
		return &dimensions[at]
	}
	return nil
}

func (d *dimension) bounds(least, most int) error {
	if least < d.least || most > d.most || least > most {
		return wrongScaling.New("MinCapacity and MaxCapacity are required and must be between %d and %d %s, not %d and %d.", d.least, d.most, d.unit, least, most)
	}
	return nil
}

func (s *Service) scaleReplicas(c *cache, n int) (err error) {
	if n > len(c.Shards[0].Nodes)-1 {
		_, err = s.increaseReplicaCount(s.ctx, &api.IncreaseReplicaCountInput{ReplicationGroupId: c.ID, NewReplicaCount: &n, ApplyImmediately: true})
	} else {
		_, err = s.decreaseReplicaCount(s.ctx, &api.DecreaseReplicaCountInput{ReplicationGroupId: c.ID, NewReplicaCount: &n, ApplyImmediately: true})
	}
	return err
}

func (s *Service) scaleShards(c *cache, n int) error {
	_, err := s.modifyReplicationGroupShardConfiguration(s.ctx, &api.ModifyReplicationGroupShardConfigurationInput{ReplicationGroupId: c.ID, NodeGroupCount: n, NodeGroupsToRemove: c.beyond(n), ApplyImmediately: true})
	return err
}

func (s *Service) scaleNodes(c *cache, n int) error {
	_, err := s.modifyCacheCluster(s.ctx, &api.ModifyCacheClusterInput{CacheClusterId: c.ID, NumCacheNodes: &n, CacheNodeIdsToRemove: c.beyond(n), ApplyImmediately: true})
	return err
}

// beyond names the shards of a cache that are more than n, the latest first to go.
func (c *cache) beyond(n int) (ids []string) {
	for _, sh := range c.Shards[min(n, len(c.Shards)):] {
		ids = append(ids, sh.ID)
	}
	return ids
}

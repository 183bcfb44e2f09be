//go:build linux

package actions

import (
	"testing"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

// TestConversionRejectsOtherSecuritySettings: a request for a password or encryption that the cluster lacks is rejected, not ignored.
func TestConversionRejectsOtherSecuritySettings(t *testing.T) {
	for name, in := range map[string]*api.CreateReplicationGroupInput{
		"a password":            {AuthToken: "token-of-16-letters"},
		"users":                 {UserGroupIds: []string{"staff"}},
		"encryption in transit": {TransitEncryptionEnabled: new(true)},
		"encryption at rest":    {AtRestEncryptionEnabled: new(true)},
		"a security group":      {SecurityGroupIds: []string{"office"}}, // does not exist
	} {
		s := statetest.New(t, &records.Cache{ID: "solo", Shards: []*records.Shard{{ID: "0001", Primary: "solo", Nodes: []*records.Node{{ID: "solo"}}}}, CacheSpec: records.CacheSpec{Engine: records.EngineRedis, Port: 6379}})
		in.ReplicationGroupId, in.PrimaryClusterId = "shop", "solo"
		if _, err := createReplicationGroup(t.Context(), s, in); err == nil {
			t.Errorf("%s was passed over", name)
		}
	}
}

// TestChangeClusterEngine: Redis can be changed to Valkey, but not to Memcached.
func TestChangeClusterEngine(t *testing.T) {
	s := statetest.New(t, &records.Cache{ID: "solo", Shards: []*records.Shard{{ID: "0001", Primary: "solo", Nodes: []*records.Node{{ID: "solo"}}}}, CacheSpec: records.CacheSpec{Engine: records.EngineRedis, Version: "7.1", Parameters: "default.redis7", Port: 6379}})
	if _, err := modifyCacheCluster(t.Context(), s, &api.ModifyCacheClusterInput{CacheClusterId: "solo", Engine: records.EngineMemcached}); err == nil {
		t.Error("it became a memcached")
	}
	out, err := modifyCacheCluster(t.Context(), s, &api.ModifyCacheClusterInput{CacheClusterId: "solo", Engine: records.EngineValkey})
	if err != nil || out.CacheCluster.Engine != records.EngineValkey || out.CacheCluster.CacheParameterGroup.CacheParameterGroupName != "default.valkey8" {
		t.Errorf("%+v, %v", out, err)
	}
}

//go:build linux

// Invalid requests are rejected with ElastiCache's error codes, and create nothing.

package actions

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

func TestInvalidGroups(t *testing.T) {
	const value, combination = "InvalidParameterValue", "InvalidParameterCombination"
	for name, test := range map[string]struct {
		code string
		ask  api.CreateReplicationGroupInput
	}{
		"cluster mode without failover": {combination, api.CreateReplicationGroupInput{NumNodeGroups: new(2), AutomaticFailoverEnabled: new(false)}},
		"failover without a replica":    {combination, api.CreateReplicationGroupInput{AutomaticFailoverEnabled: new(true)}},
		"Multi-AZ without a replica":    {combination, api.CreateReplicationGroupInput{NumNodeGroups: new(2), MultiAZEnabled: new(true)}},
		"Multi-AZ without failover":     {combination, api.CreateReplicationGroupInput{NumCacheClusters: new(2), MultiAZEnabled: new(true)}},
		"zones of several shards":       {combination, api.CreateReplicationGroupInput{NumNodeGroups: new(2), PreferredCacheClusterAZs: []string{"us-east-1a"}}},
		"a token in clear text":         {value, api.CreateReplicationGroupInput{AuthToken: "token-of-16-letters"}},
		"a token and users":             {combination, api.CreateReplicationGroupInput{AuthToken: "token-of-16-letters", UserGroupIds: []string{"staff"}, TransitEncryptionEnabled: new(true)}},
		"memcached":                     {combination, api.CreateReplicationGroupInput{Engine: "memcached"}},
		"seven nodes":                   {value, api.CreateReplicationGroupInput{NumCacheClusters: new(7)}},
		"a name with two hyphens":       {value, api.CreateReplicationGroupInput{ReplicationGroupId: "a--b"}},
	} {
		s := statetest.New(t)

		if test.ask.ReplicationGroupId == "" {
			test.ask.ReplicationGroupId = "shop"
		}
		_, err := createReplicationGroup(context.Background(), s, &test.ask)
		var refused *api.Error
		if !errors.As(err, &refused) || refused.Code != test.code {
			t.Errorf("%s: %v, want %s", name, err, test.code)
		}
	}
}

// TestReplicasInClusterMode: automatic failover is enabled even without replicas.
func TestReplicasInClusterMode(t *testing.T) {
	c := &records.Cache{CacheSpec: records.CacheSpec{Cluster: true}}
	if err := errors.Join(setFailover(c, nil), checkReplicas(c, 0)); err != nil || !c.AutomaticFailover {
		t.Errorf("%+v, %v", c, err)
	}
	c = &records.Cache{}
	if err := setFailover(c, new(true)); err != nil || checkReplicas(c, 0) == nil || checkReplicas(c, 1) != nil {
		t.Errorf("%+v, %v", c, err)
	}
}

// TestInheritedSettingsCannotBeOverridden: a request that contradicts an inherited setting is rejected by name, and one that repeats it is
// accepted.
func TestInheritedSettingsCannotBeOverridden(t *testing.T) {
	solo := func(id string, group bool) *records.Cache {
		return &records.Cache{ID: id, Group: group, Shards: []*records.Shard{{ID: "0001", Primary: id, Nodes: []*records.Node{{ID: id}}}}, CacheSpec: records.CacheSpec{Engine: records.EngineRedis, Version: "7.1", NodeType: "cache.t4g.micro", Port: 6379}}
	}
	s := statetest.New(t, solo("solo", false), solo("shop", true))
	for name, ask := range map[string]func() error{
		"SnapshotName cannot": func() error {
			_, err := createReplicationGroup(t.Context(), s, &api.CreateReplicationGroupInput{ReplicationGroupId: "g", PrimaryClusterId: "solo", Engine: "redis", EngineVersion: "7.x", SnapshotName: "s"})
			return err
		},
		"EngineVersion, Port": func() error {
			_, err := createReplicationGroup(t.Context(), s, &api.CreateReplicationGroupInput{ReplicationGroupId: "g", PrimaryClusterId: "solo", EngineVersion: "6.2", Port: new(7000), CacheNodeType: "cache.t4g.micro"})
			return err
		},
		"CacheNodeType, SnapshotRetentionLimit": func() error {
			_, err := createCacheCluster(t.Context(), s, &api.CreateCacheClusterInput{CacheClusterId: "c", ReplicationGroupId: "shop", CacheNodeType: "cache.t4g.small", SnapshotRetentionLimit: new(3), Engine: "redis", NumCacheNodes: new(1)})
			return err
		},
		"Outposts": func() error {
			_, err := createReplicationGroup(t.Context(), s, &api.CreateReplicationGroupInput{ReplicationGroupId: "g", NodeGroupConfiguration: []api.NodeGroupConfiguration{{PrimaryOutpostArn: "arn"}}})
			return err
		},
		"0007": func() error {
			_, err := createReplicationGroup(t.Context(), s, &api.CreateReplicationGroupInput{ReplicationGroupId: "g", NodeGroupConfiguration: []api.NodeGroupConfiguration{{NodeGroupId: "0007"}}})
			return err
		},
	} {
		if err := ask(); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("want an error that names %s, got %v", name, err)
		}
	}
	if c := s.Groups().Rows["shop"]; len(c.Shards[0].Nodes) != 1 || s.Groups().Rows["g"] != nil {
		t.Error("something was made all the same")
	}
}

func TestNodeTypesAsEditorsSaveThem(t *testing.T) {
	s := statetest.New(t)
	for _, head := range []string{"\ufeff# ops\r\n", "# ops\r", "# first part\n\ufeff# ops\n", "\ufeff"} {
		if err := os.WriteFile(filepath.Join(s.Options.Dir, nodeTypesFile), []byte(head+"cache.own 64mb # small"), 0o600); err != nil {
			t.Fatal(err)
		}
		if size, err := memoryOf(s, "cache.own"); err != nil || size != 64<<20 {
			t.Errorf("node types after %q: %d, %v", head, size, err)
		}
	}
}

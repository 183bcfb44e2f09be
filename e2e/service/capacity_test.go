// Data is never moved into nodes that would evict it.

package service

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// smallService has node types with a maxmemory of 12 MB and of 48 MB.
func smallService(t *testing.T) *service {
	t.Helper()
	t.Parallel()
	s := newService(t)
	if err := os.WriteFile(filepath.Join(s.dir, "node-types"), []byte("cache.my.small 16mb\ncache.my.large 64mb\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return s
}

// store writes keys of 10 KB with a TTL, which the default policy may evict.
func (s *service) store(c redis.Cmdable, prefix string, keys int) {
	s.Helper()
	pipe, value := c.Pipeline(), strings.Repeat("v", 10_000)
	for i := range keys {
		pipe.Set(context.Background(), fmt.Sprint(prefix, i), value, time.Hour)
		if i%50 == 49 || i == keys-1 {
			if _, err := pipe.Exec(context.Background()); err != nil {
				s.Fatal(err)
			}
		}
	}
}

func (s *service) holds(c redis.Cmdable, keys int64) {
	s.Helper()
	if got, err := c.DBSize(context.Background()).Result(); got != keys {
		s.Fatalf("%d keys, want %d: %v", got, keys, err)
	}
}

func (s *service) smallShards(count int) *redis.ClusterClient {
	s.Helper()
	s.Must("CreateReplicationGroup", "ReplicationGroupId=wide", "ReplicationGroupDescription=for a test", "CacheNodeType=cache.my.small",
		fmt.Sprint("NumNodeGroups=", count), "ReplicasPerNodeGroup=0")
	c := redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{s.Available("wide").Front.String()}, DialTimeout: harness.Patience, ReadTimeout: harness.Patience})
	s.Cleanup(func() { _ = c.Close() })
	return c
}

func TestScaleInWithoutRoomIsRefused(t *testing.T) {
	s := smallService(t)
	c := s.smallShards(2)
	s.store(c, "key", 1400)
	s.Refused("InvalidParameterCombination", "ModifyReplicationGroupShardConfiguration", "ReplicationGroupId=wide", "NodeGroupCount=1",
		"NodeGroupsToRemove.NodeGroupToRemove.1=0002", "ApplyImmediately=true")
	s.holds(c, 1400)
}

// TestScaleInIsRolledBack has all keys of a shard in one slot. They would fit if they were spread over two others.
func TestScaleInIsRolledBack(t *testing.T) {
	s := smallService(t)
	c := s.smallShards(3)
	s.store(c, "{b}", 700) // slot 3300
	s.store(c, "{c}", 700) // slot 7365
	s.store(c, "{a}", 700) // slot 15495
	s.Must("ModifyReplicationGroupShardConfiguration", "ReplicationGroupId=wide", "NodeGroupCount=2", "NodeGroupsToRemove.NodeGroupToRemove.1=0003", "ApplyImmediately=true")
	g := s.Available("wide")
	if len(g.Shards) != 3 {
		t.Fatalf("%+v", g)
	}
	s.told("has run out of memory")
	for _, sh := range g.Shards {
		s.info(sh.Members[0].Endpoint, "maxmemory_policy", "volatile-lru")
	}
	for prefix, keys := range map[string]int{"{b}": 700, "{c}": 700, "{a}": 700} {
		names := make([]string, keys)
		for i := range names {
			names[i] = fmt.Sprint(prefix, i)
		}
		if got, err := c.Exists(context.Background(), names...).Result(); got != int64(keys) {
			t.Errorf("%d of %d keys of %s: %v", got, keys, prefix, err)
		}
	}
}

func TestDataThatDoesNotFitANode(t *testing.T) {
	s := smallService(t)
	create(s, "large", "1", "CacheNodeType=cache.my.large")
	create(s, "small", "1", "CacheNodeType=cache.my.small")
	large, small := s.Available("large").Shards[0].Primary, s.Available("small").Shards[0].Primary
	s.store(s.client(large), "key", 2000)

	s.Refused("InvalidParameterCombination", "ModifyReplicationGroup", "ReplicationGroupId=large", "CacheNodeType=cache.my.small", "ApplyImmediately=true")
	s.parameters("reserving", "reserved-memory-percent", "80")
	s.Refused("InvalidParameterCombination", "ModifyReplicationGroup", "ReplicationGroupId=large", "CacheParameterGroupName=reserving", "ApplyImmediately=true")
	s.parameters("used", "reserved-memory-percent", "20")
	s.Must("ModifyReplicationGroup", "ReplicationGroupId=large", "CacheParameterGroupName=used", "ApplyImmediately=true")
	s.Available("large")
	reserve := []string{"CacheParameterGroupName=used", "ParameterNameValues.ParameterNameValue.1.ParameterName=reserved-memory-percent"}
	s.Refused("InvalidParameterCombination", "ModifyCacheParameterGroup", append(reserve, "ParameterNameValues.ParameterNameValue.1.ParameterValue=80")...)
	s.Must("ModifyCacheParameterGroup", append(reserve, "ParameterNameValues.ParameterNameValue.1.ParameterValue=25")...)
	for _, action := range []string{"TestMigration", "StartMigration"} {
		s.Refused("InvalidParameterCombination", action, "ReplicationGroupId=small", "CustomerNodeEndpointList.member.1.Address="+large.Address, "CustomerNodeEndpointList.member.1.Port=6379")
	}
	s.holds(s.client(large), 2000)

	s.Must("CreateSnapshot", "ReplicationGroupId=large", "SnapshotName=large")
	s.snapshot("large")
	create(s, "restored", "1", "CacheNodeType=cache.my.small", "SnapshotName=large")
	var status string
	harness.Eventually(t, harness.Patience, "the restore ends", func() (bool, string) {
		g, err := s.Group("restored")
		if err != nil {
			return false, err.Error()
		}
		status = g.Status
		return status != "creating", status
	})
	if status != "create-failed" {
		t.Fatalf("20 MB in a node of 12 MB: %s", status)
	}
	s.told("cannot be restored")
	harness.Eventually(t, harness.Patience, "its server has ended", func() (bool, string) { return s.servers()["restored-001"] == 0, "" })
	s.Must("DeleteReplicationGroup", "ReplicationGroupId=restored")
	s.Deleted("restored")

	// A cache that is full can be restored into its own node type.
	s.store(s.client(small), "key", 2000)
	s.Must("CreateSnapshot", "ReplicationGroupId=small", "SnapshotName=full")
	s.snapshot("full")
	keys, err := s.client(small).DBSize(context.Background()).Result()
	if err != nil || keys == 2000 {
		t.Fatalf("%d keys: %v", keys, err)
	}
	create(s, "restored", "1", "CacheNodeType=cache.my.small", "SnapshotName=full")
	s.holds(s.client(s.Available("restored").Shards[0].Primary), keys)
}

func TestSmallerMemcachedIsRefused(t *testing.T) {
	s := smallService(t)
	s.Must("CreateCacheCluster", "CacheClusterId=pages", "Engine=memcached", "CacheNodeType=cache.my.large")
	at := s.cluster("pages").Nodes[0].Endpoint
	for i := range 20 {
		s.put(at, fmt.Sprint("page", i), strings.Repeat("v", 900_000))
	}
	s.Refused("InvalidParameterCombination", "ModifyCacheCluster", "CacheClusterId=pages", "CacheNodeType=cache.my.small", "ApplyImmediately=true")
	s.tell(at, "flush_all\r\n", "OK\r\n")
	s.Must("ModifyCacheCluster", "CacheClusterId=pages", "CacheNodeType=cache.my.small", "ApplyImmediately=true")
}

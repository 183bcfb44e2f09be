// Every data type and state through the ways in which the service moves data. See package crossing for the other ways.

package service

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/e2e/internal/dataset"
)

// nodeKind is the kind of all nodes of one run of a way.
type nodeKind struct{ tiered bool }

func withAndWithoutTier(t *testing.T, way func(t *testing.T, k nodeKind)) {
	t.Parallel()
	for name, tiered := range map[string]bool{"memory": false, "tier": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			way(t, nodeKind{tiered})
		})
	}
}

// define makes the type with a tier so small that the ballast exceeds the memory of three shards.
func (nodeKind) define(s *service) {
	s.Helper()
	if err := os.WriteFile(filepath.Join(s.dir, "node-types"), []byte("cache.r6gd.xlarge 16mb\n"), 0o600); err != nil {
		s.Fatal(err)
	}
}

// create makes a group in cluster mode, without replicas.
func (k nodeKind) create(s *service, id string, shards int, more ...string) dataset.Cache {
	s.Helper()
	k.define(s)
	more = append(more, "ReplicationGroupId="+id, "ReplicationGroupDescription=for a test", fmt.Sprint("NumNodeGroups=", shards), "ReplicasPerNodeGroup=0", "ClusterMode=enabled")
	if k.tiered {
		more = append(more, "CacheNodeType=cache.r6gd.xlarge", "DataTieringEnabled=true")
	} else {
		more = append(more, "CacheNodeType=cache.t4g.micro")
	}
	s.Must("CreateReplicationGroup", more...)
	return k.cache(s, id, shards)
}

// cache waits until a group is available, and requires a number of shards.
func (k nodeKind) cache(s *service, id string, shards int) dataset.Cache {
	s.Helper()
	g := s.Available(id)
	if len(g.Shards) != shards {
		s.Fatalf("%s has %d shards, want %d", id, len(g.Shards), shards)
	}
	return dataset.Cache{Addrs: []string{g.Front.String()}, Tiered: k.tiered, Managed: true}
}

func (k nodeKind) fill(t *testing.T, source dataset.Cache, uses ...dataset.Mechanism) *dataset.Dataset {
	t.Helper()
	o := dataset.Options{Uses: uses}
	if k.tiered {
		o.Ballast = 36 << 20
	}
	return dataset.New(t, source, o)
}

func TestCrossingRestoreIntoOtherShards(t *testing.T) {
	withAndWithoutTier(t, func(t *testing.T, k nodeKind) {
		s := newService(t)
		source := k.create(s, "two", 2)
		d := k.fill(t, source, dataset.Saved)
		restore := func(from, to string, shards int) dataset.Cache {
			d.PointInTime(func() {
				s.Must("CreateSnapshot", "ReplicationGroupId="+from, "SnapshotName="+from)
				s.snapshot(from)
			})
			d.Pause()
			return k.create(s, to, shards, "SnapshotName="+from)
		}
		more := restore("two", "three", 3)
		d.Compare("a restore into more shards", more)
		d.Resume(more)
		d.Check("a restore into fewer shards", restore("three", "again", 2))
	})
}

func TestCrossingServiceReplacesShard(t *testing.T) {
	withAndWithoutTier(t, func(t *testing.T, k nodeKind) {
		s := newService(t)
		d := k.fill(t, k.create(s, "shop", 1), dataset.NewShard)
		s.Must("ModifyReplicationGroupShardConfiguration", "ReplicationGroupId=shop", "NodeGroupCount=2", "ApplyImmediately=true")
		k.cache(s, "shop", 2)
		s.Must("ModifyReplicationGroupShardConfiguration", "ReplicationGroupId=shop", "NodeGroupCount=1", "ApplyImmediately=true", "NodeGroupsToRemove.NodeGroupToRemove.1=0001")
		replaced := k.cache(s, "shop", 1)
		d.AwaitWrites()
		d.Check("the replacement of a shard by the service", replaced)
	})
}

func TestCrossingGlobalDatastore(t *testing.T) {
	withAndWithoutTier(t, func(t *testing.T, k nodeKind) {
		us, eu := newRegion(t, "us-east-1"), newRegion(t, "eu-west-1")
		us.pair(eu)
		k.define(eu.service)
		primary := k.create(us.service, "shop", 1)
		d := k.fill(t, primary, dataset.Replicated, dataset.NewShard)
		us.createDatastore()
		eu.join()
		eu.DatastoreReady(datastoreID, us.name, 2)
		us.Must("IncreaseNodeGroupsInGlobalReplicationGroup", "GlobalReplicationGroupId="+datastoreID, "ApplyImmediately=true", "NodeGroupCount=2")
		us.DatastoreReady(datastoreID, us.name, 2)
		eu.DatastoreReady(datastoreID, us.name, 2)
		secondary := k.cache(eu.service, "shop", 2)
		d.AwaitWrites()
		d.AwaitReplicated(primary, secondary)
		d.Compare("a new shard of a secondary region", secondary)

		d.Resume(primary)
		us.Must("FailoverGlobalReplicationGroup", eu.promotion()...)
		us.DatastoreReady(datastoreID, eu.name, 2)
		eu.DatastoreReady(datastoreID, eu.name, 2)
		d.Check("a failover between regions", secondary)
	})
}

// A serverless cache has no tier. A client cannot tell that nodes change, so every state must survive while its connection
// stays open. That includes the scripts that it has sent with EVAL.
func TestCrossingServerless(t *testing.T) {
	t.Parallel()
	s := newService(t, "--serverless-shard-size=32mb")
	s.Must("CreateServerlessCache", "ServerlessCacheName=shop", "Engine=valkey")
	cache := dataset.Cache{Addrs: []string{s.Serverless("shop").Endpoint.String()}, TLS: s.trust(), Managed: true}
	d := dataset.New(t, cache, dataset.Options{SameConnection: true, Refused: map[string]string{"quotas": "is not supported", "limits": "is not supported"}})
	awaitShards := func(way string, holds func(shards int) bool) {
		d.ReadUntil(way, cache, 100*time.Millisecond, func() (bool, string) {
			r := s.serverlessRecord("shop")
			return r.Status == "available" && holds(len(r.Shards)), fmt.Sprint(r)
		})
	}
	d.Grow(cache, 34<<20)
	awaitShards("the split of a serverless cache", func(shards int) bool { return shards > 1 })
	d.AwaitWrites()
	d.Compare("the split of a serverless cache", cache)

	d.Resume(cache)
	d.Shrink(cache)
	awaitShards("the merge of a serverless cache", func(shards int) bool { return shards == 1 })
	d.AwaitWrites()
	d.Check("the merge of a serverless cache", cache)
}

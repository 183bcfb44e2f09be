//go:build linux

// Whole operations, from the API action to the fake servers, in virtual time.

package controller

import (
	"errors"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

func (w *world) createShop() *fakeServer {
	w.t.Helper()
	w.call("CreateReplicationGroup", &api.CreateReplicationGroupInput{ReplicationGroupId: "shop", CacheNodeType: "cache.t4g.micro",
		NumCacheClusters: new(2), AutomaticFailoverEnabled: new(true)})
	return w.awaitHealthy("creation", 2)
}

// lifecycle takes a group through creation, failover, scaling out, a switchover, scaling in and deletion.
func (w *world) lifecycle() {
	w.t.Helper()
	first := w.createShop()
	first.Kill()
	second := w.awaitHealthy("failover", 2)
	if second.node == first.node {
		w.t.Errorf("the crashed primary was restarted instead of replaced")
	}
	w.call("IncreaseReplicaCount", &api.IncreaseReplicaCountInput{ReplicationGroupId: "shop", NewReplicaCount: new(2), ApplyImmediately: true})
	w.awaitHealthy("scale-out", 3)
	w.call("ModifyReplicationGroup", &api.ModifyReplicationGroupInput{ReplicationGroupId: "shop", PrimaryClusterId: "shop-003"})
	if third := w.awaitHealthy("switchover", 3); third.node != "shop-003" {
		w.t.Errorf("the primary is %s after the switchover", third.node)
	}
	w.call("DecreaseReplicaCount", &api.DecreaseReplicaCountInput{ReplicationGroupId: "shop", NewReplicaCount: new(1), ApplyImmediately: true})

	w.awaitHealthy("scale-in", 2)
	w.call("DeleteReplicationGroup", &api.DeleteReplicationGroupInput{ReplicationGroupId: "shop"})
	w.await("deletion", func() bool { return w.shop() == nil && len(w.servers) == 0 })
}

// withRestarts runs a scenario without a crash, and then once per step with a crash of the service after that step.
func withRestarts(t *testing.T, scenario func(w *world), wantEvents ...string) {
	withRestartsEvery(t, 1, scenario, wantEvents...)
}

// withRestartsEvery is withRestarts for one step in every stride.
func withRestartsEvery(t *testing.T, stride int, scenario func(w *world), wantEvents ...string) {
	steps := 0
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		scenario(w)
		w.locked(func() { steps = w.steps })
		for _, want := range wantEvents {
			if !slices.Contains(events(w.s), want) {
				t.Errorf("no event %q in %q", want, events(w.s))
			}
		}
	})
	for step := (stride + 1) / 2; step <= steps; step += stride {
		t.Run(strconv.Itoa(step), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				w.locked(func() { w.crashAt = step })
				scenario(w)
			})
		})
	}
}

func TestReplicationGroupLifecycle(t *testing.T) {
	withRestarts(t, (*world).lifecycle, "Replication group shop created", "Failover from primary node shop-001 to replica node shop-002 completed",
		"Added cache node shop-003", "Removed cache node shop-002", "Replication group shop deleted")
}

func TestClusterModeLifecycle(t *testing.T) {
	withRestarts(t, func(w *world) {
		w.call("CreateReplicationGroup", &api.CreateReplicationGroupInput{ReplicationGroupId: "shop", CacheNodeType: "cache.t4g.micro",
			ClusterMode: "enabled", ReplicasPerNodeGroup: new(1)})
		w.awaitCluster("creation", 1)
		w.locked(func() {
			w.servers["shop-0001-001"].Kill()
			w.servers["shop-0001-002"].clusterInfo() // the cluster's election
		})
		w.awaitCluster("failover", 1)
		w.call("ModifyReplicationGroupShardConfiguration", &api.ModifyReplicationGroupShardConfigurationInput{ReplicationGroupId: "shop",
			NodeGroupCount: 2, ApplyImmediately: true})
		w.awaitCluster("scale-out", 2)
		w.call("ModifyReplicationGroupShardConfiguration", &api.ModifyReplicationGroupShardConfigurationInput{ReplicationGroupId: "shop",
			NodeGroupCount: 1, NodeGroupsToRemove: []string{"0001"}, ApplyImmediately: true})
		w.awaitCluster("scale-in", 1)
	}, "Failover from primary node shop-0001-001 to replica node shop-0001-002 completed")
}

// TestNodeChangesOwner: a server keeps running while its cache cluster becomes a group, and a cluster again.
func TestNodeChangesOwner(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		standalone := func() bool {
			c := w.s.Clusters().Rows["solo"]
			return c != nil && c.Status == records.StatusAvailable && w.shop() == nil && len(w.servers) == 1
		}
		w.call("CreateCacheCluster", &api.CreateCacheClusterInput{CacheClusterId: "solo", Engine: "redis", CacheNodeType: "cache.t4g.micro"})
		w.await("creation", standalone)
		w.call("CreateReplicationGroup", &api.CreateReplicationGroupInput{ReplicationGroupId: "shop", PrimaryClusterId: "solo", NumCacheClusters: new(2)})
		primary := w.awaitHealthy("conversion", 2)
		w.call("DeleteReplicationGroup", &api.DeleteReplicationGroupInput{ReplicationGroupId: "shop", RetainPrimaryCluster: new(true)})
		w.await("retention", standalone)
		w.locked(func() {
			if primary.node != "solo" || !primary.Alive() || len(w.launches) != 2 {
				t.Errorf("%s is alive: %t, after %d launches", primary.node, primary.Alive(), len(w.launches))
			}
		})
	})
}

func TestMemcachedLifecycle(t *testing.T) {
	withRestarts(t, func(w *world) {
		serving := func(nodes int) func() bool {
			return func() bool {
				c := w.s.Clusters().Rows["items"]
				return c.Status == records.StatusAvailable && len(w.servers) == nodes && !slices.ContainsFunc(c.Shards, func(sh *records.Shard) bool {
					p := w.servers[sh.Primary]
					return !p.writable() || !p.memcached || !p.sockets[c.HostPort(sh.Endpoint)] || !p.sockets[c.HostPort(c.Configuration)]
				})
			}
		}
		w.call("CreateCacheCluster", &api.CreateCacheClusterInput{CacheClusterId: "items", Engine: "memcached", CacheNodeType: "cache.t4g.micro"})
		w.await("creation", serving(1))
		w.call("ModifyCacheCluster", &api.ModifyCacheClusterInput{CacheClusterId: "items", NumCacheNodes: new(3)})
		w.await("scale-out", serving(3))
		w.locked(func() { w.servers["items.0002"].Kill() })
		w.await("restart", serving(3))
		w.call("ModifyCacheCluster", &api.ModifyCacheClusterInput{CacheClusterId: "items", NumCacheNodes: new(2), CacheNodeIdsToRemove: []string{"0001"}})
		w.await("scale-in", serving(2))
	})
}

const leaseDuration = 3 * time.Second

func (w *world) loseHost(id string) {
	w.locked(func() { w.lost[id] = true })
	w.fleet.Lose(id, leaseDuration)
}

func TestLostHost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		first, lostAt := w.createShop(), time.Now()
		w.loseHost(first.host)
		w.await("failover", func() bool { return w.servers["shop-002"].writable() })
		if took := time.Since(lostAt); took < leaseDuration || took > leaseDuration+resyncPeriod+time.Second {
			t.Errorf("the replica was promoted after %s", took)
		}
		w.awaitHealthy("rebuild", 2)
		if _, n := w.shop().Find(first.node); n.Host == first.host || time.Since(lostAt) < w.s.Options.ReplaceAfter {
			t.Errorf("after %s the lost node is on host %s", time.Since(lostAt), n.Host)
		}
	})
}

// TestHeartbeatDuringASlowPromotion: a host returns while the failover of its primary is being committed.
func TestHeartbeatDuringASlowPromotion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		first := w.createShop()
		heartbeat := func() []string {
			return statetest.Must[[]string](t)(w.manager.Heartbeat(first.host, *w.s.Hosts().Rows[first.host]))
		}
		if got := heartbeat(); !slices.Equal(got, []string{first.node}) {
			t.Errorf("primaries before the failover: %q", got)
		}
		synctest.Wait()
		release, committing := make(chan struct{}), false
		w.fleet.BeforeCommit = func([]records.Write) error {
			w.locked(func() { committing = true })
			<-release
			return nil
		}
		w.loseHost(first.host)
		w.await("commit", func() bool { return committing })
		out := call(t, w.s, "DescribeReplicationGroups", &api.DescribeReplicationGroupsInput{ReplicationGroupId: "shop"})
		if role := out.(*api.DescribeReplicationGroupsOutput).ReplicationGroups[0].NodeGroups[0].NodeGroupMembers[0].CurrentRole; role != "primary" {
			t.Errorf("a reader sees the uncommitted failover: %s is a %s", first.node, role)
		}
		if got := heartbeat(); len(got) != 0 {
			t.Errorf("the host would not fence %q", got)
		}
		close(release)
		w.await("failover", func() bool { return w.shop().Shards[0].Primary == "shop-002" })
	})
}

func TestLaunchErrorsBackOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.locked(func() { w.launchError = errors.New("no such program") })
		w.call("CreateReplicationGroup", &api.CreateReplicationGroupInput{ReplicationGroupId: "shop", CacheNodeType: "cache.t4g.micro"})
		w.await("failure", func() bool { return w.shop().Status == records.StatusFailed })
		w.locked(func() {
			for i := 1; i < maxStartFailures; i++ {
				if gap, want := w.launches[i].Sub(w.launches[i-1]), 50*time.Millisecond<<i; gap < want || gap > want+slowPoll {
					t.Errorf("start %d came after %s, want %s", i+1, gap, want)
				}
			}
			w.launchError = nil
		})
		w.awaitHealthy("recovery", 1)
	})
}

func TestCommitErrorsBackOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		first := w.createShop()
		synctest.Wait()
		var attempts []time.Time
		w.fleet.BeforeCommit = func([]records.Write) (err error) {
			w.locked(func() {
				if len(attempts) < 10 {
					attempts, err = append(attempts, time.Now()), errors.New("disk full")
					if w.servers["shop-002"].writable() {
						t.Error("a replica was promoted before the decision was committed")
					}
				}
			})
			return err
		}
		first.Kill()
		w.awaitHealthy("failover", 2)
		for i, ms := range []int{10, 20, 40, 80, 160, 320, 640, 1000, 1000} {
			if gap := attempts[i+1].Sub(attempts[i]); gap != time.Duration(ms)*time.Millisecond {
				t.Errorf("retry %d came after %s, want %d ms", i+1, gap, ms)
			}
		}
	})
}

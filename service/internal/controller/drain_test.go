//go:build linux

package controller

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/datadir"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

// host describes the host with an ID, which is also its address.
func (w *world) host(id string) api.Host {
	hosts := call(w.t, w.s, "DescribeHosts", &api.DescribeHostsInput{}).(*api.DescribeHostsOutput).Hosts
	return hosts[slices.IndexFunc(hosts, func(h api.Host) bool { return h.Address == id })]
}

func (w *world) drain(id string) {
	w.t.Helper()
	w.call("DrainHost", &api.DrainHostInput{Address: id})
	w.await("drain", func() bool { return w.host(id).DrainStatus == "drained" })
}

func TestDrainReplicationGroup(t *testing.T) {
	withRestarts(t, func(w *world) {
		first := w.createShop()
		w.drain(first.host)
		second := w.awaitHealthy("handover", 2)
		if second == first {
			w.t.Fatal("the primary has not moved")
		}
		second.Kill() // the only replica is better than no primary, and then hands the role back
		w.await("the second handover", func() bool { return w.servers[second.node] != second && w.shop().Shards[0].Primary == second.node })
		w.awaitHealthy("the second handover", 2)
	}, "Replication group shop is promoting shop-002, because shop-001 is on host 1, which is drained")
}

func TestDrainOtherKinds(t *testing.T) {
	for name, create := range map[string]func(w *world){
		"cluster mode": func(w *world) {
			w.call("CreateReplicationGroup", &api.CreateReplicationGroupInput{ReplicationGroupId: "shop", CacheNodeType: "cache.t4g.micro",
				ClusterMode: "enabled", NumNodeGroups: new(4), ReplicasPerNodeGroup: new(1)})
		},
		"serverless": func(w *world) { w.createServerless("shop", nil) },
		"memcached": func(w *world) {
			w.call("CreateCacheCluster", &api.CreateCacheClusterInput{CacheClusterId: "items", Engine: "memcached", CacheNodeType: "cache.t4g.micro",
				NumCacheNodes: new(3), Port: new(6379), WarmStandbyEnabled: new(true)})
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				create(w)
				available := func() bool { return w.s.Caches()[0].Status == records.StatusAvailable }
				w.await("creation", available)
				host := w.s.Caches()[0].FallbackNode().Host
				w.drain(host)
				w.await("the end of the moves", available)
				w.locked(func() {
					for _, p := range w.servers {
						if p.host == host && p.Alive() && p.follows == "" {
							t.Errorf("%s is still a primary or gateway on the drained host", p.node)
						}
					}
				})
			})
		})
	}
}

func TestDrainedHostGetsNoNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.drain("1")
		w.drain("2")
		w.call("UndrainHost", &api.UndrainHostInput{Address: "2"})
		w.s.Close() // the leader records itself anew, as a heartbeat does
		w.open()
		if _, err := w.manager.Heartbeat("1", records.Host{Address: "1", Zone: "us-east-1a", Memory: 1 << 40}); err != nil {
			t.Fatal(err)
		}
		w.createShop()
		if h := w.host("1"); h.DrainStatus != "drained" || len(h.CacheNodes) > 0 || len(w.host("2").CacheNodes) != 1 {
			t.Errorf("%+v, %+v", h, w.host("2"))
		}
	})
}

func TestDrainReportsWhatCannotMove(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		first := w.createShop()
		replica := w.servers["shop-002"]
		expect := func(status, message string) {
			t.Helper()
			w.pass(time.Minute)
			if h := w.host(first.host); h.DrainStatus != "draining" || h.CacheNodes[0].DrainStatus != status || h.CacheNodes[0].DrainMessage != message {
				t.Errorf("%+v, want %s: %s", h, status, message)
			}
		}
		w.locked(func() { replica.health = overMemory })
		w.call("DrainHost", &api.DrainHostInput{Address: first.host})
		expect("pending", "its replicas are not in sync, healthy and ready yet")
		w.drain(replica.host)
		w.locked(func() { replica.health = "" })
		expect("blocked", "its replicas are on hosts that are drained or silent")
	})
}

func (w *world) markBehind(p *fakeServer) {
	if err := os.WriteFile(filepath.Join(w.fleet.Machines[p.host].StagingDir(p.node), datadir.BehindFile), []byte("{}"), 0o600); err != nil {
		w.t.Fatal(err)
	}
}

// TestClusterReplicaLeftBehindByAStop: the replica's host was shut down before the primary's, and is back first.
func TestClusterReplicaLeftBehindByAStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.call("CreateReplicationGroup", &api.CreateReplicationGroupInput{ReplicationGroupId: "shop", CacheNodeType: "cache.t4g.micro",
			ClusterMode: "enabled", ReplicasPerNodeGroup: new(1)})
		w.awaitCluster("creation", 1)
		primary, replica := w.servers["shop-0001-001"], w.servers["shop-0001-002"]
		w.markBehind(replica)
		w.fleet.Lose(primary.host, 3*time.Second)
		w.locked(func() { w.lost[primary.host] = true })
		began := time.Now()
		replica.Kill()
		w.await("the start of the replica", func() bool { return w.servers[replica.node] != replica })
		if time.Since(began) < w.s.Options.ReplaceAfter || w.countEvents("no replica is known to have its latest writes") != 1 {
			t.Errorf("started after %s; events: %q", time.Since(began), events(w.s))
		}
	})
}

// TestReplicaLeftBehindByAStop: the primary's host has stopped with writes that only its own disk has.
func TestReplicaLeftBehindByAStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		first := w.createShop()
		replica := w.servers["shop-002"]
		w.markBehind(replica)
		w.locked(func() {
			w.acked++
			first.offset, w.lost[first.host] = w.acked, true
		})
		w.fleet.Lose(first.host, 3*time.Second)
		w.await("the outage", func() bool { return w.hasEvent("no replica is known to have its latest writes") })
		w.locked(func() { w.lost[first.host] = false })
		w.fleet.RecordHeartbeat(first.host)
		if w.awaitHealthy("the host's return", 2) != first {
			t.Error("the replica was promoted")
		}
	})
}

// TestNewShardGetsItsReplicaFirst: the host of the new shard's replica is lost. The fake rebalance checks the order.
func TestNewShardGetsItsReplicaFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.call("CreateReplicationGroup", &api.CreateReplicationGroupInput{ReplicationGroupId: "shop", CacheNodeType: "cache.t4g.micro",
			ClusterMode: "enabled", ReplicasPerNodeGroup: new(1)})
		w.awaitCluster("creation", 1)
		w.drain("1") // so that the host that is lost below has only replicas
		w.awaitCluster("handover", 1)
		w.call("UndrainHost", &api.UndrainHostInput{Address: "1"})
		w.locked(func() { w.launchError = os.ErrPermission })
		w.call("ModifyReplicationGroupShardConfiguration", &api.ModifyReplicationGroupShardConfigurationInput{ReplicationGroupId: "shop",
			NodeGroupCount: 2, ApplyImmediately: true})
		host, began := w.shop().Shards[1].Nodes[1].Host, time.Now()
		w.fleet.Lose(host, 0)
		w.locked(func() { w.launchError, w.lost[host] = nil, true })
		w.await("scale-out", func() bool { return w.shop().Shards[1].Slots != "" })
		if time.Since(began) >= w.s.Options.ReplaceAfter {
			t.Error("the empty replica was not moved at once")
		}
	})
}

//go:build linux

package controller

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

// The health fields of INFO, for fakeServer.health.
const (
	stalledBriefly = "health_conditions:stalled\r\nhealth_ready:0\r\nhealth_reason:stalled: a script\r\nhealth_election:last\r\n"
	stalledForGood = stalledBriefly + "health_step_down:1\r\n"
	overMemory     = "health_conditions:over-memory\r\nhealth_ready:0\r\nhealth_reason:over-memory: six times\r\nhealth_election:last\r\n"
	indexing       = "health_conditions:indexing\r\nhealth_ready:0\r\nhealth_election:later\r\n"
)

func (w *world) countEvents(part string) int {
	return len(slices.DeleteFunc(events(w.s), func(text string) bool { return !strings.Contains(text, part) }))
}

// pass lets virtual time pass, through any crashes of the service.
func (w *world) pass(d time.Duration) {
	w.t.Helper()
	end := time.Now().Add(d)
	w.await("the end of a wait", func() bool { return time.Now().After(end) })
}

// TestStalledPrimaryIsReplaced: the replica is promoted only when it has the last write, and never beside a primary
// with a lease.
func TestStalledPrimaryIsReplaced(t *testing.T) {
	withRestarts(t, func(w *world) {
		first := w.createShop()
		replica := w.servers["shop-002"]
		w.locked(func() {
			w.acked++
			first.offset, first.health, replica.lags = w.acked, stalledForGood, true
		})
		w.await("fencing", func() bool { return first.noLease })
		w.pass(300 * time.Millisecond)
		w.locked(func() { replica.lags = false })
		w.await("the end of the fence", func() bool { return first.follows != "" && !first.noLease && !w.shop().Shards[0].Nodes[0].Fenced })
		if w.awaitHealthy("failover", 2) != replica {
			w.t.Error("the stalled primary has kept its role")
		}
	}, "Cache node shop-001 has the condition stalled (stalled: a script)", "Failover from primary node shop-001 to replica node shop-002 completed")
}

func TestRecoveredPrimaryGetsItsLeaseBack(t *testing.T) {
	withRestarts(t, func(w *world) {
		first := w.createShop()
		replica := w.servers["shop-002"]
		w.locked(func() {
			w.acked++
			first.offset, first.health, replica.lags = w.acked, stalledForGood, true
		})
		w.await("fencing", func() bool { return first.noLease })
		w.locked(func() { first.health = "" })
		if w.awaitHealthy("recovery", 2) != first {
			w.t.Error("a replica without the last write was promoted")
		}
	}, "Cache node shop-001 no longer has the condition stalled")
}

func TestStalledPrimaryIsReplacedOnRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		first := w.createShop()
		w.locked(func() { first.health = stalledBriefly })
		w.pass(20 * time.Second)
		if w.shop().Shards[0].Primary != first.node {
			t.Fatal("the primary was replaced before it asked for that")
		}
		w.call("ModifyReplicationGroup", &api.ModifyReplicationGroupInput{ReplicationGroupId: "shop", PrimaryClusterId: "shop-002"})
		if w.awaitHealthy("switchover", 2) == first {
			t.Error("the primary has kept its role")
		}
	})
}

func TestPrimaryStaysWithoutAHealthyReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		first := w.createShop()
		w.locked(func() { first.health, w.servers["shop-002"].health = stalledForGood, overMemory })
		w.pass(time.Minute)
		w.s.Close() // another leader does not repeat the events
		w.open()
		w.pass(time.Minute)
		if w.awaitHealthy("no failover", 2) != first || w.countEvents("has the condition") != 2 || !w.hasEvent("is impaired: primary node shop-001 reports stalled") {
			t.Errorf("events: %q", events(w.s))
		}
	})
}

func TestUpdateWaitsForIndexes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		first := w.createShop()
		w.locked(func() { w.healthAtStart = indexing })
		w.install()
		w.awaitUpdates("not-applied 0/2")
		w.applyUpdate()
		w.awaitUpdates("in-progress 1/2")
		w.pass(time.Minute)
		w.locked(func() {
			c := w.shop()
			if sh := c.Shards[0]; sh.Primary != first.node || !first.sockets[c.HostPort(sh.Reader)] || w.servers["shop-002"].sockets[c.HostPort(sh.Reader)] {
				t.Error("a node that is rebuilding its indexes serves clients")
			}
			w.healthAtStart, w.servers["shop-002"].health = "", ""
		})
		w.awaitUpdates("complete 2/2")
		if w.awaitHealthy("update", 2); w.hasEvent("condition") {
			t.Errorf("events: %q", events(w.s))
		}
	})
}

func TestIdentity(t *testing.T) {
	ctl, c, _ := threeNodes(t)
	identity := func(node int) string { return nodeSettings(ctl.s, c, c.Shards[0].Nodes[node])[identitySetting] }
	first := identity(0)
	if first == "" || identity(1) != first {
		t.Errorf("the nodes of a shard have %q and %q", first, identity(1))
	}
	if c.Enabling, c.Shards[0].Nodes[1].ClusterMode = true, true; identity(1) != first {
		t.Error("the primary would refuse the first node in cluster mode")
	}
	if c.Secret = "of another cache"; identity(0) == first {
		t.Error("a later cache with the same name has the same identity")
	}
	if c.Migration = (&records.MigrationSource{}); identity(0) != "" {
		t.Error("the primary would refuse the source of its migration")
	}
}

// TestIdentityIsWithheldFromEarlierReleases: a server rejects a file with a setting that it does not know.
func TestIdentityIsWithheldFromEarlierReleases(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.createShop()
		has := func() bool {
			text, _ := w.fleet.Machines["2"].Read("shop-002", "settings.yaml")
			return strings.Contains(string(text), identitySetting)
		}
		if w.shop().Shards[0].Nodes[1].Host != "2" || has() {
			t.Fatal("a node on a host of an earlier release has the setting")
		}
		if _, err := w.manager.Heartbeat("2", records.Host{Address: "2", Zone: "us-east-1b", Identities: true}); err != nil {
			t.Fatal(err)
		}
		w.call("ModifyReplicationGroup", &api.ModifyReplicationGroupInput{ReplicationGroupId: "shop", SnapshotRetentionLimit: new(1)})
		if w.awaitHealthy("new settings", 2); has() {
			t.Error("a running server of an earlier release has the setting")
		}
		w.locked(func() { w.servers["shop-002"].Kill() })
		w.await("the setting after a restart", has)
	})
}

//go:build linux

// Members of a global datastore on fake hosts, with a fake primary region.

package controller

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/cachesrv/cachesrv/core/racing"
	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/datadir"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// fakeRegions is the world's part in a global datastore. world.mu guards it.
type fakeRegions struct {
	linkDown bool
	missing  int    // the secondary regions without a link
	readOnly bool   // the member has been reported as read-only
	tooOld   bool   // servers that start are of an earlier release
	saved    string // the copy that heads report

	quarantined []string // the nodes whose files were moved to lost/
}

// memberSettings are the global-* settings that a fake server has loaded.
type memberSettings struct {
	role, epoch, upstream string
	unsupported           bool
}

// loadMemberSettings reads the server's settings file. w.mu is held.
func (p *fakeServer) loadMemberSettings() {
	var settings map[string]string
	text, err := p.w.fleet.Machines[p.host].Read(p.node, datadir.SettingsFile)
	if err == nil {
		err = yaml.Unmarshal(text, &settings)
	}
	if err != nil || p.global.unsupported && settings["global-role"] != "" {
		p.w.t.Errorf("%s cannot load its settings: %v\n%s", p.node, err, text)
	}
	p.global.role, p.global.epoch, p.global.upstream = settings["global-role"], settings["global-epoch"], strings.Replace(settings["global-upstream"], " ", ":", 1)
	if p.cluster && !p.joined && p.global.upstream != "" && p.loads > 1 {
		p.w.t.Errorf("%s has an upstream outside the cluster", p.node)
	}
}

// checkReadOnly is called whenever a server becomes a primary. w.mu is held.
func (p *fakeServer) checkReadOnly() {
	if p.w.regions.readOnly && p.writable() && p.global.role != "fenced" && p.global.role != "secondary" {
		p.w.t.Errorf("%s accepts writes in a read-only region", p.node)
	}
}

// globalInfo returns the global fields of INFO. A head with a link gets all writes first.
func (p *fakeServer) globalInfo() string {
	g, regions := p.global, p.w.regions
	switch {
	case g.unsupported:
		return ""
	case g.role == "":
		return "global_role:none\r\n"
	}
	info := fmt.Sprintf("global_role:%s\r\nglobal_epoch:%s\r\nglobal_upstream:%s\r\nmaster_replid:id\r\n", g.role, g.epoch, g.upstream)
	switch {
	case p.follows != "":
		return info
	case g.role != "secondary":
		return info + fmt.Sprintf("global_secondaries_missing:%d\r\n", regions.missing)
	case regions.linkDown || g.upstream == "":
		return info + "global_link_status:down\r\nglobal_link_error:EOF\r\n"
	}
	p.offset = p.w.acked
	return info + "global_link_status:up\r\nglobal_discarded_file:" + regions.saved + "\r\n"
}

// setRole does what the coordinator of the datastore does. An empty role removes the group from the datastore.
func (w *world) setRole(role records.MemberRole, epoch uint64) (m *records.Membership) {
	w.t.Helper()
	if role != "" {
		m = &records.Membership{Datastore: "ldgnf-shop", Role: role, Epoch: epoch, Secret: "secret", Upstream: "west"}
	}
	w.locked(func() { w.apiCommit, w.regions.readOnly = true, w.regions.readOnly && m.ReadOnly() })
	if _, err := w.s.ChangeCache(true, "shop", func(c *records.Cache) error { c.Membership = m; return nil }); err != nil {
		w.t.Fatal(err)
	}
	return m
}

// takeRole is setRole, and waits until the role is reported as applied.
func (w *world) takeRole(role records.MemberRole, epoch uint64) (observed records.MemberState) {
	w.t.Helper()
	m := w.setRole(role, epoch)
	w.await("role "+string(role), func() bool {
		observed = w.s.Observed.Member("shop")
		return observed.Is(m) && (!m.Secondary() || observed.LinksUp())
	})
	w.locked(func() {
		w.regions.readOnly = m.ReadOnly()
		for _, p := range w.servers {
			if p.reachable() && p.global.role != string(role) {
				w.t.Errorf("the role %s is reported as applied, but %s has %q", role, p.node, p.global.role)
			}
		}
	})
	return observed
}

func (w *world) awaitEvent(text string) {
	w.t.Helper()
	w.await(text, func() bool {
		return slices.ContainsFunc(events(w.s), func(e string) bool { return strings.Contains(e, text) })
	})
}

// changeRoles takes a member through a planned failover in each direction, with a local failover in each read-only
// role, and out of the datastore.
func (w *world) changeRoles(failOver func()) {
	w.t.Helper()
	w.takeRole(records.MemberPrimary, 1)
	w.takeRole(records.MemberFenced, 1)
	failOver()
	final := w.takeRole(records.MemberFenced, 1)
	if secondary := w.takeRole(records.MemberSecondary, 2); !secondary.HasReached(final) || w.shop().Shards[0].Upstream.Address == "" {
		w.t.Errorf("%+v has not reached %+v", secondary, final)
	}
	failOver()
	w.takeRole(records.MemberPrimary, 3)
	w.takeRole(records.MemberSecondary, 4)
	w.setRole("", 0)
	w.await("independence", func() bool {
		for _, p := range w.servers {
			if p.global.role != "" {
				return false
			}
		}
		return w.s.Observed.Member("shop").Role == "" && w.shop().Shards[0].Upstream.Address == ""
	})
}

// roleStride samples the crash points under the race detector, where a sample suffices to find data races.
func roleStride() int {
	if racing.On {
		return 10
	}
	return 1
}

func TestMemberRoles(t *testing.T) {
	withRestartsEvery(t, roleStride(), func(w *world) {
		w.setup(func() { w.createShop() })
		w.changeRoles(func() {
			w.locked(func() { w.servers[w.shop().Shards[0].Primary].Kill() })
			w.awaitHealthy("failover", 2)
		})
	})
}

// setup runs steps after which the service does not crash, because other tests cover that.
func (w *world) setup(steps func()) {
	var crashAt int
	w.locked(func() { crashAt, w.crashAt = w.crashAt, 0 })
	steps()
	synctest.Wait()
	w.locked(func() { w.crashAt, w.steps = crashAt, 0 })
}

func (w *world) createCluster() {
	w.call("CreateReplicationGroup", &api.CreateReplicationGroupInput{ReplicationGroupId: "shop", CacheNodeType: "cache.t4g.micro",
		ClusterMode: "enabled", ReplicasPerNodeGroup: new(1)})
	w.awaitCluster("creation", 1)
}

func TestMemberRolesInClusterMode(t *testing.T) {
	withRestartsEvery(t, roleStride(), func(w *world) {
		w.setup(w.createCluster)
		w.changeRoles(func() {
			w.locked(func() {
				w.servers[w.shop().Shards[0].Primary].Kill()
				for _, p := range w.members() {
					if p.Alive() {
						p.clusterInfo() // the cluster's election
						p.checkReadOnly()
					}
				}
			})
			w.awaitCluster("failover", 1)
		})
	})
}

// A replica that has missed the demotion of its region is promoted only after it has learned of it.
func TestUnreachableNodeIsNotPromotedWritable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		primary := w.createShop()
		w.takeRole(records.MemberPrimary, 1)
		_, replica := w.shop().Find("shop-002")
		w.loseHost(replica.Host)
		w.takeRole(records.MemberSecondary, 2)
		if got, _ := w.manager.Heartbeat(primary.host, *w.s.Hosts().Rows[primary.host]); len(got) > 0 {
			t.Errorf("a returning host would not fence %q", got)
		}
		w.loseHost(primary.host)
		w.await("the lease expires", func() bool { return w.s.HostLost(primary.host) })
		w.locked(func() { w.lost[replica.Host] = false })
		w.fleet.RecordHeartbeat(replica.Host)
		w.await("failover", func() bool { return w.servers[replica.ID].writable() }) // checkReadOnly watches it
	})
}

func TestLinkEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.createShop()
		w.takeRole(records.MemberSecondary, 1)
		w.locked(func() { w.regions.linkDown = true })
		w.awaitEvent("Node group 0001 cannot replicate from region west, and serves stale data: EOF")

		// The lag survives a failover, and other operations work meanwhile.
		w.locked(func() { w.servers["shop-001"].Kill() })
		w.call("IncreaseReplicaCount", &api.IncreaseReplicaCountInput{ReplicationGroupId: "shop", NewReplicaCount: new(2), ApplyImmediately: true})
		w.awaitHealthy("scale-out", 3)
		time.Sleep(time.Minute)
		if sh := w.s.Observed.Member("shop").Shards["0001"]; sh.LinkUp || sh.Lag < time.Minute {
			t.Errorf("after a minute without a link: %+v", sh)
		}

		w.locked(func() { w.regions.linkDown, w.regions.saved = false, "/data/discarded.rdb" })
		w.awaitEvent("Node group 0001 replicates from region west again")
		w.awaitEvent("saved all its keys in /data/discarded.rdb")
		time.Sleep(time.Minute)
		if n := strings.Count(strings.Join(events(w.s), "\n"), "region west"); n != 3 {
			t.Errorf("%d events about the link in %q", n, events(w.s))
		}
	})
}

func TestNodesOfAnEarlierReleaseCannotBeMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.locked(func() { w.regions.tooOld = true })
		w.createShop()
		if err := w.s.CheckCanBeMember(w.shop()); err == nil || !strings.Contains(err.Error(), "earlier release") {
			t.Errorf("the check returns %v", err)
		}
		w.setRole(records.MemberPrimary, 1)
		w.awaitEvent("does not support global datastores")
		if observed := w.s.Observed.Member("shop"); observed.Applied || observed.Problem == "" {
			t.Errorf("%+v", observed)
		}
		w.locked(func() {
			w.regions.tooOld = false
			for _, p := range w.servers {
				p.Kill()
			}
		})
		w.takeRole(records.MemberPrimary, 1)
	})
}

func TestReshardingOfMembers(t *testing.T) {
	reshard := func(w *world, edit *api.ModifyReplicationGroupShardConfigurationInput) {
		role := w.shop().Membership // the API leaves the resharding of a member to the coordinator
		w.locked(func() { w.apiCommit = true })
		if err := w.s.Update(func(s *state.State) error {
			_, before := s.ChangeCache(true, "shop", func(c *records.Cache) error { c.Membership = nil; return nil })
			call(w.t, s, "ModifyReplicationGroupShardConfiguration", edit)
			_, after := s.ChangeCache(true, "shop", func(c *records.Cache) error { c.Membership = role; return nil })
			return errors.Join(before, after)
		}); err != nil {
			w.t.Fatal(err)
		}
	}
	grow := &api.ModifyReplicationGroupShardConfigurationInput{ReplicationGroupId: "shop", NodeGroupCount: 2, ApplyImmediately: true}
	awaitWithoutSlots := func(w *world) {
		w.await("join", func() bool { return len(w.members()) == 4 })
		until := time.Now().Add(time.Second / 2)
		w.await("pause", func() bool { return time.Now().After(until) })
		w.locked(func() {
			if slots := w.servers["shop-0002-001"].slots; slots != 0 {
				w.t.Errorf("%d slots have been moved", slots)
			}
		})
	}
	t.Run("primary", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			w.createCluster()
			w.takeRole(records.MemberPrimary, 1)
			w.locked(func() { w.regions.missing = 1 })
			reshard(w, grow)
			awaitWithoutSlots(w)
			w.locked(func() { w.regions.missing = 0 })
			w.awaitCluster("scale-out", 2)
		})
	})
	secondary := func(t *testing.T, afterGrowth func(w *world), wantKept ...string) {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			w.createCluster()
			w.takeRole(records.MemberSecondary, 1)
			migrate := func(first, second int) { // the nodes follow the primary region
				w.locked(func() { w.servers["shop-0001-001"].slots, w.servers["shop-0002-001"].slots = first, second })
			}
			reshard(w, grow)
			awaitWithoutSlots(w)
			migrate(8192, 8192)
			w.awaitCluster("scale-out", 2)
			afterGrowth(w)
			reshard(w, &api.ModifyReplicationGroupShardConfigurationInput{ReplicationGroupId: "shop", NodeGroupCount: 1, NodeGroupsToRemove: []string{"0001"}, ApplyImmediately: true})
			until := time.Now().Add(time.Second / 2)
			w.await("pause", func() bool { return time.Now().After(until) })
			migrate(0, 16384)
			w.awaitCluster("scale-in", 1)
			w.await("removal", func() bool { return len(w.servers) == 2 })
			w.locked(func() {
				if kept := slices.Sorted(slices.Values(w.regions.quarantined)); !slices.Equal(kept, wantKept) {
					t.Errorf("the files of %q are kept, want %q", kept, wantKept)
				}
			})
			if n := strings.Count(strings.Join(events(w.s), "\n"), "are moved to lost/"); n != len(wantKept) {
				t.Errorf("%d events about lost/ in %q", n, events(w.s))
			}
		})
	}
	t.Run("secondary", func(t *testing.T) { secondary(t, func(*world) {}) })
	t.Run("former primary", func(t *testing.T) {
		secondary(t, func(w *world) {
			w.takeRole(records.MemberPrimary, 2)
			w.locked(func() { w.regions.linkDown = true })
			m := w.setRole(records.MemberSecondary, 3)
			w.await("demotion", func() bool { return w.s.Observed.Member("shop").Is(m) })
		}, "shop-0001-001", "shop-0001-002")
	})
	t.Run("saved copy", func(t *testing.T) {
		secondary(t, func(w *world) {
			w.locked(func() { w.regions.saved = "/data/discarded.rdb" })
			w.awaitEvent("shop-0001-001 saved all its keys")
		}, "shop-0001-001", "shop-0001-002")
	})
}

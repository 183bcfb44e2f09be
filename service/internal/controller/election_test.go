//go:build linux

package controller

import (
	"cmp"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

// threeNodes returns the controller of a primary without a process and two in-sync replicas at offsets 10 and 20.
func threeNodes(t *testing.T) (*controller, *records.Cache, *failingHost) {
	t.Helper()
	c, on := statetest.Group(2), &failingHost{}
	c.AutomaticFailover = true
	s := statetest.New(t, c)
	s.Options.ReplaceAfter = 5 * time.Minute
	ctl := newController(s, c)
	for i, n := range c.Shards[0].Nodes {
		n.Address = fmt.Sprintf("127.0.0.%d", i+1)
		m := &member{id: n.ID, machine: on, dir: s.NodeDir(n.ID), log: s.Log, ctx: s.Ctx, discovered: true, settings: "port: 6379"}
		if ctl.members[n.ID] = m; i > 0 {
			m.process, m.info = &machine.Server{PID: 1}, machine.Info{Responding: true, Replica: true, Offset: int64(10 * i), ReplID: "h"}
		}
	}
	return ctl, c, on
}

func TestFailoverCandidate(t *testing.T) {
	const restarted, nobody = "shop-001", ""
	for name, test := range map[string]struct {
		awayFor time.Duration
		copies  string // of both replicas, which are not in sync then
		change  func(c *records.Cache, primary, third *member)
		want    string
	}{
		"crash":                               {want: "shop-003"},
		"orderly stop":                        {change: func(_ *records.Cache, primary, _ *member) { primary.cleanExit = true }, want: restarted},
		"orderly stop, and it does not start": {change: func(_ *records.Cache, primary, _ *member) { primary.cleanExit, primary.failures = true, 1 }, want: "shop-003"},
		"a replica cannot apply writes": {change: func(_ *records.Cache, _, third *member) {
			third.info = machine.ParseInfo("role:slave\r\nmaster_link_status:up\r\nslave_priority:0\r\nmaster_repl_offset:20\r\n")
			third.info.Responding = true
		}, want: "shop-002"},
		"the replica with more data is unhealthy": {change: func(_ *records.Cache, _, third *member) { third.info.Health.Election = machine.ElectLast }, want: "shop-002"},
		"the same, and neither is in sync": {awayFor: time.Second, copies: records.CopyRecent, change: func(_ *records.Cache, _, third *member) {
			third.info.Health.Election = machine.ElectLast
		}, want: "shop-003"},
		"only an unhealthy replica is in sync": {change: func(c *records.Cache, _, third *member) {
			third.info.Health.Election, c.Shards[0].Nodes[1].Synced = machine.ElectLast, false
		}, want: "shop-003"},
		"the replica with more data is indexing": {change: func(_ *records.Cache, _, third *member) { third.info.Health.Election = machine.ElectLater }, want: "shop-003"},
		"a replica is late": {change: func(_ *records.Cache, primary, third *member) {
			primary.exited, third.info = time.Now().Add(time.Hour), machine.Info{}
		}, want: nobody},
		"a replica stays silent":          {change: func(_ *records.Cache, _, third *member) { third.info = machine.Info{} }, want: "shop-002"},
		"crash, replicas behind":          {copies: records.CopyRecent, want: restarted},
		"no restart, replicas behind":     {copies: records.CopyStale, change: func(_ *records.Cache, primary, _ *member) { primary.failures = maxStartFailures }, want: "shop-003"},
		"host lost after replicas paused": {awayFor: time.Second, copies: records.CopyRecent, want: "shop-003"},
		"host lost, stale replicas":       {awayFor: time.Second, copies: records.CopyStale, want: nobody},
		"host lost for good":              {awayFor: time.Hour, copies: records.CopyStale, want: "shop-003"},
		"the operator accepts the loss": {awayFor: time.Second, copies: records.CopyStale, change: func(c *records.Cache, _, _ *member) {
			c.Switchover = &records.Switchover{Shard: "0001", Node: "shop-002"}
		}, want: "shop-002"},
		"no automatic failover":           {awayFor: time.Second, change: func(c *records.Cache, _, _ *member) { c.AutomaticFailover = false }, want: nobody},
		"no automatic failover, for good": {awayFor: time.Hour, change: func(c *records.Cache, _, _ *member) { c.AutomaticFailover = false }, want: "shop-003"},
		"memcached, standby behind": {copies: records.CopyStale, change: func(c *records.Cache, primary, _ *member) {
			c.Engine, primary.cleanExit = records.EngineMemcached, true
		}, want: "shop-003"},
	} {
		ctl, c, on := threeNodes(t)
		sh, primary := c.Shards[0], ctl.members["shop-001"]
		primary.hostLost, primary.lostSince = test.awayFor > 0, time.Now().Add(-test.awayFor)
		for _, n := range sh.Nodes[1:] {
			n.Synced, n.Staleness = test.copies == "", test.copies
		}
		if test.change != nil {
			test.change(c, primary, ctl.members["shop-003"])
		}
		if primary.hostLost { // promote checks that the host is still lost
			fleet := statetest.NewFleet(t, statetest.TwoZones...)
			fleet.Lose("2", 0)
			primary.host, ctl.s.Fleet = "2", fleet
			for _, n := range sh.Nodes {
				n.Host = "1"
			}
		}
		ctl.replacePrimary(c, sh, primary)
		got := ctl.record().Shards[0].Primary
		if got == "shop-001" && len(on.tried) == 0 {
			got = nobody
		}
		if got != test.want {
			t.Errorf("%s: %s, want %s", name, cmp.Or(got, "nobody"), cmp.Or(test.want, "nobody"))
		}
	}
}

func TestFencedPrimaryIsCompared(t *testing.T) {
	const unfenced, waits = "unfenced", "waits"
	for name, test := range map[string]struct {
		primary, third machine.Info
		want           string
	}{
		"it has everything":             {machine.Info{Offset: 20, ReplID: "h"}, machine.Info{Responding: true, Offset: 20, ReplID: "h"}, unfenced},
		"an older snapshot":             {machine.Info{Offset: 15, ReplID: "h"}, machine.Info{Responding: true, Offset: 20, ReplID: "h"}, "shop-003"},
		"an empty disk":                 {machine.Info{ReplID: "new"}, machine.Info{Responding: true, Offset: 20, ReplID: "h"}, "shop-003"},
		"a snapshot before a failover":  {machine.Info{Offset: 15, ReplID: "g"}, machine.Info{Responding: true, Offset: 20, ReplID: "h", PrevReplID: "g", PrevOffset: 17}, "shop-003"},
		"a former primary has diverged": {machine.Info{Offset: 15, ReplID: "h"}, machine.Info{Responding: true, Offset: 20, ReplID: "g"}, unfenced},
		"a replica is loading":          {machine.Info{Offset: 15, ReplID: "h"}, machine.Info{Responding: true, Loading: true}, waits},
		"a replica is paused":           {machine.Info{Offset: 15, ReplID: "h"}, machine.Info{}, waits},
	} {
		ctl, c, _ := threeNodes(t)
		sh, primary := c.Shards[0], ctl.members["shop-001"]
		sh.Nodes[2].Synced, sh.Nodes[2].Staleness = false, records.CopyRecent
		primary.info, ctl.members["shop-003"].info = test.primary, test.third
		got := unfenced
		if !ctl.mayUnfence(c, sh, primary) {
			if got = ctl.record().Shards[0].Primary; got == primary.id {
				got = waits
			}
		}
		if got != test.want {
			t.Errorf("%s: %s, want %s", name, got, test.want)
		}
	}
}

func TestReplicasGoStaleWhileThePrimaryAcceptsWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctl, _, _ := threeNodes(t)
		primary, m := ctl.members["shop-001"], ctl.members["shop-002"]
		after := func(d time.Duration, want records.Rank) {
			t.Helper()
			for _, pause := range []time.Duration{d, 0} {
				c := ctl.record()
				ctl.trackReplica(c, c.Shards[0].Nodes[1], m, primary, false)
				time.Sleep(pause)
			}
			if got := ctl.record().Shards[0].Nodes[1].Rank(); got != want {
				t.Fatalf("rank %d, want %d", got, want)
			}
		}
		after(time.Hour, records.RankInSync)
		primary.info.Responding = true
		after(disconnectLimit/2, records.RankInSync)
		after(disconnectLimit, records.RankRecent)
		after(staleAfter, records.RankStale)
	})
}

// TestPauseOfTheService: one request that has timed out across a pause of the service does not get a server killed.
func TestPauseOfTheService(t *testing.T) {
	m := &member{process: &machine.Server{PID: 1}, lastReply: time.Now().Add(-time.Hour), misses: 1}
	if m.hung() {
		t.Error("it counts as hung at once")
	}
	if m.misses = hungMisses; !m.hung() {
		t.Error("it never counts as hung")
	}
}

func TestNodesKnowTheirZone(t *testing.T) {
	c := statetest.Sharded(0)
	n := c.Shards[0].Nodes[0]
	n.Zone = "here-b"
	if got := nodeSettings(statetest.New(t, c), c, n)["availability-zone"]; got != n.Zone {
		t.Errorf("availability-zone is %q", got)
	}
}

//go:build linux

package service

import (
	"cmp"
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

// trio is the keeper of a primary without a process and of two replicas in sync, at offsets 10 and 20.
func trio(t *testing.T) (*keeper, *cache, *starter) {
	t.Helper()
	c, on := shopOf(2), &starter{}
	c.AutomaticFailover = true
	s := newPaper(t, c)
	s.options.ReplaceAfter = 5 * time.Minute
	k := s.newKeeper(c)
	for i, n := range c.Shards[0].Nodes {
		n.Address = fmt.Sprintf("127.0.0.%d", i+1)
		m := &member{id: n.ID, on: on, dir: s.nodeDir(n.ID), log: s.log, ctx: s.ctx, sought: true, settings: "port: 6379"}
		if k.members[n.ID] = m; i > 0 {
			m.process, m.now = &server{PID: 1}, serverInfo{answers: true, replica: true, offset: int64(10 * i), history: "h"}
		}
	}
	return k, c, on
}

func TestWhoReplacesThePrimary(t *testing.T) {
	const restarted, nobody = "shop-001", ""
	for name, test := range map[string]struct {
		awayFor time.Duration
		copies  string // of both replicas, which are not in sync then
		change  func(c *cache, first, third *member)
		want    string
	}{
		"crash":                               {want: "shop-003"},
		"orderly stop":                        {change: func(_ *cache, first, _ *member) { first.orderly = true }, want: restarted},
		"orderly stop, and it does not start": {change: func(_ *cache, first, _ *member) { first.orderly, first.failures = true, 1 }, want: "shop-003"},
		"a replica cannot apply writes": {change: func(_ *cache, _, third *member) {
			third.now = readInfo("role:slave\r\nmaster_link_status:up\r\nslave_priority:0\r\nmaster_repl_offset:20\r\n")
			third.now.answers = true
		}, want: "shop-002"},
		"a replica is late": {change: func(_ *cache, first, third *member) {
			first.exited, third.now = time.Now().Add(time.Hour), serverInfo{}
		}, want: nobody},
		"a replica stays silent":          {change: func(_ *cache, _, third *member) { third.now = serverInfo{} }, want: "shop-002"},
		"crash, replicas behind":          {copies: copyRecent, want: restarted},
		"no restart, replicas behind":     {copies: copyStale, change: func(_ *cache, first, _ *member) { first.failures = hopeless }, want: "shop-003"},
		"host lost after replicas paused": {awayFor: time.Second, copies: copyRecent, want: "shop-003"},
		"host lost, stale replicas":       {awayFor: time.Second, copies: copyStale, want: nobody},
		"host lost for good":              {awayFor: time.Hour, copies: copyStale, want: "shop-003"},
		"the operator accepts the loss":   {awayFor: time.Second, copies: copyStale, change: func(c *cache, _, _ *member) { c.Wish = &wish{"0001", "shop-002"} }, want: "shop-002"},
		"no automatic failover":           {awayFor: time.Second, change: func(c *cache, _, _ *member) { c.AutomaticFailover = false }, want: nobody},
		"no automatic failover, for good": {awayFor: time.Hour, change: func(c *cache, _, _ *member) { c.AutomaticFailover = false }, want: "shop-003"},
		"memcached, standby behind":       {copies: copyStale, change: func(c *cache, first, _ *member) { c.Engine, first.orderly = engineMemcached, true }, want: "shop-003"},
	} {
		k, c, on := trio(t)
		sh, first := c.Shards[0], k.members["shop-001"]
		first.away, first.left = test.awayFor > 0, time.Now().Add(-test.awayFor)
		for _, n := range sh.Nodes[1:] {
			n.Synced, n.Copy = test.copies == "", test.copies
		}
		if test.change != nil {
			test.change(c, first, k.members["shop-003"])
		}
		if first.away { // promote asks whether the host is still silent
			k.s.reign, k.s.hosts = onHosts("us-east-1a", "us-east-1b").reign, onHosts("us-east-1a", "us-east-1b").hosts
			first.host, k.s.reign.heard["2"] = "2", time.Time{}
			for _, n := range sh.Nodes {
				n.Host = "1"
			}
		}
		k.replacePrimary(c, sh, first)
		got := k.record().Shards[0].Primary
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
		primary, third serverInfo
		want           string
	}{
		"it has everything":             {serverInfo{offset: 20, history: "h"}, serverInfo{answers: true, offset: 20, history: "h"}, unfenced},
		"an older snapshot":             {serverInfo{offset: 15, history: "h"}, serverInfo{answers: true, offset: 20, history: "h"}, "shop-003"},
		"an empty disk":                 {serverInfo{history: "new"}, serverInfo{answers: true, offset: 20, history: "h"}, "shop-003"},
		"a snapshot before a failover":  {serverInfo{offset: 15, history: "g"}, serverInfo{answers: true, offset: 20, history: "h", formerHistory: "g", formerEnd: 17}, "shop-003"},
		"a former primary has diverged": {serverInfo{offset: 15, history: "h"}, serverInfo{answers: true, offset: 20, history: "g"}, unfenced},
		"a replica is loading":          {serverInfo{offset: 15, history: "h"}, serverInfo{answers: true, loading: true}, waits},
		"a replica is paused":           {serverInfo{offset: 15, history: "h"}, serverInfo{}, waits},
	} {
		k, c, _ := trio(t)
		sh, first := c.Shards[0], k.members["shop-001"]
		sh.Nodes[2].Synced, sh.Nodes[2].Copy = false, copyRecent
		first.now, k.members["shop-003"].now = test.primary, test.third
		got := unfenced
		if !k.mayUnfence(c, sh, first) {
			if got = k.record().Shards[0].Primary; got == first.id {
				got = waits
			}
		}
		if got != test.want {
			t.Errorf("%s: %s, want %s", name, got, test.want)
		}
	}
}

func TestCopiesAgeWhileThePrimaryTakesWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k, _, _ := trio(t)
		first, m := k.members["shop-001"], k.members["shop-002"]
		after := func(d time.Duration, want rank) {
			t.Helper()
			for _, pause := range []time.Duration{d, 0} {
				c := k.record()
				k.trackReplica(c, c.Shards[0].Nodes[1], m, first, false)
				time.Sleep(pause)
			}
			if got := k.record().Shards[0].Nodes[1].rank(); got != want {
				t.Fatalf("rank %d, want %d", got, want)
			}
		}
		after(time.Hour, rankInSync)
		first.now.answers = true
		after(astray/2, rankInSync)
		after(astray, rankRecent)
		after(staleAfter, rankStale)
	})
}

// TestPauseOfTheService: one request that has timed out across a pause of the service does not get a server killed.
func TestPauseOfTheService(t *testing.T) {
	m := &member{process: &server{PID: 1}, heard: time.Now().Add(-time.Hour), misses: 1}
	if m.hung() {
		t.Error("it counts as hung at once")
	}
	if m.misses = hungMisses; !m.hung() {
		t.Error("it never counts as hung")
	}
}

func TestNodesKnowTheirZone(t *testing.T) {
	c := sharded(0)
	n := c.Shards[0].Nodes[0]
	n.Zone = "here-b"
	if got := newPaper(t, c).settingsOf(c, n)["availability-zone"]; got != n.Zone {
		t.Errorf("availability-zone is %q", got)
	}
}

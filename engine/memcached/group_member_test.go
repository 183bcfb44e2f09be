// Groups with real members: status, stopping, the operator's commands, and the position that elections compare.

package memcached

import (
	"bufio"
	"net"
	"reflect"
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
	"github.com/cachesrv/cachesrv/engine"
)

// newGroup starts members in sync mode, and returns when all are ready. The first is the primary.
func newGroup(t *testing.T, size int, settings ...string) (nodes []*node) {
	settings = append(settings, "CACHESRV_REPLICATION_DURABILITY=sync")
	for i := range size {
		n := nodeAt(t, harness.FreeNodePort(t), settings...)
		if got := n.e.NotReady(); !strings.HasPrefix(got, "joining: ") {
			t.Fatalf("before it has joined: %q", got)
		}
		n.e.Load(func(err error) { must(t, err) })
		await(t, "the member is ready", func() bool { return n.e.NotReady() == "" })
		if nodes = append(nodes, n); i == 0 {
			settings = append(settings, "CACHESRV_GROUP_JOIN=127.0.0.1:"+strconv.Itoa(n.port))
		}
	}
	await(t, "all replicas are in sync", func() bool { return nodes[0].e.group.serves() && nodes[0].e.group.Heirs() == size-1 })
	return nodes
}

func primaryOf(t *testing.T, nodes ...*node) (primary *node) {
	t.Helper()
	await(t, "there is a primary", func() bool {
		for _, n := range nodes {
			if n.e.group.serves() {
				primary = n
			}
		}
		return primary != nil
	})
	return primary
}

func (n *node) wantStats(lines ...string) {
	n.t.Helper()
	stats := n.ask("stats\r\n")
	for _, line := range lines {
		if !strings.Contains(stats, "STAT "+line) {
			n.t.Errorf("no %q in\n%s", line, stats)
		}
	}
}

func TestStoppingPrimaryHandsOver(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3, "CACHESRV_ENABLE_SHUTDOWN=yes")
	g[0].set("k")
	g[1].wantStats("group_status ok\r\n", "group_ready 1\r\n", "group_previous_secrets 0\r\n")
	must(t, g[1].e.PrepareStop("SIGTERM"))
	g[1].wantStats("group_status stopping\r\n", "group_status_reason the server is stopping\r\n", "group_ready 0\r\n")
	g[0].want("shutdown\r\n", "")
	<-g[0].e.server.Load().StopAsked()
	if primaryOf(t, g...) != g[2] {
		t.Fatal("the replica that is not stopping was not promoted")
	}
	g[2].want("mg k v\r\n", "VA 1\r\nv\r\n")
	g[0].catchUp(g[2])
	if n := g[2].fullSyncs(); n > 0 {
		t.Errorf("%d full syncs after a handover", n)
	}
}

func TestGroupLeave(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3)
	g[0].set("k")
	for _, n := range []*node{g[2], g[0]} { // a replica, then the primary
		n.want("group leave\r\nversion\r\n", "OK\r\nVERSION "+Version+"\r\n")
		n.wantStats("group_status left\r\n", "group_takes_writes 0\r\n")
	}
	primaryOf(t, g[1]).want("mg k v\r\n", "VA 1\r\nv\r\n")
	if got := g[1].ask("group leave\r\n"); !strings.HasPrefix(got, "SERVER_ERROR no in-sync replica") {
		t.Errorf("the last copy: %q", got)
	}
}

func TestGroupTakeover(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 2)
	g[0].set("k")
	if got := g[1].ask("group takeover\r\n"); !strings.HasPrefix(got, "SERVER_ERROR the primary is running") {
		t.Fatalf("with a primary: %q", got)
	}
	g[0].stop() // the only voter
	await(t, "the quorum is lost", func() bool { return strings.HasPrefix(g[1].e.NotReady(), "no-quorum: ") })
	conn := g[1].dial()
	say(t, conn, "group takeover\r\n")
	if got, err := bufio.NewReader(conn).ReadString('\n'); got != "OK\r\n" {
		t.Fatalf("%q, %v", got, err)
	}
	primaryOf(t, g[1]).want("mg k v\r\n", "VA 1\r\nv\r\n")
}

func TestGroupCommandsAreGuarded(t *testing.T) {
	for _, c := range []struct{ setting, from, want string }{
		{"CACHESRV_CLUSTER_CHANGES=no", "127.0.0.1", replyNoGroupChange},
		{"CACHESRV_CLUSTER_CHANGES=local", "192.0.2.1", replyNoGroupChange},
		{"CACHESRV_CLUSTER_CHANGES=local", "127.0.0.1", replyNoGroup},
	} {
		client := newRig(t, c.setting).client()
		client.s.c = engine.ConnOf(&net.TCPAddr{IP: net.ParseIP(c.from), Port: 1}) // only a label: there is no socket
		client.s.settled = true
		if got := client.send("group leave\r\ngroup takeover\r\ngroup other\r\n"); got != strings.Repeat(c.want+"\r\n", 2)+"ERROR\r\n" {
			t.Errorf("%v: %q", c, got)
		}
	}
}

func TestPositionSurvivesAWarmRestart(t *testing.T) {
	a, b := newNode(t), newNode(t)
	if p, _ := b.e.group.Position(); p.History != "" {
		t.Errorf("a new process: %+v", p)
	}
	a.lead()
	a.set("k")
	b.follow(a)
	b.lead()
	b.set("more")
	older, _ := a.e.group.Position()
	want, _ := b.e.group.Position()
	if !want.Contains(&older) || older.Contains(&want) {
		t.Errorf("%+v does not exceed %+v", want, older)
	}
	b.stop()
	memo, _ := b.e.Memo()
	c := newNode(t)
	c.e.recall(memo)
	if got, _ := c.e.group.Position(); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

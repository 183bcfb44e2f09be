//go:build linux

package controller

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"testing"

	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

// pair returns the controller of a primary and a replica with the given last observations. Both reply with info when
// polled again.
func pair(t *testing.T, info string, primary, replica machine.Info) (*controller, *records.Cache, *scriptedHost) {
	t.Helper()
	c, on := statetest.Group(1), &scriptedHost{info: info, heard: make(chan string, 9)}
	s := statetest.New(t, c)
	ctl := newController(s, c)
	for i, n := range c.Shards[0].Nodes {
		n.Address = fmt.Sprintf("127.0.0.%d", i+1)
		link, err := machine.Dial(on, n.ID)
		if err != nil {
			t.Fatal(err)
		}
		m := &member{id: n.ID, machine: on, log: s.Log, ctx: s.Ctx, conn: link, discovered: true, process: &machine.Server{PID: 1}, info: []machine.Info{primary, replica}[i]}
		ctl.members[n.ID] = m
		t.Cleanup(m.disconnect)
	}
	return ctl, c, on
}

// told returns the next command that a server has received, or "".
func (h *scriptedHost) received() string {
	select {
	case words := <-h.heard:
		return words
	default:
		return ""
	}
}

// TestSwitchoverBetweenTwoPolls: the primary reports that it follows its replica, which was polled just before its
// promotion. The switchover is not undone.
func TestSwitchoverBetweenTwoPolls(t *testing.T) {
	for info, want := range map[string]struct{ primary, told string }{
		"role:master\r\n":              {"shop-002", ""}, // it has been promoted
		"role:master\r\nloading:1\r\n": {"shop-001", ""}, // it may have been promoted: the controller waits
		// They follow each other, so the recorded primary is promoted.
		"role:slave\r\nmaster_host:x\r\n": {"shop-001", "REPLICAOF NO ONE"},
	} {
		ctl, c, on := pair(t, info, machine.Info{Responding: true, Replica: true, Primary: "127.0.0.2:6379"}, machine.Info{Responding: true, Replica: true, Primary: "127.0.0.1:6379"})
		ctl.ensurePrimary(c, c.Shards[0], ctl.members["shop-001"])
		if now, told := ctl.record().Shards[0].Primary, on.received(); now != want.primary || told != want.told {
			t.Errorf("%q: the primary is %s, and a server was told %q", info, now, told)
		}
	}
}

// TestReplicaDuringSwitchover: a promoted replica is not made to follow a primary that was polled before the
// switchover began.
func TestReplicaDuringSwitchover(t *testing.T) {
	for info, want := range map[string]string{
		"role:master\r\n": "REPLICAOF 127.0.0.1 6379",
		"role:master\r\nmaster_failover_state:failover-in-progress\r\n":     "",
		"role:slave\r\nmaster_host:127.0.0.2\r\nmaster_port:6379\r\n":       "",
		"role:slave\r\nmaster_host:old.example.com\r\nmaster_port:6379\r\n": "REPLICAOF 127.0.0.1 6379", // an online migration
	} {
		ctl, c, on := pair(t, info, machine.Info{Responding: true}, machine.Info{Responding: true})
		ctl.ensureReplica(c, c.Shards[0], c.Shards[0].Nodes[1], ctl.members["shop-001"])
		if told := on.received(); told != want {
			t.Errorf("%q: it was told %q", info, told)
		}
	}
}

// TestExitAfterSwitchover: among replicas with equal offsets, one that is already a primary is preferred.
func TestExitAfterSwitchover(t *testing.T) {
	ctl, c, _ := pair(t, "", machine.Info{}, machine.Info{Responding: true, Replica: true, Offset: 7})
	c.AutomaticFailover = true
	for _, other := range []struct {
		replica bool
		offset  int64
		want    string
	}{{true, 7, "shop-002"}, {false, 7, "shop-003"}, {true, 8, "shop-003"}, {false, 6, "shop-002"}} {
		ctl.members["shop-003"] = &member{id: "shop-003", info: machine.Info{Responding: true, Replica: other.replica, Offset: other.offset}}
		sh := &records.Shard{Primary: "shop-001", Nodes: []*records.Node{{ID: "shop-001"}, {ID: "shop-002", NodeStatus: records.NodeStatus{Synced: true}}, {ID: "shop-003", NodeStatus: records.NodeStatus{Synced: true}}}}
		if got := ctl.candidate(c, sh); got.id != other.want {
			t.Errorf("beside %+v it is %s", other, got.id)
		}
	}
}

// failingHost is a host on which no server comes up.
type failingHost struct {
	removeOnlyHost
	tried []string
}

func (*failingHost) Deliver(string) error { return nil }

func (*failingHost) Read(string, string) ([]byte, error) { return nil, os.ErrNotExist }

func (h *failingHost) Launch(node string, _ ...string) (*machine.Server, error) {
	h.tried = append(h.tried, node)
	return nil, errors.New("not here")
}

// TestLateCandidate: a crashed primary is not restarted while an in-sync replica is only slow to respond.
func TestLateCandidate(t *testing.T) {
	for _, c := range []struct {
		replica member
		synced  bool
		starts  bool
	}{
		{member{process: &machine.Server{PID: 1}}, true, false},
		{member{process: &machine.Server{PID: 1}}, false, true},
		{member{process: &machine.Server{PID: 1}, info: machine.Info{Responding: true, Loading: true}}, true, true},
		// It has just restarted, and lacks the writes since its exit.
		{member{process: &machine.Server{PID: 1}, failures: 1}, true, true},
		{member{}, true, true},
	} {
		shop, on := statetest.Group(1), &failingHost{}
		shop.AutomaticFailover, shop.Shards[0].Nodes[1].Synced = true, c.synced
		s := statetest.New(t, shop)
		ctl := newController(s, shop)
		for _, n := range shop.Shards[0].Nodes {
			m := &member{}
			if n.ID != "shop-001" {
				m = &c.replica
			}
			m.id, m.machine, m.dir, m.log, m.discovered = n.ID, on, s.NodeDir(n.ID), s.Log, true
			ctl.members[n.ID] = m
		}
		if ctl.reconcileShard(shop, shop.Shards[0]); slices.Contains(on.tried, "shop-001") != c.starts {
			t.Errorf("%+v: started were %q", c.replica.info, on.tried)
		}
	}
}

//go:build linux

package controller

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

// pair is the keeper of a primary and a replica that have last said these things of themselves. Both answer with info when they are asked again.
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

// told is what a server was told, "" if nothing.
func (h *scriptedHost) told() string {
	select {
	case words := <-h.heard:
		return words
	default:
		return ""
	}
}

// TestHandedOverBetweenTwoAnswers: a primary says that it follows its replica, which has said that it follows the primary, a moment before it took over. The role stays where it is now.
func TestHandedOverBetweenTwoAnswers(t *testing.T) {
	for info, want := range map[string]struct{ primary, told string }{
		"role:master\r\n":                 {"shop-002", ""},                 // it has taken over
		"role:master\r\nloading:1\r\n":    {"shop-001", ""},                 // perhaps it has: the keeper waits
		"role:slave\r\nmaster_host:x\r\n": {"shop-001", "REPLICAOF NO ONE"}, // they follow each other, and the first one is to lead
	} {
		ctl, c, on := pair(t, info, machine.Info{Responding: true, Replica: true, Primary: "127.0.0.2:6379"}, machine.Info{Responding: true, Replica: true, Primary: "127.0.0.1:6379"})
		ctl.ensurePrimary(c, c.Shards[0], ctl.members["shop-001"])
		if now, told := ctl.record().Shards[0].Primary, on.told(); now != want.primary || told != want.told {
			t.Errorf("%q: the primary is %s, and a server was told %q", info, now, told)
		}
	}
}

// TestWhileThePrimaryHandsOver: a replica that has taken over is not told to follow the primary, which had not begun to hand its role over when it was asked.
func TestWhileThePrimaryHandsOver(t *testing.T) {
	for info, want := range map[string]string{
		"role:master\r\n": "REPLICAOF 127.0.0.1 6379",
		"role:master\r\nmaster_failover_state:failover-in-progress\r\n":     "",
		"role:slave\r\nmaster_host:127.0.0.2\r\nmaster_port:6379\r\n":       "",
		"role:slave\r\nmaster_host:old.example.com\r\nmaster_port:6379\r\n": "REPLICAOF 127.0.0.1 6379", // the group is moving in
	} {
		ctl, c, on := pair(t, info, machine.Info{Responding: true}, machine.Info{Responding: true})
		ctl.ensureReplica(c, c.Shards[0], c.Shards[0].Nodes[1], ctl.members["shop-001"])
		if told := on.told(); told != want {
			t.Errorf("%q: it was told %q", info, told)
		}
	}
}

// TestEndedAfterItHandedOver: of replicas with the same data the one that leads already takes the place of a primary that has ended.
func TestEndedAfterItHandedOver(t *testing.T) {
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

func (h *failingHost) Launch(node string, _ ...string) (*machine.Server, error) {
	h.tried = append(h.tried, node)
	return nil, errors.New("not here")
}

// TestLateHeir: a primary that has ended is not started again while a replica with all data only takes its time to answer.
func TestLateHeir(t *testing.T) {
	for _, c := range []struct {
		replica member
		synced  bool
		starts  bool
	}{
		{member{process: &machine.Server{PID: 1}}, true, false},
		{member{process: &machine.Server{PID: 1}}, false, true},
		{member{process: &machine.Server{PID: 1}, info: machine.Info{Responding: true, Loading: true}}, true, true},
		{member{process: &machine.Server{PID: 1}, failures: 1}, true, true}, // it was started a moment ago, and lacks what happened since it ended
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

//go:build linux

// A cluster that loses a host while nodes join or leave it.

package controller

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/resp"
	"github.com/cachesrv/cachesrv/internal/admin"
	"github.com/cachesrv/cachesrv/internal/client"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

// scriptedHost is a host whose server has fixed replies to INFO and CLUSTER NODES, and rejects CLUSTER RESET.
type scriptedHost struct {
	removeOnlyHost
	info  string // the reply to INFO
	view  string // the reply to CLUSTER NODES
	heard chan string
}

func (h *scriptedHost) Dial(string) (net.Conn, error) {
	ours, theirs := net.Pipe()
	go func() {
		defer theirs.Close()
		for in := bufio.NewReader(theirs); ; {
			words, err := resp.ReadReply(in)
			if err != nil {
				return
			}
			answer := "+OK\r\n"
			switch said := strings.Trim(fmt.Sprint(words), "[]"); said {
			case "INFO server replication persistence":
				answer = fmt.Sprintf("$%d\r\n%s\r\n", len(h.info), h.info)
			case "CLUSTER NODES":
				answer = fmt.Sprintf("$%d\r\n%s\r\n", len(h.view), h.view)
			case "CLUSTER RESET":
				answer = "-ERR it has keys\r\n"
			case "DBSIZE":
				answer = ":0\r\n"
			default:
				h.heard <- said
			}
			if _, err := theirs.Write([]byte(answer)); err != nil {
				return
			}
		}
	}()
	return ours, nil
}

// clusterWithLostHost returns the controller of two shards with one replica each, whose first node is on a lost host. Node n has the
// address 127.0.0.n.
func clusterWithLostHost(t *testing.T, nodes string) (*records.Cache, *controller, *scriptedHost) {
	t.Helper()
	c, on := statetest.Sharded(1, 1), &scriptedHost{view: nodes, heard: make(chan string, 9)}
	c.Formed = true
	s := statetest.New(t, c)
	ctl, last := newController(s, c), 0
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			last++
			n.Address = fmt.Sprintf("127.0.0.%d", last)
			m := &member{id: n.ID, machine: on, log: s.Log, ctx: s.Ctx, dir: s.NodeDir(n.ID), discovered: true, hostLost: last == 1, info: machine.Info{Responding: last > 1, HasQuorum: last > 1, Writable: last == 3}}
			if ctl.members[n.ID] = m; m.hostLost {
				continue
			}
			var err error
			if m.conn, err = machine.Dial(on, n.ID); err != nil {
				t.Fatal(err)
			}
			t.Cleanup(m.disconnect)
		}
	}
	return c, ctl, on
}

// addsWith returns the factory of a clusterAdmin that implements only Add.
func addsWith(add func(context.Context) error) adminFactory {
	return func(client.Options) clusterAdmin { return addOnly{add: add} }
}

type addOnly struct {
	clusterAdmin
	add func(context.Context) error
}

func (a addOnly) Add(ctx context.Context, _ admin.AddOptions) error { return a.add(ctx) }

const ofTwoShards = "a 127.0.0.1:6379@1 %s - 0 0 1 connected%s\nb 127.0.0.2:6379@1 %s 0 0 1 connected%s\nc 127.0.0.3:6379@1 master - 0 0 1 connected 0-99\n"

// TestJoinedWithoutRecord: a replica was promoted before its join was recorded. It has the only copy and is never
// removed. One without slots is rebuilt.
func TestJoinedWithoutRecord(t *testing.T) {
	for slots, joined := range map[string]bool{" 100-16383": true, "": false} {
		c, ctl, on := clusterWithLostHost(t, fmt.Sprintf(ofTwoShards, "slave,fail", "", "myself,master -", slots))
		n := c.Shards[0].Nodes[1]
		n.Joined = false
		ctl.newAdmin = addsWith(func(context.Context) error { return errors.New("the node is not empty") })
		for ctl.join(c, c.Shards[0], n, "127.0.0.3:6379"); ctl.job != nil; ctl.pollJob() {
			<-ctl.wake
		}
		if now := ctl.record().Shards[0].Nodes[1]; now.Joined != joined || (len(on.removed) == 0) != joined {
			t.Errorf("slots%s: joined %t, removed %v", slots, now.Joined, on.removed)
		}
	}
}

// TestPrimaryLostWhileReplicaJoins: a new shard's primary is lost while its replica is joining and unresponsive. The
// replica is rebuilt as the primary.
func TestPrimaryLostWhileReplicaJoins(t *testing.T) {
	for _, joined := range []bool{false, true} {
		c, ctl, _ := clusterWithLostHost(t, fmt.Sprintf(ofTwoShards, "master", "", "master -", ""))
		n := c.Shards[0].Nodes[1]
		n.Joined, n.Synced = joined, false
		ctl.members[n.ID].info = machine.Info{}
		if ctl.replaceLost(c); (ctl.record().Shards[0].Primary == n.ID) == joined {
			t.Errorf("joined %t: the primary is %s", joined, ctl.record().Shards[0].Primary)
		}
	}
}

// TestJobForALostHost: a job that needs a node on a lost host is canceled.
func TestJobForALostHost(t *testing.T) {
	c, ctl, _ := clusterWithLostHost(t, "")
	ctl.newAdmin = addsWith(func(ctx context.Context) error {
		<-ctx.Done()
		return ctx.Err()
	})
	ctl.join(c, c.Shards[0], c.Shards[0].Nodes[0], "127.0.0.3:6379")
	if !ctl.pollJob() {
		t.Fatal("it has not begun")
	}
	select {
	case <-ctl.wake:
	case <-time.After(time.Minute):
		t.Error("it goes on")
		ctl.job.stop()
	}
}

// TestForgetLostNode: a leaving node on a lost host is forgotten, unless it has slots.
func TestForgetLostNode(t *testing.T) {
	for slots, want := range map[string]string{"": "CLUSTER FORGET a", " 100-16383": ""} {
		c, ctl, on := clusterWithLostHost(t, fmt.Sprintf(ofTwoShards, "master", slots, "slave a", ""))
		for _, n := range c.Shards[0].Nodes {
			n.Leaving = true
		}
		ctl.leave(c, c.Shards[0], c.Shards[0].Nodes[0], "")
		got := ""
		if len(on.heard) > 0 {
			got = <-on.heard
		}
		if got != want {
			t.Errorf("slots%s: %q", slots, got)
		}
	}
}

// lostControl belongs to a server whose host does not answer.
type lostControl struct{ machine.SocketControl }

func (lostControl) Leave(string) error { return machine.ErrUnreachable }

func (lostControl) Close() {}

// lostProcess cannot be killed, because its host is unreachable.
type lostProcess struct{ machine.Handle }

func (lostProcess) Alive() bool { return true }

func (lostProcess) Kill() {}

// TestHostLostAfterANodeHasLeft: a node has been removed from the record, and its host is lost before its server has
// stopped and released its endpoints. The operation still completes.
func TestHostLostAfterANodeHasLeft(t *testing.T) {
	c, ctl, on := clusterWithLostHost(t, "")
	fleet := statetest.NewFleet(t, statetest.TwoZones...)
	fleet.Lose("2", 0)
	ctl.s.Fleet = fleet
	ctl.members["gone"] = &member{id: "gone", host: "2", machine: on, log: ctl.log, dir: ctl.s.NodeDir("gone"), process: &machine.Server{PID: 1, Handle: lostProcess{}},
		control: lostControl{}, sockets: map[string]bool{"127.0.0.9:6379": true}}
	if ctl.removeDeparted(c); !ctl.assignEndpoints(c) {
		t.Error("the controller waits for the lost host")
	}
}

// TestPrimaryLostAfterSlotMigration: the primary of a leaving shard is lost before the migration of its slots has been
// recorded.
func TestPrimaryLostAfterSlotMigration(t *testing.T) {
	for slots, want := range map[string]string{"": "", " 100-16383": "100-16383"} {
		c, ctl, _ := clusterWithLostHost(t, fmt.Sprintf(ofTwoShards, "master,fail", slots, "slave a", ""))
		c.Unbalanced, c.Shards[0].Slots, ctl.applied.record = true, "100-16383", c
		for _, n := range c.Shards[0].Nodes {
			n.Leaving = true
		}
		if ctl.rebalance(c, ""); ctl.record().Shards[0].Slots != want || ctl.job != nil {
			t.Errorf("slots%s: %q are on record", slots, ctl.record().Shards[0].Slots)
		}
	}
}

// TestStaleMembersAreForgotten: a rebuilt node leaves its former identity in the cluster. That is forgotten, unless it has
// slots.
func TestStaleMembersAreForgotten(t *testing.T) {
	for ghost, want := range map[string]string{
		"g :0@0 slave,fail,noaddr c 0 0 1 disconnected\n":          "CLUSTER FORGET g",
		"g :0@0 master,fail,noaddr - 0 0 1 disconnected 100-199\n": "",
	} {
		c, ctl, on := clusterWithLostHost(t, fmt.Sprintf(ofTwoShards, "master", "", "slave a", "")+ghost)
		if none, told := ctl.forgetStaleMembers(c), on.received(); told != want || none != (want == "") {
			t.Errorf("%s: %t, told %q", ghost, none, told)
		}
	}
}

//go:build linux

// Decisions about slots, quorum and lost shards in cluster mode.

package controller

import (
	"bufio"
	"fmt"
	"net"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/engine/redis/resp"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

func TestOwnSlots(t *testing.T) {
	const other = "b 127.0.0.1:2@3 master - 0 0 1 connected 8192-16383\n"
	for line, want := range map[string]string{
		"a 127.0.0.1:1@2 myself,master - 0 0 1 connected 0-99 200 [5->-b]\n":   "0-99,200 true",
		"a 127.0.0.1:1@2 myself,master,nofailover - 0 0 1 connected [5-<-b]\n": " true",
		"a 127.0.0.1:1@2 myself,slave b 0 0 1 connected\n":                     " false",
	} {
		if slots, leads := ownSlots(other + line); fmt.Sprint(slots, " ", leads) != want {
			t.Errorf("%s: %q, %v", line, slots, leads)
		}
	}
}

// TestShardWithoutSlots: only a lost primary that has never had slots may be replaced by an empty node.
func TestShardWithoutSlots(t *testing.T) {
	const nodes = "a 127.0.0.1:1@2 master,fail - 0 0 1 disconnected\nb 127.0.0.1:11@12 master - 0 0 1 connected 0-99\nc 127.0.0.1:12@13 slave,fail b 0 0 1 disconnected\n"
	for address, want := range map[string]bool{"127.0.0.1:1": true, "127.0.0.1:11": false, "127.0.0.1:12": false, "127.0.0.1:111": false} {
		if isEmptyPrimary(lineAt(nodes, address)) != want {
			t.Errorf("%s: %t", address, !want)
		}
	}
}

// TestLostShards: a new shard without slots is rebuilt when its primary's host is lost, if a node with a quorum
// confirms that it is empty.
func TestLostShards(t *testing.T) {
	for what, x := range map[string]struct {
		cutOff bool
		slots  string
		keys   string
		want   bool
	}{
		"it is empty":                             {false, "", "0", true},
		"who says so has no touch":                {true, "", "0", false},
		"it has slots, which nobody has recorded": {false, " 0-99", "0", false},
		"its replica has keys":                    {false, "", "1", false},
	} {
		c := statetest.Sharded(0, 1)
		ctl := newController(statetest.New(t, c), c)
		for i, address := range []string{"127.0.0.1", "127.0.0.2", "127.0.0.3"} {
			sh := c.Shards[min(i, 1)]
			n := sh.Nodes[max(0, i-1)]
			n.Address = address
			m := &member{id: n.ID, log: hclog.NewNullLogger(), hostLost: i == 1, info: machine.Info{Responding: true, HasQuorum: !x.cutOff}}
			m.conn = says(t, map[string]string{"CLUSTER": "a 127.0.0.2:6379@1 master,fail - 0 0 1 disconnected" + x.slots + "\n", "DBSIZE": x.keys})
			ctl.members[n.ID] = m
		}
		if got := ctl.empty(c, c.Shards[1]); got != x.want {
			t.Errorf("%s: %t", what, got)
		}
	}
}

// says returns a connection to a server that has a fixed reply for each command name.
func says(t *testing.T, answers map[string]string) *machine.Conn {
	here, there := net.Pipe()
	t.Cleanup(func() { here.Close() })
	go func() {
		defer there.Close()
		for in := bufio.NewReader(there); ; {
			words, err := resp.ReadReply(in)
			if err != nil {
				return
			}
			answer := answers[words.([]any)[0].(string)]
			fmt.Fprintf(there, "$%d\r\n%s\r\n", len(answer), answer)
		}
	}()
	return &machine.Conn{Socket: here, In: bufio.NewReader(here)}
}

// TestQuorumOfOlderServers: servers of an earlier release do not report their voters. The cluster must still settle, or
// they would never be upgraded.
func TestQuorumOfOlderServers(t *testing.T) {
	for voters, want := range map[int64]bool{0: true, 1: false, 3: true} {
		c := statetest.Sharded(1, 1)
		ctl := newController(statetest.New(t, c), c)
		for _, sh := range c.Shards {
			for _, n := range sh.Nodes {
				ctl.members[n.ID] = &member{id: n.ID, info: machine.Info{Responding: true, Voters: voters}}
			}
		}
		if got := ctl.hasQuorum(c); got != want {
			t.Errorf("%d of 4 decide: %t", voters, got)
		}
	}
}

// TestRemovalKeepsQuorum: a node is not removed while the quorum depends on it.
func TestRemovalKeepsQuorum(t *testing.T) {
	for _, x := range []struct {
		voters int64
		away   int // of four nodes
		want   bool
	}{{3, 0, true}, {4, 0, true}, {3, 1, true}, {4, 1, false}, {5, 1, false}, {0, 1, true}} {
		c := statetest.Sharded(1, 1)
		ctl, n := newController(statetest.New(t, c), c), c.Shards[0].Nodes[0]
		for _, sh := range c.Shards {
			for _, n := range sh.Nodes {
				n.Joined = true
				ctl.members[n.ID] = &member{id: n.ID, info: machine.Info{Responding: true, Voters: x.voters}}
			}
		}
		for _, o := range c.Shards[1].Nodes[:x.away] {
			ctl.members[o.ID].info = machine.Info{}
		}
		if got := ctl.canSpare(c, n); got != x.want {
			t.Errorf("%d vote, and %d of 4 are away: %t", x.voters, x.away, got)
		}
	}
}

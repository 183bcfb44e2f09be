// Nodes that come back at other ports or addresses, with their directories: they are the same nodes, and have the same slots.

package cluster

import (
	"fmt"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// thirds makes a cluster of three primaries, by CLUSTER alone, and writes a key to each of them.
func thirds(t *testing.T, nodes []*harness.Server) {
	t.Helper()
	for i, slots := range [][]any{{0, 5460}, {5461, 10922}, {10923, 16383}} {
		nodes[i].AwaitReady(t)
		if _, err := ask(nodes[i], append([]any{"CLUSTER", "ADDSLOTSRANGE"}, slots...)...); err != nil {
			t.Fatal(err)
		}
		if i > 0 {
			meet(t, nodes[0], nodes[i])
		}
	}
	holds(t, nodes, "SET", "OK")
}

func meet(t *testing.T, one, other *harness.Server) {
	t.Helper()
	host, _, _ := strings.Cut(other.Addr, ":")
	if _, err := ask(one, "CLUSTER", "MEET", host, other.Port); err != nil {
		t.Fatal(err)
	}
}

// holds waits until each node serves its third, and every other one sends clients there.
func holds(t *testing.T, nodes []*harness.Server, words ...string) {
	t.Helper()
	harness.Eventually(t, harness.Patience, "all nodes are where they say", func() (bool, string) {
		for i, key := range []string{"bar", "c", "foo"} { // slots 5061, 7365 and 12182
			for j, n := range nodes {
				request, want := []any{words[0], key}, words[1]
				if words[0] == "SET" {
					request = append(request, "1")
				}
				slot, err := ask(n, "CLUSTER", "KEYSLOT", key)
				if owner := nodes[i]; err == nil && j != i {
					want = fmt.Sprintf("MOVED %v %s", slot, owner.Addr)
				}
				got, err := ask(n, request...)
				if err != nil {
					got = err
				}
				if fmt.Sprint(got) != want {
					return false, fmt.Sprintf("%s at %s: %v instead of %s", key, n.Addr, got, want)
				}
			}
		}
		return true, ""
	})
}

func stop(t *testing.T, nodes ...*harness.Server) {
	t.Helper()
	for _, n := range nodes {
		n.Signal(t, syscall.SIGTERM)
	}
	for _, n := range nodes {
		n.Wait(t, harness.Patience)
	}
}

// TestNodesComeBackAtOtherPorts: one is found by the others, and found out where they are; all at once have to be told.
func TestNodesComeBackAtOtherPorts(t *testing.T) {
	t.Parallel()
	nodes := startSome(t, 3, "--appendonly=yes")
	thirds(t, nodes)
	back := func(i int) {
		nodes[i] = startIn(t, nodes[i].Dir, harness.FreeNodePort(t), "--appendonly=yes")
	}
	stop(t, nodes[0])
	back(0)
	nodes[0].AwaitReady(t)
	if _, err := ask(nodes[0], "GET", "1"); err != nil && !strings.HasPrefix(err.Error(), "MOVED ") {
		t.Errorf("a node that has just started again says %v", err)
	}
	holds(t, nodes, "GET", "1")

	stop(t, nodes...)
	for i := range nodes {
		back(i)
	}
	for _, n := range nodes {
		n.AwaitReady(t)
	}
	meet(t, nodes[1], nodes[0])
	meet(t, nodes[1], nodes[2])
	holds(t, nodes, "GET", "1")
}

// TestNodesSwapAddresses as containers do that are stopped and started again together: each node answers where another one was. They find each other by themselves.
func TestNodesSwapAddresses(t *testing.T) {
	hosts := harness.Hosts(t, 3)
	nodes := make([]*harness.Server, len(hosts))
	begin := func(i int, dir string, on *harness.Host) {
		nodes[i] = on.StartIn(dir, "redis", harness.Bin(t), 6379, "--port="+strconv.Itoa(6379), "--cluster-enabled=yes", "--bind=*", "--protected-mode=no", "--appendonly=yes", "--cluster-node-timeout=5000")
	}
	for i, h := range hosts {
		begin(i, t.TempDir(), h)
	}
	thirds(t, nodes)
	stop(t, nodes...)
	for i := range nodes {
		begin(i, nodes[i].Dir, hosts[(i+1)%len(hosts)])
	}
	holds(t, nodes, "GET", "1")
}

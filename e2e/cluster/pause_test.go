// Nodes that are paused.

package cluster

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// threeAndReplica makes a cluster of three primaries with a replica of the first, which serves the key bar. It returns
// when the replica is in sync, and the loss of any one node leaves a quorum.
func threeAndReplica(t *testing.T, more ...string) (nodes []*harness.Server) {
	t.Helper()
	nodes = startSome(t, 4, append(more, "--cluster-allow-replica-migration=no")...)
	thirds(t, nodes[:3])
	nodes[3].AwaitReady(t)
	meet(t, nodes[0], nodes[3])
	tell(t, nodes[3], "CLUSTER", "REPLICATE", tell(t, nodes[0], "CLUSTER", "MYID"))
	nodes[0].AwaitInfo(t, "group_heirs", "1")
	for _, n := range nodes {
		n.AwaitInfo(t, "group_voters", "3")
	}
	return nodes
}

func TestPauseWithinTheNodeTimeoutCausesNoFailover(t *testing.T) {
	t.Parallel()
	nodes := threeAndReplica(t, "--cluster-node-timeout=60000")
	primary, replica := nodes[0], nodes[3]
	term := primary.Info("group_term")
	primary.Signal(t, syscall.SIGSTOP)
	time.Sleep(4 * time.Second) // without the setting the replica takes over after 2.5 s
	primary.Signal(t, syscall.SIGCONT)
	harness.Eventually(t, harness.Patience, "the shard accepts writes", func() (bool, string) {
		_, err := ask(primary, "SET", "bar", 2)
		return err == nil || replica.Info("role") == "master", fmt.Sprint(err)
	})
	for _, n := range []*harness.Server{primary, replica} {
		if now := n.Info("group_term"); now != term {
			t.Errorf("term %s has become %s:\n%s", term, now, n.Output())
		}
	}
}

// A pause takes the replica out of the in-sync set. It must still be promoted, and the former primary, which comes back
// with an old snapshot, must not overwrite it.
func TestFailoverAfterAReplicasPause(t *testing.T) {
	t.Parallel()
	nodes := threeAndReplica(t)
	primary, replica := nodes[0], nodes[3]
	tell(t, primary, "SAVE")
	c := primary.Dial(t)
	for i := range 1000 {
		c.Ask(harness.Command("SET", fmt.Sprint("{bar}", i), "1"), "+OK\r\n")
	}
	c.Ask(harness.Command("WAIT", "1", "0"), ":1\r\n")
	replica.Signal(t, syscall.SIGSTOP)
	primary.AwaitInfo(t, "group_heirs", "0")
	primary.Signal(t, syscall.SIGKILL)
	primary.Wait(t, harness.Patience)
	replica.Signal(t, syscall.SIGCONT)
	replica.AwaitInfo(t, "group_takes_writes", "1")
	back := startIn(t, primary.Dir, primary.Port)
	harness.CaughtUp(t, replica, back)
	for _, n := range []*harness.Server{replica, back} {
		if got := tell(t, n, "DBSIZE"); got != "1001" {
			t.Errorf("%s has %s keys, want 1001", n.Addr, got)
		}
	}
	holds(t, []*harness.Server{replica, nodes[1], nodes[2]}, "GET", "1")
}

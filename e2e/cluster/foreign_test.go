// Another server at the address of a shard's primary.

package cluster

import (
	"strings"
	"syscall"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// The cluster has no quorum, so the replica keeps connecting to the address of its crashed primary.
func TestAnotherClustersPrimaryReplacesNothing(t *testing.T) {
	write := func(n *harness.Server, value string) {
		n.AwaitReady(t)
		tell(t, n, "CLUSTER", "ADDSLOTSRANGE", 0, 16383)
		harness.Eventually(t, harness.Patience, "the node accepts writes", func() (bool, string) {
			reply := n.Dial(t).Do("SET", "key", value).Raw
			return reply == "+OK\r\n", reply
		})
	}
	nodes := startSome(t, 3, "--replication-durability=sync")
	primary, replica, voter := nodes[0], nodes[1], nodes[2]
	write(primary, "own")
	for _, n := range nodes[1:] {
		n.AwaitReady(t)
		tell(t, n, "CLUSTER", "MEET", "127.0.0.1", primary.Port)
	}
	tell(t, replica, "CLUSTER", "REPLICATE", tell(t, primary, "CLUSTER", "MYID"))
	for _, n := range nodes {
		n.AwaitInfo(t, "group_voters", "3")
	}
	replica.AwaitInfo(t, "group_heirs", "1")
	for _, n := range []*harness.Server{voter, primary} {
		n.Signal(t, syscall.SIGKILL)
		n.Wait(t, harness.Patience)
	}

	write(start(t, primary.Port), "foreign")
	harness.Eventually(t, harness.Patience, "the replica refuses the other cluster's node", func() (bool, string) {
		reason := replica.Info("group_status_reason")
		return strings.Contains(reason, "is refused: the primary is member"), reason
	})
	startIn(t, voter.Dir, voter.Port, "--replication-durability=sync")
	replica.AwaitInfo(t, "group_takes_writes", "1")
	if got := tell(t, replica, "GET", "key"); got != "own" {
		t.Errorf("the shard has %q", got)
	}
}

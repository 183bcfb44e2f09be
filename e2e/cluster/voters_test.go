// Who decides for a cluster.

package cluster

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// TestReplicasAreNotMissed: when all replicas are lost at once, the primaries go on and can decide, also if they were replicas themselves when the cluster was made.
func TestReplicasAreNotMissed(t *testing.T) {
	t.Parallel()
	s := newSix(t)
	var primaries, replicas []*harness.Server
	for _, n := range s.nodes {
		if strings.HasPrefix(tell(t, n, "ROLE"), "[slave") {
			primaries = append(primaries, n)
		} else {
			replicas = append(replicas, n)
		}
	}
	for _, n := range primaries {
		tell(t, n, "CLUSTER", "FAILOVER")
		role(t, n, "master")
	}
	s.whole()
	harness.Eventually(t, harness.Patience, "the primaries decide", func() (bool, string) {
		votes := ""
		for _, n := range primaries {
			votes += n.Info("group_votes")
		}
		return votes+primaries[0].Info("group_voters") == "1115", votes
	})
	var lost []string
	for _, n := range replicas {
		lost = append(lost, tell(t, n, "CLUSTER", "MYID"))
	}
	for _, n := range replicas {
		n.Signal(t, syscall.SIGKILL)
	}
	for _, id := range lost {
		harness.Eventually(t, harness.Patience, "the cluster decides", func() (bool, string) {
			_, err := ask(primaries[0], "CLUSTER", "FORGET", id)
			return err == nil, fmt.Sprint(err)
		})
	}
	for _, key := range []string{"bar", "c", "foo"} { // one in each third of the slots
		owner := s.find(s.serves(primaries[0], key))
		owner.AwaitInfo(t, "group_takes_writes", "1")
		tell(t, owner, "SET", key, 1)
	}
}

// TestNodesLeaveWhileOthersAreSilent: with two of six nodes standing still, two more are taken out, and the last two can decide.
func TestNodesLeaveWhileOthersAreSilent(t *testing.T) {
	t.Parallel()
	s := newSix(t)
	shard := func(key string) (primary, replica *harness.Server) {
		primary = s.primary(key)
		for _, n := range s.nodes {
			if strings.HasPrefix(tell(t, n, "ROLE"), fmt.Sprintf("[slave 127.0.0.1 %d ", primary.Port)) {
				replica = n
			}
		}
		return primary, replica
	}
	leaves, follows := shard("bar")
	stays, silent := shard("c")
	stands, heir := shard("foo")
	addr := "--addr=" + stays.Addr
	if out, err := s.manage("rebalance", "--without="+leaves.Addr, addr); err != nil {
		t.Fatal(out, err)
	}
	lost := tell(t, silent, "CLUSTER", "MYID")
	for _, n := range []*harness.Server{silent, stands} {
		n.Signal(t, syscall.SIGSTOP)
		t.Cleanup(func() { n.Signal(t, syscall.SIGCONT) })
	}
	for _, n := range []*harness.Server{leaves, follows} {
		if out, err := s.manage("remove", n.Addr, addr); err != nil {
			t.Fatal(out, err)
		}
	}
	harness.Eventually(t, harness.Patience, "the cluster decides", func() (bool, string) {
		_, err := ask(stays, "CLUSTER", "FORGET", lost)
		return err == nil, fmt.Sprint(err)
	})
	role(t, heir, "master")
}

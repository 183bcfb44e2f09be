// What is left of a cluster when most nodes are lost.

package cluster

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// TestMinorityServesAndSaysSo: a primary goes on with its replica, and both say that the cluster has failed: nobody could take another one's place.
func TestMinorityServesAndSaysSo(t *testing.T) {
	t.Parallel()
	s := newSix(t)
	shards, err := ask(s.nodes[0], "CLUSTER", "SLOTS")
	if err != nil {
		t.Fatal(err)
	}
	s.nodes[0].AwaitInfo(t, "group_voters", "5")
	var left []*harness.Server
	for _, node := range shards.([]any)[0].([]any)[2:] {
		at := node.([]any)
		left = append(left, s.find(fmt.Sprint(at[0], ":", at[1])))
	}
	for _, n := range s.nodes {
		if !slices.Contains(left, n) {
			n.Signal(t, syscall.SIGKILL)
			n.Wait(t, harness.Patience)
		}
	}
	for _, n := range left {
		harness.Eventually(t, harness.Patience, "the cluster has failed", func() (bool, string) {
			info, err := ask(n, "CLUSTER", "INFO")
			return strings.HasPrefix(fmt.Sprint(info), "cluster_state:fail\r\n"), fmt.Sprint(info, err)
		})
	}
	if _, err := ask(left[0], "SET", "{06S}", 1); err != nil { // of slot 0
		t.Error(err)
	}
	// Without a quorum the failures cannot be agreed on, so each node reports them as its own suspicion.
	for _, n := range left {
		harness.Eventually(t, harness.Patience, "the lost nodes are suspected", func() (bool, string) {
			text := tell(t, n, "CLUSTER", "NODES")
			return strings.Count(text, ",fail? ") == 4 && strings.Count(text, " disconnected") == 4, text
		})
		if info := tell(t, n, "CLUSTER", "INFO"); !strings.Contains(info, "cluster_slots_ok:5461\r\ncluster_slots_pfail:10923\r\ncluster_slots_fail:0\r\n") {
			t.Error(info)
		}
	}
	for i, n := range s.nodes {
		if !slices.Contains(left, n) {
			s.nodes[i] = startIn(t, n.Dir, n.Port)
		}
	}
	s.known(s.nodes)
}

// TestPrimaryOutlivesItsOnlyReplica: of two nodes the primary goes on when the other one is lost, whichever has founded the cluster, also after a failover.
func TestPrimaryOutlivesItsOnlyReplica(t *testing.T) {
	t.Parallel()
	primary, replica := start(t, harness.FreeNodePort(t)), start(t, harness.FreeNodePort(t))
	primary.AwaitReady(t)
	replica.AwaitReady(t)
	if _, err := ask(primary, "CLUSTER", "ADDSLOTSRANGE", 0, 16383); err != nil {
		t.Fatal(err)
	}
	meet(t, primary, replica)
	follows := func(replica, primary *harness.Server) {
		t.Helper()
		harness.Eventually(t, harness.Patience, "the replica follows, and the primary decides", func() (bool, string) {
			id, _ := ask(primary, "CLUSTER", "MYID")
			_, _ = ask(replica, "CLUSTER", "REPLICATE", id)
			slots, err := ask(primary, "CLUSTER", "SLOTS")
			info, _ := ask(primary, "CLUSTER", "INFO")
			ranges, _ := slots.([]any)
			decide := primary.Info("group_voters") // both, for a moment, when another one becomes the primary
			return err == nil && len(ranges) == 1 && len(ranges[0].([]any)) == 4 && strings.Contains(fmt.Sprint(info), "cluster_raft_role:leader") && decide == "1", fmt.Sprint(slots, info, decide, err)
		})
	}
	follows(replica, primary)
	if _, err := ask(replica, "CLUSTER", "FAILOVER"); err != nil {
		t.Fatal(err)
	}
	primary, replica = replica, primary
	follows(replica, primary)
	replica.Signal(t, syscall.SIGKILL)
	replica.Wait(t, harness.Patience)
	harness.Eventually(t, harness.Patience, "the replica counts as failed", func() (bool, string) {
		nodes, err := ask(primary, "CLUSTER", "NODES")
		return strings.Contains(fmt.Sprint(nodes), "slave,fail"), fmt.Sprint(nodes, err)
	})
	if _, err := ask(primary, "SET", "key", 1); err != nil {
		t.Error(err)
	}
}

// TestShardOutlivesMostOfItself: the last of three takes over too when two are paused one after the other, since most of
// the cluster responds. The second is paused as soon as it is promoted, whether or not the last one follows it by then.
func TestShardOutlivesMostOfItself(t *testing.T) {
	t.Parallel()
	nodes := startSome(t, 5, "--cluster-allow-replica-migration=no", "--cluster-node-timeout=3000")
	thirds(t, nodes[:3])
	shard := []*harness.Server{nodes[0], nodes[3], nodes[4]}
	for _, n := range shard[1:] {
		n.AwaitReady(t)
		meet(t, nodes[0], n)
		tell(t, n, "CLUSTER", "REPLICATE", tell(t, nodes[0], "CLUSTER", "MYID"))
	}
	shard[0].AwaitInfo(t, "group_heirs", "2")
	shard[0].AwaitInfo(t, "group_voters", "5")
	c := shard[0].Dial(t)
	c.Ask(harness.Command("SET", "bar", "41"), "+OK\r\n")
	c.Ask(harness.Command("WAIT", "2", "0"), ":2\r\n")
	for len(shard) > 1 {
		var lead int
		harness.Eventually(t, harness.Patience, "the shard has a primary", func() (bool, string) {
			lead = slices.IndexFunc(shard, func(n *harness.Server) bool { return n.Info("role") == "master" })
			return lead >= 0, shard[0].Output()
		})
		still := shard[lead]
		still.Signal(t, syscall.SIGSTOP)
		t.Cleanup(func() { still.Signal(t, syscall.SIGCONT) })
		shard = slices.Delete(shard, lead, lead+1)
	}
	shard[0].AwaitInfo(t, "group_takes_writes", "1")
	shard[0].AwaitInfo(t, "group_status", "ok")
	if got := tell(t, shard[0], "INCR", "bar"); got != "42" {
		t.Error(got)
	}
}

// TestTakeoversMakeOneCluster: where all primaries are lost at once, people send TAKEOVER to a replica of each. These have started again since, and still know the cluster.
func TestTakeoversMakeOneCluster(t *testing.T) {
	t.Parallel()
	s := newSix(t)
	for i, key := range []string{"bar", "c", "foo"} { // one in each third of the slots
		c := s.primary(key).Dial(t)
		c.Ask(harness.Command("SET", key, fmt.Sprint(i)), "+OK\r\n")
		c.Ask(harness.Command("WAIT", "1", "0"), ":1\r\n")
	}
	var left []*harness.Server
	for _, n := range s.nodes {
		if reply := tell(t, n, "ROLE"); strings.HasPrefix(reply, "[slave") {
			left = append(left, n)
		}
		tell(t, n, "CONFIG", "SET", "appendonly", "yes")
	}
	for _, n := range left {
		harness.Eventually(t, harness.Patience, "the data is on the disk", func() (bool, string) {
			state := n.Info("aof_rewrite_in_progress") + n.Info("aof_enabled")
			return state == "01", state
		})
	}
	for _, n := range s.nodes {
		n.Signal(t, syscall.SIGKILL)
		n.Wait(t, harness.Patience)
	}
	for i, n := range left {
		left[i] = startIn(t, n.Dir, n.Port, "--appendonly=yes")
	}
	for _, n := range left {
		n.AwaitReady(t)
		if text := tell(t, n, "CLUSTER", "NODES"); strings.Count(text, "\n") != 6 {
			t.Errorf("a node that has started again says of the others:\n%s", text)
		}
		if _, err := ask(n, "GET", "bar"); err == nil || err.Error() != "CLUSTERDOWN The cluster is down" {
			t.Errorf("it answers a request with %v", err)
		}
	}
	for _, n := range left {
		tell(t, n, "CLUSTER", "FAILOVER", "TAKEOVER")
	}
	for i, key := range []string{"bar", "c", "foo"} {
		for _, n := range left {
			harness.Eventually(t, harness.Patience, "all are in one cluster, which has all data", func() (bool, string) {
				at := s.serves(n, key)
				owner := slices.IndexFunc(left, func(o *harness.Server) bool { return o.Addr == at })
				if owner < 0 {
					return false, at + " is lost"
				}
				got, err := ask(left[owner], "GET", key)
				return got == fmt.Sprint(i), fmt.Sprint(got, err)
			})
		}
	}
}

// TestTakeoversBesideStoppedPrimaries: all primaries stand still, which is more than half of the nodes that decide, and people send TAKEOVER to their replicas. When they go on, all at once, there is one cluster, and what the former
// primaries have acknowledged since is in it.
func TestTakeoversBesideStoppedPrimaries(t *testing.T) {
	t.Parallel()
	s := newSix(t)
	keys := []string{"bar", "c", "foo"} // one in each third of the slots
	var still, left []*harness.Server
	for _, key := range keys {
		still = append(still, s.primary(key))
	}
	for _, n := range s.nodes {
		if !slices.Contains(still, n) {
			left = append(left, n)
		}
	}
	for _, n := range still {
		n.Signal(t, syscall.SIGSTOP)
		t.Cleanup(func() { n.Signal(t, syscall.SIGCONT) })
	}
	for _, n := range left {
		harness.Eventually(t, harness.Patience, "nothing can be decided", func() (bool, string) {
			info := tell(t, n, "CLUSTER", "INFO")
			return strings.HasPrefix(info, "cluster_state:fail\r\n"), info
		})
	}
	for _, n := range left {
		tell(t, n, "CLUSTER", "FAILOVER", "TAKEOVER")
	}
	for _, key := range keys {
		for _, n := range left {
			harness.Eventually(t, harness.Patience, "the replicas serve all slots", func() (bool, string) {
				owner := slices.IndexFunc(left, func(o *harness.Server) bool { return o.Addr == s.serves(n, key) })
				if owner < 0 {
					return false, n.Addr
				}
				_, err := ask(left[owner], "SADD", key, "new")
				return err == nil, fmt.Sprint(err)
			})
		}
	}
	var stop atomic.Bool
	acknowledged := make(chan map[string][]string, len(still))
	for i, n := range still {
		harness.Go(func() {
			wrote := map[string][]string{}
			for count := 0; !stop.Load(); count++ {
				time.Sleep(time.Millisecond) // there are others on this machine
				member := fmt.Sprint(i, "-", count)
				if _, err := ask(n, "SADD", keys[i], member); err == nil {
					wrote[keys[i]] = append(wrote[keys[i]], member)
				}
			}
			acknowledged <- wrote
		})
	}
	for _, n := range still {
		n.Signal(t, syscall.SIGCONT)
	}
	s.whole()
	stop.Store(true)
	c := s.client()
	for range still {
		for key, members := range <-acknowledged {
			for _, m := range append(members, "new") {
				if has, err := c.SIsMember(t.Context(), key, m).Result(); err != nil || !has {
					t.Errorf("%s has lost %s: %v", key, m, err)
				}
			}
		}
	}
}

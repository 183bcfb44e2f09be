//go:build campaign

// A rolling upgrade of a cluster from the released program, under writes.

package cluster

import (
	"context"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func TestRollingUpgrade(t *testing.T) {
	for _, c := range []struct {
		mode, persistence string
		order             []int // the first three nodes begin as the primaries
	}{
		{"async", "--save=3600 1", []int{0, 1, 2, 3, 4, 5}}, {"async", "--appendonly=yes", []int{5, 4, 3, 2, 1, 0}},
		{"sync", "--save=3600 1", []int{5, 4, 3, 2, 1, 0}}, {"sync", "--appendonly=yes", []int{0, 1, 2, 3, 4, 5}},
	} {
		t.Run(c.mode+c.persistence, func(t *testing.T) {
			run := func(bin, dir string, port int) *harness.Server {
				n := harness.StartIn(t, dir, "redis", bin, port, "--port="+strconv.Itoa(port), "--cluster-enabled=yes", "--bind=127.0.0.1",
					"--repl-diskless-sync-delay=0", "--cluster-allow-replica-migration=no", "--replication-durability="+c.mode, c.persistence)
				t.Cleanup(func() {
					if t.Failed() {
						t.Logf("%s at %s:\n%s", bin, n.Addr, n.Output())
					}
				})
				n.AwaitReady(t)
				return n
			}
			s := &six{t: t}
			for range 6 {
				s.nodes = append(s.nodes, run(harness.ReleasedBin(t), t.TempDir(), harness.FreeNodePort(t)))
			}
			s.create()
			client := redis.NewClusterClient(&redis.ClusterOptions{Addrs: s.addresses(), ClusterStateReloadInterval: time.Second, ReadTimeout: harness.Patience})
			t.Cleanup(func() { _ = client.Close() })
			writers := map[string]*harness.Writer{}
			for _, key := range []string{"bar", "c", "foo"} { // one in each shard
				writers[key] = harness.StartWriter(t, func(value string) error { return client.SAdd(context.Background(), key, value).Err() })
			}
			writing := func() {
				t.Helper()
				for _, w := range writers {
					w.Await(t)
				}
			}
			restart := func(i int) {
				t.Helper()
				old := s.nodes[i]
				old.Wait(t, harness.Patience)
				s.nodes[i] = run(harness.Bin(t), old.Dir, old.Port)
				s.nodes[i].AwaitInfo(t, "group_status", "ok")
				s.whole()
			}
			writing()
			for step, i := range c.order {
				id := tell(t, s.nodes[i], "CLUSTER", "MYID")
				s.nodes[i].Signal(t, syscall.SIGTERM)
				restart(i)
				if now := tell(t, s.nodes[i], "CLUSTER", "MYID"); now != id {
					t.Errorf("node %s has become %s", id, now)
				}
				writing()
				if step == 0 { // an upgraded primary with a replica of the release
					takeOver(t, s.nodes[i])
					s.whole()
					writing()
				}
			}

			dead := s.primary("bar")
			replica := s.replicaOf(dead)
			if c.mode == "async" { // a crash may lose what the replica has not received
				writers["bar"].Stop()
				harness.CaughtUp(t, dead, replica)
			}
			dead.Signal(t, syscall.SIGKILL)
			replica.AwaitInfo(t, "group_takes_writes", "1")
			if c.mode == "sync" {
				writing()
			}
			restart(slices.Index(s.nodes, dead))
			for key, w := range writers {
				w.Stop()
				w.Check(t, s.primary(key).Dial(t).Do("SMEMBERS", key).Strings())
			}
		})
	}
}

// replicaOf returns the replica of a primary.
func (s *six) replicaOf(primary *harness.Server) *harness.Server {
	s.t.Helper()
	i := slices.IndexFunc(s.nodes, func(n *harness.Server) bool { return n.Info("master_port") == strconv.Itoa(primary.Port) })
	if i < 0 {
		s.t.Fatalf("%s has no replica", primary.Addr)
	}
	return s.nodes[i]
}

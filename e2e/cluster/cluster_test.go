// Clusters of six servers.

package cluster

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func TestMain(m *testing.M) { harness.MainApart(m, harness.Switch...) }

// six are three primaries and their replicas, once they are a cluster.
type six struct {
	t     *testing.T
	nodes []*harness.Server
}

// start begins a node as redis-server listens: everywhere, and without a password only this machine is let in.
func start(t *testing.T, port int, more ...string) *harness.Server {
	return startIn(t, t.TempDir(), port, more...)
}

// startSome starts several nodes at ports of their own.
func startSome(t *testing.T, count int, more ...string) (nodes []*harness.Server) {
	for range count {
		nodes = append(nodes, start(t, harness.FreeNodePort(t), more...))
	}
	return nodes
}

// startIn is start in a directory that may be that of an earlier process.
func startIn(t *testing.T, dir string, port int, more ...string) *harness.Server {
	args := append([]string{"--port=" + strconv.Itoa(port), "--cluster-enabled=yes", "--bind=* -::*", "--repl-diskless-sync-delay=0", "--cluster-node-timeout=5000"}, more...)
	return harness.StartIn(t, dir, "redis", harness.Bin(t), port, args...)
}

func newSix(t *testing.T) *six {
	s := &six{t: t, nodes: startSome(t, 6)}
	for _, n := range s.nodes {
		n.AwaitReady(t)
	}
	s.create()
	return s
}

// create makes the cluster with redis-cli.
func (s *six) create() {
	s.t.Helper()
	out := s.cli(append(append([]string{"--cluster", "create"}, s.addresses()...), "--cluster-replicas", "1", "--cluster-yes")...)
	if !strings.Contains(out, "[OK] All 16384 slots covered.") {
		s.t.Fatalf("redis-cli --cluster create:\n%s", out)
	}
	s.whole()
}

func (s *six) addresses() (list []string) {
	for _, n := range s.nodes {
		list = append(list, n.Addr)
	}
	return list
}

// cli runs redis-cli and gives all that it says.
func (s *six) cli(args ...string) string {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), harness.Patience)
	defer cancel()
	out, err := exec.CommandContext(ctx, harness.Need(s.t, "redis-cli"), args...).CombinedOutput()
	if err != nil {
		s.t.Fatalf("redis-cli %v: %v\n%s", args, err, out)
	}
	return string(out)
}

func ask(n *harness.Server, args ...any) (any, error) {
	c := redis.NewClient(&redis.Options{Addr: n.Addr, MaxRetries: -1, DialTimeout: harness.Patience, ReadTimeout: harness.Patience, Protocol: 2})
	defer c.Close()
	return c.Do(context.Background(), args...).Result()
}

// tell is ask for what has to work.
func tell(t *testing.T, n *harness.Server, words ...any) string {
	t.Helper()
	reply, err := ask(n, words...)
	if err != nil {
		t.Fatal(words, err)
	}
	return fmt.Sprint(reply)
}

// whole waits until every node says that the cluster is well, every primary has a replica that could take over, and all nodes know the same primaries.
func (s *six) whole() {
	s.t.Helper()
	harness.Eventually(s.t, harness.Patience, "the cluster is whole", func() (bool, string) {
		said := ""
		for _, n := range s.nodes {
			info, err := ask(n, "CLUSTER", "INFO")
			if text := fmt.Sprint(info); err != nil || !strings.Contains(text, "cluster_state:ok") || !strings.Contains(text, "cluster_known_nodes:6") {
				return false, fmt.Sprint(n.Addr, text, err)
			}
			slots, err := ask(n, "CLUSTER", "SLOTS")
			ranges, _ := slots.([]any)
			primaries := ""
			for _, r := range ranges {
				one, _ := r.([]any)
				if len(one) < 4 {
					return false, fmt.Sprint(n.Addr, slots, err)
				}
				primaries += fmt.Sprint(one[:3])
			}
			if said != "" && said != primaries {
				return false, fmt.Sprint(n.Addr, primaries, said)
			}
			said = primaries
		}
		return true, ""
	})
}

// find gives the node at an address.
func (s *six) find(address string) *harness.Server {
	for _, n := range s.nodes {
		if n.Addr == address {
			return n
		}
	}
	s.t.Fatalf("no node is at %s", address)
	return nil
}

func (s *six) client() *redis.ClusterClient {
	c := redis.NewClusterClient(&redis.ClusterOptions{Addrs: s.addresses(), MaxRedirects: 30, MaxRetryBackoff: 500 * time.Millisecond, DialTimeout: harness.Patience, ReadTimeout: harness.Patience})
	s.t.Cleanup(func() { _ = c.Close() })
	return c
}

// script runs one that uses the cluster by itself, and says "all good" at the end.
func (s *six) script(interpreter, path string) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), harness.Patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, interpreter, filepath.Base(path), strings.Join(s.addresses(), ","))
	cmd.Env, cmd.Dir = harness.CleanEnv(), filepath.Join(harness.Root(), filepath.Dir(path))
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "all good") {
		s.t.Errorf("%s: %v\n%s", path, err, out)
	}
}

func needIoredis(t *testing.T) {
	t.Helper()
	if _, err := os.Stat(filepath.Join(harness.Root(), "e2e/node/node_modules/ioredis")); err != nil {
		harness.Missing(t, "npm ioredis")
	}
}

// TestCluster makes one cluster and does everything with it, since making it costs most.
func TestCluster(t *testing.T) {
	s := newSix(t)
	c := s.client()
	ctx := t.Context()
	const keys = 300
	for i := range keys {
		if err := c.Set(ctx, fmt.Sprint("key:", i), i, 0).Err(); err != nil {
			t.Fatal(err)
		}
	}
	check := func(t *testing.T) {
		t.Helper()
		for i := range keys {
			if got, err := c.Get(ctx, fmt.Sprint("key:", i)).Int(); got != i || err != nil {
				t.Fatalf("key:%d is %d, %v", i, got, err)
			}
		}
	}

	t.Run("redis-cli follows redirections", func(t *testing.T) {
		if got := strings.TrimSpace(s.cli("-c", "-p", strconv.Itoa(s.nodes[0].Port), "get", "key:7")); got != "7" {
			t.Errorf("it reads %q", got)
		}
	})
	t.Run("redis-py", func(t *testing.T) { s.script(harness.Python(t, "redis"), "e2e/python/redis_cluster.py") })
	t.Run("ioredis", func(t *testing.T) {
		needIoredis(t)
		s.script(harness.Need(t, "node"), "e2e/node/ioredis_cluster.js")
	})
	t.Run("messages reach subscribers of every node", func(t *testing.T) { s.messages() })
	t.Run("reshard", func(t *testing.T) {
		from, _ := ask(s.nodes[0], "CLUSTER", "MYID")
		to, _ := ask(s.nodes[1], "CLUSTER", "MYID")
		s.cli("--cluster", "reshard", s.nodes[0].Addr, "--cluster-from", fmt.Sprint(from), "--cluster-to", fmt.Sprint(to), "--cluster-slots", "40", "--cluster-yes")
		if out := s.cli("--cluster", "check", s.nodes[2].Addr); !strings.Contains(out, "[OK] All 16384 slots covered.") {
			t.Error(out)
		}
		check(t)
	})
	t.Run("a blocked client is sent after its slot", func(t *testing.T) { s.blocked(c) })
	t.Run("clients go on while primaries change and slots move", func(t *testing.T) {
		s.whole()
		s.throughChanges(t)
	})
	t.Run("a primary that has stood still sends its clients on", func(t *testing.T) {
		s.whole()
		s.stoodStill(t)
	})
	t.Run("a killed primary is replaced", func(t *testing.T) {
		s.whole()
		s.killed(t)
		c = s.client() // the old one looks for the node that is gone, for up to a minute
		check(t)
	})
}

// messages publishes at one node and listens at another.
func (s *six) messages() {
	for _, one := range []struct{ subscribe, publish string }{{"SUBSCRIBE", "PUBLISH"}, {"SSUBSCRIBE", "SPUBLISH"}} {
		owner := s.nodes[0]
		if one.publish == "SPUBLISH" {
			m, err := s.client().MasterForKey(s.t.Context(), "news")
			if err != nil {
				s.t.Fatal(err)
			}
			owner = s.find(m.Options().Addr)
		}
		listener := redis.NewClient(&redis.Options{Addr: owner.Addr, DialTimeout: harness.Patience, ReadTimeout: harness.Patience})
		defer listener.Close()
		sub := listener.Subscribe(s.t.Context())
		defer sub.Close()
		publisher := s.nodes[4]
		if one.publish == "SPUBLISH" {
			publisher = owner
			_ = sub.SSubscribe(s.t.Context(), "news")
		} else {
			_ = sub.Subscribe(s.t.Context(), "news")
		}
		if _, err := sub.Receive(s.t.Context()); err != nil {
			s.t.Fatal(err)
		}
		if _, err := ask(publisher, one.publish, "news", "hello"); err != nil {
			s.t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(s.t.Context(), harness.Patience)
		m, err := sub.ReceiveMessage(ctx)
		cancel()
		if err != nil || m.Payload != "hello" {
			s.t.Errorf("%s: %v, %v", one.subscribe, m, err)
		}
	}
}

// blocked moves a slot by hand while somebody waits for a key in it.
func (s *six) blocked(c *redis.ClusterClient) {
	t := s.t
	const key = "nobody pushes to this"
	m, err := c.MasterForKey(t.Context(), key)
	if err != nil {
		t.Fatal(err)
	}
	from, to := s.find(m.Options().Addr), (*harness.Server)(nil)
	for _, other := range []string{"a", "b", "c"} { // they are in three thirds
		if m, err := c.MasterForKey(t.Context(), other); err == nil && m.Options().Addr != from.Addr {
			to = s.find(m.Options().Addr)
		}
	}
	waiter := redis.NewClient(&redis.Options{Addr: from.Addr, MaxRetries: -1, ReadTimeout: harness.Patience})
	defer waiter.Close()
	told := make(chan error, 1)
	harness.Go(func() { told <- waiter.BLPop(context.Background(), 0, key).Err() })
	harness.Eventually(t, harness.Patience, "somebody waits", func() (bool, string) {
		info, err := ask(from, "INFO", "clients")
		return strings.Contains(fmt.Sprint(info), "blocked_clients:1"), fmt.Sprint(info, err)
	})
	slot, _ := ask(from, "CLUSTER", "KEYSLOT", key)
	source, _ := ask(from, "CLUSTER", "MYID")
	target, _ := ask(to, "CLUSTER", "MYID")
	for _, step := range []struct {
		at    *harness.Server
		words []any
	}{{to, []any{"IMPORTING", source}}, {from, []any{"MIGRATING", target}}, {to, []any{"NODE", target}}} {
		if _, err := ask(step.at, append([]any{"CLUSTER", "SETSLOT", slot}, step.words...)...); err != nil {
			t.Fatalf("SETSLOT %v: %v", step.words, err)
		}
		if step.words[0] == "MIGRATING" {
			want := fmt.Sprintf("ASK %d %s", slot, to.Addr)
			if _, err := ask(from, "GET", key); err == nil || err.Error() != want { // from now on the key may be there
				t.Errorf("who asks for it is told %v instead of %s", err, want)
			}
			s.replicaAsks(from, key, want)
		}
	}
	select {
	case err := <-told:
		if want := fmt.Sprintf("MOVED %d %s", slot, to.Addr); err == nil || err.Error() != want {
			t.Errorf("it is told %v instead of %q", err, want)
		}
	case <-time.After(harness.Patience):
		t.Error("it still waits")
	}
}

// replicaAsks reads a key of a slot that is leaving from a replica, which has to send the reader where the key may be.
func (s *six) replicaAsks(primary *harness.Server, key, want string) {
	s.t.Helper()
	for _, n := range s.nodes {
		if n == primary || n.Info("master_port") != strconv.Itoa(primary.Port) {
			continue
		}
		c := n.Dial(s.t)
		c.Do("READONLY")
		harness.Eventually(s.t, harness.Patience, "the replica sends readers on", func() (bool, string) {
			got := c.Do("GET", key).Str
			return got == want, got
		})
		writes := c.Do("EVAL", "#!lua\nreturn redis.call('del', KEYS[1])", "1", key)
		if want := "MOVED " + strings.Fields(want)[1] + " " + primary.Addr; writes.Str != want {
			s.t.Errorf("a script that writes is told %q instead of %q", writes.Str, want)
		}
		return
	}
	s.t.Errorf("%s has no replica", primary.Addr)
}

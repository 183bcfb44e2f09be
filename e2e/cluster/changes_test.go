// Clients that nobody here wrote, while the cluster under them changes: they may be redirected and have to try again, but users of theirs see no error.

package cluster

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/redis/rueidis"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// user is a client under way.
type user struct {
	name string
	end  func() string // has it stop, and gives what went wrong
}

// program begins a script that uses the cluster until its input ends.
func (s *six) program(t *testing.T, interpreter, path string) user {
	cmd := exec.CommandContext(t.Context(), interpreter, filepath.Base(path), strings.Join(s.addresses(), ","))
	cmd.Env, cmd.Dir = harness.CleanEnv(), filepath.Join(harness.Root(), filepath.Dir(path))
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	cmd.Stderr = os.Stderr
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	lines := bufio.NewReader(out)
	if begun, err := lines.ReadString('\n'); err != nil {
		t.Errorf("%s begins with %q, %v", path, begun, err)
	}
	return user{path, func() string {
		_ = in.Close()
		last, _ := io.ReadAll(lines)
		if err := cmd.Wait(); err != nil || !strings.Contains(string(last), "all good") {
			return fmt.Sprintf("%v, %s", err, last)
		}
		t.Logf("%s: %s", path, strings.TrimSpace(string(last)))
		return ""
	}}
}

// loop uses a client of Go's.
func loop(t *testing.T, name string, once func(i int) error) user {
	var stop atomic.Bool
	done := make(chan string, 1)
	harness.Go(func() {
		i := 0
		for ; !stop.Load(); i++ {
			if err := once(i); err != nil {
				done <- fmt.Sprintf("round %d: %v", i, err)
				return
			}
		}
		done <- ""
	})
	return user{name, func() string { stop.Store(true); return <-done }}
}

// reader asks each node by turns. It may be sent to another one, and gets no other error.
func (s *six) reader(t *testing.T) user {
	var to []*redis.Client
	for _, n := range s.nodes {
		c := redis.NewClient(&redis.Options{Addr: n.Addr, MaxRetries: -1, DialTimeout: harness.Patience, ReadTimeout: harness.Patience})
		t.Cleanup(func() { c.Close() })
		to = append(to, c)
	}
	return loop(t, "GET at every node", func(i int) error {
		err := to[i%len(to)].Get(context.Background(), fmt.Sprint("key:", i%300)).Err()
		if err != nil && strings.HasPrefix(err.Error(), "MOVED ") {
			return nil
		}
		return err
	})
}

func (s *six) throughChanges(t *testing.T) {
	needIoredis(t)
	c := s.client()
	other, err := rueidis.NewClient(rueidis.ClientOption{InitAddress: s.addresses(), DisableCache: true, ConnWriteTimeout: harness.Patience})
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	users := []user{
		s.program(t, harness.Python(t, "redis"), "e2e/python/redis_cluster_changes.py"),
		s.program(t, harness.Need(t, "node"), "e2e/node/ioredis_cluster_changes.js"),
		loop(t, "go-redis", func(i int) error { return c.Set(context.Background(), fmt.Sprint("go:", i%500), i, 0).Err() }),
		loop(t, "rueidis", func(i int) error {
			ctx, cancel := context.WithTimeout(context.Background(), harness.Patience)
			defer cancel()
			return other.Do(ctx, other.B().Set().Key(fmt.Sprint("ru:", i%500)).Value(fmt.Sprint(i)).Build()).Error()
		}),
	}
	reader := s.reader(t)
	s.failover("")
	if wrong := reader.end(); wrong != "" {
		t.Errorf("%s: %s", reader.name, wrong)
	}
	for _, force := range []string{"FORCE", "TAKEOVER"} {
		s.whole()
		s.failover(force)
	}
	s.whole()
	from, to := s.primary("a"), s.primary("b")
	moveSlots(t, from, to, slot("a"), slot("a"))
	harness.Eventually(t, harness.Patience, "all know that the slot has moved", func() (bool, string) { now := s.primary("a"); return now == to, now.Addr })
	for _, u := range users {
		if wrong := u.end(); wrong != "" {
			t.Errorf("%s: %s", u.name, wrong)
		}
	}
}

// stoodStill has a primary stop until another one has its place. Who asks it then is sent there, and never told that the cluster is down.
func (s *six) stoodStill(t *testing.T) {
	still := s.primary("key:1")
	other := s.nodes[0]
	if other == still {
		other = s.nodes[1]
	}
	still.Signal(t, syscall.SIGSTOP)
	harness.Eventually(t, harness.Patience, "another node has its place", func() (bool, string) {
		now := s.serves(other, "key:1")
		return now != still.Addr, now
	})
	answers := make(chan error, 2)
	for _, words := range [][]any{{"GET", "key:1"}, {"SET", "key:1", 1}} {
		harness.Go(func() {
			_, err := ask(still, words...)
			answers <- err
		})
	}
	still.Signal(t, syscall.SIGCONT)
	for range 2 {
		if err := <-answers; err == nil || !strings.HasPrefix(err.Error(), "MOVED ") {
			t.Errorf("the answer is %v", err)
		}
	}
}

// killed has a primary end without a word: its replica takes over.
func (s *six) killed(t *testing.T) {
	dead := s.primary("key:1")
	conn := redis.NewClient(&redis.Options{Addr: dead.Addr, PoolSize: 1, DialTimeout: harness.Patience, ReadTimeout: harness.Patience})
	defer conn.Close()
	if err := conn.Set(t.Context(), "key:1", 1, 0).Err(); err != nil { // WAIT asks for what its own connection has written
		t.Fatal(err)
	}
	if n, err := conn.Wait(t.Context(), 1, harness.Patience).Result(); n != 1 || err != nil {
		t.Fatalf("%d replicas have the data: %v", n, err)
	}
	dead.Signal(t, syscall.SIGKILL)
	dead.Wait(t, harness.Patience)
	s.nodes = slices.DeleteFunc(s.nodes, func(n *harness.Server) bool { return n == dead })
	harness.Eventually(t, harness.Patience, "every node takes writes, or knows who does", func() (bool, string) {
		for _, n := range s.nodes {
			if _, err := ask(n, "SET", "key:1", 1); err != nil && (!strings.HasPrefix(err.Error(), "MOVED ") || strings.HasSuffix(err.Error(), " "+dead.Addr)) {
				return false, err.Error()
			}
		}
		return true, ""
	})
	harness.Eventually(t, harness.Patience, "all nodes know the new primary", func() (bool, string) { // a client asks any of them, and then not again for long
		for _, n := range s.nodes {
			if s.serves(n, "key:1") == dead.Addr {
				return false, n.Addr
			}
		}
		return true, ""
	})
}

// primary is who serves a key now.
func (s *six) primary(key string) *harness.Server {
	s.t.Helper()
	return s.find(s.serves(s.nodes[0], key))
}

// serves is the address of the primary that a node names for a key.
func (s *six) serves(asked *harness.Server, key string) string {
	s.t.Helper()
	return served(s.t, asked, slot(key))
}

// served is serves for a slot.
func served(t *testing.T, asked *harness.Server, slot int) string {
	t.Helper()
	reply, err := ask(asked, "CLUSTER", "SLOTS")
	ranges, _ := reply.([]any)
	for _, one := range ranges {
		if r := one.([]any); r[0].(int64) <= int64(slot) && int64(slot) <= r[1].(int64) {
			p := r[2].([]any)
			return fmt.Sprintf("%v:%v", p[0], p[1])
		}
	}
	t.Fatalf("nobody serves slot %d: %v, %v", slot, reply, err)
	return ""
}

// takeOver sends CLUSTER FAILOVER once, and waits until the replica is the primary.
func takeOver(t *testing.T, replica *harness.Server, force ...string) {
	t.Helper()
	words := []any{"CLUSTER", "FAILOVER"}
	for _, w := range force {
		words = append(words, w)
	}
	tell(t, replica, words...)
	replica.AwaitInfo(t, "role", "master")
}

// moveSlots starts one slot migration, which must succeed.
func moveSlots(t *testing.T, from, to *harness.Server, first, last int) {
	t.Helper()
	tell(t, from, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", first, last, "NODE", tell(t, to, "CLUSTER", "MYID"))
	harness.Eventually(t, harness.Patience, "the slots have moved", func() (bool, string) {
		list := moves(from)
		if len(list) > 0 && over(list[0]) && list[0]["state"] != "success" {
			t.Fatalf("the migration has failed: %v", list[0])
		}
		return served(t, to, first) == to.Addr, fmt.Sprint(list)
	})
}

// failover has some replica take its primary's place.
func (s *six) failover(force string) {
	s.t.Helper()
	for _, n := range s.nodes {
		role, _ := ask(n, "ROLE")
		if r, _ := role.([]any); len(r) == 0 || r[0] != "slave" {
			continue
		}
		takeOver(s.t, n, strings.Fields(force)...)
		return
	}
	s.t.Fatal("there is no replica")
}

// Administration and copying, interrupted after each step and then repeated.

package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
	"github.com/cachesrv/cachesrv/internal/admin"
	"github.com/cachesrv/cachesrv/internal/client"
	"github.com/cachesrv/cachesrv/internal/datacopy"
)

// crasher interrupts a run as a crash would: a server has executed a step, and its reply is lost.
type crasher struct {
	steps []string // the commands that count as steps

	mu     sync.Mutex // held from a step's request to its reply, so that no other step is in flight at the crash
	seen   map[string]bool
	ctx    context.Context
	cancel context.CancelFunc
}

type crashingConn struct {
	net.Conn
	c       *crasher
	pending bool
}

func (k *crashingConn) Write(b []byte) (int, error) {
	c := k.c
	i := slices.IndexFunc(c.steps, func(step string) bool { return bytes.Contains(b, []byte("\n"+step+"\r")) })
	if i < 0 {
		return k.Conn.Write(b)
	}
	c.mu.Lock()
	id := fmt.Sprint(k.RemoteAddr(), string(b))
	n, err := 0, c.ctx.Err()
	if err == nil {
		n, err = k.Conn.Write(b)
	}
	if k.pending = err == nil && !c.seen[id]; k.pending {
		c.seen[id] = true
	} else {
		c.mu.Unlock()
	}
	return n, err
}

func (k *crashingConn) Read(b []byte) (int, error) {
	n, err := k.Conn.Read(b)
	if !k.pending {
		return n, err
	}
	k.pending = false
	k.c.cancel()
	k.c.mu.Unlock()
	return 0, context.Canceled
}

// crashAfterEachStep repeats an operation, crashing it at every step that it has not taken before, until it succeeds. It
// then runs the operation once more.
func crashAfterEachStep(t *testing.T, name string, atLeast int, steps []string, run func(context.Context, client.Options) error) {
	t.Helper()
	c := &crasher{steps: steps, seen: map[string]bool{}}
	o := client.Options{Timeout: harness.Patience, Wrap: func(conn net.Conn) net.Conn { return &crashingConn{Conn: conn, c: c} }}
	for crashed := true; crashed; {
		c.ctx, c.cancel = context.WithCancel(t.Context())
		err := run(c.ctx, o)
		if crashed = c.ctx.Err() != nil; !crashed && err != nil {
			t.Fatalf("%s after %d crashes: %v", name, len(c.seen), err)
		}
		c.cancel()
	}
	if len(c.seen) < atLeast {
		t.Errorf("%s crashed %d times, want at least %d", name, len(c.seen), atLeast)
	}
	if err := run(t.Context(), client.Options{Timeout: harness.Patience}); err != nil {
		t.Fatalf("%s, repeated: %v", name, err)
	}
}

// failOver promotes a replica, and waits until the nodes know it.
func failOver(t *testing.T, replica *harness.Server, nodes []*harness.Server) {
	t.Helper()
	id := tell(t, replica, "CLUSTER", "MYID")
	harness.Eventually(t, harness.Patience, "the replica is promoted", func() (bool, string) {
		_, refusal := ask(replica, "CLUSTER", "FAILOVER") // refused until it is in sync, and afterwards
		for _, n := range nodes {
			view, err := client.Options{}.Nodes(t.Context(), n.Addr)
			if !slices.ContainsFunc(view, func(n *client.Node) bool { return n.ID == id && n.Primary }) {
				return false, fmt.Sprint(n.Addr, refusal, err)
			}
		}
		return true, ""
	})
}

func awaitShards(t *testing.T, seed string, shards, replicas int) {
	t.Helper()
	harness.Eventually(t, harness.Patience, "the cluster is balanced", func() (bool, string) {
		status, err := new(admin.Admin).Status(t.Context(), seed)
		for _, shard := range status.Shards {
			if len(shard.Primary.Slots) != 16384/shards || len(shard.Replicas) != replicas {
				return false, fmt.Sprintf("%s has %d slots and %d replicas", shard.Primary.Address, len(shard.Primary.Slots), len(shard.Replicas))
			}
		}
		return err == nil && len(status.Shards) == shards, fmt.Sprint(len(status.Shards), " shards ", err)
	})
}

func TestAdministrationResumes(t *testing.T) {
	s := &six{t: t, nodes: startSome(t, 4)}
	for _, n := range s.nodes {
		n.AwaitReady(t)
	}
	at := s.addresses()
	resume := func(name string, steps int, run func(context.Context, *admin.Admin) error) {
		t.Helper()
		crashAfterEachStep(t, name, steps, []string{"ADDSLOTSRANGE", "MEET", "REPLICATE", "MIGRATESLOTS", "RESET", "FORGET"},
			func(ctx context.Context, o client.Options) error { return run(ctx, &admin.Admin{Client: o}) })
	}
	create := func(ctx context.Context, a *admin.Admin) error {
		return a.Create(ctx, admin.CreateOptions{Addresses: at[:2], Replicas: 1})
	}
	resume("create", 3, create)
	c := s.nodes[0].Dial(t)
	const keys = 300
	value := strings.Repeat("v", 50_000) // so that a migration outlasts the run that began it
	for i := range keys {
		c.Ask(harness.Command("SET", fmt.Sprint("key:", i), value), "+OK\r\n")
	}
	failOver(t, s.nodes[1], s.nodes[:2])
	resume("create after a failover", 0, create)
	awaitShards(t, at[0], 1, 1)

	resume("add a primary", 1, func(ctx context.Context, a *admin.Admin) error {
		return a.Add(ctx, admin.AddOptions{Seed: at[0], Address: at[2]})
	})
	addReplica := func(ctx context.Context, a *admin.Admin) error {
		return a.Add(ctx, admin.AddOptions{Seed: at[0], Address: at[3], ReplicaOf: at[2]})
	}
	resume("add a replica", 2, addReplica)
	s.known(s.nodes)
	resume("rebalance", 1, func(ctx context.Context, a *admin.Admin) error {
		_, err := a.Rebalance(ctx, admin.RebalanceOptions{Seed: at[0]})
		return err
	})
	awaitShards(t, at[0], 2, 1)
	failOver(t, s.nodes[3], s.nodes)
	resume("add after a failover", 0, addReplica)

	resume("remove", 3, func(ctx context.Context, a *admin.Admin) error {
		_, err := a.Remove(ctx, admin.RemoveOptions{Seed: at[0], Address: at[3]})
		return err
	})
	awaitShards(t, at[0], 1, 2)
	if got := tell(t, s.nodes[1], "DBSIZE"); got != fmt.Sprint(keys) {
		t.Errorf("%s of %d keys are left", got, keys)
	}
	if _, err := new(admin.Admin).Remove(t.Context(), admin.RemoveOptions{Seed: at[0], Address: "no-such-id"}); !errors.Is(err, admin.ErrNotMember) {
		t.Errorf("removing an unknown node: %v", err)
	}
}

const resumedLibrary = "#!lua name=resumed\nredis.register_function('one', function() return 1 end)"

// fillForResume writes keys of one slot, with tags, and a function library.
func fillForResume(t *testing.T, n *harness.Server) {
	tell(t, n, "FUNCTION", "LOAD", resumedLibrary)
	for i := range 4 {
		tell(t, n, "RPUSH", fmt.Sprint("{k}", i), "a", "b")
		tell(t, n, "CACHESRV", "TAG", fmt.Sprint("{k}", i), "red")
	}
}

func checkResumed(t *testing.T, n *harness.Server) {
	t.Helper()
	for i := range 4 {
		key := fmt.Sprint("{k}", i)
		if got := tell(t, n, "LRANGE", key, 0, -1) + tell(t, n, "CACHESRV", "TAGS", key); got != "[a b][red]" {
			t.Errorf("%s has the elements and tags %s", key, got)
		}
	}
	if got := tell(t, n, "DBSIZE") + " " + tell(t, n, "FCALL", "one", 0); got != "4 1" {
		t.Errorf("the key count and the function's result are %s", got)
	}
}

func TestCopyResumes(t *testing.T) {
	from := harness.Redis(t)
	from.AwaitReady(t)
	fillForResume(t, from)
	for _, existing := range []datacopy.Existing{datacopy.Replace, datacopy.Keep} {
		to := harness.Redis(t)
		to.AwaitReady(t)
		crashAfterEachStep(t, "copy", 3, []string{"LOAD", "RESTORE", "TAG"}, func(ctx context.Context, o client.Options) error {
			_, err := datacopy.Copy(ctx, datacopy.CopyOptions{From: datacopy.Server{Address: from.Addr}, To: datacopy.Server{Address: to.Addr, Client: o}, Existing: existing})
			return err
		})
		checkResumed(t, to)
	}
}

func TestImportResumes(t *testing.T) {
	nodes := startSome(t, 2)
	for _, n := range nodes {
		n.AwaitReady(t)
		if err := new(admin.Admin).Create(t.Context(), admin.CreateOptions{Addresses: []string{n.Addr}}); err != nil {
			t.Fatal(err)
		}
	}
	from, to := nodes[0], nodes[1]
	fillForResume(t, from)
	o := datacopy.ImportOptions{From: datacopy.Server{Address: from.Addr}, To: datacopy.Server{Address: from.Addr}, Pause: time.Hour, Check: 10, FlushTarget: true}
	if _, err := datacopy.Import(t.Context(), o); err == nil {
		t.Fatal("a cluster was imported into itself")
	}
	o.To.Address = to.Addr
	for _, step := range []datacopy.Step{datacopy.Started, datacopy.Following, datacopy.Paused, datacopy.Compared} {
		tell(t, from, "SET", "stale", "1") // which waits if the previous run has left the source paused
		ctx, cancel := context.WithCancel(t.Context())
		o.Progress = func(e datacopy.Event) {
			if e.Step == step {
				cancel()
			}
		}
		_, err := datacopy.Import(ctx, o)
		if cancel(); err == nil || !strings.HasPrefix(err.Error(), "interrupted") {
			t.Fatalf("canceled at the step %s: %v", step, err)
		}
	}
	tell(t, from, "DEL", "stale")
	o.Progress = nil
	if result, err := datacopy.Import(t.Context(), o); err != nil || result.Keys != 4 {
		t.Fatal(result, err)
	}
	checkResumed(t, to)
}

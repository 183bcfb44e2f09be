// Groups of processes, and what happens to their primaries.

package group

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// times reads how often something is done from the environment: a campaign does it more often.
func times(name string, usual int) int {
	if n, err := strconv.Atoi(os.Getenv(name)); err == nil {
		return n
	}
	return usual
}

func TestMain(m *testing.M) { harness.MainApart(m, harness.Switch...) }

// trio is a group of two servers and an arbiter, or more of those.
type trio struct {
	t       *testing.T
	members []*harness.Server // the first two have data
	hosts   []*harness.Host   // where they run; none: all of them here
	more    []string          // settings of all
	bin     string            // the program that members are started with; "": the one under test
}

func newTrio(t *testing.T, more ...string) *trio {
	g := &trio{t: t, members: make([]*harness.Server, 3), more: more}
	g.begin(t.TempDir)
	return g
}

// begin starts all members, each in a directory of its own.
func (g *trio) begin(dir func() string) {
	g.t.Cleanup(func() {
		for i, s := range g.members {
			if g.t.Failed() && s != nil {
				g.t.Logf("member %d, %s, said:\n%s", i, s.Addr, s.Output())
			}
		}
	})
	for i := range g.members {
		g.start(i, harness.FreeNodePort(g.t), dir())
	}
	g.ready()
}

// start begins a member, in a directory that may be that of an earlier process.
func (g *trio) start(i, port int, dir string) {
	g.t.Helper()
	args := []string{"--port=" + strconv.Itoa(port), "--group=orders", "--repl-diskless-sync-delay=3600"} // a group knows when nobody else is to come
	args = append(args, g.more...)
	for j, o := range g.members {
		if o != nil && j != i {
			args = append(args, "--group-join="+o.Addr)
			break
		}
	}
	if i >= 2 {
		args = append([]string{"arbiter"}, args...)
	}
	bin := cmp.Or(g.bin, harness.Bin(g.t))
	if g.hosts == nil {
		g.members[i] = harness.StartIn(g.t, dir, "redis", bin, port, append(args, "--bind=127.0.0.1")...)
	} else {
		g.members[i] = g.hosts[i].StartIn(dir, "redis", bin, port, append(args, "--bind="+g.hosts[i].Address, "--protected-mode=no", "--group-secret=between us")...)
	}
	g.members[i].AwaitReady(g.t)
}

// again starts a member whose process has ended.
func (g *trio) again(i int) {
	g.t.Helper()
	old := g.members[i]
	old.Wait(g.t, harness.Patience)
	g.start(i, old.Port, old.Dir)
}

func ask(s *harness.Server, args ...any) (any, error) { return askFor(harness.Patience, s, args...) }

// askFor is ask for a member that may stand still, or be cut off.
func askFor(patience time.Duration, s *harness.Server, args ...any) (any, error) {
	c := redis.NewClient(&redis.Options{Addr: s.Addr, MaxRetries: -1, DialTimeout: patience, ReadTimeout: patience, Protocol: 2})
	defer c.Close()
	return c.Do(context.Background(), args...).Result()
}

// soon is how long a member may take for an answer while it is being found out which of them takes writes.
const soon = 3 * time.Second

// primary is the server that takes writes, -1 without one.
func (g *trio) primary() int {
	for i, s := range g.members[:2] {
		if _, err := askFor(soon, s, "SET", "probe", "1"); err == nil {
			return i
		}
	}
	return -1
}

// ready waits until a replica could take over, and the arbiter leads the consensus, as far as that can be seen: every member names the same primary.
func (g *trio) ready() (primary int) {
	g.t.Helper()
	harness.Eventually(g.t, harness.Patience, "the group is ready", func() (bool, string) {
		if primary = g.primary(); primary < 0 {
			return false, "no primary"
		}
		for _, s := range g.members {
			replicas, err := ask(s, "SENTINEL", "REPLICAS", "orders")
			if text := fmt.Sprint(replicas); err != nil || !strings.Contains(text, "slave") || strings.Contains(text, "disconnected") {
				return false, fmt.Sprint(text, err)
			}
			host, port, _ := net.SplitHostPort(g.members[primary].Addr)
			if named, err := ask(s, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", "orders"); fmt.Sprint(named) != fmt.Sprint([]string{host, port}) {
				return false, fmt.Sprint(s.Addr, " names ", named, err)
			}
		}
		ok, err := ask(g.members[2], "SENTINEL", "CKQUORUM", "orders")
		return err == nil, fmt.Sprint(ok, err)
	})
	return primary
}

func (g *trio) addresses() (list []string) {
	for _, s := range g.members {
		list = append(list, s.Addr)
	}
	return list
}

func (g *trio) client() *redis.Client {
	c := redis.NewFailoverClient(&redis.FailoverOptions{MasterName: "orders", SentinelAddrs: g.addresses(), MaxRetries: -1, ReadTimeout: time.Second})
	g.t.Cleanup(func() { _ = c.Close() })
	return c
}

// TestKilledPrimaries kills one after the other, and then each of them together with the member that leads the decisions, as if they had shared a machine.
func TestKilledPrimaries(t *testing.T) {
	n := times("CACHESRV_FAILOVERS", 3)
	for _, c := range []struct {
		name            string
		members, rounds int
	}{{"alone", 3, n}, {"with who leads the decisions", 5, (n + 2) / 3}} {
		t.Run(c.name, func(t *testing.T) {
			g := &trio{t: t, members: make([]*harness.Server, c.members)}
			g.begin(t.TempDir)
			client := g.client()
			var gaps []time.Duration
			for i := range c.rounds {
				gaps = append(gaps, g.kill(client, i, c.members > 3))
			}
			t.Logf("without a primary: %v", gaps)
			slices.Sort(gaps)
			t.Logf("without a primary: median %v, at most %v", gaps[len(gaps)/2], gaps[len(gaps)-1])
		})
	}
}

// kill ends the primary, maybe with the arbiter that leads the decisions, and tells how long there was none. Then all are there again.
func (g *trio) kill(c *redis.Client, round int, decider bool) (gap time.Duration) {
	t := g.t
	was := g.ready()
	harness.Eventually(t, harness.Patience, "the client writes before the fault", func() (bool, string) {
		err := c.Set(t.Context(), "round", round, 0).Err()
		return err == nil, fmt.Sprint(err)
	})
	harness.Eventually(t, harness.Patience, "the replica has it", func() (bool, string) {
		got, err := ask(g.members[1-was], "GET", "round")
		return got == strconv.Itoa(round), fmt.Sprint(got, err)
	})
	dead := []int{was}
	if decider {
		harness.Eventually(t, harness.Patience, "an arbiter leads the decisions", func() (bool, string) {
			i := g.decider()
			dead = []int{was, i}
			return i >= 2, fmt.Sprint("member ", i)
		})
	}
	for _, i := range dead {
		g.members[i].Signal(t, syscall.SIGKILL)
	}
	begin := time.Now()
	for g.alone(1-was) != nil {
		if time.Since(begin) > harness.Patience {
			t.Fatal("nobody has taken over")
		}
	}
	gap = time.Since(begin)
	if gap > 2*time.Second {
		t.Logf("round %d took %v:\n%s", round, gap, g.members[1-was].Output())
	}
	harness.Eventually(t, harness.Patience, "the client goes on", func() (bool, string) {
		got, err := c.Get(t.Context(), "round").Int()
		return got == round && err == nil, fmt.Sprint(got, err)
	})
	for _, i := range dead {
		g.again(i)
	}
	return gap
}

// alone writes to one server.
func (g *trio) alone(i int) error {
	_, err := askFor(soon, g.members[i], "SET", "probe", "1")
	return err
}

// TestAPausedPrimaryIsOne: when it goes on, another server takes writes. It must not say that it has taken any.
func TestAPausedPrimaryIsOne(t *testing.T) {
	t.Parallel()
	g := newTrio(t, "--enable-debug-command=yes")
	was := g.ready()
	c := redis.NewClient(&redis.Options{Addr: g.members[was].Addr, MaxRetries: -1, PoolSize: 1, ReadTimeout: harness.Patience})
	defer c.Close()
	var replaced atomic.Bool
	late, done := make(chan error, 1), make(chan struct{})
	harness.Go(func() { // ends with the pause's end, at the latest with the server
		defer close(done)
		for n := 0; ; n++ {
			err := c.Set(context.Background(), "zombie", n, 0).Err()
			switch {
			case err == nil && replaced.Load():
				late <- errors.New("the old primary has taken a write")
				return
			case err != nil:
				return
			}
		}
	})
	// A write that is under way when the process stops, and is done when it goes on.
	busy := g.members[was].Dial(t)
	for _, c := range []struct{ want, request string }{
		{"OK", harness.Command("MULTI")},
		{"QUEUED", harness.Command("EVAL", "redis.call('SET', KEYS[1], 'old') redis.log(redis.LOG_WARNING, 'the write is under way')", "1", "zombie")},
		{"QUEUED", harness.Command("DEBUG", "SLEEP", "5")},
	} {
		busy.Send(c.request)
		if got := busy.Reply(); got.Str != c.want {
			t.Fatalf("%q instead of %s", got.Raw, c.want)
		}
	}
	busy.Send(harness.Command("EXEC"))
	g.members[was].AwaitOutput(t, "the write is under way", harness.Patience)
	g.members[was].Signal(t, syscall.SIGSTOP)
	harness.Eventually(t, harness.Patience, "the other takes over", func() (bool, string) {
		err := g.alone(1 - was)
		return err == nil, fmt.Sprint(err)
	})
	harness.Eventually(t, harness.Patience, "the other takes another write", func() (bool, string) { // a busy machine may keep it from its lease for a moment
		_, err := ask(g.members[1-was], "SET", "zombie", "new")
		return err == nil, fmt.Sprint(err)
	})
	replaced.Store(true)
	g.members[was].Signal(t, syscall.SIGCONT)
	if got := busy.UntilClosed(harness.Patience); got != "" {
		t.Errorf("the old primary answers late: %q", got)
	}
	<-done
	select {
	case err := <-late:
		t.Errorf("%v\n%s\n%s", err, g.members[was].Output(), g.members[1-was].Output())
	default:
	}
	if now := g.ready(); now != 1-was {
		t.Errorf("server %d is the primary again", now)
	}
	for i, s := range g.members[:2] {
		harness.Eventually(t, harness.Patience, "both have the new data", func() (bool, string) {
			got, err := ask(s, "GET", "zombie")
			return got == "new", fmt.Sprint(i, got, err)
		})
	}
}

// term is how many primaries the group has had.
func (g *trio) term() (most int) {
	for _, s := range g.members { // one may be gone, or not know yet
		n, _ := strconv.Atoi(s.Info("group_term"))
		most = max(most, n)
	}
	return most
}

// switches sends one request for a planned failover, and waits until the other server has taken over.
func (g *trio) switches(was int, by *harness.Server, words ...any) {
	g.t.Helper()
	tell(g.t, by, words...)
	g.takesWrites(1 - was)
}

// TestPlannedSwitchesLoseNothing counts: every increment that was acknowledged is there, and no other one.
func TestPlannedSwitchesLoseNothing(t *testing.T) {
	g := newTrio(t)
	g.ready()
	begin := g.term()
	c := redis.NewFailoverClient(&redis.FailoverOptions{MasterName: "orders", SentinelAddrs: g.addresses(), MaxRetries: -1})
	defer c.Close()
	var sure, maybe int // the writer's until it has stopped
	w := harness.StartWriter(t, func(string) error {
		err := c.Incr(context.Background(), "n").Err()
		if err == nil {
			sure++
		} else if !refused(err) {
			maybe++
		}
		return err
	})
	for i := range 4 {
		was := g.ready()
		w.Await(t)
		if i < 2 {
			g.switches(was, g.members[was], "FAILOVER")
		} else {
			g.switches(was, g.members[2], "SENTINEL", "FAILOVER", "orders")
		}
	}
	// A server that is told to stop hands its role over first.
	was := g.ready()
	w.Await(t)
	g.members[was].Signal(t, syscall.SIGTERM)
	g.members[was].Wait(t, harness.Patience)
	g.takesWrites(1 - was)
	w.Await(t)
	w.Stop()
	if n, err := strconv.Atoi(tell(t, g.members[1-was], "GET", "n")); err != nil || n < sure || n > sure+maybe {
		t.Errorf("%d increments instead of %d, and up to %d without a reply; %v", n, sure, maybe, err)
	}
	if terms := g.term() - begin; terms != 5 {
		t.Errorf("%d failovers instead of 5", terms)
	}
	t.Logf("%d increments, %d without a reply", sure, maybe)
}

func TestWhatAMemberRefuses(t *testing.T) {
	g := newTrio(t)
	was := g.ready()
	for _, c := range []struct {
		member int
		want   string
		args   []any
	}{
		{was, "ERR This server is in a group, which elects its primary", []any{"REPLICAOF", "NO", "ONE"}},
		{1 - was, "ERR This server is in a group, which elects its primary", []any{"REPLICAOF", "127.0.0.1", "1"}},
		{1 - was, "ERR FAILOVER is not valid when server is a replica.", []any{"FAILOVER"}},
		{was, "ERR FAILOVER target HOST and PORT is not a replica.", []any{"FAILOVER", "TO", "127.0.0.1", 1}},
		{was, "ERR In a group, FAILOVER takes TO host port and TIMEOUT milliseconds", []any{"FAILOVER", "ABORT"}},
		{2, "ERR This node is an arbiter and holds no data", []any{"SET", "a", "b"}},
		{2, "ERR This node is an arbiter and holds no data", []any{"GET", "a"}},
		{2, "ERR No such master with that name", []any{"SENTINEL", "MASTER", "others"}},
	} {
		if _, err := ask(g.members[c.member], c.args...); err == nil || !strings.HasPrefix(err.Error(), c.want) {
			t.Errorf("%v: %v instead of %q", c.args, err, c.want)
		}
	}
	// Whoever has sent SHUTDOWN is connected until the process has ended: another one can begin in its place.
	old := g.members[was]
	c := old.Dial(t)
	c.Send(harness.Command("SHUTDOWN"))
	if got := c.UntilClosed(harness.Patience); got != "" {
		t.Errorf("SHUTDOWN was answered: %q", got)
	}
	g.again(was)
	alone := harness.Start(t, "redis", harness.Bin(t), harness.FreeNodePort(t), "--port="+strconv.Itoa(harness.FreeNodePort(t)), "--group=orders", "--bind=* -::*")
	if code := alone.Wait(t, harness.Patience); code != 1 || !strings.Contains(alone.Output(), "the members need group-secret") {
		t.Errorf("a member that all machines reach, without a secret: status %d, %s", code, alone.Output())
	}
	_ = os.RemoveAll(alone.Dir)
}

// TestOldDataIsNotShown: a server that starts again may be where clients look for the primary. In synchronous mode it says nothing of its data until it knows whom it follows.
func TestOldDataIsNotShown(t *testing.T) {
	old := harness.Redis(t)
	if _, err := ask(old, "SET", "k", "old"); err != nil {
		t.Fatal(err)
	}
	old.Signal(t, syscall.SIGTERM)
	old.Wait(t, harness.Patience)
	port := harness.FreeNodePort(t)
	s := harness.StartIn(t, old.Dir, "redis", harness.Bin(t), port, "--port="+strconv.Itoa(port), "--group=orders", "--replication-durability=sync", "--group-join=127.0.0.1:"+strconv.Itoa(harness.FreeNodePort(t)))
	s.AwaitReady(t)
	for _, args := range [][]any{{"GET", "k"}, {"DBSIZE"}} {
		if got, err := ask(s, args...); err == nil || !strings.HasPrefix(err.Error(), "READONLY") {
			t.Errorf("%v: %v, %v", args, got, err)
		}
	}
	if got := s.Info("db0"); !strings.HasPrefix(got, "keys=1,") {
		t.Errorf("the server has not kept its key: %q", got)
	}
}

// TestRepliesWaitForTheReplica: in synchronous mode a write is acknowledged by the replica, or after the group has agreed that this one cannot take over. So is a read of it.
func TestRepliesWaitForTheReplica(t *testing.T) {
	g := newTrio(t, "--replication-durability=sync")
	was := g.ready()
	g.members[1-was].Signal(t, syscall.SIGSTOP)
	t.Cleanup(func() { g.members[1-was].Signal(t, syscall.SIGCONT) })
	// served waits for the reply that shows the write. A primary whose lease lapses meanwhile refuses the request or closes
	// the connection, and the read may come before the write: neither shows it.
	served := func(args ...any) error {
		var err error
		if !harness.Poll(harness.Patience, time.Millisecond, func() bool {
			_, err = ask(g.members[was], args...)
			return err == nil || !errors.Is(err, redis.Nil) && !errors.Is(err, io.EOF) && !strings.HasPrefix(err.Error(), "READONLY")
		}) {
			return fmt.Errorf("%v was never answered", args)
		}
		if err != nil {
			return fmt.Errorf("%v: %w", args, err)
		}
		if n := g.members[was].Info("group_heirs"); n != "0" {
			return fmt.Errorf("%v was answered while %q replicas without the write could take over", args, n)
		}
		return nil
	}
	results := make(chan error, 2)
	for _, args := range [][]any{{"SET", "k", "new"}, {"GET", "k"}} {
		harness.Go(func() { results <- served(args...) })
	}
	for range 2 {
		if err := <-results; err != nil {
			t.Error(err)
		}
	}
	g.members[1-was].Signal(t, syscall.SIGCONT)
	g.ready()
}

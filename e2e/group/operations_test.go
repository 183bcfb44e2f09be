// Ordinary operations on a group: orderly stops, pauses, restarts, recovery and removal of members.

package group

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// tell is ask for a request that must succeed.
func tell(t *testing.T, s *harness.Server, args ...any) string {
	t.Helper()
	reply, err := ask(s, args...)
	if err != nil {
		t.Fatal(args, err)
	}
	return fmt.Sprint(reply)
}

// increment adds count to the key n, one by one, and returns the connection for a WAIT.
func increment(t *testing.T, s *harness.Server, count int) *harness.Conn {
	t.Helper()
	c := s.Dial(t)
	for range count {
		if got := c.Do("INCR", "n").Raw; got[0] != ':' {
			t.Fatalf("INCR: %q", got)
		}
	}
	return c
}

// takesWrites waits until a server accepts a write.
func (g *trio) takesWrites(i int) {
	g.t.Helper()
	harness.Eventually(g.t, harness.Patience, fmt.Sprint("server ", i, " accepts writes"), func() (bool, string) {
		err := g.alone(i)
		return err == nil, fmt.Sprint(err)
	})
}

// counts checks the key n on both servers, once the group is complete.
func (g *trio) counts(want string) {
	g.t.Helper()
	p := g.ready()
	harness.CaughtUp(g.t, g.members[p], g.members[1-p])
	for _, i := range []int{p, 1 - p} {
		harness.Eventually(g.t, harness.Patience, "the server serves reads", func() (bool, string) {
			_, err := ask(g.members[i], "DBSIZE") // a new replica refuses them for a moment in sync mode
			return err == nil, fmt.Sprint(err)
		})
		if got, err := ask(g.members[i], "GET", "n"); got != want {
			g.t.Errorf("server %d counts %v, want %s: %v", i, got, want, err)
		}
	}
}

// The replica's final snapshot lacks what the primary accepts meanwhile, so the primary must not hand over to it.
func TestOrderlyStopsLoseNothing(t *testing.T) {
	t.Parallel()
	for _, mode := range []string{"async", "sync"} {
		t.Run(mode, func(t *testing.T) {
			g := newTrio(t, "--replication-durability="+mode, "--save=3600 1")
			p := g.ready()
			primary, replica := g.members[p], g.members[1-p]
			tell(t, primary, "EVAL", "for i = 1, 50000 do redis.call('SET', i, i) end return 1", 0)
			harness.CaughtUp(t, primary, replica)
			g.ready()
			tell(t, replica, "CONFIG", "SET", "rdb-key-save-delay", 1_000_000) // until it is set back
			replica.Signal(t, syscall.SIGTERM)
			replica.AwaitOutput(t, "Saving the final RDB snapshot", harness.Patience)
			increment(t, primary, 100)
			primary.Signal(t, syscall.SIGTERM)
			primary.Wait(t, harness.Patience)
			tell(t, replica, "CONFIG", "SET", "rdb-key-save-delay", 0)
			g.again(1 - p) // the one with less data first
			g.again(p)
			g.counts("100")
		})
	}
}

// A pause takes the replica out of the in-sync set. It must still be promoted, and the former primary, which comes back
// with an old snapshot, must not overwrite it.
func TestFailoverAfterAReplicasPause(t *testing.T) {
	t.Parallel()
	for _, mode := range []string{"async", "sync"} {
		t.Run(mode, func(t *testing.T) { failoverAfterAPause(t, mode) })
	}
}

func failoverAfterAPause(t *testing.T, mode string) {
	g := newTrio(t, "--replication-durability="+mode)
	p := g.ready()
	primary, replica := g.members[p], g.members[1-p]
	tell(t, primary, "SAVE")
	increment(t, primary, 1000).Ask(harness.Command("WAIT", "1", "0"), ":1\r\n")
	replica.Signal(t, syscall.SIGSTOP)
	primary.AwaitInfo(t, "group_heirs", "0")
	primary.Signal(t, syscall.SIGKILL)
	primary.Wait(t, harness.Patience)
	replica.Signal(t, syscall.SIGCONT)
	g.takesWrites(1 - p)
	g.again(p)
	g.counts("1000")
}

func TestReadyzFollowsMembership(t *testing.T) {
	t.Parallel()
	web := harness.FreePort(t)
	probed := []string{"--http-bind=127.0.0.1", "--http-port=" + strconv.Itoa(web)}
	g := &trio{t: t, members: make([]*harness.Server, 3), more: probed}
	g.start(0, harness.FreeNodePort(t), t.TempDir())
	harness.AwaitReadyz(t, web) // the founder, alone
	g.more = nil
	for i := 1; i < 3; i++ {
		g.start(i, harness.FreeNodePort(t), t.TempDir())
	}
	g.ready()
	for _, s := range g.members {
		s.Signal(t, syscall.SIGKILL)
		s.Wait(t, harness.Patience)
	}

	g.more = probed
	g.again(0)
	if status, body := harness.Probe(t, web, "/readyz"); status != http.StatusServiceUnavailable || !strings.Contains(body, "joining") && !strings.Contains(body, "no-quorum") {
		t.Errorf("/readyz of a member that has not rejoined: %d %s", status, body)
	}
	if status, body := harness.Probe(t, web, "/healthz"); status != http.StatusOK {
		t.Errorf("/healthz of a member that has not rejoined: %d %s", status, body)
	}
	if code, reason := g.members[0].Info("group_status"), g.members[0].Info("group_status_reason"); code != "joining" && code != "no-quorum" || reason == "" {
		t.Errorf("INFO of a member that has not rejoined: %q, %q", code, reason)
	}
	g.more = nil
	g.again(1)
	g.again(2)
	harness.AwaitReadyz(t, web)
}

func TestDamagedRaftLogStopsTheStart(t *testing.T) {
	t.Parallel()
	g := &trio{t: t, members: make([]*harness.Server, 1)}
	g.start(0, harness.FreeNodePort(t), t.TempDir())
	g.takesWrites(0)
	old := g.members[0]
	old.Signal(t, syscall.SIGTERM)
	old.Wait(t, harness.Patience)
	name := filepath.Join(fmt.Sprint("group-", old.Port), "consensus.db")
	intact, err := os.ReadFile(filepath.Join(old.Dir, name))
	if err != nil {
		t.Fatal(err)
	}
	header := 2 * os.Getpagesize() // bbolt's two meta pages
	for what, damaged := range map[string][]byte{
		"overwritten pages":  append(bytes.Clone(intact[:header]), bytes.Repeat([]byte{0xa5}, len(intact)-header)...),
		"overwritten header": append(make([]byte, header), intact[header:]...),
		"truncated":          intact[:header],
	} {
		if err := os.WriteFile(filepath.Join(old.Dir, name), damaged, 0o600); err != nil {
			t.Fatal(err)
		}
		s := harness.StartIn(t, old.Dir, "redis", harness.Bin(t), old.Port, "--port="+strconv.Itoa(old.Port), "--group=orders", "--bind=127.0.0.1")
		if code := s.Wait(t, harness.Patience); code != 1 || !strings.Contains(s.Output(), name+": the file is damaged") {
			t.Errorf("%s: exit status %d\n%s", what, code, s.Output())
		}
	}
}

// The last server takes over with its data. The others join it when they come back, without overwriting it.
func TestTakeoverAfterTheQuorumIsLost(t *testing.T) {
	t.Parallel()
	g := newTrio(t)
	p := g.ready()
	survivor := g.members[1-p]
	tell(t, g.members[p], "SAVE")
	increment(t, g.members[p], 100).Ask(harness.Command("WAIT", "1", "0"), ":1\r\n")
	for _, i := range []int{2, p} {
		g.members[i].Signal(t, syscall.SIGKILL)
		g.members[i].Wait(t, harness.Patience)
	}
	survivor.AwaitInfo(t, "group_status", "no-quorum")
	if err := g.alone(1 - p); err == nil || !strings.HasPrefix(err.Error(), "READONLY") {
		t.Errorf("a write without a quorum: %v", err)
	}
	tell(t, survivor, "SENTINEL", "TAKEOVER", "orders")
	g.takesWrites(1 - p)
	increment(t, survivor, 10)
	g.again(2)
	g.again(p)
	if now := g.ready(); now != 1-p {
		t.Errorf("server %d is the primary again", now)
	}
	g.counts("110")
}

// A primary that leaves hands over first. The last copy of the data cannot leave.
func TestLeave(t *testing.T) {
	t.Parallel()
	g := newTrio(t)
	p := g.ready()
	leaves, stays := g.members[p], g.members[1-p]
	increment(t, leaves, 100)
	tell(t, leaves, "SENTINEL", "LEAVE", "orders")
	if got := leaves.Info("group_status"); got != "left" {
		t.Errorf("group_status is %q", got)
	}
	if err := g.alone(p); err == nil || !strings.HasPrefix(err.Error(), "READONLY") {
		t.Errorf("a write to the server that has left: %v", err)
	}
	for _, s := range []*harness.Server{stays, g.members[2]} {
		for _, list := range []string{"REPLICAS", "SENTINELS"} {
			harness.Eventually(t, harness.Patience, "the member is not listed", func() (bool, string) {
				got, err := ask(s, "SENTINEL", list, "orders")
				return err == nil && !strings.Contains(fmt.Sprint(got), fmt.Sprint("port ", leaves.Port)), fmt.Sprint(got, err)
			})
		}
	}
	leaves.Signal(t, syscall.SIGKILL)
	g.takesWrites(1 - p)
	if _, err := ask(stays, "SENTINEL", "LEAVE", "orders"); err == nil || !strings.Contains(err.Error(), "no in-sync replica can take over") {
		t.Errorf("the last server leaves: %v", err)
	}
	if got := tell(t, stays, "INCR", "n"); got != "101" {
		t.Errorf("the count is %s, want 101", got)
	}
}

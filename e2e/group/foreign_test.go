// Other servers at the addresses of members.

package group

import (
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

const refusalLogged = "Refusing to replicate from the server at the primary's address"

// startAt starts a server in a directory, at a port that another one has left.
func startAt(t *testing.T, engine, dir string, port int, args ...string) *harness.Server {
	s := harness.StartIn(t, dir, engine, harness.Bin(t), port, append([]string{"--engine=" + engine, "--port=" + strconv.Itoa(port), "--bind=127.0.0.1"}, args...)...)
	s.AwaitReady(t)
	return s
}

// crash kills servers in order, and waits until they have exited.
func crash(t *testing.T, servers ...*harness.Server) {
	for _, s := range servers {
		s.Signal(t, syscall.SIGKILL)
		s.Wait(t, harness.Patience)
	}
}

func awaitRefusal(t *testing.T, reason func() string) {
	t.Helper()
	harness.Eventually(t, harness.Patience, "the replica refuses the server at the primary's address", func() (bool, string) {
		text := reason()
		return strings.Contains(text, "is refused: the primary is member"), text
	})
}

// The group has no quorum, so the replica keeps connecting to the address of its crashed primary.
func TestAForeignPrimaryReplacesNothing(t *testing.T) {
	for name, foreign := range map[string]func(t *testing.T, port int) *harness.Server{
		"a group with the same name": func(t *testing.T, port int) *harness.Server {
			founder := startAt(t, "redis", t.TempDir(), harness.FreeNodePort(t), "--group=orders")
			founder.AwaitInfo(t, "group_status", "ok")
			crash(t, founder)
			moved := startAt(t, "redis", founder.Dir, port, "--group=orders")
			moved.AwaitInfo(t, "group_status", "ok")
			return moved
		},
		"a standalone server": func(t *testing.T, port int) *harness.Server { return startAt(t, "redis", t.TempDir(), port) },
		"Redis":               func(t *testing.T, port int) *harness.Server { return harness.Redis7.Start(t, port) },
	} {
		t.Run(name, func(t *testing.T) {
			g := newTrio(t, "--replication-durability=sync")
			p := g.ready()
			primary, replica := g.members[p], g.members[1-p]
			increment(t, primary, 100)
			crash(t, g.members[2], primary)
			other := foreign(t, primary.Port)
			tell(t, other, "SET", "n", "foreign")
			awaitRefusal(t, func() string { return replica.Info("group_status_reason") })

			g.start(p, harness.FreeNodePort(t), primary.Dir)
			g.again(2)
			g.counts("100")
			if n := strings.Count(replica.Output(), refusalLogged); n != 1 {
				t.Errorf("the refusal was logged %d times", n)
			}
			if got, syncs := tell(t, other, "GET", "n"), other.Info("sync_full"); got != "foreign" || syncs != "0" {
				t.Errorf("the other server has %q, and has served %s full syncs", got, syncs)
			}
		})
	}
}

func TestAForeignMemcachedReplacesNothing(t *testing.T) {
	g := newPair(t, "--replication-durability=sync")
	p := g.ready()
	primary, replica := g.servers[p], g.servers[1-p]
	if got := say(primary, "set own 0 0 1\r\nx\r\n"); got != "STORED" {
		t.Fatal(got)
	}
	crash(t, g.arbiter, primary)
	other := startAt(t, "memcached", t.TempDir(), primary.Port)
	awaitRefusal(t, func() string { return stat(replica, "group_status_reason") })

	g.start(p, harness.FreeNodePort(t), primary.Dir)
	g.takes(1 - p)
	if got := say(replica, "get own\r\n"); got != "VALUE own 0 1" {
		t.Errorf("the item is lost: %q", got)
	}
	other.Alive(t)
}

// A replica that has not acknowledged a write must not be promoted because another one has done so from its address.
func TestAnOutsideReplicaDoesNotAcknowledgeForAMember(t *testing.T) {
	g := newTrio(t, "--replication-durability=sync")
	p := g.ready()
	primary, replica := g.members[p], g.members[1-p]
	outside := startAt(t, "redis", t.TempDir(), harness.FreeNodePort(t), "--replica-announce-port="+strconv.Itoa(replica.Port))
	tell(t, outside, "REPLICAOF", "127.0.0.1", primary.Port)
	harness.CaughtUp(t, primary, outside)
	if got := increment(t, primary, 1).Do("WAIT", "2", "0").Raw; got != ":2\r\n" {
		t.Errorf("WAIT counts %q", got)
	}

	replica.Signal(t, syscall.SIGSTOP)
	primary.AwaitInfo(t, "group_heirs", "0")
	g.takesWrites(p)
	crash(t, primary)
	replica.Signal(t, syscall.SIGCONT)
	harness.Eventually(t, harness.Patience, "the election waits for the primary", func() (bool, string) {
		if replica.Info("role") == "master" {
			t.Fatal("a replica that no reply has waited for was promoted")
		}
		reason := replica.Info("group_status_reason")
		return strings.Contains(reason, "no candidate is known to have every acknowledged write"), reason
	})
}

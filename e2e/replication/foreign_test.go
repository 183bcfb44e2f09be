// Other servers at remembered addresses, outside of groups.

package replication

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// startAt starts a server in a directory, at a port that another one may have left.
func startAt(t *testing.T, engine, dir string, port int, args ...string) *harness.Server {
	args = append([]string{"--engine=" + engine, "--port=" + strconv.Itoa(port), "--bind=127.0.0.1"}, args...)
	if engine == "redis" {
		args = append(args, "--save=", "--repl-diskless-sync-delay=0")
	}
	s := harness.StartIn(t, dir, engine, harness.Bin(t), port, args...)
	s.AwaitReady(t)
	return s
}

func crash(t *testing.T, s *harness.Server) {
	s.Signal(t, syscall.SIGKILL)
	s.Wait(t, harness.Patience)
}

func replicaOf(s *harness.Server) string { return "--replicaof=127.0.0.1 " + strconv.Itoa(s.Port) }

func TestReplicationIdentity(t *testing.T) {
	for engine, c := range map[string]struct{ set, get string }{
		"redis":     {"SET key own\r\n", "GET key\r\n"},
		"memcached": {"set key 0 0 3\r\nown\r\n", "get key\r\n"},
	} {
		t.Run(engine, func(t *testing.T) {
			line := func(conn *harness.Conn) string {
				text, err := conn.R.ReadString('\n')
				if err != nil {
					t.Fatal(err)
				}
				return text
			}
			send := func(s *harness.Server, request string) (*harness.Conn, string) {
				conn := s.Dial(t)
				conn.SendAny(request)
				return conn, line(conn)
			}
			hasKey := func(s *harness.Server) (bool, string) {
				conn, head := send(s, c.get)
				defer conn.Close()
				return strings.HasSuffix(head, "3\r\n") && line(conn) == "own\r\n", head
			}
			primary := startAt(t, engine, t.TempDir(), harness.FreePort(t), "--replication-identity=orders")
			send(primary, c.set)
			replica := startAt(t, engine, t.TempDir(), harness.FreePort(t), "--replication-identity=orders", replicaOf(primary))
			harness.Eventually(t, harness.Patience, "the replica has the key", func() (bool, string) { return hasKey(replica) })
			replica.AwaitOutput(t, map[string]string{"redis": "Full sync completed", "memcached": "link to the primary is up"}[engine], harness.Patience)

			crash(t, primary)
			other := startAt(t, engine, t.TempDir(), primary.Port, "--replication-identity=billing")
			send(other, strings.Replace(c.set, "own", "not", 1))
			replica.AwaitOutput(t, "billing", harness.Patience)
			if has, got := hasKey(replica); !has {
				t.Errorf("the key is lost: %q", got)
			}
		})
	}
}

func TestAPrimaryRecoversOnlyItsOwnData(t *testing.T) {
	primary := startAt(t, "redis", t.TempDir(), harness.FreePort(t))
	var replicas []*harness.Server
	for range 2 {
		replicas = append(replicas, startAt(t, "redis", t.TempDir(), harness.FreePort(t), replicaOf(primary)))
		harness.InStep(t, primary, replicas[len(replicas)-1])
	}
	mustDo(t, primary.Dial(t), "SET", "key", "own")
	harness.CaughtUp(t, primary, replicas[1])
	harness.Eventually(t, harness.Patience, "the replicas are listed", func() (bool, string) {
		list, _ := os.ReadFile(filepath.Join(primary.Dir, "replicas-"+strconv.Itoa(primary.Port)))
		return strings.Count(string(list), ":") == 2, string(list)
	})
	crash(t, primary)
	crash(t, replicas[0])
	other := startAt(t, "redis", t.TempDir(), replicas[0].Port, "--appendonly=yes") // the log gives it an offset
	mustDo(t, other.Dial(t), "SET", "key", strings.Repeat("foreign", 10000))

	primary = startAt(t, "redis", primary.Dir, primary.Port)
	primary.AwaitOutput(t, "Data recovered from a replica", harness.Patience)
	if got := primary.Dial(t).Do("GET", "key").Raw; got != "$3\r\nown\r\n" {
		t.Errorf("the primary has recovered %.20q", got)
	}
}

// A cluster node that takes over a standalone server is a member of a group, and the server is not.
func TestAServerWithAnIdentityHandsOverToAClusterNode(t *testing.T) {
	for _, identity := range []string{"", "orders"} {
		primary := startAt(t, "redis", t.TempDir(), harness.FreePort(t), "--replication-identity=orders")
		node := startAt(t, "redis", t.TempDir(), harness.FreeNodePort(t), "--cluster-enabled=yes", "--replication-identity="+identity,
			"--cluster-takes-over=127.0.0.1 "+strconv.Itoa(primary.Port))
		harness.InStep(t, primary, node)
		mustDo(t, primary.Dial(t), "FAILOVER")
		primary.AwaitInfo(t, "master_link_status", "up")
		node.AwaitInfo(t, "role", "master")
	}
}

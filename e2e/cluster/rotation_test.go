// Changing the password of a cluster whose nodes authenticate each other by masterauth.

package cluster

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// Of three nodes, one gets the new password by CONFIG SET and is restarted, one only by CONFIG SET, and one only by a
// restart. A fourth then joins with the new password alone, and a fifth with the old one cannot.
func TestPasswordRotation(t *testing.T) {
	t.Parallel()
	passwords := map[*harness.Server]string{}
	begin := func(dir string, port int, password string) *harness.Server {
		n := startIn(t, dir, port, "--requirepass="+password, "--masterauth="+password)
		n.AwaitReady(t)
		passwords[n] = password
		return n
	}
	try := func(n *harness.Server, args ...any) (string, error) {
		c := redis.NewClient(&redis.Options{Addr: n.Addr, Password: passwords[n], MaxRetries: -1, ReadTimeout: harness.Patience, Protocol: 2})
		defer c.Close()
		return c.Do(t.Context(), args...).Text()
	}
	do := func(n *harness.Server, args ...any) {
		t.Helper()
		if _, err := try(n, args...); err != nil {
			t.Fatal(args, err)
		}
	}
	var nodes []*harness.Server
	whole := func(state string) {
		t.Helper()
		for _, n := range nodes {
			harness.Eventually(t, harness.Patience, "the cluster is whole", func() (bool, string) {
				info, err := try(n, "CLUSTER", "INFO")
				return strings.Contains(info, state) && strings.Contains(info, fmt.Sprint("cluster_known_nodes:", len(nodes))), fmt.Sprint(info, err, n.Output())
			})
		}
	}
	join := func(password string) *harness.Server {
		n := begin(t.TempDir(), harness.FreeNodePort(t), password)
		do(n, "CLUSTER", "MEET", "127.0.0.1", nodes[0].Port)
		return n
	}
	restart := func(i int) {
		t.Helper()
		old := nodes[i]
		old.Signal(t, syscall.SIGTERM)
		old.Wait(t, harness.Patience)
		nodes[i] = begin(old.Dir, old.Port, "new")
		whole("cluster_state:ok")
	}

	nodes = append(nodes, begin(t.TempDir(), harness.FreeNodePort(t), "old"))
	for range 2 {
		nodes = append(nodes, join("old"))
		whole("")
	}
	for i, n := range nodes {
		do(n, "CLUSTER", "ADDSLOTSRANGE", i*16384/3, (i+1)*16384/3-1)
	}
	whole("cluster_state:ok")

	for _, n := range nodes[:2] {
		do(n, "CONFIG", "SET", "masterauth", "new", "requirepass", "new")
		passwords[n] = "new"
	}
	restart(0)
	restart(2)
	for _, n := range nodes {
		n.AwaitOutput(t, "the previous secret is refused from now on", harness.Patience)
	}
	nodes = append(nodes, join("new"))
	whole("cluster_state:ok")
	stranger := begin(t.TempDir(), harness.FreeNodePort(t), "old")
	if _, err := try(stranger, "CLUSTER", "MEET", "127.0.0.1", nodes[0].Port); err == nil || !strings.Contains(err.Error(), "another secret") {
		t.Errorf("a node with the old password: %v", err)
	}
}

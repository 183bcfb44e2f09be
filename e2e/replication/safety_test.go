// Data that must not be lost by accident: that of a server which becomes a replica, and that of replicas whose primary comes back without any.

package replication

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// config is the file of the node's settings.
func (n *node) config() string {
	for _, a := range n.args {
		if name, ok := strings.CutPrefix(a, "--config="); ok {
			return name
		}
	}
	return n.args[0]
}

// set adds a line to the settings of a node that is down.
func (n *node) set(t *testing.T, line string) {
	t.Helper()
	b, err := os.ReadFile(n.config())
	if err == nil {
		err = os.WriteFile(n.config(), append(b, line+"\n"...), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// TestOldDataIsKept: a server whose settings have named a primary all the time, which earlier versions ignored, keeps what it has in a snapshot before the primary's data comes.
func TestOldDataIsKept(t *testing.T) {
	for name, setting := range map[string]string{"snapshot": "save 3600 1", "append-only file": "appendonly yes"} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, ours, nil, setting)
			n.fill(t, "mine", 100)
			before := n.digest()
			n.end(t, syscall.SIGTERM)
			primary := newNode(t, theirs, nil)
			primary.fill(t, "theirs", 100)
			n.set(t, fmt.Sprint("replicaof 127.0.0.1 ", primary.port))
			n.start(t)
			harness.InStep(t, primary.Server, n.Server)
			n.AwaitOutput(t, "This server had data before it became a replica", harness.Patience)
			for range 2 { // a replica that comes back has nothing of its own
				n.end(t, syscall.SIGTERM)
				n.start(t)
				harness.InStep(t, primary.Server, n.Server)
			}
			another := newNode(t, theirs, nil)
			another.fill(t, "others", 100)
			n.end(t, syscall.SIGTERM)
			n.set(t, fmt.Sprint("replicaof 127.0.0.1 ", another.port))
			n.start(t)
			harness.InStep(t, another.Server, n.Server)
			kept, err := filepath.Glob(filepath.Join(filepath.Dir(n.config()), "*.before-replication-*"))
			if err != nil || len(kept) != 1 {
				t.Fatalf("kept: %q, %v", kept, err)
			}

			old := newNode(t, ours, nil)
			old.end(t, syscall.SIGKILL)
			b, err := os.ReadFile(kept[0])
			if err == nil {
				err = os.WriteFile(filepath.Join(filepath.Dir(old.config()), "dump.rdb"), b, 0o600)
			}
			if err != nil {
				t.Fatal(err)
			}
			old.start(t)
			if got := old.digest(); got != before {
				t.Errorf("the snapshot holds %s, the server had %s", got, before)
			}
		})
	}
}

// TestAnEmptyPrimaryWipesNobody: it has been ended, keeps nothing on its disk, and is back before anybody has noticed.
func TestAnEmptyPrimaryWipesNobody(t *testing.T) {
	primary := newNode(t, theirs, nil)
	primary.fill(t, "a", 100)
	replica := newNode(t, ours, primary)
	harness.InStep(t, primary.Server, replica.Server)
	before := replica.digest()
	primary.kill(t)
	primary.start(t)
	replica.AwaitOutput(t, "the primary is empty and has a different replication history", harness.Patience)
	if got := replica.digest(); got != before {
		t.Errorf("the replica's data is %s, it was %s", got, before)
	}
	c := replica.Dial(t)
	defer c.Close()
	c.Do("REPLICAOF", "NO", "ONE")
	if r := c.Do("REPLICAOF", "127.0.0.1", fmt.Sprint(primary.port)); r.IsError() {
		t.Fatal(r)
	}
	harness.InStep(t, primary.Server, replica.Server) // whoever orders it means it
}

// TestACopyIsKeptAtOnce: what is written to a replica that has just got all data, and was promoted, is there after SIGKILL.
func TestACopyIsKeptAtOnce(t *testing.T) {
	for _, kind := range []string{ours, theirs} {
		t.Run(kind, func(t *testing.T) {
			primary := newNode(t, kind, nil)
			primary.fill(t, "theirs", 100_000)
			n := newNode(t, ours, nil, "appendonly yes")
			n.fill(t, "mine", 100)
			n.follow(t, primary.port)
			harness.Eventually(t, harness.Patience, "the link is up", func() (bool, string) {
				link := n.Info("master_link_status")
				return link == "up", link
			})
			n.do(t, "REPLICAOF", "NO", "ONE")
			n.do(t, "DEL", "theirs:0")
			n.fill(t, "new", 100)
			before := n.digest()
			n.kill(t)
			n.start(t)
			if got := n.digest(); got != before {
				t.Errorf("the data is %s after SIGKILL, and was %s; %s keys", got, before, n.do(t, "DBSIZE"))
			}
		})
	}
}

// TestAPrimaryGetsItsDataBack: it keeps nothing on its disk, and asks its replicas. They go on as if nothing had been.
func TestAPrimaryGetsItsDataBack(t *testing.T) {
	primary := newNode(t, ours, nil)
	replicas := []*node{newNode(t, ours, primary), newNode(t, ours, primary)}
	for round := range 3 {
		primary.fill(t, fmt.Sprint("k", round), 1000)
		for _, r := range replicas {
			harness.InStep(t, primary.Server, r.Server)
		}
		harness.Eventually(t, harness.Patience, "the replicas are noted", func() (bool, string) {
			lists, _ := filepath.Glob(filepath.Join(filepath.Dir(primary.config()), "replicas-*"))
			b, _ := os.ReadFile(strings.Join(lists, " "))
			return strings.Count(string(b), ":") == 2, string(b)
		})
		before := primary.digest()
		primary.kill(t)
		primary.start(t)
		if got := primary.digest(); got != before {
			t.Fatalf("the data is %s, it was %s\n%s", got, before, primary.Output())
		}
		for _, r := range replicas {
			harness.InStep(t, primary.Server, r.Server)
		}
		onlyFirst(t, primary, 0)
	}
}

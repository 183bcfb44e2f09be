// New nodes: empty ones, and those that start with a snapshot.

package cluster

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// Orchestrators create the cluster only when all its nodes are ready.
func TestEmptyNodeIsReady(t *testing.T) {
	t.Parallel()
	web := harness.FreePort(t)
	start(t, harness.FreeNodePort(t), "--http-bind=127.0.0.1", "--http-port="+strconv.Itoa(web)).AwaitReady(t)
	harness.AwaitReadyz(t, web)
}

// fromSnapshot starts a new node with nothing but the snapshot of another one.
func fromSnapshot(t *testing.T, of *harness.Server) *harness.Server {
	t.Helper()
	dir := t.TempDir()
	snapshot, err := os.ReadFile(filepath.Join(of.Dir, "dump.rdb"))
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, "dump.rdb"), snapshot, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	n := startIn(t, dir, harness.FreeNodePort(t))
	n.AwaitInfo(t, "group_takes_writes", "1")
	return n
}

func TestRestoreFromSnapshots(t *testing.T) {
	t.Parallel()
	old := &six{t: t, nodes: startSome(t, 3)}
	thirds(t, old.nodes)
	keys := []string{"bar", "c", "foo"}
	c := old.client()
	for i := range 300 {
		keys = append(keys, fmt.Sprint("key:", i))
		if err := c.Set(t.Context(), keys[len(keys)-1], 1, 0).Err(); err != nil {
			t.Fatal(err)
		}
	}
	for _, n := range old.nodes {
		tell(t, n, "SAVE")
	}
	stop(t, old.nodes...)
	restore := func(t *testing.T) *six {
		s := &six{t: t}
		for _, n := range old.nodes {
			s.nodes = append(s.nodes, fromSnapshot(t, n))
		}
		return s
	}
	check := func(s *six) {
		s.t.Helper()
		for _, n := range s.nodes {
			harness.Eventually(s.t, harness.Patience, "all slots are served", func() (bool, string) {
				info := tell(s.t, n, "CLUSTER", "INFO")
				return strings.HasPrefix(info, "cluster_state:ok"), info
			})
		}
		c := s.client()
		for _, key := range keys {
			if got, err := c.Get(s.t.Context(), key).Result(); got != "1" {
				s.t.Fatalf("%s is %q, %v", key, got, err)
			}
		}
	}

	t.Run("with the former slot ranges", func(t *testing.T) {
		s := restore(t)
		s.nodes = append(s.nodes, startSome(t, 3)...)
		stop(t, s.nodes[0]) // a restart in between changes nothing
		s.nodes[0] = startIn(t, s.nodes[0].Dir, s.nodes[0].Port)
		for _, n := range s.nodes {
			n.AwaitReady(t)
		}
		for i, slots := range [][2]int{{0, 5460}, {5461, 10922}, {10923, 16383}} {
			tell(t, s.nodes[i], "CLUSTER", "ADDSLOTSRANGE", slots[0], slots[1])
		}
		if _, err := s.manage(append([]string{"create", "--replicas=1"}, s.addresses()...)...); err != nil {
			t.Fatal(err)
		}
		s.whole()
		check(s)
	})

	t.Run("with the claimed slots", func(t *testing.T) {
		s := restore(t)
		claimed := map[int]bool{}
		for _, key := range keys {
			claimed[slot(key)] = true
		}
		meet(t, s.nodes[0], s.nodes[1])
		meet(t, s.nodes[0], s.nodes[2])
		s.known(s.nodes)
		if info := tell(t, s.nodes[0], "CLUSTER", "INFO"); !strings.Contains(info, fmt.Sprintf("cluster_slots_assigned:%d\r\n", len(claimed))) {
			t.Fatalf("the keys are in %d slots:\n%s", len(claimed), info)
		}
		if _, err := s.manage("rebalance", s.nodes[0].Addr); err != nil {
			t.Fatal(err)
		}
		check(s)

		// A node whose slots are taken would lose its keys by joining, whichever side asks for it.
		twin := fromSnapshot(t, old.nodes[0])
		size := tell(t, twin, "DBSIZE")
		for _, pair := range [][2]*harness.Server{{twin, s.nodes[1]}, {s.nodes[1], twin}} {
			if _, err := ask(pair[0], "CLUSTER", "MEET", "127.0.0.1", pair[1].Port); err == nil || !strings.Contains(err.Error(), "joining would delete them") {
				t.Errorf("MEET with overlapping slots: %v", err)
			}
		}
		if _, err := s.manage("add", twin.Addr, "--addr="+s.nodes[1].Addr); err == nil {
			t.Error("cluster add accepts a node with data")
		}
		if now := tell(t, twin, "DBSIZE"); now != size {
			t.Errorf("%s of %s keys are left", now, size)
		}
		tell(t, twin, "FLUSHALL")
		meet(t, twin, s.nodes[1])
		s.known(append(s.nodes, twin))
		check(s)
	})
}

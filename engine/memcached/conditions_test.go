// Conditions in stats, and a primary that is stuck.

package memcached

import (
	"strings"
	"sync"
	"syscall"
	"testing"

	diskfaults "github.com/cachesrv/cachesrv/core/vfs/faults"
)

func TestStuckPrimaryStepsDown(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 2)
	g[0].set("k")
	g[0].wantStats("health_ready 1\r\n", "health_conditions none\r\n", "health_election normal\r\n")
	must(t, g[0].e.conf.Set("failover-stall-timeout", "300"))
	tx := g[0].e.store.NewTx()
	tx.Enter()
	tx.Lock1(g[0].e.store.Key([]byte("k")))
	release := sync.OnceFunc(tx.Abandon)
	defer release()
	primaryOf(t, g[1]).want("mg k v\r\n", "VA 1\r\nv\r\n")
	if got := g[0].e.NotReady(); g[0].e.group.serves() || !strings.HasPrefix(got, "fault: a command has locked the data") {
		t.Errorf("the former primary serves: %v, is not ready: %q", g[0].e.group.serves(), got)
	}
	release()
	await(t, "the former primary is ready", func() bool { return g[0].e.NotReady() == "" })
}

func TestUnreadableValueIsACondition(t *testing.T) {
	c, disk := coldRig(t, "noeviction")
	disk.Add(&diskfaults.Rule{Op: diskfaults.Read, Err: syscall.EIO})
	c.sendAll("get a\r\n")
	stats := c.send("stats\r\n")
	for _, line := range []string{"health_ready 0", "health_conditions tier-unreadable", "health_election last", "health_step_down 1"} {
		if !strings.Contains(stats, "STAT "+line+"\r\n") {
			t.Errorf("no %q in\n%s", line, stats)
		}
	}
}

func TestPrimaryWithAnUnreadableTierStepsDown(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 2, "CACHESRV_TIER_DIR="+t.TempDir(), "CACHESRV_TIER_SIZE=1mb")
	g[0].e.store.SetMaxMemory(8 << 20)
	must(t, g[0].e.store.SetPolicy("allkeys-lru"))
	g[0].set("k")
	tx := g[0].e.store.NewTx()
	tx.Enter()
	tx.DemoteAll()
	tx.Leave()
	g[0].tier.Add(&diskfaults.Rule{Op: diskfaults.Read, Err: syscall.EIO})
	if got := g[0].ask("get k\r\n"); strings.HasPrefix(got, "END") {
		t.Error("the key was evicted")
	}
	primaryOf(t, g[1]).want("mg k v\r\n", "VA 1\r\nv\r\n")
	await(t, "a full sync has repaired the former primary", func() bool { return g[1].fullSyncs() == 1 && g[0].e.NotReady() == "" })
}

// A migration gives up replicated keys only when the target's replicas have them.

package cluster

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// replicatedPair returns two shards with one replica each. A fifth node keeps the quorum when two are paused.
func replicatedPair(t *testing.T) (g *growing, own, to, replica *harness.Server) {
	g = newGrowing(t, start(t, harness.FreeNodePort(t), growingArgs...))
	own, to = g.add(g.first), g.add(nil)
	g.add(nil)
	return g, own, to, g.add(to)
}

func stall(t *testing.T, n *harness.Server) (resume func()) {
	n.Signal(t, syscall.SIGSTOP)
	resume = func() { n.Signal(t, syscall.SIGCONT) }
	t.Cleanup(resume)
	return resume
}

func TestMigrationNeedsTheTargetsReplica(t *testing.T) {
	g, _, to, replica := replicatedPair(t)
	key := g.newKey()

	// The replica stalls when writes are already paused.
	say(t, g.first, "DEBUG SLOTMOVE-STOP failover-paused")
	g.begin(key, g.first, to)
	harness.Eventually(t, harness.Patience, "the source is about to pause", func() (bool, string) {
		list := moves(g.first)
		return len(list) > 0 && list[0]["state"] == "failover-paused", fmt.Sprint(list)
	})
	resume := stall(t, replica)
	say(t, g.first, "HSET "+key+" last write")
	tell(t, g.first, "DEBUG", "SLOTMOVE-STOP", "")
	if got := g.outcome(g.first, to); !strings.HasPrefix(got, "failed") || !strings.Contains(got, "replica") {
		t.Fatalf("the migration has ended with %q", got)
	}

	// It is out of sync from the start.
	to.AwaitInfo(t, "group_heirs", "0")
	g.begin(key, g.first, to)
	if got := g.outcome(g.first, to); !strings.HasPrefix(got, "failed") || !strings.Contains(got, "of the target") {
		t.Fatalf("the migration has ended with %q", got)
	}

	resume()
	to.AwaitInfo(t, "group_heirs", "1")
	g.migrate(key, g.first, to)
	if got := tell(t, replica, "CLUSTER", "COUNTKEYSINSLOT", slot(key)); got != "1" {
		t.Errorf("the replica has %s keys", got)
	}
}

func TestMigrateAsUserWithoutWait(t *testing.T) {
	g, _, to, replica := replicatedPair(t)
	key := g.newKey()
	count := func(n *harness.Server) string { return tell(t, n, "CLUSTER", "COUNTKEYSINSLOT", slot(key)) }
	tell(t, to, "ACL", "SETUSER", "mover", "on", ">secret", "~*", "+select", "+restore-asking")
	migrate := []any{"MIGRATE", "127.0.0.1", to.Port, key, 0, 60000, "AUTH2", "mover", "secret"}
	g.open(key, to)

	resume := stall(t, replica)
	if _, err := ask(g.first, migrate...); err == nil || !strings.HasPrefix(err.Error(), "NOREPLICAS") || count(g.first) != "1" {
		t.Fatalf("MIGRATE returns %v, and the source has %s keys", err, count(g.first))
	}
	resume()
	to.AwaitInfo(t, "group_heirs", "1")
	if got := tell(t, g.first, migrate...); got != "OK" || count(replica) != "1" {
		t.Fatalf("MIGRATE returns %q, and the target's replica has %s keys", got, count(replica))
	}
}

func TestMigrateNeedsTheReplicasOfBothSides(t *testing.T) {
	g, own, to, replica := replicatedPair(t)
	key := g.newKey()
	count := func(n *harness.Server) string { return tell(t, n, "CLUSTER", "COUNTKEYSINSLOT", slot(key)) }
	g.open(key, to)

	resume := stall(t, replica)
	if _, err := ask(g.first, "MIGRATE", "localhost", to.Port, key, 0, 60000); err == nil || !strings.HasPrefix(err.Error(), "NOREPLICAS") {
		t.Fatalf("MIGRATE returns %v", err)
	}
	if here, there := count(g.first), count(to); here != "1" || there != "0" {
		t.Fatalf("the source has %s keys, the target %s", here, there)
	}
	resume()
	to.AwaitInfo(t, "group_heirs", "1")

	// The source redirects only when its own replica has deleted the key, or cannot be promoted in its place.
	g.first.AwaitInfo(t, "group_heirs", "1")
	stall(t, own)
	c := g.first.Dial(t)
	c.Send(harness.Command("MIGRATE", "127.0.0.1", fmt.Sprint(to.Port), key, "0", "60000") + harness.Command("MULTI") + harness.Command("EXISTS", key) + harness.Command("DISCARD"))
	if got := c.Reply().Str; got != "OK" || count(replica) != "1" {
		t.Fatalf("MIGRATE returns %q, and the target's replica has %s keys", got, count(replica))
	}
	if got := []string{c.Reply().Str, c.Reply().Str, c.Reply().Str}; !strings.HasPrefix(got[1], "TRYAGAIN") && g.first.Info("group_heirs") != "0" {
		t.Errorf("a transaction gets %q while the replica has the key", got)
	}
	if got := c.Do("EXISTS", key).Str; !strings.HasPrefix(got, "ASK") {
		t.Errorf("a request gets %q", got)
	}
}

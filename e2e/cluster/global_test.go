// A cluster in a secondary region: it follows slot migrations, and elects its own primaries.

package cluster

import (
	"fmt"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// region forms a cluster of two primaries, of which the first has all slots.
func region(t *testing.T, more ...string) (a, b *harness.Server) {
	nodes := startSome(t, 2, more...)
	a, b = nodes[0], nodes[1]
	a.AwaitReady(t)
	b.AwaitReady(t)
	tell(t, a, "CLUSTER", "ADDSLOTSRANGE", 0, 16383)
	tell(t, b, "CLUSTER", "MEET", "127.0.0.1", a.Port)
	return a, b
}

func followRegion(t *testing.T, n, upstream *harness.Server) {
	tell(t, n, "CONFIG", "SET", "global-upstream", "127.0.0.1 "+strconv.Itoa(upstream.Port))
}

// awaitReply waits until a reply, or the text of an error, contains want.
func awaitReply(t *testing.T, n *harness.Server, want string, words ...any) {
	t.Helper()
	harness.Eventually(t, harness.Patience, fmt.Sprint(words, " gives ", want), func() (bool, string) {
		got := fmt.Sprintln(ask(n, words...))
		return strings.Contains(got, want), got
	})
}

func TestSecondaryRegion(t *testing.T) {
	t.Parallel()
	const key, slot = "{a}k", 15495
	secondary := []string{"--global-role=secondary", "--global-region=west", "--cluster-allow-replica-migration=no"}
	eastA, eastB := region(t, "--global-role=primary", "--global-secondaries=west", "--cluster-allow-replica-migration=no")
	westA, westB := region(t, secondary...)
	awaitReply(t, eastA, "OK", "SET", key, "first")
	awaitReply(t, westA, "READONLY", "SET", key, "v")
	awaitReply(t, westA, "READONLY", "EVAL", "#!lua\nreturn 1", 1, key)

	// The secondary has no links yet, so the source must keep the keys, and send them in its full sync.
	tell(t, eastA, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 8192, 16383, "NODE", tell(t, eastB, "CLUSTER", "MYID"))
	awaitReply(t, eastB, "OK", "SET", key, "second")
	eastA.AwaitInfo(t, "global_foreign_keys", "1")
	awaitReply(t, eastA, "0", "DBSIZE") // the key is hidden, so its removal is pending
	awaitReply(t, eastA, "a secondary region may serve", "CLUSTER", "SETSLOT", slot, "IMPORTING", tell(t, eastB, "CLUSTER", "MYID"))
	followRegion(t, westA, eastA)
	westA.AwaitInfo(t, "global_link_status", "up")
	awaitReply(t, eastA, "OK", "SET", "{b}k", "later")
	awaitReply(t, westA, "later", "GET", "{b}k")
	if got, keys := tell(t, westA, "GET", key), tell(t, eastA, "DBSIZE"); got != "first" || keys != "1" {
		t.Errorf("before the slot has moved, the secondary has %q, and the source shows %s keys", got, keys)
	}
	followRegion(t, westB, eastB)
	awaitReply(t, westB, "second", "GET", key)
	awaitReply(t, westA, "MOVED", "GET", key)
	for _, source := range []*harness.Server{eastA, westA} {
		harness.Eventually(t, harness.Patience, "the source removes the keys", func() (bool, string) {
			keys := tell(t, source, "CLUSTER", "COUNTKEYSINSLOT", slot)
			return keys == "0", keys
		})
	}

	// A planned and an unplanned local failover.
	replica := start(t, harness.FreeNodePort(t), secondary...)
	replica.AwaitReady(t)
	tell(t, replica, "CLUSTER", "MEET", "127.0.0.1", westA.Port)
	tell(t, replica, "CLUSTER", "REPLICATE", tell(t, westB, "CLUSTER", "MYID"))
	followRegion(t, replica, eastB)
	westB.AwaitInfo(t, "group_heirs", "1")
	tell(t, replica, "CLUSTER", "FAILOVER")
	replica.AwaitInfo(t, "global_link_status", "up")
	westB.AwaitInfo(t, "master_link_status", "up")
	replica.AwaitInfo(t, "group_heirs", "1")
	westA.AwaitInfo(t, "group_voters", "3")
	replica.Signal(t, syscall.SIGKILL)
	replica.Wait(t, harness.Patience)
	tell(t, eastB, "SET", key, "third")
	awaitReply(t, westB, "third", "GET", key)
	awaitReply(t, westB, "READONLY", "SET", key, "v")
	if full := eastB.Info("sync_full"); full != "1" {
		t.Errorf("the shard has needed %s full syncs", full)
	}

	tell(t, westB, "CONFIG", "SET", "global-role", "primary")
	awaitReply(t, westB, "OK", "SET", key, "promoted")
}

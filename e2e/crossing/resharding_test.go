// Ways between the shards of a cluster: both migration protocols, and replacing every shard.

package crossing

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
	"github.com/cachesrv/cachesrv/e2e/internal/dataset"
)

// beginMigration starts to move a range of slots at once.
func (c column) beginMigration(from, to *harness.Server, first, last int) (done func() (bool, string)) {
	c.Helper()
	c.must(from, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", strconv.Itoa(first), strconv.Itoa(last), "NODE", c.must(to, "CLUSTER", "MYID").Str)
	return func() (bool, string) {
		newest := c.must(from, "CLUSTER", "GETSLOTMIGRATIONS").Elems[0]
		state, _ := newest.Get("state")
		if state.Str == "failed" || state.Str == "cancelled" {
			c.Fatalf("the migration has ended: %q", newest.Strings())
		}
		return state.Str == "success", newest.String()
	}
}

func (c column) migrate(from, to *harness.Server, first, last int) {
	c.Helper()
	harness.Eventually(c, harness.Patience, "the migration has succeeded", c.beginMigration(from, to, first, last))
	c.awaitAgreement(from, to)
}

func TestAtomicMigration(t *testing.T) {
	inEveryVariant(t, func(c column) {
		old := c.cluster(1)[0]
		d := c.fill(c.cache(old), dataset.NewShard)
		added := c.addNode(old)
		d.Demote(c.cache(old))
		done := c.beginMigration(old, added, 1, 16383) // the source keeps a slot, and so its work in progress
		d.ReadUntil("CLUSTER MIGRATESLOTS", c.cache(old), time.Millisecond, done)
		c.awaitAgreement(old, added)
		d.AwaitWrites()
		d.Check("CLUSTER MIGRATESLOTS", c.cache(added))
	})
}

// What a new shard receives must also reach its replica.
func TestFailoverOfNewShard(t *testing.T) {
	inEveryVariant(t, func(c column) {
		const durability = "--replication-durability=sync"
		old := c.cluster(1, durability)[0]
		d := c.fill(c.cache(old), dataset.NewShard, dataset.Replicated)
		added, replica := c.addNode(old, durability), c.node(durability)
		c.run("cluster", "add", replica.Addr, "--addr="+old.Addr, "--replica-of="+added.Addr)
		c.migrate(old, added, 8192, 16383)
		added.AwaitInfo(c, "group_heirs", "1")
		old.AwaitInfo(c, "group_voters", "3")
		c.kill(added)
		replica.AwaitInfo(c, "group_takes_writes", "1")
		c.awaitAgreement(old, replica)
		d.AwaitWrites()
		d.Check("the failover of a new shard", c.cache(old))
	})
}

// It must reach the shard's AOF too.
func TestRestartOfNewShard(t *testing.T) {
	inEveryVariant(t, func(c column) {
		old := c.cluster(1)[0]
		d := c.fill(c.cache(old), dataset.NewShard, dataset.Saved)
		flags := []string{"--appendonly=yes", "--auto-aof-rewrite-percentage=0"}
		added := c.addNode(old, flags...)
		c.migrate(old, added, 8192, 16383)
		c.kill(added)
		added = c.startIn(added.Dir, c.nodeFlags(flags)...)
		added.AwaitInfo(c, "group_takes_writes", "1")
		c.awaitAgreement(old, added)
		d.AwaitWrites()
		d.Check("the restart of a new shard", c.cache(old))
	})
}

// The steps are those of redis-cli --cluster reshard, for the slots of all samples and of the writer's keys.
func TestKeyByKeyMigration(t *testing.T) {
	inEveryVariant(t, func(c column) {
		old := c.cluster(1)[0]
		d := c.fill(c.cache(old), dataset.NewShard)
		added := c.addNode(old)
		d.Demote(c.cache(old))
		d.TTLDrift = harness.Patience // MIGRATE sends the remaining TTL, as in Redis, and this is its timeout
		from, to := c.must(old, "CLUSTER", "MYID").Str, c.must(added, "CLUSTER", "MYID").Str
		var slots []string
		conn := old.Dial(c)
		for _, key := range c.must(old, "KEYS", "*").Strings() {
			if !dataset.IsBallast(key) {
				slots = append(slots, conn.Do("CLUSTER", "KEYSLOT", key).Str)
			}
		}
		slices.Sort(slots)
		migrate := []string{"MIGRATE", "127.0.0.1", strconv.Itoa(added.Port), "", strconv.Itoa(c.db), strconv.Itoa(int(harness.Patience.Milliseconds())), "KEYS"}
		for _, slot := range slices.Compact(slots) {
			c.must(added, "CLUSTER", "SETSLOT", slot, "IMPORTING", from)
			c.must(old, "CLUSTER", "SETSLOT", slot, "MIGRATING", to)
			for {
				keys := c.must(old, "CLUSTER", "GETKEYSINSLOT", slot, "10").Strings()
				if len(keys) == 0 {
					break
				}
				c.must(old, slices.Concat(migrate, keys)...)
			}
			c.must(added, "CLUSTER", "SETSLOT", slot, "NODE", to)
			c.must(old, "CLUSTER", "SETSLOT", slot, "NODE", to)
		}
		c.awaitAgreement(old, added)
		d.AwaitWrites()
		d.Check("a migration key by key", c.cache(added))
	})
}

// The target has no keys, so its scan is over long before that of the source.
func TestInvalidationByPrefixOfKeysThatMigrate(t *testing.T) {
	t.Parallel()
	c := column{T: t}
	old := c.cluster(1)[0]
	added := c.addNode(old)
	from, to := c.must(old, "CLUSTER", "MYID").Str, c.must(added, "CLUSTER", "MYID").Str
	c.must(old, "DEBUG", "POPULATE", "500000")
	var migrations string
	tags := harness.ShardTags()
	for _, tag := range tags {
		slot := c.must(old, "CLUSTER", "KEYSLOT", tag).Str
		c.must(old, "SET", "stale:"+tag, "value")
		c.must(added, "CLUSTER", "SETSLOT", slot, "IMPORTING", from)
		c.must(old, "CLUSTER", "SETSLOT", slot, "MIGRATING", to)
		migrations += harness.Command("MIGRATE", "127.0.0.1", strconv.Itoa(added.Port), "stale:"+tag, "0", strconv.Itoa(int(harness.Patience.Milliseconds())))
	}
	idle := func(n *harness.Server) {
		harness.Eventually(t, harness.Patience, "the invalidation has ended", func() (bool, string) {
			jobs := c.must(n, "CACHESRV", "STATE", "EXPORT", "prefix-invalidations", "0").Elems[1]
			return len(jobs.Elems) == 0, jobs.String()
		})
	}
	conn := old.Dial(t)
	conn.Ask(harness.Command("CACHESRV", "INVALIDATE-PREFIX", "stale:"), "+OK\r\n")
	idle(added)
	conn.Send(migrations)
	for range tags {
		if r := conn.Reply(); r.IsError() {
			t.Fatal(r)
		}
	}
	idle(old)
	idle(added)
	for _, n := range []*harness.Server{old, added} {
		if left := c.must(n, "KEYS", "stale:*").Strings(); len(left) > 0 {
			t.Errorf("%q have outlasted their invalidation on %s", left, n.Addr)
		}
	}
}

// No client reads anything before the old shards are gone, so the new ones cannot fetch what they lack.
func TestReplacingAllShards(t *testing.T) {
	inEveryVariant(t, func(c column) {
		old := c.cluster(2)
		early := c.addNode(old[0]) // it has no slots while the definitions are made
		d := c.fill(c.cache(old...), dataset.NewShard)
		added := []*harness.Server{early, c.addNode(old[0])}
		d.Resume(c.cache(slices.Concat(old, added)...))
		c.run("cluster", "rebalance", "--addr="+added[0].Addr)
		for _, n := range old {
			c.run("cluster", "remove", n.Addr, "--addr="+added[0].Addr)
			c.kill(n)
		}
		c.awaitAgreement(added...)
		d.AwaitWrites()
		d.Check("the replacement of all shards", c.cache(added...))
	})
}

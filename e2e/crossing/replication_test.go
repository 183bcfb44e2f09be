// Ways through replication: a full sync, a failover, and a secondary region.

package crossing

import (
	"strconv"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
	"github.com/cachesrv/cachesrv/e2e/internal/dataset"
)

func TestFullSync(t *testing.T) {
	inEveryVariant(t, func(c column) {
		primary, replica := c.start(), c.start()
		d := c.fill(c.cache(primary), dataset.Replicated)
		c.slowly(d, primary, "rdb_bgsave_in_progress", func() { c.must(replica, "REPLICAOF", "127.0.0.1", strconv.Itoa(primary.Port)) })
		replica.AwaitInfo(c, "master_link_status", "up")
		d.AwaitWrites()
		d.AwaitReplicated(c.cache(primary), c.cache(replica))
		c.must(replica, "REPLICAOF", "NO", "ONE")
		d.Check("a full sync", c.cache(replica))
	})
}

// The replicas are in sync from the start, so they get the data as commands.
func TestFailover(t *testing.T) {
	inEveryVariant(t, func(c column) {
		flags := []string{"--group=orders", "--replication-durability=sync"}
		first := c.start(flags...)
		flags = append(flags, "--group-join="+first.Addr)
		replicas := []*harness.Server{c.start(flags...), c.start(flags...)}
		first.AwaitInfo(c, "group_heirs", "2")
		first.AwaitInfo(c, "group_voters", "3")
		d := c.fill(c.cache(first, replicas[0], replicas[1]), dataset.Replicated)
		first.AwaitInfo(c, "group_heirs", "2")
		c.kill(first)
		var promoted *harness.Server
		harness.Eventually(c, harness.Patience, "a replica is promoted", func() (bool, string) {
			for _, promoted = range replicas {
				if promoted.Info("group_takes_writes") == "1" {
					return true, ""
				}
			}
			return false, promoted.Info("group_status_reason")
		})
		d.AwaitWrites()
		d.Check("a failover", c.cache(promoted))
	})
}

// A cluster node replicates a standalone server, and takes its place.
func TestTakeoverByClusterNode(t *testing.T) {
	inEveryVariant(t, func(c column) {
		old := c.start()
		d := c.fill(c.cache(old), dataset.Replicated)
		node := c.node("--cluster-takes-over=127.0.0.1 " + strconv.Itoa(old.Port))
		node.AwaitInfo(c, "master_link_status", "up")
		harness.Eventually(c, harness.Patience, "the node is online", func() (bool, string) {
			r := c.must(old, "WAIT", "1", "100")
			return r.Str == "1", r.Str
		})
		c.must(old, "FAILOVER", "TO", "127.0.0.1", strconv.Itoa(node.Port))
		node.AwaitInfo(c, "group_takes_writes", "1")
		d.Check("the takeover by a cluster node", c.cache(node))
	})
}

func TestSecondaryRegion(t *testing.T) {
	inEveryVariant(t, func(c column) {
		primary := []string{"--global-role=primary", "--global-secondaries=west"}
		secondary := []string{"--global-role=secondary", "--global-region=west"}
		follow := func(n, upstream *harness.Server) {
			c.must(n, "CONFIG", "SET", "global-upstream", "127.0.0.1 "+strconv.Itoa(upstream.Port))
			n.AwaitInfo(c, "global_link_status", "up")
		}
		east, west := c.cluster(1, primary...)[0], c.cluster(1, secondary...)[0]
		d := c.fill(c.cache(east), dataset.Replicated, dataset.NewShard)
		follow(west, east)
		d.AwaitReplicated(c.cache(east), c.cache(west))
		d.Compare("replication to a secondary region", c.cache(west))

		newEast, newWest := c.addNode(east, primary...), c.addNode(west, secondary...)
		follow(newWest, newEast)
		d.Resume(c.cache(east))
		c.migrate(east, newEast, 8192, 16383)
		harness.Eventually(c, harness.Patience, "the secondary's new shard has its slots", func() (bool, string) {
			slots := c.must(west, "CLUSTER", "SLOTS")
			return len(slots.Elems) == 2, slots.String()
		})
		c.awaitAgreement(west, newWest)
		d.AwaitWrites()
		d.AwaitReplicated(c.cache(east), c.cache(west))
		d.Compare("a new shard of a secondary region", c.cache(west))

		for _, n := range []*harness.Server{west, newWest} {
			c.must(n, "CONFIG", "SET", "global-role", "primary")
			n.AwaitInfo(c, "group_takes_writes", "1")
		}
		d.Check("the promotion of a secondary region", c.cache(west))
	})
}

//go:build linux

// The driver of replication groups without cluster mode, whose primary the controller chooses.

package controller

import (
	"time"

	"github.com/cachesrv/cachesrv/service/internal/records"
)

type replicationDriver struct{ redisDriver }

func (replicationDriver) reconcile(ctl *controller, c *records.Cache) bool {
	return ctl.reconcileShards(c)
}

func (replicationDriver) launchArgs(c *records.Cache, sh *records.Shard, n *records.Node) []string {
	primary := sh.Node(sh.Primary).Address + " " + records.PortOf(c)
	switch {
	case n.ID != sh.Primary && c.Clustered(n): // the first node of a group that is enabling cluster mode
		return []string{"--cluster-takes-over=" + primary}
	case n.ID != sh.Primary || restartsFenced(c, sh):
		return []string{"--replicaof=" + primary}
	}
	return nil
}

func (replicationDriver) switchover(ctl *controller, c *records.Cache, sh *records.Shard, to *records.Node) {
	primary, m := ctl.members[sh.Primary], ctl.members[to.ID]
	if !primary.up() || !m.up() || !m.info.InSync || primary.info.FailingOver {
		return
	}
	// The command is refused until the replica has reconnected, which is an error only if it lasts.
	if err := primary.command("FAILOVER", "TO", to.Address, records.PortOf(c), "TIMEOUT", "10000"); err != nil && time.Since(ctl.pace.busySince) > slowThreshold {
		ctl.failed("the primary cannot start the failover", primary.id, err)
	}
}

// successor also returns a node that does not respond: it may be the primary, so it is awaited until it responds or
// is killed.
func (replicationDriver) successor(ctl *controller, c *records.Cache, sh *records.Shard, primary *member) *member {
	for _, n := range sh.Nodes {
		m := ctl.members[n.ID]
		if m == primary || m.process == nil || n.Fenced || primary.info.Primary != c.HostPort(n.Address) {
			continue
		}
		if m.info.Replica { // nodes are polled concurrently, so it may have replied just before it took over
			m.update(c)
		}
		if !m.info.Replica {
			return m
		}
	}
	return nil
}

func (replicationDriver) unfinished(_ *controller, _ *records.Cache, sh *records.Shard, n *records.Node) bool {
	return n.ID != sh.Primary && n.Rank() == records.RankEmpty
}

//go:build linux

// The roles within a shard whose primary the controller chooses.

package controller

import (
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

const disconnectLimit = 10 * time.Second // a replica that is disconnected from a running primary for this long is out of sync

// reconcileShards reconciles every shard of a cache whose primaries the controller chooses.
func (ctl *controller) reconcileShards(c *records.Cache) (settled bool) {
	settled = true
	for _, sh := range c.Shards {
		settled = ctl.reconcileShard(c, sh) && settled
	}
	return settled
}

// reconcileShard takes the next steps for one shard, and reports whether none is left.
func (ctl *controller) reconcileShard(c *records.Cache, sh *records.Shard) (done bool) {
	primary := ctl.members[sh.Primary]
	if !primary.discovered { // it may be running
		return false
	}
	if primary.hostLost && !c.Leased && c.Kind().Persistent && !c.Fresh { // without a lease, it may still accept writes
		return true
	}
	if c.FailoverTest == sh.Primary && primary.process != nil {
		ctl.killForTest(c, primary)
		return false
	}
	if len(c.Reboot) > 0 && !ctl.reboot(c, sh) {
		return false
	}
	if primary.process == nil {
		ctl.replacePrimary(c, sh, primary)
		return false
	}
	if ctl.stepDown(c, sh, primary) {
		return false
	}
	// The primary may have changed, and must not be made a replica of the former one.
	if done = ctl.ensurePrimary(c, sh, primary); ctl.record() != c {
		return false
	}
	for _, n := range sh.Nodes {
		if n.ID != sh.Primary {
			done = ctl.ensureReplica(c, sh, n, primary) && done
		}
	}
	return ctl.reconcileSwitchover(c, sh) && done
}

// killForTest kills a primary for TestFailover.
func (ctl *controller) killForTest(c *records.Cache, m *member) {
	m.log.Info("killing the server to test a failover")
	m.process.Kill()
	m.detach()
	ctl.change(func(c *records.Cache) { c.FailoverTest = "" })
}

// reboot restarts servers for RebootCacheCluster, without a failover. It returns true if the shard has none to restart.
func (ctl *controller) reboot(c *records.Cache, sh *records.Shard) bool {
	for _, id := range c.Reboot {
		n := sh.Node(id)
		if n == nil {
			continue
		}
		m := ctl.members[id]
		if !m.discovered {
			return false
		}
		if m.process != nil { // not killed after a timeout: it may be saving the only copy of its data
			m.stopping = m.stopping || m.process.Shutdown()
			return false
		}
		m.retry, m.failures = time.Time{}, 0
		ctl.start(c, sh, n)
		ctl.s.NodeEvent(c, id, "Cache node %s restarted", id)
		ctl.change(func(c *records.Cache) {
			c.Reboot = slices.DeleteFunc(c.Reboot, func(done string) bool { return done == id })
		})
		return false
	}
	return true
}

// promote makes a candidate the primary. The former primary has exited, is a replica, or has no lease. The
// decision is committed before the server is notified, so that no other node is promoted after a crash in between.
func (ctl *controller) promote(c *records.Cache, sh *records.Shard, candidate *member) {
	former := sh.Primary
	primary := ctl.members[former]
	// A heartbeat may have renewed the lease; see Manager.Heartbeat.
	gone := func(*state.State, *records.Cache) bool { return !primary.hostLost || ctl.s.HostLost(primary.host) }
	changed := ctl.changeIf(gone, func(c *records.Cache) {
		sh := c.Shard(sh.ID)
		sh.Primary = candidate.id
		if n := sh.Node(former); n != nil {
			n.Synced, n.Staleness = false, records.CopyRecent
		}
		if c.Switchover != nil && c.Switchover.Shard == sh.ID {
			c.Switchover = nil
		}
	})
	if changed == nil {
		return
	}
	ctl.log.Warn("promoted a replica", "was", former, "is", candidate.id, "offset", candidate.info.Offset)
	ctl.s.NodeEvent(c, former, "Failover from primary node %s to replica node %s completed", former, candidate.id)
	ctl.s.Event(c, "Failover from primary node %s to replica node %s completed", former, candidate.id)
	ctl.ensurePrimary(changed, changed.Shard(sh.ID), candidate)
	ctl.assignEndpoints(changed)
}

// ensurePrimary makes the recorded primary accept writes.
func (ctl *controller) ensurePrimary(c *records.Cache, sh *records.Shard, m *member) bool {
	switch {
	case !m.up():
		return false
	case c.Migration != nil:
		return ctl.followSource(c, m)
	case !m.info.Replica:
		ctl.recovered(c, m)
		return true
	case m.info.FailingOver:
		return false
	}
	if next := driverOf(c).successor(ctl, c, sh, m); next != nil {
		if next.up() {
			ctl.promote(c, sh, next)
		}
		return false
	}
	if m.wouldAcceptWrites(c) || m.info.Fenced(c, sh.Node(m.id)) && !ctl.mayUnfence(c, sh, m) {
		return false
	}
	if err := m.command("REPLICAOF", "NO", "ONE"); err != nil {
		ctl.failed("cannot promote the server", m.id, err)
		return false
	}
	m.info.Replica = false
	return true
}

// followSource makes the primary replicate from the migration source, and reports whether it is in sync.
func (ctl *controller) followSource(c *records.Cache, m *member) bool {
	from, port := c.Migration.Host, strconv.Itoa(c.Migration.Port)
	if m.info.Replica && m.info.Primary == net.JoinHostPort(from, port) {
		return m.info.InSync
	}
	// These apply only within the group.
	err := m.command("CONFIG", "SET", "masteruser", "", "masterauth", "", "bind-source-addr", "")
	if err == nil {
		err = m.command("REPLICAOF", from, port)
	}
	if err != nil {
		ctl.failed("cannot start replication from the migration source", m.id, err)
	}
	return false
}

// ensureReplica makes a replica run and follow the primary, and reports whether it is in sync or on a lost host.
func (ctl *controller) ensureReplica(c *records.Cache, sh *records.Shard, n *records.Node, primary *member) bool {
	m := ctl.members[n.ID]
	if !m.discovered {
		return false
	}
	at := c.HostPort(sh.Node(sh.Primary).Address)
	ctl.trackReplica(c, n, m, primary, m.info.InSync && m.info.Primary == at && primary.up())
	if m.hostLost {
		return true
	}
	if m.process == nil {
		// Otherwise its first connection would fail and delay the sync.
		if primary.up() || time.Since(primary.startedAt) > slowThreshold {
			ctl.start(c, sh, n)
		}
		return false
	}
	if !m.up() || !primary.up() {
		return false
	}
	if !m.info.Replica || m.info.Primary != at {
		if !m.info.Replica { // nodes are polled concurrently, so the primary may have failed over to this one since its reply
			primary.update(c)
		}
		if m.info.FailingOver || primary.info.FailingOver || !primary.up() || primary.info.Primary == c.HostPort(n.Address) {
			return false
		}
		if err := m.command("REPLICAOF", sh.Node(sh.Primary).Address, records.PortOf(c)); err != nil {
			ctl.failed("cannot start replication from the primary", m.id, err)
			ctl.killIfStuck(n, m, err)
		}
		return false
	}
	if n.Fenced {
		ctl.unfence(c, n)
		return false
	}
	if m.info.InSync {
		ctl.recovered(c, m)
	}
	return m.info.InSync
}

// recovered emits the event for a node that is healthy again after a failure.
func (ctl *controller) recovered(c *records.Cache, m *member) {
	if m.recovering {
		m.recovering = false
		ctl.s.NodeEvent(c, m.id, "Finished recovery for cache nodes %s", m.id)
	}
}

// reconcileSwitchover advances a requested switchover, and returns true if the shard has none.
func (ctl *controller) reconcileSwitchover(c *records.Cache, sh *records.Shard) bool {
	w := c.Switchover
	if w == nil || w.Shard != sh.ID {
		return true
	}
	n := sh.Node(w.Node)
	if n == nil || w.Node == sh.Primary {
		ctl.change(func(c *records.Cache) { c.Switchover = nil })
		return false
	}
	if !ctl.members[n.ID].wouldAcceptWrites(c) {
		driverOf(c).switchover(ctl, c, sh, n)
	}
	return false
}

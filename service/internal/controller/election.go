//go:build linux

// Choosing the primary of a shard that is not in cluster mode.
//
// A primary that is gone is replaced in one of two ways. If it crashed or its host is lost, the best replica is
// promoted. Otherwise it is restarted fenced: as a replica of its own address, which accepts no writes and serves no
// full sync. It is promoted again only after no replica has turned out to have more of its history.

package controller

import (
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

const (
	staleAfter = 2 * time.Minute
	// lateReplicaWait is how long a failover waits for an in-sync replica that does not answer, if another one does.
	lateReplicaWait = 1500 * time.Millisecond
)

// recordRank stores what is known of a replica's data.
func (ctl *controller) recordRank(n *records.Node, r records.Rank) {
	if r == n.Rank() {
		return
	}
	ctl.changeNode(n.ID, func(n *records.Node) {
		n.Synced, n.Staleness = r == records.RankInSync, map[records.Rank]string{records.RankRecent: records.CopyRecent, records.RankStale: records.CopyStale}[r]
	})
}

// trackReplica updates the rank of a replica; following: it is in sync with the shard's primary. A copy ages only while
// the primary takes writes.
func (ctl *controller) trackReplica(c *records.Cache, n *records.Node, m, primary *member, following bool) {
	r := n.Rank()
	if following || !primary.acceptsData(c) {
		m.disconnectedSince = time.Time{}
	} else if m.disconnectedSince.IsZero() {
		m.disconnectedSince = time.Now()
	}
	switch {
	case following:
		r = records.RankInSync
	case m.info.Unfit, !m.disconnectedSince.IsZero() && time.Since(m.disconnectedSince) > staleAfter:
		r = min(r, records.RankStale)
	case m.hostLost, !m.disconnectedSince.IsZero() && time.Since(m.disconnectedSince) > disconnectLimit:
		r = min(r, records.RankRecent)
	}
	ctl.recordRank(n, r)
}

// acceptsData reports whether a shard's primary is changing its data.
func (m *member) acceptsData(c *records.Cache) bool {
	return m.up() && (!m.info.Replica || c.Migration != nil)
}

// rankAtStart is the rank of a replica that is about to be started. It has missed the writes since it exited.
func (ctl *controller) rankAtStart(c *records.Cache, sh *records.Shard, n *records.Node) records.Rank {
	switch m := ctl.members[n.ID]; {
	case !c.Kind().Persistent || m.settings == "":
		return records.RankEmpty
	case m.cleanExit:
		return min(n.Rank(), records.RankStale)
	case ctl.members[sh.Primary].acceptsData(c):
		return min(n.Rank(), records.RankRecent)
	}
	return n.Rank()
}

// failsOver reports whether a replica is promoted when the primary crashes. A primary that is retained after its
// group's deletion is not replaced.
func failsOver(c *records.Cache) bool {
	return c.AutomaticFailover && c.Retained == "" || c.Kind().Standby
}

// replacePrimary takes the next step for a shard whose primary has no process.
func (ctl *controller) replacePrimary(c *records.Cache, sh *records.Shard, primary *member) {
	if primary.cleanExit && primary.failures == 0 && !primary.hostLost && c.Kind().Persistent {
		// Its disk has every acknowledged write. A replica may lack some, or be stopping too.
		ctl.start(c, sh, sh.Node(sh.Primary))
		return
	}
	if primary.hostLost && (ctl.startReplicas(c, sh) || ctl.demoteBehind(c, sh)) {
		return
	}
	switch candidate := ctl.candidate(c, sh); {
	case ctl.candidateIsLate(c, sh) && (candidate == nil || time.Since(primary.exited) < lateReplicaWait):
	case candidate != nil:
		ctl.promote(c, sh, candidate)
	case primary.hostLost:
		ctl.reportOutage(c, sh, primary)
	default:
		ctl.start(c, sh, sh.Node(sh.Primary))
	}
}

// reportOutage says once why a shard with a surviving copy has no primary, and how to get one.
func (ctl *controller) reportOutage(c *records.Cache, sh *records.Shard, primary *member) {
	at := slices.IndexFunc(sh.Nodes, func(n *records.Node) bool { return n.Rank() > records.RankEmpty && ctl.members[n.ID].eligible() })
	if primary.outageReported || at < 0 {
		return
	}
	primary.outageReported = true
	why := "no replica is known to have its latest writes"
	if !failsOver(c) {
		why = "automatic failover is disabled"
	}
	ctl.log.Error("the shard has no primary: its host does not respond, and "+why, "primary", primary.id)
	ctl.s.Event(c, "Node group %s has no primary: the host of %s does not respond, and %s. A replica is promoted after %s, or immediately by "+
		"ModifyReplicationGroup with PrimaryClusterId %s", sh.ID, primary.id, why, ctl.s.Options.ReplaceAfter, sh.Nodes[at].ID)
}

// eligible reports whether a server may be promoted.
func (m *member) eligible() bool { return m.up() && !m.info.Unfit }

// requiredRank is the lowest rank that may replace a primary without a process.
func (ctl *controller) requiredRank(c *records.Cache, primary *member) records.Rank {
	givenUp := primary.failures >= maxStartFailures
	if primary.hostLost {
		givenUp = time.Since(primary.lostSince) > ctl.s.Options.ReplaceAfter
	}
	established := !c.Fresh && !c.Kind().Consensus
	switch {
	case established && !c.Kind().Persistent: // it would restart empty, and its standby would then sync to that
		return records.RankEmpty
	case established && givenUp:
		return records.RankStale
	case !failsOver(c):
		return records.RankRequested
	case established && primary.hostLost:
		return records.RankRecent
	}
	return records.RankInSync
}

// contender is a replica in an election.
type contender struct {
	*member
	rank records.Rank
}

// candidate returns the replica to promote, or nil if the primary should be restarted. An unhealthy replica wins only
// if it has more data than every healthy one, and none of those is in sync.
func (ctl *controller) candidate(c *records.Cache, sh *records.Shard) *member {
	primary := ctl.members[sh.Primary]
	required := ctl.requiredRank(c, primary)
	var healthy, unhealthy contender
	for _, n := range sh.Nodes {
		one := contender{ctl.members[n.ID], n.Rank()}
		if primary.hostLost && one.rank > records.RankEmpty && c.Switchover != nil && c.Switchover.Node == n.ID {
			one.rank = records.RankRequested
		}
		if n.ID == sh.Primary || one.rank < required || !one.eligible() {
			continue
		}
		best := &healthy
		if one.info.Health.Election == machine.ElectLast && one.rank != records.RankRequested {
			best = &unhealthy
		}
		if ctl.beats(one, *best) {
			*best = one
		}
	}
	if unhealthy.member != nil && (healthy.member == nil ||
		healthy.rank < records.RankInSync && unhealthy.info.Offset > healthy.info.Offset && ctl.beats(unhealthy, healthy)) {
		return unhealthy.member
	}
	return healthy.member
}

// beats compares by rank, and then by offset. A tie goes to a node that is already a primary, since a switchover may
// have completed before the exit.
func (ctl *controller) beats(a, b contender) bool {
	switch {
	case b.member == nil:
		return true
	case a.rank != b.rank:
		return a.rank > b.rank
	case a.info.Offset != b.info.Offset:
		return a.info.Offset > b.info.Offset
	case a.info.Replica != b.info.Replica:
		return b.info.Replica
	}
	return ctl.preference(a.member) < ctl.preference(b.member)
}

// demoteBehind lowers the rank of the replicas that an orderly stop of a host has left without the primary's last
// writes. It returns true if the election must wait for another reconcile.
func (ctl *controller) demoteBehind(c *records.Cache, sh *records.Shard) (again bool) {
	for _, n := range sh.Nodes {
		m := ctl.members[n.ID]
		if !c.Kind().Persistent || n.Rank() <= records.RankStale || !m.up() || !m.info.Replica {
			continue
		}
		behind, err := machine.ReadBehind(m.machine, n.ID)
		if err != nil {
			ctl.failed("cannot determine whether the replica lacks writes", n.ID, err)
			again = true
		} else if behind != nil && !behind.Reached(&m.info) {
			ctl.recordRank(n, records.RankStale)
			again = true
		}
	}
	return again
}

// candidateIsLate reports that an in-sync replica is running and has not answered in time. It may have the most data.
func (ctl *controller) candidateIsLate(c *records.Cache, sh *records.Shard) bool {
	return failsOver(c) && slices.ContainsFunc(sh.Nodes, func(n *records.Node) bool {
		m := ctl.members[n.ID]
		return n.ID != sh.Primary && n.Synced && m.process != nil && m.failures == 0 && !m.info.Responding
	})
}

// startReplicas starts the replicas of a primary whose host is lost, as after an outage of all hosts. more is true
// while a replica that may have the most data is still starting.
func (ctl *controller) startReplicas(c *records.Cache, sh *records.Shard) (more bool) {
	for _, n := range sh.Nodes {
		m := ctl.members[n.ID]
		if m.hostLost || !m.discovered || m.up() {
			continue
		}
		if m.process == nil {
			ctl.start(c, sh, n)
		}
		more = more || n.Rank() >= records.RankRecent && (m.info.Loading || time.Since(m.startedAt) < slowThreshold)
	}
	return more
}

// restartsFenced reports whether a replica may have more data than the disk of the shard's primary.
func restartsFenced(c *records.Cache, sh *records.Shard) bool {
	if c.Enabling || c.Fresh || c.Migration != nil {
		return false
	}
	return slices.ContainsFunc(sh.Nodes, func(n *records.Node) bool { return n.ID != sh.Primary && n.Rank() > records.RankEmpty })
}

// mayUnfence compares a fenced primary with its replicas, and promotes one that has more data. It returns false if it
// has done so, or if a replica has yet to report its offset.
func (ctl *controller) mayUnfence(c *records.Cache, sh *records.Shard, primary *member) bool {
	var best *member
	for _, n := range sh.Nodes {
		switch m := ctl.members[n.ID]; {
		case m == primary || n.Rank() == records.RankEmpty:
		case m.hostLost: // worth waiting for only if the primary has lost everything
			if primary.info.Offset == 0 && time.Since(m.lostSince) < ctl.s.Options.ReplaceAfter && !ctl.replicaAvailable(sh, primary) {
				return false
			}
		case m.info.Loading, !m.info.Responding && m.failures <= 1: // bounded: a hung node is killed, and one that fails to start is skipped
			return false
		case m.eligible() && m.info.AheadOf(&primary.info, n.Synced) && (best == nil || m.replaces(best)):
			best = m
		}
	}
	if best == nil {
		return true
	}
	ctl.log.Warn("the restarted primary has less data than a replica", "primary", primary.id, "offset", primary.info.Offset, "replica", best.id, "replica offset", best.info.Offset)
	ctl.promote(c, sh, best)
	if !failsOver(c) { // the role returns as soon as the former primary has caught up
		ctl.change(func(c *records.Cache) { c.Switchover = &records.Switchover{Shard: sh.ID, Node: primary.id} })
	}
	return false
}

// replaces reports whether m is the better of two replicas that are both ahead of their restarted primary.
func (m *member) replaces(other *member) bool {
	if last := m.info.Health.Election == machine.ElectLast; last != (other.info.Health.Election == machine.ElectLast) {
		return !last
	}
	return m.info.Offset > other.info.Offset
}

// replicaAvailable reports whether a replica that has been in sync is available.
func (ctl *controller) replicaAvailable(sh *records.Shard, primary *member) bool {
	return slices.ContainsFunc(sh.Nodes, func(n *records.Node) bool {
		return n.ID != primary.id && n.Rank() > records.RankEmpty && ctl.members[n.ID].eligible()
	})
}

//go:build linux

// Choosing the primary of a shard that is not in cluster mode.
//
// A primary that is gone is replaced in one of two ways. If it crashed or its host is lost, the best replica is
// promoted. Otherwise it is restarted fenced: as a replica of its own address, which accepts no writes and serves no
// full sync. It is promoted again only after no replica has turned out to have more of its history.

package service

import (
	"slices"
	"time"
)

// Values of node.Copy: the data of a replica that was in sync and no longer is.
const (
	copyRecent = "recent" // it lost contact less than staleAfter ago
	copyStale  = "stale"  // it lost contact earlier, or was stopped on purpose while the primary may have taken writes
)

const (
	staleAfter = 2 * time.Minute
	// lateReplicaWait is how long a failover waits for an in-sync replica that does not answer, if another one does.
	lateReplicaWait = 1500 * time.Millisecond
)

// rank orders the replicas of a shard for a failover.
type rank int

const (
	rankEmpty rank = iota
	rankStale
	rankRecent
	rankInSync
	rankRequested // the operator named it while the primary's host is away
)

func (n *node) rank() rank {
	switch {
	case n.Synced:
		return rankInSync
	case n.Copy == copyRecent:
		return rankRecent
	case n.Copy == copyStale:
		return rankStale
	}
	return rankEmpty
}

// recordRank stores what is known of a replica's data.
func (k *keeper) recordRank(n *node, r rank) {
	if r == n.rank() {
		return
	}
	k.changeNode(n.ID, func(n *node) {
		n.Synced, n.Copy = r == rankInSync, map[rank]string{rankRecent: copyRecent, rankStale: copyStale}[r]
	})
}

// trackReplica updates the rank of a replica; following: it is in sync with the shard's primary. A copy ages only while
// the primary takes writes.
func (k *keeper) trackReplica(c *cache, n *node, m, first *member, following bool) {
	r := n.rank()
	if following || !first.acceptsData(c) {
		m.parted = time.Time{}
	} else if m.parted.IsZero() {
		m.parted = time.Now()
	}
	switch {
	case following:
		r = rankInSync
	case m.now.unfit, !m.parted.IsZero() && time.Since(m.parted) > staleAfter:
		r = min(r, rankStale)
	case m.away, !m.parted.IsZero() && time.Since(m.parted) > astray:
		r = min(r, rankRecent)
	}
	k.recordRank(n, r)
}

// acceptsData reports whether a shard's primary is changing its data.
func (m *member) acceptsData(c *cache) bool { return m.up() && (!m.now.replica || c.Migration != nil) }

// rankAtStart is the rank of a replica that is about to be started. It has missed the writes since it exited.
func (k *keeper) rankAtStart(c *cache, sh *shard, n *node) rank {
	switch m := k.members[n.ID]; {
	case c.memcached() || m.settings == "":
		return rankEmpty
	case m.orderly:
		return min(n.rank(), rankStale)
	case k.members[sh.Primary].acceptsData(c):
		return min(n.rank(), rankRecent)
	}
	return n.rank()
}

// failsOver reports whether a replica takes the place of a primary that has crashed. One that is to outlive its group
// keeps its role.
func (c *cache) failsOver() bool { return c.AutomaticFailover && c.Retained == "" || c.memcached() }

// replacePrimary takes the next step for a shard whose primary has no process.
func (k *keeper) replacePrimary(c *cache, sh *shard, first *member) {
	if first.orderly && first.failures == 0 && !first.away && !c.memcached() {
		// Its disk has every acknowledged write. A replica may lack some, or be stopping too.
		k.start(c, sh, sh.node(sh.Primary))
		return
	}
	if first.away && k.gather(c, sh) {
		return
	}
	switch candidate := k.candidate(c, sh); {
	case k.heirIsLate(c, sh) && (candidate == nil || time.Since(first.exited) < lateReplicaWait):
	case candidate != nil:
		k.promote(c, sh, candidate)
	case first.away:
		k.reportOutage(c, sh, first)
	default:
		k.start(c, sh, sh.node(sh.Primary))
	}
}

// reportOutage says once why a shard with a surviving copy has no primary, and how to get one.
func (k *keeper) reportOutage(c *cache, sh *shard, first *member) {
	at := slices.IndexFunc(sh.Nodes, func(n *node) bool { return n.rank() > rankEmpty && k.members[n.ID].eligible() })
	if first.outageReported || at < 0 {
		return
	}
	first.outageReported = true
	why := "no replica is known to have its latest writes"
	if !c.failsOver() {
		why = "automatic failover is disabled"
	}
	k.log.Error("the shard has no primary: its host does not respond, and "+why, "primary", first.id)
	k.s.tell(c, "Node group %s has no primary: the host of %s does not respond, and %s. A replica is promoted after %s, or immediately by "+
		"ModifyReplicationGroup with PrimaryClusterId %s", sh.ID, first.id, why, k.s.options.ReplaceAfter, sh.Nodes[at].ID)
}

// eligible reports whether a server may be promoted.
func (m *member) eligible() bool { return m.up() && !m.now.unfit }

// requiredRank is the lowest rank that may replace a primary without a process.
func (k *keeper) requiredRank(c *cache, first *member) rank {
	givenUp := first.failures >= hopeless
	if first.away {
		givenUp = time.Since(first.left) > k.s.options.ReplaceAfter
	}
	established := !c.Fresh && !c.Cluster
	switch {
	case established && c.memcached(): // it would come back empty, and empty its standby too
		return rankEmpty
	case established && givenUp:
		return rankStale
	case !c.failsOver():
		return rankRequested
	case established && first.away:
		return rankRecent
	}
	return rankInSync
}

// candidate is the replica to promote, nil if the primary had better come back. Among those of the highest rank it has
// the highest offset. A tie goes to one that is a primary already: the former one may have handed over before it exited.
func (k *keeper) candidate(c *cache, sh *shard) (best *member) {
	first := k.members[sh.Primary]
	top := k.requiredRank(c, first)
	for _, n := range sh.Nodes {
		m, r := k.members[n.ID], n.rank()
		if first.away && r > rankEmpty && c.Wish != nil && c.Wish.Node == n.ID {
			r = rankRequested
		}
		if n.ID == sh.Primary || r < top || !m.eligible() {
			continue
		}
		if best == nil || r > top || m.now.offset > best.now.offset || m.now.offset == best.now.offset && best.now.replica && !m.now.replica {
			best, top = m, r
		}
	}
	return best
}

// heirIsLate reports that an in-sync replica is running and has not answered in time. It may have the most data.
func (k *keeper) heirIsLate(c *cache, sh *shard) bool {
	return c.failsOver() && slices.ContainsFunc(sh.Nodes, func(n *node) bool {
		m := k.members[n.ID]
		return n.ID != sh.Primary && n.Synced && m.process != nil && m.failures == 0 && !m.now.answers
	})
}

// gather starts the replicas of a primary whose host is away, as after an outage of all hosts. more: one that may have
// the most data is still starting.
func (k *keeper) gather(c *cache, sh *shard) (more bool) {
	for _, n := range sh.Nodes {
		m := k.members[n.ID]
		if m.away || !m.sought || m.up() {
			continue
		}
		if m.process == nil {
			k.start(c, sh, n)
		}
		more = more || n.rank() >= rankRecent && (m.now.loading || time.Since(m.begun) < long)
	}
	return more
}

// restartsFenced reports whether a replica may have more data than the disk of the shard's primary.
func (c *cache) restartsFenced(sh *shard) bool {
	if c.memcached() || c.Cluster || c.Enabling || c.Fresh || c.Migration != nil {
		return false
	}
	return slices.ContainsFunc(sh.Nodes, func(n *node) bool { return n.ID != sh.Primary && n.rank() > rankEmpty })
}

// fenced reports whether the server of n follows its own address.
func (s *serverInfo) fenced(c *cache, n *node) bool { return s.replica && s.primary == c.at(n.Address) }

// mayUnfence compares a fenced primary with its replicas, and promotes one that has more. false: it has done so, or a
// replica has yet to report its offset.
func (k *keeper) mayUnfence(c *cache, sh *shard, first *member) bool {
	var best *member
	for _, n := range sh.Nodes {
		switch m := k.members[n.ID]; {
		case m == first || n.rank() == rankEmpty:
		case m.away: // worth waiting for only if the primary has lost everything
			if first.now.offset == 0 && time.Since(m.left) < k.s.options.ReplaceAfter && !k.copyAnswers(sh, first) {
				return false
			}
		case m.now.loading, !m.now.answers && m.failures <= 1: // one that hangs is killed, one that fails to start given up
			return false
		case m.eligible() && m.now.aheadOf(&first.now, n.Synced) && (best == nil || m.now.offset > best.now.offset):
			best = m
		}
	}
	if best == nil {
		return true
	}
	k.log.Warn("the restarted primary has less data than a replica", "primary", first.id, "offset", first.now.offset, "replica", best.id, "replica offset", best.now.offset)
	k.promote(c, sh, best)
	if !c.failsOver() { // the role returns as soon as the former primary has caught up
		k.change(func(c *cache) { c.Wish = &wish{sh.ID, first.id} })
	}
	return false
}

// copyAnswers reports whether a replica that has been in sync is available.
func (k *keeper) copyAnswers(sh *shard, first *member) bool {
	return slices.ContainsFunc(sh.Nodes, func(n *node) bool { return n.ID != first.id && n.rank() > rankEmpty && k.members[n.ID].eligible() })
}

// aheadOf reports whether a replica has more of a primary's history than that has. A higher offset alone does not show
// it: a former primary may have writes of its own beyond the failover.
func (s *serverInfo) aheadOf(primary *serverInfo, inSync bool) bool {
	descends := s.formerHistory == primary.history && primary.offset <= s.formerEnd
	return s.offset > primary.offset && (inSync || primary.offset == 0 || s.history == primary.history || descends)
}

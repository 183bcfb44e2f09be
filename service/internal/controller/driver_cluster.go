//go:build linux

// The driver of groups in cluster mode, whose nodes elect their primaries themselves.

package controller

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/group"
	"github.com/cachesrv/cachesrv/internal/admin"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

type clusterDriver struct{ redisDriver }

func (clusterDriver) reconcile(ctl *controller, c *records.Cache) bool {
	return ctl.reconcileCluster(c)
}

func (clusterDriver) launchArgs(c *records.Cache, sh *records.Shard, n *records.Node) []string {
	if n.ID == sh.Primary || c.Clustered(n) {
		return nil
	}
	// It has yet to switch to cluster mode.
	return []string{"--replicaof=" + sh.Node(sh.Primary).Address + " " + records.PortOf(c)}
}

func (clusterDriver) switchover(ctl *controller, _ *records.Cache, sh *records.Shard, to *records.Node) {
	ctl.failOverTo(sh, to.ID)
}

// successor returns nil: recordPrimary follows the cluster's elections.
func (clusterDriver) successor(*controller, *records.Cache, *records.Shard, *member) *member {
	return nil
}

func (clusterDriver) unfinished(ctl *controller, c *records.Cache, _ *records.Shard, n *records.Node) bool {
	return !n.Joined && !ctl.belongs(c, n)
}

// reconcileCluster takes the next steps for a group in cluster mode, and reports whether none is left.
func (ctl *controller) reconcileCluster(c *records.Cache) (done bool) {
	done = true
	for _, sh := range c.Shards {
		if len(c.Reboot) > 0 && !ctl.reboot(c, sh) {
			return false
		}
		if c.FailoverTest == sh.Primary && ctl.members[c.FailoverTest].process != nil {
			ctl.killForTest(c, ctl.members[c.FailoverTest])
			// Otherwise it could restart before the cluster detects the failure.
			ctl.members[c.FailoverTest].retry = time.Now().Add(failoverTestDelay)
			return false
		}
		for _, n := range sh.Nodes {
			m := ctl.members[n.ID]
			if m.discovered && m.process == nil && !ctl.awaitsPrimary(c, sh, n) {
				ctl.start(c, sh, n)
			}
			// Its join was interrupted by the loss of the service or of another node.
			comes := c.Formed && (m.info.Replica || time.Since(m.startedAt) > slowThreshold)
			done = (m.hostLost || m.up() && (n.Joined || m.info.Writable || comes || !c.Clustered(n))) && done
		}
	}
	if ctl.pollJob() {
		ctl.watchSlots(c)
		return false
	}
	if (c.Fresh || !c.Formed) && ctl.formationStalled(c) {
		ctl.log.Warn("cluster creation was interrupted by the loss of the service or a host: starting over")
		ctl.resetCluster()
		return false
	}
	if !c.Formed {
		if done {
			ctl.formCluster(c)
		}
		return false
	}
	known := ctl.hasQuorum(c)
	for _, sh := range c.Shards {
		known = ctl.recordPrimary(c, sh) && known
	}
	if ctl.record() != c || done && !ctl.reshape(c, known) {
		return false
	}
	done = done && known
	if w := c.Switchover; done && w != nil {
		if sh := c.Shard(w.Shard); sh == nil || sh.Node(w.Node) == nil || sh.Primary == w.Node {
			ctl.change(func(c *records.Cache) { c.Switchover = nil })
		} else {
			ctl.failOverTo(sh, w.Node)
		}
		return false
	}
	ctl.expireRetiredAddresses(c)
	if done && ctl.staleMembersChecked != c && ctl.forgetStaleMembers(c) {
		ctl.staleMembersChecked = c
	}
	return done
}

// awaitsPrimary reports whether a replica must not start yet: the host of its primary is away, and orderly stops have
// left every replica without the last writes. The cluster would promote it nevertheless.
func (ctl *controller) awaitsPrimary(c *records.Cache, sh *records.Shard, n *records.Node) bool {
	primary := ctl.members[sh.Primary]
	away := ctl.s.HostLate(primary.host)
	if primary.hostLost {
		away = time.Since(primary.lostSince) < ctl.s.Options.ReplaceAfter
	}
	if !away || n.ID == sh.Primary || !n.Joined || ctl.members[n.ID].hostLost {
		return false
	}
	for _, other := range ctl.reachableNodes(sh)[1:] {
		m := ctl.members[other.ID]
		if !other.Joined || ctl.s.HostLate(m.host) {
			continue
		}
		if behind, err := machine.ReadBehind(m.machine, m.id); err == nil && (behind == nil || behind.Reached(&m.info)) {
			return false
		}
	}
	if primary.hostLost && !primary.outageReported {
		primary.outageReported = true
		ctl.s.Event(c, "Node group %s has no primary: the host of %s does not respond, and no replica is known to have its latest writes. "+
			"The replicas are started after %s", sh.ID, primary.id, ctl.s.Options.ReplaceAfter)
	}
	return true
}

// failoverTestDelay delays the restart of a primary that TestFailover has killed, unless a replica is promoted earlier.
const failoverTestDelay = 20 * time.Second

// hasQuorum reports whether the cluster has enough voters to survive the loss of a host. A new cluster starts with one.
func (ctl *controller) hasQuorum(c *records.Cache) bool {
	members := 0
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			if ctl.members[n.ID].hostLost { // the cluster replaces lost voters itself, if it can
				return true
			}
			if n.Joined {
				members++
			}
		}
	}
	for _, sh := range c.Shards {
		if m := ctl.members[sh.Primary]; m.up() && c.Clustered(sh.Node(sh.Primary)) {
			return m.info.Voters == 0 || m.info.Voters >= int64(group.Seats(members, members))
		}
	}
	return false
}

// recordPrimary records the primary that the cluster has elected for a shard, and reports whether the shard is healthy.
func (ctl *controller) recordPrimary(c *records.Cache, sh *records.Shard) (done bool) {
	done = true
	there := 0 // nodes on reachable hosts
	for _, n := range sh.Nodes {
		if !ctl.members[n.ID].hostLost && c.Clustered(n) {
			there++
		}
	}
	for _, n := range sh.Nodes {
		m := ctl.members[n.ID]
		if m.hostLost {
			continue
		}
		if !c.Clustered(n) {
			done = done && m.up() && m.info.InSync
			continue
		}
		if !m.up() || !n.Joined { // until then it is a cluster of its own
			done = false
			continue
		}
		if m.info.Replica && !m.info.InSync || !m.info.Replica && m.info.Candidates < int64(there-1) {
			done = false
		}
		if m.info.Replica && !m.info.InSync {
			continue
		}
		ctl.recovered(c, m)
		if primary := ctl.members[sh.Primary]; n.ID != sh.Primary && !m.info.Replica && (!primary.up() || primary.info.Replica) {
			if n.Leaving && m.isolated() { // it has left the cluster
				continue
			}
			former := sh.Primary
			primary.retry = time.Time{}
			ctl.change(func(c *records.Cache) { c.Shard(sh.ID).Primary = n.ID })
			ctl.s.NodeEvent(c, former, "Failover from primary node %s to replica node %s completed", former, n.ID)
			ctl.s.Event(c, "Failover from primary node %s to replica node %s completed", former, n.ID)
			return false
		}
	}
	return done
}

// reshape adds new nodes, then rebalances the slots once every shard could fail over, then removes leaving nodes. It
// reports whether nothing is left to do.
func (ctl *controller) reshape(c *records.Cache, safe bool) (done bool) {
	seed := "" // the address of a cluster member
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			if n.Joined && !n.Leaving && ctl.members[n.ID].up() {
				seed = c.HostPort(n.Address)
			}
		}
	}
	if seed == "" {
		return false
	}
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			if !n.Joined && c.Clustered(n) && (n.ID == sh.Primary || !ctl.members[n.ID].hostLost) {
				ctl.join(c, sh, n, seed)
				return false
			}
		}
	}
	if c.Unbalanced {
		if c.Membership.Secondary() {
			ctl.followSlots(c)
		} else if safe && ctl.newShardsReplicated(c) && ctl.secondariesReady(c) {
			ctl.rebalance(c, seed)
		}
		return false
	}
	if sh, n := c.NextLeaving(); n != nil {
		ctl.leave(c, sh, n, seed)
		return false
	}
	return true
}

// awaitsSlots reports whether a shard is about to get its first slots.
func awaitsSlots(c *records.Cache, sh *records.Shard) bool {
	return c.Unbalanced && sh.Slots == "" && len(sh.Staying()) > 0
}

// newShardsReplicated reports whether each new shard that is to have replicas has one in sync. Otherwise keys would move
// from two copies to one.
func (ctl *controller) newShardsReplicated(c *records.Cache) bool {
	return !slices.ContainsFunc(c.Shards, func(sh *records.Shard) bool {
		return awaitsSlots(c, sh) && len(sh.Staying()) > 1 &&
			!slices.ContainsFunc(sh.Staying(), func(n *records.Node) bool { return n.Joined && ctl.members[n.ID].info.InSync })
	})
}

// rebalance spreads the slots evenly over the remaining shards. Leaving shards keep their replicas until they have no
// slots. It waits while a shard with slots has no writable primary.
func (ctl *controller) rebalance(c *records.Cache, seed string) {
	if ctl.applied.record != c { // the servers may not have suspended eviction yet
		return
	}
	o, view := admin.RebalanceOptions{Seed: seed}, ctl.clusterNodes(c)
	for _, sh := range c.Shards {
		primary := sh.Node(sh.Primary)
		if m := ctl.members[primary.ID]; m.hostLost && len(sh.Staying()) == 0 && isEmptyPrimary(lineAt(view, c.HostPort(primary.Address))) {
			if sh.Slots != "" { // its slots were migrated just before its host was lost
				ctl.change(func(c *records.Cache) { c.Shard(sh.ID).Slots = "" })
				return
			}
		} else if !m.info.Writable {
			return
		}
		if len(sh.Staying()) == 0 {
			o.Without = append(o.Without, c.HostPort(primary.Address))
		}
		for _, n := range sh.Nodes { // it has been replaced, but the cluster may not have detected its failure yet
			if at := c.HostPort(n.Address); !n.Joined && ctl.members[n.ID].hostLost && isEmptyPrimary(lineAt(view, at)) {
				o.Without = append(o.Without, at)
			}
		}
	}
	rebalance := func(ctx context.Context, a clusterAdmin) error {
		_, err := a.Rebalance(ctx, o)
		return err
	}
	ctl.runCluster(c, "rebalance", append([]string{seed}, o.Without...), rebalance, func(err error) {
		if err != nil {
			ctl.failed("cannot rebalance the slots", "", err)
			if strings.Contains(err.Error(), "(maxmemory)") {
				ctl.readSlots(c)
				ctl.rollBack(ctl.record(), "a node group has run out of memory for the slots that it was to receive")
			}
			return
		}
		if ctl.readSlots(c); ctl.record().MisplacedSlots() == 0 {
			ctl.change(func(c *records.Cache) { c.Unbalanced = false })
		}
	})
}

// readSlots records which slots each shard has.
func (ctl *controller) readSlots(c *records.Cache) {
	slots := map[string]string{}
	for _, sh := range c.Shards {
		if own, leads := ctl.members[sh.Primary].slots(); leads {
			slots[sh.ID] = own
		}
	}
	if !slices.ContainsFunc(ctl.record().Shards, func(sh *records.Shard) bool { now, known := slots[sh.ID]; return known && now != sh.Slots }) {
		return
	}
	ctl.change(func(c *records.Cache) {
		for _, sh := range c.Shards {
			if now, known := slots[sh.ID]; known {
				sh.Slots = now
			}
		}
	})
}

// slots returns the slots of a server, and whether it is a primary.
func (m *member) slots() (own string, leads bool) {
	if m == nil || m.conn == nil {
		return "", false
	}
	text, err := m.conn.Do(machine.PollTimeout, "CLUSTER", "NODES")
	if err != nil {
		m.disconnect()
		return "", false
	}
	return ownSlots(text)
}

// isolated reports whether a server knows no other nodes. One that does not respond may have left, and counts as
// isolated.
func (m *member) isolated() bool {
	if m.conn == nil {
		return true
	}
	text, err := m.conn.Do(machine.PollTimeout, "CLUSTER", "NODES")
	if err != nil {
		m.disconnect()
		return true
	}
	return strings.Count(strings.TrimSpace(text), "\n") == 0
}

// ownSlots returns the slots of a primary from its reply to CLUSTER NODES, without the migrating ones in brackets.
func ownSlots(reply string) (slots string, leads bool) {
	for line := range strings.Lines(reply) {
		if words := strings.Fields(line); len(words) >= 8 && strings.HasPrefix(words[2], "myself,master") {
			own := slices.DeleteFunc(words[8:], func(word string) bool { return word[0] == '[' })
			return strings.Join(own, ","), true
		}
	}
	return "", false
}

// slotProgressPeriod is how often the progress is recorded.
const slotProgressPeriod = 2 * time.Second

// watchSlots periodically records the slots of each shard during a migration.
func (ctl *controller) watchSlots(c *records.Cache) {
	if c.Unbalanced && time.Since(ctl.slotsReadAt) > slotProgressPeriod {
		ctl.readSlots(c)
		ctl.slotsReadAt = time.Now()
	}
}

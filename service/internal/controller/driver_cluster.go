//go:build linux

// Groups in cluster mode: their nodes are a cluster, which decides by itself who is the primary of each shard.

package controller

import (
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/group"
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
	return []string{"--replicaof=" + sh.Node(sh.Primary).Address + " " + records.PortOf(c)} // it has yet to switch to cluster mode
}

func (clusterDriver) switchover(ctl *controller, _ *records.Cache, sh *records.Shard, to *records.Node) {
	ctl.failOverTo(sh, to.ID)
}

// successor returns nil: recordPrimary follows the cluster's elections.
func (clusterDriver) successor(*controller, *records.Cache, *records.Shard, *member) *member {
	return nil
}

// reconcileCluster takes the next steps with a group in cluster mode. done: nothing is left to be done.
func (ctl *controller) reconcileCluster(c *records.Cache) (done bool) {
	done = true
	for _, sh := range c.Shards {
		if len(c.Reboot) > 0 && !ctl.reboot(c, sh) {
			return false
		}
		if c.FailoverTest == sh.Primary && ctl.members[c.FailoverTest].process != nil {
			ctl.killForTest(c, ctl.members[c.FailoverTest])
			ctl.members[c.FailoverTest].retry = time.Now().Add(failoverTestDelay) // or it might be back before anybody has missed it
			return false
		}
		for _, n := range sh.Nodes {
			m := ctl.members[n.ID]
			if m.discovered && m.process == nil {
				ctl.start(c, sh, n)
			}
			comes := c.Formed && (m.info.Replica || time.Since(m.startedAt) > slowThreshold) // it was joining when the service was lost, or the node that was to take it in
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
			driverOf(c).switchover(ctl, c, sh, sh.Node(w.Node))
		}
		return false
	}
	ctl.expireRetiredAddresses(c)
	if done && ctl.staleMembersChecked != c && ctl.forgetStaleMembers(c) {
		ctl.staleMembersChecked = c
	}
	return done
}

// failoverTestDelay is for how long a server that was killed to test a failover stays away if nobody takes its place.
const failoverTestDelay = 20 * time.Second

// hasQuorum tells whether so many nodes vote that the cluster can decide after the loss of a host. A new one begins with a single voter.
func (ctl *controller) hasQuorum(c *records.Cache) bool {
	members := 0
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			if ctl.members[n.ID].hostLost { // they find others by themselves, if there are any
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

// recordPrimary records who the cluster has made the primary of a shard.
func (ctl *controller) recordPrimary(c *records.Cache, sh *records.Shard) (done bool) {
	done = true
	there := 0 // replicas whose hosts are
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
			if n.Leaving && m.isolated() { // it has left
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

// reshape has new nodes join the cluster, and then the slots shared anew, once the replicas of all shards could take over. done: nothing of that is left.
func (ctl *controller) reshape(c *records.Cache, safe bool) (done bool) {
	known := "" // a node that is part of it
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			if n.Joined && !n.Leaving && ctl.members[n.ID].up() {
				known = "--addr=" + c.HostPort(n.Address)
			}
		}
	}
	if known == "" {
		return false
	}
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			if !n.Joined && c.Clustered(n) && (n.ID == sh.Primary || !ctl.members[n.ID].hostLost) {
				ctl.join(c, sh, n, known)
				return false
			}
		}
	}
	if c.Unbalanced {
		if safe {
			ctl.rebalance(c, known)
		}
		return false
	}
	if sh, n := c.NextLeaving(); n != nil {
		ctl.leave(c, sh, n, known)
		return false
	}
	return true
}

// rebalance has all shards that stay get as many slots. The others have none afterwards, and their replicas until then. Slots of a shard that nobody leads cannot move: it is waited for.
func (ctl *controller) rebalance(c *records.Cache, known string) {
	if ctl.applied.record != c { // the servers may not have suspended eviction yet
		return
	}
	words, view := []string{"rebalance", known}, ctl.clusterNodes(c)
	for _, sh := range c.Shards {
		primary := sh.Node(sh.Primary)
		if m := ctl.members[primary.ID]; m.hostLost && len(sh.Staying()) == 0 && isEmptyPrimary(lineAt(view, c.HostPort(primary.Address))) {
			if sh.Slots != "" { // it gave them away just before its host was lost, and cannot say so
				ctl.change(func(c *records.Cache) { c.Shard(sh.ID).Slots = "" })
				return
			}
		} else if !m.info.Writable {
			return
		}
		if len(sh.Staying()) == 0 {
			words = append(words, "--without="+c.HostPort(primary.Address))
		}
		for _, n := range sh.Nodes { // another one began in its place, and the cluster may not have missed it yet
			if at := c.HostPort(n.Address); !n.Joined && ctl.members[n.ID].hostLost && isEmptyPrimary(lineAt(view, at)) {
				words = append(words, "--without="+at)
			}
		}
	}
	ctl.runCluster(c, func(err error) {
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
	}, words...)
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

// slots asks a server which ones it has. leads: it is the primary of a shard.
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

// isolated tells whether a server knows no other nodes; one that does not answer may have left them.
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

// ownSlots finds the slots of a primary in its reply to CLUSTER NODES. Behind them come those that are on their way, in brackets.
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

// watchSlots records where the slots are while they move.
func (ctl *controller) watchSlots(c *records.Cache) {
	if c.Unbalanced && time.Since(ctl.slotsReadAt) > slotProgressPeriod {
		ctl.readSlots(c)
		ctl.slotsReadAt = time.Now()
	}
}

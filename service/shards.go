//go:build linux

// Groups in cluster mode: their nodes are a cluster, which decides by itself who is the primary of each shard.

package service

import (
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/group"
)

// keepCluster takes the next steps with a group in cluster mode. done: nothing is left to be done.
func (k *keeper) keepCluster(c *cache) (done bool) {
	done = true
	for _, sh := range c.Shards {
		if len(c.Reboot) > 0 && !k.reboot(c, sh) {
			return false
		}
		if c.Tested == sh.Primary && k.members[c.Tested].process != nil {
			k.fail(c, k.members[c.Tested])
			k.members[c.Tested].retry = time.Now().Add(testedAway) // or it might be back before anybody has missed it
			return false
		}
		for _, n := range sh.Nodes {
			m := k.members[n.ID]
			if m.sought && m.process == nil {
				k.start(c, sh, n)
			}
			comes := c.Formed && (m.now.replica || time.Since(m.begun) > long) // it was joining when the service was lost, or the node that was to take it in
			done = (m.away || m.up() && (n.Joined || m.now.leads || comes || !c.clustered(n))) && done
		}
	}
	if k.works() {
		k.watchSlots(c)
		return false
	}
	if (c.Fresh || !c.Formed) && k.halfWay(c) {
		k.log.Warn("cluster creation was interrupted by the loss of the service or a host: starting over")
		k.beginAnew()
		return false
	}
	if !c.Formed {
		if done {
			k.form(c)
		}
		return false
	}
	known := k.hasQuorum(c)
	for _, sh := range c.Shards {
		known = k.recordPrimary(c, sh) && known
	}
	if k.record() != c || done && !k.reshape(c, known) {
		return false
	}
	done = done && known
	if w := c.Wish; done && w != nil {
		if sh := c.shard(w.Shard); sh == nil || sh.node(w.Node) == nil || sh.Primary == w.Node {
			k.change(func(c *cache) { c.Wish = nil })
		} else {
			k.failOverTo(sh, w.Node)
		}
		return false
	}
	k.forgetFormer(c)
	if done && k.ghostsChecked != c && k.forgetGhosts(c) {
		k.ghostsChecked = c
	}
	return done
}

// testedAway is for how long a server that was killed to test a failover stays away if nobody takes its place.
const testedAway = 20 * time.Second

// hasQuorum tells whether so many nodes vote that the cluster can decide after the loss of a host. A new one begins with a single voter.
func (k *keeper) hasQuorum(c *cache) bool {
	members := 0
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			if k.members[n.ID].away { // they find others by themselves, if there are any
				return true
			}
			if n.Joined {
				members++
			}
		}
	}
	for _, sh := range c.Shards {
		if m := k.members[sh.Primary]; m.up() && c.clustered(sh.node(sh.Primary)) {
			return m.now.voters == 0 || m.now.voters >= int64(group.Seats(members, members))
		}
	}
	return false
}

// recordPrimary records who the cluster has made the primary of a shard.
func (k *keeper) recordPrimary(c *cache, sh *shard) (done bool) {
	done = true
	there := 0 // replicas whose hosts are
	for _, n := range sh.Nodes {
		if !k.members[n.ID].away && c.clustered(n) {
			there++
		}
	}
	for _, n := range sh.Nodes {
		m := k.members[n.ID]
		if m.away {
			continue
		}
		if !c.clustered(n) {
			done = done && m.up() && m.now.inStep
			continue
		}
		if !m.up() || !n.Joined { // until then it is a cluster of its own
			done = false
			continue
		}
		if m.now.replica && !m.now.inStep || !m.now.replica && m.now.heirs < int64(there-1) {
			done = false
		}
		if m.now.replica && !m.now.inStep {
			continue
		}
		k.recovered(c, m)
		if first := k.members[sh.Primary]; n.ID != sh.Primary && !m.now.replica && (!first.up() || first.now.replica) {
			if n.Leaving && m.alone() { // it has left
				continue
			}
			former := sh.Primary
			first.retry = time.Time{}
			k.change(func(c *cache) { c.shard(sh.ID).Primary = n.ID })
			k.s.tellNode(c, former, "Failover from primary node %s to replica node %s completed", former, n.ID)
			k.s.tell(c, "Failover from primary node %s to replica node %s completed", former, n.ID)
			return false
		}
	}
	return done
}

// reshape has new nodes join the cluster, and then the slots shared anew, once the replicas of all shards could take over. done: nothing of that is left.
func (k *keeper) reshape(c *cache, safe bool) (done bool) {
	known := "" // a node that is part of it
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			if n.Joined && !n.Leaving && k.members[n.ID].up() {
				known = "--addr=" + c.at(n.Address)
			}
		}
	}
	if known == "" {
		return false
	}
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			if !n.Joined && c.clustered(n) && (n.ID == sh.Primary || !k.members[n.ID].away) {
				k.join(c, sh, n, known)
				return false
			}
		}
	}
	if c.Unbalanced {
		if safe {
			k.rebalance(c, known)
		}
		return false
	}
	if sh, n := c.leaver(); n != nil {
		k.leave(c, sh, n, known)
		return false
	}
	return true
}

// rebalance has all shards that stay get as many slots. The others have none afterwards, and their replicas until then. Slots of a shard that nobody leads cannot move: it is waited for.
func (k *keeper) rebalance(c *cache, known string) {
	if k.told.record != c { // the servers may not have suspended eviction yet
		return
	}
	words, view := []string{"rebalance", known}, k.view(c)
	for _, sh := range c.Shards {
		first := sh.node(sh.Primary)
		if m := k.members[first.ID]; m.away && len(sh.staying()) == 0 && leadsNothing(lineAt(view, c.at(first.Address))) {
			if sh.Slots != "" { // it gave them away just before its host was lost, and cannot say so
				k.change(func(c *cache) { c.shard(sh.ID).Slots = "" })
				return
			}
		} else if !m.now.leads {
			return
		}
		if len(sh.staying()) == 0 {
			words = append(words, "--without="+c.at(first.Address))
		}
		for _, n := range sh.Nodes { // another one began in its place, and the cluster may not have missed it yet
			if at := c.at(n.Address); !n.Joined && k.members[n.ID].away && leadsNothing(lineAt(view, at)) {
				words = append(words, "--without="+at)
			}
		}
	}
	k.runCluster(c, func(err error) {
		if err != nil {
			k.log.Error("cannot rebalance the slots: retrying", "error", err)
			if strings.Contains(err.Error(), "(maxmemory)") {
				k.readSlots(c)
				k.rollBack(k.record(), "a node group has run out of memory for the slots that it was to receive")
			}
			return
		}
		if k.readSlots(c); k.record().misplaced() == 0 {
			k.change(func(c *cache) { c.Unbalanced = false })
		}
	}, words...)
}

// readSlots records which slots each shard has.
func (k *keeper) readSlots(c *cache) {
	slots := map[string]string{}
	for _, sh := range c.Shards {
		if own, leads := k.members[sh.Primary].slots(); leads {
			slots[sh.ID] = own
		}
	}
	if !slices.ContainsFunc(k.record().Shards, func(sh *shard) bool { now, known := slots[sh.ID]; return known && now != sh.Slots }) {
		return
	}
	k.change(func(c *cache) {
		for _, sh := range c.Shards {
			if now, known := slots[sh.ID]; known {
				sh.Slots = now
			}
		}
	})
}

// slots asks a server which ones it has. leads: it is the primary of a shard.
func (m *member) slots() (own string, leads bool) {
	if m == nil || m.link == nil {
		return "", false
	}
	text, err := m.link.do(lookPatience, "CLUSTER", "NODES")
	if err != nil {
		m.drop()
		return "", false
	}
	return ownSlots(text)
}

// alone tells whether a server knows no other nodes; one that does not answer may have left them.
func (m *member) alone() bool {
	if m.link == nil {
		return true
	}
	text, err := m.link.do(lookPatience, "CLUSTER", "NODES")
	if err != nil {
		m.drop()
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

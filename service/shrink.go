//go:build linux

// Fewer nodes. In cluster mode they leave the cluster first, after their slots have moved to others.

package service

import (
	"slices"
	"strings"
	"time"
)

// staying are the nodes that a shard keeps.
func (sh *shard) staying() (list []*node) {
	for _, n := range sh.Nodes {
		if !n.Leaving {
			list = append(list, n)
		}
	}
	return list
}

// dismiss has a node end.
func (c *cache) dismiss(sh *shard, n *node) {
	if c.Cluster {
		n.Leaving = true
		return
	}
	c.drop(n.ID)
}

// drop forgets a node, and a shard that has none any more.
func (c *cache) drop(id string) {
	for _, sh := range c.Shards {
		sh.Nodes = slices.DeleteFunc(sh.Nodes, func(n *node) bool { return n.ID == id })
	}
	c.Shards = slices.DeleteFunc(c.Shards, func(sh *shard) bool { return len(sh.Nodes) == 0 })
}

// leaver is the node that is to leave next, nil if none is: replicas come before their primary.
func (c *cache) leaver() (of *shard, next *node) {
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			if n.Leaving && (next == nil || next.ID == of.Primary) {
				of, next = sh, n
			}
		}
	}
	return of, next
}

// leave takes a node out of the cluster. known is an option that names another one. A primary hands its role over first if its shard stays.
func (k *keeper) leave(c *cache, sh *shard, n *node, known string) {
	if heirs := sh.staying(); n.ID == sh.Primary && len(heirs) > 0 {
		if at := slices.IndexFunc(heirs, func(n *node) bool { return k.members[n.ID].now.inStep }); at >= 0 {
			k.failOverTo(sh, heirs[at].ID)
		}
		return
	}
	left := func(c *cache) {
		c.Former = append(c.Former, former{n.Address, time.Now().Add(farewell).UTC()})
		c.drop(n.ID)
	}
	if !k.belongs(c, n) {
		k.change(left)
		return
	}
	if k.members[n.ID].away {
		k.leaveBehind(c, n)
		return
	}
	if !k.canSpare(c, n) {
		return
	}
	k.runCluster(c, func(err error) {
		if err != nil {
			k.log.Error("cannot remove a node from the cluster: retrying", "node", n.ID, "error", err)
			return
		}
		k.change(left)
	}, "remove", known, c.at(n.Address))
}

// canSpare tells whether the nodes that are up can decide without one of them. While a host is away, the cluster may still count on the vote of the node that has left before: with a second one gone
// too soon it could decide nothing until that host is back.
func (k *keeper) canSpare(c *cache, n *node) bool {
	rest, voters := 0, int64(0)
	for _, sh := range c.Shards {
		for _, o := range sh.Nodes {
			if m := k.members[o.ID]; o.Joined && m.up() {
				voters = max(voters, m.now.voters)
				if o != n {
					rest++
				}
			}
		}
	}
	return int64(2*rest) > voters
}

// leaveBehind has the cluster forget a node that cannot be asked to leave, since its host is silent. One that has slots still is waited for. What follows sees that it is gone.
func (k *keeper) leaveBehind(c *cache, n *node) {
	line := lineAt(k.view(c), c.at(n.Address))
	if !strings.Contains(line, "slave") && !leadsNothing(line) {
		return
	}
	k.forgetMember(c, line)
}

// forgetMember has the cluster forget the member of a line of CLUSTER NODES.
func (k *keeper) forgetMember(c *cache, line string) {
	id, _, _ := strings.Cut(line, " ")
	for _, sh := range c.Shards {
		for _, other := range sh.staying() {
			if m := k.members[other.ID]; other.Joined && m.up() && m.command("CLUSTER", "FORGET", id) == nil {
				return
			}
		}
	}
}

// forgetGhosts removes the members that nodes were before they were rebuilt on another host: the cluster keeps them as
// failed ones without an address. true: there are none.
func (k *keeper) forgetGhosts(c *cache) (none bool) {
	view := k.view(c)
	none = view != ""
	for line := range strings.Lines(view) {
		if strings.Contains(line, "noaddr") && (strings.Contains(line, "slave") || leadsNothing(line)) {
			k.forgetMember(c, line)
			none = false
		}
	}
	return none
}

// belongs tells whether the cluster has a node. A service that was killed may have taken it out, and have had no time to record that.
func (k *keeper) belongs(c *cache, n *node) bool {
	text := k.view(c)
	return text == "" || lineAt(text, c.at(n.Address)) != ""
}

// empty tells for certain that a shard which is to stay has had no slots yet, and no keys: the others still have its lost primary as such, and none of its nodes has taken over. One that was only
// joining may be between two clusters, and need not say so.
func (k *keeper) empty(c *cache, sh *shard) bool {
	if len(sh.staying()) == 0 || sh.Slots != "" || !leadsNothing(lineAt(k.view(c), c.at(sh.node(sh.Primary).Address))) {
		return false
	}
	for _, n := range sh.Nodes {
		m := k.members[n.ID]
		if m.away {
			continue
		}
		keys, err := m.keys()
		if err != nil && n.Joined || err == nil && keys != "0" {
			return false
		}
	}
	return true
}

// keys is how many a server has.
func (m *member) keys() (string, error) {
	if !m.up() || m.link == nil {
		return "", errNoAnswer
	}
	return m.link.do(lookPatience, "DBSIZE")
}

// leadsNothing tells that a line of CLUSTER NODES is about a primary without slots, which would be behind its eighth word.
func leadsNothing(line string) bool {
	words := strings.Fields(line)
	return len(words) == 8 && strings.Contains(words[2], "master")
}

// view is what a node that stays says of the cluster; "": none knows. One that the others cannot reach may have missed that slots have moved, or that a node has joined.
func (k *keeper) view(c *cache) string {
	for _, sh := range c.Shards {
		for _, n := range sh.staying() {
			m := k.members[n.ID]
			if !n.Joined || !m.up() || !m.now.inTouch || m.link == nil {
				continue
			}
			text, err := m.link.do(lookPatience, "CLUSTER", "NODES")
			if err == nil {
				return text
			}
			m.drop()
		}
	}
	return ""
}

// lineAt is the line about the node at an address, "" if there is none.
func lineAt(nodes, address string) string {
	for line := range strings.Lines(nodes) {
		if strings.Contains(line, " "+address+"@") {
			return line
		}
	}
	return ""
}

// failOverTo takes the next step for a replica to become the primary of its shard without losing a write.
func (k *keeper) failOverTo(sh *shard, to string) {
	if m := k.members[to]; m.now.inStep {
		if err := m.command("CLUSTER", "FAILOVER"); err != nil {
			m.log.Warn("cannot fail over to the node: retrying", "from", sh.Primary, "error", err)
		}
	}
}

// former is the address of a node that has left. Clients that have not heard of it find another node there, which tells them where their keys are.
type former struct {
	Address string
	Until   time.Time
}

// farewell is long enough for clients to have used the address once more, or asked anew for all.
const farewell = 10 * time.Minute

// successor is the node that clients find at former addresses.
func (c *cache) successor() *node { return c.Shards[0].node(c.Shards[0].Primary) }

// forgetFormer gives up addresses after a while.
func (k *keeper) forgetFormer(c *cache) {
	var over []string
	for _, f := range c.Former {
		if time.Now().After(f.Until) {
			over = append(over, c.at(f.Address))
		}
	}
	if len(over) == 0 || k.change(func(c *cache) {
		c.Former = slices.DeleteFunc(c.Former, func(f former) bool { return slices.Contains(over, c.at(f.Address)) })
	}) == nil {
		return
	}
	for _, m := range k.members {
		m.on.free(over)
	}
}

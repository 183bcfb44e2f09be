//go:build linux

// Fewer nodes. In cluster mode they leave the cluster first, after their slots have moved to others.

package controller

import (
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

// leave takes a node out of the cluster. known is an option that names another one. A primary hands its role over first if its shard stays.
func (ctl *controller) leave(c *records.Cache, sh *records.Shard, n *records.Node, known string) {
	if candidates := sh.Staying(); n.ID == sh.Primary && len(candidates) > 0 {
		if at := slices.IndexFunc(candidates, func(n *records.Node) bool { return ctl.members[n.ID].info.InSync }); at >= 0 {
			ctl.failOverTo(sh, candidates[at].ID)
		}
		return
	}
	left := func(c *records.Cache) {
		c.RetiredAddresses = append(c.RetiredAddresses, records.RetiredAddress{Address: n.Address, Until: time.Now().Add(retiredAddressTTL).UTC()})
		c.RemoveNode(n.ID)
	}
	if !ctl.belongs(c, n) {
		ctl.change(left)
		return
	}
	if ctl.members[n.ID].hostLost {
		ctl.forgetLostNode(c, n)
		return
	}
	if !ctl.canSpare(c, n) {
		return
	}
	ctl.runCluster(c, func(err error) {
		if err != nil {
			ctl.failed("cannot remove a node from the cluster", n.ID, err)
			return
		}
		ctl.change(left)
	}, "remove", known, c.HostPort(n.Address))
}

// canSpare tells whether the nodes that are up can decide without one of them. While a host is away, the cluster may still count on the vote of the node that has left before: with a second one gone
// too soon it could decide nothing until that host is back.
func (ctl *controller) canSpare(c *records.Cache, n *records.Node) bool {
	rest, voters := 0, int64(0)
	for _, sh := range c.Shards {
		for _, o := range sh.Nodes {
			if m := ctl.members[o.ID]; o.Joined && m.up() {
				voters = max(voters, m.info.Voters)
				if o != n {
					rest++
				}
			}
		}
	}
	return int64(2*rest) > voters
}

// forgetLostNode has the cluster forget a node that cannot be asked to leave, since its host is silent. One that has slots still is waited for. What follows sees that it is gone.
func (ctl *controller) forgetLostNode(c *records.Cache, n *records.Node) {
	line := lineAt(ctl.clusterNodes(c), c.HostPort(n.Address))
	if !strings.Contains(line, "slave") && !isEmptyPrimary(line) {
		return
	}
	ctl.forgetMember(c, line)
}

// forgetMember has the cluster forget the member of a line of CLUSTER NODES.
func (ctl *controller) forgetMember(c *records.Cache, line string) {
	id, _, _ := strings.Cut(line, " ")
	for _, sh := range c.Shards {
		for _, other := range sh.Staying() {
			if m := ctl.members[other.ID]; other.Joined && m.up() && m.command("CLUSTER", "FORGET", id) == nil {
				return
			}
		}
	}
}

// forgetStaleMembers removes the members that nodes were before they were rebuilt on another host: the cluster keeps them as
// failed ones without an address. true: there are none.
func (ctl *controller) forgetStaleMembers(c *records.Cache) (none bool) {
	view := ctl.clusterNodes(c)
	none = view != ""
	for line := range strings.Lines(view) {
		if strings.Contains(line, "noaddr") && (strings.Contains(line, "slave") || isEmptyPrimary(line)) {
			ctl.forgetMember(c, line)
			none = false
		}
	}
	return none
}

// belongs tells whether the cluster has a node. A service that was killed may have taken it out, and have had no time to record that.
func (ctl *controller) belongs(c *records.Cache, n *records.Node) bool {
	text := ctl.clusterNodes(c)
	return text == "" || lineAt(text, c.HostPort(n.Address)) != ""
}

// empty tells for certain that a shard which is to stay has had no slots yet, and no keys: the others still have its lost primary as such, and none of its nodes has taken over. One that was only
// joining may be between two clusters, and need not say so.
func (ctl *controller) empty(c *records.Cache, sh *records.Shard) bool {
	if len(sh.Staying()) == 0 || sh.Slots != "" || !isEmptyPrimary(lineAt(ctl.clusterNodes(c), c.HostPort(sh.Node(sh.Primary).Address))) {
		return false
	}
	for _, n := range sh.Nodes {
		m := ctl.members[n.ID]
		if m.hostLost {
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
	if !m.up() || m.conn == nil {
		return "", machine.ErrUnreachable
	}
	return m.conn.Do(machine.PollTimeout, "DBSIZE")
}

// isEmptyPrimary tells that a line of CLUSTER NODES is about a primary without slots, which would be behind its eighth word.
func isEmptyPrimary(line string) bool {
	words := strings.Fields(line)
	return len(words) == 8 && strings.Contains(words[2], "master")
}

// clusterNodes is what a node that stays says of the cluster; "": none knows. One that the others cannot reach may have missed that slots have moved, or that a node has joined.
func (ctl *controller) clusterNodes(c *records.Cache) string {
	for _, sh := range c.Shards {
		for _, n := range sh.Staying() {
			m := ctl.members[n.ID]
			if !n.Joined || !m.up() || !m.info.HasQuorum || m.conn == nil {
				continue
			}
			text, err := m.conn.Do(machine.PollTimeout, "CLUSTER", "NODES")
			if err == nil {
				return text
			}
			m.disconnect()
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
func (ctl *controller) failOverTo(sh *records.Shard, to string) {
	if m := ctl.members[to]; m.info.InSync {
		if err := m.command("CLUSTER", "FAILOVER"); err != nil {
			ctl.failed("cannot fail over to the node", m.id, err)
		}
	}
}

// retiredAddressTTL is long enough for clients to have used the address once more, or asked anew for all.
const retiredAddressTTL = 10 * time.Minute

// expireRetiredAddresses gives up addresses after a while.
func (ctl *controller) expireRetiredAddresses(c *records.Cache) {
	var over []string
	for _, f := range c.RetiredAddresses {
		if time.Now().After(f.Until) {
			over = append(over, c.HostPort(f.Address))
		}
	}
	if len(over) == 0 || ctl.change(func(c *records.Cache) {
		c.RetiredAddresses = slices.DeleteFunc(c.RetiredAddresses, func(f records.RetiredAddress) bool { return slices.Contains(over, c.HostPort(f.Address)) })
	}) == nil {
		return
	}
	for _, m := range ctl.members {
		m.machine.CloseEndpoints(over)
	}
}

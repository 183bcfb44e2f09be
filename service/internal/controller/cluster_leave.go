//go:build linux

// Removing nodes from a cluster, after their slots have been migrated.

package controller

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/internal/admin"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// leave removes a node from the cluster. seed is the address of another node. A primary whose shard remains fails
// over first.
func (ctl *controller) leave(c *records.Cache, sh *records.Shard, n *records.Node, seed string) {
	if n.ID == sh.Primary && len(sh.Staying()) > 0 {
		if to := ctl.handoverTarget(sh); to != nil {
			ctl.failOverTo(sh, to.ID)
		}
		return
	}
	ctl.members[n.ID].keepData = mayHaveUniqueData(c, sh)
	if !ctl.belongs(c, n) {
		ctl.recordDeparture(c, sh, n)
		return
	}
	if ctl.members[n.ID].hostLost {
		ctl.forgetLostNode(c, n)
		return
	}
	// In a secondary region, slots leave a shard only by following the primary region, and a node must not keep its
	// upstream as a cluster of its own.
	if c.Membership.Secondary() && (len(sh.Staying()) == 0 && sh.Slots != "" || !ctl.members[n.ID].hasRole(c, n)) {
		return
	}
	if !ctl.canSpare(c, n) {
		return
	}
	o := admin.RemoveOptions{Seed: seed, Address: c.HostPort(n.Address)}
	remove := func(ctx context.Context, a clusterAdmin) error {
		_, err := a.Remove(ctx, o)
		return err
	}
	ctl.runCluster(c, "remove", []string{seed, o.Address}, remove, func(err error) {
		if err != nil {
			ctl.failed("cannot remove a node from the cluster", n.ID, err)
			return
		}
		ctl.recordDeparture(c, sh, n)
	})
}

// recordDeparture removes a node that has left the cluster from the record.
func (ctl *controller) recordDeparture(c *records.Cache, sh *records.Shard, n *records.Node) {
	ctl.update(func(s *state.State, _ *records.Cache) error {
		_, err := s.ChangeCacheAt(ctl.key, func(c *records.Cache) error {
			c.RetiredAddresses = append(c.RetiredAddresses, records.RetiredAddress{Address: n.Address, Until: time.Now().Add(retiredAddressTTL).UTC()})
			c.RemoveNode(n.ID)
			return nil
		})
		if err == nil && mayHaveUniqueData(c, sh) {
			s.Event(c, "Node group %s is being removed, and may have writes that region %s lacks. The files of %s are moved to lost/ in the service's directory%s",
				sh.ID, c.Membership.Upstream, n.ID, onHost(s, n.Host))
		}
		return err
	})
}

// canSpare reports whether the nodes that are up form a quorum without n. While a host is lost, the node that left last
// may still be a voter, and removing another one would block the cluster until the host returns.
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

// forgetLostNode removes a node on a lost host with CLUSTER FORGET, unless it still has slots. A later reconcile sees
// that it has left.
func (ctl *controller) forgetLostNode(c *records.Cache, n *records.Node) {
	line := lineAt(ctl.clusterNodes(c), c.HostPort(n.Address))
	if !strings.Contains(line, "slave") && !isEmptyPrimary(line) {
		return
	}
	ctl.forgetMember(c, line)
}

// forgetMember sends CLUSTER FORGET for a line of CLUSTER NODES.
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

// forgetStaleMembers removes the former identities of nodes that were rebuilt on another host, which the cluster lists
// as failed and without an address. It returns true if there are none.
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

// belongs reports whether a node may be a cluster member. A service may have crashed after removing it and before
// recording that.
func (ctl *controller) belongs(c *records.Cache, n *records.Node) bool {
	text := ctl.clusterNodes(c)
	return text == "" || lineAt(text, c.HostPort(n.Address)) != ""
}

// empty reports whether a remaining shard certainly has neither slots nor keys: the cluster still lists its lost
// primary without slots, and no replica has been promoted. A node that is still joining need not respond.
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

// keys returns the reply to DBSIZE.
func (m *member) keys() (string, error) {
	if !m.up() || m.conn == nil {
		return "", machine.ErrUnreachable
	}
	return m.conn.Do(machine.PollTimeout, "DBSIZE")
}

// isEmptyPrimary reports whether a line of CLUSTER NODES describes a primary without slots, which would follow the
// eighth field.
func isEmptyPrimary(line string) bool {
	words := strings.Fields(line)
	return len(words) == 8 && strings.Contains(words[2], "master")
}

// clusterNodes returns CLUSTER NODES from a remaining node that has a quorum, or "". A partitioned node may have missed
// slot migrations and joins.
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

// lineAt returns the line of CLUSTER NODES for an address, or "".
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

// retiredAddressTTL is long enough for clients to be redirected or to refresh their slot maps.
const retiredAddressTTL = 10 * time.Minute

// expireRetiredAddresses releases the retired addresses whose TTL has passed.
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

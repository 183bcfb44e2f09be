//go:build linux

// Forming a cluster, and adding nodes to it.

package controller

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/internal/admin"
	"github.com/cachesrv/cachesrv/service/internal/actions"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

// formCluster creates the cluster. Slots are assigned first, so that the initial data is on the right nodes. Replicas
// that not every shard has join later. After a failure all nodes are reset, which is safe because no client knows them
// yet.
func (ctl *controller) formCluster(c *records.Cache) {
	each, there := actions.MaxReplicas+1, make([][]*records.Node, len(c.Shards))
	for i, sh := range c.Shards {
		there[i] = ctl.reachableNodes(sh)
		each = min(each, len(there[i]))
		words := []string{"CLUSTER", "ADDSLOTSRANGE"}
		for first, last := range records.SlotRanges(sh.Slots) {
			words = append(words, strconv.Itoa(first), strconv.Itoa(last))
		}
		// Already assigned.
		if err := ctl.members[sh.Primary].command(words...); err != nil && !strings.Contains(err.Error(), "already busy") {
			ctl.log.Debug("cannot assign slots to a server: retrying", "node", sh.Primary, "error", err)
			return
		}
	}
	o := admin.CreateOptions{Replicas: each - 1}
	for i := range each { // first all primaries, then a replica of each, and so on
		for _, nodes := range there {
			o.Addresses = append(o.Addresses, c.HostPort(nodes[i].Address))
		}
	}
	create := func(ctx context.Context, a clusterAdmin) error { return a.Create(ctx, o) }
	ctl.runCluster(c, "create", o.Addresses, create, func(err error) {
		if err == nil {
			ctl.change(func(c *records.Cache) {
				c.Formed = true
				for i, sh := range c.Shards {
					for _, n := range there[i][:each] {
						sh.Node(n.ID).Joined = true
					}
				}
			})
			return
		}
		ctl.failed("the servers failed to form a cluster: starting over", "", err)
		ctl.resetCluster()
	})
}

// formationStalled reports whether all nodes have been up for a while without forming a working cluster: a node was
// lost during formation, or before a replica was in sync.
func (ctl *controller) formationStalled(c *records.Cache) bool {
	whole := true
	for _, sh := range c.Shards {
		led := slices.ContainsFunc(sh.Nodes, func(n *records.Node) bool { return ctl.members[n.ID].info.Writable })
		whole = whole && led
		for _, n := range sh.Nodes {
			m := ctl.members[n.ID]
			if !m.hostLost && !m.up() {
				ctl.splitSince = time.Time{}
				return false
			}
			whole = whole && (m.hostLost || m.info.Writable || n.Joined && led)
		}
	}
	switch {
	case whole:
		ctl.splitSince = time.Time{}
	case ctl.splitSince.IsZero():
		ctl.splitSince = time.Now()
	}
	return !whole && time.Since(ctl.splitSince) > 2*slowThreshold
}

// resetCluster removes all servers of a cache that has never been available. The record is reset first, so that a
// controller that takes over midway forms a new cluster.
func (ctl *controller) resetCluster() {
	if ctl.change(func(c *records.Cache) {
		c.Formed = false
		for _, sh := range c.Shards {
			sh.ResetMembership()
		}
	}) == nil {
		return
	}
	for _, m := range ctl.members {
		ctl.remove(m)
	}
}

// reachableNodes returns the primary of a shard, and the replicas whose hosts are not lost.
func (ctl *controller) reachableNodes(sh *records.Shard) []*records.Node {
	list := []*records.Node{sh.Node(sh.Primary)}
	for _, n := range sh.Nodes {
		if n.ID != sh.Primary && !ctl.members[n.ID].hostLost {
			list = append(list, n)
		}
	}
	return list
}

func (ctl *controller) join(c *records.Cache, sh *records.Shard, n *records.Node, seed string) {
	o := admin.AddOptions{Seed: seed, Address: c.HostPort(n.Address)}
	if n.ID != sh.Primary {
		o.ReplicaOf = c.HostPort(sh.Node(sh.Primary).Address)
	}
	add := func(ctx context.Context, a clusterAdmin) error { return a.Add(ctx, o) }
	ctl.runCluster(c, "add", []string{seed, o.Address, o.ReplicaOf}, add, func(err error) {
		if err != nil && ctl.s.Ctx.Err() != nil {
			return // the next service resumes it
		}
		if err != nil {
			ctl.failed("cannot add a node to the cluster", n.ID, err)
			view := ctl.clusterNodes(c)
			if line := lineAt(view, c.HostPort(n.Address)); !strings.Contains(line, "master") || isEmptyPrimary(line) {
				if view != "" {
					ctl.resetNode(sh, n)
				}
				return
			} // otherwise it was promoted before its join was recorded, and may have the only copy
		}
		ctl.changeNode(n.ID, func(n *records.Node) { n.Joined = true })
	})
}

// resetNode undoes a partial join. A replica that still has data from before its host was lost is removed, if it
// reports that it serves no slots.
func (ctl *controller) resetNode(sh *records.Shard, n *records.Node) {
	m := ctl.members[n.ID]
	err := m.command("CLUSTER", "RESET")
	if err == nil && !ctl.memberState.ReadOnly() || n.ID == sh.Primary { // a reset keeps the keys of a read-only member
		return
	}
	if own, _ := m.slots(); own == "" && m.conn != nil {
		ctl.remove(m)
	}
}

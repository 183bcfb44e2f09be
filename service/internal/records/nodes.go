//go:build linux

// Adding and removing nodes, and ranking replicas for a failover.

package records

import (
	"slices"
	"time"
)

// NodeNames returns the API names of the desired nodes.
func (c *Cache) NodeNames() (list []string) {
	for _, sh := range c.Shards {
		for _, n := range sh.Staying() {
			switch {
			case c.Kind().Partitioned && n.ID == sh.Primary:
				list = append(list, sh.ID)
			case !c.Kind().Partitioned && !n.Temporary:
				list = append(list, n.ID)
			}
		}
	}
	return list
}

// The values of Node.Staleness.
const (
	CopyRecent = "recent" // it was disconnected recently
	CopyStale  = "stale"  // it was disconnected long ago, or was shut down while the primary accepted writes
)

// Rank orders the replicas of a shard for a failover.
type Rank int

const (
	RankEmpty Rank = iota
	RankStale
	RankRecent
	RankInSync
	RankRequested // the operator has chosen it while the primary's host is lost
)

func (n *Node) Rank() Rank {
	switch {
	case n.Synced:
		return RankInSync
	case n.Staleness == CopyRecent:
		return RankRecent
	case n.Staleness == CopyStale:
		return RankStale
	}
	return RankEmpty
}

// ResetMembership marks all nodes of a shard as not joined.
func (sh *Shard) ResetMembership() {
	for _, n := range sh.Nodes {
		n.Joined = false
	}
}

// AddedNodes returns the nodes of the new record that the old one lacks.
func AddedNodes(was, is *Cache) (ids []string) {
	for _, sh := range is.Shards {
		for _, n := range sh.Nodes {
			if _, old := was.Find(n.ID); old == nil {
				ids = append(ids, n.ID)
			}
		}
	}
	return ids
}

// Staying returns the nodes that are not leaving.
func (sh *Shard) Staying() (list []*Node) {
	for _, n := range sh.Nodes {
		if !n.Leaving {
			list = append(list, n)
		}
	}
	return list
}

// RetireNode removes a node, or marks it as leaving in cluster mode.
func (c *Cache) RetireNode(sh *Shard, n *Node) {
	if c.Kind().Consensus {
		n.Leaving = true
		return
	}
	c.RemoveNode(n.ID)
}

// RemoveNode removes a node from the record, and its shard if that becomes empty.
func (c *Cache) RemoveNode(id string) {
	for _, sh := range c.Shards {
		sh.Nodes = slices.DeleteFunc(sh.Nodes, func(n *Node) bool { return n.ID == id })
	}
	c.Shards = slices.DeleteFunc(c.Shards, func(sh *Shard) bool { return len(sh.Nodes) == 0 })
}

// NextLeaving returns the next node to leave the cluster, or nil. Replicas leave before their primary.
func (c *Cache) NextLeaving() (of *Shard, next *Node) {
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			if n.Leaving && (next == nil || next.ID == of.Primary) {
				of, next = sh, n
			}
		}
	}
	return of, next
}

// RetiredAddress is the address of a removed node. Another node serves it for a while, and redirects clients with stale
// slot maps.
type RetiredAddress struct {
	Address string
	Until   time.Time
}

// FallbackNode returns the node that serves retired addresses.
func (c *Cache) FallbackNode() *Node { return c.Shards[0].Node(c.Shards[0].Primary) }

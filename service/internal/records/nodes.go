//go:build linux

// The nodes of a cache as they come and go, and how current their data is.

package records

import (
	"slices"
	"time"
)

// NodeNames are the nodes that the cache is to have, as callers call them.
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

// Values of node.Copy: the data of a replica that was in sync and no longer is.
const (
	CopyRecent = "recent" // it lost contact less than staleAfter ago
	CopyStale  = "stale"  // it lost contact earlier, or was stopped on purpose while the primary may have taken writes
)

// Rank orders the replicas of a shard for a failover.
type Rank int

const (
	RankEmpty Rank = iota
	RankStale
	RankRecent
	RankInSync
	RankRequested // the operator named it while the primary's host is away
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

// ResetMembership has all nodes of a shard join the cluster anew.
func (sh *Shard) ResetMembership() {
	for _, n := range sh.Nodes {
		n.Joined = false
	}
}

// AddedNodes are the nodes that is has and was has not.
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

// Staying are the nodes that a shard keeps.
func (sh *Shard) Staying() (list []*Node) {
	for _, n := range sh.Nodes {
		if !n.Leaving {
			list = append(list, n)
		}
	}
	return list
}

// RetireNode has a node end.
func (c *Cache) RetireNode(sh *Shard, n *Node) {
	if c.Cluster {
		n.Leaving = true
		return
	}
	c.RemoveNode(n.ID)
}

// RemoveNode forgets a node, and a shard that has none any more.
func (c *Cache) RemoveNode(id string) {
	for _, sh := range c.Shards {
		sh.Nodes = slices.DeleteFunc(sh.Nodes, func(n *Node) bool { return n.ID == id })
	}
	c.Shards = slices.DeleteFunc(c.Shards, func(sh *Shard) bool { return len(sh.Nodes) == 0 })
}

// NextLeaving is the node that is to leave next, nil if none is: replicas come before their primary.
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

// RetiredAddress is the address of a node that has left. Clients that have not heard of it find another node there, which tells them where their keys are.
type RetiredAddress struct {
	Address string
	Until   time.Time
}

// FallbackNode is the node that clients find at former addresses.
func (c *Cache) FallbackNode() *Node { return c.Shards[0].Node(c.Shards[0].Primary) }

// The status of a cluster.

package admin

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/internal/client"
)

// Status is a cluster as one node sees it.
type Status struct {
	Shards   []Shard
	Problems []Problem
}

// Shard is a primary, which may have no slots, and its replicas.
type Shard struct {
	Primary  NodeStatus
	Replicas []NodeStatus
}

// NodeStatus is a node and its key count, which is unknown if the node is down or Err is set.
type NodeStatus struct {
	*client.Node
	Keys int64
	Err  error
}

// Problem is something that needs attention.
type Problem struct {
	Kind    ProblemKind
	Node    string // the address that it concerns, if any
	Message string // for users; it names the remedy
}

// ProblemKind classifies a Problem.
type ProblemKind string

const (
	NoReplica       ProblemKind = "NoReplica"
	NodeDown        ProblemKind = "NodeDown"
	NodeUnreachable ProblemKind = "NodeUnreachable" // from here, though the cluster has not marked it as down
	SlotsNotServed  ProblemKind = "SlotsNotServed"
	NoQuorum        ProblemKind = "NoQuorum"
)

// Status inspects the cluster of the seed. It reports a slow node instead of waiting for it: the default timeout is short.
func (a *Admin) Status(ctx context.Context, seed string) (Status, error) {
	quick := *a
	quick.Client.Timeout = cmp.Or(a.Client.Timeout, probeTimeout)
	s, err := quick.open(ctx, seed)
	if err != nil {
		return Status{}, err
	}
	defer s.link.Close()
	nodes := s.count()
	var st Status
	served := st.addShards(nodes)
	for _, n := range nodes {
		switch {
		case n.Down:
			st.problem(NodeDown, n.Address, "%s does not answer. If it will not come back: cachesrv cluster remove %s", n.Address, n.Address)
		case n.Err != nil:
			st.problem(NodeUnreachable, n.Address, "%v", n.Err)
		}
	}
	switch info, err := s.link.Text("CLUSTER", "INFO"); {
	case err != nil:
		return st, err
	case strings.Contains(info, "cluster_raft_leader:\r"): // this node may not know the previous owners of slots
		st.problem(NoQuorum, "", "no quorum, so nothing can be decided: a majority of the Raft voters is unreachable. If they are permanently lost, send CLUSTER FAILOVER TAKEOVER to a surviving node")
	case served < core.SlotCount:
		st.problem(SlotsNotServed, "", "%d of %d slots are unassigned: run cachesrv cluster rebalance to assign them", core.SlotCount-served, core.SlotCount)
	}
	return st, nil
}

// count fetches the key count of every node.
func (s *view) count() (nodes []*NodeStatus) {
	for _, n := range s.nodes {
		nodes = append(nodes, &NodeStatus{Node: n})
	}
	_ = forAll(nodes, func(n *NodeStatus) error {
		if !n.Down {
			has, err := s.Client.Keyspace(s.ctx, n.Address)
			n.Keys, n.Err = has.Total(), err
		}
		return nil
	})
	return nodes
}

// addShards groups the nodes, and returns the number of slots that have an owner.
func (st *Status) addShards(nodes []*NodeStatus) (served int) {
	for _, p := range nodes {
		if !p.Primary {
			continue
		}
		served += len(p.Slots)
		shard, replicated := Shard{Primary: *p}, false
		for _, r := range nodes {
			if r.PrimaryID == p.ID {
				shard.Replicas, replicated = append(shard.Replicas, *r), replicated || !r.Down
			}
		}
		if len(p.Slots) > 0 && !replicated {
			st.problem(NoReplica, p.Address, "%s has no replica: if it fails, its slots are not served", p.Address)
		}
		st.Shards = append(st.Shards, shard)
	}
	return served
}

func (st *Status) problem(kind ProblemKind, node, format string, args ...any) {
	st.Problems = append(st.Problems, Problem{kind, node, fmt.Sprintf(format, args...)})
}

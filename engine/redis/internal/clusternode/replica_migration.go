// Nodes that change their primary by themselves: replicas that go to a primary which has none, and all nodes of a shard that has lost its last slot.

package clusternode

import (
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/cluster"
	"github.com/cachesrv/cachesrv/engine/group"
)

const (
	// orphanDelay is for how long a primary has no replica before another's comes: its own may only have started again.
	orphanDelay = 5 * time.Second

	// emptyShardPoll is how often a node without slots looks whether its last keys are gone.
	emptyShardPoll = 100 * time.Millisecond
)

// replicaMigration is this node's move to another primary. The node's mu guards it.
type replicaMigration struct {
	to        string // that primary, "" while this node stays
	successor string // the shard that took the last slot of this node's; "": it serves some, or never did
	timer     *time.Timer
}

// emptied takes note of who has the last slot that this node's shard has lost, even if it had that slot only between the two states. n.mu is held.
func (n *Node) emptied(before, now *Routes) {
	switch {
	case now.Shard == nil || !now.Shard.Empty() || before.Shard == nil || before.Shard.ID != now.Shard.ID:
		n.replicaMigration.successor = ""
	case before.Shard.Emptied == now.Shard.Emptied, !n.knowsProcessLocked(before.state): // a node that starts again learns what has been once more
	case n.settings.Bool("cluster-allow-replica-migration"):
		n.replicaMigration.successor = now.Shard.Heir
	}
}

// successor is the primary that this node follows since its shard has no slots any more, "" if it stays: it may have keys that are nowhere else, or get some. n.mu is held.
func (n *Node) successor() string {
	r := n.Routes.Load()
	to := r.state.Shard(n.replicaMigration.successor)
	if to == nil || to.Group.Primary == "" || len(r.Marks) > 0 || r.Shard.Strays != (core.Slots{}) || r.state.Receives(r.Shard) {
		return ""
	}
	return to.Group.Primary
}

// planMigration looks whether this node should move, as the settings and the cluster's state are now. n.mu is held.
func (n *Node) planMigration() {
	s, to, patience := n.settings, "", orphanDelay
	if s.Bool("cluster-allow-replica-migration") {
		if to = n.successor(); to != "" {
			patience = emptyShardPoll
		} else {
			to = n.state().Volunteer(n.ID, int(s.Int("cluster-migration-barrier")))
		}
	}
	a := &n.replicaMigration
	if a.to == to {
		return
	}
	if a.timer != nil {
		a.timer.Stop()
	}
	if a.to = to; to != "" {
		a.timer = time.AfterFunc(patience, func() { n.data.Start("moving to another primary", func() { n.moveTo(to) }) })
	}
}

// replanMigration is adopt for when a setting has changed.
func (n *Node) replanMigration(string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.planMigration()
}

// moveTo has this node follow a primary, if there is still the same reason.
func (n *Node) moveTo(to string) {
	n.mu.Lock()
	still, orphan, id := n.replicaMigration.to == to, n.successor() != to, n.ID
	n.mu.Unlock()
	if !still {
		return
	}
	if orphan || !n.Routes.Load().IsPrimary || !n.repl.HasKeys() { // a replica's keys are its primary's, which stays if it has any
		why := "this one's shard has lost its last slot"
		if orphan {
			why = "that one has no replica"
		}
		n.log.Info("This node becomes a replica of another primary", "primary", to, "reason", why)
		err := n.propose(&cluster.Change{Change: group.Change{Action: cluster.Replicate, ID: id}, Peer: to, Needed: orphan}, true)
		if err != nil && !n.data.Closing() {
			n.log.Warn("This node cannot become a replica of another primary", "primary", to, "error", err)
		}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.replicaMigration.to = "" // if the reason is still there, it is tried again
	n.planMigration()
}

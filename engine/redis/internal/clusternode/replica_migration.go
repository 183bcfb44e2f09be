// Automatic changes of primary: replicas migrate to an orphaned primary, and the nodes of a shard that has lost its
// last slot follow the new owner.

package clusternode

import (
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/cluster"
	"github.com/cachesrv/cachesrv/engine/group"
)

const (
	// orphanDelay is how long a primary must be without replicas before one migrates to it: its own may just be
	// restarting.
	orphanDelay = 5 * time.Second

	// emptyShardPoll is how often a node without slots checks whether its last keys have been removed.
	emptyShardPoll = 100 * time.Millisecond
)

// replicaMigration is this node's planned switch to another primary. Node.mu guards it.
type replicaMigration struct {
	to        string // the new primary, "" if no switch is planned
	successor string // the shard that took this shard's last slot; "" if it still has slots, or never had any
	timer     *time.Timer
}

// emptied records which shard took the last slot of this node's shard, even if this shard owned that slot only between
// the two states. n.mu is held.
func (n *Node) emptied(before, now *Routes) {
	switch {
	case now.Shard == nil || !now.Shard.Empty() || before.Shard == nil || before.Shard.ID != now.Shard.ID:
		n.replicaMigration.successor = ""
	case before.Shard.Emptied == now.Shard.Emptied, !n.knowsProcessLocked(before.state): // a restarted node replays earlier states
	case n.settings.Bool("cluster-allow-replica-migration"):
		n.replicaMigration.successor = now.Shard.Heir
	}
}

// successor returns the primary to replicate now that this node's shard has no slots, or "" if the node must stay, for
// example because it may hold the only copy of some keys or is importing. n.mu is held.
func (n *Node) successor() string {
	r := n.Routes.Load()
	to := r.state.Shard(n.replicaMigration.successor)
	if to == nil || to.Group.Primary == "" || len(r.Marks) > 0 || r.Shard.Strays != (core.Slots{}) || r.state.Receives(r.Shard) {
		return ""
	}
	return to.Group.Primary
}

// planMigration schedules or cancels a switch of primary, according to the current settings and cluster state. n.mu is
// held.
func (n *Node) planMigration() {
	s, to, wait := n.settings, "", orphanDelay
	if s.Bool("cluster-allow-replica-migration") {
		if to = n.successor(); to != "" {
			wait = emptyShardPoll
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
		a.timer = time.AfterFunc(wait, func() { n.data.Start("moving to another primary", func() { n.switchPrimary(to) }) })
	}
}

// replanMigration calls planMigration after a setting has changed.
func (n *Node) replanMigration(string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.planMigration()
}

// switchPrimary makes this node a replica of to, if that is still the plan.
func (n *Node) switchPrimary(to string) {
	n.mu.Lock()
	still, orphan, id := n.replicaMigration.to == to, n.successor() != to, n.ID
	n.mu.Unlock()
	if !still {
		return
	}
	if orphan || !n.Routes.Load().IsPrimary || !n.repl.HasKeys() { // a replica's keys belong to its primary, which stays if it has any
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
	n.replicaMigration.to = "" // retried if the reason persists
	n.planMigration()
}

// Marks: slots that SETSLOT has opened, but in which no key has migrated yet.

package clusternode

import (
	"cmp"
	"slices"

	"github.com/cachesrv/cachesrv/engine/cluster"
	"github.com/cachesrv/cachesrv/engine/group"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// SETSLOT MIGRATING and IMPORTING do not affect a slot's keys until one of them is migrated, or may have been created
// on the target. From then on the state must survive a restart or a failover. So a mark is local at first, and is
// committed when a request needs it: MIGRATE, a request for a missing key, or one that follows ASKING. That request
// waits for the commit. An empty slot migrates without one.
//
// A primary with replicas uses no marks: its replicas must show the open slot when SETSLOT returns, so the change is
// committed immediately.

// mark adds a node's marks to new routes, except obsolete ones: the same state has been committed, or the slot has
// already changed owner.
func (r *Routes) mark(marks []cluster.Opening) {
	if !r.IsPrimary {
		return
	}
	for _, o := range marks {
		served := r.ShardOf(o.Slot) == r.Shard
		if o.Shard != r.Shard.ID || served == o.Import || r.state.Shard(o.Peer) == nil || r.Opened(o.Slot, o.Import) != nil || r.state.Busy(o.Slot) {
			continue
		}
		r.Marks = append(r.Marks, o)
		r.marked.Add(o.Slot, o.Slot)
	}
	r.Plain.Leave(&r.marked)
}

// hasReplicas reports whether this node's shard has other members.
func (r *Routes) hasReplicas() bool { return r.Shard != nil && len(r.Shard.Group.Members) > 1 }

// openings returns the open slots of this node's shard, including marks, sorted by slot.
func (r *Routes) openings() (all []cluster.Opening) {
	for _, o := range r.state.Open {
		if r.Shard != nil && o.Shard == r.Shard.ID {
			all = append(all, o)
		}
	}
	all = append(all, r.Marks...)
	slices.SortStableFunc(all, func(a, b cluster.Opening) int { return cmp.Compare(a.Slot, b.Slot) })
	return all
}

// newRoutes builds this node's routes. n.mu is held.
func (n *Node) newRoutes(s *cluster.State, marks []cluster.Opening) *Routes {
	r := NewRoutes(s, n.ID, n.settings.Bool("cluster-require-full-coverage"))
	r.mark(marks)
	return r
}

// replaceMarks removes the marks of a slot for which drop returns true, and adds new ones.
func (n *Node) replaceMarks(slot int, drop func(o cluster.Opening) bool, come ...cluster.Opening) {
	n.mu.Lock()
	defer n.mu.Unlock()
	r := n.Routes.Load()
	marks := slices.DeleteFunc(slices.Clone(r.Marks), func(o cluster.Opening) bool { return o.Slot == slot && drop(o) })
	if len(come) > 0 || len(marks) < len(r.Marks) {
		n.Routes.Store(n.newRoutes(r.state, append(marks, come...)))
	}
}

func (n *Node) unmark(slot int) {
	n.replaceMarks(slot, func(cluster.Opening) bool { return true })
}

// open marks a slot as migrating or importing. It commits the change immediately where a mark is not enough, for
// example if another peer has been committed before.
func (c Request) open(action group.Action, peer string, slot int) error {
	n := c.node
	r := n.Routes.Load()
	change := &cluster.Change{Change: group.Change{Action: action, ID: n.self()}, Peer: peer, Slots: cluster.Ranges{{First: slot, Last: slot}}}
	o := cluster.Opening{Slot: slot, Import: action == cluster.Import}
	if o.Import && c.node.Migrations.Removes(slot) {
		return c.Commit(func() error {
			if err := c.node.Migrations.Vacate(slot); err != nil {
				return err
			}
			return n.propose(change, r.hasReplicas())
		})
	}
	if r.Shard == nil || r.hasReplicas() || r.Opened(slot, o.Import) != nil || o.Import && c.node.store.InSlot(slot) > 0 { // existing keys must not be mistaken for leftovers
		return c.Commit(func() error { return n.propose(change, r.hasReplicas()) })
	}
	if _, err := r.state.Apply(change); err != nil {
		return command.ReplyError("ERR " + err.Error())
	}
	to, _ := r.state.Find(peer)
	o.Shard, o.Peer = r.Shard.ID, to.ID
	n.replaceMarks(slot, func(old cluster.Opening) bool { return old.Import == o.Import }, o)
	c.OK()
	return nil
}

// NeedsMark returns the slot whose marks must be committed before a request may run, or NoSlot.
func (c Request) NeedsMark(cmd *command.Row, r *Routes) int {
	slot, _, err := c.slotOf(cmd)
	switch {
	case err != nil || slot < 0 || !r.Up || !r.marked.Has(slot) || c.usesShardChannels(cmd):
		return NoSlot
	case r.ShardOf(slot) != r.Shard:
		if c.Asking || cmd.Flags&(command.Asking|command.Migrates) != 0 {
			return slot
		}
		return NoSlot // the request is redirected to the slot's owner
	case cmd.Flags&command.Migrates != 0 || len(c.Keys) == 0:
		return slot
	case !c.Tx.TryLock(c.Keys): // the request will be retried
		return NoSlot
	}
	defer c.Tx.Unlock()
	for _, k := range c.Keys {
		if !c.Tx.Peek(c.DB, k).Ok() {
			return slot
		}
	}
	return NoSlot
}

// CommitMarks commits a slot's marks and waits until all nodes have applied them. A mark that cannot be committed is
// dropped, which is safe because no request has used it.
func (n *Node) CommitMarks(slot int) {
	for _, o := range n.Routes.Load().Marks {
		if o.Slot != slot {
			continue
		}
		if err := n.propose(n.opening(o), true); err != nil {
			n.log.Warn("Closed a slot that SETSLOT had opened, because the change was not committed", "slot", slot, "error", err)
			n.unmark(slot)
		}
	}
}

// opening returns the log entry for a mark. If the target has the matching mark, the entry commits both.
func (n *Node) opening(o cluster.Opening) *cluster.Change {
	s, self := n.state(), n.self()
	slots := cluster.Ranges{{First: o.Slot, Last: o.Slot}}
	peer, m := s.Shard(o.Peer), n.repl.Group.Present()
	if peer == nil || peer.Lead() == nil || m == nil {
		return &cluster.Change{}
	}
	to := peer.Lead()
	if o.Import {
		return &cluster.Change{Change: group.Change{Action: cluster.Import, ID: self}, Peer: to.ID, Slots: slots}
	}
	out := cluster.Change{Change: group.Change{Action: cluster.Migrate, ID: self}, Peer: to.ID, Slots: slots}
	var a nodeResponse
	theirs := cluster.Opening{Slot: o.Slot, Shard: o.Peer, Import: true, Peer: o.Shard}
	if err := m.AskMember(to, nodeRequest{Marked: &theirs}, &a); err != nil || !a.Marked {
		return &out // the target has already committed its side, or will later
	}
	in := cluster.Change{Change: group.Change{Action: cluster.Import, ID: to.ID}, Peer: self, Slots: slots}
	return &cluster.Change{Change: group.Change{Action: cluster.Together}, Steps: []cluster.Change{in, out}}
}

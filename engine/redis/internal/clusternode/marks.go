// Marks: slots that SETSLOT has opened, and that no key has left or reached yet.

package clusternode

import (
	"cmp"
	"slices"

	"github.com/cachesrv/cachesrv/engine/cluster"
	"github.com/cachesrv/cachesrv/engine/group"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// SETSLOT MIGRATING and IMPORTING mean nothing to a slot's keys until one of them leaves, or may have been created at the other end. From then on a node that
// starts again, and a replica that takes over, has to know. So only this node knows of a mark at first, and all agree on it when a request needs it: MIGRATE, one for a
// key that is not here, or one that comes with ASKING. That request waits for as long. An empty slot moves without.
//
// A primary with replicas makes no marks: they are to show the open slot when SETSLOT returns, so it is agreed on at once.

// mark puts a node's marks into new routes, but for those that have come to nothing: the cluster has agreed on the same, or the slot is on the other side already.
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

// openings are those of this node's shard, by slot.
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

// newRoutes makes those of this node. n.mu is held.
func (n *Node) newRoutes(s *cluster.State, marks []cluster.Opening) *Routes {
	r := NewRoutes(s, n.ID, n.settings.Bool("cluster-require-full-coverage"))
	r.mark(marks)
	return r
}

// replaceMarks changes the marks of a slot: the old ones that go says go, and the new ones come.
func (n *Node) replaceMarks(slot int, goes func(o cluster.Opening) bool, come ...cluster.Opening) {
	n.mu.Lock()
	defer n.mu.Unlock()
	r := n.Routes.Load()
	marks := slices.DeleteFunc(slices.Clone(r.Marks), func(o cluster.Opening) bool { return o.Slot == slot && goes(o) })
	if len(come) > 0 || len(marks) < len(r.Marks) {
		n.Routes.Store(n.newRoutes(r.state, append(marks, come...)))
	}
}

func (n *Node) unmark(slot int) {
	n.replaceMarks(slot, func(cluster.Opening) bool { return true })
}

// open marks a slot, or has the cluster agree on that at once where it has agreed on another peer before.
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
	if r.Shard == nil || r.hasReplicas() || r.Opened(slot, o.Import) != nil || o.Import && c.node.store.InSlot(slot) > 0 { // keys that are here already must not be taken for leftovers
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

// NeedsMark gives the slot on whose marks the nodes have to agree before a request may run, noSlot if there is none.
func (c Request) NeedsMark(cmd *command.Row, r *Routes) int {
	slot, _, err := c.slotOf(cmd)
	switch {
	case err != nil || slot < 0 || !r.Up || !r.marked.Has(slot) || c.usesShardChannels(cmd):
		return NoSlot
	case r.ShardOf(slot) != r.Shard:
		if c.Asking || cmd.Flags&command.Asking != 0 || cmd.Name == "migrate" {
			return slot
		}
		return NoSlot // it is sent to the slot's owner
	case cmd.Name == "migrate" || len(c.Keys) == 0:
		return slot
	case !c.Tx.TryLock(c.Keys): // it comes again
		return NoSlot
	}
	defer c.Tx.Unlock()
	for _, k := range c.Keys {
		if !c.Tx.Find(c.DB, k).Ok() {
			return slot
		}
	}
	return NoSlot
}

// CommitMarks has all nodes know of a slot's marks. A mark on which they cannot agree ends: nothing has come of it.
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

// opening is the entry for a mark. If the node that gets the keys has its own, both are agreed on at once.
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
		return &out // it has agreed on its own before, or will
	}
	in := cluster.Change{Change: group.Change{Action: cluster.Import, ID: to.ID}, Peer: self, Slots: slots}
	return &cluster.Change{Change: group.Change{Action: cluster.Together}, Steps: []cluster.Change{in, out}}
}

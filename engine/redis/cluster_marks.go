// Marks: slots that SETSLOT has opened, and that no key has left or reached yet.

package redis

import (
	"cmp"
	"slices"

	"github.com/cachesrv/cachesrv/engine"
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
func (r *routes) mark(marks []cluster.Opening) {
	if !r.leads {
		return
	}
	for _, o := range marks {
		served := r.of(o.Slot) == r.shard
		if o.Shard != r.shard.ID || served == o.Import || r.state.Shard(o.Peer) == nil || r.opened(o.Slot, o.Import) != nil || r.state.Busy(o.Slot) {
			continue
		}
		r.marks = append(r.marks, o)
		r.marked.Add(o.Slot, o.Slot)
	}
	r.plain.Leave(&r.marked)
}

// hasReplicas reports whether this node's shard has other members.
func (r *routes) hasReplicas() bool { return r.shard != nil && len(r.shard.Group.Members) > 1 }

// openings are those of this node's shard, by slot.
func (r *routes) openings() (all []cluster.Opening) {
	for _, o := range r.state.Open {
		if r.shard != nil && o.Shard == r.shard.ID {
			all = append(all, o)
		}
	}
	all = append(all, r.marks...)
	slices.SortStableFunc(all, func(a, b cluster.Opening) int { return cmp.Compare(a.Slot, b.Slot) })
	return all
}

// newRoutes makes those of this node. n.mu is held.
func (n *clusterNode) newRoutes(s *cluster.State, marks []cluster.Opening) *routes {
	r := newRoutes(s, n.id, n.e.settings.Bool("cluster-require-full-coverage"))
	r.mark(marks)
	return r
}

// remark changes the marks of a slot: the old ones that go says go, and the new ones come.
func (n *clusterNode) remark(slot int, goes func(o cluster.Opening) bool, come ...cluster.Opening) {
	n.mu.Lock()
	defer n.mu.Unlock()
	r := n.routes.Load()
	marks := slices.DeleteFunc(slices.Clone(r.marks), func(o cluster.Opening) bool { return o.Slot == slot && goes(o) })
	if len(come) > 0 || len(marks) < len(r.marks) {
		n.routes.Store(n.newRoutes(r.state, append(marks, come...)))
	}
}

func (n *clusterNode) unmark(slot int) {
	n.remark(slot, func(cluster.Opening) bool { return true })
}

// open marks a slot, or has the cluster agree on that at once where it has agreed on another peer before.
func (c *client) open(action group.Action, peer string, slot int) error {
	n := &c.e.cluster
	r := n.routes.Load()
	change := &cluster.Change{Change: group.Change{Action: action, ID: n.self()}, Peer: peer, Slots: cluster.Ranges{{First: slot, Last: slot}}}
	o := cluster.Opening{Slot: slot, Import: action == cluster.Import}
	if o.Import && c.e.moves.removes(slot) {
		return c.alter(func() error {
			if err := c.e.moves.vacate(slot); err != nil {
				return err
			}
			return n.propose(change, r.hasReplicas())
		})
	}
	if r.shard == nil || r.hasReplicas() || r.opened(slot, o.Import) != nil || o.Import && c.e.store.InSlot(slot) > 0 { // keys that are here already must not be taken for leftovers
		return c.alter(func() error { return n.propose(change, r.hasReplicas()) })
	}
	if _, err := r.state.Apply(change); err != nil {
		return command.ReplyError("ERR " + err.Error())
	}
	to, _ := r.state.Find(peer)
	o.Shard, o.Peer = r.shard.ID, to.ID
	n.remark(slot, func(old cluster.Opening) bool { return old.Import == o.Import }, o)
	c.OK()
	return nil
}

// needsMark gives the slot on whose marks the nodes have to agree before a request may run, noSlot if there is none.
func (c *client) needsMark(cmd *command.Row, r *routes) int {
	slot, _, err := c.slotOf(cmd)
	switch {
	case err != nil || slot < 0 || !r.up || !r.marked.Has(slot) || c.usesShardChannels(cmd):
		return noSlot
	case r.of(slot) != r.shard:
		if c.asking || cmd.Flags&command.Asking != 0 || cmd.Name == "migrate" {
			return slot
		}
		return noSlot // it is sent to the slot's owner
	case cmd.Name == "migrate" || len(c.Keys) == 0:
		return slot
	case !c.Tx.TryLock(c.Keys): // it comes again
		return noSlot
	}
	defer c.Tx.Unlock()
	for _, k := range c.Keys {
		if !c.Tx.Find(c.DB, k).Ok() {
			return slot
		}
	}
	return noSlot
}

// awaitMark suspends c until the nodes have agreed on a slot's marks; the request then comes again.
func (c *client) awaitMark(slot int) {
	e, p := c.e, &c.e.pause
	c.parked, c.asked = true, false // ASKING counts for it once more
	p.mu.Lock()
	defer p.mu.Unlock()
	p.suspend(c)
	if p.marks.Has(slot) {
		return
	}
	p.marks.Add(slot, slot)
	engine.Go("opening a slot", e.log, func() {
		defer func() { // also after a panic: clients wait for it
			p.mu.Lock()
			defer p.mu.Unlock()
			p.marks.Remove(slot)
			p.resume()
		}()
		e.cluster.agree(slot)
	})
}

// agree has all nodes know of a slot's marks. A mark on which they cannot agree ends: nothing has come of it.
func (n *clusterNode) agree(slot int) {
	for _, o := range n.routes.Load().marks {
		if o.Slot != slot {
			continue
		}
		if err := n.propose(n.opening(o), true); err != nil {
			n.e.log.Warn("Closed a slot that SETSLOT had opened, because the change was not committed", "slot", slot, "error", err)
			n.unmark(slot)
		}
	}
}

// opening is the entry for a mark. If the node that gets the keys has its own, both are agreed on at once.
func (n *clusterNode) opening(o cluster.Opening) *cluster.Change {
	s, self := n.state(), n.self()
	slots := cluster.Ranges{{First: o.Slot, Last: o.Slot}}
	peer, m := s.Shard(o.Peer), n.e.group.Present()
	if peer == nil || peer.Lead() == nil || m == nil {
		return &cluster.Change{}
	}
	to := peer.Lead()
	if o.Import {
		return &cluster.Change{Change: group.Change{Action: cluster.Import, ID: self}, Peer: to.ID, Slots: slots}
	}
	out := cluster.Change{Change: group.Change{Action: cluster.Migrate, ID: self}, Peer: to.ID, Slots: slots}
	var a nodeAnswer
	theirs := cluster.Opening{Slot: o.Slot, Shard: o.Peer, Import: true, Peer: o.Shard}
	if err := m.AskMember(to, nodeQuestion{Marked: &theirs}, &a); err != nil || !a.Marked {
		return &out // it has agreed on its own before, or will
	}
	in := cluster.Change{Change: group.Change{Action: cluster.Import, ID: to.ID}, Peer: self, Slots: slots}
	return &cluster.Change{Change: group.Change{Action: cluster.Together}, Steps: []cluster.Change{in, out}}
}

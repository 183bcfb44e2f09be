// Restoring a cluster from snapshots: a node that starts with keys but without cluster state claims their slots.

package clusternode

import (
	"fmt"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/cluster"
)

// slotsWithKeys returns the slots that have a key in any database.
func (n *Node) slotsWithKeys() (slots core.Slots) {
	for slot := range core.SlotCount {
		if n.store.InSlot(slot) > 0 {
			slots.Add(slot, slot)
		}
	}
	return slots
}

// claimLoaded is called once, when the data has been loaded, with the stored cluster state. A new node founds its
// cluster with the slots of its keys. One that is restarted before it has met others is still being restored.
// n.mu is held.
func (n *Node) claimLoaded(stored *cluster.State) {
	own, _ := stored.Find(n.ID)
	if n.slots != nil || len(stored.Members()) > 1 || own == nil && stored.Version > 0 {
		return
	}
	if n.restored = n.slotsWithKeys(); n.restored == (core.Slots{}) {
		return
	}
	if own != nil {
		n.restored.Join(&own.Slots)
		return
	}
	n.slots = cluster.RangesOf(&n.restored)
	n.log.Info("This new node claims the slots of the keys that it has loaded", "slots", n.slots.Len())
}

// restoredSlots returns the slots that this node has been restored with, and that its shard still serves.
func (n *Node) restoredSlots() core.Slots {
	n.mu.Lock()
	defer n.mu.Unlock()
	r := n.Routes.Load()
	if r.Shard == nil {
		return core.Slots{}
	}
	slots, lost := n.restored, n.restored
	lost.Leave(&r.Shard.Slots)
	slots.Leave(&lost)
	return slots
}

// unclaimed removes from an AddSlots change the slots that this node has claimed already, so that a restored node can be
// given its whole former range. Other changes are returned as they are.
func (n *Node) unclaimed(c *cluster.Change) *cluster.Change {
	if c.Action != cluster.AddSlots {
		return c
	}
	rest, slots, claimed := *c, c.Slots.Set(), n.restoredSlots()
	slots.Leave(&claimed)
	rest.Slots = cluster.RangesOf(&slots)
	return &rest
}

// slotClaims is what two nodes compare before one joins the other's cluster.
type slotClaims struct {
	Assigned cluster.Ranges `json:",omitempty"` // to any node of its cluster
	Restored cluster.Ranges `json:",omitempty"` // the node's own that hold restored keys
}

func (n *Node) claims() slotClaims {
	var assigned core.Slots
	for _, sh := range n.state().Shards {
		assigned.Join(&sh.Slots)
	}
	n.mu.Lock()
	restored := n.restored // includes slots that it is about to be assigned
	n.mu.Unlock()
	for slot := range core.SlotCount {
		if restored.Has(slot) && n.store.InSlot(slot) == 0 {
			restored.Remove(slot)
		}
	}
	return slotClaims{cluster.RangesOf(&assigned), cluster.RangesOf(&restored)}
}

// conflict returns an error if joining would delete restored keys: a node that joins gets only unassigned slots, and
// removes its keys in the others. name is how the error refers to the joining node.
func (joining slotClaims) conflict(name string, with slotClaims) error {
	restored, assigned := joining.Restored.Set(), with.Assigned.Set()
	for slot := range core.SlotCount {
		if restored.Has(slot) && assigned.Has(slot) {
			return fmt.Errorf("%s has loaded keys of slot %d, which is assigned to another node, and joining would delete them: "+
				"copy them elsewhere if they are needed, then remove them with CLUSTER FLUSHSLOT or FLUSHALL", name, slot)
		}
	}
	return nil
}

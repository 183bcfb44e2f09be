// The slot map in a global datastore: a secondary region follows the migrations of the primary region.

package clusternode

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/cluster"
	"github.com/cachesrv/cachesrv/engine/group"
)

// OwnSlots implements replication.Cluster.
func (n shard) OwnSlots() (slots core.Slots) {
	if r := n.Routes.Load(); r.Shard != nil {
		slots = r.Shard.Slots
	}
	return slots
}

// TakeSlots implements replication.Cluster.
func (n shard) TakeSlots(slots cluster.Ranges) error {
	return n.propose(&cluster.Change{Change: group.Change{Action: cluster.SetSlot, ID: n.self()}, Slots: slots}, true)
}

// SlotsReleased implements replication.Cluster.
func (n shard) SlotsReleased() {
	n.data.Start("removing keys in unowned slots", func() { // the caller may be in the store
		m := &n.Migrations
		m.Mu.Lock()
		defer m.Mu.Unlock()
		if waiting := m.obsolete; waiting != (core.Slots{}) {
			m.dropLocked(&waiting)
		}
	})
}

// foreignSlots returns the slots to hide on a member that runs no migrations itself. Its stream contains the keys that
// the writable primary imports or has yet to remove, which another shard serves.
func (n *Node) foreignSlots() (slots core.Slots) {
	if g := &n.repl.Global; n.On && (g.ReadOnly() || g.Member() && !n.Routes.Load().IsPrimary) {
		slots.Add(0, core.SlotCount-1)
		slots.Leave(new(shard{n}.OwnSlots()))
	}
	return slots
}

// updateHidden applies a change of foreignSlots.
func (m *Migrations) updateHidden() {
	m.Mu.Lock()
	defer m.Mu.Unlock()
	m.hide()
}

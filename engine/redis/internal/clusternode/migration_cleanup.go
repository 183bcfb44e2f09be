// Removal of the keys in slots that this node does not serve. They are hidden until they are removed.

package clusternode

import (
	"cmp"
	"fmt"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
)

const (
	dropBatch   = 64                    // keys removed per batch
	cleanupPoll = 10 * time.Millisecond // how often an import checks whether its slots are empty
	NoSlot      = -1
)

var wordUNLINK = []byte("UNLINK")

// Drop removes the keys of the given slots in the background. This node must no longer serve them. Slots that are being
// imported are skipped.
func (m *Migrations) Drop(slots *core.Slots) {
	m.Mu.Lock()
	defer m.Mu.Unlock()
	m.dropLocked(slots)
}

// dropLocked is Drop with Mu held.
func (m *Migrations) dropLocked(slots *core.Slots) {
	incoming, some := m.importing(), false
	for slot := range core.SlotCount {
		if slots.Has(slot) && !incoming.Has(slot) && m.node.store.InSlot(slot) > 0 {
			m.obsolete.Add(slot, slot)
			some = true
		}
	}
	m.hide()
	if some && !m.Removing {
		m.Removing = m.node.data.Start("removing keys in unowned slots", m.RemoveObsolete)
	}
}

// keep cancels the removal for slots that this node serves again.
func (m *Migrations) keep(slots *core.Slots) {
	m.Mu.Lock()
	defer m.Mu.Unlock()
	m.keepLocked(slots)
}

// keepLocked is keep with Mu held.
func (m *Migrations) keepLocked(slots *core.Slots) {
	if m.obsolete.Meets(slots) {
		m.obsolete.Leave(slots)
		m.hide()
	}
}

// importing returns the slots that are being imported. Mu is held.
func (m *Migrations) importing() (slots core.Slots) {
	for _, j := range m.Jobs {
		if j.importing {
			slots.Join(&j.Slots)
		}
	}
	return slots
}

// isImporting reports whether a slot is being imported.
func (m *Migrations) isImporting(slot int) bool {
	m.Mu.Lock()
	defer m.Mu.Unlock()
	incoming := m.importing()
	return incoming.Has(slot)
}

// hide makes the store hide the obsolete and the importing slots. Mu is held.
func (m *Migrations) hide() {
	hidden := m.importing()
	hidden.Join(&m.obsolete)
	hidden.Join(new(m.node.foreignSlots()))
	if hidden == (core.Slots{}) {
		m.node.store.SetAside(nil)
		return
	}
	m.node.store.SetAside(&hidden)
}

// PrepareImport empties the slots of a migration, and hides the keys imported into them until finishImport. An earlier
// migration, or a shutdown or crash during one, may have left keys there.
func (m *Migrations) PrepareImport(j *MigrationJob) (err error) {
	over := m.until(j.Decided, func() bool {
		if err = m.checkStrays(&j.Slots); err != nil {
			return true
		}
		m.Drop(&j.Slots)
		return m.free(j)
	})
	return cmp.Or(over, err)
}

// checkStrays returns an error if the slots hold keys that exist on no other node (see cluster.Shard), because the
// import would delete those too.
func (m *Migrations) checkStrays(slots *core.Slots) error {
	r := m.node.Routes.Load()
	if r == nil || r.Shard == nil {
		return nil
	}
	for slot := range core.SlotCount {
		if slots.Has(slot) && r.Shard.Strays.Has(slot) && m.node.store.InSlot(slot) > 0 {
			return fmt.Errorf("the target holds the only copy of some keys in slot %d, because a key-by-key migration was interrupted: migrate the remaining keys to it (redis-cli --cluster reshard)", slot)
		}
	}
	return nil
}

// until polls until gone reports that the removal has finished.
func (m *Migrations) until(over <-chan struct{}, gone func() bool) error {
	tick := time.NewTicker(cleanupPoll)
	defer tick.Stop()
	for !gone() {
		select {
		case <-tick.C:
		case <-over:
			return replication.ErrSuperseded
		case <-m.node.data.Stopping():
			return engine.ErrStopped
		}
	}
	return nil
}

// Removes reports whether the keys of a slot are being removed or are scheduled for removal.
func (m *Migrations) Removes(slot int) bool {
	m.Mu.Lock()
	defer m.Mu.Unlock()
	return m.obsolete.Has(slot)
}

// Vacate waits until a slot's obsolete keys are removed, because keys imported one by one would be removed with them.
// The calling client's event loop is blocked meanwhile, so this slot takes priority, and one that is held for another
// region is refused: that region may be down, or its probes may need the same event loop.
func (m *Migrations) Vacate(slot int) (err error) {
	m.Await(slot)
	defer m.Await(NoSlot)
	over := m.until(nil, func() bool {
		m.Mu.Lock()
		defer m.Mu.Unlock()
		if m.obsolete.Has(slot) && (slot == m.Current || m.node.store.InSlot(slot) > 0) {
			if held := m.node.repl.Global.HeldSlots(); held.Has(slot) {
				err = fmt.Errorf("slot %d still has keys that a secondary region may serve: retry when that region has moved the slot", slot)
			}
			return err != nil
		}
		var one core.Slots
		one.Add(slot, slot)
		m.keepLocked(&one)
		return true
	})
	return cmp.Or(over, err)
}

func (m *Migrations) Await(slot int) {
	m.Mu.Lock()
	defer m.Mu.Unlock()
	m.awaited = slot
}

// free reserves the slots for an import if they are empty and RemoveObsolete is not working on any of them.
func (m *Migrations) free(j *MigrationJob) bool {
	m.Mu.Lock()
	defer m.Mu.Unlock()
	for slot := range core.SlotCount {
		if j.Slots.Has(slot) && (slot == m.Current || m.node.store.InSlot(slot) > 0) {
			return false
		}
	}
	m.obsolete.Leave(&j.Slots)
	j.importing = true
	m.hide()
	return true
}

// finishImport unhides the imported keys if the migration succeeded, and otherwise removes them.
func (m *Migrations) finishImport(j *MigrationJob) {
	m.Mu.Lock()
	defer m.Mu.Unlock()
	if !j.importing {
		return
	}
	if j.importing = false; j.handedOver {
		m.hide()
		return
	}
	m.dropLocked(&j.Slots)
}

// RemoveObsolete removes the keys of obsolete slots by name, because a replica, or a server that loads the append-only
// file, may have no command that flushes a whole slot.
func (m *Migrations) RemoveObsolete() {
	removeSome := m.node.host.NewKeyRemover(m.stillObsolete)
	pace := m.node.store.Pace()
	for m.NextSlot() {
		for db := range m.node.store.Databases() {
			for cursor := uint64(0); m.node.store.CountSlot(db, m.Current) > 0 && m.mayRemove() && m.stillObsolete(); {
				var err error
				if cursor, err = removeSome(db, m.Current, cursor, dropBatch); err != nil || !pace.Rest() { // the server is shutting down
					return
				}
			}
		}
	}
}

// mayRemove is false during shutdown and on a replica, whose keys are removed by its primary.
func (m *Migrations) mayRemove() bool {
	return !m.node.data.Closing() && !m.node.repl.Replica.Following.Load()
}

// stillObsolete reports whether the current slot is still to be emptied, and has not been assigned to this node again.
// The result holds while the slot's keys are locked.
func (m *Migrations) stillObsolete() bool {
	m.Mu.Lock()
	defer m.Mu.Unlock()
	if n := m.node; n.On {
		if r := n.Routes.Load(); r.Shard != nil {
			m.keepLocked(&r.Shard.Slots)
		}
	}
	return m.obsolete.Has(m.Current)
}

// NextSlot selects the next obsolete slot that has keys. If there is none it returns false, and RemoveObsolete exits.
// Slots that another region may still serve from this shard stay obsolete and hidden until SlotsReleased.
func (m *Migrations) NextSlot() bool {
	m.Mu.Lock()
	defer m.Mu.Unlock()
	from := m.Current + 1
	if m.awaited != NoSlot {
		from = m.awaited
	}
	var waiting core.Slots
	held := m.node.repl.Global.HeldSlots()
	for i := range core.SlotCount {
		switch slot := (from + i) % core.SlotCount; {
		case !m.obsolete.Has(slot) || m.node.store.InSlot(slot) == 0 || !m.mayRemove():
		case held.Has(slot):
			waiting.Add(slot, slot)
		default:
			m.Current = slot
			return true
		}
	}
	m.obsolete, m.Removing, m.Current = waiting, false, NoSlot
	m.hide()
	return false
}

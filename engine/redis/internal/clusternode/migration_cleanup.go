// Removing what lies in slots that this node does not serve, and hiding it until then.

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
	dropBatch   = 64                    // how many keys go at once
	cleanupPoll = 10 * time.Millisecond // how often a move to here looks whether its slots are empty
	NoSlot      = -1
)

var wordUNLINK = []byte("UNLINK")

// Drop removes what lies in some slots, in the background. Nobody serves these slots here by now. What is on its way here stays.
func (m *Migrations) Drop(slots *core.Slots) {
	m.Mu.Lock()
	defer m.Mu.Unlock()
	m.dropLocked(slots)
}

// dropLocked is drop with mu held.
func (m *Migrations) dropLocked(slots *core.Slots) {
	coming, some := m.importing(), false
	for slot := range core.SlotCount {
		if slots.Has(slot) && !coming.Has(slot) && m.node.store.InSlot(slot) > 0 {
			m.obsolete.Add(slot, slot)
			some = true
		}
	}
	m.hide()
	if some && !m.Removing {
		m.Removing = m.node.data.Start("removing keys in unowned slots", m.RemoveObsolete)
	}
}

// keep ends that for slots that are served here again.
func (m *Migrations) keep(slots *core.Slots) {
	m.Mu.Lock()
	defer m.Mu.Unlock()
	m.keepLocked(slots)
}

// keepLocked is keep with mu held.
func (m *Migrations) keepLocked(slots *core.Slots) {
	if m.obsolete.Meets(slots) {
		m.obsolete.Leave(slots)
		m.hide()
	}
}

// importing are the slots that are on their way here. mu is held.
func (m *Migrations) importing() (slots core.Slots) {
	for _, j := range m.Jobs {
		if j.importing {
			slots.Join(&j.Slots)
		}
	}
	return slots
}

// isImporting tells whether a slot is on its way here.
func (m *Migrations) isImporting(slot int) bool {
	m.Mu.Lock()
	defer m.Mu.Unlock()
	coming := m.importing()
	return coming.Has(slot)
}

// hide has the store hide what is to be removed and what is on its way here. mu is held.
func (m *Migrations) hide() {
	aside := m.importing()
	aside.Join(&m.obsolete)
	if aside == (core.Slots{}) {
		m.node.store.SetAside(nil)
		return
	}
	m.node.store.SetAside(&aside)
}

// PrepareImport has the slots of a move empty, and hides what comes into them until arrived. An earlier move, or the end of the server in the midst of one, may have left something there.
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

// checkStrays gives an error if keys lie in some slots that are nowhere else: see cluster.Shard. They would make way too.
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

// until looks again and again whether what is being removed is gone.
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

// Removes tells whether keys of a slot are being removed, or will be.
func (m *Migrations) Removes(slot int) bool {
	m.Mu.Lock()
	defer m.Mu.Unlock()
	return m.obsolete.Has(slot)
}

// Vacate waits until they are gone: keys that come one by one would go with them. The loop of the client that asks stands still meanwhile, so no other slot comes first.
func (m *Migrations) Vacate(slot int) error {
	m.Await(slot)
	defer m.Await(NoSlot)
	return m.until(nil, func() bool {
		m.Mu.Lock()
		defer m.Mu.Unlock()
		if m.obsolete.Has(slot) && (slot == m.Current || m.node.store.InSlot(slot) > 0) {
			return false
		}
		var one core.Slots
		one.Add(slot, slot)
		m.keepLocked(&one)
		return true
	})
}

func (m *Migrations) Await(slot int) {
	m.Mu.Lock()
	defer m.Mu.Unlock()
	m.awaited = slot
}

// free takes the slots for a move if they are empty and nobody is about to remove anything from them.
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

// finishImport ends that: the slots are served here, or what came of them goes.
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

// RemoveObsolete removes the keys of doomed slots one by one: a replica, or a server that reads the append-only file, may be one that knows no command for a whole slot.
func (m *Migrations) RemoveObsolete() {
	removeSome := m.node.host.NewKeyRemover(m.stillObsolete)
	pace := m.node.store.Pace()
	for m.NextSlot() {
		for db := range m.node.store.Databases() {
			for cursor := uint64(0); m.node.store.CountSlot(db, m.Current) > 0 && m.mayRemove() && m.stillObsolete(); {
				var err error
				if cursor, err = removeSome(db, m.Current, cursor, dropBatch); err != nil || !pace.Rest() { // the server closes
					return
				}
			}
		}
	}
}

// mayRemove: a replica's keys are removed by its primary.
func (m *Migrations) mayRemove() bool {
	return !m.node.data.Closing() && !m.node.repl.Replica.Following.Load()
}

// stillObsolete tells whether the slot that remove is at is still to be emptied, and not served here again. While the slot's keys are locked that does not change.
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

// NextSlot chooses the next slot that has something to be removed; false: there is none, and remove ends.
func (m *Migrations) NextSlot() bool {
	m.Mu.Lock()
	defer m.Mu.Unlock()
	from := m.Current + 1
	if m.awaited != NoSlot {
		from = m.awaited
	}
	for i := range core.SlotCount {
		if slot := (from + i) % core.SlotCount; m.obsolete.Has(slot) && m.node.store.InSlot(slot) > 0 && m.mayRemove() {
			m.Current = slot
			return true
		}
	}
	m.obsolete, m.Removing, m.Current = core.Slots{}, false, NoSlot
	m.hide()
	return false
}

// Removing what lies in slots that this node does not serve, and hiding it until then.

package redis

import (
	"bytes"
	"cmp"
	"fmt"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/generic"
)

const (
	dropBatch = 64                    // how many keys go at once
	wayLook   = 10 * time.Millisecond // how often a move to here looks whether its slots are empty
	noSlot    = -1
)

var wordUNLINK = []byte("UNLINK")

// drop removes what lies in some slots, in the background. Nobody serves these slots here by now. What is on its way here stays.
func (m *slotMoves) drop(slots *core.Slots) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.doom(slots)
}

// doom is drop with mu held.
func (m *slotMoves) doom(slots *core.Slots) {
	coming, some := m.coming(), false
	for slot := range core.SlotCount {
		if slots.Has(slot) && !coming.Has(slot) && m.e.store.InSlot(slot) > 0 {
			m.doomed.Add(slot, slot)
			some = true
		}
	}
	m.hide()
	if some && !m.removing {
		m.removing = m.e.data.Start("removing keys in unowned slots", m.remove)
	}
}

// keep ends that for slots that are served here again.
func (m *slotMoves) keep(slots *core.Slots) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.spare(slots)
}

// spare is keep with mu held.
func (m *slotMoves) spare(slots *core.Slots) {
	if m.doomed.Meets(slots) {
		m.doomed.Leave(slots)
		m.hide()
	}
}

// coming are the slots that are on their way here. mu is held.
func (m *slotMoves) coming() (slots core.Slots) {
	for _, j := range m.jobs {
		if j.arriving {
			slots.Join(&j.slots)
		}
	}
	return slots
}

// arrives tells whether a slot is on its way here.
func (m *slotMoves) arrives(slot int) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	coming := m.coming()
	return coming.Has(slot)
}

// hide has the store hide what is to be removed and what is on its way here. mu is held.
func (m *slotMoves) hide() {
	aside := m.coming()
	aside.Join(&m.doomed)
	if aside == (core.Slots{}) {
		m.e.store.SetAside(nil)
		return
	}
	m.e.store.SetAside(&aside)
}

// makeWay has the slots of a move empty, and hides what comes into them until arrived. An earlier move, or the end of the server in the midst of one, may have left something there.
func (m *slotMoves) makeWay(j *slotJob) (err error) {
	over := m.until(j.decided, func() bool {
		if err = m.keepsStrays(&j.slots); err != nil {
			return true
		}
		m.drop(&j.slots)
		return m.free(j)
	})
	return cmp.Or(over, err)
}

// keepsStrays gives an error if keys lie in some slots that are nowhere else: see cluster.Shard. They would make way too.
func (m *slotMoves) keepsStrays(slots *core.Slots) error {
	r := m.e.cluster.routes.Load()
	if r == nil || r.shard == nil {
		return nil
	}
	for slot := range core.SlotCount {
		if slots.Has(slot) && r.shard.Strays.Has(slot) && m.e.store.InSlot(slot) > 0 {
			return fmt.Errorf("the target holds the only copy of some keys in slot %d, because a key-by-key migration was interrupted: migrate the remaining keys to it (redis-cli --cluster reshard)", slot)
		}
	}
	return nil
}

// until looks again and again whether what is being removed is gone.
func (m *slotMoves) until(over <-chan struct{}, gone func() bool) error {
	tick := time.NewTicker(wayLook)
	defer tick.Stop()
	for !gone() {
		select {
		case <-tick.C:
		case <-over:
			return errOver
		case <-m.e.data.Stopping():
			return errClosing
		}
	}
	return nil
}

// removes tells whether keys of a slot are being removed, or will be.
func (m *slotMoves) removes(slot int) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.doomed.Has(slot)
}

// vacate waits until they are gone: keys that come one by one would go with them. The loop of the client that asks stands still meanwhile, so no other slot comes first.
func (m *slotMoves) vacate(slot int) error {
	m.await(slot)
	defer m.await(noSlot)
	return m.until(nil, func() bool {
		m.mu.Lock()
		defer m.mu.Unlock()
		if m.doomed.Has(slot) && (slot == m.at || m.e.store.InSlot(slot) > 0) {
			return false
		}
		var one core.Slots
		one.Add(slot, slot)
		m.spare(&one)
		return true
	})
}

func (m *slotMoves) await(slot int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.awaited = slot
}

// free takes the slots for a move if they are empty and nobody is about to remove anything from them.
func (m *slotMoves) free(j *slotJob) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	for slot := range core.SlotCount {
		if j.slots.Has(slot) && (slot == m.at || m.e.store.InSlot(slot) > 0) {
			return false
		}
	}
	m.doomed.Leave(&j.slots)
	j.arriving = true
	m.hide()
	return true
}

// arrived ends that: the slots are served here, or what came of them goes.
func (m *slotMoves) arrived(j *slotJob) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !j.arriving {
		return
	}
	if j.arriving = false; j.handed {
		m.hide()
		return
	}
	m.doom(&j.slots)
}

// remove removes the keys of doomed slots one by one: a replica, or a server that reads the append-only file, may be one that knows no command for a whole slot.
func (m *slotMoves) remove() {
	to := m.e.NewApplier(0)
	to.c.Unheard, to.c.Tx.Cause = true, core.CauseMigration
	row, _ := m.e.table.recorded([][]byte{wordUNLINK, nil})
	unlink := *row
	unlink.Run = func(c *command.Context) error {
		if !m.isDoomed() {
			return nil
		}
		return generic.Delete(c)
	}
	pace := m.e.store.Pace()
	for m.next() {
		for db := range m.e.store.Databases() {
			to.Select(db)
			for cursor := uint64(0); m.e.store.CountSlot(db, m.at) > 0 && m.mayRemove() && m.isDoomed(); {
				var err error
				if cursor, err = m.removeSome(to, &unlink, cursor); err != nil || !pace.Rest() { // the server closes
					return
				}
			}
		}
	}
}

// mayRemove: a replica's keys are removed by its primary.
func (m *slotMoves) mayRemove() bool { return !m.e.data.Closing() && !m.e.follower.following.Load() }

// isDoomed tells whether the slot that remove is at is still to be emptied, and not served here again. While the slot's keys are locked that does not change.
func (m *slotMoves) isDoomed() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if n := &m.e.cluster; n.on {
		if r := n.routes.Load(); r.shard != nil {
			m.spare(&r.shard.Slots)
		}
	}
	return m.doomed.Has(m.at)
}

// next chooses the next slot that has something to be removed; false: there is none, and remove ends.
func (m *slotMoves) next() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	from := m.at + 1
	if m.awaited != noSlot {
		from = m.awaited
	}
	for i := range core.SlotCount {
		if slot := (from + i) % core.SlotCount; m.doomed.Has(slot) && m.e.store.InSlot(slot) > 0 && m.mayRemove() {
			m.at = slot
			return true
		}
	}
	m.doomed, m.removing, m.at = core.Slots{}, false, noSlot
	m.hide()
	return false
}

// removeSome removes some keys that the database has in the slot, and tells where to go on.
func (m *slotMoves) removeSome(to *Applier, unlink *command.Row, cursor uint64) (uint64, error) {
	c := to.c
	c.Tx.Enter()
	to.inside = 1
	defer to.Rest()
	c.Args = append(c.Args[:0], wordUNLINK)
	cursor = c.Tx.ScanSlot(c.DB, m.at, cursor, dropBatch, func(it core.Item) { c.Args = append(c.Args, bytes.Clone(it.Name())) })
	if len(c.Args) == 1 {
		return cursor, nil
	}
	return cursor, to.command(unlink, 0)
}

// Reconciliation of slot migrations with the cluster state.

package clusternode

import (
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/cluster"
	"github.com/cachesrv/cachesrv/engine/group"
)

// reconcile is called for every new state, after routing has switched to it. It starts and ends this node's migration
// jobs, and removes leftover keys in slots that another shard owns.
func (m *Migrations) reconcile(s *cluster.State) {
	n := m.node
	if !n.knowsProcess(s) {
		return
	}
	m.updateHidden()
	self := n.self()
	for i := range s.Moves {
		move := &s.Moves[i]
		if move.Source != self && move.Target != self {
			continue
		}
		switch {
		case move.State != cluster.Moving:
			m.End(move.ID, move.State == cluster.Moved, move.Reason)
		case m.Find(move.ID) == nil:
			_, source := s.Find(move.Source)
			m.Begin(Migration{ID: move.ID, Slots: move.Slots.Set(), Ranges: rangesText(move.Slots), Source: move.Source, Target: move.Target,
				Host: source.Host, Port: n.linkPort(source.Host, source.Port)}, move.Source == self)
		}
	}
	for _, id := range m.open() {
		if s.Move(id) == nil { // this node is in another cluster by now
			m.End(id, false, "the node has left the cluster")
		}
	}
	own, _ := s.Find(self)
	if !own.Leads(self) {
		return
	}
	var others core.Slots
	for _, sh := range s.Shards {
		if sh != own {
			others.Join(&sh.Slots)
		}
	}
	for _, o := range s.Open {
		if o.Shard == own.ID { // its keys are migrating one by one
			others.Remove(o.Slot)
		}
	}
	others.Leave(&own.Strays)
	m.keep(&own.Slots)
	m.Drop(&others)
	if m.clearedStrays() != (core.Slots{}) {
		m.node.data.Start("scanning for keys in unowned slots", m.reportClearedStrays)
	}
}

// clearedStrays returns the slots for which the cluster state records stray keys on this node, but which are empty.
func (m *Migrations) clearedStrays() (empty core.Slots) {
	r := m.node.Routes.Load()
	if !r.IsPrimary || r.Shard.Strays == empty {
		return empty
	}
	for slot := range core.SlotCount {
		if r.Shard.Strays.Has(slot) && !r.state.IsOpen(slot) && m.node.store.InSlot(slot) == 0 {
			empty.Add(slot, slot)
		}
	}
	return empty
}

// reportClearedStrays commits that those slots are empty.
func (m *Migrations) reportClearedStrays() {
	n := m.node
	m.node.shared.Drain() // a request admitted while the slot was open may have added a key
	empty := m.clearedStrays()
	if empty == (core.Slots{}) {
		return
	}
	change := &cluster.Change{Change: group.Change{Action: cluster.Stable, ID: n.self()}, Slots: cluster.RangesOf(&empty), Empty: true}
	if err := n.propose(change, false); err != nil {
		m.node.log.Debug("The other nodes have not yet been notified that this node has no keys in some slots", "error", err) // retried after the next state change
	}
}

// rangesText formats the ranges of a migration as Valkey does: a single slot is written as a range too.
func rangesText(ranges cluster.Ranges) string {
	list := make([]string, len(ranges))
	for i, r := range ranges {
		list[i] = strconv.Itoa(r.First) + "-" + strconv.Itoa(r.Last)
	}
	return strings.Join(list, " ")
}

// How moves of slots follow the cluster's state.

package redis

import (
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/cluster"
	"github.com/cachesrv/cachesrv/engine/group"
)

// changed is told of every new state, when requests follow it already. It begins and ends this node's parts in moves, and removes what is left here of slots that another shard serves.
func (m *slotMoves) changed(s *cluster.State) {
	n := &m.e.cluster
	if !n.known(s) {
		return
	}
	self := n.self()
	for i := range s.Moves {
		move := &s.Moves[i]
		if move.Source != self && move.Target != self {
			continue
		}
		switch {
		case move.State != cluster.Moving:
			m.end(move.ID, move.State == cluster.Moved, move.Reason)
		case m.find(move.ID) == nil:
			_, source := s.Find(move.Source)
			m.begin(slotMove{id: move.ID, slots: move.Slots.Set(), ranges: rangesText(move.Slots), source: move.Source, target: move.Target,
				host: source.Host, port: n.linkPort(source.Host, source.Port)}, move.Source == self)
		}
	}
	for _, id := range m.open() {
		if s.Move(id) == nil { // this node is in another cluster by now
			m.end(id, false, "the node has left the cluster")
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
		if o.Shard == own.ID { // its keys come or go one by one
			others.Remove(o.Slot)
		}
	}
	others.Leave(&own.Strays)
	m.keep(&own.Slots)
	m.drop(&others)
	if m.noStrays() != (core.Slots{}) {
		m.e.data.Start("scanning for keys in unowned slots", m.lookForStrays)
	}
}

// noStrays are slots in which the others believe this node to have strays, and it has none.
func (m *slotMoves) noStrays() (empty core.Slots) {
	r := m.e.cluster.routes.Load()
	if !r.leads || r.shard.Strays == empty {
		return empty
	}
	for slot := range core.SlotCount {
		if r.shard.Strays.Has(slot) && !r.state.IsOpen(slot) && m.e.store.InSlot(slot) == 0 {
			empty.Add(slot, slot)
		}
	}
	return empty
}

// lookForStrays tells the others of such slots.
func (m *slotMoves) lookForStrays() {
	n := &m.e.cluster
	m.e.awaitAll() // a request that was admitted while the slot was open may have brought a key
	empty := m.noStrays()
	if empty == (core.Slots{}) {
		return
	}
	change := &cluster.Change{Change: group.Change{Action: cluster.Stable, ID: n.self()}, Slots: cluster.RangesOf(&empty), Empty: true}
	if err := n.propose(change, false); err != nil {
		m.e.log.Debug("The other nodes have not yet been notified that this node has no keys in some slots", "error", err) // it is tried again after the next change
	}
}

// rangesText writes ranges as valkey shows those of a move: a single slot is one too.
func rangesText(ranges cluster.Ranges) string {
	list := make([]string, len(ranges))
	for i, r := range ranges {
		list[i] = strconv.Itoa(r.First) + "-" + strconv.Itoa(r.Last)
	}
	return strings.Join(list, " ")
}

// Change: the entries of a cluster's log.

package cluster

import (
	"crypto/sha1"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/group"
)

// What a Change does, beside what a group's do. ID is the node that it is about.
const (
	Replicate    group.Action = "replicate"     // the node becomes a replica of Peer's shard; without Peer, a shard of its own without slots
	AddSlots     group.Action = "add-slots"     // the node's shard serves Slots, which nobody does
	DelSlots     group.Action = "del-slots"     // nobody serves Slots any more
	SetSlot      group.Action = "set-slot"      // the node's shard serves Slots, whoever did before
	Import       group.Action = "import"        // keys of Slots come to the node's shard from Peer's, one by one
	Migrate      group.Action = "migrate"       // keys of Slots leave the node's shard for Peer's
	Stable       group.Action = "stable"        // neither
	Down         group.Action = "down"          // the node does not answer
	Up           group.Action = "up"            // it does again
	MoveCreate   group.Action = "move-create"   // a Move begins
	MoveHandover group.Action = "move-handover" // the target of the move ID serves its slots from now on
	MoveFail     group.Action = "move-fail"     // the source of the move ID keeps them
	Together     group.Action = "together"      // all Steps or none
)

// Change is one entry. Those that a group has as well go to the shard of the member that they are about.
type Change struct {
	group.Change
	Peer   string   `json:",omitempty"` // another node
	Slots  Ranges   `json:",omitempty"`
	Back   bool     `json:",omitempty"` // Join: also if the node was forgotten
	Move   *Move    `json:",omitempty"` // MoveCreate
	Reason string   `json:",omitempty"` // MoveFail
	Steps  []Change `json:",omitempty"`
	Needed bool     `json:",omitempty"` // Replicate: only if Peer's shard has no replica
	Epoch  uint64   `json:",omitempty"` // Join: that of the cluster from which CLUSTER RESET SOFT has taken the node
	Empty  bool     `json:",omitempty"` // Stable: the shard has no keys of Slots
}

var (
	errUnknown   = errors.New("there is no such node")
	errSlotRange = errors.New("there are no such slots")
	errOwnPeer   = errors.New("both nodes are in the same shard")
	errBusySlot  = errors.New("the slot is being migrated: cancel the migration, or wait for it to finish")
	errServes    = errors.New("the node serves slots: move them away first")
	errNoLead    = errors.New("the shard has no primary yet: try again")
	errLiveOwner = errors.New("the node is running and serves slots: move them away first")

	// ErrSo is no failure: somebody else has asked for the same before.
	ErrSo = errors.New("it is so already")

	// ErrGone is what a node is told that was forgotten.
	ErrGone = errors.New("the cluster has forgotten this node: CLUSTER MEET brings it back, CLUSTER RESET makes it a cluster of its own")
)

// SlotError tells of a slot that is not as a change needs it.
type SlotError struct {
	Slot int
	Busy bool // it is served, else it is not
}

func (e SlotError) Error() string {
	if e.Busy {
		return fmt.Sprintf("Slot %d is already busy", e.Slot)
	}
	return fmt.Sprintf("Slot %d is already unassigned", e.Slot)
}

// keptGone is how many forgotten nodes are remembered.
const keptGone = 1000

// Apply gives the state behind a change. After an error nothing has changed.
func (s *State) Apply(c *Change) (*State, error) {
	n := *s
	n.Version++
	n.Shards = slices.Clone(s.Shards)
	if err := n.change(c); err != nil {
		return s, err
	}
	n.failMoves()
	n.shut()
	return &n, nil
}

func (s *State) change(c *Change) error {
	for _, r := range c.Slots {
		if r.First < 0 || r.Last < r.First || r.Last >= core.SlotCount {
			return errSlotRange
		}
	}
	set := c.Slots.Set()
	switch c.Action {
	case group.Join:
		return s.join(c, &set)
	case MoveCreate:
		if c.Move == nil {
			return errNoMove
		}
		return s.beginMove(*c.Move)
	case MoveHandover:
		return s.endMove(c.ID, Moved, "")
	case MoveFail:
		return s.endMove(c.ID, Failed, c.Reason)
	case Together:
		for i := range c.Steps {
			if err := s.change(&c.Steps[i]); err != nil && !errors.Is(err, ErrSo) {
				return err
			}
		}
		return nil
	case DelSlots:
		s.strand(func(o Opening) bool { return !o.Import && set.Has(o.Slot) })
		return s.free(&set)
	}
	sh, _ := s.Find(c.ID)
	if sh == nil {
		if c.Action == group.Forget && has(s.Gone, c.ID) {
			return ErrSo
		}
		return errUnknown
	}
	switch c.Action {
	case group.Forget:
		return s.forget(sh, c)
	case group.Admit, group.Drop, group.Promote, group.Upgrade:
		return s.shardChange(sh, c)
	case Down, Up:
		if s.IsDown(c.ID) == (c.Action == Down) {
			return ErrSo
		}
		s.Down = without(s.Down, c.ID)
		if c.Action == Down {
			s.Down = append(s.Down, c.ID)
		}
		return nil
	case Replicate:
		return s.replicate(sh, c)
	case AddSlots:
		for _, other := range s.Shards {
			if slot := common(&other.Slots, &set); slot >= 0 {
				return SlotError{slot, true}
			}
		}
		s.own(&set, sh.ID)
		return nil
	case SetSlot:
		if err := s.unmoved(&set); err != nil {
			return err
		}
		if had := sh.Slots; had == union(&had, &set) && !s.anyOpen(&set) {
			return ErrSo
		}
		s.own(&set, sh.ID)
		return nil
	case Import, Migrate, Stable:
		return s.open(sh, c, &set)
	}
	return fmt.Errorf("unknown change %q: another node runs a newer version", c.Action)
}

// part gives a copy of a shard that may be changed.
func (s *State) part(id string) *Shard {
	for i, sh := range s.Shards {
		if sh.ID == id {
			n := *sh
			s.Shards[i] = &n
			return &n
		}
	}
	return nil
}

// shardChange hands a change to the group of a shard. Versions and terms are the cluster's, so that those of two shards are never taken for each other.
func (s *State) shardChange(sh *Shard, c *Change) error {
	before := *sh.Group
	before.Version = s.Version - 1
	after, err := before.Apply(&c.Change)
	if err != nil {
		return err
	}
	if after.Term != before.Term {
		s.Epoch++
		after.Term = s.Epoch
		s.Down = without(s.Down, after.Primary)
	}
	s.part(sh.ID).Group = after
	return nil
}

// join takes a node in, with the slots that it has served alone. A new one is a shard of its own.
func (s *State) join(c *Change, set *core.Slots) error {
	m := &c.Member
	if has(s.Gone, m.ID) && !c.Back {
		return ErrGone
	}
	for _, other := range s.Members() {
		if other.With(m) {
			s.lose(other)
		}
	}
	s.Gone = without(s.Gone, m.ID)
	s.Down = without(s.Down, m.ID)
	s.Epoch = max(s.Epoch, c.Epoch)
	sh, _ := s.Find(m.ID)
	if sh == nil {
		for _, other := range s.Shards {
			take(set, &other.Slots)
		}
		sum := sha1.Sum([]byte(m.ID + strconv.FormatUint(s.Version, 10)))
		sh = &Shard{ID: hex.EncodeToString(sum[:]), Slots: *set, Group: &group.State{}}
		s.Shards = append(s.Shards, sh)
	}
	return s.shardChange(sh, c)
}

// lose takes note that another node is where one was. That may come back elsewhere, all may have changed places, so it keeps its slots and its shard.
func (s *State) lose(m group.Member) {
	m.Host, m.Port, m.Control, m.TLSPort, m.Clients = "", 0, 0, 0, group.Front{}
	m.Boot = "" // its process has ended
	sh, _ := s.Find(m.ID)
	_ = s.shardChange(sh, &Change{Change: group.Change{Action: group.Join, ID: m.ID, Member: m}})
	s.Down = append(without(s.Down, m.ID), m.ID)
}

// forget removes a node that will not come back by itself. One that serves slots has to be down: else it would go on.
func (s *State) forget(sh *Shard, c *Change) error {
	if sh.Leads(c.ID) && !sh.Empty() && !s.IsDown(c.ID) {
		return errLiveOwner
	}
	s.remove(sh, c.ID)
	s.Gone = append(without(s.Gone, c.ID), c.ID)
	s.Gone = s.Gone[max(0, len(s.Gone)-keptGone):]
	return nil
}

// remove takes a node out of its shard, which ends with its last one.
func (s *State) remove(sh *Shard, id string) {
	s.Down = without(s.Down, id)
	if len(sh.Group.Members) == 1 {
		s.Shards = slices.DeleteFunc(s.Shards, func(o *Shard) bool { return o.ID == sh.ID })
		return
	}
	_ = s.shardChange(sh, &Change{Change: group.Change{Action: group.Forget, ID: id}})
}

func (s *State) replicate(sh *Shard, c *Change) error {
	to, _ := s.Find(c.Peer)
	_, m := s.Find(c.ID)
	switch {
	case c.Peer == "" && sh.Leads(c.ID):
		return ErrSo
	case c.Peer == "":
		self := *m
		s.remove(sh, c.ID)
		return s.join(&Change{Change: group.Change{Action: group.Join, ID: c.ID, Member: self}}, &core.Slots{})
	case to == nil:
		return errUnknown
	case to.ID == sh.ID && !sh.Leads(c.ID), c.Needed && len(s.replicas(to)) > 0:
		return ErrSo
	case to.ID == sh.ID:
		return errOwnPeer
	case sh.Leads(c.ID) && !sh.Empty():
		return errServes
	case to.Group.Primary == "":
		return errNoLead
	}
	come := []group.Member{*m}
	if sh.Leads(c.ID) { // its replicas come along: without slots there is nothing for them to stay for
		come = sh.Group.Members
		s.Shards = slices.DeleteFunc(s.Shards, func(o *Shard) bool { return o.ID == sh.ID })
	} else {
		s.remove(sh, c.ID)
	}
	for _, o := range come {
		if err := s.shardChange(s.Shard(to.ID), &Change{Change: group.Change{Action: group.Join, ID: o.ID, Member: o}}); err != nil {
			return err
		}
	}
	return nil
}

// own gives slots to a shard, whoever had them, and closes them.
func (s *State) own(set *core.Slots, shard string) {
	for _, sh := range slices.Clone(s.Shards) {
		left := sh.Slots
		if left.Leave(set); left == (core.Slots{}) && !sh.Empty() && sh.ID != shard {
			p := s.part(sh.ID)
			p.Heir, p.Emptied = shard, s.Version
		}
	}
	_ = s.free(set)
	s.Open = slices.DeleteFunc(slices.Clone(s.Open), func(o Opening) bool { return o.Shard == shard && set.Has(o.Slot) })
	if sh := s.part(shard); sh != nil {
		give(&sh.Slots, set)
		sh.Strays.Leave(set)
		sh.Heir = ""
	}
}

// strand notes, before some openings end, that their shards may have keys which would otherwise be taken for copies of another shard's.
func (s *State) strand(ends func(Opening) bool) {
	for _, o := range s.Open {
		if ends(o) {
			if sh := s.part(o.Shard); sh != nil {
				sh.Strays.Add(o.Slot, o.Slot)
			}
		}
	}
}

// free takes slots from whoever has them. A shard to which keys of them come may have some already, and would remove them if it did not count as that any more.
func (s *State) free(set *core.Slots) error {
	if err := s.unmoved(set); err != nil {
		return err
	}
	rest := *set
	for _, sh := range slices.Clone(s.Shards) {
		if common(&sh.Slots, set) >= 0 {
			take(&rest, &sh.Slots)
			take(&s.part(sh.ID).Slots, set)
		}
	}
	s.Open = slices.DeleteFunc(slices.Clone(s.Open), func(o Opening) bool { return !o.Import && set.Has(o.Slot) })
	if left := RangesOf(&rest); len(left) > 0 {
		return SlotError{left[0].First, false}
	}
	return nil
}

func (s *State) unmoved(set *core.Slots) error {
	for _, m := range s.Moves {
		if theirs := m.Slots.Set(); m.State == Moving && common(&theirs, set) >= 0 {
			return errBusySlot
		}
	}
	return nil
}

// open has keys of slots move one by one, or ends that.
func (s *State) open(sh *Shard, c *Change, set *core.Slots) error {
	peer := ""
	if c.Action != Stable {
		to, _ := s.Find(c.Peer)
		if to == nil {
			return errUnknown
		}
		if to.ID == sh.ID {
			return errOwnPeer
		}
		peer = to.ID
	}
	if err := s.unmoved(set); err != nil {
		return err
	}
	if c.Empty {
		s.part(sh.ID).Strays.Leave(set)
		return nil
	}
	in := c.Action == Import
	if c.Action == Stable {
		s.strand(func(o Opening) bool { return o.Import && o.Shard == sh.ID && set.Has(o.Slot) })
	}
	s.Open = slices.DeleteFunc(slices.Clone(s.Open), func(o Opening) bool {
		return set.Has(o.Slot) && o.Shard == sh.ID && (o.Import == in || c.Action == Stable)
	})
	if c.Action == Stable {
		return nil
	}
	for _, r := range c.Slots {
		for slot := r.First; slot <= r.Last; slot++ {
			s.Open = append(s.Open, Opening{slot, sh.ID, in, peer})
		}
	}
	return nil
}

// shut ends openings of shards that are gone, or that lead to them.
func (s *State) shut() {
	lost := func(o Opening) bool { return s.Shard(o.Shard) == nil || s.Shard(o.Peer) == nil }
	if slices.ContainsFunc(s.Open, lost) {
		s.strand(func(o Opening) bool { return o.Import && lost(o) })
		s.Open = slices.DeleteFunc(slices.Clone(s.Open), lost)
	}
}

func (s *State) anyOpen(set *core.Slots) bool {
	return slices.ContainsFunc(s.Open, func(o Opening) bool { return set.Has(o.Slot) })
}

func union(a, b *core.Slots) core.Slots {
	sum := *a
	give(&sum, b)
	return sum
}

func without(list []string, id string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(x string) bool { return x == id })
}

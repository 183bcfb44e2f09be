// Change: an entry of the cluster's Raft log, and how it is applied.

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

// The actions that a cluster adds to those of a group. Change.ID is the node that they apply to.
const (
	Replicate    group.Action = "replicate"     // make the node a replica in Peer's shard; without Peer, a new empty shard
	AddSlots     group.Action = "add-slots"     // assign unassigned Slots to the node's shard
	DelSlots     group.Action = "del-slots"     // unassign Slots
	SetSlot      group.Action = "set-slot"      // assign Slots to the node's shard, from any owner
	Import       group.Action = "import"        // mark Slots as importing from Peer's shard
	Migrate      group.Action = "migrate"       // mark Slots as migrating to Peer's shard
	Stable       group.Action = "stable"        // clear the importing and migrating marks
	Down         group.Action = "down"          // the node is unreachable
	Up           group.Action = "up"            // the node is reachable again
	MoveCreate   group.Action = "move-create"   // start a slot migration
	MoveHandover group.Action = "move-handover" // complete migration ID: the target owns its slots
	MoveFail     group.Action = "move-fail"     // cancel migration ID: the source keeps its slots
	Together     group.Action = "together"      // apply Steps atomically
)

// Change is one log entry. Group actions are passed to the shard of the member that they apply to.
type Change struct {
	group.Change
	Peer   string   `json:",omitempty"` // another node
	Slots  Ranges   `json:",omitempty"`
	Back   bool     `json:",omitempty"` // Join: even if the node was forgotten
	Move   *Move    `json:",omitempty"` // MoveCreate
	Reason string   `json:",omitempty"` // MoveFail
	Steps  []Change `json:",omitempty"`
	Needed bool     `json:",omitempty"` // Replicate: only if Peer's shard has no replica
	Epoch  uint64   `json:",omitempty"` // Join: the epoch of the cluster that the node left with CLUSTER RESET SOFT
	Empty  bool     `json:",omitempty"` // Stable: the shard has no keys of Slots
}

var (
	errUnknown   = errors.New("there is no such node")
	errSlotRange = errors.New("there are no such slots")
	errOwnPeer   = errors.New("both nodes are in the same shard")
	errBusySlot  = errors.New("the slot is being migrated: cancel the migration, or wait for it to finish")
	errServes    = errors.New("the node serves slots: move them away first")
	errNoPrimary = errors.New("the shard has no primary yet: try again")
	errLiveOwner = errors.New("the node is running and serves slots: move them away first")

	// ErrSo means that the change is already in effect. It is not a failure.
	ErrSo = errors.New("it is so already")

	// ErrGone is returned to a forgotten node that tries to rejoin.
	ErrGone = errors.New("the cluster has forgotten this node: CLUSTER MEET brings it back, CLUSTER RESET makes it a cluster of its own")
)

// SlotError reports a slot whose assignment conflicts with a change.
type SlotError struct {
	Slot int
	Busy bool // the slot is assigned; false: it is unassigned
}

func (e SlotError) Error() string {
	if e.Busy {
		return fmt.Sprintf("Slot %d is already busy", e.Slot)
	}
	return fmt.Sprintf("Slot %d is already unassigned", e.Slot)
}

// maxForgotten is the number of forgotten nodes that the state remembers.
const maxForgotten = 1000

// Apply returns the state after a change. On an error it returns the unchanged state.
func (s *State) Apply(c *Change) (*State, error) {
	n := *s
	n.Version++
	n.Shards = slices.Clone(s.Shards)
	if err := n.change(c); err != nil {
		return s, err
	}
	n.failMoves()
	n.dropDanglingMarks()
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
		s.markStrays(func(o Opening) bool { return !o.Import && set.Has(o.Slot) })
		return s.unassign(&set)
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
			if slot := firstCommon(&other.Slots, &set); slot >= 0 {
				return SlotError{slot, true}
			}
		}
		s.assign(&set, sh.ID)
		return nil
	case SetSlot:
		if err := s.checkNotMigrating(&set); err != nil {
			return err
		}
		if had := sh.Slots; had == union(&had, &set) && !s.anyMarked(&set) {
			return ErrSo
		}
		s.assign(&set, sh.ID)
		return nil
	case Import, Migrate, Stable:
		return s.markSlots(sh, c, &set)
	}
	return fmt.Errorf("unknown change %q: another node runs a newer version", c.Action)
}

// mutableShard replaces a shard with a copy that may be modified, and returns the copy.
func (s *State) mutableShard(id string) *Shard {
	for i, sh := range s.Shards {
		if sh.ID == id {
			n := *sh
			s.Shards[i] = &n
			return &n
		}
	}
	return nil
}

// shardChange applies a change to a shard's group. Versions and terms come from the cluster, so they are unique across
// shards.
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
	s.mutableShard(sh.ID).Group = after
	return nil
}

// join adds a node. A new node becomes a shard, with those of its slots that are still unassigned.
func (s *State) join(c *Change, set *core.Slots) error {
	m := &c.Member
	if has(s.Gone, m.ID) && !c.Back {
		return ErrGone
	}
	for _, other := range s.Members() {
		if other.With(m) {
			s.clearAddress(other)
		}
	}
	s.Gone = without(s.Gone, m.ID)
	s.Down = without(s.Down, m.ID)
	s.Epoch = max(s.Epoch, c.Epoch)
	sh, _ := s.Find(m.ID)
	if sh == nil {
		for _, other := range s.Shards {
			subtract(set, &other.Slots)
		}
		sum := sha1.Sum([]byte(m.ID + strconv.FormatUint(s.Version, 10)))
		sh = &Shard{ID: hex.EncodeToString(sum[:]), Slots: *set, Group: &group.State{}}
		s.Shards = append(s.Shards, sh)
	}
	return s.shardChange(sh, c)
}

// clearAddress handles a node whose address another node has taken. It keeps its slots and its shard, because it may
// return at another address, for example when all nodes have swapped addresses.
func (s *State) clearAddress(m group.Member) {
	m.Host, m.Port, m.Control, m.TLSPort, m.Clients = "", 0, 0, 0, group.Front{}
	m.Boot = "" // its process has ended
	sh, _ := s.Find(m.ID)
	_ = s.shardChange(sh, &Change{Change: group.Change{Action: group.Join, ID: m.ID, Member: m}})
	s.Down = append(without(s.Down, m.ID), m.ID)
}

// forget removes a node and keeps it from rejoining automatically. A primary with slots has to be down, or it would
// continue to serve them.
func (s *State) forget(sh *Shard, c *Change) error {
	if sh.Leads(c.ID) && !sh.Empty() && !s.IsDown(c.ID) {
		return errLiveOwner
	}
	s.remove(sh, c.ID)
	s.Gone = append(without(s.Gone, c.ID), c.ID)
	s.Gone = s.Gone[max(0, len(s.Gone)-maxForgotten):]
	return nil
}

// remove takes a node out of its shard, and deletes the shard with its last node.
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
		return errNoPrimary
	}
	moving := []group.Member{*m}
	if sh.Leads(c.ID) { // its replicas move with it, because the shard has no slots
		moving = sh.Group.Members
		s.Shards = slices.DeleteFunc(s.Shards, func(o *Shard) bool { return o.ID == sh.ID })
	} else {
		s.remove(sh, c.ID)
	}
	for _, o := range moving {
		if err := s.shardChange(s.Shard(to.ID), &Change{Change: group.Change{Action: group.Join, ID: o.ID, Member: o}}); err != nil {
			return err
		}
	}
	return nil
}

// assign gives slots to a shard, whatever their owner, and clears that shard's importing marks for them.
func (s *State) assign(set *core.Slots, shard string) {
	for _, sh := range slices.Clone(s.Shards) {
		left := sh.Slots
		if left.Leave(set); left == (core.Slots{}) && !sh.Empty() && sh.ID != shard {
			p := s.mutableShard(sh.ID)
			p.Heir, p.Emptied = shard, s.Version
		}
	}
	_ = s.unassign(set)
	s.Open = slices.DeleteFunc(slices.Clone(s.Open), func(o Opening) bool { return o.Shard == shard && set.Has(o.Slot) })
	if sh := s.mutableShard(shard); sh != nil {
		addAll(&sh.Slots, set)
		sh.Strays.Leave(set)
		sh.Heir = ""
	}
}

// markStrays records, before the selected marks are cleared, that their shards may hold the only copy of some keys.
// Such keys would otherwise be deleted as leftovers.
func (s *State) markStrays(ends func(Opening) bool) {
	for _, o := range s.Open {
		if ends(o) {
			if sh := s.mutableShard(o.Shard); sh != nil {
				sh.Strays.Add(o.Slot, o.Slot)
			}
		}
	}
}

// unassign takes slots from their owners. Importing marks stay: the importing shard may already hold keys, which it
// would otherwise delete.
func (s *State) unassign(set *core.Slots) error {
	if err := s.checkNotMigrating(set); err != nil {
		return err
	}
	rest := *set
	for _, sh := range slices.Clone(s.Shards) {
		if firstCommon(&sh.Slots, set) >= 0 {
			subtract(&rest, &sh.Slots)
			subtract(&s.mutableShard(sh.ID).Slots, set)
		}
	}
	s.Open = slices.DeleteFunc(slices.Clone(s.Open), func(o Opening) bool { return !o.Import && set.Has(o.Slot) })
	if left := RangesOf(&rest); len(left) > 0 {
		return SlotError{left[0].First, false}
	}
	return nil
}

func (s *State) checkNotMigrating(set *core.Slots) error {
	for _, m := range s.Moves {
		if theirs := m.Slots.Set(); m.State == Moving && firstCommon(&theirs, set) >= 0 {
			return errBusySlot
		}
	}
	return nil
}

// markSlots sets or clears the importing or migrating mark of slots, for key-by-key migration.
func (s *State) markSlots(sh *Shard, c *Change, set *core.Slots) error {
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
	if err := s.checkNotMigrating(set); err != nil {
		return err
	}
	if c.Empty {
		s.mutableShard(sh.ID).Strays.Leave(set)
		return nil
	}
	in := c.Action == Import
	if c.Action == Stable {
		s.markStrays(func(o Opening) bool { return o.Import && o.Shard == sh.ID && set.Has(o.Slot) })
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

// dropDanglingMarks clears the marks whose shard or peer no longer exists.
func (s *State) dropDanglingMarks() {
	lost := func(o Opening) bool { return s.Shard(o.Shard) == nil || s.Shard(o.Peer) == nil }
	if slices.ContainsFunc(s.Open, lost) {
		s.markStrays(func(o Opening) bool { return o.Import && lost(o) })
		s.Open = slices.DeleteFunc(slices.Clone(s.Open), lost)
	}
}

func (s *State) anyMarked(set *core.Slots) bool {
	return slices.ContainsFunc(s.Open, func(o Opening) bool { return set.Has(o.Slot) })
}

func union(a, b *core.Slots) core.Slots {
	sum := *a
	addAll(&sum, b)
	return sum
}

func without(list []string, id string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(x string) bool { return x == id })
}

// State: the replicated state of a cluster.

package cluster

import (
	"slices"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/group"
)

// State is immutable: Apply returns a new one, so callers may keep it.
type State struct {
	Version uint64
	Epoch   uint64    // the highest term of any shard; terms are unique across shards
	Shards  []*Shard  // in order of creation
	Open    []Opening // importing and migrating marks of CLUSTER SETSLOT
	Moves   []Move    // oldest first, including recently finished ones
	Down    []string  // unreachable nodes
	Gone    []string  // recently forgotten nodes, which may not rejoin automatically
}

// Shard is a primary and its replicas, and the slots that they serve.
type Shard struct {
	ID    string
	Slots core.Slots
	Group *group.State

	// Strays are slots that the shard does not own, but of which it may hold the only copy of some keys, because a
	// key-by-key migration was interrupted.
	Strays core.Slots `json:",omitzero"`

	Heir    string `json:",omitempty"` // the shard that took the last slot of this one
	Emptied uint64 `json:",omitempty"` // the state's version at that time
}

// Opening marks a slot as importing or migrating in one shard. The peer has a mark only if one was set there too.
type Opening struct {
	Slot   int
	Shard  string // the shard that has the mark
	Import bool   // importing; false: migrating
	Peer   string // the shard at the other end
}

// Find returns a node and its shard, or nil.
func (s *State) Find(id string) (*Shard, *group.Member) {
	for _, sh := range s.Shards {
		if m := sh.Group.Find(id); m != nil {
			return sh, m
		}
	}
	return nil, nil
}

// Shard returns the shard with an ID, or nil.
func (s *State) Shard(id string) *Shard {
	for _, sh := range s.Shards {
		if sh.ID == id {
			return sh
		}
	}
	return nil
}

// Lead returns the shard's primary, or nil. A restarting primary counts until another node is promoted.
func (sh *Shard) Lead() *group.Member {
	if m := sh.Group.Find(sh.Group.Primary); m != nil {
		return m
	}
	if len(sh.Group.Members) == 1 { // it has just joined, and tools must not mistake it for a replica
		return &sh.Group.Members[0]
	}
	return sh.Group.Find(sh.Group.Last)
}

// Leads reports whether a node is the shard's primary.
func (sh *Shard) Leads(id string) bool {
	m := sh.Lead()
	return m != nil && m.ID == id
}

// Empty reports whether the shard owns no slots.
func (sh *Shard) Empty() bool { return sh.Slots == core.Slots{} }

// IsDown reports whether a node is unreachable.
func (s *State) IsDown(id string) bool { return has(s.Down, id) }

// Members returns all nodes.
func (s *State) Members() (list []group.Member) {
	for _, sh := range s.Shards {
		list = append(list, sh.Group.Members...)
	}
	return list
}

// IsOpen reports whether any shard has marked a slot as importing or migrating.
func (s *State) IsOpen(slot int) bool {
	return slices.ContainsFunc(s.Open, func(o Opening) bool { return o.Slot == slot })
}

// Receives reports whether a shard has importing slots or is the target of a running migration.
func (s *State) Receives(sh *Shard) bool {
	return slices.ContainsFunc(s.Open, func(o Opening) bool { return o.Import && o.Shard == sh.ID }) ||
		slices.ContainsFunc(s.Moves, func(m Move) bool { return m.State == Moving && sh.Group.Find(m.Target) != nil })
}

func has(list []string, id string) bool {
	for _, x := range list {
		if x == id {
			return true
		}
	}
	return false
}

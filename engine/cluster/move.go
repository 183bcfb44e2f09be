// Move: atomic migration of slot ranges to another shard.

package cluster

import (
	"errors"
	"fmt"
	"slices"

	"github.com/cachesrv/cachesrv/core"
)

// Move is a slot migration. Source and Target are the primaries at its start; a failover in either shard fails it.
type Move struct {
	ID     string
	Slots  Ranges
	Source string // node ID
	Target string // node ID
	State  MoveState
	Reason string `json:",omitempty"` // why it failed
}

// MoveState is the progress of a migration.
type MoveState string

const (
	Moving MoveState = "moving" // in progress: the source owns the slots
	Moved  MoveState = "moved"  // complete: the target owns them
	Failed MoveState = "failed" // cancelled: the source keeps them
)

// keptMoves is the number of migrations beyond which finished ones are dropped from the state.
const keptMoves = 100

var (
	errMoveOver   = errors.New("the migration has ended")
	errMoveKnown  = errors.New("a migration of that name exists")
	errNoMove     = errors.New("there is no such migration")
	errMoveOwner  = errors.New("the source does not serve all of these slots")
	errMoveTarget = errors.New("the target is not the primary of another shard")
	errMoveBusy   = errors.New("one of these slots is already being migrated")
	errMoveNone   = errors.New("a migration needs at least one slot")
)

// Move returns the migration with an ID, or nil.
func (s *State) Move(id string) *Move {
	for i := range s.Moves {
		if s.Moves[i].ID == id {
			return &s.Moves[i]
		}
	}
	return nil
}

// Busy reports whether a slot is part of a running migration.
func (s *State) Busy(slot int) bool {
	return slices.ContainsFunc(s.Moves, func(m Move) bool {
		return m.State == Moving && slices.ContainsFunc(m.Slots, func(r Range) bool { return r.First <= slot && slot <= r.Last })
	})
}

func (s *State) beginMove(m Move) error {
	m.State, m.Reason = Moving, ""
	set := m.Slots.Set()
	m.Slots = RangesOf(&set)
	from, _ := s.Find(m.Source)
	to, _ := s.Find(m.Target)
	rest := set
	switch {
	case s.Move(m.ID) != nil:
		return errMoveKnown
	case set == core.Slots{}:
		return errMoveNone
	case from == nil || !from.Leads(m.Source):
		return errMoveOwner
	case to == nil || to == from || !to.Leads(m.Target):
		return errMoveTarget
	case from.Group.Primary != m.Source || to.Group.Primary != m.Target: // one of them has just restarted
		return errNoPrimary
	}
	if subtract(&rest, &from.Slots); rest != (core.Slots{}) {
		return errMoveOwner
	}
	if slices.ContainsFunc(s.Open, func(o Opening) bool { return set.Has(o.Slot) }) {
		return errMoveBusy
	}
	for _, other := range s.Moves {
		if theirs := other.Slots.Set(); other.State == Moving && firstCommon(&theirs, &set) >= 0 {
			return errMoveBusy
		}
	}
	s.Moves = append(slices.Clone(s.Moves), m)
	for over := len(s.Moves) - keptMoves; over > 0; over-- {
		at := slices.IndexFunc(s.Moves, func(m Move) bool { return m.State != Moving })
		if at < 0 {
			break
		}
		s.Moves = slices.Delete(s.Moves, at, at+1)
	}
	return nil
}

// endMove completes or cancels a migration.
func (s *State) endMove(id string, end MoveState, reason string) error {
	s.Moves = slices.Clone(s.Moves)
	m := s.Move(id)
	switch {
	case m == nil:
		return errNoMove
	case m.State == end:
		return ErrSo
	case m.State == Failed && m.Reason != "":
		return fmt.Errorf("%w: %s", errMoveOver, m.Reason)
	case m.State != Moving:
		return errMoveOver
	}
	m.State, m.Reason = end, reason
	if end == Moved {
		set := m.Slots.Set()
		to, _ := s.Find(m.Target)
		s.assign(&set, to.ID)
	}
	return nil
}

// failMoves cancels the migrations whose source or target is no longer a primary.
func (s *State) failMoves() {
	for _, m := range s.Moves {
		from, _ := s.Find(m.Source)
		to, _ := s.Find(m.Target)
		switch {
		case m.State != Moving:
		case from == nil || from.Group.Primary != m.Source:
			_ = s.endMove(m.ID, Failed, "the source is not the primary of its shard any more")
		case to == nil || to.Group.Primary != m.Target:
			_ = s.endMove(m.ID, Failed, "the target is not the primary of its shard any more")
		}
	}
}

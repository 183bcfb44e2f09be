// Silences: members that the leader of the consensus does not reach, and since when.

package member

import (
	"time"

	"github.com/hashicorp/raft"
)

// silences belong to the goroutine that arranges who votes.
type silences struct {
	since  map[string]time.Time // by member: when it was last heard of
	leader string               // whom this member followed before it began to lead; "": nobody
	heard  time.Time            // when it last heard of that one
}

// follow takes note of a leader while this member does not lead.
func (s *silences) follow(leader string, heard time.Time) {
	s.since = nil
	if leader != "" {
		s.leader, s.heard = leader, heard
	}
}

// begin takes note of a member that does not answer. Who led before has been silent since before the election.
func (s *silences) begin(id string, heard time.Time) {
	if _, known := s.since[id]; known {
		return
	}
	if id == s.leader {
		heard, s.leader = s.heard, ""
	}
	if s.since == nil {
		s.since = map[string]time.Time{}
	}
	s.since[id] = heard
}

// over gives those that have been silent for longer than others have patience, once. answered is when a member has last done that.
func (s *silences) over(patience time.Duration, answered func(id string) time.Time) (ids []string) {
	for id, heard := range s.since {
		if answered(id).After(heard) {
			delete(s.since, id)
		} else if time.Since(heard) >= patience*5/4 { // it may think that it has heard of the leader a bit later
			delete(s.since, id)
			ids = append(ids, id)
		}
	}
	return ids
}

// tellSilent has the others know of them. Of a member that stands still raft says only every few seconds that it does not answer, so this is looked at in between too.
func (m *Member) tellSilent(s *silences) {
	if m.o.Patience == nil || !m.consensus.leads() {
		return
	}
	for _, id := range s.over(m.o.Patience(), func(id string) time.Time { return m.consensus.wire.confirmed(raft.ServerID(id)) }) {
		if entry := m.Agreed().(Census).Answers(id, false); entry != nil {
			m.log.Warn("A member does not respond", "member", id)
			m.background(entry)
		}
	}
}

// Failure detection: the members that the Raft leader cannot reach, and since when.

package member

import (
	"time"

	"github.com/hashicorp/raft"
)

// silences tracks unresponsive members. The arrange goroutine owns it.
type silences struct {
	since  map[string]time.Time // by member: the last contact
	leader string               // the leader that this member followed before its own election; "": none
	heard  time.Time            // the last contact with that leader
}

// follow records the leader while this member is a follower.
func (s *silences) follow(leader string, heard time.Time) {
	s.since = nil
	if leader != "" {
		s.leader, s.heard = leader, heard
	}
}

// begin records an unresponsive member. The previous leader has been silent since before the election.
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

// over returns, once each, the members whose silence has exceeded the timeout. answered returns when a member last
// responded.
func (s *silences) over(timeout time.Duration, answered func(id string) time.Time) (ids []string) {
	for id, heard := range s.since {
		if answered(id).After(heard) {
			delete(s.since, id)
		} else if time.Since(heard) >= timeout*5/4 { // the member may date its last contact with the leader slightly later
			delete(s.since, id)
			ids = append(ids, id)
		}
	}
	return ids
}

// reportUnresponsive proposes marking those members as unresponsive. Raft reports failed heartbeats to a paused member only
// every few seconds, so this is also called periodically.
func (m *Member) reportUnresponsive(s *silences) {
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

// Leadership history: until when earlier Raft leaders were acknowledged. A time-based grant that a leader makes outside
// the log must expire before the next leader makes a conflicting one.

package member

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// led records when this member last acknowledged a leader, including itself. A new process assumes that its predecessor
// acknowledged one until the start.
type led struct {
	mu     sync.Mutex // guards what follows
	term   uint64     // of the latest leader
	last   time.Time
	before time.Time // last, for all earlier leaders
}

var errDeposed = errors.New("another member is the Raft leader")

// acknowledge records an acknowledgement before it is sent. It returns false if there is a newer leader, which may
// already have been promised that no more are sent.
func (l *led) acknowledge(term uint64, at time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if term > l.term {
		l.term, l.before = term, l.last
	}
	if at.After(l.last) {
		l.last = at
	}
	return term == l.term
}

// since returns how long ago a leader of an earlier term was last acknowledged. It returns false if this member does
// not follow that term's leader yet, and so may still acknowledge another one.
func (l *led) since(term uint64) (time.Duration, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return time.Since(l.before), term == l.term
}

// Confirmed returns a time at which this member was certainly the Raft leader: a quorum has acknowledged requests sent
// then or later. It is zero if this member is not the leader, or has no such quorum yet.
func (m *Member) Confirmed() time.Time {
	term := m.consensus.raft.CurrentTerm()
	var at []time.Time
	for _, s := range m.consensus.servers() {
		switch {
		case s.Suffrage != raft.Voter:
		case string(s.ID) == m.id:
			at = append(at, time.Now())
		default:
			at = append(at, m.consensus.wire.confirmed(s.ID))
		}
	}
	slices.SortFunc(at, time.Time.Compare)
	if len(at) == 0 || !m.consensus.leads() || !m.consensus.wire.led.acknowledge(term, at[(len(at)-1)/2]) {
		return time.Time{}
	}
	return at[(len(at)-1)/2]
}

// Deposed returns an upper bound of every time that Confirmed has returned, or will return, on earlier leaders. It asks
// the voters; known is false if no quorum follows this leader yet.
func (m *Member) Deposed() (last time.Time, known bool) {
	term := m.consensus.raft.CurrentTerm()
	servers := m.consensus.servers()
	votes, follow, answers := 0, 0, make(chan time.Time, len(servers))
	for _, s := range servers {
		if s.Suffrage == raft.Voter {
			votes++
			m.start("search for other leaders", func() { answers <- m.lastEarlierLeader(s, term) })
		}
	}
	for range votes {
		select {
		case at := <-answers:
			if at.IsZero() {
				continue
			}
			if follow++; at.After(last) {
				last = at
			}
		case <-m.quit:
			return last, false
		}
		if 2*follow > votes { // the others may be down
			return last, m.consensus.leads() && m.consensus.raft.CurrentTerm() == term
		}
	}
	return last, false
}

// lastEarlierLeader returns when a member last acknowledged a leader before this one, which leads in term; zero if that
// is unknown.
func (m *Member) lastEarlierLeader(s raft.Server, term uint64) time.Time {
	if string(s.ID) == m.id {
		own := &m.consensus.wire.led
		own.acknowledge(term, time.Time{})
		ago, _ := own.since(term)
		return time.Now().Add(-ago)
	}
	_, at, _ := strings.Cut(string(s.Address), "@")
	r, err := m.ask(string(s.ID), at, &request{Led: term})
	if err != nil || !r.Acknowledged {
		return time.Time{}
	}
	return time.Now().Add(-r.Ago)
}

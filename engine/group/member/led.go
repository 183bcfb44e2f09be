// Who led the consensus until when. What a leader grants to others by the clock, outside of the log, has to be over before the next one gives it to somebody else.

package member

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// led is when this member has last acknowledged leaders, itself among them. A process that has started may have acknowledged one until then.
type led struct {
	mu     sync.Mutex // guards what follows
	term   uint64     // of the latest leader
	last   time.Time
	before time.Time // the same of all leaders before it
}

var errDeposed = errors.New("another member is the Raft leader")

// acknowledge takes note of an acknowledgement before it is given. false: there is a newer leader, who may have been told already that there will be none.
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

// since tells how long ago a leader before that of a term was last acknowledged; false: this member does not follow that one yet, so it may still acknowledge another one.
func (l *led) since(term uint64) (time.Duration, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return time.Since(l.before), term == l.term
}

// Confirmed is a time at which this member certainly led the consensus: more than half of those that vote have acknowledged what it sent them then or later. Zero: it does not lead, or nobody has yet.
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

// Deposed is a time behind everything that Confirmed has said, or will say, to members that led before this one. It asks those that vote; false: not enough of them follow this one by now.
func (m *Member) Deposed() (last time.Time, known bool) {
	term := m.consensus.raft.CurrentTerm()
	servers := m.consensus.servers()
	votes, follow, answers := 0, 0, make(chan time.Time, len(servers))
	for _, s := range servers {
		if s.Suffrage == raft.Voter {
			votes++
			m.start("search for other leaders", func() { answers <- m.unled(s, term) })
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
		if 2*follow > votes { // the others may be gone
			return last, m.consensus.leads() && m.consensus.raft.CurrentTerm() == term
		}
	}
	return last, false
}

// unled is when a member has last acknowledged a leader before that of a term, which is this one; zero: nobody knows.
func (m *Member) unled(s raft.Server, term uint64) time.Time {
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

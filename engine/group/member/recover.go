// What operators can order: a takeover when the group cannot recover on its own, and leaving the group.
//
// A takeover without a quorum starts a new generation of the Raft log, with one voter. Members of different generations
// refuse each other, and the one with the earlier generation discards its log and joins the later one. Clusters name
// their logs instead: see Options.Within.

package member

import (
	"crypto/rand"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

const (
	keyGeneration = "generation"

	// forceTimeout is how long a takeover may take once there is a Raft leader.
	forceTimeout = 10 * time.Second
)

var (
	errGeneration = errors.New("the group has been recovered without one of these two members")
	errNoMember   = errors.New("this server is not a member of its group at the moment")
	errAlive      = errors.New("the primary is running; use a planned failover, or send it the takeover if it has lost its quorum")
	errLastCopy   = errors.New("no in-sync replica can take over, so this primary's data would leave the group with it")
)

// generation returns the stored generation, after replacing it by next unless that is empty.
func (f *files) generation(next string) (string, error) {
	if next != "" {
		return next, f.Store.Set([]byte(keyGeneration), []byte(next))
	}
	stored, _ := f.Get([]byte(keyGeneration)) // the first generation has no entry
	return string(stored), nil
}

// nextGeneration sorts after g. Its random part orders two takeovers that did not know of each other.
func nextGeneration(g string) string {
	count, _, _ := strings.Cut(g, "-")
	n, _ := strconv.Atoi(count)
	return fmt.Sprintf("%08d-%s", n+1, rand.Text())
}

// isMistakenFounder reports that this member has founded a group of its own at the address of a member of an existing
// one with the same name and secret. That happens to a first server that loses its disk and has no group-join. A group
// that was founded elsewhere and has moved to the address is another group.
func (m *Member) isMistakenFounder(g *greeting) bool {
	_, plain := m.Agreed().(one)
	return plain && !m.moved && g.Raft && g.To != m.id && g.From != m.id && len(m.o.Join) == 0 && m.generation == "" && len(m.Others()) == 0
}

// supersede ends this member's writes for good, and has it replaced by one that joins the group of a peer.
func (m *Member) supersede(generation, control string) {
	m.mu.Lock()
	known := m.deserted
	m.deserted = true
	m.publish()
	m.mu.Unlock()
	if !known && m.o.superseded != nil {
		m.o.superseded(generation, control)
	}
}

// replace closes the member and opens a new one with the options as modified by change, unless that returns false.
func (s *Membership) replace(change func(old *Member, o *Options) (reopen bool, err error)) error {
	s.mu.Lock()
	m, done := s.member, make(chan struct{})
	if m == nil || s.closed || s.changing != nil {
		s.mu.Unlock()
		return errNoMember
	}
	s.member, s.changing = nil, done
	s.mu.Unlock()
	m.Close()
	o := m.o
	o.ID, o.Zone, o.Former, o.Alone, o.generation = m.id, m.At().Zone, "", false, ""
	if _, plain := o.Begin.(one); plain {
		o.Begin = nil
	}
	reopen, err := change(m, &o)
	if reopen && err == nil {
		err = s.Open(o)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil {
		s.absent = Status{StatusFault, fmt.Sprintf("the Raft log cannot be opened again (%v); restart this server", err)}
	} else if !reopen {
		s.absent = Status{StatusLeft, "this server has left its group; restart it to join again"}
	}
	s.changing = nil
	close(done)
	return err
}

// rejoin discards the Raft log, and joins a generation of the group through one of its members.
func (s *Membership) rejoin(generation, control string) {
	m := s.Present()
	for begin := time.Now(); m == nil && time.Since(begin) < callTimeout; m = s.Present() { // it may still be opening
		time.Sleep(fastTick)
	}
	if m == nil {
		return
	}
	m.log.Warn("The group has gone on without this member, which discards its Raft log and joins again", "through", control)
	err := s.replace(func(old *Member, o *Options) (bool, error) {
		o.generation, o.Join = generation, append([]string{control}, o.Join...)
		return true, old.RemoveDir()
	})
	if err != nil {
		m.log.Error("Cannot join the recovered group", "error", err)
	}
}

// TakeOver makes this server the primary with the data that it has, when the group cannot choose one. If the quorum is
// lost, this member first becomes the only voter; an arbiter does only that. Writes that this server lacks are lost, and
// members that are cut off rather than gone keep a primary of their own until they are reachable again.
func (s *Membership) TakeOver() error {
	m := s.Present()
	if m == nil {
		return errNoMember
	}
	m.rest(2 * raftTimeout) // until then a leader that has just been lost still counts
	for begin := time.Now(); !m.InTouch() && time.Since(begin) < settle && !m.closing(); {
		m.rest(electionTick) // the voters may only be electing a leader
	}
	if !m.InTouch() {
		switch {
		case len(m.Others()) == 0:
			return errNoMember
		case m.MostAnswer() && m.joined() && !m.consensus.files.refused.Load():
			return errors.New("most voters respond, and should elect a Raft leader soon")
		case m.primaryResponds(): // the new generation would depose it
			return errAlive
		}
		m.log.Warn("Taking over without a quorum. Writes that only the missing members have are lost")
		if err := s.replace(func(old *Member, o *Options) (bool, error) {
			o.Alone, o.generation = true, nextGeneration(old.generation)
			return true, nil
		}); err != nil {
			return err
		}
		if m = s.Present(); m == nil {
			return errNoMember
		}
	}
	return m.Force()
}

// primaryResponds reports whether any other member of the Raft log claims to be the primary.
func (m *Member) primaryResponds() (responds bool) {
	others := m.Others()
	replies := make(chan bool, len(others))
	for _, at := range others {
		m.start("search for the primary", func() {
			leads := false
			defer func() { replies <- leads }()
			r, err := m.ask("", at, &request{Report: true})
			leads = err == nil && r.Acknowledged
		})
	}
	for range others {
		responds = <-replies || responds
	}
	return responds
}

// Force has this replica promoted although other servers may have more data, and waits for that. The Raft leader still
// refuses while the primary responds to it or may hold a lease.
func (m *Member) Force() error {
	if s := m.State(); s.Primary != "" && s.Primary != m.id && m.o.Server != nil {
		if r, err := m.askServer(s.Find(s.Primary), &request{Report: true}); err == nil && r.Acknowledged {
			return errAlive
		}
		m.log.Warn("Forcing this replica's promotion. Writes that it lacks are lost")
	}
	for until := time.Now().Add(forceTimeout); time.Now().Before(until) && !m.closing(); m.rest(electionTick) {
		m.mu.Lock()
		done := m.node.Leads() || m.o.Server == nil && m.node.Joined()
		if !done {
			m.forced = until
			m.node.Force(m.clock())
		}
		m.mu.Unlock()
		if done {
			return nil
		}
		wake(m.due)
	}
	return fmt.Errorf("this server was not promoted (%v)", m.Status())
}

// Depart removes this member from its group and its voters until the server is restarted. A primary hands over first.
func (s *Membership) Depart() error {
	m := s.Present()
	if m == nil {
		return errNoMember
	}
	if m.State().Primary == m.id {
		if !m.AwaitSuccessor(forceTimeout) {
			return errLastCopy
		}
		if err := m.o.Server.HandOver(""); err != nil {
			return err
		}
	}
	m.Stopping(true) // it must not be promoted again meanwhile
	forget := func() (err error) {
		for begin := time.Now(); time.Since(begin) < forceTimeout && !m.closing(); m.rest(electionTick) {
			switch s := m.State(); {
			case s.Find(m.id) == nil:
				return nil
			case s.Former() == m.id:
				return errLastCopy
			}
			if err = m.Forget(m.id); err == nil || !Undecided(err) {
				return err
			}
		}
		return err
	}
	if err := m.Leave(forget, settle); err != nil {
		m.Stopping(false)
		m.mu.Lock()
		m.leaving = false
		m.mu.Unlock()
		return err
	}
	m.log.Warn("This member has left its group")
	return s.replace(func(*Member, *Options) (bool, error) { return false, nil })
}

// What the Raft leader does for the whole group.

package member

import (
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cachesrv/cachesrv/engine/group"
)

// arrangePeriod is how often the leader checks the set of voters, in addition to when the membership changes.
const arrangePeriod = 500 * time.Millisecond

// Reset removes the unresponsive members from the group. The primary is removed only if its process has certainly
// exited, since it might otherwise still accept writes.
func (m *Member) Reset() error {
	_, err := m.toLeader(&request{Reset: true})
	return err
}

func (m *Member) reset() error {
	s := m.State()
	for _, id := range m.silent(s) {
		if id == s.Primary && !m.Ended(s.Find(id)) {
			continue
		}
		if err := m.consensus.change(&group.Change{Action: group.Forget, ID: id}); err != nil {
			return err
		}
		m.log.Warn("Removed a member that does not respond", "member", s.Find(id).Address())
	}
	return nil
}

// silent returns the members that do not respond now. One that has just acknowledged a Raft heartbeat is not asked.
func (m *Member) silent(s *group.State) (ids []string) {
	var mu sync.Mutex
	var all sync.WaitGroup
	for _, o := range s.Members {
		if o.ID == m.id || time.Since(m.consensus.wire.confirmed(raft.ServerID(o.ID))) < raftTimeout {
			continue
		}
		all.Add(1)
		m.start("search for members", func() {
			defer all.Done()
			conn, _, err := m.dial(o.ID, control(&o), false, callTimeout/3)
			if err == nil {
				_ = conn.Close()
				return
			}
			mu.Lock()
			defer mu.Unlock()
			ids = append(ids, o.ID)
		})
	}
	all.Wait()
	return ids
}

// MostAnswer reports whether a quorum of the voters responds now, so that they can commit entries, or soon will.
func (m *Member) MostAnswer() bool {
	voters := &group.State{Members: m.voters()}
	return 2*len(m.silent(voters)) < len(voters.Members)
}

// voters returns the members that vote in Raft.
func (m *Member) voters() (list []group.Member) {
	servers := m.consensus.servers()
	for _, o := range m.Agreed().Members() {
		if voter(servers, o.ID) {
			list = append(list, o)
		}
	}
	return list
}

// arrange is the goroutine that reconciles the set of voters.
func (m *Member) arrange() {
	t := time.NewTicker(arrangePeriod)
	defer t.Stop()
	var quiet silences
	for {
		select {
		case <-m.quit:
			return
		case o := <-m.silence:
			f := o.Data.(raft.FailedHeartbeatObservation)
			quiet.begin(string(f.PeerID), f.LastContact)
			m.reportUnresponsive(&quiet)
			continue
		case <-t.C:
		case <-m.seats:
		}
		leads := m.consensus.leads()
		if m.consensus.pace(leads); !leads {
			quiet.follow(m.Leader(), m.consensus.touched())
			continue
		}
		m.reportUnresponsive(&quiet)
		m.upgrade()
		a := m.Agreed()
		voters, stepped, err := m.consensus.arrange(a)
		switch {
		case err != nil:
			m.log.Debug("Cannot change the voters now", "error", err)
		case stepped:
			wake(m.seats) // there may be more to do
		default:
			m.consensus.retire(a, voters)
			m.probeUnresponsive(a)
		}
	}
}

// upgrade raises the level of the groups once every member of the log implements it.
func (m *Member) upgrade() {
	a := m.Agreed()
	if a == m.upgraded {
		return
	}
	members := a.Members()
	m.mu.Lock()
	outdated := slices.ContainsFunc(members, func(o group.Member) bool {
		seen := m.seen[o.ID] // a Raft snapshot written by an earlier release lacks the levels
		return o.Level < group.Level && (seen == nil || seen.Boot != o.Boot || seen.Level < group.Level)
	})
	m.mu.Unlock()
	if outdated {
		return
	}
	for _, o := range members {
		if _, s := m.Agreed().Group(o.ID); !o.Arbiter && s.Level < group.Level {
			if err := m.consensus.change(&group.Change{Action: group.Upgrade, ID: o.ID, Level: group.Level}); err != nil {
				m.log.Debug("Cannot raise the level of the group yet", "error", err)
				return
			}
		}
	}
	m.upgraded = a
}

// probeUnresponsive probes the members marked as unresponsive, and clears the mark of those that respond.
func (m *Member) probeUnresponsive(a Agreement) {
	for _, id := range absent(a) {
		_, s := a.Group(id)
		o := s.Find(id)
		if o == nil {
			continue
		}
		m.once("look for "+id, func() {
			if responds, _ := m.probe(o); !responds {
				return
			}
			m.log.Info("A member responds again", "member", o.Address())
			if err := m.Propose(a.(Census).Answers(id, true), false); err != nil {
				m.log.Debug("A Raft entry was not committed", "error", err) // it will be proposed again
			}
		})
	}
}

// background proposes an entry asynchronously. It is for entries that are proposed again if they are not committed.
func (m *Member) background(entry any) {
	m.start("change", func() {
		if err := m.Propose(entry, false); err != nil {
			m.log.Debug("A Raft entry was not committed", "error", err)
		}
	})
}

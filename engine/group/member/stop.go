// An orderly stop: the member is not promoted meanwhile, and a primary notifies the others of its final position.

package member

import (
	"encoding/json"
	"slices"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/engine/group"
)

// keyStop is where the store keeps the member's last group.Stop.
const keyStop = "stop"

// Stopping marks the server as about to stop, or takes that back. Its final snapshot may lack what it receives
// meanwhile, so it leaves the in-sync set and is not promoted.
func (m *Member) Stopping(on bool) { m.stopping.Store(on) }

// AwaitSuccessor reports whether this server is the primary and has an in-sync replica that could take over. While a
// replica is still catching up, it waits for that, up to a limit.
func (m *Member) AwaitSuccessor(most time.Duration) bool {
	for begin := time.Now(); !m.Heirs(); m.rest(electionTick) {
		m.mu.Lock()
		coming := m.node.Leads() && time.Since(m.responded) < 2*group.BeaconPeriod
		m.mu.Unlock()
		if !coming || time.Since(begin) >= most || m.closing() || m.quorumLost(raftTimeout) {
			return false
		}
	}
	return true
}

// Retire is called after a handover. If this member is the only voter, it waits briefly until the new primary has
// taken that over too, since the new primary needs a Raft leader once this member is gone.
func (m *Member) Retire() {
	for begin := time.Now(); m.Votes() && m.Voters() < 3 && time.Since(begin) < 2*callTimeout && !m.closing(); m.rest(fastTick) {
		if s := m.State(); s.Primary == m.id || s.Primary == "" {
			return
		}
	}
}

// Stopped is called when the server's data is on disk and will not change any more. A primary, or a replica whose
// promotion may be under way, notifies the members that may run the next election. They then wait for it rather than
// promote a server with less. The notice does not go through Raft, since the quorum may have been stopped first.
func (m *Member) Stopped() {
	server, ok := m.o.Server.(Candidate)
	if !ok {
		return
	}
	position, _ := server.Position()
	holds := position.History != "" || m.o.Server.HasData() // otherwise an election has nothing to wait for
	m.mu.Lock()
	s, leads := m.node.State(), m.node.Leads()
	stop := &group.Stop{Term: s.Term, Boot: m.boot, Position: position}
	matters := (leads || holds && (m.node.Renounced() != 0 || m.node.Joined() && s.Find(m.id).InStep)) &&
		slices.ContainsFunc(s.Members, func(o group.Member) bool { return o.ID != m.id && !o.Arbiter })
	if matters {
		m.notice = stop
	}
	m.mu.Unlock()
	if !matters {
		return
	}
	if leads { // the next process then knows that it has every write of the term
		text, err := json.Marshal(stop)
		if err == nil {
			err = m.consensus.files.Store.Set([]byte(keyStop), text)
		}
		if err != nil {
			m.log.Warn("Cannot record the stop; the next start will wait for the replicas", "error", err)
		}
	}
	var all sync.WaitGroup
	notified := map[string]bool{m.id: true}
	for _, o := range append(m.voters(), s.Members...) {
		if !notified[o.ID] {
			notified[o.ID] = true
			all.Add(1)
			m.start("notice of the stop", func() {
				defer all.Done()
				m.probe(&o) // every greeting carries the notice
			})
		}
	}
	all.Wait()
}

// lastStop returns the recorded stop, nil if there is none.
func (f *files) lastStop() *group.Stop {
	var stop group.Stop
	if text, err := f.Get([]byte(keyStop)); err != nil || json.Unmarshal(text, &stop) != nil {
		return nil
	}
	return &stop
}

// stopNotice returns this process's notice, or else the recorded one until this member knows of a later primary.
func (m *Member) stopNotice() *group.Stop {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.notice != nil || m.stop == nil || m.node.State().Term > m.stop.Term {
		return m.notice
	}
	return m.stop
}

// sighted records a connection to a member, with the notice that it carried. A notice stays until a later one comes.
func (m *Member) sighted(id string, s group.Sighting) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if before := m.seen[id]; s.Stop == nil && before != nil {
		s.Stop = before.Stop
	}
	m.seen[id] = &s
}

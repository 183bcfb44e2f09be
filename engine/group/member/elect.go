// Elections: replicas claim the primary's role, and the Raft leader chooses among them.

package member

import (
	"errors"
	"time"

	"github.com/cachesrv/cachesrv/engine/group"
)

// reportPatience is how long an election waits for a server to report its data.
const reportPatience = 250 * time.Millisecond

// describe adds to a claim what the server and this process know.
func (m *Member) describe(c *group.Claim) {
	place := m.place()
	c.HasData, c.Offset, c.Priority = m.o.Server.HasData(), place.Offset, place.Priority
	c.Sync, c.Unfit, c.Rank = place.Sync, place.Fault != "", place.Rank
	if s, ok := m.o.Server.(Candidate); ok {
		c.Position = new(group.Position)
		*c.Position, c.Durable = s.Position()
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	c.Seen = m.seen[m.node.State().Former()]
	c.Stopped = m.stop != nil && m.stop.Term == c.Term && c.Position.Contains(&m.stop.Position)
	c.Force = c.Force && time.Now().Before(m.forced)
}

// claim sends this server's claim to the Raft leader.
func (m *Member) claim(c group.Claim) {
	m.describe(&c)
	if c.Unfit && m.State().Level == 0 { // a leader of an earlier release would promote it
		m.rest(tick)
		return
	}
	r, err := m.toLeader(&request{Claim: &c})
	m.mu.Lock()
	m.health.blocked = r.Blocked
	m.mu.Unlock()
	if err != nil {
		m.log.Debug("Cannot claim the primary's role", "error", err)
		m.rest(electionTick)
		wake(m.due)
		return
	}
	m.rest(tick)
}

// report responds to the leader's question about this server. With a term, it also gives up on that term's primary.
func (m *Member) report(renounce uint64) *reply {
	m.mu.Lock()
	c, replica := m.node.Report()
	r := &reply{Acknowledged: m.node.Leads(), Joining: !m.node.Joined()}
	if replica && renounce == c.Term {
		m.node.Renounce(m.clock())
		wake(m.due)
	}
	m.mu.Unlock()
	if replica {
		m.describe(&c)
		r.Report = &c
	}
	return r
}

// claimed records a claim or a report, and returns why the election of its group cannot end, if it cannot.
func (m *Member) claimed(c group.Claim) (blocked string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	name, _ := m.agreed.Group(c.ID)
	if m.elections[name] == nil {
		m.elections[name] = &group.Election{}
	}
	m.elections[name].Claim(m.clock(), c)
	return m.blocked[name]
}

// lead runs an election for every group with claims, each in a goroutine of its own.
func (m *Member) lead() {
	for {
		select {
		case <-m.quit:
			return
		case <-m.vote:
		}
		var names []string
		m.mu.Lock()
		for name := range m.elections {
			names = append(names, name)
		}
		m.mu.Unlock()
		for _, name := range names {
			m.once("election in "+name, func() { m.elect(name) })
		}
	}
}

// groupNamed returns a group, nil if it is gone. mu is held.
func (m *Member) groupNamed(name string) *group.State {
	for _, o := range m.agreed.Members() {
		if n, s := m.agreed.Group(o.ID); n == name {
			return s
		}
	}
	return nil
}

// elect runs the election of a group until it has ended or is blocked. The next claim starts it again.
func (m *Member) elect(name string) {
	for polled := (time.Time{}); !m.closing(); m.rest(electionTick) {
		m.mu.Lock()
		s, e := m.groupNamed(name), m.elections[name]
		var claimed, inSync bool
		var missing []group.Member
		if s != nil && e != nil && m.consensus.leads() {
			claimed, inSync, missing = e.Progress(m.clock(), s)
		}
		if !claimed {
			delete(m.elections, name)
			delete(m.blocked, name)
			m.mu.Unlock()
			return
		}
		m.mu.Unlock()
		var alive, starting bool
		if time.Since(polled) > tick {
			if p := s.Find(s.Primary); p != nil && !inSync { // the claimant alone may be cut off from it
				missing = append(missing, *p)
			}
			alive, starting = m.poll(missing)
			polled = time.Now()
		}
		out := group.Outcome{Blocked: "the primary is alive, but this replica cannot reach it"}
		m.mu.Lock()
		if starting {
			e.Starting(m.clock())
		}
		if s = m.groupNamed(name); s != nil && !alive {
			out = e.Decide(m.clock(), s, m.seen[s.Former()])
		}
		m.blocked[name] = out.Blocked
		m.mu.Unlock()
		switch {
		case out.Blocked != "":
			return
		case out.Await != "":
			o := s.Find(out.Await)
			m.once("renounce "+o.ID, func() {
				_, _ = m.askServer(o, &request{Renounce: s.Term}) // it is asked again until it has claimed
				m.rest(tick)
			})
		case out.Change != nil:
			m.promote(name, s, out.Change)
		}
	}
}

// poll asks servers for their reports, and returns whether one of them is the primary, or is still joining.
func (m *Member) poll(servers []group.Member) (primary, joining bool) {
	replies, asked := make(chan *reply, len(servers)), 0
	for _, o := range servers {
		if m.once("report of "+o.ID, func() {
			r, err := m.askServer(&o, &request{Report: true})
			if err != nil { // it is down, or of an earlier release and can only claim
				r = &reply{}
			}
			if r.Report != nil {
				m.claimed(*r.Report)
			}
			replies <- r
		}) {
			asked++
		}
	}
	late := time.NewTimer(reportPatience)
	defer late.Stop()
	for range asked {
		select {
		case r := <-replies:
			primary, joining = primary || r.Acknowledged, joining || r.Joining
		case <-late.C:
			return primary, joining
		}
	}
	return primary, joining
}

// askServer is ask for a member that may be this one.
func (m *Member) askServer(o *group.Member, q *request) (*reply, error) {
	if o.ID == m.id {
		return m.answer(q), nil
	}
	return m.ask(o.ID, control(o), q)
}

// promote commits the outcome of an election.
func (m *Member) promote(name string, s *group.State, c *group.Change) {
	commit := func() error { return m.consensus.change(c) }
	var err error
	switch {
	case c.Fenced && s.Level == 0: // forced, and members of an earlier release may have to apply the entries
		c = &group.Change{Action: group.Forget, ID: s.Primary}
		err = commit()
	case c.Fenced && !c.Proven:
		err = m.fenced(name, commit)
	default:
		err = commit()
	}
	switch {
	case errors.Is(err, errGranted):
		m.rest(tick / 2)
	case err != nil:
		m.log.Debug("The election goes on", "error", err)
	case c.Action == group.Promote:
		m.log.Warn("The group has a new primary", "primary", s.Find(c.ID).Address(), "in sync", s.Find(c.ID).InStep)
	}
}

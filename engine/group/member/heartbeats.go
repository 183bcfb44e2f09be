// Heartbeats from the primary, and what both sides conclude when their connection closes.

package member

import (
	"errors"
	"net"
	"syscall"
	"time"

	"github.com/cachesrv/cachesrv/engine/group"
)

// maxStreamGap is how long an in-sync replica may be without the replication stream: promoting it would lose all writes
// since. One that stays in sync across a promotion gets only reconnect, since synchronous replies wait for it.
const (
	maxStreamGap = 5 * time.Second
	reconnect    = time.Second
)

// acknowledge responds to a heartbeat.
func (m *Member) acknowledge(b group.Beacon, unleased bool) *reply {
	m.mu.Lock()
	r := &reply{Acknowledged: m.node.Acknowledge(m.clock(), b), Renounced: m.node.Renounced()}
	if r.Acknowledged {
		m.cut, m.health.unleased = false, unleased
	}
	m.mu.Unlock()
	if m.o.Server != nil {
		r.Place = m.place()
	}
	return r
}

// place returns the server's Place, with the member's own reasons against a promotion.
func (m *Member) place() Place {
	p := m.o.Server.Place().With(m.conditions())
	p.Follows = p.Follows && p.Fault == ""
	return p
}

// startHeartbeats starts sending heartbeats to every other server, if this one is the primary.
func (m *Member) startHeartbeats() {
	m.requestGrants()
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.node.Leads() || m.closing() {
		return
	}
	for _, o := range m.node.State().Members {
		if !o.Arbiter && o.ID != m.id && !m.heartbeats[o.ID] {
			m.heartbeats[o.ID] = true
			m.start("beacon", func() { m.sendHeartbeats(o.ID) })
		}
	}
}

// sendHeartbeats sends heartbeats to a server while that is a member and this one is the primary. The first ones are sent in
// quick succession: a new primary has no failover candidate until a replica is in sync with it.
func (m *Member) sendHeartbeats(id string) {
	var conn net.Conn
	defer func() {
		if conn != nil {
			_ = conn.Close()
		}
	}()
	pause := fastTick
	t := time.NewTicker(pause)
	defer t.Stop()
	var followed time.Time // when the replica last had the replication stream
	slow := 0              // consecutive round trips that took too long for a short lease; a single one may be a stall
	term := uint64(0)
	before := uint64(0) // the primary's offset at the last heartbeat
	need := uint64(0)   // the offset that it must have to be in sync
	for {
		m.mu.Lock()
		b, leads := m.node.Beacon(m.clock())
		o := m.node.State().Find(id)
		if !leads || o == nil {
			delete(m.heartbeats, id)
			m.mu.Unlock()
			return
		}
		m.mu.Unlock()
		if b.Term != term {
			term, followed, before, pause = b.Term, time.Now().Add(reconnect-maxStreamGap), 0, fastTick
			t.Reset(pause)
		}
		if conn == nil {
			var f fate
			if conn, f = m.reach(o); f != unknown {
				m.drop(id)
			}
		}
		if conn != nil {
			place := m.o.Server.Place()
			m.mu.Lock()
			b.Sent, b.Short, m.sync = m.clock(), place.Sync && slow < 2, place.Sync
			unleased := m.node.Until() <= b.Sent
			m.mu.Unlock()
			r, err := call(conn, &request{Beacon: &b, Unleased: unleased}, callTimeout)
			if slow++; err != nil || m.clock()-b.Sent <= group.ShortLease/4 {
				slow = 0
			}
			if err != nil {
				_ = conn.Close()
				conn = nil
				m.unbind(id)
				continue
			}
			if r.Place.Follows && r.Place.History == place.History && r.Place.Offset >= before {
				followed = time.Now()
			} else if r.Place.Fault != "" || r.Place.Rank == group.Impaired && !r.Place.Follows {
				followed = time.Time{}
			}
			before = place.Offset
			if m.acknowledged(id, b, r, time.Since(followed), r.Place.Offset >= need) {
				need = m.o.Server.Place().Offset // from here on nothing is acknowledged without it
				pause = fastTick
				t.Reset(pause)
			}
		}
		select {
		case <-t.C:
			if pause < group.BeaconPeriod {
				pause = min(2*pause, group.BeaconPeriod)
				t.Reset(pause)
			}
		case <-m.quit:
			return
		}
	}
}

// acknowledged handles the reply to a heartbeat, and admits or drops the replica. behind is how long it has been
// without the replication stream; whole: it has every write acknowledged before replies began to wait for it. bound:
// replies wait for it from now on.
func (m *Member) acknowledged(id string, b group.Beacon, r *reply, behind time.Duration, whole bool) (bound bool) {
	var c *group.Change
	m.mu.Lock()
	if r.Acknowledged {
		m.node.Acked(id, b)
	}
	m.reports[id] = replicaReport{r.Place, time.Now()}
	if r.Place.Fault == "" && r.Place.Priority != 0 {
		m.responded = time.Now()
	}
	switch {
	case !r.Acknowledged:
		m.node.Unbind(id)
		c = m.node.Overrule(id, r.Renounced)
	case behind > maxStreamGap:
		m.node.Unbind(id)
		c = m.node.Drop(id)
	case behind < group.BeaconPeriod:
		if bound = m.node.Bind(id); !bound && whole {
			c = m.node.Admits(m.clock(), id)
		}
	}
	m.publish() // before any other member can learn of the change
	m.mu.Unlock()
	m.propose(c)
	return bound
}

func (m *Member) unbind(id string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.node.Unbind(id)
	m.publish()
}

func (m *Member) drop(id string) {
	m.mu.Lock()
	c := m.node.Drop(id)
	m.mu.Unlock()
	m.propose(c)
}

// fate is what a failed connection reveals about a member's process.
type fate int

const (
	unknown fate = iota
	refused      // its port refuses connections: it has probably exited, but a firewall can do that too
	exited       // certainly: another process responds at its address, or that is local and has no listener
)

// reach connects to a member. A refusal from another named machine proves nothing: those connections go through a
// proxy, which may be what has exited.
func (m *Member) reach(o *group.Member) (net.Conn, fate) {
	conn, w, err := m.dial(o.ID, control(o), false, callTimeout)
	switch {
	case errors.Is(err, syscall.ECONNREFUSED) && o.Machine == m.At().Machine:
		if m.o.System.Vacant(control(o)) {
			return nil, exited
		}
		return nil, refused
	case w != nil && w.ID != "" && (w.ID != o.ID || w.Boot != o.Boot):
		if conn != nil {
			_ = conn.Close()
		}
		return nil, exited
	}
	return conn, unknown
}

// probe is reach without the connection.
func (m *Member) probe(o *group.Member) (responds bool, f fate) {
	conn, f := m.reach(o)
	if conn != nil {
		_ = conn.Close()
	}
	return conn != nil, f
}

// Renounce stops this member from renewing its primary's lease. It returns once the lease has expired, so that a
// primary without other in-sync replicas accepts no writes.
func (m *Member) Renounce() {
	m.mu.Lock()
	left := m.node.Renounce(m.clock())
	m.mu.Unlock()
	m.rest(left)
}

// Ended reports whether a member's process, as the group knows it, has certainly exited.
func (m *Member) Ended(o *group.Member) bool {
	_, f := m.probe(o)
	return f == exited
}

// watchPrimary probes a primary whose heartbeat connection has been closed. One that is only silent may be alive.
func (m *Member) watchPrimary() {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := m.node.State()
	p := s.Find(s.Primary)
	if p == nil || p.ID == m.id || m.o.Server == nil {
		m.cut = false
	}
	if !m.cut || m.probing {
		return
	}
	m.probing = true
	m.start("search for the primary", func() {
		responds, f := m.probe(p)
		for pause := fastTick; !responds && f == unknown && pause < tick; pause *= 2 { // a process that exits may close its port last
			m.rest(pause)
			responds, f = m.probe(p)
		}
		m.mu.Lock()
		switch m.probing = false; f {
		case exited:
			m.node.Ended(p.Boot)
		case refused:
			m.node.Refused(p.Boot)
		}
		if f != unknown && m.node.State().Term == s.Term {
			m.cut = false
		}
		m.mu.Unlock()
		if f != unknown {
			m.log.Warn("The primary's port refuses connections", "primary", p.Address(), "exited", f == exited)
			wake(m.due)
		}
	})
}

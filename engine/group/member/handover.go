// Handover: a planned failover, which loses no writes.

package member

import (
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/cachesrv/cachesrv/engine/group"
)

var (
	errNoReplica = errors.New("no in-sync replica can be promoted")
	errNotLead   = errors.New("this server is not the primary of its group")
	errStays     = errors.New("the handover was not committed, so this server stays the primary")
)

// HandOver promotes a replica that has all data: the one at the address to, or the healthiest (""). The caller
// blocks all writes meanwhile, or holds a Fence.
func (m *Member) HandOver(to string, timeout time.Duration) error {
	for begin := time.Now(); ; m.rest(5 * time.Millisecond) {
		m.mu.Lock()
		b, leads := m.node.Beacon(m.clock())
		b.Short = m.sync
		s := m.node.State()
		m.mu.Unlock()
		if !leads {
			return errNotLead
		}
		fit, ready := m.successor(s, b, to)
		if ready != "" {
			return m.yield(ready)
		}
		switch {
		case !fit && to != "":
			return fmt.Errorf("%s is not an in-sync replica that can be promoted", to)
		case !fit:
			return errNoReplica
		case time.Since(begin) > timeout:
			return fmt.Errorf("no replica has caught up within %v", timeout)
		}
		select {
		case <-m.quit:
			return errNotLead
		default:
		}
	}
}

// successor asks the in-sync replicas for their places. fit: one of them may get the role. ready is one of the best
// rank that has all data, "" if none has yet.
func (m *Member) successor(s *group.State, b group.Beacon, to string) (fit bool, ready string) {
	best := group.Impaired + 1
	for i := range s.Members {
		o := &s.Members[i]
		if !o.InStep || to == "" && o.Stays || to != "" && o.Address() != to {
			continue
		}
		r, err := m.ask(o.ID, control(o), &request{Beacon: &b})
		if errors.Is(err, syscall.ECONNREFUSED) || err == nil && !m.mayReceive(r.Place, to) {
			continue
		}
		if fit = true; err != nil || r.Place.Rank > best {
			continue
		}
		if r.Place.Rank < best {
			best, ready = r.Place.Rank, ""
		}
		if own := m.o.Server.Place(); r.Place.Follows && r.Place.History == own.History && r.Place.Offset >= own.Offset {
			if ready = o.ID; best == group.Healthy {
				break
			}
		}
	}
	return fit, ready
}

// StopsIn announces that the server is about to exit, and limits how long it waits for a handover to be committed: the
// quorum may be gone by then.
func (m *Member) StopsIn(d time.Duration) { m.stops.Store(int64(m.clock() + d)) }

// Heirs reports whether this server is the primary and has a replica that could be promoted automatically.
func (m *Member) Heirs() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.node.Leads() && slices.ContainsFunc(m.node.State().Members, func(o group.Member) bool { return o.InStep && !o.Stays })
}

// AskHandOver asks the current primary to hand over to the replica at an address, or to any replica ("").
func (m *Member) AskHandOver(to string) error {
	s := m.State()
	p := s.Find(s.Primary)
	switch {
	case p == nil:
		return errNotLead
	case p.ID == m.id:
		return m.o.Server.HandOver(to)
	}
	conn, _, err := m.dial(p.ID, control(p), false, callTimeout)
	if err != nil {
		return err
	}
	defer conn.Close()
	_, err = call(conn, &request{HandOver: true, To: to}, time.Minute)
	return err
}

// yield proposes the replica's promotion and waits for the outcome. If the proposal gets no response, the replica is
// dropped from the in-sync set (see group.Node.Drops), which also settles the outcome.
func (m *Member) yield(id string) error {
	m.mu.Lock()
	c, fenced := m.node.Yield(m.clock(), id), m.fences > 0
	m.publish()
	m.mu.Unlock()
	if c == nil {
		return errNoReplica
	}
	if fenced || m.place().Fault != "" { // this server could not replace its successor
		c.Keep = slices.DeleteFunc(c.Keep, func(kept string) bool { return kept == m.id })
	}
	err := errNoLeader
	for {
		if err != nil {
			err = m.Propose(c, false)
		}
		m.mu.Lock()
		yields, leads := m.node.Yields(), m.node.Leads()
		m.mu.Unlock()
		if !yields && !leads {
			return nil
		}
		if at := m.stops.Load(); !yields || at != 0 && int64(m.clock()) > at {
			return errStays
		}
		select {
		case <-m.quit:
			return errStays
		case <-time.After(2 * time.Millisecond):
		}
	}
}

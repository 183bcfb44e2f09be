// The server's conditions in its group: its status, its rank in elections, and stepping down as the primary.

package member

import (
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/engine/group"
	"github.com/cachesrv/cachesrv/engine/internal/condition"
)

// Unblocker is a Server that can end work which keeps it from taking the role that the group has given it.
type Unblocker interface {
	// Unblock is called at least once per second, under the member's lock like Lease. lead: the server is the primary,
	// or is wanted as a candidate. follow: another server is the primary.
	Unblock(lead, follow bool)
}

// unblock passes on to the server which role it must be able to take. mu is held.
func (m *Member) unblock(now time.Duration) {
	if s, ok := m.o.Server.(Unblocker); ok && m.node.Joined() {
		leads := m.node.Leads()
		s.Unblock(leads || m.node.Orphaned(now), !leads && m.node.State().Primary != "")
	}
}

// With returns the place with the effects of conditions added.
func (p Place) With(list condition.List) Place {
	switch worst := list.Worst(); {
	case p.Fault != "":
	case worst.Election == condition.Never:
		p.Fault = worst.Reason
	case worst.Election == condition.Last:
		p.Rank = group.Impaired
	case worst.Election == condition.Later:
		p.Rank = max(p.Rank, group.Warming)
	}
	if reason := list.StepDown(); reason != "" {
		p.stepDown = reason
	}
	// Conditions without an effect on elections, such as loading, show in the member's own status.
	switch c := list.First(func(c condition.Condition) bool { return c.NotReady && c.Election != condition.Normal }); c.Name {
	case "":
	case condition.Stopping:
		p.status = Status{StatusStopping, c.Reason}
	case condition.Indexing:
		p.status = Status{StatusIndexing, c.Reason}
	default:
		p.status = Status{StatusFault, c.Reason}
	}
	return p
}

// conditions returns the member's own reasons against a promotion.
func (m *Member) conditions() condition.List {
	c := condition.Condition{Name: condition.Group, NotReady: true, Election: condition.Never}
	switch {
	case m.stopping.Load():
		c.Name, c.Reason = condition.Stopping, "the server is stopping"
	case m.panicked.Load():
		c.Reason = panicked
	case m.consensus.files.refused.Load(): // it would not learn that it is the primary
		c.Reason = "the Raft log cannot be written; free disk space in " + m.o.Dir
	default:
		return nil
	}
	return condition.List{c}
}

// Condition returns a status of the membership as a condition of the server.
func (s *Membership) Condition(status Status) condition.Condition {
	if status.Code == StatusOK {
		return condition.Condition{}
	}
	c := condition.Condition{Name: condition.Group, Reason: status.String(), NotReady: true}
	if m := s.Present(); m != nil {
		c.Election = m.conditions().Worst().Election
	}
	return c
}

// replicaReport is a replica's last response to a heartbeat.
type replicaReport struct {
	place Place
	at    time.Time
}

// mayReceive reports whether a replica may get the role in a handover to the address to, or to any replica (""). An
// impaired one does only if this server is leaving, when an election would promote it anyway.
func (m *Member) mayReceive(p Place, to string) bool {
	return p.Fault == "" && (to != "" || p.Priority != 0) && (p.Rank < group.Impaired || m.stopping.Load())
}

// CanHandOver returns an error unless this server is the primary, and the replica at an address, or any (""), has just
// responded and could take over once it has caught up.
func (m *Member) CanHandOver(to string) error { return m.findSuccessor(to, false) }

func (m *Member) findSuccessor(to string, inSync bool) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.node.Leads() {
		return errNotLead
	}
	if slices.ContainsFunc(m.node.State().Members, func(o group.Member) bool {
		r, reported := m.reports[o.ID]
		switch {
		case o.ID == m.id || to == "" && o.Stays || to != "" && o.Address() != to:
			return false
		case !reported: // right after a promotion
			return o.InStep && !inSync
		}
		return o.InStep && time.Since(r.at) < group.Lease && m.mayReceive(r.place, to)
	}) {
		return nil
	}
	return errNoReplica
}

// AskCanHandOver is CanHandOver on the current primary. One of an earlier release only confirms that it responds.
func (m *Member) AskCanHandOver(to string) error {
	s := m.State()
	p := s.Find(s.Primary)
	switch {
	case p == nil:
		return errNotLead
	case p.ID == m.id:
		return m.CanHandOver(to)
	}
	_, err := m.ask(p.ID, control(p), &request{Report: true, CanHandOver: true, To: to})
	return err
}

// stepDownPause is the interval between two attempts to step down, each of which pauses writes.
const stepDownPause = 2 * time.Second

// stepDown hands over the role in the background. A primary without a healthy successor keeps it.
func (m *Member) stepDown(reason string) {
	if m.stopping.Load() || m.findSuccessor("", true) != nil {
		return
	}
	m.once("stepping down", func() {
		m.log.Warn("This server cannot serve, and hands over the primary role", "reason", reason)
		if err := m.o.Server.HandOver(""); err != nil {
			m.log.Warn("The handover has failed, and will be retried", "error", err)
			m.rest(stepDownPause)
		}
	})
}

// Fence ends the primary's lease until release is called, for a handover that cannot wait for running commands. The
// server checks its lease between recording a write and acknowledging it, so every acknowledged write is before the
// offset that is read afterwards.
func (m *Member) Fence() (release func()) {
	add := func(n int) {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.fences += n
		m.publish()
	}
	add(1)
	return func() { add(-1) }
}

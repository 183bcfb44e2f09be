// The primary's lease: passing it to the server, and getting grants from the Raft leader while a replica is away.

package member

import (
	"errors"
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/engine/group"
)

const (
	// forever is effectively unlimited, yet gives a representable time.
	forever = 100 * 365 * 24 * time.Hour

	// maxClockStep is how far the wall clock may jump ahead unnoticed. It is within the margin of group.Expiry.
	maxClockStep = 250 * time.Millisecond
)

// clockSkew is how far the wall clock is ahead of the member's monotonic clock, up to a constant.
func (m *Member) clockSkew(now time.Time) time.Duration {
	return m.o.System.Now().Round(0).Sub(m.started.Round(0)) - now.Sub(m.started)
}

// checkClock detects a wall clock that has jumped ahead. That is indistinguishable from a suspended host, whose
// monotonic clock has stopped while leases expired. The server checks both clocks and stops at once, and from here on
// only later heartbeats count. mu is held.
func (m *Member) checkClock() {
	now := time.Now()
	skew := m.clockSkew(now)
	if skew-m.skew > maxClockStep {
		m.node.Suspended(m.clock())
		m.jumped, m.behind = now, m.o.Patience != nil && m.o.Server != nil
	}
	m.skew = skew
}

// publish passes the lease to the server. mu is held, so that the calls keep their order.
func (m *Member) publish() {
	if m.checkClock(); m.o.Server == nil {
		return
	}
	var needed []string
	if m.node.Leads() {
		for _, o := range m.node.Needed() {
			needed = append(needed, o.Address())
		}
	}
	m.o.Server.Need(needed)
	fresh, until := m.leaseEnd(m.node.Fresh()), m.leaseEnd(m.node.Until())
	if !m.sync { // the server ignores the short lease, which may still be running after a change of the setting
		until = fresh
	}
	if s, ok := m.o.Server.(interface{ confirm(time.Time) }); ok {
		s.confirm(fresh)
	}
	m.o.Server.Lease(until)
}

// leaseEnd converts a lease of the node to a time; zero if there is none. mu is held.
func (m *Member) leaseEnd(until time.Duration) time.Time {
	switch {
	case until == 0, m.fences > 0, m.deserted, m.closing():
		return time.Time{}
	case m.o.Patience == nil || slices.ContainsFunc(m.node.State().Members, func(o group.Member) bool { return o.InStep }):
		return m.started.Add(min(until, forever))
	}
	// Without an in-sync replica, a cluster may replace this primary by force once it is marked as failed.
	if m.touch(); m.behind || m.touched.IsZero() {
		return time.Time{}
	}
	return m.started.Add(min(until, m.touched.Sub(m.started)+m.o.Patience()))
}

// touch records when this member last heard from the Raft leader. mu is held.
func (m *Member) touch() {
	at := m.consensus.touched()
	if m.o.Patience == nil || !at.After(m.touched) { // a leader that is being elected has heard from no member
		return
	}
	m.behind = m.behind || !m.touched.IsZero() && at.Sub(m.touched) > m.o.Patience()
	m.touched = at
}

// grantRequest asks the Raft leader to promote no out-of-sync replica for a while.
type grantRequest struct {
	ID   string
	Term uint64
}

// requestGrants keeps asking the leader for grants, in the background, for as long as the lease depends on them.
func (m *Member) requestGrants() {
	next := func() (q grantRequest, sent time.Duration, needed bool) {
		m.mu.Lock()
		defer m.mu.Unlock()
		return grantRequest{m.id, m.node.State().Term}, m.clock(), m.node.NeedsGrant(m.clock()) && !m.closing()
	}
	if _, _, needed := next(); !needed {
		return
	}
	m.once("grants", func() {
		pause := fastTick
		for q, sent, needed := next(); needed; q, sent, needed = next() {
			r, err := m.toLeader(&request{Grant: &q})
			if err != nil {
				m.rest(pause)
				pause = min(2*pause, tick/2)
				continue
			}
			m.mu.Lock()
			m.node.Granted(q.Term, sent, r.Lease)
			m.publish()
			m.mu.Unlock()
			pause = fastTick
			m.rest(max(min(group.BeaconPeriod, r.Lease/4), fastTick))
		}
	})
}

// grants is what the Raft leader has promised to primaries. The member's mu guards it.
type grants struct {
	term   uint64                   // the Raft term in which this member has applied all earlier entries
	expiry map[string]time.Duration // by group: when its last grant has certainly expired
	fenced map[string]bool          // groups whose primary is being replaced
}

var errNoGrant = errors.New("the member is not the primary of that term, or is being replaced")

// grant returns for how long a primary may accept writes. The time counts from when a quorum last confirmed this
// leader, so the next leader can find out when every grant has expired: see Deposed.
func (m *Member) grant(q *grantRequest) (time.Duration, error) {
	term := m.consensus.raft.CurrentTerm()
	m.mu.Lock()
	current := m.grants.term == term
	m.mu.Unlock()
	if !current { // an earlier leader may have committed a promotion
		if err := m.consensus.await(m.consensus.raft.Barrier(2 * callTimeout)); err != nil {
			return 0, err
		}
	}
	length := group.Lease
	if m.o.Patience != nil { // a forced failover relies on it
		length = min(length, m.o.Patience())
	}
	confirmed := m.Confirmed()
	left := length - time.Since(confirmed)
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.checkClock(); left <= 0 || confirmed.Before(m.jumped) || m.consensus.raft.CurrentTerm() != term {
		return 0, errNoLeader
	}
	m.grants.term = term
	name, s := m.agreed.Group(q.ID)
	if s.Primary != q.ID || s.Term != q.Term || m.grants.fenced[name] {
		return 0, errNoGrant
	}
	m.grants.expiry[name] = max(m.grants.expiry[name], m.clock()+group.Expiry(left))
	return left, nil
}

var errGranted = errors.New("the primary may still hold a grant")

// fenced runs commit while the primary of a group holds no grant and gets none.
func (m *Member) fenced(name string, commit func() error) error {
	if last, known := m.Deposed(); !known || time.Since(last) <= group.Expiry(group.Lease) {
		return errGranted
	}
	m.mu.Lock()
	expired := m.clock() > m.grants.expiry[name]
	if expired {
		m.grants.fenced[name] = true
	}
	m.mu.Unlock()
	if !expired {
		return errGranted
	}
	// The outcome is unknown only if leadership is lost, and then the next grant waits for the log.
	defer func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		delete(m.grants.fenced, name)
	}()
	return commit()
}

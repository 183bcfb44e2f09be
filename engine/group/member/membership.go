// Membership: a server's handle on its group, for any engine: the member and the lease.

package member

import (
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/group"
)

// Membership holds a member and its lease; the zero value has neither. Its methods may be called from any goroutine.
type Membership struct {
	// The end of the lease, on the monotonic clock and on the wall clock: the former may stop while the host is suspended.
	lease, day atomic.Int64
	lastLeased atomic.Int64                         // when an earlier lease was last valid, on the monotonic clock
	fresh      atomic.Int64                         // the end of the short lease, on the monotonic clock
	held       atomic.Uint64                        // see Hold
	renewal    atomic.Pointer[func() time.Duration] // see RenewBy
	system     atomic.Pointer[engine.System]        // nil: the real host
	opened     atomic.Bool                          // Open has been called: a group decides the server's role

	renewing sync.Mutex // held to change renewal, and to grant a lease from it; a leaf

	mu       sync.Mutex // guards what follows
	member   *Member
	changing chan struct{} // closed when the member has been replaced; nil: it is not being replaced
	closed   bool          // Leave was called
	absent   Status        // why there is no member
}

// began is the epoch of the lease clock.
var began = time.Now()

// Wall converts a time of the monotonic clock to the host's wall clock as that is set now. The wall reading in t itself
// is stale after a step of the clock.
func (s *Membership) Wall(t time.Time) time.Time {
	if system := s.system.Load(); system != nil {
		return (*system).Now().Add(time.Until(t))
	}
	return time.Now().Add(time.Until(t))
}

// Grant sets the end of the lease; a zero time ends it. A reader that sees half of a change sees a shorter lease.
func (s *Membership) Grant(until time.Time) {
	if last := s.leasedUntil(); last > s.lastLeased.Load() {
		s.lastLeased.Store(last)
	}
	if until.IsZero() {
		s.day.Store(0)
		s.lease.Store(math.MinInt64)
		return
	}
	s.day.Store(s.Wall(until).UnixNano())
	s.lease.Store(int64(Clock(until)))
}

// Leased reports whether the lease is valid.
func (s *Membership) Leased() bool {
	if system := s.system.Load(); system != nil {
		return s.LeasedAt(Clock(time.Now()), (*system).Now().UnixNano()) || s.renewed()
	}
	now := time.Now()
	return s.LeasedAt(Clock(now), now.UnixNano()) || s.renewed()
}

// leasedUntil returns the latest time, up to now, at which the current lease was valid.
func (s *Membership) leasedUntil() int64 { return min(s.lease.Load(), int64(Clock(time.Now()))) }

// LeasedSince reports whether a lease has been valid at any time since t.
func (s *Membership) LeasedSince(t time.Time) bool {
	// Grant records a lease before it replaces it, so the current one is read first.
	return s.leasedUntil() >= int64(Clock(t)) || s.lastLeased.Load() >= int64(Clock(t))
}

// confirm sets the end of the short lease. The member calls it before Server.Lease.
func (s *Membership) confirm(until time.Time) { s.fresh.Store(int64(Clock(until))) }

// Fresh reports whether the short lease is valid. Under synchronous replication replies wait while it is not.
func (s *Membership) Fresh() bool { return int64(Clock(time.Now())) < s.fresh.Load() }

// Hold records that a reply waits until the replicas have an offset.
func (s *Membership) Hold(offset uint64) { s.held.Store(offset) }

// Holds reports whether the last such reply is still waiting, when the replicas have everything up to safe.
func (s *Membership) Holds(safe uint64) bool { return s.held.Load() > safe }

// RenewBy sets a function that Leased calls for the remaining lease time whenever the known lease has expired; nil
// removes it. A new function ends the known lease.
func (s *Membership) RenewBy(ask func() time.Duration) {
	s.renewing.Lock()
	defer s.renewing.Unlock()
	if ask == nil {
		s.renewal.Store(nil)
		return
	}
	s.Grant(time.Time{})
	s.renewal.Store(&ask)
}

func (s *Membership) renewed() bool {
	ask := s.renewal.Load()
	if ask == nil {
		return false
	}
	now := time.Now()
	left := (*ask)()
	if left <= 0 {
		return false
	}
	s.renewing.Lock()
	current := s.renewal.Load() == ask
	if current {
		s.Grant(now.Add(left))
	}
	s.renewing.Unlock()
	return current || s.renewal.Load() == nil || s.renewed()
}

// LeasedAt is Leased for callers that have already read both clocks: the lease clock, and the wall clock in Unix ns.
func (s *Membership) LeasedAt(now time.Duration, day int64) bool {
	return int64(now) < s.lease.Load() && day < s.day.Load()
}

// Clock converts a time to the lease clock.
func Clock(t time.Time) time.Duration { return t.Sub(began) }

// Open opens a member and passes it to Enter.
func (s *Membership) Open(o Options) error {
	s.opened.Store(true)
	if _, real := o.System.(engine.OS); o.System != nil && !real { // Leased then reads the clocks only once
		s.system.Store(&o.System)
	}
	o.superseded = func(generation, control string) {
		engine.Go("rejoining the group", o.Log, func() { s.rejoin(generation, control) })
	}
	m, err := Open(o)
	if err == nil {
		s.Enter(m)
	}
	return err
}

// Enter sets the member.
func (s *Membership) Enter(m *Member) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.member = m
}

// Present returns the member, nil while there is none.
func (s *Membership) Present() *Member {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.member
}

// State returns the member's committed state, or an empty one if there is no member.
func (s *Membership) State() *group.State {
	if m := s.Present(); m != nil {
		return m.State()
	}
	return &group.State{}
}

// Heirs counts the in-sync replicas.
func (s *Membership) Heirs() (n int) {
	for _, o := range s.State().Members {
		if o.InStep {
			n++
		}
	}
	return n
}

// Take removes and returns the member, which the caller closes; nil if there is none.
func (s *Membership) Take() *Member {
	s.mu.Lock()
	defer s.mu.Unlock()
	m := s.member
	s.member = nil
	return m
}

// Leave closes the member, at process exit or earlier.
func (s *Membership) Leave() {
	s.mu.Lock()
	s.closed = true
	changing := s.changing
	s.mu.Unlock()
	if changing != nil {
		<-changing
	}
	if m := s.Take(); m != nil {
		m.Close()
	}
}

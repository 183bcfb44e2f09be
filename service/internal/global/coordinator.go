//go:build linux

// coordinator: the goroutine that reconciles one region's member of a datastore with the document.

package global

import (
	"errors"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// Groups changes the local group with the validation of the API's actions. Both methods return ErrStale if g is no
// longer the stored version.
type Groups interface {
	// ApplySpec gives the group the engine, node type and parameters of the document.
	ApplySpec(s *state.State, g *records.GlobalDatastore) error
	// MirrorShards gives a secondary the shards of the document. Their slots follow the replication stream.
	MirrorShards(s *state.State, g *records.GlobalDatastore) error
}

const (
	heartbeatPeriod = time.Second           // between exchanges while nothing changes, and between retries
	unsettledPoll   = 50 * time.Millisecond // the observed state of the local group has no notification
	failoverPoll    = 10 * time.Millisecond

	// unknownLimit is how long a region may deny having a member. It covers the time between its admission and the
	// creation of its group.
	unknownLimit = 30 * time.Second
)

// Start serves the exchanges of other regions, and runs a coordinator for each membership until the service stops.
func Start(s *state.State, groups Groups) {
	serveExchange(s)
	s.Start("global datastores", func() {
		running := map[string]bool{} // by token
		s.Follow(func() {
			active := map[string]bool{}
			for _, g := range s.ActiveGlobals() {
				if active[g.Self] = true; !running[g.Self] {
					co := &coordinator{s: s, groups: groups, uid: g.UID, token: g.Self, peers: map[string]*peer{}, results: make(chan result)}
					s.Start("coordinator of "+g.ID, co.run)
				}
			}
			running = active
		})
	})
}

// coordinator has no state that a successor needs. Only its goroutine uses the fields, apart from results.
type coordinator struct {
	s          *state.State
	groups     Groups
	uid, token string
	peers      map[string]*peer // by token
	results    chan result
	inFlight   int

	problem string    // why the local group cannot follow the document, as last reported
	retryAt time.Time // after an error
}

// peer tracks the exchanges with another member. There is one at a time, so an unreachable region delays no other.
type peer struct {
	busy         bool
	sent         news
	endedAt      time.Time
	unknownSince time.Time // zero unless its region denies having it
	silent       bool      // the event has been recorded
}

// news is the part of a message whose change is sent at once.
type news struct {
	version                    records.GlobalVersion
	prepared, applied, settled bool
}

type result struct {
	peer *peer
	err  error
}

func (co *coordinator) run() {
	s := co.s
	defer func() {
		for ; co.inFlight > 0 && s.Ctx.Err() == nil; co.inFlight-- {
			select {
			case <-co.results:
			case <-s.Ctx.Done():
			}
		}
	}()
	for s.Ctx.Err() == nil {
		changed := s.Changed()
		g := s.Globals().Rows[co.uid]
		if g == nil || !g.Active() {
			s.Reports.Forget(co.uid)
			return
		} else if g.Self != co.token {
			return
		}
		delay := heartbeatPeriod
		if err := engine.Catch("coordinate "+g.ID, s.Log, func() error {
			co.reconcile(g)
			delay = co.exchange(g)
			return nil
		}); err != nil {
			co.retryAt = time.Now().Add(heartbeatPeriod)
		}
		timer := time.NewTimer(delay)
		select {
		case <-changed:
		case <-s.Reports.News(co.uid):
		case r := <-co.results:
			co.ended(r)
		case <-timer.C:
		case <-s.Ctx.Done():
		}
		timer.Stop()
	}
}

// reconcile takes at most one step in the document and one in the local group.
func (co *coordinator) reconcile(g *records.GlobalDatastore) {
	s := co.s
	c := s.Groups().Rows[g.Own().Group]
	var err error
	switch {
	case c == nil: // the service crashed while it created the group
		err = Leave(s, g, g.GlobalDocument, "the group does not exist")
	case g.Leads():
		err = errors.Join(lead(s, g, c), co.removeUnknown(g))
	}
	if err != nil && !errors.Is(err, ErrStale) && s.Ctx.Err() == nil {
		s.Log.Error("cannot save a global datastore: retrying", "id", g.ID, "error", err)
		_ = s.Pause() // the loop checks the context
	}
	if c == nil || time.Now().Before(co.retryAt) {
		return
	}
	switch err := co.follow(g, c); {
	case err == nil:
		co.problem = ""
	case !errors.Is(err, ErrStale) && s.Ctx.Err() == nil:
		if co.retryAt = time.Now().Add(heartbeatPeriod); err.Error() != co.problem {
			co.problem = err.Error()
			event(s, g, "%s cannot follow a modification of global datastore %s, and keeps trying: %v", c.ID, g.ID, err)
		}
	}
}

// follow starts the change that the local group needs next, once it is its turn.
func (co *coordinator) follow(g *records.GlobalDatastore, c *records.Cache) error {
	s := co.s
	if add, retire := ShardChanges(g, c); !g.Leads() && len(add)+len(retire) > 0 && (c.Status == records.StatusAvailable || c.Status == records.StatusModifying) {
		return co.groups.MirrorShards(s, g)
	}
	if !hasSpecAndValues(s, g, c) && (c.Status == records.StatusAvailable || HasSpec(s, g, c)) && mayApplySpec(s, g, c) {
		return co.groups.ApplySpec(s, g)
	}
	return nil
}

// removeUnknown removes a member whose creation has failed, or whose region has lost its records.
func (co *coordinator) removeUnknown(g *records.GlobalDatastore) error {
	for _, m := range g.Secondaries() {
		if p := co.peers[m.Token]; p != nil && !p.unknownSince.IsZero() && p.endedAt.Sub(p.unknownSince) > unknownLimit {
			return Edit(co.s, g, func(d Draft) { d.Remove(m.Token, "its region does not have it") })
		}
	}
	return nil
}

// exchange starts the exchanges that are due, and returns the time until the next look.
func (co *coordinator) exchange(g *records.GlobalDatastore) (delay time.Duration) {
	s, r := co.s, report(co.s, g)
	latest, period := news{r.Version, r.Prepared, r.Applied, r.Settled}, heartbeatPeriod
	switch delay = heartbeatPeriod; {
	case g.Failover != nil:
		period, delay = failoverPoll, failoverPoll
	case !r.Settled:
		delay = unsettledPoll
	}
	known := map[string]*peer{}
	for _, m := range g.Members {
		if m.Token == g.Self {
			continue
		}
		p := co.peers[m.Token]
		if p == nil {
			p = &peer{}
		}
		known[m.Token] = p
		co.watchSilence(g, &m, p)
		if wait := period - time.Since(p.endedAt); !p.busy && wait > 0 && p.sent == latest {
			delay = min(delay, wait)
		} else if !p.busy {
			p.busy, p.sent = true, latest
			co.inFlight++
			s.Start("exchange with "+m.Region, func() {
				err := engine.Catch("exchange with "+m.Region, s.Log, func() error { return Exchange(s.Ctx, s, g.UID, m) })
				select {
				case co.results <- result{p, err}:
				case <-s.Ctx.Done():
				}
			})
		}
	}
	co.peers = known
	return delay
}

func (co *coordinator) ended(r result) {
	p := r.peer
	co.inFlight--
	if p.busy, p.endedAt = false, time.Now(); !errors.Is(r.err, errUnknown) {
		p.unknownSince = time.Time{}
	} else if p.unknownSince.IsZero() {
		p.unknownSince = p.endedAt
	}
}

// watchSilence records an event when a region becomes unreachable, and when it returns.
func (co *coordinator) watchSilence(g *records.GlobalDatastore, m *records.GlobalMember, p *peer) {
	switch silent := Silent(co.s, g, m.Token); {
	case silent == p.silent:
		return
	case silent:
		event(co.s, g, "%s, a member of global datastore %s, is unreachable", Name(m), g.ID)
	default:
		event(co.s, g, "%s, a member of global datastore %s, is reachable again", Name(m), g.ID)
	}
	p.silent = !p.silent
}

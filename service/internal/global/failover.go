//go:build linux

// Failovers between regions.

package global

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

const (
	catchUpLimit = 30 * time.Second // for the target to come close, while the primary still accepts writes
	closeEnough  = time.Second      // the lag at which the primary is fenced
	fenceLimit   = 4 * time.Second  // for the target to get the rest, while no region accepts writes

	confirmLimit = 2 * time.Second // see ConfirmPrimary
)

// PlanFailover starts a planned failover in the primary region.
func PlanFailover(s *state.State, g *records.GlobalDatastore, to *records.GlobalMember) error {
	return Edit(s, g, func(d Draft) {
		d.Failover = &records.GlobalFailover{To: to.Token, Deadline: time.Now().Add(catchUpLimit).UTC()}
		d.Eventf("Failover of global datastore %s to %s started", d.ID, Name(to))
	})
}

// advanceFailover takes the next step of a planned failover. Only the primary region decides its outcome, in one
// commit: either it unfences its group, or it hands the document over and becomes a secondary. The target accepts
// writes only once it has that document, so there are never two writable regions.
func advanceFailover(s *state.State, g *records.GlobalDatastore) error {
	f, to := g.Failover, g.MemberWith(g.Failover.To)
	own, target := report(s, g).Member, reportOf(s, g, f.To)
	// Before the fence, this also rules out that a later observation stems from the fence of an earlier attempt.
	inEffect := own.Is(membership(g))
	switch {
	case inEffect && !f.Fenced && target.Settled && lag(target.Member) <= closeEnough:
		return Edit(s, g, func(d Draft) { d.Failover.Fenced, d.Failover.Deadline = true, time.Now().Add(fenceLimit).UTC() })
	case inEffect && f.Fenced && target.Member.HasReached(own):
		return Edit(s, g, func(d Draft) {
			d.promote(f.To)
			d.Eventf("Failover of global datastore %s completed: %s is the primary, and has all writes", d.ID, Name(to))
		})
	case time.Now().Before(f.Deadline):
		return nil
	}
	why := Name(to) + " did not catch up in time"
	if !inEffect {
		why = "some nodes of " + Name(g.Own()) + " did not respond in time"
	}
	return Edit(s, g, func(d Draft) {
		d.Failover = nil
		d.Eventf("Failover of global datastore %s was rolled back, because %s: %s remains the primary", d.ID, why, Name(d.Own()))
	})
}

// lag returns the lag of the worst shard.
func lag(m records.MemberState) (worst time.Duration) {
	for _, sh := range m.Shards {
		worst = max(worst, sh.Lag)
	}
	return worst
}

// ForceFailover makes this region the primary without the consent of the current one.
func ForceFailover(s *state.State, g *records.GlobalDatastore) error {
	return Edit(s, g, func(d Draft) {
		d.takeOver()
		d.Eventf("Failover of global datastore %s was forced: %s is the primary, without the writes that it had not received from %s", d.ID, Name(d.Own()), Name(g.PrimaryMember()))
	})
}

// ConfirmPrimary asks the other members whether a failover was forced while this service was down, so that the nodes of
// c do not restart as writable. It gives up after confirmLimit: the primary must not depend on its secondaries.
func ConfirmPrimary(s *state.State, c *records.Cache) {
	g := s.GlobalOf(c)
	if c.Membership == nil || g == nil || !g.Leads() {
		return
	}
	ctx, cancel := context.WithTimeout(s.Ctx, confirmLimit)
	defer cancel()
	var exchanges sync.WaitGroup
	for _, m := range g.Secondaries() {
		exchanges.Add(1)
		engine.Go("exchange with "+m.Region, s.Log, func() {
			defer exchanges.Done()
			_ = Exchange(ctx, s, g.UID, m) // the coordinator keeps trying
			if now := s.GlobalOf(c); now == nil || !now.Leads() {
				cancel()
			}
		})
	}
	exchanges.Wait()
}

// takeOver starts a new epoch with this region as the primary.
func (d Draft) takeOver() {
	d.Version.Epoch, d.Version.Founder = d.Version.Epoch+1, d.Own().Region
	d.promote(d.Self)
}

// promote makes a member the primary. It is listed first, followed by the previous one.
func (d Draft) promote(token string) {
	first := *d.MemberWith(token)
	first.Associated = true
	d.Members = slices.Insert(slices.DeleteFunc(d.Members, func(m records.GlobalMember) bool { return m.Token == token }), 0, first)
	d.Primary, d.Term, d.Failover, d.Resharding = token, d.Term+1, nil, nil
}

//go:build linux

// FailoverGlobalReplicationGroup: planned while the primary region responds, and forced only under strict conditions.

package actions

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/global"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

var globalFailover = primaryAction[api.FailoverGlobalReplicationGroupInput]{"global.failover", planFailover}

func failoverGlobalReplicationGroup(ctx context.Context, s *state.State, in *api.FailoverGlobalReplicationGroupInput) (*api.FailoverGlobalReplicationGroupOutput, error) {
	g, err := findGlobal(s, in.GlobalReplicationGroupId)
	if err != nil {
		return nil, err
	}
	if to := memberNamed(g, in.PrimaryReplicationGroupId, in.PrimaryRegion); to != nil && to.Token == g.Self && primaryUnreachable(ctx, s, g) {
		if err := forceFailover(ctx, s, g); err != nil {
			return nil, err
		}
		return &api.FailoverGlobalReplicationGroupOutput{GlobalReplicationGroup: renderGlobal(s, s.Globals().Rows[g.UID])}, nil
	}
	out, err := globalFailover.do(ctx, s, g.ID, in)
	return &api.FailoverGlobalReplicationGroupOutput{GlobalReplicationGroup: out}, err
}

// memberNamed returns the member that a request names, or nil.
func memberNamed(g *records.GlobalDatastore, group, region string) *records.GlobalMember {
	if m := g.Member(region); m != nil && m.Group == strings.ToLower(group) {
		return m
	}
	return nil
}

// notAssociated has the wording that Terraform takes for a completed disassociation.
func notAssociated(g *records.GlobalDatastore, group, region string) error {
	return api.InvalidParameterValueException.New("Replication group %s in %s is not associated with Global Replication Group %s.", group, region, g.ID)
}

// primaryUnreachable tries to reach the primary region now. A caller that has given up is no evidence of an outage.
func primaryUnreachable(ctx context.Context, s *state.State, g *records.GlobalDatastore) bool {
	return !g.Leads() && global.Exchange(ctx, s, g.UID, *g.PrimaryMember()) != nil && ctx.Err() == nil
}

func planFailover(ctx context.Context, s *state.State, g *records.GlobalDatastore, in *api.FailoverGlobalReplicationGroupInput) error {
	to := memberNamed(g, in.PrimaryReplicationGroupId, in.PrimaryRegion)
	switch {
	case to == nil:
		return notAssociated(g, in.PrimaryReplicationGroupId, in.PrimaryRegion)
	case to.Token == g.Primary:
		return api.InvalidParameterValueException.New("%s is already the primary of global datastore %s.", global.Name(to), g.ID)
	}
	if err := checkIdle(g); err != nil {
		return err
	}
	if err := global.Exchange(ctx, s, g.UID, *to); err != nil {
		return secondaryUnreachable(*to, err)
	}
	if report, _ := s.Reports.Get(g.UID, to.Token); !to.Associated && !report.Settled { // the document may be a moment behind
		return stillAssociating(to)
	}
	return global.PlanFailover(s, g, to)
}

func stillAssociating(m *records.GlobalMember) error {
	return api.InvalidGlobalReplicationGroupStateFault.New("%s has not completed its first sync.", global.Name(m))
}

// forceFailover promotes this region without the primary region, provided that no member has heard from it for a while.
func forceFailover(ctx context.Context, s *state.State, g *records.GlobalDatastore) error {
	primary := g.PrimaryMember()
	if c := s.Groups().Rows[g.Own().Group]; c == nil || c.Fresh {
		return stillAssociating(g.Own())
	}
	for _, m := range g.Secondaries() {
		if m.Token == g.Self || global.Exchange(ctx, s, g.UID, m) != nil {
			continue
		}
		if report, _ := s.Reports.Get(g.UID, m.Token); report.Version == g.Version && !report.PrimarySilent {
			return api.InvalidGlobalReplicationGroupStateFault.New("The primary region %s cannot be reached from here, but %s has heard from it within the last %s. A failover is forced only when no member has.",
				primary.Region, m.Region, global.SilenceLimit)
		}
	}
	if _, silence := s.Reports.Get(g.UID, primary.Token); silence < global.SilenceLimit {
		return api.InvalidGlobalReplicationGroupStateFault.New("The primary region %s cannot be reached, so a planned failover is not possible. To force one, which loses the writes that have not been replicated, try again in %s.",
			primary.Region, (global.SilenceLimit-silence).Truncate(time.Second)+time.Second)
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	err := global.ForceFailover(s, g)
	if errors.Is(err, global.ErrStale) {
		return changedMeanwhile(g.ID)
	}
	return err
}

//go:build linux

// Forwarding the actions on a global datastore to its primary region.

package actions

import (
	"context"
	"errors"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/global"
	"github.com/cachesrv/cachesrv/service/internal/peers"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// primaryAction is an action that any member region accepts, and that the primary region carries out.
type primaryAction[In any] struct {
	method peers.Method[primaryRequest[In], primaryResponse]
	run    func(ctx context.Context, s *state.State, g *records.GlobalDatastore, in *In) error // may return global.ErrStale
}

// primaryRequest applies only to one version of the document, so a duplicate or a late arrival has no effect.
type primaryRequest[In any] struct {
	UID     string
	Version records.GlobalVersion
	Input   *In
}

type primaryResponse struct {
	Stale bool
	State *global.Message
}

// staleRetries bounds the attempts of an action while the coordinator or other requests change the document.
const staleRetries = 5

// do carries out the action, and returns the datastore as it is afterwards.
func (a primaryAction[In]) do(ctx context.Context, s *state.State, id string, in *In) (*api.GlobalReplicationGroup, error) {
	for range staleRetries {
		g, err := findGlobal(s, id)
		if err != nil {
			return nil, err
		}
		if g.Leads() {
			err = a.run(ctx, s, g, in)
		} else {
			err = a.forward(ctx, s, g, in)
		}
		if err == nil {
			return renderGlobal(s, s.Globals().Rows[g.UID]), nil
		} else if !errors.Is(err, global.ErrStale) {
			return nil, err
		}
	}
	return nil, changedMeanwhile(id)
}

func changedMeanwhile(id string) error {
	return api.InvalidGlobalReplicationGroupStateFault.New("Global datastore %s is being changed by another request: try again.", id)
}

func (a primaryAction[In]) forward(ctx context.Context, s *state.State, g *records.GlobalDatastore, in *In) error {
	primary := g.PrimaryMember()
	if err := global.Exchange(ctx, s, g.UID, *primary); err != nil { // first, so that an outage has a certain outcome
		return api.InvalidGlobalReplicationGroupStateFault.New("The primary region %s of global datastore %s cannot be reached, and nothing was changed: %v.", primary.Region, g.ID, err)
	}
	out, err := a.method.Call(ctx, s.Peers, primary.Region, &primaryRequest[In]{g.UID, g.Version, in})
	if errors.Is(err, peers.ErrUnreachable) {
		return api.InvalidGlobalReplicationGroupStateFault.New("The primary region %s of global datastore %s stopped responding, and may have accepted the request: %v.", primary.Region, g.ID, err)
	} else if err != nil {
		return err
	}
	if err := global.Receive(s, primary.Region, out.State); err != nil || !out.Stale {
		return err
	}
	return global.ErrStale
}

func (a primaryAction[In]) serve(s *state.State) {
	a.method.Handle(s.Peers, func(ctx context.Context, from string, in *primaryRequest[In]) (*primaryResponse, error) {
		g := s.Globals().Rows[in.UID]
		if g == nil || g.Member(from) == nil { // a former member learns of its removal from the exchange before its retry
			return &primaryResponse{true, &global.Message{}}, nil
		}
		err := global.ErrStale
		if g.Leads() && g.Version == in.Version && in.Input != nil {
			err = a.run(ctx, s, g, in.Input)
		}
		stale := errors.Is(err, global.ErrStale)
		if err != nil && !stale {
			return nil, err
		}
		return &primaryResponse{stale, global.Compose(s, in.UID)}, nil
	})
}

// checkIdle refuses an operation during a failover or a resharding.
func checkIdle(g *records.GlobalDatastore) error {
	switch {
	case g.Failover != nil:
		return api.InvalidGlobalReplicationGroupStateFault.New("Global datastore %s is failing over to %s.", g.ID, global.Name(g.MemberWith(g.Failover.To)))
	case g.Resharding != nil:
		return api.InvalidGlobalReplicationGroupStateFault.New("Global datastore %s is being resharded.", g.ID)
	}
	return nil
}

// checkMethod asks a member whether it could follow a proposed document. It changes nothing.
const checkMethod = peers.Method[records.GlobalDocument, struct{}]("global.check")

// checkSecondaries refuses a change that some secondary could not follow, or whose region cannot be asked.
func checkSecondaries(ctx context.Context, s *state.State, g *records.GlobalDatastore, proposed *records.GlobalDocument) error {
	for _, m := range g.Secondaries() {
		_, err := checkMethod.Call(ctx, s.Peers, m.Region, proposed)
		if refusal := (*api.Error)(nil); errors.As(err, &refusal) {
			named := *refusal
			named.Message = "Region " + m.Region + ": " + refusal.Message
			return &named
		} else if err != nil {
			return secondaryUnreachable(m, err)
		}
	}
	return nil
}

func secondaryUnreachable(m records.GlobalMember, err error) error {
	return api.InvalidGlobalReplicationGroupStateFault.New("Region %s cannot be reached, and nothing was changed: %v. Try again, or disassociate %s.", m.Region, err, m.Group)
}

func serveChecks(s *state.State) {
	checkMethod.Handle(s.Peers, func(_ context.Context, from string, proposed *records.GlobalDocument) (*struct{}, error) {
		g := s.Globals().Rows[proposed.UID]
		if g == nil || !g.Active() || g.Member(from) == nil || proposed.MemberWith(g.Self) == nil {
			return nil, api.InvalidGlobalReplicationGroupStateFault.New("The membership in global datastore %s is changing: try again.", proposed.ID)
		}
		return &struct{}{}, rehearseGlobal(s, g, proposed)
	})
}

// rehearseGlobal applies a proposed document to the local group as if that were available.
func rehearseGlobal(s *state.State, g *records.GlobalDatastore, proposed *records.GlobalDocument) error {
	next := &records.GlobalDatastore{GlobalDocument: *proposed, Self: g.Self}
	used := measureMember(s, g)
	return s.Rehearse(func(s *state.State) error {
		_, err := changeGroup(s, g.Own().Group, func(c *records.Cache) error {
			c.Status = records.StatusAvailable
			return nil
		})
		switch {
		case err != nil:
			return err
		case proposed.Resharding == nil:
			return applyGlobalSpec(s, next, used)
		}
		return mirrorShards(s, next)
	})
}

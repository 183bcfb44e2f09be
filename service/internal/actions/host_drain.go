//go:build linux

// DrainHost and UndrainHost, which extend ElastiCache's API. The controllers move the primaries.

package actions

import (
	"context"
	"net"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// The values of a host's DrainStatus, and of a node's.
const (
	hostDraining = "draining"
	hostDrained  = "drained"

	movePending = "pending"
	moveBlocked = "blocked" // it does not move without the operator
)

func drainHost(_ context.Context, s *state.State, in *api.DrainHostInput) (*api.DrainHostOutput, error) {
	h, err := setDrained(s, in.Address, true)
	return &api.DrainHostOutput{Host: h}, err
}

func undrainHost(_ context.Context, s *state.State, in *api.UndrainHostInput) (*api.UndrainHostOutput, error) {
	h, err := setDrained(s, in.Address, false)
	return &api.UndrainHostOutput{Host: h}, err
}

func setDrained(s *state.State, address string, drained bool) (_ *api.Host, err error) {
	s = s.Begin()
	defer s.End(&err)
	if s.Fleet == nil || drained && !s.MultiHost() {
		return nil, api.InvalidParameterCombinationException.New("The service has only one host, so its caches cannot move.")
	}
	ids, err := hostsAt(s, address)
	if err != nil {
		return nil, err
	}
	var out api.Host
	for _, id := range ids {
		h := *s.Hosts().Rows[id]
		if h.Drained != drained {
			h.Drained = drained
			if err := s.Hosts().Put(id, &h); err != nil {
				return nil, err
			}
			s.AfterCommit(func() { s.Log.Info("changed the drain state of a host", "address", h.Address, "drained", drained) })
		}
		if out.Address == "" || !s.HostLost(id) {
			out = describeHost(s, id, &h, s.AllocatedMemory()[id], nodesByHost(s)[id])
		}
	}
	return &out, nil
}

// hostsAt returns the IDs of the host at an address, whose port is optional. A host that has rejoined has two for a while.
func hostsAt(s *state.State, address string) (ids []string, _ error) {
	var all, matches []string
	for id, h := range s.Hosts().Rows {
		all = append(all, h.Address)
		if name, _, err := net.SplitHostPort(h.Address); h.Address == address || err == nil && name == address {
			ids, matches = append(ids, id), append(matches, h.Address)
		}
	}
	slices.Sort(all)
	if slices.Sort(matches); len(slices.Compact(matches)) != 1 {
		return nil, api.InvalidParameterValueException.New("%q does not name exactly one of the hosts: %s.", address, strings.Join(all, ", "))
	}
	return ids, nil
}

// primaryMove says why a primary is still on its drained host.
func primaryMove(s *state.State, c *records.Cache, sh *records.Shard) (status, message string) {
	elsewhere := slices.DeleteFunc(sh.Staying(), func(n *records.Node) bool { return s.HostDrained(n.Host) || s.HostLost(n.Host) })
	switch {
	case c.Status == records.StatusDeleting || len(sh.Staying()) == 0:
		return movePending, "it is being removed"
	case len(sh.Nodes) == 1:
		return moveBlocked, "it has no replica"
	case len(elsewhere) == 0:
		return moveBlocked, "its replicas are on hosts that are drained or silent"
	case c.Migration != nil:
		return moveBlocked, "an online migration is in progress"
	case c.Switchover != nil && c.Switchover.Shard == sh.ID:
		return movePending, "the switchover to " + c.Switchover.Node + " is in progress"
	case c.Status != records.StatusAvailable:
		return movePending, "the status of its cache is " + c.Status
	}
	return movePending, "its replicas are not in sync, healthy and ready yet"
}

// gatewayMove says why a gateway is still on its drained host.
func gatewayMove(s *state.State, c *records.Cache) (status, message string) {
	if s.HostForGateway(c, s.AllocatedMemory()) == "" {
		return moveBlocked, "no other host has room for it"
	}
	return movePending, "it moves when its cache has no other change in progress"
}

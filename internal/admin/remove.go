// Removing a node from a cluster.

package admin

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/cachesrv/cachesrv/internal/client"
)

// RemoveOptions name a node to remove.
type RemoveOptions struct {
	Seed    string // the address of any node, preferably one that stays
	Address string // or a prefix of the node's ID
}

// Remove migrates a node's slots to the other primaries, reassigns its replicas, and takes it out of the cluster.
//
// Repeating it succeeds while the removed server answers. Otherwise it returns ErrNotMember, since a node that is gone
// cannot be told from a wrong name. A caller that uses the node's ID can take that for success.
func (a *Admin) Remove(ctx context.Context, o RemoveOptions) (Result, error) {
	s, err := a.open(ctx, o.Seed)
	if err != nil {
		return Result{}, err
	}
	defer s.link.Close()
	err = s.remove(o.Address)
	return s.result, err
}

func (s *view) remove(name string) error {
	n, err := s.find(name)
	if errors.Is(err, ErrNotMember) && s.standsAlone(name) {
		s.report(Unchanged, name, "%s is not part of the cluster", name)
		return nil
	}
	if err == nil && n.Primary && !n.Down { // slots may be on their way to it or from it
		if err = s.awaitMigrations(); err == nil {
			n, err = s.find(n.ID)
		}
	}
	if err != nil {
		return cmp.Or(s.ctx.Err(), err)
	}
	if len(n.Slots) > 0 && !n.Down {
		if err := s.shift(balance(s.nodes, n.ID)); err != nil {
			return err
		}
	}
	for _, r := range s.nodes { // its replicas move to the primary with the fewest
		if r.PrimaryID != n.ID || r.Down {
			continue
		}
		if to := s.fewestReplicas(n.ID); to != nil {
			if err := s.retry(r.Address, "CLUSTER", "REPLICATE", to.ID); err != nil {
				return err
			}
			r.PrimaryID = to.ID
			s.report(ReplicaAttached, r.Address, "%s is a replica of %s now", r.Address, to.Address)
		}
	}
	if !n.Down {
		if err := s.reset(n.Address, len(n.Slots) > 0); err != nil {
			return err
		}
	}
	if err := s.forget(n); err != nil && len(s.nodes) > 1 { // it may have left without the other nodes noticing
		return err
	}
	s.report(NodeRemoved, n.Address, "%s has been removed from the cluster", n.Address)
	if n.Down && len(n.Slots) > 0 {
		s.result.Unassigned = len(n.Slots)
		s.report(SlotsUnassigned, n.Address, "Its %d slots are now unassigned: run cachesrv cluster rebalance to assign them, without data", len(n.Slots))
	}
	return nil
}

// standsAlone reports whether the server at an address is as a removal leaves it: without peers or slots.
func (s *view) standsAlone(address string) bool {
	nodes, err := s.Client.Nodes(s.ctx, address)
	return err == nil && len(nodes) == 1 && len(nodes[0].Slots) == 0
}

// reset takes a node out of the cluster. One whose slots have just migrated may learn of that later than the node that
// reported it, and refuses until then, because it still has their keys.
func (s *view) reset(address string, migrated bool) error {
	texts := transientErrors
	if migrated {
		texts = slices.Concat(texts, []string{"containing keys"})
	}
	return s.retryOn(texts, address, "CLUSTER", "RESET")
}

// forget removes a node that is down. It tries each node in turn, because the lost node's replicas refuse. The seed
// node comes first, since others may be unresponsive without being marked as down yet.
func (s *view) forget(n *client.Node) error {
	if _, err := s.link.Do("CLUSTER", "FORGET", n.ID); err == nil {
		return nil
	}
	last := errors.New("no other server answers")
	for _, o := range s.nodes {
		if o.ID != n.ID && !o.Down {
			if _, last = s.at(o.Address, "CLUSTER", "FORGET", n.ID); last == nil {
				return nil
			}
		}
	}
	return last
}

// fewestReplicas finds the primary with the fewest replicas, other than except.
func (s *view) fewestReplicas(except string) (best *client.Node) {
	replicas := func(n *client.Node) (count int) {
		for _, r := range s.nodes {
			if r.PrimaryID == n.ID {
				count++
			}
		}
		return count
	}
	for _, n := range s.nodes {
		if n.Primary && n.ID != except && !n.Down && (best == nil || replicas(n) < replicas(best)) {
			best = n
		}
	}
	return best
}

// Adding a server to a cluster.

package admin

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/internal/client"
)

// AddOptions name a server to add.
type AddOptions struct {
	Seed      string // the address of any node of the cluster
	Address   string // of an empty server
	ReplicaOf string // "": it becomes a primary without slots
}

// Add makes a server a node of a cluster.
func (a *Admin) Add(ctx context.Context, o AddOptions) error {
	s, err := a.open(ctx, o.Seed)
	if err != nil {
		return err
	}
	defer s.link.Close()
	return s.add(o.Address, o.ReplicaOf)
}

func (s *view) add(address, of string) error {
	var primary *client.Node
	if of != "" {
		var err error
		if primary, err = s.find(of); err != nil {
			return err
		}
	}
	l := &member{address: address}
	if err := s.inspect(l); err != nil {
		return err
	}
	if primary != nil && !primary.Primary {
		if primary.PrimaryID != l.self.ID && primary.PrimaryID != l.self.PrimaryID {
			return fmt.Errorf("%s is a replica itself", of)
		}
		primary = nil // the two are in one shard, which has failed over since an earlier run
	}
	if err := s.awaitJoin(l); err != nil {
		return err
	}
	comes := byID(s.nodes, l.self.ID) == nil // otherwise it has joined earlier and only lacks its role
	if comes {
		switch {
		case len(l.known) > 1 || len(l.self.Slots) > 0 && l.keys == 0: // a new node claims the slots of its keys
			return fmt.Errorf("%s is in another cluster already. CLUSTER RESET, sent to it, takes it out", address)
		case l.keys > 0:
			return fmt.Errorf("%s has data, and only an empty server can become part of a cluster", address)
		}
		meet, err := s.meetCommand([]*member{l})
		if err == nil {
			err = s.retry(address, meet...)
		}
		if err != nil {
			return err
		}
	}
	switch {
	case primary != nil:
	case comes || l.self.Primary && len(l.self.Slots) == 0:
		s.report(NodeJoined, address, "%s is part of the cluster. cachesrv cluster rebalance gives it slots", address)
		return nil
	default:
		s.report(Unchanged, address, "%s is part of the cluster already", address)
		return nil
	}
	if err := s.retry(address, "CLUSTER", "REPLICATE", primary.ID); err != nil {
		return err
	}
	s.report(ReplicaAttached, address, "%s is a replica of %s", address, primary.Address)
	return nil
}

// awaitJoin gives the seed time to list a server that already lists the seed, as after an interrupted run.
func (s *view) awaitJoin(l *member) error {
	joining := slices.ContainsFunc(s.nodes, func(n *client.Node) bool { return n.Self && byID(l.known, n.ID) != nil })
	for begin := time.Now(); joining && byID(s.nodes, l.self.ID) == nil && time.Since(begin) < probeTimeout; s.sleep(pollInterval) {
		if err := s.refresh(); err != nil {
			return err
		}
	}
	return nil
}

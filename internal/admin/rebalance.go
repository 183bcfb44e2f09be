// Rebalancing a cluster, and running slot migrations.

package admin

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/internal/client"
)

// RebalanceOptions name a cluster to rebalance.
type RebalanceOptions struct {
	Seed    string   // the address of any node
	Without []string // primaries to drain of all slots
}

// Rebalance spreads all slots evenly across the primaries, including unassigned ones.
func (a *Admin) Rebalance(ctx context.Context, o RebalanceOptions) (Result, error) {
	s, err := a.open(ctx, o.Seed)
	if err != nil {
		return Result{}, err
	}
	defer s.link.Close()
	err = s.rebalance(o.Without)
	return s.result, err
}

func (s *view) rebalance(without []string) error {
	var leaving []string
	for _, name := range without {
		n, err := s.find(name)
		if err != nil {
			return err
		}
		leaving = append(leaving, n.ID)
	}
	if err := s.adopt(); err != nil {
		return err
	}
	if err := s.awaitMigrations(); err != nil {
		return err
	}
	list := balance(s.nodes, leaving...)
	if len(list) == 0 {
		s.report(Unchanged, "", "The slots are already balanced")
		return nil
	}
	return s.shift(list)
}

// probeTimeout bounds the wait for a node that may be lost or cut off without being marked as down yet.
const probeTimeout = 2 * time.Second

// awaitMigrations waits for the migrations that an interrupted run has left running, and until the seed knows their
// outcome. A plan made before that would count slots for the wrong owner.
func (s *view) awaitMigrations() error {
	reported := false
	for idleSince := time.Now(); ; s.sleep(migrationPollInterval) {
		var running, lagging atomic.Bool
		err := forAll(s.nodes, func(n *client.Node) error {
			if n.Primary && !n.Down {
				s.probe(n, &running, &lagging)
			}
			return nil
		})
		if err = cmp.Or(s.ctx.Err(), err); err != nil {
			return err
		}
		switch {
		case running.Load():
			if idleSince = time.Now(); !reported {
				reported = true
				s.report(Migrating, "", "Waiting for a slot migration that is already running")
			}
		case !lagging.Load() || time.Since(idleSince) > probeTimeout:
			return nil
		}
		if err := s.refresh(); err != nil {
			return err
		}
	}
}

// probe sets running if a primary is migrating slots away, and lagging if it disagrees with the seed about its slots. It
// ignores errors: a step that needs this node reports them.
func (s *view) probe(n *client.Node, running, lagging *atomic.Bool) {
	ctx, cancel := context.WithTimeout(s.ctx, probeTimeout)
	defer cancel()
	l, err := s.Client.Dial(ctx, n.Address)
	if err != nil {
		return
	}
	defer l.Close()
	reply, _ := l.Do("CLUSTER", "GETSLOTMIGRATIONS")
	list, _ := reply.([]any)
	for _, one := range list {
		if m := client.Fields(one); m["operation"] == "EXPORT" && !slices.Contains([]string{"success", "failed", "cancelled"}, m["state"]) {
			running.Store(true)
		}
	}
	nodes, _ := l.Nodes()
	if self := byID(nodes, n.ID); self != nil && !slices.Equal(self.Slots, n.Slots) {
		lagging.Store(true)
	}
}

const migrationPollInterval = 100 * time.Millisecond

// adopt assigns unassigned slots to the primary with the fewest.
func (s *view) adopt() error {
	served := make([]bool, core.SlotCount)
	var to *client.Node
	for _, n := range s.nodes {
		for _, slot := range n.Slots {
			served[slot] = true
		}
		if n.Primary && !n.Down && (to == nil || len(n.Slots) < len(to.Slots)) {
			to = n
		}
	}
	var free []int
	for slot := range served {
		if !served[slot] {
			free = append(free, slot)
		}
	}
	if len(free) == 0 || to == nil {
		return nil
	}
	s.report(SlotsAssigned, to.Address, "%d slots are unassigned: assigning them to %s, without data", len(free), to.Address)
	if err := s.retry(to.Address, append([]string{"CLUSTER", "ADDSLOTSRANGE"}, ranges(free)...)...); err != nil {
		return err
	}
	s.result.Assigned = len(free)
	return s.refresh()
}

// shift runs the migrations sequentially.
func (s *view) shift(list []shift) error {
	for _, one := range list {
		s.report(Migrating, one.from.Address, "Migrating %d slots from %s to %s", len(one.slots), one.from.Address, one.to.Address)
		if s.hasReplica(one.from) && !s.hasReplica(one.to) {
			s.report(OnlyCopy, one.to.Address, "Warning: %s has no replica, so it will hold the only copy of these slots", one.to.Address)
		}
		words := append(append([]string{"CLUSTER", "MIGRATESLOTS", "SLOTSRANGE"}, ranges(one.slots)...), "NODE", one.to.ID)
		if err := s.retry(one.from.Address, words...); err != nil {
			return err
		}
		l, err := s.Client.Dial(s.ctx, one.from.Address)
		if err != nil {
			return err
		}
		err = s.await(l, one)
		l.Close()
		if err != nil {
			return err
		}
		s.result.Migrated += len(one.slots)
	}
	s.report(Migrated, "", "Done")
	return nil
}

func (s *view) hasReplica(primary *client.Node) bool {
	return slices.ContainsFunc(s.nodes, func(n *client.Node) bool { return n.PrimaryID == primary.ID })
}

// await waits until the source no longer owns a migration's slots.
func (s *view) await(l *client.Conn, one shift) error {
	for begin := time.Now(); ; s.sleep(migrationPollInterval) {
		if err := s.refresh(); err != nil {
			return err
		}
		to, err := s.find(one.to.ID)
		if err != nil {
			return err
		}
		if slices.Contains(to.Slots, one.slots[0]) {
			return nil
		}
		reply, err := l.Do("CLUSTER", "GETSLOTMIGRATIONS")
		if err != nil {
			return err
		}
		switch why, begun := failedMove(reply); {
		case why != "":
			return fmt.Errorf("the slots remain on %s: %s", one.from.Address, why)
		case !begun && time.Since(begin) > client.DefaultTimeout:
			return fmt.Errorf("the slots remain on %s, which is not participating in the cluster's Raft group", one.from.Address)
		}
	}
}

// failedMove returns the reason if the latest migration, which is listed first, has failed. begun means that it is
// running.
func failedMove(reply any) (why string, begun bool) {
	list, _ := reply.([]any)
	if len(list) == 0 {
		return "", false
	}
	said := client.Fields(list[0])
	if state := said["state"]; state == "failed" || state == "cancelled" {
		return strings.TrimSpace(state + " " + said["message"]), false
	}
	return "", said["state"] != "success"
}

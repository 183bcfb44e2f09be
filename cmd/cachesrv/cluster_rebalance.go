// The subcommand cluster rebalance, and running slot migrations.

package main

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cachesrv/cachesrv/core"
)

func clusterRebalance() *cobra.Command {
	c := &cobra.Command{
		Use:   "rebalance [address]",
		Short: "Spread slots evenly across primaries",
		Long: `Migrate slots and their keys until they are spread evenly across the primaries. The cluster keeps serving, and clients are redirected.
Unassigned slots, such as those of a lost server that was removed, are assigned too.`,
		Args: cobra.MaximumNArgs(1),
	}
	f := addClusterFlags(c, true)
	without := c.Flags().StringSlice("without", nil, "addresses of primaries to drain of all slots before removal")
	c.RunE = func(c *cobra.Command, words []string) error {
		s, err := f.openNamed(c.OutOrStdout(), words)
		if err != nil {
			return err
		}
		defer s.link.close()
		if err := s.adopt(); err != nil {
			return err
		}
		var leaving []string
		for _, name := range *without {
			n, err := s.find(name)
			if err != nil {
				return err
			}
			leaving = append(leaving, n.id)
		}
		list := balance(s.nodes, leaving...)
		if len(list) == 0 {
			s.say("The slots are already balanced")
			return nil
		}
		return s.shift(list)
	}
	return c
}

// adopt assigns unassigned slots to the primary with the fewest.
func (s *clusterView) adopt() error {
	served := make([]bool, core.SlotCount)
	var to *clusterNode
	for _, n := range s.nodes {
		for _, slot := range n.slots {
			served[slot] = true
		}
		if n.primary && !n.down && (to == nil || len(n.slots) < len(to.slots)) {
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
	s.say("%d slots are unassigned: assigning them to %s, without data", len(free), to.address)
	if err := s.retry(to.address, append([]string{"CLUSTER", "ADDSLOTSRANGE"}, ranges(free)...)...); err != nil {
		return err
	}
	return s.refresh()
}

// shift runs the migrations sequentially.
func (s *clusterView) shift(list []shift) error {
	for _, one := range list {
		s.say("Migrating %d slots from %s to %s", len(one.slots), one.from.address, one.to.address)
		if s.hasReplica(one.from) && !s.hasReplica(one.to) {
			s.say("Warning: %s has no replica, so it will hold the only copy of these slots", one.to.address)
		}
		words := append(append([]string{"CLUSTER", "MIGRATESLOTS", "SLOTSRANGE"}, ranges(one.slots)...), "NODE", one.to.id)
		if err := s.retry(one.from.address, words...); err != nil {
			return err
		}
		l, err := s.dial(one.from.address)
		if err != nil {
			return err
		}
		err = s.await(l, one)
		l.close()
		if err != nil {
			return err
		}
	}
	s.say("Done")
	return nil
}

func (s *clusterView) hasReplica(primary *clusterNode) bool {
	return slices.ContainsFunc(s.nodes, func(n *clusterNode) bool { return n.primaryID == primary.id })
}

// await waits until the source no longer owns a migration's slots.
func (s *clusterView) await(l *clusterLink, one shift) error {
	for begin := time.Now(); ; time.Sleep(100 * time.Millisecond) {
		if err := s.refresh(); err != nil {
			return err
		}
		to, err := s.find(one.to.id)
		if err != nil {
			return err
		}
		if slices.Contains(to.slots, one.slots[0]) {
			return nil
		}
		reply, err := l.do("CLUSTER", "GETSLOTMIGRATIONS")
		if err != nil {
			return err
		}
		switch why, begun := failedMove(reply); {
		case why != "":
			return fmt.Errorf("the slots remain on %s: %s", one.from.address, why)
		case !begun && time.Since(begin) > clusterTimeout:
			return fmt.Errorf("the slots remain on %s, which is not participating in the cluster's Raft group", one.from.address)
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
	facts, _ := list[0].([]any)
	said := map[string]string{}
	for i := 0; i+1 < len(facts); i += 2 {
		said[fmt.Sprint(facts[i])] = fmt.Sprint(facts[i+1])
	}
	if state := said["state"]; state == "failed" || state == "cancelled" {
		return strings.TrimSpace(state + " " + said["message"]), false
	}
	return "", said["state"] != "success"
}

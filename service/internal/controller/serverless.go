//go:build linux

// Sizing serverless caches, by carrying out the plans of package sizing.

package controller

import (
	"cmp"
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/actions"
	"github.com/cachesrv/cachesrv/service/internal/backups"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/sizing"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// scalingPause follows a move or resharding that has been rolled back, or could not be started.
const scalingPause = 10 * time.Minute

func pauseScaling(c *records.Cache) { c.Serverless.PausedUntil = time.Now().Add(scalingPause).UTC() }

func isReplaced(n *records.Node) bool { return n.Replaced }

// changeUnchanged applies f to the record in a transaction, unless that is no longer c.
func (ctl *controller) changeUnchanged(c *records.Cache, f func(s *state.State, c *records.Cache) error) {
	ctl.update(func(s *state.State, now *records.Cache) error {
		if now != c {
			return nil
		}
		_, err := s.ChangeCacheAt(ctl.key, func(c *records.Cache) error { return f(s, c) })
		return err
	})
}

// resize carries out the plan for the cache. The plan is made again in the transaction, so that two caches cannot
// claim the same memory.
func (ctl *controller) resize(c *records.Cache, settled bool) {
	plan := sizing.Decide(ctl.sizingInput(ctl.s.Pin(), c, settled))
	if !plan.HasStep() && slices.EqualFunc(plan.Shards, c.Shards, func(a records.Capacity, sh *records.Shard) bool { return a == sh.Capacity }) {
		return
	}
	var refused error
	ctl.changeUnchanged(c, func(s *state.State, c *records.Cache) error {
		plan := sizing.Decide(ctl.sizingInput(s, c, settled))
		for i, sh := range c.Shards {
			to := plan.Shards[i]
			if to.Limit != sh.Limit {
				ctl.log.Info("changing the memory limit", "shard", sh.ID, "was", state.Mib(sh.Limit), "is", state.Mib(to.Limit))
			}
			// The event is in the same transaction, and the nodes get only committed settings.
			if to.Starved && !sh.Starved {
				s.Event(c, "%s cannot grow, because the hosts have no room left for it. Keys will be evicted, or writes rejected, once shard %s holds %s", c.Title(), sh.ID, state.Mib(to.Limit))
			} else if sh.Starved && !to.Starved {
				s.Event(c, "%s has room again for shard %s", c.Title(), sh.ID)
			}
			sh.Capacity = to
		}
		refused = startStep(s, c, plan)
		return refused
	})
	if refused != nil { // as for lack of addresses; the next plan has no step, so that its limits can be committed
		ctl.changeUnchanged(c, func(s *state.State, c *records.Cache) error {
			pauseScaling(c)
			s.Event(c, "%s cannot get more nodes: %v", c.Title(), refused)
			return nil
		})
	}
}

// sizingInput describes a cache and the hosts.
func (ctl *controller) sizingInput(s *state.State, c *records.Cache, settled bool) sizing.Cache {
	in := sizing.Cache{Phase: ctl.phase(s, c, settled), Min: int64(c.Serverless.MinStorageGB) << 30, Max: int64(c.Serverless.MaxStorageGB) << 30,
		ShardSize: cmp.Or(s.Options.ServerlessShardSize, state.DefaultShardSize), MinShards: 1, Cluster: c.Kind().Slotted,
		FreeTotal: actions.FreeMemory(s), Free: map[string]int64{}, Lost: map[string]bool{}}
	if s.MultiHost() { // a cluster of two nodes has one voter, so it would not survive the loss of that host
		in.MinShards = 2
	}
	if s.Fleet == nil {
		in.Free[""] = in.FreeTotal
	}
	allocated := s.AllocatedMemory()
	for id, h := range s.Hosts().Rows {
		in.Free[id], in.Lost[id] = max(0, cmp.Or(h.Memory, sizing.Unlimited)-allocated[id]), !s.HostTakesNodes(id) || !h.Serverless
	}
	for _, sh := range c.Shards {
		u := ctl.usage.shards[sh.ID]
		one := sizing.Shard{Capacity: sh.Capacity, Leaving: len(sh.Staying()) == 0, Used: u.used, Peak: max(u.peaks[0], u.peaks[1]), Wanted: u.wanted}
		for _, n := range sh.Nodes {
			one.Hosts = append(one.Hosts, n.Host)
		}
		in.Shards = append(in.Shards, one)
	}
	return in
}

func (ctl *controller) phase(s *state.State, c *records.Cache, settled bool) sizing.Phase {
	switch {
	case c.Unbalanced:
		return sizing.Resharding
	case c.Scaling():
		return sizing.Moving
	case time.Now().Before(c.Serverless.PausedUntil):
		return sizing.Paused
	case !settled, c.Status != records.StatusAvailable, backups.Saving(s, c):
		return sizing.Unsettled
	case slices.ContainsFunc(c.Processes(), func(n *records.Node) bool { return s.HostLost(n.Host) }):
		return sizing.Degraded
	}
	return sizing.Settled
}

// startStep records the step of a plan, if it has one. The drivers carry it out like a modification of a group.
func startStep(s *state.State, c *records.Cache, plan sizing.Plan) error {
	if !plan.HasStep() {
		return nil
	}
	c.Status = records.StatusModifying
	switch {
	case plan.Move != nil:
		sh := c.Shards[plan.Move.Shard]
		n := sh.Nodes[plan.Move.Node]
		n.Replaced = true
		s.Event(c, "%s is moving a node of shard %s to host %s, which has room for it to grow", c.Title(), sh.ID, s.Hosts().Rows[plan.Move.To].Address)
		_, err := actions.AddServerlessNode(s, c, sh, plan.Move.To)
		return err
	case !c.Kind().Slotted: // a later plan adds the shards
		s.Event(c, "%s is preparing for more shards", c.Title())
		return startEnabling(s, c)
	}
	s.Event(c, "%s is scaling from %d to %d shards", c.Title(), len(c.Shards), len(c.Shards)+len(plan.Add)-len(plan.Remove))
	for _, i := range plan.Remove {
		for _, n := range c.Shards[i].Nodes {
			n.Leaving = true
		}
	}
	for _, sh := range plan.Add {
		if err := actions.AddServerlessShard(s, c, sh.Limit, sh.Hosts); err != nil {
			return err
		}
	}
	c.Unbalanced, c.Misplaced = true, c.MisplacedSlots()
	return nil
}

// startEnabling starts the conversion to cluster mode. If there is room, a temporary third node keeps the shard
// replicated while the others are rebuilt.
func startEnabling(s *state.State, c *records.Cache) error {
	c.Compatible, c.Enabling = true, true
	sh, host := c.Shards[0], ""
	if s.Fleet != nil {
		host = s.HostFor(c, sh, "", allocatedWith(s, c))
	}
	more := c.MemoryOf(sh) + max(0, c.MemoryOf(sh)-c.MemoryOf(s.CacheAt(records.KeyOf(c)).Shards[0]))*int64(len(sh.Nodes))
	if s.Fleet != nil && host == "" || more > actions.FreeMemory(s) {
		return nil
	}
	n, err := actions.AddServerlessNode(s, c, sh, host)
	if err == nil {
		n.ClusterMode, n.Temporary = true, true
	}
	return err
}

// allocatedWith returns the allocated memory of each host, with c in place of its stored record.
func allocatedWith(s *state.State, c *records.Cache) map[string]int64 {
	used := map[string]int64{}
	for _, other := range s.Caches() {
		if records.KeyOf(other) != records.KeyOf(c) {
			other.AddTo(used)
		}
	}
	c.AddTo(used)
	return used
}

// advanceMove takes the next step of replacing a node, in a cache whose nodes are all in sync or on lost hosts.
func (ctl *controller) advanceMove(c *records.Cache) {
	nodes := c.Processes()
	id := nodes[slices.IndexFunc(nodes, isReplaced)].ID
	ctl.changeUnchanged(c, func(_ *state.State, c *records.Cache) error {
		sh, old := c.Find(id)
		lost := slices.IndexFunc(sh.Nodes, func(n *records.Node) bool { return ctl.members[n.ID].hostLost })
		switch {
		case len(sh.Nodes) <= sizing.Copies: // its successor has been removed in a rollback
			old.Replaced = false
			return nil
		case lost >= 0 && !ctl.members[id].hostLost: // the lost node goes instead, so that two copies remain
			old.Replaced, sh.Nodes[lost].Replaced = false, true
			return nil
		case id == sh.Primary && !c.Kind().Consensus: // in cluster mode, leave does this
			if to := ctl.handoverTarget(sh); to != nil {
				c.Switchover = &records.Switchover{Shard: sh.ID, Node: to.ID}
			}
		default:
			c.RetireNode(sh, old)
		}
		if c.Status == records.StatusAvailable { // after a rollback
			c.Status = records.StatusModifying
		}
		return nil
	})
}

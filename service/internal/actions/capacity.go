//go:build linux

// Capacity checks: data must fit into its new nodes, or it would be evicted at the next write.

package actions

import (
	"strings"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/parameters"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// measureUsage returns the usage of each shard whose primary answers, by shard ID.
func measureUsage(s *state.State, group bool, id string) map[string]machine.Usage {
	c := s.TableOf(group).Rows[strings.ToLower(id)]
	if c == nil {
		return nil
	}
	all := map[string]machine.Usage{}
	for _, sh := range c.Shards {
		l, err := s.DialNode(c, sh.Primary, machine.RequestTimeout)
		if err != nil {
			continue
		}
		if u, err := machine.ProtocolOf(c).Usage(l); err == nil {
			all[sh.ID] = u
		}
		l.Socket.Close()
	}
	return all
}

// checkSmallerNodes refuses a change of the node type or parameter group that lowers maxmemory below what a shard
// holds.
func checkSmallerNodes(s *state.State, c *records.Cache, measured map[string]machine.Usage) error {
	limit := s.MaxMemory(c)
	if limit >= s.MaxMemory(s.TableOf(c.Group).Rows[c.ID]) {
		return nil
	}
	return checkFits(c, limit, measured)
}

// measureUsers measures the caches that use a parameter group.
func measureUsers(s *state.State, names string) map[records.Key]map[string]machine.Usage {
	caches := s.NodeBasedCaches()
	all := map[records.Key]map[string]machine.Usage{}
	for _, c := range caches {
		if c.Parameters == strings.ToLower(names) {
			all[records.Key{Group: c.Group, Id: c.ID}] = measureUsage(s, c.Group, c.ID)
		}
	}
	return all
}

// checkReserved refuses new values of a parameter group that lower maxmemory below what one of its caches holds. A
// cache that has never been available is left to restoreFits.
func checkReserved(s *state.State, g *records.ParameterGroup, measured map[records.Key]map[string]machine.Usage) error {
	for _, c := range s.NodeBasedCaches() {
		if c.Parameters != g.Name || c.Fresh || c.Status == records.StatusCreating || c.Status == records.StatusFailed || c.Status == records.StatusDeleting {
			continue
		}
		if limit := parameters.MaxMemory(g, c); limit < s.MaxMemory(c) {
			if err := checkFits(c, limit, measured[records.Key{Group: c.Group, Id: c.ID}]); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkFits refuses a limit that a shard exceeds, or may exceed because it was not measured.
func checkFits(c *records.Cache, limit int64, measured map[string]machine.Usage) error {
	limit += tierRoom(c)
	for _, sh := range c.Shards {
		switch u, known := measured[sh.ID]; {
		case !known:
			fault := api.InvalidCacheClusterStateFault
			if c.Group {
				fault = api.InvalidReplicationGroupStateFault
			}
			return fault.New("Cannot check that the data of %s fits into less memory: node %s does not respond. Try again later.", c.ID, sh.Primary)
		case u.Used > limit:
			return api.InvalidParameterCombinationException.New("Node %s holds %s, which exceeds the %s that %s has for data with parameter group %s",
				sh.Primary, state.Mib(u.Used), state.Mib(limit), c.NodeType, c.Parameters)
		}
	}
	return nil
}

// scaleInPercent is how full a shard may be expected to get by a scale-in. The rest is for writes during the migration.
const scaleInPercent = 95

// checkScaleIn refuses to remove shards whose data would overfill another one. It assumes that the slots of a shard
// are of equal size, and that a shard which did not answer is empty. If either is wrong the migration runs out of
// memory and is rolled back: see evictionSuspended.
func checkScaleIn(s *state.State, c *records.Cache, measured map[string]machine.Usage) error {
	var staying []*records.Shard
	for _, sh := range c.Shards {
		if len(sh.Staying()) > 0 {
			staying = append(staying, sh)
		}
	}
	share := (core.SlotCount + len(staying) - 1) / len(staying)
	var movingBytes, movingSlots int64
	for _, sh := range c.Shards {
		has := records.SlotCount(sh.Slots)
		gives := has
		if len(sh.Staying()) > 0 {
			gives = max(0, has-share)
		}
		movingBytes += measured[sh.ID].Dataset * int64(gives) / int64(max(1, has))
		movingSlots += int64(gives)
	}
	limit := s.MaxMemory(c) + tierRoom(c)
	for _, sh := range staying {
		gets := min(int64(share-records.SlotCount(sh.Slots)), movingSlots)
		if gets <= 0 {
			continue
		}
		if need := measured[sh.ID].Used + movingBytes*gets/movingSlots; need > limit/100*scaleInPercent {
			return api.InvalidParameterCombinationException.New("The data does not fit into %d node groups: node group %s would hold about %s, more than %d%% of its %s. "+
				"Delete data or choose a larger node type first", len(staying), sh.ID, state.Mib(need), scaleInPercent, state.Mib(limit))
		}
	}
	return nil
}

// checkMigration refuses data of another server that a group has no room for.
func checkMigration(s *state.State, c *records.Cache, bytes int64) error {
	if limit := s.MaxMemory(c) + tierRoom(c); bytes > limit {
		return api.InvalidParameterCombinationException.New("The source holds %s, which exceeds the %s that %s has for data: choose a larger node type for %s first",
			state.Mib(bytes), state.Mib(limit), c.NodeType, c.ID)
	}
	return nil
}

// primaryInfo returns a section of INFO from each shard whose primary responds.
func primaryInfo(s *state.State, group bool, id, section string) (texts []string) {
	c := s.TableOf(group).Rows[strings.ToLower(id)]
	if c == nil {
		return nil
	}
	for _, sh := range c.Shards {
		l, err := s.DialNode(c, sh.Primary, machine.RequestTimeout)
		if err != nil {
			continue
		}
		if text, err := l.Do(machine.RequestTimeout, "INFO", section); err == nil {
			texts = append(texts, text)
		}
		l.Socket.Close()
	}
	return texts
}

//go:build linux

// Capacity checks: data must fit into the nodes that are to hold it, or it would be evicted at the next write.

package service

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/metrics"
)

// usage is the memory of one server, in bytes.
type usage struct {
	used    int64 // counts against maxmemory
	dataset int64 // the part of it that moves with the keys
}

// usage asks a server of either engine.
func (l *link) usage(memcached bool) (usage, error) {
	if memcached {
		lines, err := l.stats(callPatience)
		bytes := int64(metrics.StatsFigures(lines)["bytes"])
		return usage{bytes, bytes}, err
	}
	text, err := l.do(callPatience, "INFO", "memory")
	used := infoNumber(text, "used_memory")
	if err == nil && used == 0 {
		err = errors.New("INFO has no used_memory")
	}
	return usage{used, cmp.Or(infoNumber(text, "used_memory_dataset"), used)}, err
}

// infoNumber returns a field of INFO, 0 if it is missing.
func infoNumber(info, name string) int64 {
	n, _ := strconv.ParseInt(strings.TrimSpace(strings.TrimPrefix(lineOf(info, name+":"), name+":")), 10, 64)
	return n
}

// measure returns the usage of each shard whose primary answers, by shard ID. It is called without s.mu.
func (s *Service) measure(group bool, id string) map[string]usage {
	s.mu.Lock()
	c := s.tableOf(group).rows[strings.ToLower(id)]
	s.mu.Unlock()
	if c == nil {
		return nil
	}
	all := map[string]usage{}
	for _, sh := range c.Shards {
		l, err := s.dialPrimary(c, sh)
		if err != nil {
			continue
		}
		if u, err := l.usage(c.memcached()); err == nil {
			all[sh.ID] = u
		}
		l.conn.Close()
	}
	return all
}

func (s *Service) dialPrimary(c *cache, sh *shard) (*link, error) {
	if c.memcached() {
		return dialServer(s.machineOf(sh.node(sh.Primary).Host), sh.Primary)
	}
	return s.dialNode(c, sh.Primary, callPatience)
}

// maxMemory is the limit of each node of a cache: its type's memory less the reserved part. s.mu is held.
func (s *Service) maxMemory(c *cache) int64 { return s.findParameters(c.Parameters).maxMemory(c) }

func (g *parameterGroup) maxMemory(c *cache) int64 {
	return c.Memory / 100 * (100 - g.apply(c, map[string]string{}))
}

func mib(n int64) string { return fmt.Sprintf("%.1f MiB", float64(n)/(1<<20)) }

// checkSmallerNodes refuses a change of the node type or parameter group that lowers maxmemory below what a shard
// holds. s.mu is held.
func (s *Service) checkSmallerNodes(c *cache, measured map[string]usage) error {
	limit := s.maxMemory(c)
	if limit >= s.maxMemory(s.tableOf(c.Group).rows[c.ID]) {
		return nil
	}
	return c.checkFits(limit, measured)
}

// measureUsers measures the caches that use a parameter group. It is called without s.mu.
func (s *Service) measureUsers(parameters string) map[place]map[string]usage {
	s.mu.Lock()
	caches := s.caches()
	s.mu.Unlock()
	all := map[place]map[string]usage{}
	for _, c := range caches {
		if c.Parameters == strings.ToLower(parameters) {
			all[place{c.Group, c.ID}] = s.measure(c.Group, c.ID)
		}
	}
	return all
}

// checkReserved refuses new values of a parameter group that lower maxmemory below what one of its caches holds. A
// cache that has never been available is left to restoreFits. s.mu is held.
func (s *Service) checkReserved(g *parameterGroup, measured map[place]map[string]usage) error {
	for _, c := range s.caches() {
		if c.Parameters != g.Name || c.Fresh || c.Status == statusCreating || c.Status == statusFailed || c.Status == statusDeleting {
			continue
		}
		if limit := g.maxMemory(c); limit < s.maxMemory(c) {
			if err := c.checkFits(limit, measured[place{c.Group, c.ID}]); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkFits refuses a limit that a shard exceeds, or may exceed because it was not measured.
func (c *cache) checkFits(limit int64, measured map[string]usage) error {
	for _, sh := range c.Shards {
		switch u, known := measured[sh.ID]; {
		case !known:
			fault := api.InvalidCacheClusterStateFault
			if c.Group {
				fault = api.InvalidReplicationGroupStateFault
			}
			return fault.New("Cannot check that the data of %s fits into less memory: node %s does not respond. Try again later.", c.ID, sh.Primary)
		case u.used > limit:
			return api.InvalidParameterCombinationException.New("Node %s holds %s, which exceeds the %s that %s has for data with parameter group %s",
				sh.Primary, mib(u.used), mib(limit), c.NodeType, c.Parameters)
		}
	}
	return nil
}

// scaleInPercent is how full a shard may be expected to get by a scale-in. The rest is for writes during the migration.
const scaleInPercent = 95

// checkScaleIn refuses to remove shards whose data would overfill another one. It assumes that the slots of a shard
// are of equal size, and that a shard which did not answer is empty. If either is wrong the migration runs out of
// memory and is rolled back: see evictionSuspended. s.mu is held.
func (s *Service) checkScaleIn(c *cache, measured map[string]usage) error {
	var staying []*shard
	for _, sh := range c.Shards {
		if len(sh.staying()) > 0 {
			staying = append(staying, sh)
		}
	}
	share := (core.SlotCount + len(staying) - 1) / len(staying)
	var movingBytes, movingSlots int64
	for _, sh := range c.Shards {
		has := slotCount(sh.Slots)
		gives := has
		if len(sh.staying()) > 0 {
			gives = max(0, has-share)
		}
		movingBytes += measured[sh.ID].dataset * int64(gives) / int64(max(1, has))
		movingSlots += int64(gives)
	}
	limit := s.maxMemory(c)
	for _, sh := range staying {
		gets := min(int64(share-slotCount(sh.Slots)), movingSlots)
		if gets <= 0 {
			continue
		}
		if need := measured[sh.ID].used + movingBytes*gets/movingSlots; need > limit/100*scaleInPercent {
			return api.InvalidParameterCombinationException.New("The data does not fit into %d node groups: node group %s would hold about %s, more than %d%% of its %s. "+
				"Delete data or choose a larger node type first", len(staying), sh.ID, mib(need), scaleInPercent, mib(limit))
		}
	}
	return nil
}

// evictionSuspended reports whether a node receives slots in a scale-in or in its rollback. It runs with noeviction
// meanwhile, so that a migration which does not fit fails instead of evicting keys.
func (c *cache) evictionSuspended(n *node) bool {
	return c.Unbalanced && !n.Leaving && (c.RollingBack || c.losesShards())
}

func (c *cache) losesShards() bool {
	for _, sh := range c.Shards {
		if len(sh.staying()) == 0 {
			return true
		}
	}
	return false
}

// checkMigration refuses data of another server that a group has no room for. s.mu is held.
func (s *Service) checkMigration(c *cache, bytes int64) error {
	if limit := s.maxMemory(c); bytes > limit {
		return api.InvalidParameterCombinationException.New("The source holds %s, which exceeds the %s that %s has for data: choose a larger node type for %s first",
			mib(bytes), mib(limit), c.NodeType, c.ID)
	}
	return nil
}

// restoreFits watches the primaries of a new cache while they load their data, and fails the cache if that exceeds
// maxmemory. The size of a file says too little about the memory that it takes. false: the pass must not go on.
func (k *keeper) restoreFits(c *cache) bool {
	if !c.Fresh || c.From == "" && c.Data == "" {
		return true
	}
	k.s.mu.Lock()
	limit := k.s.maxMemory(c)
	k.s.mu.Unlock()
	for _, sh := range c.Shards {
		m := k.members[sh.Primary]
		if !m.now.answers || m.link == nil || m.restoreChecked {
			continue
		}
		text, err := m.link.do(lookPatience, "INFO", "memory", "stats")
		if err != nil {
			m.drop()
			return false
		}
		// A cache that was full must be restorable into the same node type, where its data may take a little more.
		used := infoNumber(text, "used_memory") - infoNumber(text, "mem_clients_normal")
		if m.now.loading && used > max(c.Memory, limit+limit/4) || !m.now.loading && (used > limit+limit/100 || infoNumber(text, "evicted_keys") > 0) {
			k.reject(c, fmt.Sprintf("the data of node group %s needs more than the %s that %s has for data. Delete it, and restore into a larger node type or more node groups",
				sh.ID, mib(limit), c.NodeType))
			return false
		}
		m.restoreChecked = !m.now.loading
	}
	return true
}

// reject fails a new cache for good. Its servers are removed, so that no client finds a part of the data.
func (k *keeper) reject(c *cache, why string) {
	if k.changeIf(func() bool { return k.s.tableOf(k.group).rows[k.id].Status != statusDeleting }, func(c *cache) { c.Status, c.Rejected = statusFailed, true }) != nil {
		k.log.Error("cannot restore the cache", "reason", why)
		k.s.tell(c, "%s cannot be restored: %s", c.title(), why)
	}
}

// stopRejected removes the servers and endpoints of a rejected cache. true: none is left.
func (k *keeper) stopRejected(c *cache) bool {
	if k.stopped {
		return true
	}
	if k.look(c); !k.abandon() {
		return false
	}
	for _, m := range k.members {
		if !k.remove(m) {
			return false
		}
	}
	k.free(c)
	k.stopped = true
	return true
}

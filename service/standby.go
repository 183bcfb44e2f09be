//go:build linux

// The warm standby of a memcached: a second node for each one, which has its items and takes over its endpoint. ElastiCache has none.

package service

import (
	"fmt"
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
)

// setStandby gives each node of a cluster a second one, or takes them away. s.mu is held.
func (s *Service) setStandby(c *cache, wanted bool) error {
	if wanted == c.Standby {
		return nil
	}
	if !c.memcached() {
		return api.InvalidParameterCombinationException.New("A warm standby is supported only for memcached: use a replication group for replicas of %s", c.Engine)
	}
	c.Standby = wanted
	if !wanted {
		for _, sh := range c.Shards {
			sh.Nodes = slices.DeleteFunc(sh.Nodes, func(n *node) bool { return n.ID != sh.Primary })
		}
		return nil
	}
	return s.addStandbys(c, c.Shards)
}

// addStandbys gives nodes a second one each, in another zone. s.mu is held.
func (s *Service) addStandbys(c *cache, shards []*shard) error {
	if err := s.roomFor(c, len(shards)); err != nil {
		return err
	}
	addresses, err := s.take(len(shards), c.Port)
	if err != nil {
		return api.InsufficientCacheClusterCapacityFault.New("Cannot allocate addresses for the standby nodes: %v", err)
	}
	for i, sh := range shards {
		sh.LastNode++
		sh.Nodes = append(sh.Nodes, &node{ID: fmt.Sprintf("%s.%s.%d", c.ID, sh.ID, sh.LastNode), Address: addresses[i], Zone: s.emptiest(sh), Created: time.Now().UTC()})
	}
	return nil
}

// swapping tells that the primary has to let its clients go, since the node that is to take its place has all items.
func (k *keeper) swapping(c *cache, sh *shard) bool {
	w := c.Wish
	if w == nil || w.Shard != sh.ID || w.Node == sh.Primary {
		return false
	}
	m := k.members[w.Node]
	return m != nil && m.up() && m.now.inStep
}

// swap makes m the primary of a memcached without losing a change: nobody is connected to the former one any more, and m has the last of what it did.
func (k *keeper) swap(c *cache, sh *shard, first, m *member) {
	if k.swapping(c, sh) && first.up() && len(first.has) == 0 && m.now.offset == first.now.offset {
		k.promote(c, sh, m)
	}
}

// allFenceable reports whether every server of a memcached can be given a lease. Older ones refuse the setting.
func (k *keeper) allFenceable() bool {
	for _, m := range k.members {
		if !m.now.fenceable {
			return false
		}
	}
	return true
}

//go:build linux

// Health: a cache that does not serve is not described as available.

package service

import (
	"fmt"
	"time"

	"github.com/cachesrv/cachesrv/core"
	groupmember "github.com/cachesrv/cachesrv/engine/group/member"
)

// faultGrace is how long a fault must last to be reported. Restarts and failovers usually take less.
const faultGrace = 10 * time.Second

// statusOf is the status that callers see. ElastiCache has no status for an outage, and its clients reject unknown
// ones, so an impaired cache is modifying. The record stays available, so that it accepts the modifications that may
// repair it. s.mu is held.
func (s *Service) statusOf(c *cache) string {
	if k := s.keepers[place{c.Group, c.ID}]; k != nil && k.impaired && c.Status == statusAvailable {
		return statusModifying
	}
	return c.Status
}

// watchHealth reports a fault that has lasted for faultGrace, and its end. watchProgress covers caches that are being
// created or modified.
func (k *keeper) watchHealth(c *cache, now time.Time) {
	if c == nil || c.Status != statusAvailable && c.Status != statusSnapshotting {
		k.faultSince = time.Time{}
		return
	}
	fault := k.fault(c)
	if fault == "" {
		k.faultSince = time.Time{}
	} else if k.faultSince.IsZero() {
		k.faultSince = now
	}
	impaired := fault != "" && (k.impaired || now.Sub(k.faultSince) >= faultGrace)
	if impaired == k.impaired {
		return
	}
	if impaired {
		k.log.Error("the cache is impaired", "reason", fault)
		k.s.tell(c, "%s is impaired: %s", c.title(), fault)
	} else {
		k.log.Info("the cache is no longer impaired")
		k.s.tell(c, "%s is no longer impaired", c.title())
	}
	k.s.mu.Lock()
	defer k.s.mu.Unlock()
	k.impaired = impaired
}

// fault returns why a cache does not serve all of its keys, or "". A replica that is down or syncing is not a fault.
func (k *keeper) fault(c *cache) string {
	var witness *member
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			m := k.members[n.ID]
			if m == nil {
				continue
			}
			if status := m.now.groupStatus; status != "" && status != groupmember.StatusOK && status != groupmember.StatusSyncing {
				return fmt.Sprintf("node %s reports %s: %s", n.ID, status, m.now.groupReason)
			}
			switch {
			case n.ID != sh.Primary:
			case m.away:
				return "the host of primary node " + n.ID + " does not respond"
			case m.now.loading:
				return "primary node " + n.ID + " is loading its data"
			case !m.serves():
				return "primary node " + n.ID + " does not respond"
			case m.now.cluster && m.link != nil:
				witness = m
			}
		}
	}
	if witness == nil {
		return ""
	}
	text, err := witness.link.do(lookPatience, "CLUSTER", "INFO")
	if err != nil {
		witness.drop()
		return "primary node " + witness.id + " does not respond to CLUSTER INFO"
	}
	if unserved := core.SlotCount - infoNumber(text, "cluster_slots_ok"); unserved > 0 {
		return fmt.Sprintf("%d of %d slots are not served: see CLUSTER NODES on node %s", unserved, core.SlotCount, witness.id)
	}
	return ""
}

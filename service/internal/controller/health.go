//go:build linux

// Health: a cache that does not serve is not described as available.

package controller

import (
	"fmt"
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/core"
	groupmember "github.com/cachesrv/cachesrv/engine/group/member"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

// faultGrace is how long a fault must last to be reported. Restarts and failovers usually take less.
const faultGrace = 10 * time.Second

// watchHealth reports a fault that has lasted for faultGrace, and its end. watchProgress covers caches that are being
// created or modified.
func (ctl *controller) watchHealth(c *records.Cache, now time.Time) {
	if c == nil || c.Status != records.StatusAvailable && c.Status != records.StatusSnapshotting {
		ctl.faultSince = time.Time{}
		return
	}
	fault := ctl.fault(c)
	if fault == "" {
		ctl.faultSince = time.Time{}
	} else if ctl.faultSince.IsZero() {
		ctl.faultSince = now
	}
	impaired := fault != "" && (ctl.impaired || now.Sub(ctl.faultSince) >= faultGrace)
	if impaired == ctl.impaired {
		return
	}
	if impaired {
		ctl.log.Error("the cache is impaired", "reason", fault)
		ctl.s.Event(c, "%s is impaired: %s", c.Title(), fault)
	} else {
		ctl.log.Info("the cache is no longer impaired")
		ctl.s.Event(c, "%s is no longer impaired", c.Title())
	}
	ctl.impaired = impaired
	ctl.s.Observed.SetImpaired(records.KeyOf(c), impaired)
}

// mayServe reports whether a process serves, or has not been observed yet.
func (ctl *controller) mayServe(n *records.Node) bool {
	m := ctl.members[n.ID]
	return m == nil || m.serves()
}

// fault returns why a cache does not serve all of its keys, or "". A replica that is down or syncing is not a fault.
func (ctl *controller) fault(c *records.Cache) string {
	if gateways := c.Gateways(); len(gateways) > 0 && !slices.ContainsFunc(gateways, ctl.mayServe) {
		return "gateway " + c.Gateway().ID + " does not respond"
	}
	var witness *member
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			m := ctl.members[n.ID]
			if m == nil {
				continue
			}
			if status := m.info.GroupStatus; status != "" && status != groupmember.StatusOK && status != groupmember.StatusSyncing && status != groupmember.StatusIndexing {
				return fmt.Sprintf("node %s reports %s: %s", n.ID, status, m.info.GroupReason)
			}
			switch {
			case n.ID != sh.Primary:
			case m.hostLost:
				return "the host of primary node " + n.ID + " does not respond"
			case m.info.Loading:
				return "primary node " + n.ID + " is loading its data"
			case !m.serves():
				return "primary node " + n.ID + " does not respond"
			case m.info.Health.StepDown || m.info.Health.Stalled():
				return "primary node " + n.ID + " reports " + m.info.Health.Reason
			case m.info.Cluster && m.conn != nil:
				witness = m
			}
		}
	}
	if witness == nil {
		return ""
	}
	text, err := witness.conn.Do(machine.PollTimeout, "CLUSTER", "INFO")
	if err != nil {
		witness.disconnect()
		return "primary node " + witness.id + " does not respond to CLUSTER INFO"
	}
	if unserved := core.SlotCount - machine.InfoNumber(text, "cluster_slots_ok"); unserved > 0 {
		return fmt.Sprintf("%d of %d slots are not served: see CLUSTER NODES on node %s", unserved, core.SlotCount, witness.id)
	}
	return ""
}

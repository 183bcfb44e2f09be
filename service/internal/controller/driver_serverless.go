//go:build linux

// The driver of serverless caches, which adds a gateway and automatic sizing to the driver of their nodes.

package controller

import (
	"slices"
	"strconv"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/sizing"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// serverlessDriver leaves the nodes and their roles to the embedded driver.
type serverlessDriver struct{ driver }

// writeWait is how long a node holds a write while its limit cannot be raised yet, as during a move.
const writeWait = 30 * time.Second

func (d serverlessDriver) configure(s *state.State, c *records.Cache, n *records.Node, all map[string]string) {
	d.driver.configure(s, c, n, all)
	sh, _ := c.Find(n.ID)
	all["maxmemory"], all["databases"] = strconv.FormatInt(sh.Limit, 10), "1"
	all["maxmemory-policy"], all["maxmemory-wait"] = "noeviction", strconv.FormatInt(writeWait.Milliseconds(), 10)
	if sh.Evicting && !evictionSuspended(c, n) {
		if all["maxmemory-policy"] = "volatile-lru"; c.Serverless.Memcached {
			all["maxmemory-policy"] = "allkeys-lru"
		}
	}
	all["repl-idle-ack-period"], all["repl-ping-replica-period"] = "20", "20" // so that an idle node sleeps
	delete(all, "aof-history-seconds")                                        // there is no point-in-time restore
	delete(all, "cluster-nodes")                                              // the gateway announces the topology
}

// scale takes the next steps with the gateway and the size.
func (serverlessDriver) scale(ctl *controller, c *records.Cache, settled bool) bool {
	settled = ctl.reconcileGateway(c) && settled
	if ctl.measure(c) {
		ctl.resize(c, settled)
	}
	switch m := ctl.members[c.Serverless.Gateway.ID]; {
	case ctl.record() != c:
		return false
	case c.Serverless.Modifying && ctl.applied.record == c:
		ctl.changeUnchanged(c, func(s *state.State, c *records.Cache) error {
			c.Serverless.Modifying = false
			s.Event(c, "%s modified", c.Title())
			return nil
		})
	case !settled:
	case slices.ContainsFunc(c.Processes(), isReplaced):
		ctl.advanceMove(c)
		return false
	case c.Status == records.StatusAvailable && c.Serverless.Draining == nil && m.up() && m.machine.Outdated(m.process) && len(ctl.outdatedNodes(c)) == 0:
		ctl.replaceGateway(c, "it is upgrading to the installed version")
	}
	return settled
}

// maintain moves the gateway off a drained host, or else upgrades the nodes at once: there is no maintenance window.
func (serverlessDriver) maintain(ctl *controller, c *records.Cache) {
	if c.Serverless.Draining == nil && ctl.s.HostDrained(c.Gateway().Host) {
		if ctl.replaceGateway(c, "its host is drained"); ctl.record() != c {
			return
		}
	}
	ctl.upgrade(c, ctl.outdatedNodes(c))
}

// route gives the endpoints to the gateway, or to its predecessor until it is up.
func (serverlessDriver) route(ctl *controller, c *records.Cache, to routes) {
	for _, n := range c.Gateways() {
		for _, e := range c.GatewayEndpoints() {
			to.add(c, e.Address, ctl.members[n.ID])
		}
		if len(to[c.HostPort(n.Address)]) > 0 {
			return
		}
	}
}

func (serverlessDriver) restoreRoom(ctl *controller, c *records.Cache, sh *records.Shard) room {
	r := room{granted: sh.Limit, advice: "its maximum and its hosts allow. Delete it, and raise the maximum or make room"}
	switch {
	case sh.Evicting:
		r.limit = sh.Limit
	case len(ctl.usage.shards) != len(c.Shards): // not all have been measured yet
		r.limit = sizing.Unlimited
	default:
		r.limit = sizing.Reach(ctl.sizingInput(ctl.s.Pin(), c, false), slices.Index(c.Shards, sh))
	}
	return r
}

func (serverlessDriver) rolledBack(c *records.Cache) { pauseScaling(c) }

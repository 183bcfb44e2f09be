//go:build linux

// driver: the part of a controller that depends on the kind of cache.

package controller

import (
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// driver runs one kind of cache. The controller does the rest: it observes and starts nodes, delivers settings, hands
// out endpoint sockets, reports health and rolls back stalled operations. Drivers have no state of their own.
type driver interface {
	// reconcile takes the next steps with the nodes and their roles, and reports whether none is left.
	reconcile(ctl *controller, c *records.Cache) (settled bool)
	// route adds the nodes that are to accept connections at the endpoints of a shard.
	route(ctl *controller, c *records.Cache, sh *records.Shard, to routes)
	// configure adds to the settings that all nodes have.
	configure(s *state.State, c *records.Cache, n *records.Node, all map[string]string)
	// users returns the content of the users file, or "" if there is none.
	users(s *state.State, c *records.Cache) string
	// loadUsers makes a running node read the users file.
	loadUsers(m *member) error
	// launchArgs returns the arguments that give a starting node its role.
	launchArgs(c *records.Cache, sh *records.Shard, n *records.Node) []string
	// switchover takes the next step to make a replica the primary without losing a write.
	switchover(ctl *controller, c *records.Cache, sh *records.Shard, to *records.Node)
	// successor returns the node to which a primary has handed over its role without the record showing it, or nil.
	successor(ctl *controller, c *records.Cache, sh *records.Shard, primary *member) *member
}

// driverOf returns the driver of a cache's kind.
func driverOf(c *records.Cache) driver { return drivers[c.Kind()] }

var drivers = map[*records.Kind]driver{
	records.KindMemcached:   memcachedDriver{},
	records.KindReplication: replicationDriver{},
	records.KindClusterMode: clusterDriver{},
}

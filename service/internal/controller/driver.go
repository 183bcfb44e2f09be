//go:build linux

// driver: the part of a controller that depends on the kind of cache.

package controller

import (
	"math"

	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// driver runs one kind of cache. The controller does the rest: it observes and starts nodes, delivers settings, hands
// out endpoint sockets, reports health and rolls back stalled operations. Drivers have no state of their own.
type driver interface {
	// reconcile takes the next steps with the nodes and their roles, and reports whether none is left.
	reconcile(ctl *controller, c *records.Cache) (settled bool)
	// scale follows reconcile and the delivery of settings. settled is their outcome, and the result includes it.
	scale(ctl *controller, c *records.Cache, settled bool) bool
	// maintain starts the next step of an upgrade, in a cache that is settled and available.
	maintain(ctl *controller, c *records.Cache)
	// route adds the processes that are to accept connections at the endpoints.
	route(ctl *controller, c *records.Cache, to routes)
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
	// restoreRoom returns the memory that a shard of a new cache has for its initial data.
	restoreRoom(ctl *controller, c *records.Cache, sh *records.Shard) room
	// unfinished reports whether a node that a stalled operation has added certainly holds no data of its own.
	unfinished(ctl *controller, c *records.Cache, sh *records.Shard, n *records.Node) bool
	// rolledBack changes the record of a cache whose modification has stalled.
	rolledBack(c *records.Cache)
}

// driverOf returns the driver of a cache's kind.
func driverOf(c *records.Cache) driver { return drivers[c.Kind()] }

var drivers = map[*records.Kind]driver{
	records.KindMemcached:   memcachedDriver{},
	records.KindReplication: replicationDriver{},
	records.KindClusterMode: clusterDriver{},

	records.KindServerless:        serverlessDriver{replicationDriver{}},
	records.KindServerlessCluster: serverlessDriver{clusterDriver{}},
}

// nodeBased is embedded in the drivers of caches whose size and maintenance window the user chooses.
type nodeBased struct{}

func (nodeBased) scale(_ *controller, _ *records.Cache, settled bool) bool { return settled }

func (nodeBased) maintain(ctl *controller, c *records.Cache) {
	if outdated := ctl.outdatedNodes(c); ctl.trackUpdate(c, outdated) {
		ctl.upgrade(c, outdated)
	}
}

func (nodeBased) restoreRoom(ctl *controller, c *records.Cache, _ *records.Shard) room {
	return room{limit: ctl.s.MaxMemory(c), granted: math.MaxInt64,
		advice: c.NodeType + " has for data. Delete it, and restore into a larger node type or more node groups"}
}

func (nodeBased) rolledBack(*records.Cache) {}

//go:build linux

// Kind: what each kind of cache supports. How it is run is up to its driver in package controller.

package records

// Protocol is the wire protocol of a cache's nodes.
type Protocol int

// The protocols.
const (
	ProtocolRESP Protocol = iota
	ProtocolMemcached
)

// Kind describes a kind of cache. Code outside the drivers tests these properties, never the kind itself.
type Kind struct {
	Protocol    Protocol
	DefaultPort int
	MaxNodes    int // the limit of NumCacheNodes for a cache cluster

	// Persistent nodes keep their data across a restart, and can be saved to and restored from snapshots.
	Persistent bool
	// Partitioned means that clients distribute the keys themselves. Each shard is then one numbered node in the API,
	// has an address of its own, and is listed by auto discovery at the configuration endpoint.
	Partitioned bool
	// Slotted means that keys are assigned to shards by hash slot. Otherwise a cache that is not partitioned has one
	// shard, with a primary and a reader endpoint.
	Slotted bool
	// Standby means that each shard may have a hidden second node, which always takes over from a failed one.
	Standby bool
	// Consensus means that the nodes elect their primaries themselves, so they need no lease from the service.
	Consensus bool
	// LogDelivery means that the slow log and the engine log can be delivered.
	LogDelivery bool
	// Gateway means that clients reach only a gateway, always over TLS. The nodes are not in the API.
	Gateway bool
	// Elastic means that the controller chooses the size. The cache has no node type, is priced by usage, and stays
	// available in the API while it scales or saves a snapshot.
	Elastic bool
}

// The kinds of caches. A standalone Redis cache cluster is run as a replication group with one node.
var (
	KindMemcached   = &Kind{Protocol: ProtocolMemcached, DefaultPort: 11211, MaxNodes: 60, Partitioned: true, Standby: true}
	KindReplication = &Kind{Protocol: ProtocolRESP, DefaultPort: 6379, MaxNodes: 1, Persistent: true, LogDelivery: true}
	KindClusterMode = &Kind{Protocol: ProtocolRESP, DefaultPort: 6379, MaxNodes: 1, Persistent: true, LogDelivery: true, Consensus: true, Slotted: true}

	// A serverless cache has Redis nodes whatever its engine, and switches to cluster mode when it outgrows one shard.
	KindServerless        = serverlessOn(*KindReplication)
	KindServerlessCluster = serverlessOn(*KindClusterMode)
)

func serverlessOn(nodes Kind) *Kind {
	nodes.Gateway, nodes.Elastic, nodes.LogDelivery = true, true, false
	return &nodes
}

// KindOf returns the kind of a node-based cache with an engine, without cluster mode.
func KindOf(engine string) *Kind {
	if engine == EngineMemcached {
		return KindMemcached
	}
	return KindReplication
}

// Kind returns the cache's kind. It changes when cluster mode is enabled.
func (c *Cache) Kind() *Kind {
	switch serverless := KeyOf(c).Serverless; {
	case serverless && c.Cluster:
		return KindServerlessCluster
	case serverless:
		return KindServerless
	case c.Cluster:
		return KindClusterMode
	}
	return KindOf(c.Engine)
}

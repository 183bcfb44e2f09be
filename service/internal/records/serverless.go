//go:build linux

// The part of a cache's record that only serverless caches have.

package records

import (
	"cmp"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Serverless makes a cache a serverless one. Its nodes are run like those of a replication group, but clients reach
// only its gateway, and the controller chooses its size.
type Serverless struct {
	Memcached bool     `json:",omitempty"` // the gateway translates Memcached's protocols for the Redis nodes
	Subnets   []string `json:",omitempty"`
	UsageLimits

	Gateway   *Node // its address is the endpoint
	Draining  *Node `json:",omitempty"` // the previous gateway, until its clients have left
	Gateways  int   // how many there have been
	Modifying bool  `json:",omitempty"` // a modification through the API has not reached all servers yet
	// PausedUntil delays the next move or resharding after one has been rolled back.
	PausedUntil time.Time `json:",omitzero"`
}

// serverless returns the serverless part of the record for reading. That of a node-based cache is empty.
func (c *Cache) serverless() *Serverless { return cmp.Or(c.Serverless, &notServerless) }

var notServerless Serverless

// UsageLimits are the CacheUsageLimits of the API. 0 means that a limit is not set.
type UsageLimits struct {
	MinStorageGB int `json:",omitempty"`
	MaxStorageGB int `json:",omitempty"`
	MinECPU      int `json:",omitempty"`
	MaxECPU      int `json:",omitempty"`
}

// Capacity is the size of a serverless cache's shard.
type Capacity struct {
	Limit int64 `json:",omitempty"` // the maxmemory of its nodes
	// Evicting means that the limit cannot grow. Otherwise nothing is evicted, and a write waits for a higher limit.
	Evicting bool `json:",omitempty"`
	Starved  bool `json:",omitempty"` // it is evicting because the hosts have no room, which an event has reported
}

// GatewayMemory is reserved for a gateway on its host.
const GatewayMemory = 32 << 20

// NodeMemory returns the memory to reserve for a node with a limit. A quarter of it is not for data, as with the
// default of reserved-memory-percent.
func NodeMemory(limit int64) int64 { return limit + limit/3 }

// MemoryOf returns the memory that is reserved for each node of a shard.
func (c *Cache) MemoryOf(sh *Shard) int64 {
	if c.Kind().Elastic {
		return NodeMemory(sh.Limit)
	}
	return c.Memory
}

// NewGateway gives a serverless cache a gateway with a new ID, which has yet to be placed on a host.
func (c *Cache) NewGateway(address string, now time.Time) {
	c.Serverless.Gateways++
	id := c.ID + c.namespace().infix + "-gateway-" + strconv.Itoa(c.Serverless.Gateways)
	c.Serverless.Gateway = &Node{ID: id, Address: address, Created: now.UTC()}
}

// APIEngine returns the engine that clients see.
func (c *Cache) APIEngine() string {
	if c.serverless().Memcached {
		return EngineMemcached
	}
	return c.Engine
}

// MajorVersion returns the MajorEngineVersion of a serverless cache, such as 7, or 1.6 for Memcached.
func (c *Cache) MajorVersion() string {
	parts := strings.Split(c.Version, ".")
	if c.APIEngine() == EngineMemcached && len(parts) > 1 {
		return parts[0] + "." + parts[1]
	}
	return parts[0]
}

// Scaling reports whether the nodes or shards of a serverless cache are changing, which they continue to do while its
// deletion waits for a snapshot.
func (c *Cache) Scaling() bool {
	return c.Kind().Elastic && (c.Status == StatusModifying || c.Unbalanced || c.Enabling ||
		slices.ContainsFunc(c.Processes(), func(n *Node) bool { return n.Leaving || n.Replaced }))
}

// APIStatus returns the status of a serverless cache as callers see it, which scaling and snapshots do not change.
func (c *Cache) APIStatus() string {
	switch {
	case c.Status == StatusCreating, c.Status == StatusDeleting, c.Status == StatusFailed:
		return c.Status
	case c.Serverless.Modifying:
		return StatusModifying
	}
	return StatusAvailable
}

// ClientPort returns the port of the cache's endpoint.
func (c *Cache) ClientPort() int {
	if c.Kind().Gateway {
		return KindOf(c.APIEngine()).DefaultPort
	}
	return c.Port
}

// ReaderAddress identifies the reader endpoint of a serverless cache wherever an address does. It includes the port,
// because both endpoints have the gateway's address.
func (c *Cache) ReaderAddress() string {
	return net.JoinHostPort(c.Serverless.Gateway.Address, strconv.Itoa(c.ClientPort()+1))
}

// splitAddress returns the IP address and the port behind one of the cache's addresses.
func (c *Cache) splitAddress(address string) (ip string, port int) {
	switch gw := c.Gateway(); {
	case gw == nil:
	case address == gw.Address:
		return address, c.ClientPort()
	case address == c.ReaderAddress():
		return gw.Address, c.ClientPort() + 1
	}
	return address, c.Port
}

// Gateway returns the current gateway, or nil if clients connect to the nodes.
func (c *Cache) Gateway() *Node { return c.serverless().Gateway }

// Gateways returns the current gateway, if any, and its predecessor while that drains.
func (c *Cache) Gateways() (list []*Node) {
	for _, n := range []*Node{c.Gateway(), c.serverless().Draining} {
		if n != nil {
			list = append(list, n)
		}
	}
	return list
}

// GatewayEndpoints returns the endpoint and the reader endpoint of the gateway, if there is one.
func (c *Cache) GatewayEndpoints() []ClientEndpoint {
	gw := c.Gateway()
	if gw == nil {
		return nil
	}
	return []ClientEndpoint{{gw.Address, c.ID + c.namespace().infix, []*Node{gw}}, {c.ReaderAddress(), "", []*Node{gw}}}
}

// IsGateway reports whether an ID is that of a gateway of the cache.
func (c *Cache) IsGateway(id string) bool {
	return slices.ContainsFunc(c.Gateways(), func(n *Node) bool { return n.ID == id })
}

// Processes returns all nodes, followed by the gateways.
func (c *Cache) Processes() (list []*Node) {
	for _, sh := range c.Shards {
		list = append(list, sh.Nodes...)
	}
	return append(list, c.Gateways()...)
}

// Process returns a node or a gateway, or nil.
func (c *Cache) Process(id string) *Node {
	for _, n := range c.Gateways() {
		if n.ID == id {
			return n
		}
	}
	_, n := c.Find(id)
	return n
}

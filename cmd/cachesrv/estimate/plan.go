// Plans: from keys and traffic to memory, nodes and hosts.

package estimate

import (
	"errors"
	"math"
)

// Load is the workload of a cache.
type Load struct {
	Keys     float64
	KeyBytes float64 // the result of Weigh
	Replicas int     // replicas per shard
	Requests float64 // per second, for all keys
	Bytes    float64 // the mean size of a request
	Spare    float64 // the fraction of memory kept free for growth and client buffers
	Host     int64   // memory per host in bytes; 0: compute it
}

// Plan is a capacity estimate.
type Plan struct {
	Data      int64    `json:"data_bytes"`
	MaxMemory int64    `json:"maxmemory_bytes"` // of each node
	Shards    int      `json:"shards"`
	Nodes     int      `json:"nodes"`
	Type      NodeType `json:"node_type"`
	Hosts     int      `json:"hosts"`
	HostBytes int64    `json:"host_memory_bytes"` // that the nodes of one host need
	HostCPUs  int      `json:"host_cpus"`
}

// Assumptions. A CPU serves more than 100,000 requests per second (docs/performance.md), and should be at most about
// half busy. A process uses up to 11% more than maxmemory while value sizes change, plus a few MB.
const (
	requestsOfCPU = 60_000
	beyondLimit   = 1.15
	processBytes  = 32 << 20
	hostSpare     = 0.1 // of a host's memory is left to the system
	reserved      = 0.25
	mostShards    = 500
)

// Make finds the fewest shards for which a node type exists, and that type. It keeps shards below about 100 GB, beyond
// which a full sync is slow.
func (l Load) Make() (Plan, error) {
	if l.Keys < 0 || l.Replicas < 0 || l.Replicas > 5 || l.Spare < 0 || l.Spare >= 1 {
		return Plan{}, errors.New("keys must not be negative, replicas must be 0 to 5, and spare memory must be below 100 percent")
	}
	p := Plan{Data: int64(math.Ceil(l.Keys * l.KeyBytes))}
	for p.Shards = 1; p.Shards <= mostShards; p.Shards++ {
		parts := float64(p.Shards)
		p.MaxMemory = int64(math.Ceil(float64(p.Data) / parts / (1 - l.Spare)))
		cpus := int(math.Ceil(l.Requests / parts / requestsOfCPU))
		var found bool
		if p.Type, found = smallest(p.MaxMemory, cpus, 8*l.Requests/parts*l.Bytes/1e9); found && l.fit(p.node()) > 0 {
			return p.onHosts(l, max(cpus, 1)), nil
		}
	}
	return Plan{}, errors.New("the cache does not fit into 500 shards of the largest node type, or of hosts of this size")
}

// node returns the memory that a node's process needs.
func (p *Plan) node() int64 { return int64(float64(p.MaxMemory)*beyondLimit) + processBytes }

// fit returns the number of such nodes that fit on a host.
func (l *Load) fit(node int64) int {
	if l.Host == 0 {
		return 1
	}
	return int(float64(l.Host) * (1 - hostSpare) / float64(node))
}

// onHosts places the nodes, with those of one shard on different hosts.
func (p Plan) onHosts(l Load, cpus int) Plan {
	p.Nodes = p.Shards * (1 + l.Replicas)
	p.Hosts = 1 + l.Replicas
	if l.Host > 0 {
		fit := l.fit(p.node())
		p.Hosts = max(p.Hosts, (p.Nodes+fit-1)/fit)
	}
	each := (p.Nodes + p.Hosts - 1) / p.Hosts
	p.HostBytes = int64(float64(p.node()*int64(each)) / (1 - hostSpare))
	p.HostCPUs = cpus * each
	return p
}

// Plans: from keys and traffic to memory, nodes and hosts.

package estimate

import (
	"errors"
	"math"
)

// Load is what a cache has to bear.
type Load struct {
	Keys     float64
	KeyBytes float64 // as Weigh gives them
	Replicas int     // copies of each shard beside the primary
	Requests float64 // a second, to all keys
	Bytes    float64 // that a request moves, on average
	Spare    float64 // part of the memory that stays free, for growth and the buffers of clients
	Host     int64   // bytes of memory that each host has; 0: say what they need
}

// Plan is an answer.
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

// What is reckoned with. A processor answers more than 100,000 requests a second (docs/performance.md) and should be no busier than about half; a process takes up to
// 11 % more than maxmemory while values change their sizes, and some MB of its own.
const (
	requestsOfCPU = 60_000
	beyondLimit   = 1.15
	processBytes  = 32 << 20
	hostSpare     = 0.1 // of a host's memory is left to the system
	reserved      = 0.25
	mostShards    = 500
)

// Make finds the fewest shards for which there is a node type, and that type. A shard of more than about 100 GB takes long to copy: it is parted before.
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

// node is the memory that a node's process needs.
func (p *Plan) node() int64 { return int64(float64(p.MaxMemory)*beyondLimit) + processBytes }

// fit is how many such nodes a host has room for.
func (l *Load) fit(node int64) int {
	if l.Host == 0 {
		return 1
	}
	return int(float64(l.Host) * (1 - hostSpare) / float64(node))
}

// onHosts spreads the nodes: copies of one shard lie on different hosts.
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

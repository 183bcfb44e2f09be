// Choosing among ElastiCache's current node types.

package estimate

import "github.com/cachesrv/cachesrv/service/nodetype"

// NodeType describes a node type's resources.
type NodeType struct {
	Name    string  `json:"name"`
	Memory  float64 `json:"memory_gib"`
	CPUs    int     `json:"cpus"`
	Network float64 `json:"network_gbps"` // the sustained bandwidth
}

// nodeTypes are in order of price, with their memory omitted. No shard is planned larger than the last.
var nodeTypes = []NodeType{
	{Name: "cache.t4g.micro", CPUs: 2, Network: 0.064},
	{Name: "cache.t4g.small", CPUs: 2, Network: 0.128},
	{Name: "cache.t4g.medium", CPUs: 2, Network: 0.256},
	{Name: "cache.m7g.large", CPUs: 2, Network: 0.937},
	{Name: "cache.r7g.large", CPUs: 2, Network: 0.937},
	{Name: "cache.m7g.xlarge", CPUs: 4, Network: 1.876},
	{Name: "cache.r7g.xlarge", CPUs: 4, Network: 1.876},
	{Name: "cache.m7g.2xlarge", CPUs: 8, Network: 3.75},
	{Name: "cache.r7g.2xlarge", CPUs: 8, Network: 3.75},
	{Name: "cache.m7g.4xlarge", CPUs: 16, Network: 7.5},
	{Name: "cache.r7g.4xlarge", CPUs: 16, Network: 7.5},
}

// smallest returns the first type with enough memory for data, CPUs and bandwidth in Gbit/s.
func smallest(maxmemory int64, cpus int, network float64) (NodeType, bool) {
	memory := nodetype.Memory()
	for _, t := range nodeTypes {
		if t.Memory = memory[t.Name]; t.Memory*(1<<30)*(1-reserved) >= float64(maxmemory) && t.CPUs >= cpus && t.Network >= network {
			return t, true
		}
	}
	return NodeType{}, false
}

//go:build linux

// The usage limits of serverless caches, and the nodes and memory that they get.

package actions

import (
	"cmp"
	"math"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/sizing"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// setUsageLimits replaces the pairs of limits that a request has.
func setUsageLimits(c *records.Cache, in *api.CacheUsageLimits) error {
	l := &c.Serverless.UsageLimits
	if in != nil && in.DataStorage != nil {
		l.MinStorageGB, l.MaxStorageGB = value(in.DataStorage.Minimum, 0), value(in.DataStorage.Maximum, 0)
	}
	if in != nil && in.ECPUPerSecond != nil {
		l.MinECPU, l.MaxECPU = value(in.ECPUPerSecond.Minimum, 0), value(in.ECPUPerSecond.Maximum, 0)
	}
	return cmp.Or(checkLimits("DataStorage", l.MinStorageGB, l.MaxStorageGB, 1, 5000), checkLimits("ECPUPerSecond", l.MinECPU, l.MaxECPU, 1000, 15_000_000))
}

func checkLimits(name string, minimum, maximum, lowest, highest int) error {
	for _, n := range []int{minimum, maximum} {
		if n != 0 && (n < lowest || n > highest) {
			return api.InvalidParameterValueException.New("The limits of %s must be from %d to %d, or 0 for none, not %d.", name, lowest, highest, n)
		}
	}
	if maximum != 0 && minimum > maximum {
		return api.InvalidParameterCombinationException.New("The Minimum of %s, %d, is above its Maximum, %d.", name, minimum, maximum)
	}
	return nil
}

// renderUsageLimits omits what is not set, because Terraform compares the response with its configuration.
func renderUsageLimits(l records.UsageLimits) *api.CacheUsageLimits {
	if l == (records.UsageLimits{}) {
		return nil
	}
	optional := func(n int) *int {
		if n == 0 {
			return nil
		}
		return &n
	}
	out := &api.CacheUsageLimits{}
	if l.MinStorageGB+l.MaxStorageGB > 0 {
		out.DataStorage = &api.DataStorage{Minimum: optional(l.MinStorageGB), Maximum: optional(l.MaxStorageGB), Unit: "GB"}
	}
	if l.MinECPU+l.MaxECPU > 0 {
		out.ECPUPerSecond = &api.ECPUPerSecond{Minimum: optional(l.MinECPU), Maximum: optional(l.MaxECPU)}
	}
	return out
}

// checkBelowMaximum rejects a lower DataStorage.Maximum that would evict keys at once. It queries the nodes, so it must
// not be called in a transaction.
func checkBelowMaximum(s *state.State, in *api.ModifyServerlessCacheInput) error {
	c, err := findServerless(s, in.ServerlessCacheName)
	if err != nil || in.CacheUsageLimits == nil || in.CacheUsageLimits.DataStorage == nil {
		return err
	}
	gb := value(in.CacheUsageLimits.DataStorage.Maximum, 0)
	if gb <= 0 || gb >= cmp.Or(c.Serverless.MaxStorageGB, math.MaxInt) || c.APIStatus() != records.StatusAvailable {
		return nil
	}
	var used int64
	for _, sh := range c.Shards {
		var usage machine.Usage
		conn, err := s.DialNode(c, sh.Primary, machine.RequestTimeout)
		if err == nil {
			usage, err = conn.Usage()
			conn.Socket.Close()
		}
		if err != nil {
			return api.InvalidServerlessCacheStateFault.New("The size of %s cannot be determined now: %v", c.ID, err)
		}
		used += usage.Used
	}
	if used>>30 >= int64(gb) {
		return api.InvalidParameterCombinationException.New("%s holds %s, which exceeds a DataStorage Maximum of %d GB. Delete keys first.", c.ID, state.Gib(used), gb)
	}
	return nil
}

// FreeMemory returns the memory of all hosts that is neither allocated nor held for reserved nodes.
func FreeMemory(s *state.State) int64 {
	if s.TotalMemory() == 0 {
		return sizing.Unlimited
	}
	given, running := allocated(s)
	return max(0, s.TotalMemory()-given-reservedMemory(s, running))
}

func checkFreeMemory(s *state.State, c *records.Cache, more int64) error {
	if free := FreeMemory(s); more > free {
		return api.InsufficientCacheClusterCapacityFault.New("%s needs %s of memory, including replicas, but only %s is not allocated to caches", c.ID, state.Mib(more), state.Mib(free))
	}
	return nil
}

// reserveMinimum raises the limits of a stored cache's shards to their share of DataStorage.Minimum.
func reserveMinimum(s *state.State, c *records.Cache) error {
	var staying []*records.Shard
	for _, sh := range c.Shards {
		if len(sh.Staying()) > 0 {
			staying = append(staying, sh)
		}
	}
	var more int64
	for _, sh := range staying {
		if share := int64(c.Serverless.MinStorageGB) << 30 / int64(len(staying)); share > sh.Limit {
			more += (records.NodeMemory(share) - c.MemoryOf(sh)) * int64(len(sh.Nodes))
			sh.Limit = share
		}
	}
	return checkFreeMemory(s, c, more)
}

// addFirstShard adds the nodes and the gateway of a new serverless cache.
func addFirstShard(s *state.State, c *records.Cache) error {
	sh := &records.Shard{ID: "0001", Capacity: records.Capacity{Limit: max(sizing.MinLimit, int64(c.Serverless.MinStorageGB)<<30)}}
	if err := checkFreeMemory(s, c, sizing.Copies*c.MemoryOf(sh)+records.GatewayMemory); err != nil {
		return err
	}
	endpoint, err := s.AllocateAddresses(1, c.ClientPort())
	if err != nil {
		return api.InsufficientCacheClusterCapacityFault.New("Cannot allocate an address for the endpoint: %v", err)
	}
	c.NewGateway(endpoint[0], time.Now())
	return addShardOn(s, c, sh, make([]string, sizing.Copies))
}

// AddServerlessShard adds a shard without slots, with a node on each of the hosts.
func AddServerlessShard(s *state.State, c *records.Cache, limit int64, hosts []string) error {
	ids, err := newShardIDs(c.Shards, 1, nil)
	if err != nil {
		return err
	}
	return addShardOn(s, c, &records.Shard{ID: ids[0], Capacity: records.Capacity{Limit: limit}}, hosts)
}

func addShardOn(s *state.State, c *records.Cache, sh *records.Shard, hosts []string) error {
	for _, host := range hosts {
		if _, err := AddServerlessNode(s, c, sh, host); err != nil {
			return err
		}
	}
	sh.Primary = sh.Nodes[0].ID
	c.Shards = append(c.Shards, sh)
	return nil
}

// AddServerlessNode adds a node to a shard. If host is "", placement chooses one.
func AddServerlessNode(s *state.State, c *records.Cache, sh *records.Shard, host string) (*records.Node, error) {
	addresses, err := s.AllocateAddresses(1, c.Port)
	if err != nil {
		return nil, api.InsufficientCacheClusterCapacityFault.New("Cannot allocate an address for a node: %v", err)
	}
	addNode(s, c, sh, addresses[0], nil)
	n := sh.Nodes[len(sh.Nodes)-1]
	if n.Host = host; host != "" && s.MultiHost() {
		n.Zone = s.Hosts().Rows[host].Zone
	}
	return n, nil
}

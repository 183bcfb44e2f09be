//go:build linux

// The layout of a new group.

package actions

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

// layout is the number of shards and replicas of a new group, and their slots and zones.
type layout struct {
	cluster  bool
	shards   int
	replicas []int      // per shard
	slots    []string   // per shard, such as 0-8191
	zones    [][]string // per shard
	ids      []string   // per shard; nil for 0001 and up
}

const maxShards = 90

// layoutOf parses the alternative parameters for a layout. cluster is true if the parameter group enables cluster mode.
func layoutOf(in *api.CreateReplicationGroupInput, cluster bool) (*layout, error) {
	configured := len(in.NodeGroupConfiguration)
	l := &layout{shards: value(in.NumNodeGroups, max(1, configured))}
	l.cluster = l.shards > 1 || in.ClusterMode == records.ModeEnabled || in.ClusterMode != records.ModeCompatible && cluster
	switch {
	case configured > 0 && configured != l.shards:
		return nil, api.InvalidParameterCombinationException.New("NumNodeGroups is %d, but NodeGroupConfiguration has %d groups", l.shards, configured)
	case in.NumCacheClusters != nil && (in.ReplicasPerNodeGroup != nil || configured > 0 || l.shards > 1):
		return nil, api.InvalidParameterCombinationException.New("Use NumCacheClusters, or NumNodeGroups and ReplicasPerNodeGroup, not both")
	case l.shards < 1 || l.shards > maxShards:
		return nil, api.InvalidParameterValueException.New("A replication group must have 1 to %d node groups, not %d", maxShards, l.shards)
	case l.shards > 1 && len(in.PreferredCacheClusterAZs) > 0:
		return nil, api.InvalidParameterCombinationException.New("PreferredCacheClusterAZs can only be specified for one node group.")
	case l.cluster && in.ClusterMode == records.ModeDisabled:
		return nil, api.InvalidParameterCombinationException.New("ClusterMode is disabled, but multiple node groups or the parameter group require cluster mode")
	}
	l.replicas, l.slots, l.zones = make([]int, l.shards), make([]string, l.shards), make([][]string, l.shards)
	for i := range l.shards {
		first, last := core.SlotShare(i, l.shards)
		l.replicas[i], l.slots[i] = value(in.ReplicasPerNodeGroup, value(in.NumCacheClusters, 1)-1), fmt.Sprintf("%d-%d", first, last)
	}
	l.zones[0] = in.PreferredCacheClusterAZs
	for i, g := range in.NodeGroupConfiguration {
		l.replicas[i], l.slots[i] = value(g.ReplicaCount, l.replicas[i]), cmp.Or(strings.ReplaceAll(g.Slots, " ", ""), l.slots[i])
		if l.zones[i] = g.ReplicaAvailabilityZones; g.PrimaryAvailabilityZone != "" {
			l.zones[i] = append([]string{g.PrimaryAvailabilityZone}, g.ReplicaAvailabilityZones...)
		}
	}
	for i, count := range l.replicas {
		if count < 0 || count > MaxReplicas {
			return nil, api.InvalidParameterValueException.New("A node group must have a primary and up to %d replicas, not %d nodes", MaxReplicas, count+1)
		}
		if len(l.zones[i]) > count+1 {
			return nil, api.InvalidParameterCombinationException.New("%d availability zones are specified for %d nodes", len(l.zones[i]), count+1)
		}
	}
	return l, eachSlotOnce(l.slots)
}

// fewest returns the smallest number of replicas in any shard.
func (l *layout) fewest() int { return slices.Min(l.replicas) }

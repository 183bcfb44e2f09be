//go:build linux

// IncreaseReplicaCount and DecreaseReplicaCount.

package actions

import (
	"context"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

func increaseReplicaCount(_ context.Context, s *state.State, in *api.IncreaseReplicaCountInput) (*api.IncreaseReplicaCountOutput, error) {
	if err := requireImmediate(in.ApplyImmediately); err != nil {
		return nil, err
	}
	c, err := changeReplicas(s, in.ReplicationGroupId, in.NewReplicaCount, in.ReplicaConfiguration, nil, true)
	if err != nil {
		return nil, err
	}
	return &api.IncreaseReplicaCountOutput{ReplicationGroup: c}, nil
}

func decreaseReplicaCount(_ context.Context, s *state.State, in *api.DecreaseReplicaCountInput) (*api.DecreaseReplicaCountOutput, error) {
	if err := requireImmediate(in.ApplyImmediately); err != nil {
		return nil, err
	}
	c, err := changeReplicas(s, in.ReplicationGroupId, in.NewReplicaCount, in.ReplicaConfiguration, in.ReplicasToRemove, false)
	if err != nil {
		return nil, err
	}
	return &api.DecreaseReplicaCountOutput{ReplicationGroup: c}, nil
}

// changeReplicas implements both actions. It skips shards that already have the requested count.
func changeReplicas(s *state.State, id string, count *int, shards []api.ConfigureShard, remove []string, more bool) (_ *api.ReplicationGroup, err error) {
	if count != nil && len(shards) > 0 || count == nil && len(shards) == 0 && len(remove) == 0 {
		return nil, api.InvalidParameterCombinationException.New("Use either NewReplicaCount or ReplicaConfiguration")
	}
	if slices.ContainsFunc(shards, func(w api.ConfigureShard) bool { return len(w.PreferredOutpostArns) > 0 }) {
		return nil, unsupported("Outposts")
	}
	s = s.Begin()
	defer s.End(&err)
	c, err := changeGroup(s, id, func(c *records.Cache) error {
		if c.Status != records.StatusAvailable {
			return busyGroup(c)
		}
		wishes, err := requestedReplicas(c, count, shards, remove)
		if err != nil {
			return err
		}
		changed := false
		for i, sh := range c.Shards {
			switch w, now := wishes[i], len(sh.Nodes)-1; {
			case w.replicas == now:
				continue
			case w.replicas > now != more:
				return api.InvalidParameterValueException.New("Node group %s has %d replicas, and %d were requested", sh.ID, now, w.replicas)
			case w.replicas == 0 && c.NeedsReplica():
				return api.InvalidParameterValueException.New("Must have at least 1 replica when cluster mode is disabled with auto failover enabled.")
			default:
				changed = true
				if err := resizeShard(s, c, sh, w.replicas, w.zones, w.remove); err != nil {
					return err
				}
			}
		}
		if !changed {
			return api.NoOperationFault.New("Requested new replica count already matches current number of replicas.")
		}
		c.Status = records.StatusModifying
		return consistent(c)
	})
	if err != nil {
		return nil, err
	}
	return renderGroup(s, c), nil
}

// wantedReplicas is the request for one shard.
type wantedReplicas struct {
	replicas int
	zones    []string // of new replicas
	remove   []string // the replicas to remove
}

// requestedReplicas returns the request for each shard.
func requestedReplicas(c *records.Cache, count *int, shards []api.ConfigureShard, remove []string) (list []wantedReplicas, err error) {
	for i, id := range remove {
		remove[i] = strings.ToLower(id)
		if sh, n := c.Find(remove[i]); n == nil || n.ID == sh.Primary {
			return nil, api.InvalidParameterValueException.New("%s is not a replica of %s", remove[i], c.ID)
		}
	}
	for _, w := range shards {
		if c.Shard(w.NodeGroupId) == nil {
			return nil, api.NodeGroupNotFoundFault.New("Node group %s not found in replication group %s.", w.NodeGroupId, c.ID)
		}
	}
	for _, sh := range c.Shards {
		w := wantedReplicas{replicas: len(sh.Nodes) - 1}
		for _, id := range remove {
			if sh.Node(id) != nil {
				w.remove = append(w.remove, id)
			}
		}
		at := slices.IndexFunc(shards, func(w api.ConfigureShard) bool { return w.NodeGroupId == sh.ID })
		switch {
		case at >= 0:
			w.replicas, w.zones = shards[at].NewReplicaCount, newZones(sh, shards[at].NewReplicaCount, shards[at].PreferredAvailabilityZones)
		case len(shards) == 0:
			w.replicas = value(count, w.replicas-len(w.remove))
		}
		list = append(list, w)
	}
	return list, nil
}

// newZones returns the zones of the new replicas. Callers list either a zone for every node of the shard, or only the
// new ones.
func newZones(sh *records.Shard, replicas int, zones []string) []string {
	if len(zones) != replicas+1 {
		return zones
	}
	left := slices.Clone(zones)
	for _, n := range sh.Nodes {
		if at := slices.Index(left, n.Zone); at >= 0 {
			left = slices.Delete(left, at, at+1)
		}
	}
	return left
}

// resizeShard sets the number of a shard's replicas. New ones are placed in zones, and those in remove are removed
// first.
func resizeShard(s *state.State, c *records.Cache, sh *records.Shard, replicas int, zones, remove []string) error {
	if replicas < 0 || replicas > MaxReplicas {
		return api.InvalidParameterValueException.New("A group can have a primary and up to %d replicas, not %d", MaxReplicas, replicas)
	}
	if err := checkZones(s, zones...); err != nil {
		return err
	}
	more := replicas + 1 - len(sh.Nodes)
	if more > 0 {
		if err := checkMemoryFor(s, c, more); err != nil {
			return err
		}
		addresses, err := s.AllocateAddresses(more, c.Port)
		if err != nil {
			return api.InsufficientCacheClusterCapacityFault.New("Cannot allocate addresses for the replicas: %v", err)
		}
		if len(zones) > 0 {
			zones = append(make([]string, len(sh.Nodes)), zones...)
		}
		for _, address := range addresses {
			addNode(s, c, sh, address, zones)
		}
		return nil
	}
	for ; more < 0; more++ {
		at := -1
		for i, n := range sh.Nodes {
			if n.ID != sh.Primary && !n.Leaving && (len(remove) == 0 || slices.Contains(remove, n.ID)) {
				at = i // the last one
			}
		}
		if at < 0 {
			return api.InvalidParameterCombinationException.New("The nodes %s include fewer replicas than must be removed", strings.Join(remove, ", "))
		}
		c.RetireNode(sh, sh.Nodes[at])
	}
	return nil
}

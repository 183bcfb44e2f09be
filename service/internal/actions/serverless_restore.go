//go:build linux

// Restoring into a serverless cache, and restoring a serverless cache's snapshot into a replication group.

package actions

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/backups"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/sizing"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// isSnapshotARN tells the ARNs of the service's snapshots from the locations of RDB files.
func isSnapshotARN(arn string) bool {
	parts := strings.Split(arn, ":")
	return len(parts) > 2 && parts[0] == "arn" && parts[2] == "elasticache"
}

// setServerlessFiles makes RDB files the initial data of a new cache, if arns names files. It reads from their buckets,
// so it must not be called in a transaction.
func setServerlessFiles(s *state.State, c *records.Cache, arns []string) error {
	switch {
	case len(arns) == 0 || slices.ContainsFunc(arns, isSnapshotARN):
		return nil
	case c.Serverless.Memcached:
		return api.InvalidParameterCombinationException.New("A Memcached cache can be restored only from a snapshot of a serverless Memcached cache, not from RDB files.")
	}
	return backups.SetSourceFiles(s, c, arns, true)
}

// setServerlessSource makes a snapshot the initial data of a new cache, if arns names one. The cache has no nodes yet.
func setServerlessSource(s *state.State, c *records.Cache, arns []string) error {
	if !slices.ContainsFunc(arns, isSnapshotARN) {
		return nil
	}
	if len(arns) > 1 {
		return api.InvalidParameterCombinationException.New("SnapshotArnsToRestore must name one snapshot, or only RDB files.")
	}
	r, err := snapshotAt(s, arns[0])
	if err != nil {
		return err
	}
	if isMemcached := r.Of.APIEngine() == records.EngineMemcached; isMemcached != c.Serverless.Memcached {
		return wrongSnapshotEngine(r, c.APIEngine())
	}
	if limit := int64(c.Serverless.MaxStorageGB) << 30; limit > 0 && r.Memory > limit+limit/20 { // a full cache is slightly above its limit
		return api.InvalidParameterCombinationException.New("Snapshot %s needs %s, which exceeds a DataStorage Maximum of %d GB.", r.APIName(), state.Gib(r.Memory), c.Serverless.MaxStorageGB)
	}
	c.FromSnapshot = r.Name
	// The files of a node-based cache are always read first, because they may have other databases than 0.
	c.Rewrite = !r.Serverless() || r.Of.Kind().Slotted || s.KeyFile(c) != s.KeyFile(r.Of)
	return nil
}

// snapshotAt returns the available snapshot with an ARN.
func snapshotAt(s *state.State, arn string) (*records.Snapshot, error) {
	if name, is := strings.CutPrefix(arn, s.ARN(serverlessSnapshotKind, "")); is {
		return findServerlessSnapshot(s, name)
	}
	if name, is := strings.CutPrefix(arn, s.ARN("snapshot", "")); is {
		return findSnapshot(s, name)
	}
	return nil, api.InvalidParameterValueException.New("%q is not the ARN of a snapshot of this service; example: %s", arn, s.ARN(serverlessSnapshotKind, "monday"))
}

func wrongSnapshotEngine(r *records.Snapshot, engine string) error {
	return api.InvalidParameterCombinationException.New("Snapshot %s is of the engine %s, and cannot be restored into %s.", r.APIName(), r.Of.APIEngine(), engine)
}

// serverlessSnapshotEngine returns the engine of a snapshot's nodes, or "" if there is no such snapshot.
func serverlessSnapshotEngine(s *state.State, name string) string {
	if r, err := serverlessSnapshot(s, name); err == nil {
		return r.Of.Engine
	}
	return ""
}

// setSourceServerlessSnapshot makes the snapshot of a serverless cache the initial data of a new group with any layout.
func setSourceServerlessSnapshot(s *state.State, c *records.Cache, name string) error {
	if name == "" {
		return nil
	}
	if len(c.FromFiles) > 0 || c.FromSnapshot != "" {
		return api.InvalidParameterCombinationException.New("Use only one of ServerlessCacheSnapshotName, SnapshotName and SnapshotArns")
	}
	r, err := findServerlessSnapshot(s, name)
	if err != nil {
		return err
	}
	if r.Of.APIEngine() == records.EngineMemcached {
		return wrongSnapshotEngine(r, c.Engine)
	}
	restoreFrom(s, c, r)
	return nil
}

// addInitialShards adds the nodes and the gateway of a new serverless cache, with room for the snapshot that it restores.
func addInitialShards(s *state.State, c *records.Cache) error {
	r := s.Snapshots().Rows[c.FromSnapshot]
	if r == nil {
		return addFirstShard(s, c)
	}
	data := cmp.Or(r.Memory, r.Size()) // an underestimate makes the limits grow during the load
	if data <= sizing.MinLimit/2 {
		return addFirstShard(s, c)
	}
	shards := sizing.Initial(roomFor(s, c), data)
	if shards == nil {
		return api.InsufficientCacheClusterCapacityFault.New("Snapshot %s holds %s of data. The hosts have no room for that, with a replica and a quarter of each node reserved.",
			r.APIName(), state.Mib(data))
	}
	endpoint, err := s.AllocateAddresses(1, c.ClientPort())
	if err != nil {
		return api.InsufficientCacheClusterCapacityFault.New("Cannot allocate an address for the endpoint: %v", err)
	}
	c.NewGateway(endpoint[0], time.Now())
	c.Cluster = len(shards) > 1
	c.Rewrite = c.Rewrite || c.Kind().Slotted
	for i, one := range shards {
		sh := &records.Shard{ID: fmt.Sprintf("%04d", i+1), Capacity: records.Capacity{Limit: one.Limit}}
		if first, last := core.SlotShare(i, len(shards)); c.Kind().Slotted {
			sh.Slots = fmt.Sprintf("%d-%d", first, last)
		}
		if err := addShardOn(s, c, sh, one.Hosts); err != nil {
			return err
		}
	}
	return nil
}

// roomFor returns the limits of a new cache, and the memory that the hosts have for its nodes.
func roomFor(s *state.State, c *records.Cache) sizing.Cache {
	in := sizing.Cache{Min: int64(c.Serverless.MinStorageGB) << 30, Max: int64(c.Serverless.MaxStorageGB) << 30, ShardSize: cmp.Or(s.Options.ServerlessShardSize, state.DefaultShardSize),
		FreeTotal: FreeMemory(s) - records.GatewayMemory, Free: map[string]int64{}}
	if s.Fleet == nil {
		in.Free[""] = in.FreeTotal
	}
	allocated := s.AllocatedMemory()
	for id, h := range s.Hosts().Rows {
		if s.HostTakesNodes(id) {
			in.Free[id] = cmp.Or(h.Memory, sizing.Unlimited) - allocated[id] - records.GatewayMemory
		}
	}
	return in
}

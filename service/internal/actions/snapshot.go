//go:build linux

// The snapshot actions.

package actions

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/backups"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

func createSnapshot(_ context.Context, s *state.State, in *api.CreateSnapshotInput) (_ *api.CreateSnapshotOutput, err error) {
	name, err := nameOf("SnapshotName", in.SnapshotName, 255)
	if err != nil {
		return nil, err
	}
	tags, err := tagsOf(in.Tags)
	if err != nil {
		return nil, err
	}
	if in.ReplicationGroupId == "" && in.CacheClusterId == "" {
		return nil, api.InvalidParameterCombinationException.New("Specify a replication group or a cache cluster")
	}
	s = s.Begin()
	defer s.End(&err)
	c := s.Groups().Rows[strings.ToLower(in.ReplicationGroupId)]
	if in.ReplicationGroupId != "" && c == nil {
		return nil, state.GroupNotFound(in.ReplicationGroupId)
	}
	if in.CacheClusterId != "" {
		of, _ := clusterNamed(s, in.CacheClusterId)
		if of == nil {
			return nil, clusterNotFound(in.CacheClusterId)
		}
		if c != nil && of != c {
			return nil, api.InvalidParameterCombinationException.New("%s is not a node of %s", in.CacheClusterId, c.ID)
		}
		c = of
	}
	if err := sameKey(s, c, in.KmsKeyId); err != nil {
		return nil, err
	}
	r := &records.Snapshot{Name: name, Source: records.SourceManual, Of: c, Tags: tags}
	if err := checkNewSnapshot(s, r); err != nil {
		return nil, err
	}
	if c.Status != records.StatusAvailable {
		if c.Group {
			return nil, busyGroup(c)
		}
		return nil, busyCluster(c)
	}
	if err := backups.RecordSnapshot(s, r); err != nil {
		return nil, err
	}
	if _, err := s.ChangeCache(c.Group, c.ID, func(c *records.Cache) error {
		c.Status = records.StatusSnapshotting
		return nil
	}); err != nil {
		return nil, err
	}
	backups.StartSave(s, r)
	return &api.CreateSnapshotOutput{Snapshot: renderSnapshot(s, r)}, nil
}

// sameKey rejects a snapshot key that differs from the cache's.
func sameKey(s *state.State, c *records.Cache, key string) error {
	if key == "" || c.AtRest && s.KeyFile(&records.Cache{CacheSpec: records.CacheSpec{Key: key}}) == s.KeyFile(c) {
		return nil
	}
	return unsupported("a snapshot with a different encryption key than its cache")
}

// checkNewSnapshot rejects a duplicate name, and a cache that does not support snapshots.
func checkNewSnapshot(s *state.State, r *records.Snapshot) error {
	if s.Snapshots().Rows[r.Name] != nil {
		return api.SnapshotAlreadyExistsFault.New("Snapshot %s already exists.", r.Name)
	}
	if !r.Of.Kind().Persistent {
		return api.SnapshotFeatureNotSupportedFault.New("Snapshots are not available for the engine memcached")
	}
	return nil
}

// renderSnapshot returns the API representation of a snapshot.
func renderSnapshot(s *state.State, r *records.Snapshot) *api.Snapshot {
	c := r.Of
	out := &api.Snapshot{
		SnapshotName: r.Name, SnapshotStatus: r.Status, SnapshotSource: r.Source, ARN: s.ARN("snapshot", r.Name), CacheNodeType: c.NodeType, Engine: c.Engine, EngineVersion: c.Version,
		PreferredMaintenanceWindow: c.MaintenanceWindow, Port: new(c.Port), CacheParameterGroupName: c.Parameters, CacheSubnetGroupName: c.SubnetGroup, AutoMinorVersionUpgrade: c.MinorUpgrades,
		SnapshotRetentionLimit: new(c.SnapshotRetention), SnapshotWindow: c.SnapshotWindow, NumNodeGroups: new(len(c.Shards)), AutomaticFailover: enabled(c.AutomaticFailover),
		CacheClusterCreateTime: c.Created, DataTiering: dataTiering(c), TopicArn: c.Topic, VpcId: localVPC,
	}
	if c.Group {
		out.ReplicationGroupId, out.ReplicationGroupDescription = c.ID, c.Description
	} else {
		out.CacheClusterId, out.NumCacheNodes, out.PreferredAvailabilityZone = c.ID, new(1), c.Shards[0].Nodes[0].Zone
	}
	for _, sh := range c.Shards {
		n := sh.Node(sh.Primary)
		out.NodeSnapshots = append(out.NodeSnapshots, api.NodeSnapshot{CacheClusterId: n.ID, NodeGroupId: sh.ID, CacheNodeId: "0001", CacheSize: fmt.Sprintf("%d MB", (r.Sizes[sh.ID]+1<<20-1)>>20),
			CacheNodeCreateTime: n.Created, SnapshotCreateTime: r.Created})
	}
	return out
}

// renderShardConfiguration returns the parameters that would recreate a shard.
func renderShardConfiguration(sh *records.Shard) *api.NodeGroupConfiguration {
	g := &api.NodeGroupConfiguration{NodeGroupId: sh.ID, Slots: sh.Slots, ReplicaCount: new(len(sh.Nodes) - 1)}
	for _, n := range sh.Nodes {
		if n.ID == sh.Primary {
			g.PrimaryAvailabilityZone = n.Zone
		} else {
			g.ReplicaAvailabilityZones = append(g.ReplicaAvailabilityZones, n.Zone)
		}
	}
	return g
}

// snapshotSources maps the values of a filter to the Source of a snapshot.
var snapshotSources = map[string]string{"": "", "system": records.SourceAutomated, records.SourceAutomated: records.SourceAutomated, "user": records.SourceManual, records.SourceManual: records.SourceManual}

func describeSnapshots(_ context.Context, s *state.State, in *api.DescribeSnapshotsInput) (*api.DescribeSnapshotsOutput, error) {
	source, known := snapshotSources[in.SnapshotSource]
	if !known {
		return nil, api.InvalidParameterValueException.New("SnapshotSource must be system or user, not %q", in.SnapshotSource)
	}
	s = s.Pin()
	out := &api.DescribeSnapshotsOutput{}
	is := func(requested, value string) bool { return requested == "" || strings.EqualFold(requested, value) }
	for _, r := range s.Snapshots().All() {
		if r.Serverless() {
			continue
		}
		a := renderSnapshot(s, r)
		if value(in.ShowNodeGroupConfig, false) {
			for i, sh := range r.Of.Shards {
				a.NodeSnapshots[i].NodeGroupConfiguration = renderShardConfiguration(sh)
			}
		}
		if is(in.SnapshotName, r.Name) && is(in.ReplicationGroupId, a.ReplicationGroupId) && is(in.CacheClusterId, a.CacheClusterId) && is(source, r.Source) {
			out.Snapshots = append(out.Snapshots, *a)
		}
	}
	if in.SnapshotName != "" && len(out.Snapshots) == 0 {
		return nil, state.SnapshotNotFound(in.SnapshotName)
	}
	return out, nil
}

// nodeBasedSnapshot returns a snapshot in any status, unless it is of a serverless cache.
func nodeBasedSnapshot(s *state.State, name string) (*records.Snapshot, error) {
	if r := s.Snapshots().Rows[strings.ToLower(name)]; r != nil && !r.Serverless() {
		return r, nil
	}
	return nil, state.SnapshotNotFound(name)
}

// findSnapshot returns a snapshot that is available.
func findSnapshot(s *state.State, name string) (*records.Snapshot, error) {
	r, err := nodeBasedSnapshot(s, name)
	if err != nil {
		return nil, err
	}
	return r, checkAvailable(r)
}

func checkAvailable(r *records.Snapshot) error {
	if r.Status != records.StatusAvailable {
		return backups.StateFault(r).New("Snapshot %s must be available, but is %s.", r.APIName(), r.Status)
	}
	return nil
}

func copySnapshot(ctx context.Context, s *state.State, in *api.CopySnapshotInput) (*api.CopySnapshotOutput, error) {
	name, err := nameOf("TargetSnapshotName", in.TargetSnapshotName, 255)
	if err != nil {
		return nil, err
	}
	tags, err := tagsOf(in.Tags)
	if err != nil {
		return nil, err
	}
	if in.TargetBucket != "" {
		if in.KmsKeyId != "" {
			return nil, unsupported("encrypting snapshots exported to a bucket")
		}
		if len(tags) > 0 {
			return nil, unsupported("tagging snapshots exported to a bucket")
		}
		return exportSnapshot(ctx, s, in.SourceSnapshotName, records.Export{Bucket: in.TargetBucket, Name: name})
	}
	r, err := duplicateSnapshot(s, in.KmsKeyId, tags, func(s *state.State) (*records.Snapshot, string, error) {
		source, err := findSnapshot(s, in.SourceSnapshotName)
		if err != nil {
			return nil, "", err
		}
		return source, name, checkNewSnapshot(s, &records.Snapshot{Name: name, Of: source.Of})
	})
	if err != nil {
		return nil, err
	}
	return &api.CopySnapshotOutput{Snapshot: renderSnapshot(s, r)}, nil
}

// duplicateSnapshot copies a snapshot within the service. resolve is called in a transaction, and returns the source and
// the unused name of the copy.
func duplicateSnapshot(s *state.State, key string, tags map[string]string, resolve func(*state.State) (*records.Snapshot, string, error)) (*records.Snapshot, error) {
	var c records.Snapshot
	if err := s.Update(func(s *state.State) error {
		r, name, err := resolve(s)
		if err != nil {
			return err
		}
		if err := sameKey(s, r.Of, key); err != nil {
			return err
		}
		c = *r
		c.Name, c.Source, c.Tags, c.Status, c.CopyOf = name, records.SourceManual, tags, records.StatusCreating, r.Name
		return s.Snapshots().Put(name, &c)
	}); err != nil {
		return nil, err
	}
	whole, err := backups.CopyFiles(s, &c)
	if err != nil {
		return nil, errors.Join(err, backups.RemoveSnapshot(s, &c))
	}
	return whole, nil
}

func deleteSnapshot(_ context.Context, s *state.State, in *api.DeleteSnapshotInput) (*api.DeleteSnapshotOutput, error) {
	r, err := removeSnapshot(s, func(s *state.State) (*records.Snapshot, error) {
		return nodeBasedSnapshot(s, strings.ToLower(in.SnapshotName))
	})
	if err != nil {
		return nil, err
	}
	out := renderSnapshot(s, r)
	out.SnapshotStatus = records.StatusDeleting
	return &api.DeleteSnapshotOutput{Snapshot: out}, nil
}

// removeSnapshot deletes the snapshot that find returns, unless it is in use.
func removeSnapshot(s *state.State, find func(*state.State) (*records.Snapshot, error)) (r *records.Snapshot, err error) {
	if err := s.Update(func(s *state.State) (err error) {
		if r, err = find(s); err != nil {
			return err
		}
		if err := backups.CheckUnused(s, r); err != nil {
			return err
		}
		return backups.MarkDeleted(s, r.Name)
	}); err != nil {
		return nil, err
	}
	return r, backups.PurgeSnapshot(s, r)
}

func exportSnapshot(ctx context.Context, s *state.State, source string, to records.Export) (*api.CopySnapshotOutput, error) {
	r, err := startExport(ctx, s, to, func(s *state.State) (*records.Snapshot, error) {
		r, err := findSnapshot(s, source)
		if err == nil && r.Of.AtRest {
			return nil, api.InvalidParameterCombinationException.New("%s is encrypted and cannot be exported: other programs could not read it", r.Name)
		}
		return r, err
	})
	if err != nil {
		return nil, err
	}
	return &api.CopySnapshotOutput{Snapshot: renderSnapshot(s, r)}, nil
}

// startExport starts copying the snapshot that find returns to a bucket. It never overwrites an object.
func startExport(ctx context.Context, s *state.State, to records.Export, find func(*state.State) (*records.Snapshot, error)) (_ *records.Snapshot, err error) {
	r, err := find(s)
	if err != nil {
		return nil, err
	}
	store, err := backups.OpenBucket(s, to.Bucket)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, backups.BucketTimeout)
	defer cancel()
	for _, sh := range r.Of.Shards {
		there, err := store.Get(ctx, to.File(sh.ID))
		if err == nil {
			there.Close()
			return nil, api.InvalidParameterValueException.New("%s already contains %s", to.Bucket, to.File(sh.ID))
		}
		if !errors.Is(err, fs.ErrNotExist) {
			return nil, api.InvalidParameterValueException.New("The snapshot cannot be written to %s: %v", to.Bucket, err)
		}
	}
	s = s.Begin()
	defer s.End(&err)
	if r, err = find(s); err != nil { // it may have been deleted meanwhile
		return nil, err
	}
	r, err = s.Snapshots().Change(r.Name, func(r *records.Snapshot) error {
		r.Status, r.Export = backups.StatusExporting, &to
		return nil
	})
	if err != nil {
		return nil, err
	}
	backups.StartExport(s, r)
	return r, nil
}

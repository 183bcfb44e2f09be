//go:build linux

// Snapshots, as callers make and see them.

package service

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
)

func snapshotNotFound(name string) error {
	return api.SnapshotNotFoundFault.New("Snapshot %s not found.", name)
}

func (s *Service) createSnapshot(_ context.Context, in *api.CreateSnapshotInput) (*api.CreateSnapshotOutput, error) {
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
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.groups.rows[strings.ToLower(in.ReplicationGroupId)]
	if in.ReplicationGroupId != "" && c == nil {
		return nil, groupNotFound(in.ReplicationGroupId)
	}
	if in.CacheClusterId != "" {
		of, _ := s.clusterNamed(in.CacheClusterId)
		if of == nil {
			return nil, clusterNotFound(in.CacheClusterId)
		}
		if c != nil && of != c {
			return nil, api.InvalidParameterCombinationException.New("%s is not a node of %s", in.CacheClusterId, c.ID)
		}
		c = of
	}
	if err := s.sameKey(c, in.KmsKeyId); err != nil {
		return nil, err
	}
	r := &snapshot{Name: name, Source: manual, Of: c, Tags: tags}
	if err := s.admit(r); err != nil {
		return nil, err
	}
	if c.Status != statusAvailable {
		if c.Group {
			return nil, busyGroup(c)
		}
		return nil, busyCluster(c)
	}
	if err := s.begin(r); err != nil {
		return nil, err
	}
	if _, err := s.change(c.Group, c.ID, func(c *cache) error {
		c.Status = statusSnapshotting
		return nil
	}); err != nil {
		return nil, errors.Join(err, s.removeSnapshot(r))
	}
	s.goOnSaving(r)
	return &api.CreateSnapshotOutput{Snapshot: s.snapshotAs(r)}, nil
}

// sameKey refuses a key for a snapshot that is not its cache's.
func (s *Service) sameKey(c *cache, key string) error {
	if key == "" || c.AtRest && s.keyFile(&cache{Key: key}) == s.keyFile(c) {
		return nil
	}
	return notYet("a snapshot with a different encryption key than its cache")
}

// admit refuses a snapshot that cannot be. s.mu is held.
func (s *Service) admit(r *snapshot) error {
	if s.snapshots.rows[r.Name] != nil {
		return api.SnapshotAlreadyExistsFault.New("Snapshot %s already exists.", r.Name)
	}
	if r.Of.memcached() {
		return api.SnapshotFeatureNotSupportedFault.New("Snapshots are not available for the engine memcached")
	}
	return nil
}

// snapshotAs is a snapshot as callers see it. s.mu is held.
func (s *Service) snapshotAs(r *snapshot) *api.Snapshot {
	c := r.Of
	out := &api.Snapshot{
		SnapshotName: r.Name, SnapshotStatus: r.Status, SnapshotSource: r.Source, ARN: s.arn("snapshot", r.Name), CacheNodeType: c.NodeType, Engine: c.Engine, EngineVersion: c.Version,
		PreferredMaintenanceWindow: c.MaintenanceWindow, Port: new(c.Port), CacheParameterGroupName: c.Parameters, CacheSubnetGroupName: c.SubnetGroup, AutoMinorVersionUpgrade: c.MinorUpgrades,
		SnapshotRetentionLimit: new(c.SnapshotRetention), SnapshotWindow: c.SnapshotWindow, NumNodeGroups: new(len(c.Shards)), AutomaticFailover: enabled(c.AutomaticFailover),
		CacheClusterCreateTime: c.Created, DataTiering: "disabled", TopicArn: c.Topic, VpcId: localVPC,
	}
	if c.Group {
		out.ReplicationGroupId, out.ReplicationGroupDescription = c.ID, c.Description
	} else {
		out.CacheClusterId, out.NumCacheNodes, out.PreferredAvailabilityZone = c.ID, new(1), c.Shards[0].Nodes[0].Zone
	}
	for _, sh := range c.Shards {
		n := sh.node(sh.Primary)
		out.NodeSnapshots = append(out.NodeSnapshots, api.NodeSnapshot{CacheClusterId: n.ID, NodeGroupId: sh.ID, CacheNodeId: "0001", CacheSize: fmt.Sprintf("%d MB", (r.Sizes[sh.ID]+1<<20-1)>>20),
			CacheNodeCreateTime: n.Created, SnapshotCreateTime: r.Created})
	}
	return out
}

// configuration says how a shard could be made anew.
func (sh *shard) configuration() *api.NodeGroupConfiguration {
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

func (s *Service) describeSnapshots(_ context.Context, in *api.DescribeSnapshotsInput) (*api.DescribeSnapshotsOutput, error) {
	source, known := map[string]string{"": "", "system": automated, automated: automated, "user": manual, manual: manual}[in.SnapshotSource]
	if !known {
		return nil, api.InvalidParameterValueException.New("SnapshotSource must be system or user, not %q", in.SnapshotSource)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	out := &api.DescribeSnapshotsOutput{}
	is := func(asked, value string) bool { return asked == "" || strings.EqualFold(asked, value) }
	for _, r := range s.snapshots.all() {
		a := s.snapshotAs(r)
		if value(in.ShowNodeGroupConfig, false) {
			for i, sh := range r.Of.Shards {
				a.NodeSnapshots[i].NodeGroupConfiguration = sh.configuration()
			}
		}
		if is(in.SnapshotName, r.Name) && is(in.ReplicationGroupId, a.ReplicationGroupId) && is(in.CacheClusterId, a.CacheClusterId) && is(source, r.Source) {
			out.Snapshots = append(out.Snapshots, *a)
		}
	}
	if in.SnapshotName != "" && len(out.Snapshots) == 0 {
		return nil, snapshotNotFound(in.SnapshotName)
	}
	return out, nil
}

// findSnapshot gives one that is complete. s.mu is held.
func (s *Service) findSnapshot(name string) (*snapshot, error) {
	r := s.snapshots.rows[strings.ToLower(name)]
	if r == nil {
		return nil, snapshotNotFound(name)
	}
	if r.Status != statusAvailable {
		return nil, api.InvalidSnapshotStateFault.New("Snapshot %s must be available, but is %s.", name, r.Status)
	}
	return r, nil
}

func (s *Service) copySnapshot(ctx context.Context, in *api.CopySnapshotInput) (*api.CopySnapshotOutput, error) {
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
			return nil, notYet("encrypting snapshots exported to a bucket")
		}
		if len(tags) > 0 {
			return nil, notYet("tagging snapshots exported to a bucket")
		}
		return s.export(ctx, in.SourceSnapshotName, export{in.TargetBucket, name})
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	r, err := s.findSnapshot(in.SourceSnapshotName)
	if err != nil {
		return nil, err
	}
	if err := s.sameKey(r.Of, in.KmsKeyId); err != nil {
		return nil, err
	}
	c := *r
	c.Name, c.Source, c.Tags, c.Status, c.CopyOf = name, manual, tags, statusCreating, r.Name
	if err := s.admit(&c); err != nil {
		return nil, err
	}
	if err := s.snapshots.put(name, &c); err != nil {
		return nil, err
	}
	whole, err := s.copyFiles(&c)
	if err != nil {
		return nil, errors.Join(err, s.removeSnapshot(&c))
	}
	return &api.CopySnapshotOutput{Snapshot: s.snapshotAs(whole)}, nil
}

func (s *Service) deleteSnapshot(_ context.Context, in *api.DeleteSnapshotInput) (*api.DeleteSnapshotOutput, error) {
	name := strings.ToLower(in.SnapshotName)
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.snapshots.rows[name]
	if r == nil {
		return nil, snapshotNotFound(name)
	}
	if err := s.inUse(r); err != nil {
		return nil, err
	}
	out := s.snapshotAs(r)
	out.SnapshotStatus = statusDeleting
	return &api.DeleteSnapshotOutput{Snapshot: out}, s.removeSnapshot(r)
}

// inUse refuses to give up a snapshot whose files somebody writes or reads. s.mu is held.
func (s *Service) inUse(r *snapshot) error {
	if r.Status == statusCreating || r.Export != nil {
		return api.InvalidSnapshotStateFault.New("Snapshot %s has status %s.", r.Name, r.Status)
	}
	if slices.ContainsFunc(s.caches(), func(c *cache) bool { return c.From == r.Name }) {
		return api.InvalidSnapshotStateFault.New("A cache is being restored from snapshot %s.", r.Name)
	}
	return nil
}

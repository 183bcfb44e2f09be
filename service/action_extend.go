//go:build linux

// A single redis becomes the primary of a group, and the primary of a group that ends a single redis. Its server runs on.

package service

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
)

// groupAround makes a group of a cache cluster, which becomes its primary. c has what the caller says of the group.
func (s *Service) groupAround(in *api.CreateReplicationGroupInput, c *cache, l *layout) (*api.CreateReplicationGroupOutput, error) {
	if c.Cluster || c.Compatible {
		return nil, notYet("converting a cache cluster to a replication group in cluster mode")
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.groups.rows[c.ID] != nil {
		return nil, groupExists(c.ID)
	}
	old := s.clusters.rows[strings.ToLower(in.PrimaryClusterId)]
	if old == nil {
		return nil, clusterNotFound(in.PrimaryClusterId)
	}
	if err := old.goesOnAs(in); err != nil {
		return nil, err
	}
	c, err := s.extended(old, c, groupDetails(in))
	if err != nil {
		return nil, err
	}
	if err := s.addReplicas(c, l); err != nil {
		return nil, err
	}
	keeper := s.keepers[placeOf(old)]
	if err := s.createAfter(c, keeper.ended); err != nil {
		return nil, err
	}
	if err := s.drop(old); err != nil {
		return nil, err
	}
	keeper.stir()
	return &api.CreateReplicationGroupOutput{ReplicationGroup: s.groupOf(c)}, nil
}

// goesOnAs refuses to make a group of a cluster that cannot be its primary, or that is protected in another way than is asked for.
func (c *cache) goesOnAs(in *api.CreateReplicationGroupInput) error {
	switch {
	case c.memcached():
		return api.InvalidParameterCombinationException.New("%s is a Memcached cluster, which cannot have replicas", c.ID)
	case c.Status != statusAvailable:
		return busyCluster(c)
	case value(in.TransitEncryptionEnabled, c.TLS) != c.TLS || value(in.AtRestEncryptionEnabled, c.AtRest) != c.AtRest || differs(in.KmsKeyId, c.Key) ||
		len(in.UserGroupIds) > 0 || in.AuthToken != "" && !slices.Equal([]string{hash(in.AuthToken)}, c.Tokens) || in.TransitEncryptionMode != "" && (!c.TLS || in.TransitEncryptionMode != c.encryptionMode()):
		return api.InvalidParameterCombinationException.New("The new group inherits the encryption and authentication settings of %s: change them afterwards with ModifyReplicationGroup", c.ID)
	}
	return fixed("the group inherits the settings of "+c.ID+" has", map[string]bool{
		"SnapshotArns": len(in.SnapshotArns) > 0, "SnapshotName": in.SnapshotName != "", "Engine": differs(in.Engine, c.Engine), "EngineVersion": differsFrom(in.EngineVersion, c.Version),
		"CacheNodeType": differs(in.CacheNodeType, c.NodeType), "CacheParameterGroupName": differs(in.CacheParameterGroupName, c.Parameters), "Port": value(in.Port, c.Port) != c.Port,
	})
}

// extended is the record of a group whose only node is that of a cluster. g and d have what the caller says of the group; the rest is the cluster's. s.mu is held.
func (s *Service) extended(old, g *cache, d *details) (*cache, error) {
	err := errors.Join(s.checkTopic(d.topic), s.checkAccess(d.securityGroups, d.subnetGroup))
	if err != nil {
		return nil, err
	}
	c := old.alike(g.ID)
	c.Group, c.Description, c.Created = true, g.Description, time.Now().UTC()
	c.AutomaticFailover, c.MultiAZ, c.Topic, c.MinorUpgrades = g.AutomaticFailover, g.MultiAZ, cmp.Or(d.topic, old.Topic), value(d.minorUpgrades, old.MinorUpgrades)
	if c.Tags, err = tagsOf(d.tags); err != nil {
		return nil, err
	}
	if len(g.Logs) > 0 {
		c.Logs = g.Logs
	}
	if len(d.securityGroups) > 0 {
		c.SecurityGroups = d.securityGroups
	}
	c.SubnetGroup = cmp.Or(strings.ToLower(d.subnetGroup), old.SubnetGroup)
	sh := *old.Shards[0]
	sh.Nodes = sh.Nodes[:1:1]
	c.Shards = []*shard{&sh}
	return c, c.schedule(d.retention, d.snapshotWindow, d.maintenanceWindow)
}

// addReplicas gives a group that has a primary its endpoints and the rest of its nodes. s.mu is held.
func (s *Service) addReplicas(c *cache, l *layout) error {
	sh, replicas, zones := c.Shards[0], l.replicas[0], l.zones[0]
	if replicas > 0 {
		if err := s.room(c.Memory * int64(replicas)); err != nil {
			return err
		}
	}
	addresses, err := s.take(replicas+2, c.Port)
	if err != nil {
		return api.InsufficientCacheClusterCapacityFault.New("Cannot allocate addresses for the group: %v", err)
	}
	sh.Endpoint, sh.Reader = addresses[0], addresses[1]
	if len(zones) > 0 {
		zones = append([]string{""}, zones...)
	}
	for _, address := range addresses[2:] {
		s.addNode(c, sh, address, zones)
	}
	return consistent(c)
}

// retain has the primary of a group that is being deleted go on as a cache cluster. s.mu is held.
func (s *Service) retain(g *cache) error {
	if g.Cluster {
		return notYet("retaining the primary of a group in cluster mode")
	}
	sh := g.Shards[0]
	if s.clusters.rows[sh.Primary] != nil {
		return clusterExists(sh.Primary)
	}
	c := g.alike(sh.Primary)
	c.Group, c.AutomaticFailover, c.MultiAZ = false, false, false
	c.Shards = []*shard{{ID: sh.ID, Primary: sh.Primary, Nodes: []*node{sh.node(sh.Primary)}}}
	g.Retained = sh.Primary
	return s.createAfter(c, s.keepers[placeOf(g)].ended)
}

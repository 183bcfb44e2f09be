//go:build linux

// Converting a standalone Redis cluster into a group's primary and back, without restarting its server.

package actions

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/parameters"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// convertToGroup creates a group whose primary is an existing cache cluster. c has the group's requested settings.
func convertToGroup(s *state.State, in *api.CreateReplicationGroupInput, c *records.Cache, l *layout) (_ *api.CreateReplicationGroupOutput, err error) {
	if c.ServesClusterClients() {
		return nil, unsupported("converting a cache cluster to a replication group in cluster mode")
	}
	s = s.Begin()
	defer s.End(&err)
	if s.Groups().Rows[c.ID] != nil {
		return nil, groupExists(c.ID)
	}
	old := s.Clusters().Rows[strings.ToLower(in.PrimaryClusterId)]
	if old == nil {
		return nil, clusterNotFound(in.PrimaryClusterId)
	}
	if err := checkConvertible(old, in); err != nil {
		return nil, err
	}
	c, err = groupFromCluster(s, old, c, groupDetails(in))
	if err != nil {
		return nil, err
	}
	if err := addReplicas(s, c, l); err != nil {
		return nil, err
	}

	if err := s.InsertCache(c); err != nil {
		return nil, err
	}
	if err := s.RemoveCache(old); err != nil {
		return nil, err
	}

	return &api.CreateReplicationGroupOutput{ReplicationGroup: renderGroup(s, c)}, nil
}

// checkConvertible rejects a cluster that cannot be a primary, or whose settings differ from the requested ones.
func checkConvertible(c *records.Cache, in *api.CreateReplicationGroupInput) error {
	switch {
	case c.Kind().Partitioned:
		return api.InvalidParameterCombinationException.New("%s is a Memcached cluster, which cannot have replicas", c.ID)
	case c.Status != records.StatusAvailable:
		return busyCluster(c)
	case value(in.TransitEncryptionEnabled, c.TLS) != c.TLS || value(in.AtRestEncryptionEnabled, c.AtRest) != c.AtRest || differs(in.KmsKeyId, c.Key) ||
		len(in.UserGroupIds) > 0 || in.AuthToken != "" && !slices.Equal([]string{hash(in.AuthToken)}, c.Tokens) || in.TransitEncryptionMode != "" && (!c.TLS || in.TransitEncryptionMode != c.EncryptionMode()):
		return api.InvalidParameterCombinationException.New("The new group inherits the encryption and authentication settings of %s: change them afterwards with ModifyReplicationGroup", c.ID)
	}
	return rejectOverrides("the group inherits the settings of "+c.ID+" has", map[string]bool{
		"SnapshotArns": len(in.SnapshotArns) > 0, "SnapshotName": in.SnapshotName != "", "ServerlessCacheSnapshotName": in.ServerlessCacheSnapshotName != "",
		"Engine": differs(in.Engine, c.Engine), "EngineVersion": parameters.DiffersFrom(in.EngineVersion, c.Version),
		"DataTieringEnabled": value(in.DataTieringEnabled, false), "CacheNodeType": differs(in.CacheNodeType, c.NodeType), "CacheParameterGroupName": differs(in.CacheParameterGroupName, c.Parameters), "Port": value(in.Port, c.Port) != c.Port,
	})
}

// groupFromCluster returns a group whose only node is that of old. Settings that g and d do not specify are inherited
// from old.
func groupFromCluster(s *state.State, old, g *records.Cache, d *details) (*records.Cache, error) {
	err := errors.Join(checkTopic(s, d.topic), checkAccess(s, d.securityGroups, d.subnetGroup))
	if err != nil {
		return nil, err
	}
	c := old.CopyAs(g.ID)
	c.Pending = old.Pending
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
	c.Shards = []*records.Shard{&sh}
	return c, setWindows(c, d.retention, d.snapshotWindow, d.maintenanceWindow)
}

// addReplicas adds the endpoints and the replicas to a group that has only a primary.
func addReplicas(s *state.State, c *records.Cache, l *layout) error {
	sh, replicas, zones := c.Shards[0], l.replicas[0], l.zones[0]
	if replicas > 0 {
		if err := checkMemory(s, c, replicas); err != nil {
			return err
		}
	}
	addresses, err := s.AllocateAddresses(replicas+2, c.Port)
	if err != nil {
		return api.InsufficientCacheClusterCapacityFault.New("Cannot allocate addresses for the group: %v", err)
	}
	sh.Endpoint, sh.Reader = addresses[0], addresses[1]
	if len(zones) > 0 {
		zones = append([]string{""}, zones...)
	}
	for _, address := range addresses[2:] {
		addNode(s, c, sh, address, zones)
	}
	return consistent(c)
}

// retainPrimary turns the primary of a group that is being deleted into a cache cluster.
func retainPrimary(s *state.State, g *records.Cache) error {
	if g.Kind().Slotted {
		return unsupported("retaining the primary of a group in cluster mode")
	}
	sh := g.Shards[0]
	if s.Clusters().Rows[sh.Primary] != nil {
		return clusterExists(sh.Primary)
	}
	c := g.CopyAs(sh.Primary)
	c.Group, c.AutomaticFailover, c.MultiAZ = false, false, false
	c.Shards = []*records.Shard{{ID: sh.ID, Primary: sh.Primary, Nodes: []*records.Node{sh.Node(sh.Primary)}}}
	g.Retained = sh.Primary
	return s.InsertCache(c)
}

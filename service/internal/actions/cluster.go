//go:build linux

// Cache clusters: Memcached clusters, standalone Redis nodes, and the nodes of replication groups.

package actions

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/backups"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/parameters"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

func clusterNotFound(id string) error {
	return api.CacheClusterNotFoundFault.New("CacheCluster not found: %s", id)
}

func createCacheCluster(_ context.Context, s *state.State, in *api.CreateCacheClusterInput) (*api.CreateCacheClusterOutput, error) {
	return newCluster(s, in, nil)
}

// newCluster creates a cache cluster. If from is not nil, the strings of that cache are copied into it.
func newCluster(s *state.State, in *api.CreateCacheClusterInput, from *records.CopySource) (_ *api.CreateCacheClusterOutput, err error) {
	id, err := nameOf("CacheClusterId", in.CacheClusterId, 50)
	if err != nil {
		return nil, err
	}
	if err := rejectUnsupported(map[string]bool{
		"CacheSecurityGroupNames":     len(in.CacheSecurityGroupNames) > 0,
		"OutpostMode":                 in.OutpostMode != "",
		"PreferredOutpostArn":         in.PreferredOutpostArn != "" || len(in.PreferredOutpostArns) > 0,
		"NetworkType other than ipv4": in.NetworkType != "" && in.NetworkType != "ipv4",
		"IpDiscovery other than ipv4": in.IpDiscovery != "" && in.IpDiscovery != "ipv4",
	}); err != nil {
		return nil, err
	}
	if in.ReplicationGroupId != "" {
		return joinGroup(s, id, in)
	}
	c := &records.Cache{ID: id, CacheSpec: records.CacheSpec{Engine: cmp.Or(strings.ToLower(in.Engine), snapshotEngine(s, in.SnapshotName), records.EngineMemcached), TLS: value(in.TransitEncryptionEnabled, false)}, Operations: records.Operations{FromCache: from}}
	if err := configureCluster(c, in); err != nil {
		return nil, err
	}
	if err := backups.SetSourceFiles(s, c, in.SnapshotArns, false); err != nil {
		return nil, err
	}
	s = s.Begin()
	defer s.End(&err)
	if other, _ := clusterNamed(s, id); other != nil {
		return nil, clusterExists(id)
	}
	if err := completeCluster(s, c, in); err != nil {
		return nil, err
	}
	if err := s.CreateCache(c); err != nil {
		return nil, err
	}
	return &api.CreateCacheClusterOutput{CacheCluster: renderCluster(s, c, nil)}, nil
}

// configureCluster sets the port and the password of a new cluster, and validates its number of nodes.
func configureCluster(c *records.Cache, in *api.CreateCacheClusterInput) error {
	if in.AuthToken != "" {
		if err := setToken(c, in.AuthToken, tokenSet); err != nil {
			return err
		}
	}
	limit := c.Kind().MaxNodes
	c.Port = value(in.Port, c.Kind().DefaultPort)
	switch count := value(in.NumCacheNodes, 1); {
	case count > 1 && limit == 1:
		return api.InvalidParameterValueException.New("Cannot create a %s cluster with a NumCacheNodes parameter greater than 1.", c.Engine)
	case count < 1 || count > limit:
		return api.InvalidParameterValueException.New("NumCacheNodes must be from 1 to %d for %s, not %d.", limit, c.Engine, count)
	}
	return nil
}

// completeCluster resolves the resources that the request names, and adds the cluster's nodes.
func completeCluster(s *state.State, c *records.Cache, in *api.CreateCacheClusterInput) error {
	if err := setLogs(s, c, in.LogDeliveryConfigurations); err != nil {
		return err
	}
	d := clusterDetails(in)
	if err := setSourceSnapshot(s, c, in.SnapshotName, d); err != nil {
		return err
	}
	if err := setDetails(s, c, d); err != nil {
		return err
	}
	if err := notClustered(s, c); err != nil {
		return err
	}
	if c.Kind().Partitioned {
		addresses, err := s.AllocateAddresses(1, c.Port)
		if err != nil {
			return api.InsufficientCacheClusterCapacityFault.New("Cannot allocate an address for the cluster: %v", err)
		}
		c.Configuration = addresses[0]
	}
	if err := addClusterNodes(s, c, value(in.NumCacheNodes, 1), zoneRequest{in.AZMode, in.PreferredAvailabilityZone, in.PreferredAvailabilityZones}); err != nil {
		return err
	}
	return setStandby(s, c, value(in.WarmStandbyEnabled, false))
}

// notClustered rejects a parameter group for cluster mode.
func notClustered(s *state.State, c *records.Cache) error {
	if g := s.FindParameters(c.Parameters); g != nil && g.Values[parameters.ClusterEnabled] == "yes" {
		return api.InvalidParameterCombinationException.New("Cluster mode should be disabled in parameter group, but found it is enabled.")
	}
	return nil
}

func clusterExists(id string) error {
	return api.CacheClusterAlreadyExistsFault.New("Cache cluster already exists: %s", id)
}

// addClusterNodes adds nodes to a cluster, each as a shard of its own.
func addClusterNodes(s *state.State, c *records.Cache, count int, w zoneRequest) error {
	zones, err := zonesFor(s, c, count, w)
	if err != nil {
		return err
	}
	if err := checkMemoryFor(s, c, count); err != nil {
		return err
	}
	each := 1
	if c.Kind().Partitioned {
		each = 2 // the second is for clients, and stays the same when a standby is promoted
	}
	addresses, err := s.AllocateAddresses(count*each, c.Port)
	if err != nil {
		return api.InsufficientCacheClusterCapacityFault.New("Cannot allocate addresses for the nodes: %v", err)
	}
	for i := range count {
		c.LastNode++
		number := 1 // the lowest free number: Terraform assumes that n nodes are numbered 1 to n
		for c.Shard(fmt.Sprintf("%04d", number)) != nil {
			number++
		}
		sh := &records.Shard{ID: fmt.Sprintf("%04d", number)}
		n := &records.Node{ID: c.ID, Address: addresses[i*each], Created: time.Now().UTC(), Zone: zones[i]}
		if c.Kind().Partitioned {
			n.ID, sh.Endpoint = c.NodeName(sh, 1), addresses[i*each+1]
		}
		sh.Nodes, sh.Primary = []*records.Node{n}, n.ID
		c.Shards = append(c.Shards, sh)
	}
	added := slices.Clone(c.Shards[len(c.Shards)-count:])
	slices.SortFunc(c.Shards, func(a, b *records.Shard) int { return strings.Compare(a.ID, b.ID) })
	if c.Standby {
		return addStandbys(s, c, added)
	}
	return nil
}

// joinGroup adds a replica with a name that the caller has chosen.
func joinGroup(s *state.State, id string, in *api.CreateCacheClusterInput) (_ *api.CreateCacheClusterOutput, err error) {
	s = s.Begin()
	defer s.End(&err)
	if other, _ := clusterNamed(s, id); other != nil {
		return nil, clusterExists(id)
	}
	c, err := changeGroup(s, in.ReplicationGroupId, func(c *records.Cache) error {
		if c.Status != records.StatusAvailable {
			return busyGroup(c)
		}
		if c.Kind().Slotted {
			return unsupported("adding replicas with CreateCacheCluster in cluster mode")
		}
		if err := checkSameSettings(c, in); err != nil {
			return err
		}
		sh, zones := c.Shards[0], in.PreferredAvailabilityZones
		if in.PreferredAvailabilityZone != "" {
			zones = []string{in.PreferredAvailabilityZone}
		}
		if err := resizeShard(s, c, sh, len(sh.Nodes), zones, nil); err != nil {
			return err
		}
		sh.Nodes[len(sh.Nodes)-1].ID = id
		c.Status = records.StatusModifying
		return nil
	})
	if err != nil {
		return nil, err
	}
	_, n := c.Find(id)
	return &api.CreateCacheClusterOutput{CacheCluster: renderCluster(s, c, n)}, nil
}

// checkSameSettings rejects a new replica whose settings differ from its group's. Tags are ignored: a node has those of
// its group.
func checkSameSettings(c *records.Cache, in *api.CreateCacheClusterInput) error {
	return rejectOverrides("a replica inherits the settings of "+c.ID, map[string]bool{
		"Engine": differs(in.Engine, c.Engine), "EngineVersion": parameters.DiffersFrom(in.EngineVersion, c.Version), "CacheNodeType": differs(in.CacheNodeType, c.NodeType),
		"CacheParameterGroupName": differs(in.CacheParameterGroupName, c.Parameters), "CacheSubnetGroupName": differs(in.CacheSubnetGroupName, c.SubnetGroup),
		"SecurityGroupIds": len(in.SecurityGroupIds) > 0 && !slices.Equal(in.SecurityGroupIds, c.SecurityGroups), "Port": value(in.Port, c.Port) != c.Port,
		"NumCacheNodes": value(in.NumCacheNodes, 1) != 1, "AZMode": in.AZMode == "cross-az", "PreferredAvailabilityZones": len(in.PreferredAvailabilityZones) > 1,
		"SnapshotArns": len(in.SnapshotArns) > 0, "SnapshotName": in.SnapshotName != "", "SnapshotWindow": differs(in.SnapshotWindow, c.SnapshotWindow),
		"SnapshotRetentionLimit": value(in.SnapshotRetentionLimit, c.SnapshotRetention) != c.SnapshotRetention, "PreferredMaintenanceWindow": differs(in.PreferredMaintenanceWindow, c.MaintenanceWindow),
		"NotificationTopicArn": differs(in.NotificationTopicArn, c.Topic), "AutoMinorVersionUpgrade": value(in.AutoMinorVersionUpgrade, c.MinorUpgrades) != c.MinorUpgrades,
		"AuthToken": in.AuthToken != "" && !slices.Contains(c.Tokens, hash(in.AuthToken)), "TransitEncryptionEnabled": value(in.TransitEncryptionEnabled, c.TLS) != c.TLS,
		"LogDeliveryConfigurations": len(in.LogDeliveryConfigurations) > 0, "WarmStandbyEnabled": value(in.WarmStandbyEnabled, false),
	})
}

func busyCluster(c *records.Cache) error {
	return api.InvalidCacheClusterStateFault.New("Cache cluster %s must be available, but is %s.", c.ID, c.Status)
}

func modifyCacheCluster(_ context.Context, s *state.State, in *api.ModifyCacheClusterInput) (*api.ModifyCacheClusterOutput, error) {
	if err := rejectUnsupported(map[string]bool{"CacheSecurityGroupNames": len(in.CacheSecurityGroupNames) > 0, "ScaleConfig": in.ScaleConfig != nil,
		"IpDiscovery other than ipv4": in.IpDiscovery != "" && in.IpDiscovery != "ipv4"}); err != nil {
		return nil, err
	}
	rest := *in
	plan := planModification(s, false, in.CacheClusterId, in.ApplyImmediately, takeClusterChanges(&rest))
	whole := withClusterChanges(rest, plan.changes)
	used := measureUsage(s, false, in.CacheClusterId)
	var out *api.CacheCluster
	err := plan.run(s, func(s *state.State) error { return modifyCluster(s, &whole, used) }, func(s *state.State) error {
		if emptyClusterModification(&rest) {
			return nil
		}
		return modifyCluster(s, &rest, used)
	}, func(s *state.State, c *records.Cache) { out = renderCluster(s, c, nil) })
	return &api.ModifyCacheClusterOutput{CacheCluster: out}, err
}

func emptyClusterModification(in *api.ModifyCacheClusterInput) bool {
	return reflect.DeepEqual(*in, api.ModifyCacheClusterInput{CacheClusterId: in.CacheClusterId, ApplyImmediately: in.ApplyImmediately})
}

// modifyCluster applies a request now. s is in a transaction.
func modifyCluster(s *state.State, in *api.ModifyCacheClusterInput, used map[string]machine.Usage) error {
	r := modification{nodeType: in.CacheNodeType, version: in.EngineVersion, parameters: in.CacheParameterGroupName, retention: in.SnapshotRetentionLimit, snapshotWindow: in.SnapshotWindow,
		maintenanceWindow: in.PreferredMaintenanceWindow, minorUpgrades: in.AutoMinorVersionUpgrade, topic: in.NotificationTopicArn, topicStatus: in.NotificationTopicStatus, securityGroups: in.SecurityGroupIds}
	c, err := s.ChangeCache(false, strings.ToLower(in.CacheClusterId), func(c *records.Cache) error {
		if emptyClusterModification(in) {
			return nothingToModify()
		}
		if c.Status != records.StatusAvailable {
			return busyCluster(c)
		}
		if err := changeEngine(c, in.Engine, &r); err != nil {
			return err
		}
		if err := applyModification(s, c, &r, used); err != nil {
			return err
		}
		if in.CacheParameterGroupName != "" {
			if err := notClustered(s, c); err != nil {
				return err
			}
		}
		if err := setToken(c, in.AuthToken, in.AuthTokenUpdateStrategy); err != nil {
			return err
		}
		if err := setLogs(s, c, in.LogDeliveryConfigurations); err != nil {
			return err
		}
		if err := setStandby(s, c, value(in.WarmStandbyEnabled, c.Standby)); err != nil {
			return err
		}
		return resizeCluster(s, c, value(in.NumCacheNodes, len(c.Shards)-len(in.CacheNodeIdsToRemove)), in.CacheNodeIdsToRemove, zoneRequest{mode: in.AZMode, each: in.NewAvailabilityZones})
	})
	if err != nil || c != nil {
		return err
	}
	if group, _ := clusterNamed(s, in.CacheClusterId); group != nil {
		return api.InvalidParameterCombinationException.New("%s is a node of replication group %s: modify the replication group instead", in.CacheClusterId, group.ID)
	}
	return clusterNotFound(in.CacheClusterId)
}

// resizeCluster changes the number of nodes of a Memcached cluster.
func resizeCluster(s *state.State, c *records.Cache, count int, remove []string, w zoneRequest) error {
	now := len(c.Shards)
	switch {
	case count == now && len(remove) == 0:
		if w.mode != "" || len(w.each) > 0 {
			_, err := zonesFor(s, c, 0, w) // validation only: no node moves
			return err
		}
		return nil
	case !c.Kind().Partitioned:
		return api.InvalidParameterCombinationException.New("A %s cache cluster has exactly one node: use a replication group for replicas", c.Engine)
	case count < 1 || count > c.Kind().MaxNodes:
		return api.InvalidParameterValueException.New("A cluster must have 1 to %d nodes, not %d", c.Kind().MaxNodes, count)
	case count > now:
		return addClusterNodes(s, c, count-now, w)
	case len(remove) != now-count:
		return api.InvalidParameterCombinationException.New("The number of CacheNodeIdsToRemove must match the number of nodes you are trying to remove, current number of cache nodes is %d, "+
			"requested number of cache nodes is %d and CacheNodeIdsToRemove supplied are %d", now, count, len(remove))
	}
	for _, id := range remove {
		at := slices.IndexFunc(c.Shards, func(sh *records.Shard) bool { return sh.ID == id })
		if at < 0 {
			return api.InvalidParameterValueException.New("%s has no node %s", c.ID, id)
		}
		c.Shards = slices.Delete(c.Shards, at, at+1)
		c.LastNode++ // auto discovery clients watch this version
	}
	return nil
}

func deleteCacheCluster(_ context.Context, s *state.State, in *api.DeleteCacheClusterInput) (_ *api.DeleteCacheClusterOutput, err error) {
	id := strings.ToLower(in.CacheClusterId)
	s = s.Begin()
	defer s.End(&err)
	c, n := clusterNamed(s, id)
	if c == nil {
		return nil, clusterNotFound(id)
	}
	out := renderCluster(s, c, n)
	out.CacheClusterStatus = records.StatusDeleting
	_, err = s.ChangeCache(c.Group, c.ID, func(c *records.Cache) error {
		if n == nil {
			if c.Status == records.StatusDeleting {
				return api.InvalidCacheClusterStateFault.New("Cache cluster %s is already being deleted.", id)
			}
			return markDeleting(s, c, in.FinalSnapshotIdentifier)
		}
		sh, n := c.Find(id)
		switch stay := len(sh.Staying()); {
		case in.FinalSnapshotIdentifier != "":
			return api.InvalidParameterCombinationException.New("%s is a node of replication group %s and cannot have a final snapshot: use CreateSnapshot instead", id, c.ID)
		case c.NodeCount() == 1:
			return api.InvalidCacheClusterStateFault.New("Cannot delete the cache cluster since it is the only member of a replication group. Delete the replication group instead.")
		case id != sh.Primary && stay == 2 && c.NeedsReplica():
			return api.InvalidCacheClusterStateFault.New("Cannot delete the cache cluster because it is the only read replica for replication group %s which has autofailover enabled or pending. "+
				"You can disable autofailover and then delete this cache cluster. Alternatively, to delete the entire replication group, use DeleteReplicationGroup.", c.ID)
		case id == sh.Primary:
			return api.InvalidCacheClusterStateFault.New("%s is the primary of replication group %s: delete the replication group, or promote another node first", id, c.ID)
		}
		if c.Status != records.StatusAvailable {
			return busyGroup(c)
		}
		c.Status = records.StatusModifying
		c.RetireNode(sh, n)
		return consistent(c)
	})
	if err != nil {
		return nil, err
	}
	return &api.DeleteCacheClusterOutput{CacheCluster: out}, nil
}

func rebootCacheCluster(_ context.Context, s *state.State, in *api.RebootCacheClusterInput) (_ *api.RebootCacheClusterOutput, err error) {
	s = s.Begin()
	defer s.End(&err)
	c, n := clusterNamed(s, in.CacheClusterId)
	if c == nil {
		return nil, clusterNotFound(in.CacheClusterId)
	}
	c, err = s.ChangeCache(c.Group, c.ID, func(c *records.Cache) error {
		if c.Status != records.StatusAvailable {
			return busyCluster(c)
		}
		for _, id := range in.CacheNodeIdsToReboot {
			switch sh := c.Shard(id); {
			case n != nil && id == "0001":
				c.Reboot = append(c.Reboot, n.ID)
			case n == nil && sh != nil:
				c.Reboot = append(c.Reboot, sh.Primary)
			default:
				return api.InvalidParameterValueException.New("%s has no node %s", in.CacheClusterId, id)
			}
		}
		c.Status = records.StatusModifying
		return nil
	})
	if err != nil {
		return nil, err
	}
	out := renderCluster(s, c, n)
	out.CacheClusterStatus = records.StatusRebooting
	return &api.RebootCacheClusterOutput{CacheCluster: out}, nil
}

//go:build linux

// Cache clusters: memcached, single redis nodes, and the nodes of replication groups, which callers see as clusters too.

package service

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
)

func clusterNotFound(id string) error {
	return api.CacheClusterNotFoundFault.New("CacheCluster not found: %s", id)
}

func (s *Service) createCacheCluster(_ context.Context, in *api.CreateCacheClusterInput) (*api.CreateCacheClusterOutput, error) {
	return s.newCluster(in, nil)
}

// newCluster makes a cluster, which begins with the strings of another cache if from is not nil.
func (s *Service) newCluster(in *api.CreateCacheClusterInput, from *origin) (*api.CreateCacheClusterOutput, error) {
	id, err := nameOf("CacheClusterId", in.CacheClusterId, 50)
	if err != nil {
		return nil, err
	}
	if err := missing(map[string]bool{
		"CacheSecurityGroupNames":     len(in.CacheSecurityGroupNames) > 0,
		"OutpostMode":                 in.OutpostMode != "",
		"PreferredOutpostArn":         in.PreferredOutpostArn != "" || len(in.PreferredOutpostArns) > 0,
		"NetworkType other than ipv4": in.NetworkType != "" && in.NetworkType != "ipv4",
		"IpDiscovery other than ipv4": in.IpDiscovery != "" && in.IpDiscovery != "ipv4",
	}); err != nil {
		return nil, err
	}
	if in.ReplicationGroupId != "" {
		return s.joinGroup(id, in)
	}
	c := &cache{ID: id, Engine: cmp.Or(strings.ToLower(in.Engine), s.engineIn(in.SnapshotName), engineMemcached), Strings: from, TLS: value(in.TransitEncryptionEnabled, false)}
	if err := c.configure(in); err != nil {
		return nil, err
	}
	if err := s.begins(c, in.SnapshotArns, false); err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if other, _ := s.clusterNamed(id); other != nil {
		return nil, clusterExists(id)
	}
	if err := s.completeCluster(c, in); err != nil {
		return nil, err
	}
	if err := s.create(c); err != nil {
		return nil, err
	}
	return &api.CreateCacheClusterOutput{CacheCluster: s.clusterOf(c, nil)}, nil
}

// configure gives a new cluster its port and its password, and refuses a number of nodes that its engine does not have.
func (c *cache) configure(in *api.CreateCacheClusterInput) error {
	if in.AuthToken != "" {
		if err := c.setToken(in.AuthToken, tokenSet); err != nil {
			return err
		}
	}
	port, most := 6379, 1
	if c.memcached() {
		port, most = 11211, mostNodes
	}
	c.Port = value(in.Port, port)
	switch count := value(in.NumCacheNodes, 1); {
	case count > 1 && !c.memcached():
		return api.InvalidParameterValueException.New("Cannot create a %s cluster with a NumCacheNodes parameter greater than 1.", c.Engine)
	case count < 1 || count > most:
		return api.InvalidParameterValueException.New("NumCacheNodes must be from 1 to %d for %s, not %d.", most, c.Engine, count)
	}
	return nil
}

// mostNodes is how many a memcached has.
const mostNodes = 60

// completeCluster looks up what the request names, and gives the cluster its nodes. s.mu is held.
func (s *Service) completeCluster(c *cache, in *api.CreateCacheClusterInput) error {
	if err := s.setLogs(c, in.LogDeliveryConfigurations); err != nil {
		return err
	}
	d := clusterDetails(in)
	if err := s.from(c, in.SnapshotName, d); err != nil {
		return err
	}
	if err := s.setDetails(c, d); err != nil {
		return err
	}
	if err := s.notClustered(c); err != nil {
		return err
	}
	if c.memcached() {
		addresses, err := s.take(1, c.Port)
		if err != nil {
			return api.InsufficientCacheClusterCapacityFault.New("Cannot allocate an address for the cluster: %v", err)
		}
		c.Configuration = addresses[0]
	}
	if err := s.addSingles(c, value(in.NumCacheNodes, 1), spread{in.AZMode, in.PreferredAvailabilityZone, in.PreferredAvailabilityZones}); err != nil {
		return err
	}
	return s.setStandby(c, value(in.WarmStandbyEnabled, false))
}

// notClustered refuses the parameters of cluster mode for a cache that has a single node. s.mu is held.
func (s *Service) notClustered(c *cache) error {
	if g := s.findParameters(c.Parameters); g != nil && g.Values[clusterEnabled] == "yes" {
		return api.InvalidParameterCombinationException.New("Cluster mode should be disabled in parameter group, but found it is enabled.")
	}
	return nil
}

func clusterExists(id string) error {
	return api.CacheClusterAlreadyExistsFault.New("Cache cluster already exists: %s", id)
}

// addSingles gives a cluster more nodes, each with data of its own. s.mu is held.
func (s *Service) addSingles(c *cache, count int, w spread) error {
	zones, err := s.zonesFor(c, count, w)
	if err != nil {
		return err
	}
	if err := s.roomFor(c, count); err != nil {
		return err
	}
	each := 1
	if c.memcached() {
		each = 2 // one for clients, which stays when a standby takes over
	}
	addresses, err := s.take(count*each, c.Port)
	if err != nil {
		return api.InsufficientCacheClusterCapacityFault.New("Cannot allocate addresses for the nodes: %v", err)
	}
	for i := range count {
		c.LastNode++
		number := 1 // the lowest that is free: Terraform takes it for granted that n nodes are those up to n
		for c.shard(fmt.Sprintf("%04d", number)) != nil {
			number++
		}
		sh := &shard{ID: fmt.Sprintf("%04d", number)}
		n := &node{ID: c.ID, Address: addresses[i*each], Created: time.Now().UTC(), Zone: zones[i]}
		if c.memcached() {
			n.ID, sh.Endpoint = c.nodeName(sh, 1), addresses[i*each+1]
		}
		sh.Nodes, sh.Primary = []*node{n}, n.ID
		c.Shards = append(c.Shards, sh)
	}
	added := slices.Clone(c.Shards[len(c.Shards)-count:])
	slices.SortFunc(c.Shards, func(a, b *shard) int { return strings.Compare(a.ID, b.ID) })
	if c.Standby {
		return s.addStandbys(c, added)
	}
	return nil
}

// joinGroup adds a replica under a name that the caller gives.
func (s *Service) joinGroup(id string, in *api.CreateCacheClusterInput) (*api.CreateCacheClusterOutput, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if other, _ := s.clusterNamed(id); other != nil {
		return nil, clusterExists(id)
	}
	c, err := s.changeGroup(in.ReplicationGroupId, func(c *cache) error {
		if c.Status != statusAvailable {
			return busyGroup(c)
		}
		if c.Cluster {
			return notYet("adding replicas with CreateCacheCluster in cluster mode")
		}
		if err := c.hasAlike(in); err != nil {
			return err
		}
		sh, zones := c.Shards[0], in.PreferredAvailabilityZones
		if in.PreferredAvailabilityZone != "" {
			zones = []string{in.PreferredAvailabilityZone}
		}
		if err := s.resize(c, sh, len(sh.Nodes), zones, nil); err != nil {
			return err
		}
		sh.Nodes[len(sh.Nodes)-1].ID = id
		c.Status = statusModifying
		return nil
	})
	if err != nil {
		return nil, err
	}
	_, n := c.find(id)
	return &api.CreateCacheClusterOutput{CacheCluster: s.clusterOf(c, n)}, nil
}

// hasAlike refuses a new replica that is to be otherwise than the other nodes of its group. Its tags are not looked at: a node has those of the group.
func (c *cache) hasAlike(in *api.CreateCacheClusterInput) error {
	return fixed("a replica inherits the settings of "+c.ID, map[string]bool{
		"Engine": differs(in.Engine, c.Engine), "EngineVersion": differsFrom(in.EngineVersion, c.Version), "CacheNodeType": differs(in.CacheNodeType, c.NodeType),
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

func busyCluster(c *cache) error {
	return api.InvalidCacheClusterStateFault.New("Cache cluster %s must be available, but is %s.", c.ID, c.Status)
}

func (s *Service) modifyCacheCluster(_ context.Context, in *api.ModifyCacheClusterInput) (*api.ModifyCacheClusterOutput, error) {
	if err := missing(map[string]bool{"CacheSecurityGroupNames": len(in.CacheSecurityGroupNames) > 0, "ScaleConfig": in.ScaleConfig != nil,
		"IpDiscovery other than ipv4": in.IpDiscovery != "" && in.IpDiscovery != "ipv4"}); err != nil {
		return nil, err
	}
	r := revision{nodeType: in.CacheNodeType, version: in.EngineVersion, parameters: in.CacheParameterGroupName, retention: in.SnapshotRetentionLimit, snapshotWindow: in.SnapshotWindow,
		maintenanceWindow: in.PreferredMaintenanceWindow, minorUpgrades: in.AutoMinorVersionUpgrade, topic: in.NotificationTopicArn, topicStatus: in.NotificationTopicStatus, securityGroups: in.SecurityGroupIds}
	used := s.measure(false, in.CacheClusterId)
	s.mu.Lock()
	defer s.mu.Unlock()
	c, err := s.change(false, strings.ToLower(in.CacheClusterId), func(c *cache) error {
		if reflect.DeepEqual(*in, api.ModifyCacheClusterInput{CacheClusterId: in.CacheClusterId, ApplyImmediately: in.ApplyImmediately}) {
			return nothingToModify()
		}
		if c.Status != statusAvailable {
			return busyCluster(c)
		}
		if err := c.changeEngine(in.Engine, &r); err != nil {
			return err
		}
		if err := s.revise(c, &r, used); err != nil {
			return err
		}
		if in.CacheParameterGroupName != "" {
			if err := s.notClustered(c); err != nil {
				return err
			}
		}
		if err := c.setToken(in.AuthToken, in.AuthTokenUpdateStrategy); err != nil {
			return err
		}
		if err := s.setLogs(c, in.LogDeliveryConfigurations); err != nil {
			return err
		}
		if err := s.setStandby(c, value(in.WarmStandbyEnabled, c.Standby)); err != nil {
			return err
		}
		return s.recount(c, value(in.NumCacheNodes, len(c.Shards)-len(in.CacheNodeIdsToRemove)), in.CacheNodeIdsToRemove, spread{mode: in.AZMode, each: in.NewAvailabilityZones})
	})
	if err != nil {
		return nil, err
	}
	if c == nil {
		if group, _ := s.clusterNamed(in.CacheClusterId); group != nil {
			return nil, api.InvalidParameterCombinationException.New("%s is a node of replication group %s: modify the replication group instead", in.CacheClusterId, group.ID)
		}
		return nil, clusterNotFound(in.CacheClusterId)
	}
	return &api.ModifyCacheClusterOutput{CacheCluster: s.clusterOf(c, nil)}, nil
}

// recount gives a memcached cluster another number of nodes. s.mu is held.
func (s *Service) recount(c *cache, count int, remove []string, w spread) error {
	now := len(c.Shards)
	switch {
	case count == now && len(remove) == 0:
		if w.mode != "" || len(w.each) > 0 {
			_, err := s.zonesFor(c, 0, w) // the nodes stay where they are
			return err
		}
		return nil
	case !c.memcached():
		return api.InvalidParameterCombinationException.New("A %s cache cluster has exactly one node: use a replication group for replicas", c.Engine)
	case count < 1 || count > mostNodes:
		return api.InvalidParameterValueException.New("A cluster must have 1 to %d nodes, not %d", mostNodes, count)
	case count > now:
		return s.addSingles(c, count-now, w)
	case len(remove) != now-count:
		return api.InvalidParameterCombinationException.New("The number of CacheNodeIdsToRemove must match the number of nodes you are trying to remove, current number of cache nodes is %d, "+
			"requested number of cache nodes is %d and CacheNodeIdsToRemove supplied are %d", now, count, len(remove))
	}
	for _, id := range remove {
		at := slices.IndexFunc(c.Shards, func(sh *shard) bool { return sh.ID == id })
		if at < 0 {
			return api.InvalidParameterValueException.New("%s has no node %s", c.ID, id)
		}
		c.Shards = slices.Delete(c.Shards, at, at+1)
		c.LastNode++ // clients with auto discovery look whether it has grown
	}
	return nil
}

func (s *Service) deleteCacheCluster(_ context.Context, in *api.DeleteCacheClusterInput) (*api.DeleteCacheClusterOutput, error) {
	id := strings.ToLower(in.CacheClusterId)
	s.mu.Lock()
	defer s.mu.Unlock()
	c, n := s.clusterNamed(id)
	if c == nil {
		return nil, clusterNotFound(id)
	}
	out := s.clusterOf(c, n)
	out.CacheClusterStatus = statusDeleting
	_, err := s.change(c.Group, c.ID, func(c *cache) error {
		if n == nil {
			if c.Status == statusDeleting {
				return api.InvalidCacheClusterStateFault.New("Cache cluster %s is already being deleted.", id)
			}
			return s.end(c, in.FinalSnapshotIdentifier)
		}
		sh, n := c.find(id)
		switch stay := len(sh.staying()); {
		case in.FinalSnapshotIdentifier != "":
			return api.InvalidParameterCombinationException.New("%s is a node of replication group %s and cannot have a final snapshot: use CreateSnapshot instead", id, c.ID)
		case c.nodes() == 1:
			return api.InvalidCacheClusterStateFault.New("Cannot delete the cache cluster since it is the only member of a replication group. Delete the replication group instead.")
		case id != sh.Primary && stay == 2 && c.AutomaticFailover && !c.Cluster:
			return api.InvalidCacheClusterStateFault.New("Cannot delete the cache cluster because it is the only read replica for replication group %s which has autofailover enabled or pending. "+
				"You can disable autofailover and then delete this cache cluster. Alternatively, to delete the entire replication group, use DeleteReplicationGroup.", c.ID)
		case id == sh.Primary:
			return api.InvalidCacheClusterStateFault.New("%s is the primary of replication group %s: delete the replication group, or promote another node first", id, c.ID)
		}
		if c.Status != statusAvailable {
			return busyGroup(c)
		}
		c.Status = statusModifying
		c.dismiss(sh, n)
		return consistent(c)
	})
	if err != nil {
		return nil, errors.Join(err, s.dropFinal())
	}
	return &api.DeleteCacheClusterOutput{CacheCluster: out}, nil
}

func (s *Service) rebootCacheCluster(_ context.Context, in *api.RebootCacheClusterInput) (*api.RebootCacheClusterOutput, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	c, n := s.clusterNamed(in.CacheClusterId)
	if c == nil {
		return nil, clusterNotFound(in.CacheClusterId)
	}
	c, err := s.change(c.Group, c.ID, func(c *cache) error {
		if c.Status != statusAvailable {
			return busyCluster(c)
		}
		for _, id := range in.CacheNodeIdsToReboot {
			switch sh := c.shard(id); {
			case n != nil && id == "0001":
				c.Reboot = append(c.Reboot, n.ID)
			case n == nil && sh != nil:
				c.Reboot = append(c.Reboot, sh.Primary)
			default:
				return api.InvalidParameterValueException.New("%s has no node %s", in.CacheClusterId, id)
			}
		}
		c.Status = statusModifying
		return nil
	})
	if err != nil {
		return nil, err
	}
	out := s.clusterOf(c, n)
	out.CacheClusterStatus = statusRebooting
	return &api.RebootCacheClusterOutput{CacheCluster: out}, nil
}

//go:build linux

// Replication groups and cache clusters, as callers see them.

package service

import (
	"context"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
)

func (s *Service) describeReplicationGroups(ctx context.Context, in *api.DescribeReplicationGroupsInput) (*api.DescribeReplicationGroupsOutput, error) {
	id := strings.ToLower(in.ReplicationGroupId)
	out := &api.DescribeReplicationGroupsOutput{}
	if id == "" {
		s.mu.Lock()
		defer s.mu.Unlock()
		for _, c := range s.groups.all() {
			out.ReplicationGroups = append(out.ReplicationGroups, *s.groupOf(c))
		}
		return out, nil
	}
	s.settle(ctx, true, id)
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.groups.rows[id]
	if c == nil {
		return nil, groupNotFound(id)
	}
	out.ReplicationGroups = []api.ReplicationGroup{*s.groupOf(c)}
	return out, nil
}

func (s *Service) describeCacheClusters(ctx context.Context, in *api.DescribeCacheClustersInput) (*api.DescribeCacheClustersOutput, error) {
	id := strings.ToLower(in.CacheClusterId)
	if id != "" {
		s.settle(ctx, false, id)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	out := &api.DescribeCacheClustersOutput{}
	add := func(c *cache, n *node) {
		cc := s.clusterOf(c, n)
		if !value(in.ShowCacheNodeInfo, false) {
			cc.CacheNodes = nil
		}
		if id == "" || cc.CacheClusterId == id {
			out.CacheClusters = append(out.CacheClusters, *cc)
		}
	}
	for _, c := range s.clusters.all() {
		add(c, nil)
	}
	if !value(in.ShowCacheClustersNotInReplicationGroups, false) {
		for _, c := range s.groups.all() {
			for _, sh := range c.Shards {
				for _, n := range sh.Nodes {
					add(c, n)
				}
			}
		}
	}
	if id != "" && len(out.CacheClusters) == 0 {
		return nil, clusterNotFound(id)
	}
	return out, nil
}

// settle waits for a while until a cache is no more in the middle of a change.
func (s *Service) settle(ctx context.Context, group bool, id string) {
	s.await(ctx, describeWait, func() bool {
		c := s.tableOf(group).rows[id]
		return c == nil || c.Status == statusAvailable || c.Status == statusFailed
	})
}

// groupOf is a replication group as callers see it. s.mu is held.
func (s *Service) groupOf(c *cache) *api.ReplicationGroup {
	g := &api.ReplicationGroup{
		ReplicationGroupId: c.ID, Description: c.Description, Status: s.statusOf(c), ARN: s.arn("replicationgroup", c.ID), ReplicationGroupCreateTime: c.Created,
		Engine: c.Engine, CacheNodeType: c.NodeType, AutomaticFailover: enabled(c.AutomaticFailover || c.Cluster), MultiAZ: enabled(c.MultiAZ),
		ClusterEnabled: new(c.Cluster || c.Compatible), ClusterMode: c.mode(), MemberClusters: []string{},
		SnapshotRetentionLimit: new(c.SnapshotRetention), SnapshotWindow: c.SnapshotWindow, AutoMinorVersionUpgrade: c.MinorUpgrades,
		AuthTokenEnabled: new(c.wantsToken()), AuthTokenLastModifiedDate: c.TokenSet, TransitEncryptionEnabled: new(c.TLS), AtRestEncryptionEnabled: new(c.AtRest), KmsKeyId: c.Key,
		UserGroupIds: c.Users, DataTiering: "disabled", NetworkType: "ipv4", IpDiscovery: "ipv4", LogDeliveryConfigurations: s.logsAs(c),
		PendingModifiedValues: &api.ReplicationGroupPendingModifiedValues{},
	}
	if c.TLS {
		g.TransitEncryptionMode = c.encryptionMode()
	}
	if c.Unasked { // Terraform would replace the group
		g.KmsKeyId = ""
	}
	if c.SnapshotRetention > 0 && !c.Cluster {
		g.SnapshottingClusterId = c.saver(c.Shards[0])
	}
	g.PendingModifiedValues.Resharding = c.resharding()
	if c.Wish != nil {
		g.PendingModifiedValues.PrimaryClusterId = c.Wish.Node
	}
	for _, sh := range c.Shards {
		ng := api.NodeGroup{NodeGroupId: sh.ID, Status: g.Status, Slots: sh.Slots}
		// An endpoint is told as soon as it is open: whoever connects earlier would be refused.
		if c.Status != statusCreating && !c.Cluster {
			ng.PrimaryEndpoint, ng.ReaderEndpoint = c.endpoint(sh.Endpoint), c.endpoint(sh.Reader)
			if c.Compatible { // whoever asks the primary for the nodes learns of all
				g.ConfigurationEndpoint = ng.PrimaryEndpoint
			}
		}
		for _, n := range sh.Nodes {
			role := "replica"
			if n.ID == sh.Primary {
				role = "primary"
			}
			ng.NodeGroupMembers = append(ng.NodeGroupMembers, api.NodeGroupMember{CacheClusterId: n.ID, CacheNodeId: "0001", ReadEndpoint: c.endpoint(n.Address),
				PreferredAvailabilityZone: n.Zone, CurrentRole: role})
			g.MemberClusters = append(g.MemberClusters, n.ID)
		}
		g.NodeGroups = append(g.NodeGroups, ng)
	}
	if c.Cluster && c.Status != statusCreating {
		g.ConfigurationEndpoint = c.endpoint(c.Configuration)
	}
	slices.Sort(g.MemberClusters)
	return g
}

// Whether the servers follow the parameter group.
const (
	inSync        = "in-sync"
	pendingReboot = "pending-reboot"
)

// clusterOf is a cache cluster as callers see it; n is the node of a replication group that it stands for, nil for a cluster of its own. s.mu is held.
func (s *Service) clusterOf(c *cache, n *node) *api.CacheCluster {
	cc := &api.CacheCluster{
		CacheClusterId: c.ID, CacheNodeType: c.NodeType, Engine: c.Engine, EngineVersion: c.Version, CacheClusterStatus: s.statusOf(c), CacheClusterCreateTime: c.Created,
		PreferredMaintenanceWindow: c.MaintenanceWindow, CacheParameterGroup: &api.CacheParameterGroupStatus{CacheParameterGroupName: c.Parameters, ParameterApplyStatus: inSync, CacheNodeIdsToReboot: []string{}},
		CacheSubnetGroupName: c.SubnetGroup, AutoMinorVersionUpgrade: c.MinorUpgrades, PendingModifiedValues: &api.PendingModifiedValues{},
		SnapshotRetentionLimit: new(c.SnapshotRetention), SnapshotWindow: c.SnapshotWindow, AuthTokenEnabled: new(c.wantsToken()), AuthTokenLastModifiedDate: c.TokenSet, CacheSecurityGroups: []api.CacheSecurityGroupMembership{}, SecurityGroups: []api.SecurityGroupMembership{},
		TransitEncryptionEnabled: new(c.TLS), AtRestEncryptionEnabled: new(c.AtRest), NetworkType: "ipv4", IpDiscovery: "ipv4",
		LogDeliveryConfigurations: s.logsAs(c), ReplicationGroupLogDeliveryEnabled: c.Group && len(c.Logs) > 0,
	}
	if c.Status == statusFailed {
		cc.CacheClusterStatus = clusterFailed
	}
	if c.Standby {
		cc.WarmStandbyEnabled = new(true)
	}
	for _, g := range c.SecurityGroups {
		cc.SecurityGroups = append(cc.SecurityGroups, api.SecurityGroupMembership{SecurityGroupId: g, Status: "active"})
	}
	if c.TLS {
		cc.TransitEncryptionMode = "required"
	}
	if c.Topic != "" {
		cc.NotificationConfiguration = &api.NotificationConfiguration{TopicArn: c.Topic, TopicStatus: topicActive}
		if c.Silent {
			cc.NotificationConfiguration.TopicStatus = topicInactive
		}
	}
	add := func(id string, n *node, at string) {
		serving := s.statusOf(c)
		if s.down[n.ID] && c.Status == statusAvailable {
			serving, cc.CacheClusterStatus = nodeRebooting, statusRebooting
		}
		status := inSync
		if n.Behind {
			status = pendingReboot
			cc.CacheParameterGroup.ParameterApplyStatus, cc.CacheParameterGroup.CacheNodeIdsToReboot = status, append(cc.CacheParameterGroup.CacheNodeIdsToReboot, id)
		}
		cc.CacheNodes = append(cc.CacheNodes, api.CacheNode{CacheNodeId: id, CacheNodeStatus: serving, CacheNodeCreateTime: n.Created, Endpoint: c.endpoint(at),
			ParameterGroupStatus: status, CustomerAvailabilityZone: n.Zone})
		cc.PreferredAvailabilityZone = n.Zone
	}
	if n != nil {
		cc.CacheClusterId, cc.ReplicationGroupId, cc.CacheClusterCreateTime = n.ID, c.ID, n.Created
		add("0001", n, n.Address)
	} else {
		zones := map[string]bool{}
		for _, sh := range c.Shards {
			n := sh.node(sh.Primary)
			add(sh.ID, n, sh.front())
			zones[n.Zone] = true
		}
		if len(zones) > 1 {
			cc.PreferredAvailabilityZone = severalText
		}
	}
	cc.NumCacheNodes, cc.ARN = new(len(cc.CacheNodes)), s.arn("cluster", cc.CacheClusterId)
	if c.memcached() { // a group tells its own
		cc.ConfigurationEndpoint = c.endpoint(c.Configuration)
	}
	return cc
}

// clusterNamed finds what callers know as a cache cluster: one of its own, or a node of a group. s.mu is held.
func (s *Service) clusterNamed(id string) (*cache, *node) {
	id = strings.ToLower(id)
	if c := s.clusters.rows[id]; c != nil {
		return c, nil
	}
	for _, c := range s.groups.all() {
		if _, n := c.find(id); n != nil {
			return c, n
		}
	}
	return nil, nil
}

func (c *cache) endpoint(address string) *api.Endpoint {
	return &api.Endpoint{Address: address, Port: c.Port}
}

func enabled(is bool) string {
	if is {
		return "enabled"
	}
	return "disabled"
}

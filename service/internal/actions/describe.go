//go:build linux

// Describing replication groups and cache clusters.

package actions

import (
	"context"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

func describeReplicationGroups(ctx context.Context, s *state.State, in *api.DescribeReplicationGroupsInput) (*api.DescribeReplicationGroupsOutput, error) {
	id := strings.ToLower(in.ReplicationGroupId)
	out := &api.DescribeReplicationGroupsOutput{}
	if id == "" {
		s = s.Pin()
		for _, c := range s.Groups().All() {
			out.ReplicationGroups = append(out.ReplicationGroups, *renderGroup(s, c))
		}
		return out, nil
	}
	awaitSettled(ctx, s, true, id)
	s = s.Pin()
	c := s.Groups().Rows[id]
	if c == nil {
		return nil, state.GroupNotFound(id)
	}
	out.ReplicationGroups = []api.ReplicationGroup{*renderGroup(s, c)}
	return out, nil
}

func describeCacheClusters(ctx context.Context, s *state.State, in *api.DescribeCacheClustersInput) (*api.DescribeCacheClustersOutput, error) {
	id := strings.ToLower(in.CacheClusterId)
	if id != "" {
		awaitSettled(ctx, s, false, id)
	}
	s = s.Pin()
	out := &api.DescribeCacheClustersOutput{}
	add := func(c *records.Cache, n *records.Node) {
		cc := renderCluster(s, c, n)
		if !value(in.ShowCacheNodeInfo, false) {
			cc.CacheNodes = nil
		}
		if id == "" || cc.CacheClusterId == id {
			out.CacheClusters = append(out.CacheClusters, *cc)
		}
	}
	for _, c := range s.Clusters().All() {
		add(c, nil)
	}
	if !value(in.ShowCacheClustersNotInReplicationGroups, false) {
		for _, c := range s.Groups().All() {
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

// awaitSettled waits up to describeWait for the current operation on a cache to end.
func awaitSettled(ctx context.Context, s *state.State, group bool, id string) {
	s.Await(ctx, describeWait, func() bool {
		c := s.TableOf(group).Rows[id]
		return c == nil || c.Status == records.StatusAvailable || c.Status == records.StatusFailed
	})
}

// renderGroup returns the API representation of a replication group.
func renderGroup(s *state.State, c *records.Cache) *api.ReplicationGroup {
	g := &api.ReplicationGroup{
		ReplicationGroupId: c.ID, Description: c.Description, Status: statusOf(s, c), ARN: s.ARN("replicationgroup", c.ID), ReplicationGroupCreateTime: c.Created,
		Engine: c.Engine, CacheNodeType: c.NodeType, AutomaticFailover: enabled(c.HasAutomaticFailover()), MultiAZ: enabled(c.MultiAZ),
		ClusterEnabled: new(c.ServesClusterClients()), ClusterMode: c.Mode(), MemberClusters: []string{},
		SnapshotRetentionLimit: new(c.SnapshotRetention), SnapshotWindow: c.SnapshotWindow, AutoMinorVersionUpgrade: c.MinorUpgrades,
		AuthTokenEnabled: new(c.WantsToken()), AuthTokenLastModifiedDate: c.TokenSet, TransitEncryptionEnabled: new(c.TLS), AtRestEncryptionEnabled: new(c.AtRest), KmsKeyId: c.Key,
		UserGroupIds: c.Users, DataTiering: dataTiering(c), NetworkType: "ipv4", IpDiscovery: "ipv4", LogDeliveryConfigurations: renderLogDelivery(s, c),
		PendingModifiedValues: renderGroupPending(c), GlobalReplicationGroupInfo: renderMembership(s, c),
	}
	if c.TLS {
		g.TransitEncryptionMode = c.EncryptionMode()
	}
	if c.KeyInherited { // Terraform would replace the group
		g.KmsKeyId = ""
	}
	if c.SnapshotRetention > 0 && !c.Kind().Slotted {
		g.SnapshottingClusterId = c.SnapshotNode(c.Shards[0])
	}
	g.PendingModifiedValues.Resharding = renderResharding(c)
	if c.Switchover != nil {
		g.PendingModifiedValues.PrimaryClusterId = c.Switchover.Node
	}
	for _, sh := range c.Shards {
		ng := api.NodeGroup{NodeGroupId: sh.ID, Status: g.Status, Slots: sh.Slots}
		// Endpoints are reported only once they are open, so that no client is refused.
		if c.Status != records.StatusCreating && !c.Kind().Slotted {
			ng.PrimaryEndpoint, ng.ReaderEndpoint = renderEndpoint(c, sh.Endpoint), renderEndpoint(c, sh.Reader)
			if c.Compatible { // clients discover the other nodes through the primary
				g.ConfigurationEndpoint = ng.PrimaryEndpoint
			}
		}
		for _, n := range sh.Nodes {
			role := "replica"
			if n.ID == sh.Primary {
				role = "primary"
			}
			ng.NodeGroupMembers = append(ng.NodeGroupMembers, api.NodeGroupMember{CacheClusterId: n.ID, CacheNodeId: "0001", ReadEndpoint: renderEndpoint(c, n.Address),
				PreferredAvailabilityZone: n.Zone, CurrentRole: role})
			g.MemberClusters = append(g.MemberClusters, n.ID)
		}
		g.NodeGroups = append(g.NodeGroups, ng)
	}
	if c.Kind().Slotted && c.Status != records.StatusCreating {
		g.ConfigurationEndpoint = renderEndpoint(c, c.Configuration)
	}
	slices.Sort(g.MemberClusters)
	return g
}

// The values of ParameterApplyStatus.
const (
	inSync        = "in-sync"
	pendingReboot = "pending-reboot"
)

// renderCluster returns the API representation of a standalone cluster, or of the node n of a replication group.
func renderCluster(s *state.State, c *records.Cache, n *records.Node) *api.CacheCluster {
	cc := &api.CacheCluster{
		CacheClusterId: c.ID, CacheNodeType: c.NodeType, Engine: c.Engine, EngineVersion: c.Version, CacheClusterStatus: statusOf(s, c), CacheClusterCreateTime: c.Created,
		PreferredMaintenanceWindow: c.MaintenanceWindow, CacheParameterGroup: &api.CacheParameterGroupStatus{CacheParameterGroupName: c.Parameters, ParameterApplyStatus: inSync, CacheNodeIdsToReboot: []string{}},
		CacheSubnetGroupName: c.SubnetGroup, AutoMinorVersionUpgrade: c.MinorUpgrades, PendingModifiedValues: renderClusterPending(c),
		SnapshotRetentionLimit: new(c.SnapshotRetention), SnapshotWindow: c.SnapshotWindow, AuthTokenEnabled: new(c.WantsToken()), AuthTokenLastModifiedDate: c.TokenSet, CacheSecurityGroups: []api.CacheSecurityGroupMembership{}, SecurityGroups: []api.SecurityGroupMembership{},
		TransitEncryptionEnabled: new(c.TLS), AtRestEncryptionEnabled: new(c.AtRest), NetworkType: "ipv4", IpDiscovery: "ipv4",
		LogDeliveryConfigurations: renderLogDelivery(s, c), ReplicationGroupLogDeliveryEnabled: c.Group && len(c.Logs) > 0,
	}
	if c.Status == records.StatusFailed {
		cc.CacheClusterStatus = records.ClusterFailed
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
		if c.TopicInactive {
			cc.NotificationConfiguration.TopicStatus = topicInactive
		}
	}
	add := func(id string, n *records.Node, at string) {
		serving := statusOf(s, c)
		if s.Observed.Down(n.ID) && c.Status == records.StatusAvailable {
			serving, cc.CacheClusterStatus = records.NodeRebooting, records.StatusRebooting
		}
		status := inSync
		if n.PendingReboot {
			status = pendingReboot
			cc.CacheParameterGroup.ParameterApplyStatus, cc.CacheParameterGroup.CacheNodeIdsToReboot = status, append(cc.CacheParameterGroup.CacheNodeIdsToReboot, id)
		}
		cc.CacheNodes = append(cc.CacheNodes, api.CacheNode{CacheNodeId: id, CacheNodeStatus: serving, CacheNodeCreateTime: n.Created, Endpoint: renderEndpoint(c, at),
			ParameterGroupStatus: status, CustomerAvailabilityZone: n.Zone})
		cc.PreferredAvailabilityZone = n.Zone
	}
	if n != nil {
		cc.CacheClusterId, cc.ReplicationGroupId, cc.CacheClusterCreateTime = n.ID, c.ID, n.Created
		add("0001", n, n.Address)
	} else {
		zones := map[string]bool{}
		for _, sh := range c.Shards {
			n := sh.Node(sh.Primary)
			add(sh.ID, n, sh.ClientAddress())
			zones[n.Zone] = true
		}
		if len(zones) > 1 {
			cc.PreferredAvailabilityZone = multipleZones
		}
	}
	cc.NumCacheNodes, cc.ARN = new(len(cc.CacheNodes)), s.ARN("cluster", cc.CacheClusterId)
	if c.Kind().Partitioned { // a group's configuration endpoint is reported with the group
		cc.ConfigurationEndpoint = renderEndpoint(c, c.Configuration)
	}
	return cc
}

// clusterNamed resolves a CacheClusterId to a standalone cluster, or to a group and its node.
func clusterNamed(s *state.State, id string) (*records.Cache, *records.Node) {
	id = strings.ToLower(id)
	if c := s.Clusters().Rows[id]; c != nil {
		return c, nil
	}
	for _, c := range s.Groups().All() {
		if _, n := c.Find(id); n != nil {
			return c, n
		}
	}
	return nil, nil
}

func renderEndpoint(c *records.Cache, address string) *api.Endpoint {
	host, port := c.EndpointOf(address)
	return &api.Endpoint{Address: host, Port: port}
}

func enabled(is bool) string {
	if is {
		return "enabled"
	}
	return "disabled"
}

// statusOf is the status that callers see. ElastiCache has no status for an outage, and its clients reject unknown
// ones, so an impaired cache is modifying. The record stays available, so that it accepts the modifications that may
// repair it.
func statusOf(s *state.State, c *records.Cache) string {
	if s.Observed.Impaired(records.KeyOf(c)) && c.Status == records.StatusAvailable {
		return records.StatusModifying
	}
	return c.Status
}

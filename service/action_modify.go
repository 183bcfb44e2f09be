//go:build linux

// Changes of replication groups, and of what groups and clusters have in common.

package service

import (
	"cmp"
	"context"
	"reflect"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
)

// revision is what ModifyReplicationGroup and ModifyCacheCluster can change alike.
type revision struct {
	nodeType, version, parameters     string
	retention                         *int
	snapshotWindow, maintenanceWindow string
	minorUpgrades                     *bool
	topic, topicStatus                string
	securityGroups                    []string
}

func (s *Service) modifyReplicationGroup(_ context.Context, in *api.ModifyReplicationGroupInput) (*api.ModifyReplicationGroupOutput, error) {
	if err := missing(map[string]bool{"CacheSecurityGroupNames": len(in.CacheSecurityGroupNames) > 0, "IpDiscovery other than ipv4": in.IpDiscovery != "" && in.IpDiscovery != "ipv4"}); err != nil {
		return nil, err
	}
	r := revision{nodeType: in.CacheNodeType, version: in.EngineVersion, parameters: in.CacheParameterGroupName, retention: in.SnapshotRetentionLimit, snapshotWindow: in.SnapshotWindow,
		maintenanceWindow: in.PreferredMaintenanceWindow, minorUpgrades: in.AutoMinorVersionUpgrade, topic: in.NotificationTopicArn, topicStatus: in.NotificationTopicStatus, securityGroups: in.SecurityGroupIds}
	used := s.measure(true, in.ReplicationGroupId)
	if in.ClusterMode == modeEnabled {
		if err := s.onlyFirstDatabase(in.ReplicationGroupId); err != nil {
			return nil, err
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	var before bool
	c, err := s.changeGroup(in.ReplicationGroupId, func(c *cache) error {
		before = c.AutomaticFailover
		return s.reviseGroup(c, in, &r, used)
	})
	if err != nil {
		return nil, err
	}
	s.tellFailover(c, before)
	if c.Enabling && len(c.Shards[0].Nodes) == 2 {
		s.tell(c, "No capacity for a third node: %s will temporarily have no replica while cluster mode is enabled", c.ID)
	}
	return &api.ModifyReplicationGroupOutput{ReplicationGroup: s.groupOf(c)}, nil
}

// reviseGroup does to the record of a group what ModifyReplicationGroup asks for. s.mu is held.
func (s *Service) reviseGroup(c *cache, in *api.ModifyReplicationGroupInput, r *revision, used map[string]usage) error {
	if reflect.DeepEqual(*in, api.ModifyReplicationGroupInput{ReplicationGroupId: in.ReplicationGroupId, ApplyImmediately: in.ApplyImmediately}) {
		return nothingToModify()
	}
	if c.Status != statusAvailable {
		return busyGroup(c)
	}
	if err := c.changeEncryption(in.TransitEncryptionEnabled, in.TransitEncryptionMode); err != nil {
		return err
	}
	if c.Cluster && in.NumCacheClusters != nil {
		return api.InvalidParameterCombinationException.New("%s is in cluster mode: use IncreaseReplicaCount, DecreaseReplicaCount or ModifyReplicationGroupShardConfiguration to change its nodes", c.ID)
	}
	if err := c.changeEngine(in.Engine, r); err != nil {
		return err
	}
	if err := s.revise(c, r, used); err != nil {
		return err
	}
	if err := c.changeMode(in.ClusterMode); err != nil {
		return err
	}
	if g := s.findParameters(c.Parameters); in.CacheParameterGroupName != "" && c.mode() == modeDisabled && g.Values[clusterEnabled] == "yes" {
		return api.InvalidParameterCombinationException.New("Parameter group %s is for cluster mode, but %s is not in cluster mode", c.Parameters, c.ID)
	}
	if err := s.setLogs(c, in.LogDeliveryConfigurations); err != nil {
		return err
	}
	c.Description = cmp.Or(in.ReplicationGroupDescription, c.Description)
	if err := c.failOver(in.AutomaticFailoverEnabled); err != nil {
		return err
	}
	c.MultiAZ = value(in.MultiAZEnabled, c.MultiAZ)
	if err := c.saveFrom(in.SnapshottingClusterId); err != nil {
		return err
	}
	if err := s.choose(c, strings.ToLower(in.PrimaryClusterId)); err != nil {
		return err
	}
	if err := c.setToken(in.AuthToken, in.AuthTokenUpdateStrategy); err != nil {
		return err
	}
	if err := s.changeUsers(c, in); err != nil {
		return err
	}
	if in.NumCacheClusters != nil {
		if err := s.resize(c, c.Shards[0], *in.NumCacheClusters-1, nil, nil); err != nil {
			return err
		}
	}
	s.reinforce(c)
	return consistent(c)
}

// changeEngine makes a redis a valkey, or the other way round. The version is the default if the caller names none.
func (c *cache) changeEngine(engine string, r *revision) error {
	if engine == "" || strings.EqualFold(engine, c.Engine) {
		return nil
	}
	if strings.EqualFold(engine, engineMemcached) || c.memcached() {
		return api.InvalidParameterCombinationException.New("Cannot change the engine from %s to %s", c.Engine, engine)
	}
	c.Engine = strings.ToLower(engine)
	v, err := versionOf(c.Engine, r.version)
	if err != nil {
		return err
	}
	r.version = cmp.Or(r.version, v.version)
	return nil
}

// changeUsers takes user groups from a cache, and gives it others. s.mu is held.
func (s *Service) changeUsers(c *cache, in *api.ModifyReplicationGroupInput) error {
	c.Users = slices.DeleteFunc(c.Users, func(id string) bool {
		return value(in.RemoveUserGroups, false) || slices.ContainsFunc(in.UserGroupIdsToRemove, func(gone string) bool { return strings.EqualFold(gone, id) })
	})
	if len(in.UserGroupIdsToAdd) > 0 && !c.TLS {
		return usersInClear()
	}
	if err := s.addUsers(c, in.UserGroupIdsToAdd); err != nil {
		return err
	}
	if len(c.Users) > 0 && in.AuthToken != "" {
		return tokenAndUsers()
	}
	return nil
}

// saveFrom chooses the node that the daily snapshots are made of.
func (c *cache) saveFrom(id string) error {
	if id == "" {
		return nil
	}
	if c.Cluster {
		return api.InvalidParameterCombinationException.New("SnapshottingClusterId is not supported in cluster mode")
	}
	_, n := c.find(strings.ToLower(id))
	if n == nil {
		return api.InvalidParameterValueException.New("%s is not a node of %s", id, c.ID)
	}
	c.Saver = n.ID
	return nil
}

// choose wishes for another primary.
func (s *Service) choose(c *cache, id string) error {
	if id == "" {
		return nil
	}
	sh, n := c.find(id)
	switch {
	case n == nil:
		return api.InvalidParameterValueException.New("%s is not a node of %s", id, c.ID)
	case id == sh.Primary:
		return nil
	case n.Copy != "" && s.silent(sh.node(sh.Primary).Host): // the caller accepts the loss of what it lacks
	case !n.Synced && !c.Cluster: // whose nodes decide when it can be
		return api.InvalidParameterCombinationException.New("%s is not in sync yet", id)
	}
	c.Wish = &wish{sh.ID, id}
	return nil
}

// Whether the topic of a cache is told of its events.
const (
	topicActive   = "active"
	topicInactive = "inactive"
)

// consistent refuses a record that promises what it cannot hold.
func consistent(c *cache) error {
	for _, sh := range c.Shards {
		if stay := len(sh.staying()); stay > 0 {
			if err := c.survives(stay - 1); err != nil {
				return err
			}
		}
	}
	return nil
}

// revise changes the record of a cache; used is what its shards hold. s.mu is held.
func (s *Service) revise(c *cache, r *revision, used map[string]usage) error {
	c.Status = statusModifying // until its servers know
	v, err := versionOf(c.Engine, cmp.Or(r.version, c.Version))
	if err != nil {
		return err
	}
	if r.version != "" {
		if err := c.checkUpgrade(v); err != nil {
			return err
		}
		c.Version = v.told(r.version)
		if current := s.findParameters(c.Parameters); r.parameters == "" && (current == nil || current.Family != v.family) {
			if !strings.HasPrefix(c.Parameters, defaultPrefix) {
				return api.InvalidParameterCombinationException.New("Parameter group %s does not match version %s: specify one of family %s", c.Parameters, r.version, v.family)
			}
			c.Parameters = defaultPrefix + v.family
		}
	}
	if r.parameters != "" {
		if c.Parameters, err = s.parametersFor(r.parameters, v); err != nil {
			return err
		}
	}
	if r.nodeType != "" && r.nodeType != c.NodeType {
		memory, err := s.memoryOf(r.nodeType)
		if err != nil {
			return err
		}
		if err := s.room((memory - c.Memory) * int64(c.nodes())); err != nil {
			return err
		}
		c.NodeType, c.Memory = r.nodeType, memory
	}
	if err := s.checkSmallerNodes(c, used); err != nil {
		return err
	}
	if err := c.schedule(r.retention, r.snapshotWindow, r.maintenanceWindow); err != nil {
		return err
	}
	if err := s.checkTopic(r.topic); err != nil {
		return err
	}
	c.MinorUpgrades, c.Topic = value(r.minorUpgrades, c.MinorUpgrades), cmp.Or(r.topic, c.Topic)
	switch strings.ToLower(r.topicStatus) {
	case "":
	case topicActive, topicInactive:
		c.Silent = strings.EqualFold(r.topicStatus, topicInactive)
	default:
		return api.InvalidParameterValueException.New("NotificationTopicStatus must be %s or %s, not %q", topicActive, topicInactive, r.topicStatus)
	}
	if r.securityGroups != nil {
		if err := s.checkAccess(r.securityGroups, ""); err != nil {
			return err
		}
		c.SecurityGroups = r.securityGroups
	}
	return nil
}

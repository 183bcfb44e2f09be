//go:build linux

// ModifyReplicationGroup, and the modifications that groups and clusters share.

package actions

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/parameters"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// modification has the parameters that ModifyReplicationGroup and ModifyCacheCluster share.
type modification struct {
	nodeType, version, parameters     string
	retention                         *int
	snapshotWindow, maintenanceWindow string
	minorUpgrades                     *bool
	topic, topicStatus                string
	securityGroups                    []string
}

func modifyReplicationGroup(_ context.Context, s *state.State, in *api.ModifyReplicationGroupInput) (*api.ModifyReplicationGroupOutput, error) {
	if err := rejectUnsupported(map[string]bool{"CacheSecurityGroupNames": len(in.CacheSecurityGroupNames) > 0, "IpDiscovery other than ipv4": in.IpDiscovery != "" && in.IpDiscovery != "ipv4"}); err != nil {
		return nil, err
	}
	rest := *in
	plan := planModification(s, true, in.ReplicationGroupId, in.ApplyImmediately, takeGroupChanges(&rest))
	whole := withGroupChanges(rest, plan.changes)
	used := measureUsage(s, true, in.ReplicationGroupId)
	if whole.ClusterMode == records.ModeEnabled {
		if err := onlyFirstDatabase(s, in.ReplicationGroupId); err != nil {
			return nil, err
		}
	}
	var out *api.ReplicationGroup
	err := plan.run(s, func(s *state.State) error { return modifyOwnSettings(s, &whole, used) }, func(s *state.State) error {
		if emptyGroupModification(&rest) {
			return nil
		}
		return modifyOwnSettings(s, &rest, used)
	}, func(s *state.State, c *records.Cache) { out = renderGroup(s, c) })
	return &api.ModifyReplicationGroupOutput{ReplicationGroup: out}, err
}

// modifyGroup applies a request now. s is in a transaction.
func modifyGroup(s *state.State, in *api.ModifyReplicationGroupInput, used map[string]machine.Usage) error {
	r := modification{nodeType: in.CacheNodeType, version: in.EngineVersion, parameters: in.CacheParameterGroupName, retention: in.SnapshotRetentionLimit, snapshotWindow: in.SnapshotWindow,
		maintenanceWindow: in.PreferredMaintenanceWindow, minorUpgrades: in.AutoMinorVersionUpgrade, topic: in.NotificationTopicArn, topicStatus: in.NotificationTopicStatus, securityGroups: in.SecurityGroupIds}
	var before bool
	c, err := changeGroup(s, in.ReplicationGroupId, func(c *records.Cache) error {
		before = c.AutomaticFailover
		return applyGroupModification(s, c, in, &r, used)
	})
	if err != nil {
		return err
	}
	s.FailoverEvent(c, before)
	if c.Enabling && len(c.Shards[0].Nodes) == 2 {
		s.Event(c, "No capacity for a third node: %s will temporarily have no replica while cluster mode is enabled", c.ID)
	}
	return nil
}

func emptyGroupModification(in *api.ModifyReplicationGroupInput) bool {
	return reflect.DeepEqual(*in, api.ModifyReplicationGroupInput{ReplicationGroupId: in.ReplicationGroupId, ApplyImmediately: in.ApplyImmediately})
}

// applyGroupModification applies a ModifyReplicationGroup request to a record.
func applyGroupModification(s *state.State, c *records.Cache, in *api.ModifyReplicationGroupInput, r *modification, used map[string]machine.Usage) error {
	if emptyGroupModification(in) {
		return nothingToModify()
	}
	if c.Status != records.StatusAvailable {
		return busyGroup(c)
	}
	if err := changeEncryption(c, in.TransitEncryptionEnabled, in.TransitEncryptionMode); err != nil {
		return err
	}
	if c.Kind().Slotted && in.NumCacheClusters != nil {
		return api.InvalidParameterCombinationException.New("%s is in cluster mode: use IncreaseReplicaCount, DecreaseReplicaCount or ModifyReplicationGroupShardConfiguration to change its nodes", c.ID)
	}
	if err := changeEngine(c, in.Engine, r); err != nil {
		return err
	}
	if err := applyModification(s, c, r, used); err != nil {
		return err
	}
	if err := changeMode(c, in.ClusterMode); err != nil {
		return err
	}
	if g := s.FindParameters(c.Parameters); in.CacheParameterGroupName != "" && c.Mode() == records.ModeDisabled && g.Values[parameters.ClusterEnabled] == "yes" {
		return api.InvalidParameterCombinationException.New("Parameter group %s is for cluster mode, but %s is not in cluster mode", c.Parameters, c.ID)
	}
	if err := setLogs(s, c, in.LogDeliveryConfigurations); err != nil {
		return err
	}
	c.Description = cmp.Or(in.ReplicationGroupDescription, c.Description)
	if err := setFailover(c, in.AutomaticFailoverEnabled); err != nil {
		return err
	}
	c.MultiAZ = value(in.MultiAZEnabled, c.MultiAZ)
	if err := setSnapshotNode(c, in.SnapshottingClusterId); err != nil {
		return err
	}
	if err := requestPrimary(s, c, strings.ToLower(in.PrimaryClusterId)); err != nil {
		return err
	}
	if err := setToken(c, in.AuthToken, in.AuthTokenUpdateStrategy); err != nil {
		return err
	}
	if err := changeUsers(s, c, in); err != nil {
		return err
	}
	if in.NumCacheClusters != nil {
		if err := resizeShard(s, c, c.Shards[0], *in.NumCacheClusters-1, nil, nil); err != nil {
			return err
		}
	}
	addTemporaryReplica(s, c)
	return consistent(c)
}

// changeEngine switches between Redis and Valkey, to the default version unless one is requested.
func changeEngine(c *records.Cache, engine string, r *modification) error {
	if engine == "" || strings.EqualFold(engine, c.Engine) {
		return nil
	}
	if records.KindOf(strings.ToLower(engine)).Protocol != c.Kind().Protocol {
		return api.InvalidParameterCombinationException.New("Cannot change the engine from %s to %s", c.Engine, engine)
	}
	c.Engine = strings.ToLower(engine)
	v, err := parameters.VersionOf(c.Engine, r.version)
	if err != nil {
		return err
	}
	r.version = cmp.Or(r.version, v.Version)
	return nil
}

// changeUsers detaches and attaches user groups.
func changeUsers(s *state.State, c *records.Cache, in *api.ModifyReplicationGroupInput) error {
	c.Users = slices.DeleteFunc(c.Users, func(id string) bool {
		return value(in.RemoveUserGroups, false) || slices.ContainsFunc(in.UserGroupIdsToRemove, func(gone string) bool { return strings.EqualFold(gone, id) })
	})
	if len(in.UserGroupIdsToAdd) > 0 && !c.TLS {
		return usersNeedTLS()
	}
	if err := addUsers(s, c, in.UserGroupIdsToAdd); err != nil {
		return err
	}
	if len(c.Users) > 0 && in.AuthToken != "" {
		return tokenAndUsers()
	}
	return nil
}

// setSnapshotNode selects the node for daily snapshots.
func setSnapshotNode(c *records.Cache, id string) error {
	if id == "" {
		return nil
	}
	if c.Kind().Slotted {
		return api.InvalidParameterCombinationException.New("SnapshottingClusterId is not supported in cluster mode")
	}
	_, n := c.Find(strings.ToLower(id))
	if n == nil {
		return api.InvalidParameterValueException.New("%s is not a node of %s", id, c.ID)
	}
	c.PreferredSnapshotNode = n.ID
	return nil
}

// requestPrimary requests a switchover to a replica.
func requestPrimary(s *state.State, c *records.Cache, id string) error {
	if id == "" {
		return nil
	}
	sh, n := c.Find(id)
	switch {
	case n == nil:
		return api.InvalidParameterValueException.New("%s is not a node of %s", id, c.ID)
	case id == sh.Primary:
		return nil
	case n.Staleness != "" && s.HostLost(sh.Node(sh.Primary).Host): // the caller accepts the loss of the latest writes
	case s.HostDrained(n.Host):
		return api.InvalidParameterCombinationException.New("The host of %s is drained", id)
	case !n.Synced && !c.Kind().Consensus: // in cluster mode, the nodes decide when to switch
		return api.InvalidParameterCombinationException.New("%s is not in sync yet", id)
	}
	c.Switchover = &records.Switchover{Shard: sh.ID, Node: id}
	return nil
}

// The values of NotificationTopicStatus.
const (
	topicActive   = "active"
	topicInactive = "inactive"
)

// consistent rejects a record that has too few replicas for its failover settings.
func consistent(c *records.Cache) error {
	for _, sh := range c.Shards {
		if stay := len(sh.Staying()); stay > 0 {
			if err := checkReplicas(c, stay-1); err != nil {
				return err
			}
		}
	}
	return nil
}

// applyModification applies r to the record of a cache. used is the memory usage by shard.
func applyModification(s *state.State, c *records.Cache, r *modification, used map[string]machine.Usage) error {
	c.Status = records.StatusModifying // until the nodes have the new settings
	v, err := parameters.VersionOf(c.Engine, cmp.Or(r.version, c.Version))
	if err != nil {
		return err
	}
	if r.version != "" {
		if err := checkUpgrade(c, v); err != nil {
			return err
		}
		c.Version = v.Displayed(r.version)
		if current := s.FindParameters(c.Parameters); r.parameters == "" && (current == nil || current.Family != v.Family) {
			if !strings.HasPrefix(c.Parameters, parameters.DefaultPrefix) {
				return api.InvalidParameterCombinationException.New("Parameter group %s does not match version %s: specify one of family %s", c.Parameters, r.version, v.Family)
			}
			c.Parameters = parameters.DefaultPrefix + v.Family
		}
	}
	if r.parameters != "" {
		if c.Parameters, err = parametersFor(s, r.parameters, v); err != nil {
			return err
		}
	}
	if r.nodeType != "" && r.nodeType != c.NodeType {
		memory, err := memoryOf(s, r.nodeType)
		if err != nil {
			return err
		}
		if err := checkTieringStays(c, r.nodeType); err != nil {
			return err
		}
		was := *c
		c.NodeType, c.Memory = r.nodeType, memory
		if err := checkMemoryInPlaceOf(s, c, c.NodeCount(), &was); err != nil {
			return err
		}
	}
	if err := checkSmallerNodes(s, c, used); err != nil {
		return err
	}
	if err := setWindows(c, r.retention, r.snapshotWindow, r.maintenanceWindow); err != nil {
		return err
	}
	if err := checkTopic(s, r.topic); err != nil {
		return err
	}
	c.MinorUpgrades, c.Topic = value(r.minorUpgrades, c.MinorUpgrades), cmp.Or(r.topic, c.Topic)
	switch strings.ToLower(r.topicStatus) {
	case "":
	case topicActive, topicInactive:
		c.TopicInactive = strings.EqualFold(r.topicStatus, topicInactive)
	default:
		return api.InvalidParameterValueException.New("NotificationTopicStatus must be %s or %s, not %q", topicActive, topicInactive, r.topicStatus)
	}
	if r.securityGroups != nil {
		if err := checkAccess(s, r.securityGroups, ""); err != nil {
			return err
		}
		c.SecurityGroups = r.securityGroups
	}
	return nil
}

// setWindows sets the snapshot retention and the snapshot and maintenance windows. Omitted values stay unchanged; a new
// cache gets defaults that do not overlap.
func setWindows(c *records.Cache, retention *int, snapshots, maintenance string) error {
	if days := value(retention, 0); days < 0 || days > records.MaxRetention {
		return api.InvalidParameterValueException.New("SnapshotRetentionLimit must be from 0 to %d days, not %d.", records.MaxRetention, days)
	} else if days > 0 && !c.Kind().Persistent {
		return api.InvalidParameterCombinationException.New("SnapshotRetentionLimit is not available for the engine memcached.")
	}
	c.SnapshotRetention = value(retention, c.SnapshotRetention)
	c.MaintenanceWindow = strings.ToLower(cmp.Or(maintenance, c.MaintenanceWindow, "sun:05:00-sun:06:00"))
	week, err := records.ParseWeekly(c.MaintenanceWindow)
	if err != nil {
		return err
	}
	chosen := snapshots == "" && (c.SnapshotWindow == "" || c.SnapshotRetention == 0)
	c.SnapshotWindow = cmp.Or(snapshots, c.SnapshotWindow, "03:00-04:00")
	each, err := records.ParseDaily(c.SnapshotWindow)
	if err != nil || !each.Overlaps(week) || maintenance == "" && snapshots == "" {
		return err
	}
	if !chosen {
		return api.InvalidParameterValueException.New("The snapshot window and maintenance window must not overlap.")
	}
	for hour := range 24 {
		if w := (records.Window{From: hour * 60, Length: records.ShortestWindow}); !w.Overlaps(week) {
			c.SnapshotWindow = fmt.Sprintf("%02d:00-%02d:00", hour, (hour+1)%24)
			break
		}
	}
	return nil
}

// checkUpgrade rejects a downgrade. c.Engine is already the new engine. Valkey can return only to the latest Redis
// version.
func checkUpgrade(c *records.Cache, to *parameters.Version) error {
	from, err := parameters.VersionOf(c.Engine, c.Version)
	if err != nil && c.Engine == records.EngineRedis {
		from = parameters.Newest(records.EngineRedis, "")
	}
	if from != nil && slices.Index(parameters.Versions, *to) < slices.Index(parameters.Versions, *from) {
		return api.InvalidParameterCombinationException.New("Cannot modify %s from version %s to %s %s: a downgrade needs a new cache, restored from a snapshot", c.ID, c.Version, to.Engine, to.Version)
	}
	return nil
}

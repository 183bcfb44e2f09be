//go:build linux

// Creating and deleting replication groups, and testing their failover.

package actions

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/backups"
	"github.com/cachesrv/cachesrv/service/internal/parameters"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

const (
	MaxReplicas  = 5
	describeWait = 5 * time.Second // for an operation in progress: `aws … wait` polls only every 15 s
)

func createReplicationGroup(ctx context.Context, s *state.State, in *api.CreateReplicationGroupInput) (*api.CreateReplicationGroupOutput, error) {
	if in.GlobalReplicationGroupId != "" {
		return createSecondary(ctx, s, in)
	}
	return newGroup(s, in, nil)
}

// newGroup creates a group. If from is not nil, the strings of that cache are copied into it.
func newGroup(s *state.State, in *api.CreateReplicationGroupInput, from *records.CopySource) (_ *api.CreateReplicationGroupOutput, err error) {
	c, l, err := groupFromRequest(s, in)
	if err != nil {
		return nil, err
	}
	c.FromCache = from
	if in.PrimaryClusterId != "" {
		return convertToGroup(s, in, c, l)
	}
	if err := setSecurity(c, in); err != nil {
		return nil, err
	}
	if err := setFailover(c, in.AutomaticFailoverEnabled); err != nil {
		return nil, err
	}
	if err := checkReplicas(c, l.fewest()); err != nil {
		return nil, err
	}
	s = s.Begin()
	defer s.End(&err)
	if s.Groups().Rows[c.ID] != nil {
		return nil, groupExists(c.ID)
	}
	if err := completeGroup(s, c, in, l); err != nil {
		return nil, err
	}
	if err := s.CreateCache(c); err != nil {
		return nil, err
	}
	return &api.CreateReplicationGroupOutput{ReplicationGroup: renderGroup(s, c)}, nil
}

// groupFromRequest returns the part of a new group's record that follows from the request alone.
func groupFromRequest(s *state.State, in *api.CreateReplicationGroupInput) (*records.Cache, *layout, error) {
	id, err := nameOf("ReplicationGroupId", in.ReplicationGroupId, 40)
	if err != nil {
		return nil, nil, err
	}
	engine := cmp.Or(strings.ToLower(in.Engine), snapshotEngine(s, in.SnapshotName), serverlessSnapshotEngine(s, in.ServerlessCacheSnapshotName), records.EngineRedis)
	if engine == records.EngineMemcached {
		return nil, nil, api.InvalidParameterCombinationException.New("Replication is not available for the engine memcached: create a cache cluster")
	}
	l, err := layoutOf(in, inheritLayout(s, in))
	if err != nil {
		return nil, nil, err
	}
	if err := rejectUnsupported(map[string]bool{
		"CacheSecurityGroupNames":     len(in.CacheSecurityGroupNames) > 0,
		"NetworkType other than ipv4": in.NetworkType != "" && in.NetworkType != "ipv4",
		"IpDiscovery other than ipv4": in.IpDiscovery != "" && in.IpDiscovery != "ipv4",
		"Outposts": slices.ContainsFunc(in.NodeGroupConfiguration, func(g api.NodeGroupConfiguration) bool {
			return g.PrimaryOutpostArn != "" || len(g.ReplicaOutpostArns) > 0
		}),
	}); err != nil {
		return nil, nil, err
	}
	if err := l.nameShards(in); err != nil {
		return nil, nil, err
	}
	c := &records.Cache{ID: id, Group: true, CacheSpec: records.CacheSpec{Description: in.ReplicationGroupDescription, Engine: engine, Port: value(in.Port, 6379), Cluster: l.cluster, Compatible: !l.cluster && in.ClusterMode == records.ModeCompatible, AutomaticFailover: value(in.AutomaticFailoverEnabled, false), MultiAZ: value(in.MultiAZEnabled, false), TLS: value(in.TransitEncryptionEnabled, false), AtRest: value(in.AtRestEncryptionEnabled, false), Key: in.KmsKeyId}}
	if err := setLogs(s, c, in.LogDeliveryConfigurations); err != nil {
		return nil, nil, err
	}
	return c, l, backups.SetSourceFiles(s, c, in.SnapshotArns, l.cluster)
}

// setSecurity sets the encryption mode and the AUTH token of a new group.
func setSecurity(c *records.Cache, in *api.CreateReplicationGroupInput) error {
	if in.TransitEncryptionMode != "" {
		if err := setEncryptionMode(c, in.TransitEncryptionMode); err != nil {
			return err
		}
	}
	if !c.TLS && len(in.UserGroupIds) > 0 {
		return usersNeedTLS()
	}
	if in.AuthToken == "" {
		return nil
	}
	if len(in.UserGroupIds) > 0 {
		return tokenAndUsers()
	}
	c.Tokens, c.TokenSet = []string{hash(in.AuthToken)}, time.Now().UTC()
	return checkToken(c, in.AuthToken)
}

// completeGroup resolves the resources that the request names, and adds the group's nodes.
func completeGroup(s *state.State, c *records.Cache, in *api.CreateReplicationGroupInput, l *layout) error {
	d := groupDetails(in)
	d.tiering = value(in.DataTieringEnabled, false)
	if err := setSourceSnapshot(s, c, in.SnapshotName, d); err != nil {
		return err
	}
	if err := setSourceServerlessSnapshot(s, c, in.ServerlessCacheSnapshotName); err != nil {
		return err
	}
	if err := setDetails(s, c, d); err != nil {
		return err
	}
	if err := addUsers(s, c, in.UserGroupIds); err != nil {
		return err
	}
	if err := checkZones(s, slices.Concat(l.zones...)...); err != nil {
		return err
	}
	if err := s.PrepareKey(c); err != nil {
		return err
	}
	return addShards(s, c, l)
}

func groupExists(id string) error {
	return api.ReplicationGroupAlreadyExistsFault.New("Replication group %s already exists.", id)
}

// addShards adds the nodes and endpoints of a new group.
func addShards(s *state.State, c *records.Cache, l *layout) error {
	nodes := l.shards
	for _, count := range l.replicas {
		nodes += count
	}
	if err := checkMemory(s, c, nodes); err != nil {
		return err
	}
	addresses, err := s.AllocateAddresses(nodes+2, c.Port)
	if err != nil {
		return api.InsufficientCacheClusterCapacityFault.New("Cannot allocate addresses for the group: %v", err)
	}
	c.Shards = nil
	for i := range l.shards {
		c.Shards = append(c.Shards, &records.Shard{ID: l.shardID(i)})
	}
	if c.Kind().Slotted {
		c.Configuration = addresses[0]
		for i, sh := range c.Shards {
			sh.Slots = l.slots[i]
		}
	} else {
		c.Shards[0].Endpoint, c.Shards[0].Reader = addresses[0], addresses[1]
	}
	for i, sh := range c.Shards {
		for range l.replicas[i] + 1 {
			addNode(s, c, sh, addresses[len(addresses)-nodes], l.zones[i])
			nodes--
		}
		sh.Primary = sh.Nodes[0].ID
	}
	return nil
}

// addNode adds a node to a shard, in the next of the requested zones or else in the least used one.
func addNode(s *state.State, c *records.Cache, sh *records.Shard, address string, zones []string) {
	number := &c.LastNode
	if c.Kind().Slotted {
		number = &sh.LastNode
	}
	for *number++; ; *number++ {
		if other, _ := clusterNamed(s, c.NodeName(sh, *number)); other == nil { // another cluster may have this name
			break
		}
	}
	n := &records.Node{ID: c.NodeName(sh, *number), Address: address, Created: time.Now().UTC()}
	if at := len(sh.Nodes); at < len(zones) {
		n.Zone = zones[at]
	} else {
		n.Zone = leastUsedZone(s, sh)
	}
	sh.Nodes = append(sh.Nodes, n)
}

// leastUsedZone returns the zone with the fewest nodes of a shard, or "" if placement is to choose the host and its
// zone.
func leastUsedZone(s *state.State, sh *records.Shard) string {
	if s.MultiHost() {
		return ""
	}
	count := map[string]int{}
	for _, n := range sh.Nodes {
		count[n.Zone]++
	}
	return slices.MinFunc(s.Zones(), func(a, b string) int { return count[a] - count[b] })
}

// inheritLayout copies cluster mode and the number of shards from the source snapshot, unless the request specifies a
// layout. It reports whether the parameter group enables cluster mode.
func inheritLayout(s *state.State, in *api.CreateReplicationGroupInput) (cluster bool) {
	s = s.Pin()
	r := s.Snapshots().Rows[strings.ToLower(in.SnapshotName)]
	if r != nil && r.Of.Kind().Slotted && in.NumNodeGroups == nil && len(in.NodeGroupConfiguration) == 0 && in.NumCacheClusters == nil && in.ClusterMode == "" {
		in.NumNodeGroups, in.ClusterMode = new(len(r.Of.Shards)), records.ModeEnabled
	}
	g := s.FindParameters(strings.ToLower(in.CacheParameterGroupName))
	return g != nil && g.Values[parameters.ClusterEnabled] == "yes"
}

// addUsers attaches user groups to a cache.
func addUsers(s *state.State, c *records.Cache, groups []string) error {
	for _, id := range groups {
		id = strings.ToLower(id)
		if s.UserGroups().Rows[id] == nil {
			return userGroupNotFound(id)
		}
		if !slices.Contains(c.Users, id) {
			c.Users = append(c.Users, id)
		}
	}
	if len(c.Users) > 1 {
		return api.InvalidParameterCombinationException.New("A replication group can have at most one user group")
	}
	return checkIAMUsers(s, c)
}

func deleteReplicationGroup(_ context.Context, s *state.State, in *api.DeleteReplicationGroupInput) (_ *api.DeleteReplicationGroupOutput, err error) {
	s = s.Begin()
	defer s.End(&err)
	c, err := changeGroup(s, in.ReplicationGroupId, func(c *records.Cache) error {
		if c.Status == records.StatusDeleting {
			return api.InvalidReplicationGroupStateFault.New("Replication group %s has status deleting which is not valid for deletion.", c.ID)
		}
		if err := checkIndependent(s, c, "disassociate it or delete the datastore first"); err != nil {
			return err
		}
		if !value(in.RetainPrimaryCluster, false) {
			return markDeleting(s, c, in.FinalSnapshotIdentifier)
		}
		if c.Status != records.StatusAvailable { // pending changes to the primary would be lost
			return busyGroup(c)
		}
		if err := markDeleting(s, c, in.FinalSnapshotIdentifier); err != nil {
			return err
		}
		return retainPrimary(s, c)
	})
	if err != nil {
		return nil, err
	}
	return &api.DeleteReplicationGroupOutput{ReplicationGroup: renderGroup(s, c)}, nil
}

// markDeleting requests the deletion of a cache, after a final snapshot if last is not empty.
func markDeleting(s *state.State, c *records.Cache, last string) error {
	if to := copyTarget(s, c); to != nil {
		return api.InvalidReplicationGroupStateFault.New("%s is still being copied to %s.", c.ID, to.ID)
	}
	if last != "" {
		name, err := nameOf("FinalSnapshotIdentifier", last, 255)
		if err != nil {
			return err
		}
		r := &records.Snapshot{Name: name, Source: records.SourceManual, Final: true, Of: c}
		if err := checkNewSnapshot(s, r); err != nil {
			return err
		}
		if c.Status != records.StatusAvailable {
			return api.InvalidReplicationGroupStateFault.New("%s must be available for a final snapshot, but is %s.", c.ID, c.Status)
		}
		if err := backups.RecordSnapshot(s, r); err != nil {
			return err
		}
		c.FinalSnapshot = name
	}
	c.Status = records.StatusDeleting
	return nil
}

// changeGroup is ChangeCache with the API's error for a missing group.
func changeGroup(s *state.State, id string, f func(c *records.Cache) error) (*records.Cache, error) {
	c, err := s.ChangeCache(true, strings.ToLower(id), f)
	if err == nil && c == nil {
		err = state.GroupNotFound(id)
	}
	return c, err
}

// setFailover switches automatic failover on or off. A group in cluster mode always has it.
func setFailover(c *records.Cache, requested *bool) error {
	if c.Kind().Consensus && !value(requested, true) {
		return api.InvalidParameterCombinationException.New("Redis with cluster mode enabled cannot have auto failover turned off.")
	}
	c.AutomaticFailover = value(requested, c.HasAutomaticFailover())
	return nil
}

// checkReplicas rejects automatic failover and Multi-AZ without a replica. Cluster mode allows shards without replicas.
func checkReplicas(c *records.Cache, replicas int) error {
	switch {
	case replicas == 0 && c.NeedsReplica():
		return api.InvalidParameterCombinationException.New("When using automatic failover, there must be at least 2 cache clusters in the replication group.")
	case replicas == 0 && c.MultiAZ:
		return api.InvalidParameterCombinationException.New("When using Multi-AZ, there must be at least 1 replica in each node group.")
	case c.MultiAZ && !c.AutomaticFailover:
		return api.InvalidParameterCombinationException.New("Must enable automatic failover to enable Multi-AZ.")
	}
	return nil
}

func testFailover(_ context.Context, s *state.State, in *api.TestFailoverInput) (_ *api.TestFailoverOutput, err error) {
	s = s.Begin()
	defer s.End(&err)
	c, err := changeGroup(s, in.ReplicationGroupId, func(c *records.Cache) error {
		sh := c.Shard(in.NodeGroupId)
		switch {
		case sh == nil:
			return api.NodeGroupNotFoundFault.New("Node group %s not found in replication group %s.", in.NodeGroupId, c.ID)
		case c.Status != records.StatusAvailable:
			return busyGroup(c)
		case !c.AutomaticFailover:
			return api.InvalidParameterCombinationException.New("Automatic failover is not enabled for replication group %s.", c.ID)
		}
		if len(sh.Nodes) < 2 {
			return api.InvalidParameterCombinationException.New("Node group %s has no replica.", sh.ID)
		}
		c.FailoverTest, c.Status = sh.Primary, records.StatusModifying
		return nil
	})
	if err != nil {
		return nil, err
	}
	s.Event(c, "Test Failover API called for node group %s", in.NodeGroupId)
	return &api.TestFailoverOutput{ReplicationGroup: renderGroup(s, c)}, nil
}

func busyGroup(c *records.Cache) error {
	return api.InvalidReplicationGroupStateFault.New("Replication group %s must be available, but is %s.", c.ID, c.Status)
}

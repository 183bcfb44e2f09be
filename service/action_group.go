//go:build linux

// Replication groups: create, delete, describe.

package service

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
)

const (
	mostReplicas = 5
	describeWait = 5 * time.Second // for a cache that is being made: `aws … wait` looks every 15 s only
)

func (s *Service) createReplicationGroup(_ context.Context, in *api.CreateReplicationGroupInput) (*api.CreateReplicationGroupOutput, error) {
	return s.newGroup(in, nil)
}

// newGroup makes a group, which begins with the strings of another cache if from is not nil.
func (s *Service) newGroup(in *api.CreateReplicationGroupInput, from *origin) (*api.CreateReplicationGroupOutput, error) {
	c, l, err := s.groupAsked(in)
	if err != nil {
		return nil, err
	}
	c.Strings = from
	if in.PrimaryClusterId != "" {
		return s.groupAround(in, c, l)
	}
	if err := c.protect(in); err != nil {
		return nil, err
	}
	if err := c.failOver(in.AutomaticFailoverEnabled); err != nil {
		return nil, err
	}
	if err := c.survives(l.fewest()); err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.groups.rows[c.ID] != nil {
		return nil, groupExists(c.ID)
	}
	if err := s.completeGroup(c, in, l); err != nil {
		return nil, err
	}
	if err := s.create(c); err != nil {
		return nil, err
	}
	return &api.CreateReplicationGroupOutput{ReplicationGroup: s.groupOf(c)}, nil
}

// groupAsked begins the record of a new group, with what the request says by itself.
func (s *Service) groupAsked(in *api.CreateReplicationGroupInput) (*cache, *layout, error) {
	id, err := nameOf("ReplicationGroupId", in.ReplicationGroupId, 40)
	if err != nil {
		return nil, nil, err
	}
	engine := cmp.Or(strings.ToLower(in.Engine), s.engineIn(in.SnapshotName), engineRedis)
	if engine == engineMemcached {
		return nil, nil, api.InvalidParameterCombinationException.New("Replication is not available for the engine memcached: create a cache cluster")
	}
	l, err := layoutOf(in, s.shapeAs(in))
	if err != nil {
		return nil, nil, err
	}
	if err := missing(map[string]bool{
		"GlobalReplicationGroupId":    in.GlobalReplicationGroupId != "",
		"ServerlessCacheSnapshotName": in.ServerlessCacheSnapshotName != "",
		"DataTieringEnabled":          value(in.DataTieringEnabled, false),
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
	c := &cache{ID: id, Group: true, Description: in.ReplicationGroupDescription, Engine: engine, Port: value(in.Port, 6379), Cluster: l.cluster, Compatible: !l.cluster && in.ClusterMode == modeCompatible,
		AutomaticFailover: value(in.AutomaticFailoverEnabled, false), MultiAZ: value(in.MultiAZEnabled, false), TLS: value(in.TransitEncryptionEnabled, false),
		AtRest: value(in.AtRestEncryptionEnabled, false), Key: in.KmsKeyId}
	if err := s.setLogs(c, in.LogDeliveryConfigurations); err != nil {
		return nil, nil, err
	}
	return c, l, s.begins(c, in.SnapshotArns, l.cluster)
}

// protect says how clients of a new group are encrypted, and by which password they come in.
func (c *cache) protect(in *api.CreateReplicationGroupInput) error {
	if in.TransitEncryptionMode != "" {
		if err := c.chooseMode(in.TransitEncryptionMode); err != nil {
			return err
		}
	}
	if !c.TLS && len(in.UserGroupIds) > 0 {
		return usersInClear()
	}
	if in.AuthToken == "" {
		return nil
	}
	if len(in.UserGroupIds) > 0 {
		return tokenAndUsers()
	}
	c.Tokens, c.TokenSet = []string{hash(in.AuthToken)}, time.Now().UTC()
	return c.checkToken(in.AuthToken)
}

// completeGroup looks up what the request names, and gives the group its nodes. s.mu is held.
func (s *Service) completeGroup(c *cache, in *api.CreateReplicationGroupInput, l *layout) error {
	d := groupDetails(in)
	if err := s.from(c, in.SnapshotName, d); err != nil {
		return err
	}
	if err := s.setDetails(c, d); err != nil {
		return err
	}
	if err := s.addUsers(c, in.UserGroupIds); err != nil {
		return err
	}
	if err := s.checkZones(slices.Concat(l.zones...)...); err != nil {
		return err
	}
	if err := s.prepareKey(c); err != nil {
		return err
	}
	return s.addShards(c, l)
}

func groupExists(id string) error {
	return api.ReplicationGroupAlreadyExistsFault.New("Replication group %s already exists.", id)
}

// addShards gives a group its nodes and their endpoints. s.mu is held.
func (s *Service) addShards(c *cache, l *layout) error {
	nodes := l.shards
	for _, count := range l.replicas {
		nodes += count
	}
	if err := s.room(c.Memory * int64(nodes)); err != nil {
		return err
	}
	addresses, err := s.take(nodes+2, c.Port)
	if err != nil {
		return api.InsufficientCacheClusterCapacityFault.New("Cannot allocate addresses for the group: %v", err)
	}
	c.Shards = nil
	for i := range l.shards {
		c.Shards = append(c.Shards, &shard{ID: l.shardID(i)})
	}
	if c.Cluster {
		c.Configuration = addresses[0]
	} else {
		c.Shards[0].Endpoint, c.Shards[0].Reader = addresses[0], addresses[1]
	}
	for i, sh := range c.Shards {
		if c.Cluster {
			sh.Slots = l.slots[i]
		}
		for range l.replicas[i] + 1 {
			s.addNode(c, sh, addresses[len(addresses)-nodes], l.zones[i])
			nodes--
		}
		sh.Primary = sh.Nodes[0].ID
	}
	return nil
}

// addNode gives a shard one more node, in the first of the zones that are left, or in the one with the fewest. s.mu is held.
func (s *Service) addNode(c *cache, sh *shard, address string, zones []string) {
	number := &c.LastNode
	if c.Cluster {
		number = &sh.LastNode
	}
	for *number++; ; *number++ {
		if other, _ := s.clusterNamed(c.nodeName(sh, *number)); other == nil { // a caller may have given the name to another cluster
			break
		}
	}
	n := &node{ID: c.nodeName(sh, *number), Address: address, Created: time.Now().UTC()}
	if at := len(sh.Nodes); at < len(zones) {
		n.Zone = zones[at]
	} else {
		n.Zone = s.emptiest(sh)
	}
	sh.Nodes = append(sh.Nodes, n)
}

// emptiest is the zone with the fewest nodes of a shard; "": that of the host that suits best.
func (s *Service) emptiest(sh *shard) string {
	if s.several() {
		return ""
	}
	count := map[string]int{}
	for _, n := range sh.Nodes {
		count[n.Zone]++
	}
	return slices.MinFunc(s.zones(), func(a, b string) int { return count[a] - count[b] })
}

// shapeAs has a new group be in cluster mode, with as many shards, if the snapshot that it begins with is and nothing else is asked for. It tells whether the parameter group is for cluster mode.
func (s *Service) shapeAs(in *api.CreateReplicationGroupInput) (cluster bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.snapshots.rows[strings.ToLower(in.SnapshotName)]
	if r != nil && r.Of.Cluster && in.NumNodeGroups == nil && len(in.NodeGroupConfiguration) == 0 && in.NumCacheClusters == nil && in.ClusterMode == "" {
		in.NumNodeGroups, in.ClusterMode = new(len(r.Of.Shards)), modeEnabled
	}
	g := s.findParameters(strings.ToLower(in.CacheParameterGroupName))
	return g != nil && g.Values[clusterEnabled] == "yes"
}

// addUsers gives a cache user groups. s.mu is held.
func (s *Service) addUsers(c *cache, groups []string) error {
	for _, id := range groups {
		id = strings.ToLower(id)
		if s.userGroups.rows[id] == nil {
			return userGroupNotFound(id)
		}
		if !slices.Contains(c.Users, id) {
			c.Users = append(c.Users, id)
		}
	}
	if len(c.Users) > 1 {
		return api.InvalidParameterCombinationException.New("A replication group can have at most one user group")
	}
	return nil
}

func (s *Service) deleteReplicationGroup(_ context.Context, in *api.DeleteReplicationGroupInput) (*api.DeleteReplicationGroupOutput, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	c, err := s.changeGroup(in.ReplicationGroupId, func(c *cache) error {
		if c.Status == statusDeleting {
			return api.InvalidReplicationGroupStateFault.New("Replication group %s has status deleting which is not valid for deletion.", c.ID)
		}
		if !value(in.RetainPrimaryCluster, false) {
			return s.end(c, in.FinalSnapshotIdentifier)
		}
		if c.Status != statusAvailable { // what its primary is still to get would be lost
			return busyGroup(c)
		}
		if err := s.end(c, in.FinalSnapshotIdentifier); err != nil {
			return err
		}
		return s.retain(c)
	})
	if err != nil {
		return nil, errors.Join(err, s.dropFinal())
	}
	return &api.DeleteReplicationGroupOutput{ReplicationGroup: s.groupOf(c)}, nil
}

// end has a cache deleted, after a last snapshot if one is named. s.mu is held.
func (s *Service) end(c *cache, last string) error {
	if to := s.filledFrom(c); to != nil {
		return api.InvalidReplicationGroupStateFault.New("%s is still being copied to %s.", c.ID, to.ID)
	}
	if last != "" {
		name, err := nameOf("FinalSnapshotIdentifier", last, 255)
		if err != nil {
			return err
		}
		r := &snapshot{Name: name, Source: manual, Final: true, Of: c}
		if err := s.admit(r); err != nil {
			return err
		}
		if c.Status != statusAvailable {
			return api.InvalidReplicationGroupStateFault.New("%s must be available for a final snapshot, but is %s.", c.ID, c.Status)
		}
		if err := s.begin(r); err != nil {
			return err
		}
		c.FinalSnapshot = name
	}
	c.Status = statusDeleting
	return nil
}

// changeGroup is change with the API's error for a group that is not there. s.mu is held.
func (s *Service) changeGroup(id string, f func(c *cache) error) (*cache, error) {
	c, err := s.change(true, strings.ToLower(id), f)
	if err == nil && c == nil {
		err = groupNotFound(id)
	}
	return c, err
}

func groupNotFound(id string) error {
	return api.ReplicationGroupNotFoundFault.New("ReplicationGroup %s not found.", id)
}

// failOver switches automatic failover on or off. A group in cluster mode always has it.
func (c *cache) failOver(asked *bool) error {
	if c.Cluster && !value(asked, true) {
		return api.InvalidParameterCombinationException.New("Redis with cluster mode enabled cannot have auto failover turned off.")
	}
	c.AutomaticFailover = value(asked, c.AutomaticFailover || c.Cluster)
	return nil
}

// survives refuses a failover without so much as a replica. In cluster mode there may be none, and then none takes over.
func (c *cache) survives(replicas int) error {
	switch {
	case replicas == 0 && c.AutomaticFailover && !c.Cluster:
		return api.InvalidParameterCombinationException.New("When using automatic failover, there must be at least 2 cache clusters in the replication group.")
	case replicas == 0 && c.MultiAZ:
		return api.InvalidParameterCombinationException.New("When using Multi-AZ, there must be at least 1 replica in each node group.")
	case c.MultiAZ && !c.AutomaticFailover:
		return api.InvalidParameterCombinationException.New("Must enable automatic failover to enable Multi-AZ.")
	}
	return nil
}

func (c *cache) title() string {
	if c.Group {
		return fmt.Sprintf("Replication group %s", c.ID)
	}
	return "Cache cluster"
}

func (s *Service) testFailover(_ context.Context, in *api.TestFailoverInput) (*api.TestFailoverOutput, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	c, err := s.changeGroup(in.ReplicationGroupId, func(c *cache) error {
		sh := c.shard(in.NodeGroupId)
		switch {
		case sh == nil:
			return api.NodeGroupNotFoundFault.New("Node group %s not found in replication group %s.", in.NodeGroupId, c.ID)
		case c.Status != statusAvailable:
			return busyGroup(c)
		case !c.AutomaticFailover:
			return api.InvalidParameterCombinationException.New("Automatic failover is not enabled for replication group %s.", c.ID)
		}
		if len(sh.Nodes) < 2 {
			return api.InvalidParameterCombinationException.New("Node group %s has no replica.", sh.ID)
		}
		c.Tested, c.Status = sh.Primary, statusModifying
		return nil
	})
	if err != nil {
		return nil, err
	}
	s.tell(c, "Test Failover API called for node group %s", in.NodeGroupId)
	return &api.TestFailoverOutput{ReplicationGroup: s.groupOf(c)}, nil
}

func busyGroup(c *cache) error {
	return api.InvalidReplicationGroupStateFault.New("Replication group %s must be available, but is %s.", c.ID, c.Status)
}

//go:build linux

// SwitchEngine: a new cache with the strings of one that has the other engine. ElastiCache has no such action.

package service

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/transfer"
)

// origin is the cache that a new one has its strings from.
type origin struct {
	Group  bool
	ID     string
	Copied bool `json:",omitempty"`
}

func (s *Service) switchEngine(ctx context.Context, in *api.SwitchEngineInput) (*api.SwitchEngineOutput, error) {
	s.mu.Lock()
	from, err := s.switched(in)
	s.mu.Unlock()
	if err != nil {
		return nil, err
	}
	to, id := strings.ToLower(in.Engine), cmp.Or(in.TargetId, from.ID)
	if value(in.DryRun, false) {
		return s.surveyed(ctx, from, &cache{Engine: to, Parameters: defaultPrefix + newest(to, "").family, Memory: from.Memory})
	}
	nodeType, copies, where := cmp.Or(in.CacheNodeType, from.NodeType), len(from.Shards[0].Nodes) > 1, &origin{Group: from.Group, ID: from.ID}
	if to == engineMemcached {
		out, err := s.newCluster(&api.CreateCacheClusterInput{CacheClusterId: id, Engine: to, CacheNodeType: nodeType, WarmStandbyEnabled: &copies, CacheSubnetGroupName: from.SubnetGroup,
			SecurityGroupIds: from.SecurityGroups, PreferredMaintenanceWindow: from.MaintenanceWindow, AutoMinorVersionUpgrade: &from.MinorUpgrades, NotificationTopicArn: from.Topic, Tags: tagsAs(from.Tags)}, where)
		if err != nil {
			return nil, err
		}
		return &api.SwitchEngineOutput{CacheCluster: out.CacheCluster}, nil
	}
	nodes := 1
	if copies {
		nodes = 2
	}
	out, err := s.newGroup(&api.CreateReplicationGroupInput{ReplicationGroupId: id, ReplicationGroupDescription: cmp.Or(from.Description, from.ID), Engine: to, CacheNodeType: nodeType, NumCacheClusters: &nodes,
		AutomaticFailoverEnabled: &copies, CacheSubnetGroupName: from.SubnetGroup, SecurityGroupIds: from.SecurityGroups, PreferredMaintenanceWindow: from.MaintenanceWindow,
		AutoMinorVersionUpgrade: &from.MinorUpgrades, NotificationTopicArn: from.Topic, Tags: tagsAs(from.Tags)}, where)
	if err != nil {
		return nil, err
	}
	return &api.SwitchEngineOutput{ReplicationGroup: out.ReplicationGroup}, nil
}

// switched gives the cache that is meant, if it can be copied to that engine. s.mu is held.
func (s *Service) switched(in *api.SwitchEngineInput) (*cache, error) {
	if (in.CacheClusterId == "") == (in.ReplicationGroupId == "") {
		return nil, api.InvalidParameterCombinationException.New("Specify a cache cluster or a replication group")
	}
	c := s.groups.rows[strings.ToLower(in.ReplicationGroupId)]
	if in.ReplicationGroupId != "" && c == nil {
		return nil, groupNotFound(in.ReplicationGroupId)
	}
	if c == nil {
		var n *node
		if c, n = s.clusterNamed(in.CacheClusterId); c == nil {
			return nil, clusterNotFound(in.CacheClusterId)
		} else if n != nil {
			return nil, api.InvalidParameterCombinationException.New("%s is a node of replication group %s: specify the replication group", in.CacheClusterId, c.ID)
		}
	}
	to := strings.ToLower(in.Engine)
	switch {
	case !slices.Contains([]string{engineRedis, engineValkey, engineMemcached}, to):
		return nil, api.InvalidParameterValueException.New("%q is not a valid engine: expected redis, valkey or memcached", in.Engine)
	case c.memcached() == (to == engineMemcached):
		return nil, api.InvalidParameterCombinationException.New("%s has the engine %s. Use ModifyReplicationGroup or ModifyCacheCluster to switch between redis and valkey", c.ID, c.Engine)
	case c.Status != statusAvailable && c.Group:
		return nil, busyGroup(c)
	case c.Status != statusAvailable:
		return nil, busyCluster(c)
	case c.TLS || c.AtRest || len(c.Tokens) > 0 || len(c.Users) > 0:
		return nil, api.InvalidParameterCombinationException.New("%s is protected by encryption or a password, which the new cache would not have", c.ID)
	case !c.memcached() && s.parameterOf(c, parameterNamed(c.Engine, renameCommands)) != "":
		return nil, api.InvalidParameterCombinationException.New("%s has renamed commands, which the copy may need: reset %s and reboot it first", c.ID, renameCommands)
	}
	return c, nil
}

// surveyed answers who only wants to know what would stay behind.
func (s *Service) surveyed(ctx context.Context, from, to *cache) (*api.SwitchEngineOutput, error) {
	found, err := s.stringsOf(from, to).Survey(ctx)
	if err != nil {
		return nil, api.InvalidParameterValueException.New("The keys of %s cannot be read: %v", from.ID, err)
	}
	out := &api.SwitchEngineOutput{KeysThatMove: new(int(found.Keys)), KeysLeftBehind: []api.KeysLeftBehind{}}
	for _, l := range found.Left {
		out.KeysLeftBehind = append(out.KeysLeftBehind, api.KeysLeftBehind{Reason: l.Reason, Keys: new(int(l.Keys)), Example: l.Example})
	}
	return out, nil
}

var errGone = errors.New("the cache no longer exists")

// stringsOf is the data of one cache for another one.
func (s *Service) stringsOf(from, to *cache) transfer.Source {
	var shards []transfer.Dial
	for _, sh := range from.Shards {
		shards = append(shards, s.dialer(from, sh))
	}
	if from.memcached() {
		return &transfer.FromMemcached{Nodes: shards}
	}
	settings := map[string]string{}
	s.mu.Lock()
	s.applyParameters(to, settings)
	s.mu.Unlock()
	most, _ := config.ParseMemory(cmp.Or(settings["item-size-max"], config.Find("item-size-max").DefaultFor(config.Memcached)))
	return &transfer.FromRedis{Shards: shards, ItemMax: int(most)}
}

// dialer reaches whoever is the primary of a shard at that moment.
func (s *Service) dialer(c *cache, sh *shard) transfer.Dial {
	return func() (net.Conn, error) {
		s.mu.Lock()
		now := s.tableOf(c.Group).rows[c.ID]
		s.mu.Unlock()
		if now == nil || now.shard(sh.ID) == nil || now.Status == statusDeleting {
			return nil, errGone
		}
		first := now.shard(sh.ID)
		var l *link
		var err error
		if c.memcached() {
			l, err = dialServer(s.machineOf(first.node(first.Primary).Host), first.Primary)
		} else {
			l, err = s.dialNode(now, first.Primary, lookPatience)
		}
		if err != nil {
			return nil, err
		}
		return l.conn, nil
	}
}

// filledFrom is the cache that is still getting the strings of c, nil if none is. s.mu is held.
func (s *Service) filledFrom(c *cache) *cache {
	for _, to := range s.caches() {
		if to.Strings != nil && to.Strings.Group == c.Group && to.Strings.ID == c.ID && to.Status == statusCreating {
			return to
		}
	}
	return nil
}

// fill has a new cache get its strings. calm: nothing is to be done about it any more.
func (k *keeper) fill(c *cache) (calm bool) {
	first := c.Shards[0].Primary
	return k.prepare(c, "the keys of "+c.Strings.ID, func(ctx context.Context) error { return k.s.copyStrings(ctx, c) }, func(c *cache) { c.Strings.Copied = c.Shards[0].Primary == first })
}

// takeOverAttempts, a second apart, are enough for a host to be missed, and for others to take over its primaries.
const takeOverAttempts = 30

// copyStrings says what cannot move, then copies the rest. A server may end meanwhile: then it begins anew.
func (s *Service) copyStrings(ctx context.Context, to *cache) error {
	s.mu.Lock()
	from := s.tableOf(to.Strings.Group).rows[to.Strings.ID]
	room, _ := strconv.ParseInt(s.settingsOf(to, to.Shards[0].Nodes[0])["maxmemory"], 10, 64)
	s.mu.Unlock()
	if from == nil {
		return errGone
	}
	source, told := s.stringsOf(from, to), false
	copyAll := func() error {
		if !told {
			found, err := source.Survey(ctx)
			if err != nil {
				return err
			}
			s.tell(to, "Copying from %s to %s: %s", from.Engine, to.Engine, found)
			if told = true; found.Bytes > room {
				return transfer.ErrFull
			}
		}
		return source.Copy(ctx, s.dialer(to, to.Shards[0]))
	}
	var err error
	for range takeOverAttempts {
		if err = copyAll(); err == nil || errors.Is(err, transfer.ErrFull) || errors.Is(err, errGone) {
			return err
		}
		s.log.Warn("restarting the copy of the strings", "from", from.ID, "to", to.ID, "error", err)
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return err
}

//go:build linux

// Creating, modifying, deleting and describing serverless caches.

package actions

import (
	"cmp"
	"context"
	"crypto/rand"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/parameters"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// serverlessKind is the resource type in ARNs.
const serverlessKind = "serverlesscache"

func serverlessNotFound(name string) error {
	return api.ServerlessCacheNotFoundFault.New("Serverless cache %s not found.", name)
}

// findServerless returns a serverless cache, or the API's error.
func findServerless(s *state.State, name string) (*records.Cache, error) {
	if c := s.ServerlessCaches().Rows[strings.ToLower(name)]; c != nil {
		return c, nil
	}
	return nil, serverlessNotFound(name)
}

// changeServerless is ChangeCacheAt with the API's error for a missing cache.
func changeServerless(s *state.State, name string, f func(c *records.Cache) error) (*records.Cache, error) {
	c, err := s.ChangeCacheAt(records.ServerlessKey(strings.ToLower(name)), f)
	if err == nil && c == nil {
		err = serverlessNotFound(name)
	}
	return c, err
}

func busyServerless(c *records.Cache) error {
	return api.InvalidServerlessCacheStateFault.New("Serverless cache %s must be available, but is %s.", c.ID, c.APIStatus())
}

func createServerlessCache(_ context.Context, s *state.State, in *api.CreateServerlessCacheInput) (_ *api.CreateServerlessCacheOutput, err error) {
	c, err := serverlessFromRequest(in)
	if err != nil {
		return nil, err
	}
	if err := setServerlessFiles(s, c, in.SnapshotArnsToRestore); err != nil {
		return nil, err
	}
	s = s.Begin()
	defer s.End(&err)
	if s.ServerlessCaches().Rows[c.ID] != nil {
		return nil, api.ServerlessCacheAlreadyExistsFault.New("Serverless cache %s already exists.", c.ID)
	}
	for _, h := range s.Hosts().All() {
		if !h.Serverless { // as the leader it would take the cache's nodes for orphans
			return nil, api.InvalidParameterCombinationException.New("Host %s runs an earlier release, which does not support serverless caches: update it first", h.Address)
		}
	}
	if err := checkAccess(s, c.SecurityGroups, ""); err != nil {
		return nil, err
	}
	if err := setServerlessUsers(s, c, in.UserGroupId); err != nil {
		return nil, err
	}
	if err := setServerlessSource(s, c, in.SnapshotArnsToRestore); err != nil {
		return nil, err
	}
	if err := s.PrepareKey(c); err != nil {
		return nil, err
	}
	if err := addInitialShards(s, c); err != nil {
		return nil, err
	}
	if err := s.CreateCache(c); err != nil {
		return nil, err
	}
	return &api.CreateServerlessCacheOutput{ServerlessCache: renderServerless(s, c)}, nil
}

// serverlessFromRequest returns the part of a new cache's record that follows from the request alone.
func serverlessFromRequest(in *api.CreateServerlessCacheInput) (*records.Cache, error) {
	id, err := nameOf("ServerlessCacheName", in.ServerlessCacheName, 40)
	if err != nil {
		return nil, err
	}
	if in.NetworkType != "" && in.NetworkType != "ipv4" {
		return nil, unsupported("NetworkType other than ipv4")
	}
	if slices.Contains(in.SubnetIds, "") {
		return nil, api.InvalidParameterValueException.New("SubnetIds must not contain an empty ID")
	}
	v, err := serverlessVersion(strings.ToLower(in.Engine), in.MajorEngineVersion)
	if err != nil {
		return nil, err
	}
	c := &records.Cache{ID: id, Group: true, Created: time.Now().UTC(),
		Serverless: &records.Serverless{Memcached: v.Engine == records.EngineMemcached, Subnets: in.SubnetIds},
		CacheSpec: records.CacheSpec{Engine: v.Engine, Version: v.Version, Port: records.KindReplication.DefaultPort, Defaults: parameters.CurrentDefaults,
			AutomaticFailover: true, Secret: rand.Text(), AtRest: true, Key: in.KmsKeyId, SecurityGroups: in.SecurityGroupIds, SnapshotWindow: "03:00-04:00"},
		CacheStatus: records.CacheStatus{Status: records.StatusCreating}}
	if c.Serverless.Memcached {
		c.Engine = records.EngineRedis
	}
	if c.Tags, err = tagsOf(in.Tags); err != nil {
		return nil, err
	}
	return c, cmp.Or(setServerlessDescription(c, in.Description), setUsageLimits(c, in.CacheUsageLimits),
		setDailySnapshots(c, in.SnapshotRetentionLimit, in.DailySnapshotTime))
}

// serverlessVersion returns the newest version of a major one, or the default.
func serverlessVersion(engine, major string) (*parameters.Version, error) {
	if major == "" {
		return parameters.VersionOf(engine, "")
	}
	known := map[string][]string{records.EngineRedis: {"7"}, records.EngineValkey: {"7", "8", "9"}, records.EngineMemcached: {"1.6"}}[engine]
	if known != nil && !slices.Contains(known, major) {
		return nil, api.InvalidParameterValueException.New("%q is not a valid MajorEngineVersion for %s; available versions: %s", major, engine, strings.Join(known, ", "))
	}
	return parameters.VersionOf(engine, major)
}

func setServerlessDescription(c *records.Cache, text string) error {
	const limit = 255
	if len([]rune(text)) > limit {
		return api.InvalidParameterValueException.New("The parameter Description must be no more than %d characters.", limit)
	}
	c.Description = cmp.Or(text, c.Description)
	return nil
}

// setDailySnapshots stores the time of day as the start of a snapshot window.
func setDailySnapshots(c *records.Cache, retention *int, daily string) error {
	if c.SnapshotRetention = value(retention, c.SnapshotRetention); c.SnapshotRetention < 0 || c.SnapshotRetention > records.MaxRetention {
		return api.InvalidParameterValueException.New("SnapshotRetentionLimit must be from 0 to %d days, not %d.", records.MaxRetention, c.SnapshotRetention)
	}
	if daily == "" {
		return nil
	}
	at, err := time.Parse("15:04", daily)
	if err != nil || at.Format("15:04") != daily {
		return api.InvalidParameterValueException.New("%q is not a valid DailySnapshotTime; example: 03:00", daily)
	}
	c.SnapshotWindow = daily + "-" + at.Add(records.ShortestWindow*time.Minute).Format("15:04")
	return nil
}

// setServerlessUsers replaces the user group, unless id is empty.
func setServerlessUsers(s *state.State, c *records.Cache, id string) error {
	if id == "" {
		return nil
	}
	if c.Serverless.Memcached {
		return api.InvalidParameterCombinationException.New("User groups are not available for the engine memcached.")
	}
	if id = strings.ToLower(id); s.UserGroups().Rows[id] == nil {
		return userGroupNotFound(id)
	}
	c.Users = []string{id}
	return nil
}

func modifyServerlessCache(_ context.Context, s *state.State, in *api.ModifyServerlessCacheInput) (_ *api.ModifyServerlessCacheOutput, err error) {
	if err := checkBelowMaximum(s, in); err != nil {
		return nil, err
	}
	s = s.Begin()
	defer s.End(&err)
	c, err := changeServerless(s, in.ServerlessCacheName, func(c *records.Cache) error {
		if c.APIStatus() != records.StatusAvailable {
			return busyServerless(c)
		}
		if value(in.RemoveUserGroup, false) {
			if in.UserGroupId != "" {
				return api.InvalidParameterCombinationException.New("Use UserGroupId or RemoveUserGroup, not both")
			}
			c.Users = nil
		}
		if len(in.SecurityGroupIds) > 0 {
			c.SecurityGroups = in.SecurityGroupIds
		}
		c.Serverless.Modifying = true
		if err := cmp.Or(setServerlessDescription(c, in.Description), setUsageLimits(c, in.CacheUsageLimits),
			setDailySnapshots(c, in.SnapshotRetentionLimit, in.DailySnapshotTime), checkAccess(s, in.SecurityGroupIds, ""),
			setServerlessUsers(s, c, in.UserGroupId), upgradeServerless(c, strings.ToLower(in.Engine), in.MajorEngineVersion)); err != nil {
			return err
		}
		return reserveMinimum(s, c)
	})
	if err != nil {
		return nil, err
	}
	return &api.ModifyServerlessCacheOutput{ServerlessCache: renderServerless(s, c)}, nil
}

// upgradeServerless changes the engine or the version that the cache reports. Its nodes stay as they are.
func upgradeServerless(c *records.Cache, engine, major string) error {
	engine = cmp.Or(engine, c.APIEngine())
	if engine == c.APIEngine() && !differs(major, c.MajorVersion()) {
		return nil
	}
	to, err := serverlessVersion(engine, major)
	if err != nil {
		return err
	}
	if c.Serverless.Memcached || engine == records.EngineMemcached {
		return api.InvalidParameterCombinationException.New("The engine of %s cannot be changed from %s to %s", c.ID, c.APIEngine(), engine)
	}
	c.Engine = engine
	if err := checkUpgrade(c, to); err != nil {
		return err
	}
	c.Version = to.Version
	return nil
}

func deleteServerlessCache(_ context.Context, s *state.State, in *api.DeleteServerlessCacheInput) (_ *api.DeleteServerlessCacheOutput, err error) {
	s = s.Begin()
	defer s.End(&err)
	c, err := changeServerless(s, in.ServerlessCacheName, func(c *records.Cache) error {
		if c.Status == records.StatusDeleting {
			return api.InvalidServerlessCacheStateFault.New("Serverless cache %s is already being deleted.", c.ID)
		}
		if err := checkNoWaitingSnapshot(s, c); err != nil {
			return err
		}
		if in.FinalSnapshotName != "" {
			if err := requestFinalSnapshot(s, c, in.FinalSnapshotName); err != nil {
				return err
			}
		}
		c.Status = records.StatusDeleting
		return nil
	})
	if err != nil {
		return nil, err
	}
	return &api.DeleteServerlessCacheOutput{ServerlessCache: renderServerless(s, c)}, nil
}

func describeServerlessCaches(ctx context.Context, s *state.State, in *api.DescribeServerlessCachesInput) (*api.DescribeServerlessCachesResponse, error) {
	list := s.ServerlessCaches().All()
	if in.ServerlessCacheName != "" {
		s.Await(ctx, describeWait, func() bool {
			c, err := findServerless(s, in.ServerlessCacheName)
			return err != nil || c.APIStatus() == records.StatusAvailable || c.Status == records.StatusFailed
		})
		c, err := findServerless(s, in.ServerlessCacheName)
		if err != nil {
			return nil, err
		}
		list = []*records.Cache{c}
	}
	out := &api.DescribeServerlessCachesResponse{}
	for _, c := range list {
		out.ServerlessCaches = append(out.ServerlessCaches, *renderServerless(s, c))
	}
	return out, nil
}

// renderServerless returns the API representation of a serverless cache.
func renderServerless(s *state.State, c *records.Cache) *api.ServerlessCache {
	daily, _, _ := strings.Cut(c.SnapshotWindow, "-")
	out := &api.ServerlessCache{ServerlessCacheName: c.ID, ARN: s.ARN(serverlessKind, c.ID), CreateTime: c.Created, Status: c.APIStatus(),
		Description: cmp.Or(c.Description, " "), // as in ElastiCache
		Engine:      c.APIEngine(), MajorEngineVersion: c.MajorVersion(), FullEngineVersion: c.Version,
		CacheUsageLimits: renderUsageLimits(c.Serverless.UsageLimits), KmsKeyId: c.Key, UserGroupId: strings.Join(c.Users, ""),
		SecurityGroupIds: c.SecurityGroups, SubnetIds: c.Serverless.Subnets, NetworkType: "ipv4",
		Endpoint: renderEndpoint(c, c.Serverless.Gateway.Address), ReaderEndpoint: renderEndpoint(c, c.ReaderAddress()),
		SnapshotRetentionLimit: new(c.SnapshotRetention), DailySnapshotTime: daily}
	if out.Status == records.StatusAvailable && s.Observed.Impaired(records.KeyOf(c)) { // see statusOf
		out.Status = records.StatusModifying
	}
	return out
}

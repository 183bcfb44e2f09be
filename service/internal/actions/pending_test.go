//go:build linux

// Deferred modifications, in virtual time. It begins on a Saturday at 00:00, and the default window on Sunday at 05:00.

package actions

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

const untilWindow = 29 * time.Hour

// deferring opens a service with --defer-modifications in dir.
func deferring(t *testing.T, dir string, caches ...*records.Cache) *state.State {
	s := statetest.OpenIn(t, dir, nil, caches...)
	s.Options.DeferModifications = true
	s.Start("maintenance", func() { RunMaintenance(s) })
	return s
}

func microGroup() *records.Cache {
	c := statetest.Group(1)
	c.NodeType, c.Memory, c.Version, c.Parameters, c.MaintenanceWindow = "cache.t4g.micro", 1<<29, "6.2.6", "default.redis6.x", "sun:05:00-sun:06:00"
	return c
}

// settle does what a controller does when the nodes match the records.
func settle(t *testing.T, s *state.State) {
	for _, c := range s.Caches() {
		statetest.Must[*records.Cache](t)(s.ChangeCache(c.Group, c.ID, func(c *records.Cache) error {
			c.Status = records.StatusAvailable
			return nil
		}))
	}
}

func modifyShop(t *testing.T, s *state.State, in api.ModifyReplicationGroupInput) *api.ReplicationGroup {
	t.Helper()
	in.ReplicationGroupId = "shop"
	out := statetest.Must[*api.ModifyReplicationGroupOutput](t)(modifyReplicationGroup(t.Context(), s, &in))
	settle(t, s)
	return out.ReplicationGroup
}

func TestModificationWaitsForWindow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		s := deferring(t, dir, microGroup())
		g := modifyShop(t, s, api.ModifyReplicationGroupInput{CacheNodeType: "cache.t4g.small", AutomaticFailoverEnabled: new(true)})
		if g.Status != records.StatusAvailable || g.CacheNodeType != "cache.t4g.micro" || g.AutomaticFailover != "disabled" || g.PendingModifiedValues.AutomaticFailoverStatus != "enabled" {
			t.Errorf("%+v, pending %+v", g, g.PendingModifiedValues)
		}
		if g = modifyShop(t, s, api.ModifyReplicationGroupInput{EngineVersion: "7.1", ReplicationGroupDescription: "now"}); g.Description != "now" {
			t.Errorf("the description is %q", g.Description)
		}
		for _, in := range []api.ModifyReplicationGroupInput{{CacheNodeType: "cache.huge"}, {EngineVersion: "5.0.6"}, {ClusterMode: "enabled"}} {
			in.ReplicationGroupId = "shop"
			if _, err := modifyReplicationGroup(t.Context(), s, &in); err == nil {
				t.Errorf("%+v was accepted", in)
			}
		}
		s.Close()

		s = deferring(t, dir)
		time.Sleep(untilWindow - time.Second)
		c := s.Groups().Rows["shop"]
		if p := renderCluster(s, c, c.Shards[0].Nodes[0]).PendingModifiedValues; c.NodeType != "cache.t4g.micro" || c.Version != "6.2.6" || p.CacheNodeType != "cache.t4g.small" || p.EngineVersion != "7.1" {
			t.Errorf("before the window: %+v, pending %+v", c.CacheSpec, p)
		}
		time.Sleep(2 * time.Second)
		if c = s.Groups().Rows["shop"]; c.NodeType != "cache.t4g.small" || c.Parameters != "default.redis7" || !c.AutomaticFailover || c.Pending != nil || c.Status != records.StatusModifying {
			t.Errorf("in the window: %+v", c)
		}
	})
}

func TestPendingChangesAreCanceledOrAppliedEarly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := deferring(t, t.TempDir(), microGroup())
		modifyShop(t, s, api.ModifyReplicationGroupInput{CacheNodeType: "cache.t4g.small"})
		if modifyShop(t, s, api.ModifyReplicationGroupInput{CacheNodeType: "cache.t4g.micro"}); s.Groups().Rows["shop"].Pending != nil {
			t.Errorf("still pending: %+v", s.Groups().Rows["shop"].Pending)
		}
		modifyShop(t, s, api.ModifyReplicationGroupInput{CacheNodeType: "cache.t4g.small"})
		if g := modifyShop(t, s, api.ModifyReplicationGroupInput{ApplyImmediately: true}); g.CacheNodeType != "cache.t4g.small" || s.Groups().Rows["shop"].Pending != nil {
			t.Errorf("%+v", g)
		}
	})
}

func TestWithoutFlagNothingIsDeferred(t *testing.T) {
	if g := modifyShop(t, statetest.New(t, microGroup()), api.ModifyReplicationGroupInput{CacheNodeType: "cache.t4g.small"}); g.CacheNodeType != "cache.t4g.small" {
		t.Errorf("%+v", g)
	}
}

func TestFailedModificationStaysPending(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := deferring(t, t.TempDir(), microGroup())
		define := func(text string) {
			if err := os.WriteFile(filepath.Join(s.Options.Dir, nodeTypesFile), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		define("cache.own 1gb")
		modifyShop(t, s, api.ModifyReplicationGroupInput{CacheNodeType: "cache.own"})
		define("")
		time.Sleep(untilWindow + 2*time.Hour)
		failures := s.Events.Those(func(e *state.Event) bool { return strings.HasPrefix(e.Text, "Cannot apply the pending") })
		if c := s.Groups().Rows["shop"]; len(failures) != 1 || c.Pending == nil {
			t.Fatalf("events %v, pending %+v", failures, c.Pending)
		}
		define("cache.own 1gb")
		time.Sleep(6 * 24 * time.Hour)
		if c := s.Groups().Rows["shop"]; c.NodeType == "cache.own" {
			t.Error("applied outside the window")
		}
		time.Sleep(24 * time.Hour)
		if c := s.Groups().Rows["shop"]; c.NodeType != "cache.own" {
			t.Errorf("after the next window: %+v", c)
		}
	})
}

func TestMemcachedNodesWaitForWindow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := deferring(t, t.TempDir())
		statetest.Must[*api.CreateCacheClusterOutput](t)(createCacheCluster(t.Context(), s,
			&api.CreateCacheClusterInput{CacheClusterId: "items", Engine: "memcached", CacheNodeType: "cache.t4g.micro", NumCacheNodes: new(3)}))
		settle(t, s)
		out := statetest.Must[*api.ModifyCacheClusterOutput](t)(modifyCacheCluster(t.Context(), s, &api.ModifyCacheClusterInput{CacheClusterId: "items", CacheNodeIdsToRemove: []string{"0002"}}))
		if c := out.CacheCluster; *c.NumCacheNodes != 3 || value(c.PendingModifiedValues.NumCacheNodes, 0) != 2 {
			t.Errorf("%+v, pending %+v", c, c.PendingModifiedValues)
		}
		time.Sleep(untilWindow + time.Second)
		if nodes := strings.Join(s.Clusters().Rows["items"].NodeNames(), " "); nodes != "0001 0003" {
			t.Errorf("the nodes are %s", nodes)
		}
	})
}

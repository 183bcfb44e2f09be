//go:build linux

package actions

import (
	"testing"

	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

// TestRenderCluster: only Memcached clusters report a configuration endpoint. That of a group is reported
// with the group.
func TestRenderCluster(t *testing.T) {
	c := statetest.Sharded(1)
	c.Configuration = "127.10.0.1"
	s := statetest.New(t, c)
	if got := renderCluster(s, c, c.Shards[0].Nodes[0]).ConfigurationEndpoint; got != nil {
		t.Errorf("a node tells of %+v", got)
	}
	failed := &records.Cache{Shards: c.Shards, CacheStatus: records.CacheStatus{Status: records.StatusFailed}}
	// The values that the SDK waiters expect.
	if cluster, group := renderCluster(s, failed, nil).CacheClusterStatus, renderGroup(s, failed).Status; cluster != "restore-failed" || group != "create-failed" {
		t.Errorf("a cluster that has failed is %s, and a group %s", cluster, group)
	}
	if got := renderGroup(s, c).ConfigurationEndpoint; got == nil || got.Address != c.Configuration {
		t.Errorf("the group tells of %+v", got)
	}
}

//go:build linux

package controller

import (
	"slices"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

func TestImpairedCacheIsNotAvailable(t *testing.T) {
	c := statetest.Sharded(1)
	s := statetest.New(t, c)
	ctl := newController(s, c)

	primary, replica := &member{info: machine.Info{Responding: true}}, &member{}
	ctl.members["shop-0001-001"], ctl.members["shop-0001-002"] = primary, replica
	now := time.Now()
	for i, step := range []struct {
		after                time.Duration
		replicaInfo, visible string
	}{
		{0, "group_status:syncing", records.StatusAvailable},
		{time.Hour, "group_status:syncing", records.StatusAvailable},
		{time.Second, "group_status:no-primary", records.StatusAvailable},
		{faultGrace / 2, "group_status:ok", records.StatusAvailable},
		{faultGrace, "group_status:no-quorum", records.StatusAvailable},
		{faultGrace, "group_status:no-quorum\r\ngroup_status_reason:no Raft leader", records.StatusModifying},
		{faultGrace, "group_status:no-quorum", records.StatusModifying},
		{time.Second, "group_status:ok", records.StatusAvailable},
	} {
		now, replica.info = now.Add(step.after), machine.ParseInfo(step.replicaInfo)
		ctl.watchHealth(c, now)
		g := call(t, s, "DescribeReplicationGroups", &api.DescribeReplicationGroupsInput{}).(*api.DescribeReplicationGroupsOutput).ReplicationGroups[0]
		node := call(t, s, "DescribeCacheClusters", &api.DescribeCacheClustersInput{}).(*api.DescribeCacheClustersOutput).CacheClusters[0]
		if g.Status != step.visible || g.NodeGroups[0].Status != step.visible || node.CacheClusterStatus != step.visible {
			t.Errorf("step %d: %s, %s and %s, want %s", i, g.Status, g.NodeGroups[0].Status, node.CacheClusterStatus, step.visible)
		}
	}
	events := events(s)
	slices.Sort(events)
	if want := []string{"Replication group shop is impaired: node shop-0001-002 reports no-quorum: no Raft leader", "Replication group shop is no longer impaired"}; !slices.Equal(events, want) {
		t.Errorf("events: %q", events)
	}
	if primary.info.Loading = true; ctl.fault(c) != "primary node shop-0001-001 is loading its data" {
		t.Errorf("a loading primary: %q", ctl.fault(c))
	}
}

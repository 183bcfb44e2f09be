//go:build linux

package service

import (
	"slices"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
)

func TestImpairedCacheIsNotAvailable(t *testing.T) {
	c := sharded(1)
	s := newPaper(t, c)
	k := s.newKeeper(c)
	s.keepers[place{true, c.ID}] = k
	primary, replica := &member{now: serverInfo{answers: true}}, &member{}
	k.members["shop-0001-001"], k.members["shop-0001-002"] = primary, replica
	now := time.Now()
	for i, step := range []struct {
		after                time.Duration
		replicaInfo, visible string
	}{
		{0, "group_status:syncing", statusAvailable},
		{time.Hour, "group_status:syncing", statusAvailable},
		{time.Second, "group_status:no-primary", statusAvailable},
		{faultGrace / 2, "group_status:ok", statusAvailable},
		{faultGrace, "group_status:no-quorum", statusAvailable},
		{faultGrace, "group_status:no-quorum\r\ngroup_status_reason:no Raft leader", statusModifying},
		{faultGrace, "group_status:no-quorum", statusModifying},
		{time.Second, "group_status:ok", statusAvailable},
	} {
		now, replica.now = now.Add(step.after), readInfo(step.replicaInfo)
		k.watchHealth(c, now)
		g, node := s.groupOf(c), s.clusterOf(c, c.Shards[0].Nodes[0])
		if g.Status != step.visible || g.NodeGroups[0].Status != step.visible || node.CacheClusterStatus != step.visible {
			t.Errorf("step %d: %s, %s and %s, want %s", i, g.Status, g.NodeGroups[0].Status, node.CacheClusterStatus, step.visible)
		}
	}
	var events []string
	for _, e := range must[*api.DescribeEventsOutput](t)(s.describeEvents(t.Context(), &api.DescribeEventsInput{})).Events {
		events = append(events, e.Message)
	}
	slices.Sort(events)
	if want := []string{"Replication group shop is impaired: node shop-0001-002 reports no-quorum: no Raft leader", "Replication group shop is no longer impaired"}; !slices.Equal(events, want) {
		t.Errorf("events: %q", events)
	}
	if primary.now.loading = true; k.fault(c) != "primary node shop-0001-001 is loading its data" {
		t.Errorf("a loading primary: %q", k.fault(c))
	}
}

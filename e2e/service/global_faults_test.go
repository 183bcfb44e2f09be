// Members of a global datastore under crashes, resharding and maintenance.

//go:build campaign

package service

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// repeat calls f until stop is called.
func repeat(t *testing.T, f func()) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	harness.Go(func() {
		defer close(ended)
		for ; ctx.Err() == nil; time.Sleep(2 * time.Millisecond) {
			f()
		}
	})
	stop = sync.OnceFunc(func() { cancel(); <-ended })
	t.Cleanup(stop)
	return stop
}

// A secondary that has been synced again makes its replicas do a full sync too.
func TestGlobalCrashesNeedNoFullSync(t *testing.T) {
	inBothModes(t, func(d *datastore) {
		stop := repeat(d.T, func() {
			p := d.us.Pipeline()
			for i := range 20 {
				p.Incr(context.Background(), fmt.Sprint("counter", i))
			}
			_, _ = p.Exec(context.Background()) // it fails during a failover
		})
		syncs := d.fullSyncs(d.eu)
		for range 2 {
			d.us.failover("shop")
			d.ready(d.us, d.us, d.eu)
			d.check(d.startWriter(fmt.Sprint(time.Now().UnixNano(), ":"), d.us), d.us, d.eu)
		}
		if now := d.fullSyncs(d.eu); now != syncs {
			d.Errorf("%d full syncs in the secondary after crashes in the primary region", now-syncs)
		}
		syncs = d.fullSyncs(d.us)
		d.eu.failover("shop")
		d.ready(d.us, d.us, d.eu)
		stop()
		d.check(d.startWriter("last:", d.us), d.us, d.eu)
		if now := d.fullSyncs(d.us); now != syncs {
			d.Errorf("%d full syncs after a crash in the secondary", now-syncs)
		}
	})
}

func TestGlobalSecondaryMissesNoKeyDuringResharding(t *testing.T) {
	d := newDatastore(t, true)
	reads := 0
	stop := repeat(t, func() {
		i := reads % 100
		got, err := d.eu.Get(context.Background(), fmt.Sprint("key", i)).Result()
		if network := net.Error(nil); errors.As(err, &network) || errors.Is(err, io.EOF) {
			return // its node has been removed
		}
		if got != fmt.Sprint("initial", i) {
			t.Errorf("key%d is %q in the secondary: %v", i, got, err)
		}
		reads++
	})
	for _, step := range [][]string{
		{"IncreaseNodeGroupsInGlobalReplicationGroup", "NodeGroupCount=3"},
		{"DecreaseNodeGroupsInGlobalReplicationGroup", "NodeGroupCount=2", "GlobalNodeGroupsToRemove.GlobalNodeGroupId.1=" + datastoreID + "-0001"},
	} {
		d.us.Must(step[0], append(step[1:], "GlobalReplicationGroupId="+datastoreID, "ApplyImmediately=true")...)
		d.ready(d.us, d.us, d.eu)
		for _, m := range []member{d.us, d.eu} {
			harness.Eventually(t, harness.Patience, m.name+" has each key once", func() (bool, string) {
				keys := int64(0)
				for _, sh := range m.Available("shop").Shards {
					for _, node := range sh.Members {
						keys += m.client(node.Endpoint).DBSize(context.Background()).Val()
					}
				}
				return keys == 2*100, fmt.Sprint(keys, " on primaries and replicas")
			})
		}
	}
	if stop(); reads < 100 {
		t.Errorf("only %d reads have had a reply", reads)
	}
}

func TestGlobalMaintenanceOfASecondary(t *testing.T) {
	inBothModes(t, func(d *datastore) {
		w := d.startWriter("w:", d.us)
		for _, step := range [][]string{
			{"CreateSnapshot", "SnapshotName=monday"},
			{"IncreaseReplicaCount", "NewReplicaCount=2", "ApplyImmediately=true"},
			{"DecreaseReplicaCount", "NewReplicaCount=1", "ApplyImmediately=true"},
		} {
			d.eu.Must(step[0], append(step[1:], "ReplicationGroupId=shop")...)
			d.eu.Available("shop")
		}
		if events := d.eu.events(); !strings.Contains(events, "Snapshot succeeded") {
			d.Errorf("events: %s", events)
		}
		syncs := d.fullSyncs(d.us)
		d.eu.Must("RebootCacheCluster", "CacheClusterId="+d.eu.Available("shop").Primary().ID, "CacheNodeIdsToReboot.CacheNodeId.1=0001")
		d.ready(d.us, d.us, d.eu)
		d.check(w, d.us, d.eu)
		if now := d.fullSyncs(d.us); now != syncs {
			d.Errorf("%d full syncs after a reboot", now-syncs)
		}
		if err := d.eu.Set(context.Background(), "key0", "v", 0).Err(); !strings.HasPrefix(fmt.Sprint(err), "READONLY") {
			d.Errorf("a write to the secondary: %v", err)
		}
	})
}

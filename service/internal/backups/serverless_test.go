//go:build linux

// Snapshots of a serverless cache that is scaling.

package backups

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

// TestDailySnapshotWaitsForResharding: it has the shards that exist afterwards, or fails if the migration never ends.
func TestDailySnapshotWaitsForResharding(t *testing.T) {
	for next, want := range map[string]string{records.StatusAvailable: records.StatusAvailable, records.StatusDeleting: records.SnapshotFailed} {
		synctest.Test(t, func(t *testing.T) {
			s, fleet := statetest.WithHosts(t, statetest.TwoZones)
			host := &savingHost{}
			fleet.Machines = map[string]machine.Machine{"1": host}
			store := func(status string, shards ...string) {
				c := &records.Cache{ID: "shop", Group: true, Serverless: &records.Serverless{Gateway: &records.Node{Host: "1"}}, CacheStatus: records.CacheStatus{Status: status},
					CacheSpec: records.CacheSpec{Engine: records.EngineRedis, SnapshotRetention: 1, SnapshotWindow: "00:00-01:00"}}
				for _, id := range shards {
					c.Shards = append(c.Shards, &records.Shard{ID: id, Primary: id, Nodes: []*records.Node{{ID: id, Host: "1"}}})
				}
				if err := s.ServerlessCaches().Put(c.ID, c); err != nil {
					t.Fatal(err)
				}
			}
			store(records.StatusModifying, "0001", "0002", "0003")
			for range 2 {
				applySchedule(s, time.Now().UTC())
				time.Sleep(time.Minute)
			}
			const name = "serverless.automatic.shop-2000-01-01-00-00"
			if r := s.Snapshots().Rows[name]; len(s.Snapshots().Rows) != 1 || r == nil || r.Status != records.StatusCreating {
				t.Fatalf("during the resharding: %v", s.Snapshots().Rows)
			}
			store(next, "0001", "0003")
			time.Sleep(time.Minute)
			if r := s.Snapshots().Rows[name]; r.Status != want || want == records.StatusAvailable && (len(r.Of.Shards) != 2 || r.Size() != 8) {
				t.Errorf("when the cache is %s: %+v", next, r)
			}
		})
	}
}

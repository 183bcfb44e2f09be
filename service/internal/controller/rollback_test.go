//go:build linux

package controller

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/backups"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

// TestStalledOperationsEnd: the status and the record after an operation that makes no progress.
func TestStalledOperationsEnd(t *testing.T) {
	for name, test := range map[string]struct {
		of     *records.Cache
		change func(c *records.Cache)
		want   func(c *records.Cache) bool
	}{
		"change of the primary": {statetest.Group(1), func(c *records.Cache) { c.Switchover = &records.Switchover{Shard: "0001", Node: "shop-002"} }, func(c *records.Cache) bool { return c.Switchover == nil && c.Shards[0].Primary == "shop-001" }},
		"reboot":                {statetest.Group(1), func(c *records.Cache) { c.Reboot = []string{"shop-002"} }, func(c *records.Cache) bool { return c.Reboot == nil }},
		"migration":             {statetest.Group(1), func(c *records.Cache) { c.Migration = &records.MigrationSource{Host: "old", Port: 6379} }, func(c *records.Cache) bool { return c.Migration == nil }},
		"more replicas": {statetest.Group(0), func(c *records.Cache) {
			c.Shards[0].Nodes = append(c.Shards[0].Nodes, &records.Node{ID: "works", NodeStatus: records.NodeStatus{Synced: true}}, &records.Node{ID: "does-not-start"})
		}, func(c *records.Cache) bool { return fmt.Sprint(c.NodeNames()) == "[shop-001 works]" }},
		"cluster mode": {statetest.Group(1), func(c *records.Cache) { c.Enabling, c.Shards[0].Nodes[1].ClusterMode = true, true }, func(c *records.Cache) bool { return !c.Enabling && !c.Shards[0].Nodes[1].ClusterMode }},
		"scale-in": {statetest.Sharded(0, 0), func(c *records.Cache) {
			c.Unbalanced, c.Shards[0].Slots, c.Shards[1].Slots, c.Shards[1].Nodes[0].Leaving = true, "0-9999", "10000-16383", true
		}, func(c *records.Cache) bool { return len(c.NodeNames()) == 2 && !c.Unbalanced && !c.RollingBack }},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := statetest.New(t, test.of)
			if _, err := s.ChangeCache(true, "shop", func(c *records.Cache) error {
				c.Status = records.StatusModifying
				test.change(c)
				return nil
			}); err != nil {
				t.Fatal(err)
			}
			ctl := newController(s, test.of)
			watch := func(d time.Duration) *records.Cache {
				for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(time.Minute) {
					ctl.watchProgress(ctl.record())
				}
				return ctl.record()
			}
			ctl.members["shop-001"] = &member{info: machine.Info{Responding: true, FullSync: true}}
			if c := watch(backups.TransferLimit / 2); c.Status != records.StatusModifying {
				t.Errorf("%s: %s while data is being copied", name, c.Status)
			}
			ctl.members["shop-001"].info.FullSync = false
			if c := watch(3 * stallLimit); c.Status != records.StatusAvailable || !test.want(c) {
				t.Errorf("%s: %+v", name, c)
			}
		})
	}
}

// TestRollbackKeepsAnEstablishedMigration: only the operation that has stalled is undone.
func TestRollbackKeepsAnEstablishedMigration(t *testing.T) {
	c := statetest.Group(1)
	c.Migration = &records.MigrationSource{Host: "old", Port: 6379}
	c, err := statetest.New(t, c).ChangeCache(true, c.ID, func(c *records.Cache) error {
		c.Status, c.Reboot = records.StatusModifying, []string{"shop-002"}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if outcome := rollBackRecord(c, nil); c.Migration == nil || outcome != "Rolled back: the reboot." {
		t.Errorf("%q, %+v", outcome, c)
	}
}

//go:build linux

package service

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

// TestStalledOperationsEnd: the status and the record after an operation that makes no progress.
func TestStalledOperationsEnd(t *testing.T) {
	for name, test := range map[string]struct {
		of     *cache
		change func(c *cache)
		want   func(c *cache) bool
	}{
		"change of the primary": {shopOf(1), func(c *cache) { c.Wish = &wish{"0001", "shop-002"} }, func(c *cache) bool { return c.Wish == nil && c.Shards[0].Primary == "shop-001" }},
		"reboot":                {shopOf(1), func(c *cache) { c.Reboot = []string{"shop-002"} }, func(c *cache) bool { return c.Reboot == nil }},
		"migration":             {shopOf(1), func(c *cache) { c.Migration = &source{"old", 6379} }, func(c *cache) bool { return c.Migration == nil }},
		"more replicas": {shopOf(0), func(c *cache) {
			c.Shards[0].Nodes = append(c.Shards[0].Nodes, &node{ID: "works", Synced: true}, &node{ID: "does-not-start"})
		}, func(c *cache) bool { return fmt.Sprint(c.names()) == "[shop-001 works]" }},
		"cluster mode": {shopOf(1), func(c *cache) { c.Enabling, c.Shards[0].Nodes[1].Over = true, true }, func(c *cache) bool { return !c.Enabling && !c.Shards[0].Nodes[1].Over }},
		"scale-in": {sharded(0, 0), func(c *cache) {
			c.Unbalanced, c.Shards[0].Slots, c.Shards[1].Slots, c.Shards[1].Nodes[0].Leaving = true, "0-9999", "10000-16383", true
		}, func(c *cache) bool { return len(c.names()) == 2 && !c.Unbalanced && !c.RollingBack }},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newPaper(t, test.of)
			if _, err := s.change(true, "shop", func(c *cache) error {
				c.Status = statusModifying
				test.change(c)
				return nil
			}); err != nil {
				t.Fatal(err)
			}
			k := s.newKeeper(test.of)
			watch := func(d time.Duration) *cache {
				for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(time.Minute) {
					k.watchProgress(k.record())
				}
				return k.record()
			}
			k.members["shop-001"] = &member{now: serverInfo{answers: true, copying: true}}
			if c := watch(transferLimit / 2); c.Status != statusModifying {
				t.Errorf("%s: %s while data is being copied", name, c.Status)
			}
			k.members["shop-001"].now.copying = false
			if c := watch(3 * stallLimit); c.Status != statusAvailable || !test.want(c) {
				t.Errorf("%s: %+v", name, c)
			}
		})
	}
}

// TestRollbackKeepsAnEstablishedMigration: only the operation that has stalled is undone.
func TestRollbackKeepsAnEstablishedMigration(t *testing.T) {
	c := shopOf(1)
	c.Migration = &source{"old", 6379}
	c, err := newPaper(t, c).change(true, c.ID, func(c *cache) error {
		c.Status, c.Reboot = statusModifying, []string{"shop-002"}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if outcome := c.rollBack(nil); c.Migration == nil || outcome != "Rolled back: the reboot." {
		t.Errorf("%q, %+v", outcome, c)
	}
}

//go:build linux

package actions

import (
	"testing"

	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

// TestNodeNamesAreUnique: a node's name is that of its directory, so no other cluster may have it.
func TestNodeNamesAreUnique(t *testing.T) {
	solo := []*records.Shard{{ID: "0001", Primary: "shop-001", Nodes: []*records.Node{{ID: "shop-001"}}}}
	s := statetest.New(t, &records.Cache{ID: "shop-001", Shards: solo, CacheSpec: records.CacheSpec{Engine: records.EngineRedis}})
	c := &records.Cache{ID: "shop", Group: true, CacheSpec: records.CacheSpec{Engine: records.EngineRedis, Port: 6379}}
	if err := addShards(s, c, &layout{shards: 1, replicas: []int{1}, slots: make([]string, 1), zones: make([][]string, 1)}); err != nil {
		t.Fatal(err)
	}
	if nodes := c.Shards[0].Nodes; nodes[0].ID != "shop-002" || nodes[1].ID != "shop-003" {
		t.Errorf("%s and %s", nodes[0].ID, nodes[1].ID)
	}
}

//go:build linux

// The routes of the proxy.

package proxy

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/cachesrv/cachesrv/service/internal/records"
)

// TestPlans: every host accepts at every address of a group exactly once, and routes it to the same node.
func TestPlans(t *testing.T) {
	c := &records.Cache{ID: "shop", Shards: []*records.Shard{{ID: "0001", Primary: "a", Endpoint: "127.10.0.1", Reader: "127.10.0.2", Nodes: []*records.Node{
		{ID: "a", Address: "127.10.0.3", Host: "one"}, {ID: "b", Address: "127.10.0.4", Host: "two", NodeStatus: records.NodeStatus{Synced: true}}, {ID: "c", Address: "127.10.0.5", Host: "three"},
	}}}, CacheSpec: records.CacheSpec{Port: 6379}}
	for _, want := range []struct {
		host string
		to   string // address and hosts
	}{
		{"one", "[127.10.0.2:6379 [{two 127.10.0.4:6379}] 127.10.0.4:6379 [{two 127.10.0.4:6379}] 127.10.0.5:6379 [{three 127.10.0.5:6379}]]"},
		{"two", "[127.10.0.1:6379 [{one 127.10.0.3:6379}] 127.10.0.3:6379 [{one 127.10.0.3:6379}] 127.10.0.5:6379 [{three 127.10.0.5:6379}]]"},
		{"four", "[127.10.0.1:6379 [{one 127.10.0.3:6379}] 127.10.0.2:6379 [{two 127.10.0.4:6379}] 127.10.0.3:6379 [{one 127.10.0.3:6379}] " +
			"127.10.0.4:6379 [{two 127.10.0.4:6379}] 127.10.0.5:6379 [{three 127.10.0.5:6379}]]"},
	} {
		p := planFor(want.host, []*records.Cache{c})
		var got []any
		for _, address := range slices.Sorted(maps.Keys(p.to)) {
			got = append(got, address, p.to[address])
		}
		if fmt.Sprint(got) != want.to {
			t.Errorf("%s: %v", want.host, got)
		}
	}
	c.Cluster = true
	if p := planFor("one", []*records.Cache{c}); !p.own["127.10.0.3:16379"] || len(p.to["127.10.0.4:16379"]) != 1 {
		t.Errorf("%+v", p)
	}
}

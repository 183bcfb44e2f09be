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

func TestAdvertisedPortsAreProxied(t *testing.T) {
	c := &records.Cache{ID: "shop", CacheSpec: records.CacheSpec{Port: 6379}, Shards: []*records.Shard{{ID: "0001", Primary: "a", Endpoint: "127.10.0.1", Nodes: []*records.Node{
		{ID: "a", Address: "127.10.0.2", Host: "one"}, {ID: "b", Address: "127.10.0.3", Host: "two"},
	}}}, Public: records.Publication{Advertise: "cache.example", Ports: map[string]int{"127.10.0.1": 20000, "127.10.0.2": 20001, "127.10.0.3": 20002}}}
	for host, want := range map[string]string{"one": "[] [] [{two 127.10.0.3:6379}]", "two": "[{one 127.10.0.2:6379}] [{one 127.10.0.2:6379}] []"} {
		p := planFor(host, []*records.Cache{c})
		if got := fmt.Sprint(p.to[":20000"], p.to[":20001"], p.to[":20002"]); got != want {
			t.Errorf("%s: %s", host, got)
		}
		for at := range p.to {
			if at[0] == ':' && p.of[at] != c {
				t.Errorf("%s: security groups do not apply to %s", host, at)
			}
		}
	}
}

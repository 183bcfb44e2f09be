//go:build linux

// The endpoints of a serverless cache on other hosts than that of its gateway.

package proxy

import (
	"net/netip"
	"slices"
	"testing"

	"github.com/cachesrv/cachesrv/service/internal/records"
)

func TestPlanOfServerlessCache(t *testing.T) {
	c := &records.Cache{ID: "shop", Group: true, CacheSpec: records.CacheSpec{Engine: records.EngineRedis, Port: 6379},
		Public:     records.Publication{Advertise: "192.0.2.1", Ports: map[string]int{"127.0.1.1": 20000, "127.0.1.1:11212": 20001}},
		Serverless: &records.Serverless{Memcached: true, Gateway: &records.Node{ID: "g", Address: "127.0.1.1", Host: "a"}},
		Shards:     []*records.Shard{{Primary: "n", Nodes: []*records.Node{{ID: "n", Address: "127.0.1.2", Host: "a"}}}}}
	own, other := planFor("a", []*records.Cache{c}), planFor("b", []*records.Cache{c})
	for at, to := range map[string]string{"127.0.1.1:11211": "127.0.1.1:11211", ":20000": "127.0.1.1:11211", "127.0.1.1:11212": "127.0.1.1:11212", ":20001": "127.0.1.1:11212"} {
		if !slices.Equal(other.to[at], []target{{"a", to}}) || !other.front[at] || own.to[at] != nil || !own.own[to] {
			t.Errorf("%s leads to %v, and to %v on the gateway's host", at, other.to[at], own.to[at])
		}
	}
	admits := records.NetworkRules{}.NodesAdmitter(c)
	if other.front["127.0.1.2:6379"] || admits(netip.MustParseAddr("127.0.0.1")) || !admits(netip.MustParseAddr("127.0.1.1")) {
		t.Error("a node should admit the gateway, and no client")
	}
}

//go:build linux

// Who may connect to a cache, by the names that it has for networks.

package records

import (
	"net/netip"
	"testing"
)

func TestAllowFrom(t *testing.T) {
	a := NetworkRules{
		map[string]*Network{"office": {Name: "office", Networks: []string{"10.1.0.0/16", "192.0.2.7"}}, "shop": {Name: "shop", Networks: []string{"10.2.0.0/16", "192.0.2.7"}}},
		map[string]*SubnetGroup{"inside": {Name: "inside", Subnets: []string{"Shop", "unnamed"}}, "anywhere": {Name: "anywhere", Subnets: []string{"unnamed"}}},
	}
	nodes := []*Shard{{Nodes: []*Node{{Address: "127.10.0.4"}, {Address: "127.10.0.3"}}}}
	for _, test := range []struct {
		c    Cache
		want string
	}{
		{Cache{}, ""},
		{Cache{CacheSpec: CacheSpec{SubnetGroup: "anywhere"}}, ""},
		{Cache{CacheSpec: CacheSpec{SubnetGroup: "inside"}}, "10.2.0.0/16 127.10.0.3 127.10.0.4 192.0.2.7"},
		{Cache{CacheSpec: CacheSpec{SecurityGroups: []string{"office"}, SubnetGroup: "inside"}}, "10.1.0.0/16 127.10.0.3 127.10.0.4 192.0.2.7"},
		{Cache{CacheSpec: CacheSpec{SecurityGroups: []string{"Office", "shop"}}}, "10.1.0.0/16 10.2.0.0/16 127.10.0.3 127.10.0.4 192.0.2.7"},
	} {
		c := test.c
		c.Shards = nodes
		if got := a.AllowFrom(&c); got != test.want {
			t.Errorf("%v and %q: %q, want %q", c.SecurityGroups, c.SubnetGroup, got, test.want)
		}
		for peer, in := range map[string]bool{"192.0.2.7": true, "::ffff:127.10.0.3": true, "192.0.2.8": false} {
			if want := in || test.want == ""; a.Admitter(&c)(netip.MustParseAddr(peer)) != want {
				t.Errorf("%v and %q: %s is admitted: %v", c.SecurityGroups, c.SubnetGroup, peer, !want)
			}
		}
	}
}

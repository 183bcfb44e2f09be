//go:build linux

// Named networks, which back security groups and subnets and decide who may connect to a cache.

package records

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/config"
)

// Network is a record.
type Network struct {
	Name     string
	Networks []string // as 10.1.0.0/16, or single addresses
}

// NetworkRules has the records that say who may connect.
type NetworkRules struct {
	Networks map[string]*Network
	Subnets  map[string]*SubnetGroup
}

// LimitsOf are the networks that a cache's security groups stand for, or without such groups its subnets. Subnets to which nobody has given networks limit nobody.
func (a NetworkRules) LimitsOf(c *Cache) (list []*Network) {
	names := c.SecurityGroups
	if g := a.Subnets[c.SubnetGroup]; len(names) == 0 && g != nil {
		names = g.Subnets
	}
	for _, name := range names {
		if n := a.Networks[strings.ToLower(name)]; n != nil {
			list = append(list, n)
		}
	}
	return list
}

// AllowFrom is the setting of that name for a cache's servers, which have to reach each other too; "": everybody may connect.
func (a NetworkRules) AllowFrom(c *Cache) string {
	var list []string
	for _, n := range a.LimitsOf(c) {
		list = append(list, n.Networks...)
	}
	if len(list) == 0 {
		return ""
	}
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			list = append(list, n.Address)
		}
	}
	slices.Sort(list)
	return strings.Join(slices.Compact(list), " ")
}

// Admits tells whether a peer may connect to a cache, for who accepts in place of its servers.
func (a NetworkRules) Admits(c *Cache, peer netip.Addr) bool {
	list := config.Networks(a.AllowFrom(c))
	return len(list) == 0 || slices.ContainsFunc(list, func(p netip.Prefix) bool { return p.Contains(peer.Unmap().WithZone("")) })
}

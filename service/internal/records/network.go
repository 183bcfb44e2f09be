//go:build linux

// Named networks, which back security groups and subnets and decide who may connect to a cache.

package records

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/config"
)

// Network is a named list of address ranges.
type Network struct {
	Name     string
	Networks []string // as 10.1.0.0/16, or single addresses
}

// NetworkRules has the records that decide who may connect to a cache.
type NetworkRules struct {
	Networks map[string]*Network
	Subnets  map[string]*SubnetGroup
}

// LimitsOf returns the networks of a cache's security groups or, if it has none, of its subnets. Subnets that are not
// named networks are ignored.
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

// AllowFrom returns the setting allow-from for a cache, including its own nodes. "" allows all clients.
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

// Admits reports whether a peer may connect to a cache. The proxy uses it on behalf of the nodes.
func (a NetworkRules) Admits(c *Cache, peer netip.Addr) bool {
	list := config.Networks(a.AllowFrom(c))
	return len(list) == 0 || slices.ContainsFunc(list, func(p netip.Prefix) bool { return p.Contains(peer.Unmap().WithZone("")) })
}

//go:build linux

// Named networks, which back security groups and subnets and decide who may connect to a cache.

package records

import (
	"net/netip"
	"slices"
	"strings"
	"sync"

	"github.com/cachesrv/cachesrv/config"
)

// Network is a named list of address ranges. As a security group, it admits those on all ports, and what its rules add.
type Network struct {
	Name     string
	Networks []string // as 10.1.0.0/16, or single addresses

	Group SecurityGroup     `json:",omitzero"`  // set if it was created through EC2's API
	Rules []Rule            `json:",omitempty"` // added through EC2's API
	Tags  map[string]string `json:",omitempty"`
}

// SecurityGroup has the attributes of CreateSecurityGroup.
type SecurityGroup struct{ Name, Description, VPC string }

// The protocols of rules that can match a cache's clients.
const (
	AllProtocols = "-1"
	TCP          = "tcp"
)

// Rule is a rule of a security group. It has either a CIDR block or a group as its peer.
type Rule struct {
	ID          string
	Egress      bool `json:",omitempty"` // stored, but not enforced
	Protocol    string
	From, To    int               // ports; -1 with AllProtocols
	CIDR        string            `json:",omitempty"`
	Group       string            `json:",omitempty"` // stands for the Networks of that group, not for its rules
	Description string            `json:",omitempty"`
	Tags        map[string]string `json:",omitempty"`
}

// opens reports whether the rule admits its peer to a TCP port.
func (r *Rule) opens(port int) bool {
	return !r.Egress && (r.Protocol == AllProtocols || r.Protocol == TCP && r.From <= port && port <= r.To)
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
	} else if len(names) == 0 {
		names = c.serverless().Subnets
	}
	for _, name := range names {
		if n := a.Networks[strings.ToLower(name)]; n != nil {
			list = append(list, n)
		}
	}
	return list
}

// AllowFrom returns the setting allow-from for the servers that a cache's clients connect to, including its own
// addresses. "" allows all clients.
func (a NetworkRules) AllowFrom(c *Cache) string {
	limits := a.LimitsOf(c)
	if len(limits) == 0 {
		return ""
	}
	var list []string
	for _, n := range limits {
		list = append(list, n.Networks...)
		for _, r := range n.Rules {
			switch peer := a.Networks[r.Group]; {
			case !r.opens(c.ClientPort()):
			case r.CIDR != "":
				list = append(list, r.CIDR)
			case peer != nil:
				list = append(list, peer.Networks...)
			}
		}
	}
	return withOwnAddresses(c, list)
}

// NodesAllowFrom is AllowFrom for a cache's nodes. Those behind a gateway admit no clients.
func (a NetworkRules) NodesAllowFrom(c *Cache) string {
	if c.Kind().Gateway {
		return withOwnAddresses(c, nil)
	}
	return a.AllowFrom(c)
}

func withOwnAddresses(c *Cache, list []string) string {
	for _, n := range c.Processes() {
		list = append(list, n.Address)
	}
	slices.Sort(list)
	return strings.Join(slices.Compact(list), " ")
}

// Admitter returns a function that reports whether a peer may connect to a cache. The proxy uses it on behalf of the
// nodes.
func (a NetworkRules) Admitter(c *Cache) func(peer netip.Addr) bool {
	return admitter(func() string { return a.AllowFrom(c) })
}

// NodesAdmitter is Admitter for the addresses of a cache's nodes.
func (a NetworkRules) NodesAdmitter(c *Cache) func(peer netip.Addr) bool {
	return admitter(func() string { return a.NodesAllowFrom(c) })
}

func admitter(allowFrom func() string) func(peer netip.Addr) bool {
	networks := sync.OnceValue(func() []netip.Prefix { return config.Networks(allowFrom()) })
	return func(peer netip.Addr) bool {
		list := networks()
		return len(list) == 0 || slices.ContainsFunc(list, func(p netip.Prefix) bool { return p.Contains(peer.Unmap().WithZone("")) })
	}
}

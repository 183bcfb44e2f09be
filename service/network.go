//go:build linux

// Networks under a name, as `cachesrv service allow` makes them. They are what the security groups and subnets of callers stand for, and say who may connect to a cache.

package service

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/service/api"
)

// network is a record.
type network struct {
	Name     string
	Networks []string // as 10.1.0.0/16, or single addresses
}

const mostRanges = 100 // of a name: a cache has up to five

// allowNetworks records which networks a name stands for from now on; none: the name is forgotten.
func (s *Service) allowNetworks(_ context.Context, in *api.AllowNetworksInput) (*api.AllowNetworksOutput, error) {
	name, err := nameOf("Name", in.Name, 255)
	if err != nil {
		return nil, err
	}
	if len(in.Networks) > mostRanges {
		return nil, api.InvalidParameterValueException.New("A security group can have at most %d networks, not %d", mostRanges, len(in.Networks))
	}
	n := &network{Name: name}
	for _, word := range in.Networks {
		p, err := config.ParseNetwork(word)
		if err != nil {
			return nil, api.InvalidParameterValueException.New("%v", err)
		}
		n.Networks = append(n.Networks, rangeOf(p))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	out := &api.AllowNetworksOutput{}
	if len(n.Networks) == 0 {
		err = s.forget(name)
	} else if err = s.networks.put(name, n); err == nil {
		out.AllowedNetworks = append(out.AllowedNetworks, s.allowedAs(n))
	}
	s.admitOthers()
	return out, err
}

// rangeOf writes a network, and a single address as such.
func rangeOf(p netip.Prefix) string {
	if p.IsSingleIP() {
		return p.Addr().String()
	}
	return p.String()
}

// forget removes a name that no cache has for a security group: everybody would be let in. s.mu is held.
func (s *Service) forget(name string) error {
	if s.networks.rows[name] == nil {
		return api.InvalidParameterValueException.New("Security group %s not found", name)
	}
	if users := s.limitedBy(name); len(users) > 0 {
		return api.InvalidParameterCombinationException.New("Security group %s is in use by %s: assign another security group first", name, strings.Join(users, ", "))
	}
	return s.networks.remove(name)
}

func (s *Service) describeAllowedNetworks(_ context.Context, in *api.DescribeAllowedNetworksInput) (*api.DescribeAllowedNetworksOutput, error) {
	name := strings.ToLower(in.Name)
	s.mu.Lock()
	defer s.mu.Unlock()
	out := &api.DescribeAllowedNetworksOutput{}
	for _, n := range s.networks.all() {
		if name == "" || name == n.Name {
			out.AllowedNetworks = append(out.AllowedNetworks, s.allowedAs(n))
		}
	}
	if name != "" && len(out.AllowedNetworks) == 0 {
		return nil, api.InvalidParameterValueException.New("Security group %s not found", in.Name)
	}
	return out, nil
}

func (s *Service) allowedAs(n *network) api.AllowedNetworks {
	return api.AllowedNetworks{Name: n.Name, Networks: n.Networks, UsedBy: s.limitedBy(n.Name)}
}

// limitedBy are the caches to which a name's networks may connect. s.mu is held.
func (s *Service) limitedBy(name string) (list []string) {
	for _, c := range s.caches() {
		if slices.ContainsFunc(s.access().limitsOf(c), func(n *network) bool { return n.Name == name }) {
			list = append(list, c.ID)
		}
	}
	return list
}

// access has the records that say who may connect.
type access struct {
	networks map[string]*network
	subnets  map[string]*subnetGroup
}

// access is used with s.mu held.
func (s *Service) access() access { return access{s.networks.rows, s.subnetGroups.rows} }

// limitsOf are the networks that a cache's security groups stand for, or without such groups its subnets. Subnets to which nobody has given networks limit nobody.
func (a access) limitsOf(c *cache) (list []*network) {
	names := c.SecurityGroups
	if g := a.subnets[c.SubnetGroup]; len(names) == 0 && g != nil {
		names = g.Subnets
	}
	for _, name := range names {
		if n := a.networks[strings.ToLower(name)]; n != nil {
			list = append(list, n)
		}
	}
	return list
}

// allowFrom is the setting of that name for a cache's servers, which have to reach each other too; "": everybody may connect.
func (a access) allowFrom(c *cache) string {
	var list []string
	for _, n := range a.limitsOf(c) {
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

// admits tells whether a peer may connect to a cache, for who accepts in place of its servers.
func (a access) admits(c *cache, peer netip.Addr) bool {
	list := config.Networks(a.allowFrom(c))
	return len(list) == 0 || slices.ContainsFunc(list, func(p netip.Prefix) bool { return p.Contains(peer.Unmap().WithZone("")) })
}

// admitOthers has all servers told who may connect now. s.mu is held.
func (s *Service) admitOthers() {
	s.shared++
	for _, k := range s.keepers {
		k.stir()
	}
}

// checkTopic refuses a topic that nobody would ever be told by. s.mu is held.
func (s *Service) checkTopic(arn string) error {
	if arn != "" && s.topicOf(arn) == nil {
		return api.InvalidParameterValueException.New("Topic %s not found. Create it with: cachesrv aws sns create-topic --name NAME", arn)
	}
	return nil
}

// checkAccess refuses security groups that nobody has given networks to, and a subnet group that is not there: the caller would think that they protect the cache. s.mu is held.
func (s *Service) checkAccess(securityGroups []string, subnetGroup string) error {
	for _, id := range securityGroups {
		if s.networks.rows[strings.ToLower(id)] == nil {
			return api.InvalidParameterValueException.New("Security group %s not found. Create it for your clients' networks with: cachesrv service allow %s 10.0.0.0/8", id, cmp.Or(strings.ToLower(id), "NAME"))
		}
	}
	if subnetGroup != "" && s.findSubnetGroup(strings.ToLower(subnetGroup)) == nil {
		return subnetGroupNotFound(subnetGroup)
	}
	return nil
}

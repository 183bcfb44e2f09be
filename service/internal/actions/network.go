//go:build linux

// Named networks, which `cachesrv service allow` creates. They back security groups and subnets.

package actions

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

const maxRanges = 100 // per name; a cache has up to five names

// allowNetworks replaces the address ranges of a named network. An empty list deletes it, unless it is a
// security group that was created through EC2's API.
func allowNetworks(_ context.Context, s *state.State, in *api.AllowNetworksInput) (_ *api.AllowNetworksOutput, err error) {
	name, err := nameOf("Name", in.Name, 255)
	if err != nil {
		return nil, err
	}
	if len(in.Networks) > maxRanges {
		return nil, api.InvalidParameterValueException.New("A security group can have at most %d networks, not %d", maxRanges, len(in.Networks))
	}
	var ranges []string
	for _, word := range in.Networks {
		p, err := config.ParseNetwork(word)
		if err != nil {
			return nil, api.InvalidParameterValueException.New("%v", err)
		}
		ranges = append(ranges, rangeOf(p))
	}
	s = s.Begin()
	defer s.End(&err)
	out := &api.AllowNetworksOutput{}
	n := &records.Network{Name: name}
	if old := s.Networks().Rows[name]; old != nil {
		*n = *old
	}
	if n.Networks = ranges; len(ranges) == 0 && n.Group.Name == "" {
		err = removeNetwork(s, name)
	} else if err = s.Networks().Put(name, n); err == nil {
		out.AllowedNetworks = append(out.AllowedNetworks, renderNetwork(s, n))
	}
	if full := overfullGroup(s); err == nil && full != "" {
		return nil, api.InvalidParameterValueException.New("Security group %s would admit more than %d networks", full, maxRanges)
	}
	return out, err
}

// rangeOf formats a prefix, omitting the length for a single address.
func rangeOf(p netip.Prefix) string {
	if p.IsSingleIP() {
		return p.Addr().String()
	}
	return p.String()
}

// removeNetwork deletes a named network unless it is in use, which would open those caches to all clients.
func removeNetwork(s *state.State, name string) error {
	if s.Networks().Rows[name] == nil {
		return api.InvalidParameterValueException.New("Security group %s not found", name)
	}
	if users := limitedBy(s, name); len(users) > 0 {
		return api.InvalidParameterCombinationException.New("Security group %s is in use by %s: assign another security group first", name, strings.Join(users, ", "))
	}
	if other := referrerOf(s, name); other != "" {
		return api.InvalidParameterCombinationException.New("Security group %s is in use by a rule of %s: revoke that rule first", name, other)
	}
	return s.Networks().Remove(name)
}

func describeAllowedNetworks(_ context.Context, s *state.State, in *api.DescribeAllowedNetworksInput) (*api.DescribeAllowedNetworksOutput, error) {
	name := strings.ToLower(in.Name)
	s = s.Pin()
	out := &api.DescribeAllowedNetworksOutput{}
	for _, n := range s.Networks().All() {
		if name == "" || name == n.Name {
			out.AllowedNetworks = append(out.AllowedNetworks, renderNetwork(s, n))
		}
	}
	if name != "" && len(out.AllowedNetworks) == 0 {
		return nil, api.InvalidParameterValueException.New("Security group %s not found", in.Name)
	}
	return out, nil
}

func renderNetwork(s *state.State, n *records.Network) api.AllowedNetworks {
	return api.AllowedNetworks{Name: n.Name, Networks: n.Networks, UsedBy: limitedBy(s, n.Name)}
}

// limitedBy returns the caches whose access depends on a named network.
func limitedBy(s *state.State, name string) (list []string) {
	for _, c := range s.Caches() {
		if slices.ContainsFunc(s.NetworkRules().LimitsOf(c), func(n *records.Network) bool { return n.Name == name }) {
			list = append(list, c.ID)
		}
	}
	return list
}

// checkTopic rejects a topic that does not exist.
func checkTopic(s *state.State, arn string) error {
	if arn != "" && s.TopicOf(arn) == nil {
		return api.InvalidParameterValueException.New("Topic %s not found. Create it with: cachesrv aws sns create-topic --name NAME", arn)
	}
	return nil
}

// checkAccess rejects security groups and subnet groups that do not exist, because they would not protect the cache.
func checkAccess(s *state.State, securityGroups []string, subnetGroup string) error {
	for _, id := range securityGroups {
		if s.Networks().Rows[strings.ToLower(id)] == nil {
			return api.InvalidParameterValueException.New("Security group %s not found. Create it for your clients' networks with: cachesrv service allow %s 10.0.0.0/8", id, cmp.Or(strings.ToLower(id), "NAME"))
		}
	}
	if subnetGroup != "" && findSubnetGroup(s, strings.ToLower(subnetGroup)) == nil {
		return subnetGroupNotFound(subnetGroup)
	}
	return nil
}

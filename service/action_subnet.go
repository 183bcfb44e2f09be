//go:build linux

// Subnet groups: names of networks, see network.go.

package service

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
)

const localVPC = "vpc-local"

type subnetGroup struct {
	Name, Description string
	Subnets           []string
	Tags              map[string]string `json:",omitempty"`
}

func (g *subnetGroup) setTags(tags map[string]string) { g.Tags = tags }

func subnetGroupNotFound(name string) error {
	return api.CacheSubnetGroupNotFoundFault.New("Cache Subnet Group %s does not exist.", name)
}

const defaultSubnetGroup = "default"

// findSubnetGroup gives a group by name. Unless a caller has created one called default, that one is built in and restricts no cache. s.mu is held.
func (s *Service) findSubnetGroup(name string) *subnetGroup {
	if g := s.subnetGroups.rows[name]; g != nil || name != defaultSubnetGroup {
		return g
	}
	return &subnetGroup{Name: name, Description: "Default CacheSubnetGroup"}
}

// noSubnetGroupToChange is the error for a name that has no record.
func noSubnetGroupToChange(name string) error {
	if strings.EqualFold(name, defaultSubnetGroup) {
		return api.InvalidParameterValueException.New("The default subnet group cannot be modified or deleted: create your own.")
	}
	return subnetGroupNotFound(name)
}

func (s *Service) subnetGroupAs(g *subnetGroup) *api.CacheSubnetGroup {
	out := &api.CacheSubnetGroup{CacheSubnetGroupName: g.Name, CacheSubnetGroupDescription: g.Description, VpcId: localVPC, ARN: s.arn("subnetgroup", g.Name), SupportedNetworkTypes: []string{"ipv4"}}
	for i, id := range g.Subnets {
		out.Subnets = append(out.Subnets, api.Subnet{SubnetIdentifier: id, SubnetAvailabilityZone: &api.AvailabilityZone{Name: s.zones()[i%3]}, SupportedNetworkTypes: []string{"ipv4"}})
	}
	return out
}

func (s *Service) createCacheSubnetGroup(_ context.Context, in *api.CreateCacheSubnetGroupInput) (*api.CreateCacheSubnetGroupOutput, error) {
	name, err := nameOf("CacheSubnetGroupName", in.CacheSubnetGroupName, 255)
	if err != nil {
		return nil, err
	}
	tags, err := tagsOf(in.Tags)
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.subnetGroups.rows[name] != nil {
		return nil, api.CacheSubnetGroupAlreadyExistsFault.New("Cache subnet group %s already exists.", name)
	}
	g := &subnetGroup{Name: name, Description: in.CacheSubnetGroupDescription, Subnets: in.SubnetIds, Tags: tags}
	if err := s.subnetGroups.put(name, g); err != nil {
		return nil, err
	}
	return &api.CreateCacheSubnetGroupOutput{CacheSubnetGroup: s.subnetGroupAs(g)}, nil
}

func (s *Service) modifyCacheSubnetGroup(_ context.Context, in *api.ModifyCacheSubnetGroupInput) (*api.ModifyCacheSubnetGroupOutput, error) {
	if in.CacheSubnetGroupDescription == "" && len(in.SubnetIds) == 0 {
		return nil, api.InvalidParameterValueException.New("No modifications were requested.")
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	g, err := s.subnetGroups.change(strings.ToLower(in.CacheSubnetGroupName), func(g *subnetGroup) error {
		g.Description = cmp.Or(in.CacheSubnetGroupDescription, g.Description)
		if len(in.SubnetIds) > 0 {
			g.Subnets = in.SubnetIds
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if g == nil {
		return nil, noSubnetGroupToChange(in.CacheSubnetGroupName)
	}
	s.admitOthers()
	return &api.ModifyCacheSubnetGroupOutput{CacheSubnetGroup: s.subnetGroupAs(g)}, nil
}

func (s *Service) deleteCacheSubnetGroup(_ context.Context, in *api.DeleteCacheSubnetGroupInput) (*api.DeleteCacheSubnetGroupOutput, error) {
	name := strings.ToLower(in.CacheSubnetGroupName)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.subnetGroups.rows[name] == nil {
		return nil, noSubnetGroupToChange(name)
	}
	for _, c := range s.caches() {
		if c.SubnetGroup == name {
			return nil, api.CacheSubnetGroupInUse.New("Cache subnet group %s is used by %s.", name, c.ID)
		}
	}
	return nil, s.subnetGroups.remove(name)
}

func (s *Service) describeCacheSubnetGroups(_ context.Context, in *api.DescribeCacheSubnetGroupsInput) (*api.DescribeCacheSubnetGroupsOutput, error) {
	name := strings.ToLower(in.CacheSubnetGroupName)
	s.mu.Lock()
	defer s.mu.Unlock()
	out := &api.DescribeCacheSubnetGroupsOutput{}
	list := s.subnetGroups.all()
	if name != "" {
		if list = []*subnetGroup{s.findSubnetGroup(name)}; list[0] == nil {
			return nil, subnetGroupNotFound(name)
		}
	} else if s.subnetGroups.rows[defaultSubnetGroup] == nil && slices.ContainsFunc(s.caches(), func(c *cache) bool { return c.SubnetGroup == defaultSubnetGroup }) {
		list = append(list, s.findSubnetGroup(defaultSubnetGroup))
	}
	for _, g := range list {
		out.CacheSubnetGroups = append(out.CacheSubnetGroups, *s.subnetGroupAs(g))
	}
	return out, nil
}

//go:build linux

// Subnet groups, whose subnets are named networks; see network.go.

package actions

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

const localVPC = "vpc-local"

func subnetGroupNotFound(name string) error {
	return api.CacheSubnetGroupNotFoundFault.New("Cache Subnet Group %s does not exist.", name)
}

const defaultSubnetGroup = "default"

// findSubnetGroup returns a subnet group, or nil. Unless one named default has been created, that name is built in and
// restricts nothing.
func findSubnetGroup(s *state.State, name string) *records.SubnetGroup {
	if g := s.SubnetGroups().Rows[name]; g != nil || name != defaultSubnetGroup {
		return g
	}
	return &records.SubnetGroup{Name: name, Description: "Default CacheSubnetGroup"}
}

// noSubnetGroupToChange is the error for a name that has no record.
func noSubnetGroupToChange(name string) error {
	if strings.EqualFold(name, defaultSubnetGroup) {
		return api.InvalidParameterValueException.New("The default subnet group cannot be modified or deleted: create your own.")
	}
	return subnetGroupNotFound(name)
}

func renderSubnetGroup(s *state.State, g *records.SubnetGroup) *api.CacheSubnetGroup {
	out := &api.CacheSubnetGroup{CacheSubnetGroupName: g.Name, CacheSubnetGroupDescription: g.Description, VpcId: localVPC, ARN: s.ARN("subnetgroup", g.Name), SupportedNetworkTypes: []string{"ipv4"}}
	for i, id := range g.Subnets {
		out.Subnets = append(out.Subnets, api.Subnet{SubnetIdentifier: id, SubnetAvailabilityZone: &api.AvailabilityZone{Name: subnetZone(s, id, i)}, SupportedNetworkTypes: []string{"ipv4"}})
	}
	return out
}

func createCacheSubnetGroup(_ context.Context, s *state.State, in *api.CreateCacheSubnetGroupInput) (_ *api.CreateCacheSubnetGroupOutput, err error) {
	name, err := nameOf("CacheSubnetGroupName", in.CacheSubnetGroupName, 255)
	if err != nil {
		return nil, err
	}
	tags, err := tagsOf(in.Tags)
	if err != nil {
		return nil, err
	}
	s = s.Begin()
	defer s.End(&err)
	if s.SubnetGroups().Rows[name] != nil {
		return nil, api.CacheSubnetGroupAlreadyExistsFault.New("Cache subnet group %s already exists.", name)
	}
	g := &records.SubnetGroup{Name: name, Description: in.CacheSubnetGroupDescription, Subnets: in.SubnetIds, Tags: tags}
	if err := s.SubnetGroups().Put(name, g); err != nil {
		return nil, err
	}
	return &api.CreateCacheSubnetGroupOutput{CacheSubnetGroup: renderSubnetGroup(s, g)}, nil
}

func modifyCacheSubnetGroup(_ context.Context, s *state.State, in *api.ModifyCacheSubnetGroupInput) (_ *api.ModifyCacheSubnetGroupOutput, err error) {
	if in.CacheSubnetGroupDescription == "" && len(in.SubnetIds) == 0 {
		return nil, api.InvalidParameterValueException.New("No modifications were requested.")
	}
	s = s.Begin()
	defer s.End(&err)
	g, err := s.SubnetGroups().Change(strings.ToLower(in.CacheSubnetGroupName), func(g *records.SubnetGroup) error {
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
	return &api.ModifyCacheSubnetGroupOutput{CacheSubnetGroup: renderSubnetGroup(s, g)}, nil
}

func deleteCacheSubnetGroup(_ context.Context, s *state.State, in *api.DeleteCacheSubnetGroupInput) (_ *api.DeleteCacheSubnetGroupOutput, err error) {
	name := strings.ToLower(in.CacheSubnetGroupName)
	s = s.Begin()
	defer s.End(&err)
	if s.SubnetGroups().Rows[name] == nil {
		return nil, noSubnetGroupToChange(name)
	}
	for _, c := range s.Caches() {
		if c.SubnetGroup == name {
			return nil, api.CacheSubnetGroupInUse.New("Cache subnet group %s is used by %s.", name, c.ID)
		}
	}
	return nil, s.SubnetGroups().Remove(name)
}

func describeCacheSubnetGroups(_ context.Context, s *state.State, in *api.DescribeCacheSubnetGroupsInput) (*api.DescribeCacheSubnetGroupsOutput, error) {
	name := strings.ToLower(in.CacheSubnetGroupName)
	s = s.Pin()
	out := &api.DescribeCacheSubnetGroupsOutput{}
	list := s.SubnetGroups().All()
	if name != "" {
		if list = []*records.SubnetGroup{findSubnetGroup(s, name)}; list[0] == nil {
			return nil, subnetGroupNotFound(name)
		}
	} else if s.SubnetGroups().Rows[defaultSubnetGroup] == nil && slices.ContainsFunc(s.Caches(), func(c *records.Cache) bool { return c.SubnetGroup == defaultSubnetGroup }) {
		list = append(list, findSubnetGroup(s, defaultSubnetGroup))
	}
	for _, g := range list {
		out.CacheSubnetGroups = append(out.CacheSubnetGroups, *renderSubnetGroup(s, g))
	}
	return out, nil
}

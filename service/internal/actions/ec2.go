//go:build linux

// The table of EC2's actions, and the tags of its resources.

package actions

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/ec2"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// EC2 returns the supported actions of EC2, which work on the named networks.
func EC2(s *state.State) api.Table {
	return api.Table{
		"CreateSecurityGroup":    handle(s, createSecurityGroup),
		"DeleteSecurityGroup":    handle(s, deleteSecurityGroup),
		"DescribeSecurityGroups": handle(s, describeSecurityGroups),

		"AuthorizeSecurityGroupIngress":              handle(s, ingress.authorize),
		"AuthorizeSecurityGroupEgress":               handle(s, egress.authorize),
		"RevokeSecurityGroupIngress":                 handle(s, ingress.revoke),
		"RevokeSecurityGroupEgress":                  handle(s, egress.revoke),
		"UpdateSecurityGroupRuleDescriptionsIngress": handle(s, ingress.updateDescriptions),
		"UpdateSecurityGroupRuleDescriptionsEgress":  handle(s, egress.updateDescriptions),
		"ModifySecurityGroupRules":                   handle(s, modifySecurityGroupRules),
		"DescribeSecurityGroupRules":                 handle(s, describeSecurityGroupRules),

		"DescribeVpcs":              handle(s, describeVpcs),
		"DescribeVpcAttribute":      handle(s, describeVpcAttribute),
		"DescribeSubnets":           handle(s, describeSubnets),
		"DescribeAvailabilityZones": handle(s, describeAvailabilityZones),
		"DescribeNetworkInterfaces": api.Handle(listNothing[ec2.DescribeNetworkInterfacesOutput]),
		"DescribeRouteTables":       api.Handle(listNothing[ec2.DescribeRouteTablesOutput]),

		"CreateTags": handle(s, createTags),
		"DeleteTags": handle(s, deleteTags),
	}
}

// listNothing lists a kind of resource that cannot exist here.
func listNothing[Out any](context.Context, *ec2.ListInput) (*Out, error) { return new(Out), nil }

var succeeded = &ec2.Done{Return: true}

func ec2ARN(s *state.State, kind, id string) string {
	return strings.Join([]string{"arn:aws:ec2", s.Options.Region, state.Account, kind + "/" + id}, ":")
}

func renderEC2Tags(tags map[string]string) (list []ec2.Tag) {
	for _, t := range renderTags(tags) {
		list = append(list, ec2.Tag{Key: t.Key, Value: &t.Value})
	}
	return list
}

func ec2TagsOf(list []ec2.Tag) (map[string]string, error) {
	var all []api.Tag
	for _, t := range list {
		all = append(all, api.Tag{Key: t.Key, Value: value(t.Value, "")})
	}
	return tagsOf(all)
}

// specifiedTags returns the tags for a new resource of a kind.
func specifiedTags(specifications []ec2.TagSpecification, kind string) (map[string]string, error) {
	var list []ec2.Tag
	for _, one := range specifications {
		if one.ResourceType != kind {
			return nil, ec2.Invalid.New("%q is not a valid ResourceType for this action: use %s", one.ResourceType, kind)
		}
		list = append(list, one.Tags...)
	}
	return ec2TagsOf(list)
}

func createTags(_ context.Context, s *state.State, in *ec2.CreateTagsInput) (*ec2.Done, error) {
	more, err := ec2TagsOf(in.Tags)
	if err != nil {
		return nil, err
	}
	return succeeded, changeEC2Tags(s, in.Resources, func(tags map[string]string) { maps.Copy(tags, more) })
}

func deleteTags(_ context.Context, s *state.State, in *ec2.DeleteTagsInput) (*ec2.Done, error) {
	return succeeded, changeEC2Tags(s, in.Resources, func(tags map[string]string) {
		maps.DeleteFunc(tags, func(key, v string) bool {
			return len(in.Tags) == 0 || slices.ContainsFunc(in.Tags, func(t ec2.Tag) bool { return t.Key == key && value(t.Value, v) == v })
		})
	})
}

// changeEC2Tags applies f to the tags of named networks and rules.
func changeEC2Tags(s *state.State, ids []string, f func(tags map[string]string)) (err error) {
	s = s.Begin()
	defer s.End(&err)
	for _, id := range ids {
		owner := strings.ToLower(id)
		for _, n := range s.Networks().Rows {
			if ruleIndex(n.Rules, id) >= 0 {
				owner = n.Name
			}
		}
		n, err := s.Networks().Change(owner, func(n *records.Network) error {
			tags := &n.Tags
			if at := ruleIndex(n.Rules, id); at >= 0 {
				tags = &n.Rules[at].Tags
			}
			if *tags == nil {
				*tags = map[string]string{}
			}
			if f(*tags); len(*tags) > maxTags {
				return tooManyTags()
			}
			return nil
		})
		if err != nil {
			return err
		}
		if n == nil {
			return ec2.InvalidID.New("%s cannot have tags: it is not a security group, a rule created with this API, or a name defined with cachesrv service allow", id)
		}
	}
	return nil
}

// pick returns the resources with the given IDs, or all if there are none.
func pick[R any](all []R, ids []string, idOf func(R) string, missing api.Fault) ([]R, error) {
	if len(ids) == 0 {
		return all, nil
	}
	wanted, found := map[string]bool{}, map[string]bool{}
	for _, id := range ids {
		wanted[strings.ToLower(id)] = true
	}
	all = slices.DeleteFunc(all, func(r R) bool {
		id := strings.ToLower(idOf(r))
		found[id] = true
		return !wanted[id]
	})
	for _, id := range ids {
		if !found[strings.ToLower(id)] {
			return nil, missing.New("%q does not exist", id)
		}
	}
	return all, nil
}

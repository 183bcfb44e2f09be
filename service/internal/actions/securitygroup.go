//go:build linux

// Security groups in EC2's API. Each is a named network, whose name is the group's ID.

package actions

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/ec2"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

const maxEC2Text = 255 // of names and descriptions

// ec2ID derives an ID in EC2's format, such as sg-0123456789abcdef0.
func ec2ID(prefix, from string) string {
	sum := sha256.Sum256([]byte(from))
	return prefix + hex.EncodeToString(sum[:])[:17]
}

func createSecurityGroup(_ context.Context, s *state.State, in *ec2.CreateSecurityGroupInput) (_ *ec2.CreateSecurityGroupOutput, err error) {
	g := records.SecurityGroup{Name: in.GroupName, Description: in.Description, VPC: cmp.Or(in.VpcId, localVPC)}
	switch {
	case len(g.Name) > maxEC2Text || len(g.Description) > maxEC2Text:
		return nil, ec2.Invalid.New("GroupName and GroupDescription can have at most %d characters", maxEC2Text)
	case strings.HasPrefix(g.Name, "sg-"):
		return nil, ec2.Invalid.New("GroupName must not begin with sg-")
	case !strings.HasPrefix(g.VPC, vpcPrefix) || !identifier.MatchString(g.VPC) || len(g.VPC) > maxEC2Text:
		return nil, ec2.VPCNotFound.New("%q is not the ID of a VPC; example: %s", g.VPC, localVPC)
	}
	n := &records.Network{Name: ec2ID("sg-", api.NewID()), Group: g}
	n.Rules = []records.Rule{{ID: newRuleID(), Egress: true, Protocol: records.AllProtocols, From: -1, To: -1, CIDR: "0.0.0.0/0"}}
	if n.Tags, err = specifiedTags(in.TagSpecifications, "security-group"); err != nil {
		return nil, err
	}
	s = s.Begin()
	defer s.End(&err)
	for _, other := range s.Networks().Rows {
		if is := attributesOf(other); strings.EqualFold(is.Name, g.Name) && is.VPC == g.VPC {
			return nil, ec2.DuplicateGroup.New("The security group %q already exists for VPC %s", g.Name, g.VPC)
		}
	}
	return &ec2.CreateSecurityGroupOutput{GroupId: n.Name, Tags: renderEC2Tags(n.Tags), SecurityGroupArn: ec2ARN(s, "security-group", n.Name)}, s.Networks().Put(n.Name, n)
}

// attributesOf also covers the networks that `cachesrv service allow` has defined.
func attributesOf(n *records.Network) records.SecurityGroup {
	return cmp.Or(n.Group, records.SecurityGroup{Name: n.Name, Description: "Defined with cachesrv service allow", VPC: localVPC})
}

// securityGroups returns the named networks whose names do not make them subnets or VPCs.
func securityGroups(s *state.State) []*records.Network {
	return slices.DeleteFunc(s.Networks().All(), func(n *records.Network) bool {
		return strings.HasPrefix(n.Name, subnetPrefix) || strings.HasPrefix(n.Name, vpcPrefix)
	})
}

// findSecurityGroup finds a group by its ID, or by its name in the default VPC.
func findSecurityGroup(s *state.State, id, name string) (*records.Network, error) {
	if id == "" && name == "" {
		return nil, ec2.MissingParameter.New("The request must contain the parameter GroupId or GroupName")
	}
	for _, n := range securityGroups(s) {
		if g := attributesOf(n); strings.EqualFold(n.Name, id) || id == "" && g.VPC == localVPC && strings.EqualFold(g.Name, name) {
			return n, nil
		}
	}
	return nil, ec2.GroupNotFound.New("The security group %q does not exist", cmp.Or(id, name))
}

func deleteSecurityGroup(_ context.Context, s *state.State, in *ec2.DeleteSecurityGroupInput) (_ *ec2.Done, err error) {
	s = s.Begin()
	defer s.End(&err)
	n, err := findSecurityGroup(s, in.GroupId, in.GroupName)
	if err != nil {
		return nil, err
	}
	if user := cmp.Or(strings.Join(limitedBy(s, n.Name), ", "), referrerOf(s, n.Name)); user != "" {
		return nil, ec2.DependencyViolation.New("resource %s has a dependent object: %s", n.Name, user)
	}
	return succeeded, s.Networks().Remove(n.Name)
}

// referrerOf returns another group with a rule that refers to a group, or "".
func referrerOf(s *state.State, id string) string {
	for _, n := range s.Networks().All() {
		if n.Name != id && slices.ContainsFunc(n.Rules, func(r records.Rule) bool { return r.Group == id }) {
			return n.Name
		}
	}
	return ""
}

func describeSecurityGroups(_ context.Context, s *state.State, in *ec2.DescribeSecurityGroupsInput) (*ec2.DescribeSecurityGroupsOutput, error) {
	var all []ec2.SecurityGroup
	for _, n := range securityGroups(s) {
		g := attributesOf(n)
		all = append(all, ec2.SecurityGroup{GroupId: n.Name, GroupName: g.Name, Description: g.Description, VpcId: g.VPC, OwnerId: state.Account,
			SecurityGroupArn: ec2ARN(s, "security-group", n.Name), IpPermissions: ingress.permissions(n), IpPermissionsEgress: egress.permissions(n), Tags: renderEC2Tags(n.Tags)})
	}
	all, err := pick(all, in.GroupIds, func(g ec2.SecurityGroup) string { return g.GroupId }, ec2.GroupNotFound)
	if err != nil {
		return nil, err
	}
	if all, err = pick(all, in.GroupNames, func(g ec2.SecurityGroup) string { return g.GroupName }, ec2.GroupNotFound); err != nil {
		return nil, err
	}
	all, err = ec2.Select(all, in.Filters, securityGroupFields)
	return &ec2.DescribeSecurityGroupsOutput{SecurityGroups: all}, err
}

func securityGroupFields(g ec2.SecurityGroup) (ec2.Fields, []ec2.Tag) {
	fields := ec2.Fields{"group-id": {g.GroupId}, "group-name": {g.GroupName}, "description": {g.Description}, "vpc-id": {g.VpcId}, "owner-id": {g.OwnerId}}
	for prefix, list := range map[string][]ec2.IpPermission{"ip-permission.": g.IpPermissions, "egress.ip-permission.": g.IpPermissionsEgress} {
		var protocols, from, to, blocks, groups []string
		for _, p := range list {
			protocols, from, to = append(protocols, p.IpProtocol), append(from, strconv.Itoa(value(p.FromPort, -1))), append(to, strconv.Itoa(value(p.ToPort, -1)))
			for _, r := range p.IpRanges {
				blocks = append(blocks, r.CidrIp)
			}
			for _, peer := range p.UserIdGroupPairs {
				groups = append(groups, peer.GroupId)
			}
		}
		fields[prefix+"protocol"], fields[prefix+"from-port"], fields[prefix+"to-port"] = protocols, from, to
		fields[prefix+"cidr"], fields[prefix+"group-id"] = blocks, groups
	}
	return fields, g.Tags
}

//go:build linux

// VPCs, subnets and zones in EC2's API. They cannot be created: they are built in, or named networks, or IDs that other
// records mention.

package actions

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/service/internal/ec2"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

const (
	vpcPrefix    = "vpc-"
	subnetPrefix = "subnet-"
	// loopbackBlock is the CIDR block of a VPC without assigned networks. Rules often copy a VPC's block, so it must not
	// admit more than the operator has chosen.
	loopbackBlock = "127.0.0.0/8"
)

// defaultSubnets has one subnet for each of the first three zones.
var defaultSubnets = []string{"subnet-local-a", "subnet-local-b", "subnet-local-c"}

// subnetZone returns the zone of the subnet at an index of its subnet group.
func subnetZone(s *state.State, id string, index int) string {
	if at := slices.Index(defaultSubnets, id); at >= 0 {
		index = at
	}
	return s.Zones()[index%3]
}

// blocksOf returns the CIDR blocks and tags of a VPC or subnet. Without assigned networks, it has the fallback.
func blocksOf(s *state.State, id string, fallback ...string) ([]string, []ec2.Tag) {
	if n := s.Networks().Rows[strings.ToLower(id)]; n != nil && len(n.Networks) > 0 {
		return cidrBlocks(n), renderEC2Tags(n.Tags)
	}
	return fallback, nil
}

func vpcs(s *state.State) (all []ec2.Vpc) {
	ids := []string{localVPC}
	for _, n := range s.Networks().Rows {
		if ids = append(ids, attributesOf(n).VPC); strings.HasPrefix(n.Name, vpcPrefix) {
			ids = append(ids, n.Name)
		}
	}
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		blocks, tags := blocksOf(s, id, loopbackBlock)
		v := ec2.Vpc{VpcId: id, OwnerId: state.Account, State: records.StatusAvailable, IsDefault: id == localVPC, CidrBlock: blocks[0], Tags: tags}
		for _, block := range blocks {
			v.CidrBlockAssociationSet = append(v.CidrBlockAssociationSet, ec2.CidrBlockAssociation{AssociationId: ec2ID("vpc-cidr-assoc-", id+" "+block),
				CidrBlock: block, CidrBlockState: &ec2.CidrBlockState{State: "associated"}})
		}
		all = append(all, v)
	}
	return all
}

func vpcID(v ec2.Vpc) string { return v.VpcId }

func describeVpcs(_ context.Context, s *state.State, in *ec2.DescribeVpcsInput) (*ec2.DescribeVpcsOutput, error) {
	all, err := pick(vpcs(s.Pin()), in.VpcIds, vpcID, ec2.VPCNotFound)
	if err != nil {
		return nil, err
	}
	all, err = ec2.Select(all, in.Filters, func(v ec2.Vpc) (ec2.Fields, []ec2.Tag) {
		isDefault, block := []string{strconv.FormatBool(v.IsDefault)}, []string{v.CidrBlock}
		return ec2.Fields{"vpc-id": {v.VpcId}, "state": {v.State}, "owner-id": {v.OwnerId}, "is-default": isDefault, "isDefault": isDefault, "cidr": block, "cidr-block": block}, v.Tags
	})
	return &ec2.DescribeVpcsOutput{Vpcs: all}, err
}

// describeVpcAttribute reports each attribute as disabled: a VPC has no resolver and no metrics of its own.
func describeVpcAttribute(_ context.Context, s *state.State, in *ec2.DescribeVpcAttributeInput) (*ec2.DescribeVpcAttributeOutput, error) {
	out := &ec2.DescribeVpcAttributeOutput{VpcId: in.VpcId}
	switch in.Attribute {
	case "enableDnsSupport":
		out.EnableDnsSupport = &ec2.Attribute{}
	case "enableDnsHostnames":
		out.EnableDnsHostnames = &ec2.Attribute{}
	default:
		out.EnableNetworkAddressUsageMetrics = &ec2.Attribute{}
	}
	_, err := pick(vpcs(s.Pin()), []string{in.VpcId}, vpcID, ec2.VPCNotFound)
	return out, err
}

func describeSubnets(_ context.Context, s *state.State, in *ec2.DescribeSubnetsInput) (*ec2.DescribeSubnetsOutput, error) {
	s = s.Pin()
	vpcBlocks, _ := blocksOf(s, localVPC, loopbackBlock)
	var all []ec2.Subnet
	seen := map[string]bool{}
	add := func(ids []string) {
		for i, id := range ids {
			if seen[strings.ToLower(id)] {
				continue
			}
			seen[strings.ToLower(id)] = true
			blocks, tags := blocksOf(s, id, vpcBlocks...)
			all = append(all, ec2.Subnet{SubnetId: id, SubnetArn: ec2ARN(s, "subnet", id), VpcId: localVPC, OwnerId: state.Account, State: records.StatusAvailable,
				AvailabilityZone: subnetZone(s, id, i), DefaultForAz: slices.Contains(defaultSubnets, id), CidrBlock: blocks[0], Tags: tags})
		}
	}
	add(defaultSubnets)
	for _, g := range s.SubnetGroups().All() {
		add(g.Subnets)
	}
	for _, c := range s.ServerlessCaches().All() {
		add(c.Serverless.Subnets)
	}
	var named []string
	for _, n := range s.Networks().All() {
		if strings.HasPrefix(n.Name, subnetPrefix) {
			named = append(named, n.Name)
		}
	}
	add(named)
	all, err := pick(all, in.SubnetIds, func(n ec2.Subnet) string { return n.SubnetId }, ec2.SubnetNotFound)
	if err != nil {
		return nil, err
	}
	all, err = ec2.Select(all, in.Filters, func(n ec2.Subnet) (ec2.Fields, []ec2.Tag) {
		zone, isDefault, block := []string{n.AvailabilityZone}, []string{strconv.FormatBool(n.DefaultForAz)}, []string{n.CidrBlock}
		return ec2.Fields{"subnet-id": {n.SubnetId}, "vpc-id": {n.VpcId}, "state": {n.State}, "owner-id": {n.OwnerId}, "availability-zone": zone, "availabilityZone": zone,
			"default-for-az": isDefault, "defaultForAz": isDefault, "cidr-block": block, "cidrBlock": block}, n.Tags
	})
	return &ec2.DescribeSubnetsOutput{Subnets: all}, err
}

func describeAvailabilityZones(_ context.Context, s *state.State, in *ec2.DescribeAvailabilityZonesInput) (*ec2.DescribeAvailabilityZonesOutput, error) {
	s = s.Pin()
	if err := checkZones(s, in.ZoneNames...); err != nil {
		return nil, err
	}
	names := in.ZoneNames
	if len(names) == 0 {
		names = s.Zones()
	}
	var all []ec2.AvailabilityZone
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		region := s.Options.Region
		if records.IsZoneName(name) {
			region = name[:len(name)-1]
		}
		all = append(all, ec2.AvailabilityZone{ZoneName: name, ZoneId: name, ZoneType: "availability-zone", State: records.StatusAvailable,
			OptInStatus: "opt-in-not-required", RegionName: region, GroupName: region})
	}
	all, err := ec2.Select(all, in.Filters, func(z ec2.AvailabilityZone) (ec2.Fields, []ec2.Tag) {
		return ec2.Fields{"zone-name": {z.ZoneName}, "zone-id": {z.ZoneId}, "zone-type": {z.ZoneType}, "state": {z.State},
			"opt-in-status": {z.OptInStatus}, "region-name": {z.RegionName}, "group-name": {z.GroupName}}, nil
	})
	return &ec2.DescribeAvailabilityZonesOutput{AvailabilityZones: all}, err
}

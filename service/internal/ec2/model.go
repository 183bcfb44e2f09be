// Package ec2 has the supported part of the EC2 API: security groups, and descriptions of VPCs, subnets and zones.
// The tags of the fields are explained in package api, which serves it.
package ec2

import "github.com/cachesrv/cachesrv/service/api"

// Model is the API of EC2.
var Model = &api.Model{
	Name: "EC2", Version: "2016-11-15", Namespace: "http://ec2.amazonaws.com/doc/2016-11-15/", EC2: true,
	Actions: []*api.Action{
		api.NewAction[AuthorizeSecurityGroupEgressInput, AuthorizeOutput]("AuthorizeSecurityGroupEgress"),
		api.NewAction[AuthorizeSecurityGroupIngressInput, AuthorizeOutput]("AuthorizeSecurityGroupIngress"),
		api.NewAction[CreateSecurityGroupInput, CreateSecurityGroupOutput]("CreateSecurityGroup"),
		api.NewAction[CreateTagsInput, Done]("CreateTags"),
		api.NewAction[DeleteSecurityGroupInput, Done]("DeleteSecurityGroup"),
		api.NewAction[DeleteTagsInput, Done]("DeleteTags"),
		api.NewAction[DescribeAvailabilityZonesInput, DescribeAvailabilityZonesOutput]("DescribeAvailabilityZones"),
		api.NewAction[ListInput, DescribeNetworkInterfacesOutput]("DescribeNetworkInterfaces"),
		api.NewAction[ListInput, DescribeRouteTablesOutput]("DescribeRouteTables"),
		api.NewAction[DescribeSecurityGroupRulesInput, DescribeSecurityGroupRulesOutput]("DescribeSecurityGroupRules"),
		api.NewAction[DescribeSecurityGroupsInput, DescribeSecurityGroupsOutput]("DescribeSecurityGroups"),
		api.NewAction[DescribeSubnetsInput, DescribeSubnetsOutput]("DescribeSubnets"),
		api.NewAction[DescribeVpcAttributeInput, DescribeVpcAttributeOutput]("DescribeVpcAttribute"),
		api.NewAction[DescribeVpcsInput, DescribeVpcsOutput]("DescribeVpcs"),
		api.NewAction[ModifySecurityGroupRulesInput, Done]("ModifySecurityGroupRules"),
		api.NewAction[RevokeSecurityGroupEgressInput, Done]("RevokeSecurityGroupEgress"),
		api.NewAction[RevokeSecurityGroupIngressInput, Done]("RevokeSecurityGroupIngress"),
		api.NewAction[UpdateRuleDescriptionsInput, Done]("UpdateSecurityGroupRuleDescriptionsEgress"),
		api.NewAction[UpdateRuleDescriptionsInput, Done]("UpdateSecurityGroupRuleDescriptionsIngress"),
	},
}

// The errors that clients distinguish.
var (
	Invalid             = api.Fault{Code: "InvalidParameterValue"}
	InvalidID           = api.Fault{Code: "InvalidID"}
	MissingParameter    = api.Fault{Code: "MissingParameter"}
	GroupNotFound       = api.Fault{Code: "InvalidGroup.NotFound"}
	DuplicateGroup      = api.Fault{Code: "InvalidGroup.Duplicate"}
	DependencyViolation = api.Fault{Code: "DependencyViolation"}
	RuleNotFound        = api.Fault{Code: "InvalidSecurityGroupRuleId.NotFound"}
	PermissionNotFound  = api.Fault{Code: "InvalidPermission.NotFound"}
	DuplicatePermission = api.Fault{Code: "InvalidPermission.Duplicate"}
	TooManyRules        = api.Fault{Code: "RulesPerSecurityGroupLimitExceeded"}
	SubnetNotFound      = api.Fault{Code: "InvalidSubnetID.NotFound"}
	VPCNotFound         = api.Fault{Code: "InvalidVpcID.NotFound"}
)

// What several actions share.
type (
	Done struct {
		Return bool `ec2:"return"`
	}
	Filter struct {
		Name   string   `required:"true"`
		Values []string `ec2:"value" item:"item"`
	}
	Tag struct {
		Key   string  `ec2:"key"`
		Value *string `ec2:"value"` // without one, DeleteTags deletes the tag whatever its value
	}
	TagSpecification struct {
		ResourceType string
		Tags         []Tag `ec2:"tag" item:"item"`
	}
	CreateTagsInput struct {
		Resources []string `ec2:"resourceId" item:"item" required:"true"`
		Tags      []Tag    `ec2:"tag" item:"item" required:"true"`
	}
	DeleteTagsInput struct {
		Resources []string `ec2:"resourceId" item:"item" required:"true"`
		Tags      []Tag    `ec2:"tag" item:"item"`
	}
)

// Security groups.
type (
	CreateSecurityGroupInput struct {
		GroupName         string `required:"true"`
		Description       string `ec2:"groupDescription" required:"true"`
		VpcId             string
		TagSpecifications []TagSpecification `ec2:"tagSpecification" item:"item"`
	}
	CreateSecurityGroupOutput struct {
		GroupId          string `ec2:"groupId"`
		Tags             []Tag  `ec2:"tagSet" item:"item"`
		SecurityGroupArn string `ec2:"securityGroupArn"`
	}
	DeleteSecurityGroupInput    struct{ GroupId, GroupName string }
	DescribeSecurityGroupsInput struct {
		GroupIds   []string `ec2:"groupId" item:"item"`
		GroupNames []string `ec2:"groupName" item:"item"`
		Filters    []Filter `ec2:"filter" item:"item"`
		NextToken  string
		MaxResults *int `most:"1000"`
	}
	DescribeSecurityGroupsOutput struct {
		SecurityGroups []SecurityGroup `ec2:"securityGroupInfo" item:"item"`
		NextToken      string          `ec2:"nextToken"`
	}
	SecurityGroup struct {
		GroupId             string         `ec2:"groupId"`
		GroupName           string         `ec2:"groupName"`
		Description         string         `ec2:"groupDescription"`
		VpcId               string         `ec2:"vpcId"`
		OwnerId             string         `ec2:"ownerId"`
		SecurityGroupArn    string         `ec2:"securityGroupArn"`
		IpPermissions       []IpPermission `ec2:"ipPermissions" item:"item"`
		IpPermissionsEgress []IpPermission `ec2:"ipPermissionsEgress" item:"item"`
		Tags                []Tag          `ec2:"tagSet" item:"item"`
	}
)

// Rules. An IpPermission has one rule for each of its peers.
type (
	IpPermission struct {
		IpProtocol       string            `ec2:"ipProtocol"`
		FromPort         *int              `ec2:"fromPort"`
		ToPort           *int              `ec2:"toPort"`
		IpRanges         []IpRange         `ec2:"ipRanges" item:"item"`
		Ipv6Ranges       []Ipv6Range       `ec2:"ipv6Ranges" item:"item"`
		UserIdGroupPairs []UserIdGroupPair `ec2:"groups" item:"item"`
		PrefixListIds    []PrefixListId    `ec2:"prefixListIds" item:"item"`
	}
	IpRange struct {
		CidrIp      string `ec2:"cidrIp"`
		Description string `ec2:"description"`
	}
	Ipv6Range struct {
		CidrIpv6    string `ec2:"cidrIpv6"`
		Description string `ec2:"description"`
	}
	UserIdGroupPair struct {
		GroupId     string `ec2:"groupId"`
		GroupName   string `ec2:"groupName"`
		UserId      string `ec2:"userId"`
		Description string `ec2:"description"`
	}
	PrefixListId struct{ PrefixListId, Description string }

	AuthorizeSecurityGroupIngressInput struct {
		GroupId, GroupName string
		IpPermissions      []IpPermission `ec2:"ipPermissions" item:"item"`
		IpProtocol         string         // with the next three, an alternative to IpPermissions
		FromPort, ToPort   *int
		CidrIp             string
		TagSpecifications  []TagSpecification `ec2:"tagSpecification" item:"item"`
	}
	AuthorizeSecurityGroupEgressInput = AuthorizeSecurityGroupIngressInput
	AuthorizeOutput                   struct {
		Return             bool                `ec2:"return"`
		SecurityGroupRules []SecurityGroupRule `ec2:"securityGroupRuleSet" item:"item"`
	}
	RevokeSecurityGroupIngressInput struct {
		GroupId, GroupName   string
		SecurityGroupRuleIds []string       `ec2:"securityGroupRuleId" item:"item"`
		IpPermissions        []IpPermission `ec2:"ipPermissions" item:"item"`
		IpProtocol           string
		FromPort, ToPort     *int
		CidrIp               string
	}
	RevokeSecurityGroupEgressInput = RevokeSecurityGroupIngressInput

	ModifySecurityGroupRulesInput struct {
		GroupId            string                    `required:"true"`
		SecurityGroupRules []SecurityGroupRuleUpdate `ec2:"securityGroupRule" item:"item" required:"true"`
	}
	SecurityGroupRuleUpdate struct {
		SecurityGroupRuleId string                    `required:"true"`
		SecurityGroupRule   *SecurityGroupRuleRequest `required:"true"`
	}
	SecurityGroupRuleRequest struct {
		IpProtocol                                          string
		FromPort, ToPort                                    *int
		CidrIpv4, CidrIpv6, PrefixListId, ReferencedGroupId string
		Description                                         string
	}
	UpdateRuleDescriptionsInput struct {
		GroupId, GroupName string
		IpPermissions      []IpPermission `ec2:"ipPermissions" item:"item" required:"true"`
	}

	DescribeSecurityGroupRulesInput struct {
		SecurityGroupRuleIds []string `ec2:"securityGroupRuleId" item:"item"`
		Filters              []Filter `ec2:"filter" item:"item"`
		NextToken            string
		MaxResults           *int `most:"1000"`
	}
	DescribeSecurityGroupRulesOutput struct {
		SecurityGroupRules []SecurityGroupRule `ec2:"securityGroupRuleSet" item:"item"`
		NextToken          string              `ec2:"nextToken"`
	}
	SecurityGroupRule struct {
		SecurityGroupRuleId  string           `ec2:"securityGroupRuleId"`
		GroupId              string           `ec2:"groupId"`
		GroupOwnerId         string           `ec2:"groupOwnerId"`
		IsEgress             bool             `ec2:"isEgress"`
		IpProtocol           string           `ec2:"ipProtocol"`
		FromPort             int              `ec2:"fromPort"`
		ToPort               int              `ec2:"toPort"`
		CidrIpv4             string           `ec2:"cidrIpv4"`
		CidrIpv6             string           `ec2:"cidrIpv6"`
		ReferencedGroupInfo  *UserIdGroupPair `ec2:"referencedGroupInfo"`
		Description          string           `ec2:"description"`
		Tags                 []Tag            `ec2:"tagSet" item:"item"`
		SecurityGroupRuleArn string           `ec2:"securityGroupRuleArn"`
	}
)

// VPCs, subnets and zones.
type (
	DescribeVpcsInput struct {
		VpcIds     []string `ec2:"vpcId" item:"item"`
		Filters    []Filter `ec2:"filter" item:"item"`
		NextToken  string
		MaxResults *int `most:"1000"`
	}
	DescribeVpcsOutput struct {
		Vpcs      []Vpc  `ec2:"vpcSet" item:"item"`
		NextToken string `ec2:"nextToken"`
	}
	Vpc struct {
		VpcId                   string                 `ec2:"vpcId"`
		OwnerId                 string                 `ec2:"ownerId"`
		State                   string                 `ec2:"state"`
		IsDefault               bool                   `ec2:"isDefault"`
		CidrBlock               string                 `ec2:"cidrBlock"`
		CidrBlockAssociationSet []CidrBlockAssociation `ec2:"cidrBlockAssociationSet" item:"item"`
		Tags                    []Tag                  `ec2:"tagSet" item:"item"`
	}
	CidrBlockAssociation struct {
		AssociationId  string          `ec2:"associationId"`
		CidrBlock      string          `ec2:"cidrBlock"`
		CidrBlockState *CidrBlockState `ec2:"cidrBlockState"`
	}
	CidrBlockState struct {
		State string `ec2:"state"`
	}
	DescribeVpcAttributeInput struct {
		VpcId     string `required:"true"`
		Attribute string `required:"true" enum:"enableDnsSupport,enableDnsHostnames,enableNetworkAddressUsageMetrics"`
	}
	DescribeVpcAttributeOutput struct {
		VpcId                            string     `ec2:"vpcId"`
		EnableDnsSupport                 *Attribute `ec2:"enableDnsSupport"`
		EnableDnsHostnames               *Attribute `ec2:"enableDnsHostnames"`
		EnableNetworkAddressUsageMetrics *Attribute `ec2:"enableNetworkAddressUsageMetrics"`
	}
	Attribute struct {
		Value bool `ec2:"value"`
	}

	DescribeSubnetsInput struct {
		SubnetIds  []string `ec2:"subnetId" item:"item"`
		Filters    []Filter `ec2:"filter" item:"item"`
		NextToken  string
		MaxResults *int `most:"1000"`
	}
	DescribeSubnetsOutput struct {
		Subnets   []Subnet `ec2:"subnetSet" item:"item"`
		NextToken string   `ec2:"nextToken"`
	}
	Subnet struct {
		SubnetId         string `ec2:"subnetId"`
		SubnetArn        string `ec2:"subnetArn"`
		VpcId            string `ec2:"vpcId"`
		OwnerId          string `ec2:"ownerId"`
		State            string `ec2:"state"`
		AvailabilityZone string `ec2:"availabilityZone"`
		DefaultForAz     bool   `ec2:"defaultForAz"`
		CidrBlock        string `ec2:"cidrBlock"`
		Tags             []Tag  `ec2:"tagSet" item:"item"`
	}

	DescribeAvailabilityZonesInput struct {
		ZoneNames            []string `ec2:"zoneName" item:"item"`
		Filters              []Filter `ec2:"filter" item:"item"`
		AllAvailabilityZones *bool    // no zone needs an opt-in, so all are listed anyway
	}
	DescribeAvailabilityZonesOutput struct {
		AvailabilityZones []AvailabilityZone `ec2:"availabilityZoneInfo" item:"item"`
	}
	AvailabilityZone struct {
		ZoneName    string `ec2:"zoneName"`
		ZoneId      string `ec2:"zoneId"`
		ZoneType    string `ec2:"zoneType"`
		State       string `ec2:"zoneState"`
		OptInStatus string `ec2:"optInStatus"`
		RegionName  string `ec2:"regionName"`
		GroupName   string `ec2:"groupName"`
	}
)

// Resources that cannot exist here. Terraform lists them when it deletes a security group or reads a VPC.
type (
	ListInput struct {
		Filters    []Filter `ec2:"filter" item:"item"`
		MaxResults *int
	}
	DescribeNetworkInterfacesOutput struct {
		NetworkInterfaces []struct{} `ec2:"networkInterfaceSet" item:"item"`
	}
	DescribeRouteTablesOutput struct {
		RouteTables []struct{} `ec2:"routeTableSet" item:"item"`
	}
)

// The pages of security groups. Outbound rules are not shown, because they have no effect.

package console

import (
	"cmp"
	"fmt"
	"net/url"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/ec2"
)

// describeSecurityGroups returns the groups with some IDs, or all.
func (v *visit) describeSecurityGroups(ids ...string) ([]ec2.SecurityGroup, error) {
	out, err := call[ec2.DescribeSecurityGroupsOutput](v, ec2.Model.Version, "DescribeSecurityGroups", &ec2.DescribeSecurityGroupsInput{GroupIds: ids})
	return orZero(out).SecurityGroups, err
}

func (v *visit) securityGroupOptions() (list []option, err error) {
	groups, err := v.describeSecurityGroups()
	for _, g := range groups {
		list = append(list, option{g.GroupId, g.GroupName})
	}
	return list, err
}

// securityGroupUsers returns the caches that use each group, by its ID.
func (v *visit) securityGroupUsers() (map[string][]string, error) {
	out, err := ask[api.DescribeAllowedNetworksOutput](v, "", "DescribeAllowedNetworks")
	users := map[string][]string{}
	for _, n := range orZero(out).AllowedNetworks {
		users[n.Name] = n.UsedBy
	}
	return users, err
}

// inboundRules returns the rules of all groups, by their IDs.
func (v *visit) inboundRules() (map[string][]ec2.SecurityGroupRule, error) {
	out, err := ask[ec2.DescribeSecurityGroupRulesOutput](v, ec2.Model.Version, "DescribeSecurityGroupRules")
	rules := map[string][]ec2.SecurityGroupRule{}
	for _, r := range orZero(out).SecurityGroupRules {
		if !r.IsEgress {
			rules[r.GroupId] = append(rules[r.GroupId], r)
		}
	}
	return rules, err
}

func sourceOf(r ec2.SecurityGroupRule) string {
	return cmp.Or(r.CidrIpv4, r.CidrIpv6, orZero(r.ReferencedGroupInfo).GroupId)
}

func (v *visit) securityGroups() (*screen, error) {
	groups, err := v.describeSecurityGroups()
	if err != nil {
		return nil, err
	}
	rules, err := v.inboundRules()
	if err != nil {
		return nil, err
	}
	users, err := v.securityGroupUsers()
	if err != nil {
		return nil, err
	}
	t := &table{Columns: []string{"Name", "ID", "Admits", "Used by"}, Empty: "No security groups."}
	for _, g := range groups {
		var sources []string
		for _, r := range rules[g.GroupId] {
			sources = append(sources, sourceOf(r))
		}
		name := linked(g.GroupName, link("security-group", "id", g.GroupId)).noted(g.Description)
		t.add(name, code(g.GroupId), prose(cmp.Or(strings.Join(sources, ", "), "no client")), listed(users[g.GroupId])).Actions = []form{
			removal(ec2.Model.Version, "DeleteSecurityGroup", "the security group "+g.GroupName, "GroupId", g.GroupId),
		}
	}
	create := form{Title: "Create a security group", Version: ec2.Model.Version, Action: "CreateSecurityGroup", Button: "Create security group",
		Fields: []field{input("GroupName", "Name"), input("GroupDescription", "Description")}}
	return &screen{Title: "Security groups", About: "A cache with security groups admits only clients from their networks.", Search: true, Sections: []section{{Table: t}, forms(create)}}, nil
}

func (v *visit) securityGroup() (*screen, error) {
	groups, err := v.describeSecurityGroups(v.query.Get("id"))
	if err != nil || len(groups) != 1 {
		return nil, cmp.Or(err, errNoPage)
	}
	g := &groups[0]
	rules, err := v.inboundRules()
	if err != nil {
		return nil, err
	}
	users, err := v.securityGroupUsers()
	if err != nil {
		return nil, err
	}
	t := &table{Columns: []string{"Source", "Ports", "Description"}, Empty: "No inbound rules: this group admits no client."}
	for _, r := range rules[g.GroupId] {
		t.add(code(sourceOf(r)), text(portsOf(r)), prose(r.Description)).Actions = []form{{
			Version: ec2.Model.Version, Action: "RevokeSecurityGroupIngress", Hidden: []string{"GroupId", g.GroupId, "SecurityGroupRuleId.1", r.SecurityGroupRuleId},
			Button: "Revoke", Confirm: "Revoke the access of " + sourceOf(r) + "? Clients that no longer match are disconnected.", Danger: true,
		}}
	}
	add := form{Title: "Add an inbound rule", Version: ec2.Model.Version, Action: "AuthorizeSecurityGroupIngress", Hidden: []string{"GroupId", g.GroupId, "IpProtocol", "tcp"}, Button: "Add rule", Fields: []field{
		input("CidrIp", "Network").help("Such as 10.1.0.0/16, or 10.1.2.3/32 for one address"),
		choice("_ports", "Ports", option{"0-65535", "all"}, option{"6379-6379", "6379 (Redis and Valkey)"}, option{"11211-11211", "11211 (Memcached)"}),
	}}
	facts := []fact{{"ID", code(g.GroupId)}, {"Used by", listed(users[g.GroupId])}, {"Description", prose(g.Description)}}
	return detail(g.GroupName, "Security groups", "security-groups", section{Facts: facts, Table: t, Forms: []form{add}}), nil
}

func portsOf(r ec2.SecurityGroupRule) string {
	switch {
	case r.IpProtocol == "-1":
		return "all"
	case r.FromPort == r.ToPort:
		return r.IpProtocol + " " + strconv.Itoa(r.FromPort)
	}
	return fmt.Sprintf("%s %d–%d", r.IpProtocol, r.FromPort, r.ToPort)
}

// portRange converts the choice of ports.
func portRange(form url.Values) {
	if from, to, is := strings.Cut(form.Get("_ports"), "-"); is {
		form.Set("FromPort", from)
		form.Set("ToPort", to)
	}
}

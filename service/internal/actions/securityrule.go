//go:build linux

// The rules of security groups. records.NetworkRules turns the inbound ones into each cache's allow-from.

package actions

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/ec2"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// direction has the actions that exist for inbound and for outbound rules. Its value is Rule.Egress.
type direction bool

const (
	ingress direction = false
	egress  direction = true
)

const maxRules = 2 * maxRanges // of a group, in both directions together

func newRuleID() string { return ec2ID("sgr-", api.NewID()) }

func ruleIndex(rules []records.Rule, id string) int {
	return slices.IndexFunc(rules, func(r records.Rule) bool { return r.ID == id })
}

// rulesOf returns a group's rules, preceded by one for each range that `cachesrv service allow` has assigned to it.
func rulesOf(n *records.Network) (list []records.Rule) {
	for _, block := range cidrBlocks(n) {
		list = append(list, records.Rule{ID: ec2ID("sgr-", n.Name+" "+block), Protocol: records.AllProtocols, From: -1, To: -1, CIDR: block})
	}
	return append(list, n.Rules...)
}

// cidrBlocks returns the ranges of a named network, in the same order, as CIDR blocks.
func cidrBlocks(n *records.Network) (list []string) {
	for _, p := range config.Networks(strings.Join(n.Networks, " ")) {
		list = append(list, p.String())
	}
	return list
}

// sameTraffic reports whether two rules differ only in their IDs, descriptions and tags.
func sameTraffic(a, b records.Rule) bool {
	return a.Egress == b.Egress && a.Protocol == b.Protocol && a.From == b.From && a.To == b.To && a.CIDR == b.CIDR && a.Group == b.Group
}

var protocolNames = map[string]string{"all": records.AllProtocols, "6": records.TCP, "17": "udp", "1": "icmp", "58": "icmpv6"}

// parseRule validates a rule. The result has no ID.
func (d direction) parseRule(s *state.State, in ec2.SecurityGroupRuleRequest) (r records.Rule, err error) {
	protocol := strings.ToLower(in.IpProtocol)
	r = records.Rule{Egress: bool(d), Protocol: cmp.Or(protocolNames[protocol], protocol), From: value(in.FromPort, -1), To: value(in.ToPort, -1), Description: in.Description}
	switch r.Protocol {
	case records.TCP, "udp":
		if r.From < 0 || r.From > r.To || r.To > 65535 {
			return r, ec2.Invalid.New("A rule for %s needs FromPort and ToPort with 0 <= FromPort <= ToPort <= 65535", r.Protocol)
		}
	case "icmp", "icmpv6": // the ports are a type and a code
	default:
		if n, err := strconv.Atoi(r.Protocol); err != nil || n < -1 || n > 255 || strconv.Itoa(n) != r.Protocol {
			return r, ec2.Invalid.New("%q is not an IP protocol: use tcp, udp, icmp, a number, or -1 for all", in.IpProtocol)
		}
		r.From, r.To = -1, -1
	}
	peers := slices.DeleteFunc([]string{in.CidrIpv4, in.CidrIpv6, in.ReferencedGroupId}, func(peer string) bool { return peer == "" })
	switch {
	case in.PrefixListId != "":
		return r, ec2.Invalid.New("Prefix lists are not supported: use CIDR blocks")
	case len(r.Description) > maxEC2Text:
		return r, ec2.Invalid.New("The description of a rule can have at most %d characters", maxEC2Text)
	case len(peers) != 1:
		return r, ec2.Invalid.New("A rule needs exactly one CIDR block or security group")
	case in.ReferencedGroupId != "":
		n, err := findSecurityGroup(s, in.ReferencedGroupId, "")
		if err == nil {
			r.Group = n.Name
		}
		return r, err
	}
	block, err := netip.ParsePrefix(peers[0])
	if err != nil || block.Addr().Is4In6() {
		return r, ec2.Invalid.New("CIDR block %s is malformed; example: 10.1.0.0/16", peers[0])
	}
	r.CIDR = block.Masked().String()
	return r, nil
}

// parsePermissions returns a rule for each peer of each permission, and one for short unless it is empty.
func (d direction) parsePermissions(s *state.State, list []ec2.IpPermission, short ec2.SecurityGroupRuleRequest) (rules []records.Rule, err error) {
	var requests []ec2.SecurityGroupRuleRequest
	if short != (ec2.SecurityGroupRuleRequest{}) {
		requests = append(requests, short)
	}
	for _, p := range list {
		var peers []ec2.SecurityGroupRuleRequest
		for _, r := range p.IpRanges {
			peers = append(peers, ec2.SecurityGroupRuleRequest{CidrIpv4: r.CidrIp, Description: r.Description})
		}
		for _, r := range p.Ipv6Ranges {
			peers = append(peers, ec2.SecurityGroupRuleRequest{CidrIpv6: r.CidrIpv6, Description: r.Description})
		}
		for _, r := range p.PrefixListIds {
			peers = append(peers, ec2.SecurityGroupRuleRequest{PrefixListId: r.PrefixListId})
		}
		for _, r := range p.UserIdGroupPairs {
			n, err := findSecurityGroup(s, r.GroupId, r.GroupName)
			if err != nil {
				return nil, err
			}
			peers = append(peers, ec2.SecurityGroupRuleRequest{ReferencedGroupId: n.Name, Description: r.Description})
		}
		if len(peers) == 0 {
			return nil, ec2.Invalid.New("A permission needs a CIDR block or a security group")
		}
		for _, peer := range peers {
			peer.IpProtocol, peer.FromPort, peer.ToPort = p.IpProtocol, p.FromPort, p.ToPort
			requests = append(requests, peer)
		}
	}
	if len(requests) > maxRules {
		return nil, tooManyRules()
	}
	for _, request := range requests {
		r, err := d.parseRule(s, request)
		if err != nil {
			return nil, err
		}
		rules = append(rules, r)
	}
	return rules, nil
}

func tooManyRules() error {
	return ec2.TooManyRules.New("A security group can have at most %d rules", maxRules)
}

func duplicateRule(n *records.Network, r records.Rule) error {
	return ec2.DuplicatePermission.New("The rule for %s already exists in %s", cmp.Or(r.CIDR, r.Group), n.Name)
}

// changeSecurityGroup applies f to a copy of a group in a transaction, and stores it.
func changeSecurityGroup(s *state.State, id, name string, f func(s *state.State, n *records.Network) error) (err error) {
	s = s.Begin()
	defer s.End(&err)
	n, err := findSecurityGroup(s, id, name)
	if err != nil {
		return err
	}
	if _, err = s.Networks().Change(n.Name, func(n *records.Network) error { return f(s, n) }); err != nil {
		return err
	}
	if full := overfullGroup(s); full != "" {
		return ec2.TooManyRules.New("Security group %s would admit more than %d networks", full, maxRanges)
	}
	return nil
}

// overfullGroup returns a group that admits more than maxRanges networks, counting those of the groups that it refers
// to, or "". The setting allow-from has a limited length.
func overfullGroup(s *state.State) string {
	all := s.Networks()
	for _, n := range all.All() {
		count := len(n.Networks)
		for _, r := range n.Rules {
			if peer := all.Rows[r.Group]; peer != nil && !r.Egress {
				count += len(peer.Networks)
			} else if !r.Egress {
				count++
			}
		}
		if count > maxRanges {
			return n.Name
		}
	}
	return ""
}

func (d direction) authorize(_ context.Context, s *state.State, in *ec2.AuthorizeSecurityGroupIngressInput) (*ec2.AuthorizeOutput, error) {
	tags, err := specifiedTags(in.TagSpecifications, "security-group-rule")
	if err != nil {
		return nil, err
	}
	out := &ec2.AuthorizeOutput{Return: true}
	return out, changeSecurityGroup(s, in.GroupId, in.GroupName, func(s *state.State, n *records.Network) error {
		rules, err := d.parsePermissions(s, in.IpPermissions, ec2.SecurityGroupRuleRequest{IpProtocol: in.IpProtocol, FromPort: in.FromPort, ToPort: in.ToPort, CidrIpv4: in.CidrIp})
		switch {
		case err != nil:
			return err
		case len(rules) == 0:
			return ec2.MissingParameter.New("The request must contain IpPermissions, or IpProtocol and CidrIp")
		case len(n.Rules)+len(rules) > maxRules:
			return tooManyRules()
		}
		for _, r := range rules {
			if slices.ContainsFunc(rulesOf(n), func(old records.Rule) bool { return sameTraffic(old, r) }) {
				return duplicateRule(n, r)
			}
			r.ID, r.Tags = newRuleID(), tags
			n.Rules, out.SecurityGroupRules = append(n.Rules, r), append(out.SecurityGroupRules, renderRule(s, n, r))
		}
		return nil
	})
}

func (d direction) revoke(_ context.Context, s *state.State, in *ec2.RevokeSecurityGroupIngressInput) (*ec2.Done, error) {
	return succeeded, changeSecurityGroup(s, in.GroupId, in.GroupName, func(s *state.State, n *records.Network) error {
		rules, err := d.parsePermissions(s, in.IpPermissions, ec2.SecurityGroupRuleRequest{IpProtocol: in.IpProtocol, FromPort: in.FromPort, ToPort: in.ToPort, CidrIpv4: in.CidrIp})
		if err != nil {
			return err
		}
		if len(rules)+len(in.SecurityGroupRuleIds) == 0 {
			return ec2.MissingParameter.New("The request must contain SecurityGroupRuleIds or IpPermissions")
		}
		for _, id := range in.SecurityGroupRuleIds {
			if !removeRules(n, func(r records.Rule) bool { return r.ID == id && r.Egress == bool(d) }) {
				return ruleNotFound(id)
			}
		}
		for _, gone := range rules {
			if !removeRules(n, func(r records.Rule) bool { return sameTraffic(r, gone) }) {
				return permissionNotFound(n, gone)
			}
		}
		return nil
	})
}

// removeRules removes the rules and the assigned ranges that match, and reports whether there were any.
func removeRules(n *records.Network, matches func(records.Rule) bool) bool {
	all := rulesOf(n)
	for i, r := range slices.Backward(all[:len(all)-len(n.Rules)]) {
		if matches(r) {
			n.Networks = slices.Delete(n.Networks, i, i+1)
		}
	}
	n.Rules = slices.DeleteFunc(n.Rules, matches)
	return len(n.Networks)+len(n.Rules) < len(all)
}

func ruleNotFound(id string) error {
	return ec2.RuleNotFound.New("The security group rule ID %q does not exist", id)
}

func permissionNotFound(n *records.Network, r records.Rule) error {
	return ec2.PermissionNotFound.New("The specified rule for %s does not exist in %s", cmp.Or(r.CIDR, r.Group), n.Name)
}

// assignedRange is the error for an attempt to edit a rule that stands for a range of `cachesrv service allow`.
func assignedRange(n *records.Network, r records.Rule) error {
	return ec2.Invalid.New("%s was assigned to %s with cachesrv service allow: it can be revoked, but not modified", r.CIDR, n.Name)
}

func (d direction) updateDescriptions(_ context.Context, s *state.State, in *ec2.UpdateRuleDescriptionsInput) (*ec2.Done, error) {
	return succeeded, changeSecurityGroup(s, in.GroupId, in.GroupName, func(s *state.State, n *records.Network) error {
		rules, err := d.parsePermissions(s, in.IpPermissions, ec2.SecurityGroupRuleRequest{})
		for _, r := range rules {
			same := func(old records.Rule) bool { return sameTraffic(old, r) }
			switch at := slices.IndexFunc(n.Rules, same); {
			case at >= 0:
				n.Rules[at].Description = r.Description
			case slices.ContainsFunc(rulesOf(n), same):
				return assignedRange(n, r)
			default:
				return permissionNotFound(n, r)
			}
		}
		return err
	})
}

func modifySecurityGroupRules(_ context.Context, s *state.State, in *ec2.ModifySecurityGroupRulesInput) (*ec2.Done, error) {
	return succeeded, changeSecurityGroup(s, in.GroupId, "", func(s *state.State, n *records.Network) error {
		for _, update := range in.SecurityGroupRules {
			id, all := update.SecurityGroupRuleId, rulesOf(n)
			at := ruleIndex(n.Rules, id)
			if among := ruleIndex(all, id); among < 0 {
				return ruleNotFound(id)
			} else if at < 0 {
				return assignedRange(n, all[among])
			}
			r, err := direction(n.Rules[at].Egress).parseRule(s, *update.SecurityGroupRule)
			if err != nil {
				return err
			}
			if slices.ContainsFunc(all, func(other records.Rule) bool { return other.ID != id && sameTraffic(other, r) }) {
				return duplicateRule(n, r)
			}
			r.ID, r.Tags = id, n.Rules[at].Tags
			n.Rules[at] = r
		}
		return nil
	})
}

func describeSecurityGroupRules(_ context.Context, s *state.State, in *ec2.DescribeSecurityGroupRulesInput) (*ec2.DescribeSecurityGroupRulesOutput, error) {
	var all []ec2.SecurityGroupRule
	for _, n := range securityGroups(s) {
		for _, r := range rulesOf(n) {
			all = append(all, renderRule(s, n, r))
		}
	}
	all, err := pick(all, in.SecurityGroupRuleIds, func(r ec2.SecurityGroupRule) string { return r.SecurityGroupRuleId }, ec2.RuleNotFound)
	if err != nil {
		return nil, err
	}
	all, err = ec2.Select(all, in.Filters, func(r ec2.SecurityGroupRule) (ec2.Fields, []ec2.Tag) {
		return ec2.Fields{"group-id": {r.GroupId}, "security-group-rule-id": {r.SecurityGroupRuleId}}, r.Tags
	})
	return &ec2.DescribeSecurityGroupRulesOutput{SecurityGroupRules: all}, err
}

func renderRule(s *state.State, n *records.Network, r records.Rule) ec2.SecurityGroupRule {
	out := ec2.SecurityGroupRule{SecurityGroupRuleId: r.ID, GroupId: n.Name, GroupOwnerId: state.Account, IsEgress: r.Egress, IpProtocol: r.Protocol,
		FromPort: r.From, ToPort: r.To, Description: r.Description, Tags: renderEC2Tags(r.Tags), SecurityGroupRuleArn: ec2ARN(s, "security-group-rule", r.ID)}
	switch {
	case r.Group != "":
		out.ReferencedGroupInfo = &ec2.UserIdGroupPair{GroupId: r.Group, UserId: state.Account}
	case strings.Contains(r.CIDR, ":"):
		out.CidrIpv6 = r.CIDR
	default:
		out.CidrIpv4 = r.CIDR
	}
	return out
}

// permissions returns a group's rules of this direction, combined by protocol and ports.
func (d direction) permissions(n *records.Network) []ec2.IpPermission {
	list := []ec2.IpPermission{}
	for _, r := range rulesOf(n) {
		if r.Egress != bool(d) {
			continue
		}
		at := slices.IndexFunc(list, func(p ec2.IpPermission) bool {
			return p.IpProtocol == r.Protocol && value(p.FromPort, -1) == r.From && value(p.ToPort, -1) == r.To
		})
		if at < 0 {
			p := ec2.IpPermission{IpProtocol: r.Protocol, IpRanges: []ec2.IpRange{}, Ipv6Ranges: []ec2.Ipv6Range{}, UserIdGroupPairs: []ec2.UserIdGroupPair{}, PrefixListIds: []ec2.PrefixListId{}}
			if _, err := strconv.Atoi(r.Protocol); err != nil { // only the named protocols have ports
				p.FromPort, p.ToPort = &r.From, &r.To
			}
			at, list = len(list), append(list, p)
		}
		switch p := &list[at]; {
		case r.Group != "":
			p.UserIdGroupPairs = append(p.UserIdGroupPairs, ec2.UserIdGroupPair{GroupId: r.Group, UserId: state.Account, Description: r.Description})
		case strings.Contains(r.CIDR, ":"):
			p.Ipv6Ranges = append(p.Ipv6Ranges, ec2.Ipv6Range{CidrIpv6: r.CIDR, Description: r.Description})
		default:
			p.IpRanges = append(p.IpRanges, ec2.IpRange{CidrIp: r.CIDR, Description: r.Description})
		}
	}
	return list
}

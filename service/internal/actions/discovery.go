//go:build linux

// How tools discover the account and its resources: STS and the tagging API.

package actions

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/state"
	"github.com/cachesrv/cachesrv/service/internal/sts"
	"github.com/cachesrv/cachesrv/service/internal/tagging"
)

// STS returns the supported actions of STS. The service has one account and no IAM users, so every caller that has been
// authenticated is the account's root user.
func STS() api.Table {
	return api.Table{"GetCallerIdentity": api.Handle(func(context.Context, *sts.GetCallerIdentityInput) (*sts.GetCallerIdentityOutput, error) {
		return &sts.GetCallerIdentityOutput{UserId: state.Account, Account: state.Account, Arn: "arn:aws:iam::" + state.Account + ":root"}, nil
	})}
}

// Tagging returns the supported actions of the Resource Groups Tagging API.
func Tagging(s *state.State) api.Table {
	return api.Table{"GetResources": handle(s, getResources)}
}

// getResources lists untagged resources too, unlike AWS, so that an exporter finds every cache.
func getResources(_ context.Context, s *state.State, in *tagging.GetResourcesInput) (*tagging.GetResourcesOutput, error) {
	if value(in.IncludeComplianceDetails, false) {
		return nil, tagging.Invalid.New("IncludeComplianceDetails is not supported: there are no tag policies")
	}
	if len(in.ResourceARNList) > 0 && len(in.TagFilters)+len(in.ResourceTypeFilters) > 0 {
		return nil, tagging.Invalid.New("ResourceARNList cannot be combined with TagFilters or ResourceTypeFilters")
	}
	all, out := tagsByARN(s.Pin()), &tagging.GetResourcesOutput{}
	for _, arn := range slices.Sorted(maps.Keys(all)) {
		service, kind := resourceType(arn)
		switch {
		case len(in.ResourceARNList) > 0 && !slices.Contains(in.ResourceARNList, arn):
		case len(in.ResourceTypeFilters) > 0 && !slices.Contains(in.ResourceTypeFilters, service) && !slices.Contains(in.ResourceTypeFilters, service+":"+kind):
		case slices.ContainsFunc(in.TagFilters, func(f tagging.TagFilter) bool {
			v, has := all[arn][f.Key]
			return !has || len(f.Values) > 0 && !slices.Contains(f.Values, v)
		}):
		default:
			out.ResourceTagMappingList = append(out.ResourceTagMappingList, tagging.ResourceTagMapping{ResourceARN: arn, Tags: renderTags(all[arn])})
		}
	}
	return out, nil
}

// resourceType returns the two parts of a resource type such as elasticache:cluster.
func resourceType(arn string) (service, kind string) {
	parts := strings.Split(arn, ":")
	if parts[2] == "sns" { // the ARN of a topic has no type
		return "sns", "topic"
	}
	kind, _, _ = strings.Cut(parts[5], "/")
	return parts[2], kind
}

// tagsByARN returns all resources that can have tags.
func tagsByARN(s *state.State) map[string]map[string]string {
	all := map[string]map[string]string{}
	for _, c := range s.Clusters().Rows {
		all[s.ARN("cluster", c.ID)] = c.Tags
	}
	for _, c := range s.Groups().Rows {
		all[s.ARN("replicationgroup", c.ID)] = c.Tags
		for _, node := range c.NodeNames() {
			all[s.ARN("cluster", node)] = c.Tags
		}
	}
	for id, c := range s.ServerlessCaches().Rows {
		all[s.ARN(serverlessKind, id)] = c.Tags
	}
	for id, r := range s.ParameterGroups().Rows {
		all[s.ARN("parametergroup", id)] = r.Tags
	}
	for _, r := range s.Snapshots().Rows {
		all[snapshotARN(s, r)] = r.Tags
	}
	for id, r := range s.SubnetGroups().Rows {
		all[s.ARN("subnetgroup", id)] = r.Tags
	}
	for id, r := range s.Users().Rows {
		all[s.ARN("user", id)] = r.Tags
	}
	for id, r := range s.UserGroups().Rows {
		all[s.ARN("usergroup", id)] = r.Tags
	}
	for id, r := range s.Reservations().Rows {
		all[s.ARN(reservationKind, id)] = r.Tags
	}
	for id, r := range s.Topics().Rows {
		all[s.TopicARN(id)] = r.Tags
	}
	for _, r := range s.LogGroups().Rows {
		all[logGroupARN(s, r.Name)] = r.Tags
	}
	for _, r := range securityGroups(s) {
		all[ec2ARN(s, "security-group", r.Name)] = r.Tags
	}
	return all
}

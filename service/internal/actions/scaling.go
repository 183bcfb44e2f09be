//go:build linux

// Application Auto Scaling's actions.

package actions

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/api/autoscaling"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
	"github.com/cachesrv/cachesrv/service/metrics"
)

// AutoScaling returns the supported actions of Application Auto Scaling.
func AutoScaling(s *state.State) api.Table {
	return api.Table{
		"RegisterScalableTarget":    handle(s, registerScalableTarget),
		"DeregisterScalableTarget":  handle(s, deregisterScalableTarget),
		"DescribeScalableTargets":   handle(s, describeScalableTargets),
		"PutScalingPolicy":          handle(s, putScalingPolicy),
		"DeleteScalingPolicy":       handle(s, deleteScalingPolicy),
		"DescribeScalingPolicies":   handle(s, describeScalingPolicies),
		"PutScheduledAction":        handle(s, putScheduledAction),
		"DeleteScheduledAction":     handle(s, deleteScheduledAction),
		"DescribeScheduledActions":  handle(s, describeScheduledActions),
		"DescribeScalingActivities": handle(s, describeScalingActivities),
		"ListTagsForResource":       handle(s, listTagsOfScalable),
		"TagResource":               handle(s, tagScalable),
		"UntagResource":             handle(s, untagScalable),
	}
}

var errScalingInvalid, errScalingNotFound = autoscaling.ValidationException, autoscaling.ObjectNotFoundException

func scalingARN(s *state.State, kind, rest string) string {
	return strings.Join([]string{"arn:aws", kind, s.Options.Region, state.Account, rest}, ":")
}

// parseResource validates a resource ID and a dimension.
func parseResource(_ *state.State, resource, name string) (*dimension, string, error) {
	d := dimensionOf(name)
	if d == nil {
		return nil, "", errScalingInvalid.New("ScalableDimension must be %s, %s or %s, not %q.", dimensions[0].name, dimensions[1].name, dimensions[2].name, name)
	}
	resource = strings.ToLower(resource)
	if !strings.HasPrefix(resource, d.kind+"/") {
		return nil, "", errScalingInvalid.New("The ResourceId for %s must have the form %s/name, not %q.", d.name, d.kind, resource)
	}
	return d, resource, nil
}

// findTarget returns the scalable target of a resource.
func findTarget(s *state.State, resource, dimension string) (*records.ScalableTarget, error) {
	d, resource, err := parseResource(s, resource, dimension)
	if err != nil {
		return nil, err
	}
	t := &records.ScalableTarget{ScalableTarget: autoscaling.ScalableTarget{ResourceId: resource, ScalableDimension: d.name}}
	if t = s.Targets().Rows[t.ID()]; t == nil {
		return nil, errScalingNotFound.New("No scalable target found for service namespace: elasticache, resource ID: %s, scalable dimension: %s", resource, d.name)
	}
	return t, nil
}

func registerScalableTarget(_ context.Context, s *state.State, in *autoscaling.RegisterScalableTargetInput) (_ *autoscaling.RegisterScalableTargetOutput, err error) {
	s = s.Begin()
	defer s.End(&err)
	d, resource, err := parseResource(s, in.ResourceId, in.ScalableDimension)
	if err != nil {
		return nil, err
	}
	c := scaledCache(s, d, resource)
	switch {
	case c == nil:
		return nil, errScalingInvalid.New("%s does not exist.", resource)
	case d.name == shardsDimension && s.GlobalOf(c) != nil:
		return nil, errScalingInvalid.New("%s is a member of global datastore %s, whose shards cannot be scaled automatically.", resource, s.GlobalOf(c).ID)
	case d.name == shardsDimension && !c.Kind().Slotted:
		return nil, errScalingInvalid.New("%s is not in cluster mode, so it has one shard.", resource)
	case d.kind == "cache-cluster" && !c.Kind().Partitioned:
		return nil, errScalingInvalid.New("%s is a standalone %s cluster. Use a replication group for replicas.", resource, c.Engine)
	}
	t := &records.ScalableTarget{Tags: in.Tags, ScalableTarget: autoscaling.ScalableTarget{
		ServiceNamespace: in.ServiceNamespace, ResourceId: resource, ScalableDimension: d.name, MinCapacity: -1, MaxCapacity: -1, CreationTime: time.Now().UTC(),
		RoleARN:           "arn:aws:iam::" + state.Account + ":role/aws-service-role/elasticache.application-autoscaling.amazonaws.com/AWSServiceRoleForApplicationAutoScaling_ElastiCacheRG",
		ScalableTargetARN: scalingARN(s, "application-autoscaling", "scalable-target/"+api.NewID()), SuspendedState: &autoscaling.SuspendedState{},
	}}
	if old := s.Targets().Rows[t.ID()]; old != nil {
		t = new(*old)
	}
	t.MinCapacity, t.MaxCapacity, t.RoleARN = value(in.MinCapacity, t.MinCapacity), value(in.MaxCapacity, t.MaxCapacity), cmp.Or(in.RoleARN, t.RoleARN)
	if in.SuspendedState != nil {
		t.SuspendedState = in.SuspendedState
	}
	if err := d.bounds(t.MinCapacity, t.MaxCapacity); err != nil {
		return nil, err
	}
	return &autoscaling.RegisterScalableTargetOutput{ScalableTargetARN: t.ScalableTargetARN}, s.Targets().Put(t.ID(), t)
}

// changeTarget applies f to a scalable target.
func changeTarget(s *state.State, resource, dimension string, f func(t *records.ScalableTarget) error) (err error) {
	s = s.Begin()
	defer s.End(&err)
	t, err := findTarget(s, resource, dimension)
	if err == nil {
		_, err = s.Targets().Change(t.ID(), f)
	}
	return err
}

func deregisterScalableTarget(_ context.Context, s *state.State, in *autoscaling.DeregisterScalableTargetInput) (_ *autoscaling.DeregisterScalableTargetOutput, err error) {
	s = s.Begin()
	defer s.End(&err)
	t, err := findTarget(s, in.ResourceId, in.ScalableDimension)
	if err != nil {
		return nil, err
	}
	return nil, s.Targets().Remove(t.ID())
}

// scalables returns the targets that match a filter. An empty value matches all.
func scalables(s *state.State, dimension string, resources ...string) (list []*records.ScalableTarget) {
	for _, t := range s.Targets().All() {
		named := slices.ContainsFunc(resources, func(r string) bool { return r == "" || strings.EqualFold(r, t.ResourceId) })
		if (len(resources) == 0 || named) && (dimension == "" || dimension == t.ScalableDimension) {
			list = append(list, t)
		}
	}
	return list
}

func describeScalableTargets(_ context.Context, s *state.State, in *autoscaling.DescribeScalableTargetsInput) (*autoscaling.DescribeScalableTargetsOutput, error) {
	out := &autoscaling.DescribeScalableTargetsOutput{}
	for _, t := range scalables(s, in.ScalableDimension, in.ResourceIds...) {
		out.ScalableTargets = append(out.ScalableTargets, t.ScalableTarget)
	}
	return out, nil
}

func putScalingPolicy(_ context.Context, s *state.State, in *autoscaling.PutScalingPolicyInput) (*autoscaling.PutScalingPolicyOutput, error) {
	config := in.TargetTrackingScalingPolicyConfiguration
	if in.PolicyType != "" && in.PolicyType != "TargetTrackingScaling" || config == nil {
		return nil, errScalingInvalid.New("PolicyType must be TargetTrackingScaling, with a TargetTrackingScalingPolicyConfiguration.")
	}
	p := autoscaling.ScalingPolicy{
		PolicyName: in.PolicyName, ServiceNamespace: in.ServiceNamespace, ResourceId: strings.ToLower(in.ResourceId), ScalableDimension: in.ScalableDimension, PolicyType: "TargetTrackingScaling",
		TargetTrackingScalingPolicyConfiguration: config, Alarms: []autoscaling.Alarm{}, CreationTime: time.Now().UTC(),
		PolicyARN: scalingARN(s, "autoscaling", "scalingPolicy:"+api.NewID()+":resource/elasticache/"+strings.ToLower(in.ResourceId)+":policyName/"+in.PolicyName),
	}
	err := changeTarget(s, in.ResourceId, in.ScalableDimension, func(t *records.ScalableTarget) error {
		if err := checkTracking(t, config); err != nil {
			return err
		}
		at := slices.IndexFunc(t.Policies, func(old autoscaling.ScalingPolicy) bool { return old.PolicyName == p.PolicyName })
		if at < 0 {
			t.Policies = append(t.Policies, p)
			return nil
		}
		p.PolicyARN, p.CreationTime = t.Policies[at].PolicyARN, t.Policies[at].CreationTime
		t.Policies[at] = p
		return nil
	})
	if err != nil {
		return nil, err
	}
	return &autoscaling.PutScalingPolicyOutput{PolicyARN: p.PolicyARN, Alarms: p.Alarms}, nil
}

// checkTracking validates a target tracking policy.
func checkTracking(t *records.ScalableTarget, c *autoscaling.TargetTrackingScalingPolicyConfiguration) error {
	d := dimensionOf(t.ScalableDimension)
	switch p, custom := c.PredefinedMetricSpecification, c.CustomizedMetricSpecification; {
	case !(c.TargetValue > 0):
		return errScalingInvalid.New("TargetValue must be above 0, not %v.", c.TargetValue)
	case value(c.ScaleInCooldown, 0) < 0 || value(c.ScaleOutCooldown, 0) < 0:
		return errScalingInvalid.New("A cooldown must not be negative.")
	case (p == nil) == (custom == nil):
		return errScalingInvalid.New("A policy must have either a PredefinedMetricSpecification or a CustomizedMetricSpecification.")
	case p != nil && d.metrics[p.PredefinedMetricType].metric == "":
		return errScalingInvalid.New("Adding %s does not lower %s. Valid predefined metrics: %s.", d.unit, p.PredefinedMetricType, strings.Join(slices.Sorted(maps.Keys(d.metrics)), ", "))
	}
	if err := metrics.Check(measured(t, c)); err != nil {
		return errScalingInvalid.New("Invalid metric: %v", err)
	}
	return nil
}

func deleteScalingPolicy(_ context.Context, s *state.State, in *autoscaling.DeleteScalingPolicyInput) (*autoscaling.DeleteScalingPolicyOutput, error) {
	return nil, changeTarget(s, in.ResourceId, in.ScalableDimension, func(t *records.ScalableTarget) error {
		at := slices.IndexFunc(t.Policies, func(p autoscaling.ScalingPolicy) bool { return p.PolicyName == in.PolicyName })
		if at < 0 {
			return errScalingNotFound.New("Scaling policy %q not found.", in.PolicyName)
		}
		t.Policies = slices.Delete(t.Policies, at, at+1)
		return nil
	})
}

func describeScalingPolicies(_ context.Context, s *state.State, in *autoscaling.DescribeScalingPoliciesInput) (*autoscaling.DescribeScalingPoliciesOutput, error) {
	out := &autoscaling.DescribeScalingPoliciesOutput{}
	for _, t := range scalables(s, in.ScalableDimension, in.ResourceId) {
		for _, p := range t.Policies {
			if len(in.PolicyNames) == 0 || slices.Contains(in.PolicyNames, p.PolicyName) {
				out.ScalingPolicies = append(out.ScalingPolicies, p)
			}
		}
	}
	return out, nil
}

func putScheduledAction(_ context.Context, s *state.State, in *autoscaling.PutScheduledActionInput) (*autoscaling.PutScheduledActionOutput, error) {
	now := time.Now().UTC()
	return nil, changeTarget(s, in.ResourceId, in.ScalableDimension, func(t *records.ScalableTarget) error {
		a := records.ScheduledAction{Ran: now, ScheduledAction: autoscaling.ScheduledAction{
			ScheduledActionName: in.ScheduledActionName, ServiceNamespace: in.ServiceNamespace, ResourceId: t.ResourceId, ScalableDimension: t.ScalableDimension, CreationTime: now,
			ScheduledActionARN: scalingARN(s, "autoscaling", "scheduledAction:"+api.NewID()+":resource/elasticache/"+t.ResourceId+":scheduledActionName/"+in.ScheduledActionName),
		}}
		at := slices.IndexFunc(t.Actions, func(old records.ScheduledAction) bool { return old.ScheduledActionName == in.ScheduledActionName })
		if at < 0 {
			t.Actions, at = append(t.Actions, a), len(t.Actions)
		}
		a.ScheduledAction = t.Actions[at].ScheduledAction
		a.Schedule, a.Timezone = cmp.Or(in.Schedule, a.Schedule), cmp.Or(in.Timezone, a.Timezone)
		a.StartTime, a.EndTime = cmp.Or(in.StartTime, a.StartTime), cmp.Or(in.EndTime, a.EndTime)
		if in.ScalableTargetAction != nil {
			a.ScalableTargetAction = in.ScalableTargetAction
		}
		if _, err := scheduleOf(&a.ScheduledAction); err != nil {
			return errScalingInvalid.New("%v", err)
		}
		to := a.ScalableTargetAction
		if to == nil || to.MinCapacity == nil && to.MaxCapacity == nil {
			return errScalingInvalid.New("A scheduled action needs a ScalableTargetAction with MinCapacity, MaxCapacity or both.")
		}
		d := dimensionOf(t.ScalableDimension)
		if err := d.bounds(value(to.MinCapacity, d.min), value(to.MaxCapacity, d.max)); err != nil {
			return err
		}
		t.Actions[at] = a
		return nil
	})
}

func deleteScheduledAction(_ context.Context, s *state.State, in *autoscaling.DeleteScheduledActionInput) (*autoscaling.DeleteScheduledActionOutput, error) {
	return nil, changeTarget(s, in.ResourceId, in.ScalableDimension, func(t *records.ScalableTarget) error {
		at := slices.IndexFunc(t.Actions, func(a records.ScheduledAction) bool { return a.ScheduledActionName == in.ScheduledActionName })
		if at < 0 {
			return errScalingNotFound.New("Scheduled action %q not found.", in.ScheduledActionName)
		}
		t.Actions = slices.Delete(t.Actions, at, at+1)
		return nil
	})
}

func describeScheduledActions(_ context.Context, s *state.State, in *autoscaling.DescribeScheduledActionsInput) (*autoscaling.DescribeScheduledActionsOutput, error) {
	out := &autoscaling.DescribeScheduledActionsOutput{}
	for _, t := range scalables(s, in.ScalableDimension, in.ResourceId) {
		for _, a := range t.Actions {
			if len(in.ScheduledActionNames) == 0 || slices.Contains(in.ScheduledActionNames, a.ScheduledActionName) {
				out.ScheduledActions = append(out.ScheduledActions, a.ScheduledAction)
			}
		}
	}
	return out, nil
}

// describeScalingActivities lists the newest activity first. A finished activity has two entries, of which the later
// one counts.
func describeScalingActivities(_ context.Context, s *state.State, in *autoscaling.DescribeScalingActivitiesInput) (*autoscaling.DescribeScalingActivitiesOutput, error) {
	list := s.Activities.Those(func(a *records.Activity) bool {
		return (in.ResourceId == "" || strings.EqualFold(in.ResourceId, a.ResourceId)) && (in.ScalableDimension == "" || in.ScalableDimension == a.ScalableDimension)
	})
	out, seen := &autoscaling.DescribeScalingActivitiesOutput{}, map[string]bool{}
	for _, a := range slices.Backward(list) {
		if !seen[a.ActivityId] {
			seen[a.ActivityId] = true
			out.ScalingActivities = append(out.ScalingActivities, a.ScalingActivity)
		}
	}
	return out, nil
}

// targetByARN finds a scalable target.
func targetByARN(s *state.State, arn string) (*records.ScalableTarget, error) {
	for _, t := range s.Targets().Rows {
		if t.ScalableTargetARN == arn {
			return t, nil
		}
	}
	return nil, autoscaling.ResourceNotFoundException.New("Scalable target %q not found.", arn)
}

// changeScalingTags applies f to the tags of a scalable target.
func changeScalingTags(s *state.State, arn string, f func(tags map[string]string)) (err error) {
	s = s.Begin()
	defer s.End(&err)
	t, err := targetByARN(s, arn)
	if err != nil {
		return err
	}
	_, err = s.Targets().Change(t.ID(), func(t *records.ScalableTarget) error {
		if t.Tags == nil {
			t.Tags = map[string]string{}
		}
		f(t.Tags)
		return nil
	})
	return err
}

func listTagsOfScalable(_ context.Context, s *state.State, in *autoscaling.ListTagsForResourceInput) (*autoscaling.ListTagsForResourceOutput, error) {
	t, err := targetByARN(s, in.ResourceARN)
	if err != nil {
		return nil, err
	}
	tags := map[string]string{}
	maps.Copy(tags, t.Tags)
	return &autoscaling.ListTagsForResourceOutput{Tags: tags}, nil
}

func tagScalable(_ context.Context, s *state.State, in *autoscaling.TagResourceInput) (*autoscaling.TagResourceOutput, error) {
	err := changeScalingTags(s, in.ResourceARN, func(tags map[string]string) { maps.Copy(tags, in.Tags) })
	return nil, err
}

func untagScalable(_ context.Context, s *state.State, in *autoscaling.UntagResourceInput) (*autoscaling.UntagResourceOutput, error) {
	err := changeScalingTags(s, in.ResourceARN, func(tags map[string]string) {
		for _, key := range in.TagKeys {
			delete(tags, key)
		}
	})
	return nil, err
}

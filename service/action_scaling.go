//go:build linux

// Application Auto Scaling's actions.

package service

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/api/autoscaling"
	"github.com/cachesrv/cachesrv/service/metrics"
)

// ScalingActions are what the service can do of Application Auto Scaling's API.
func (s *Service) ScalingActions() api.Table {
	return api.Table{
		"RegisterScalableTarget":    api.Handle(s.registerScalableTarget),
		"DeregisterScalableTarget":  api.Handle(s.deregisterScalableTarget),
		"DescribeScalableTargets":   api.Handle(s.describeScalableTargets),
		"PutScalingPolicy":          api.Handle(s.putScalingPolicy),
		"DeleteScalingPolicy":       api.Handle(s.deleteScalingPolicy),
		"DescribeScalingPolicies":   api.Handle(s.describeScalingPolicies),
		"PutScheduledAction":        api.Handle(s.putScheduledAction),
		"DeleteScheduledAction":     api.Handle(s.deleteScheduledAction),
		"DescribeScheduledActions":  api.Handle(s.describeScheduledActions),
		"DescribeScalingActivities": api.Handle(s.describeScalingActivities),
		"ListTagsForResource":       api.Handle(s.listTagsOfScalable),
		"TagResource":               api.Handle(s.tagScalable),
		"UntagResource":             api.Handle(s.untagScalable),
	}
}

var wrongScaling, noScaling = autoscaling.ValidationException, autoscaling.ObjectNotFoundException

func (s *Service) scalingARN(kind, rest string) string {
	return strings.Join([]string{"arn:aws", kind, s.options.Region, account, rest}, ":")
}

// scaled checks what a request is about. s.mu is held.
func (s *Service) scaled(resource, name string) (*dimension, string, error) {
	d := dimensionOf(name)
	if d == nil {
		return nil, "", wrongScaling.New("ScalableDimension must be %s, %s or %s, not %q.", dimensions[0].name, dimensions[1].name, dimensions[2].name, name)
	}
	resource = strings.ToLower(resource)
	if !strings.HasPrefix(resource, d.kind+"/") {
		return nil, "", wrongScaling.New("The ResourceId for %s must have the form %s/name, not %q.", d.name, d.kind, resource)
	}
	return d, resource, nil
}

// target finds the row of a resource. s.mu is held.
func (s *Service) target(resource, dimension string) (*scalable, error) {
	d, resource, err := s.scaled(resource, dimension)
	if err != nil {
		return nil, err
	}
	t := &scalable{ScalableTarget: autoscaling.ScalableTarget{ResourceId: resource, ScalableDimension: d.name}}
	if t = s.targets.rows[t.id()]; t == nil {
		return nil, noScaling.New("No scalable target found for service namespace: elasticache, resource ID: %s, scalable dimension: %s", resource, d.name)
	}
	return t, nil
}

func (s *Service) registerScalableTarget(_ context.Context, in *autoscaling.RegisterScalableTargetInput) (*autoscaling.RegisterScalableTargetOutput, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	d, resource, err := s.scaled(in.ResourceId, in.ScalableDimension)
	if err != nil {
		return nil, err
	}
	c := s.scaledCache(d, resource)
	switch {
	case c == nil:
		return nil, wrongScaling.New("%s does not exist.", resource)
	case d.name == "elasticache:replication-group:NodeGroups" && !c.Cluster:
		return nil, wrongScaling.New("%s is not in cluster mode, so it has one shard.", resource)
	case d.kind == "cache-cluster" && !c.memcached():
		return nil, wrongScaling.New("%s is a standalone %s cluster. Use a replication group for replicas.", resource, c.Engine)
	}
	t := &scalable{Tags: in.Tags, ScalableTarget: autoscaling.ScalableTarget{
		ServiceNamespace: in.ServiceNamespace, ResourceId: resource, ScalableDimension: d.name, MinCapacity: -1, MaxCapacity: -1, CreationTime: time.Now().UTC(),
		RoleARN:           "arn:aws:iam::" + account + ":role/aws-service-role/elasticache.application-autoscaling.amazonaws.com/AWSServiceRoleForApplicationAutoScaling_ElastiCacheRG",
		ScalableTargetARN: s.scalingARN("application-autoscaling", "scalable-target/"+api.NewID()), SuspendedState: &autoscaling.SuspendedState{},
	}}
	if old := s.targets.rows[t.id()]; old != nil {
		t = new(*old)
	}
	t.MinCapacity, t.MaxCapacity, t.RoleARN = value(in.MinCapacity, t.MinCapacity), value(in.MaxCapacity, t.MaxCapacity), cmp.Or(in.RoleARN, t.RoleARN)
	if in.SuspendedState != nil {
		t.SuspendedState = in.SuspendedState
	}
	if err := d.bounds(t.MinCapacity, t.MaxCapacity); err != nil {
		return nil, err
	}
	return &autoscaling.RegisterScalableTargetOutput{ScalableTargetARN: t.ScalableTargetARN}, s.targets.put(t.id(), t)
}

// changeTarget records what f makes of a copy.
func (s *Service) changeTarget(resource, dimension string, f func(t *scalable) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	t, err := s.target(resource, dimension)
	if err == nil {
		_, err = s.targets.change(t.id(), f)
	}
	return err
}

func (s *Service) deregisterScalableTarget(_ context.Context, in *autoscaling.DeregisterScalableTargetInput) (*autoscaling.DeregisterScalableTargetOutput, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t, err := s.target(in.ResourceId, in.ScalableDimension)
	if err != nil {
		return nil, err
	}
	return nil, s.targets.remove(t.id())
}

// scalables gives those that a list asks for; what is "" does not matter.
func (s *Service) scalables(dimension string, resources ...string) (list []*scalable) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, t := range s.targets.all() {
		named := slices.ContainsFunc(resources, func(r string) bool { return r == "" || strings.EqualFold(r, t.ResourceId) })
		if (len(resources) == 0 || named) && (dimension == "" || dimension == t.ScalableDimension) {
			list = append(list, t)
		}
	}
	return list
}

func (s *Service) describeScalableTargets(_ context.Context, in *autoscaling.DescribeScalableTargetsInput) (*autoscaling.DescribeScalableTargetsOutput, error) {
	out := &autoscaling.DescribeScalableTargetsOutput{}
	for _, t := range s.scalables(in.ScalableDimension, in.ResourceIds...) {
		out.ScalableTargets = append(out.ScalableTargets, t.ScalableTarget)
	}
	return out, nil
}

func (s *Service) putScalingPolicy(_ context.Context, in *autoscaling.PutScalingPolicyInput) (*autoscaling.PutScalingPolicyOutput, error) {
	config := in.TargetTrackingScalingPolicyConfiguration
	if in.PolicyType != "" && in.PolicyType != "TargetTrackingScaling" || config == nil {
		return nil, wrongScaling.New("PolicyType must be TargetTrackingScaling, with a TargetTrackingScalingPolicyConfiguration.")
	}
	p := autoscaling.ScalingPolicy{
		PolicyName: in.PolicyName, ServiceNamespace: in.ServiceNamespace, ResourceId: strings.ToLower(in.ResourceId), ScalableDimension: in.ScalableDimension, PolicyType: "TargetTrackingScaling",
		TargetTrackingScalingPolicyConfiguration: config, Alarms: []autoscaling.Alarm{}, CreationTime: time.Now().UTC(),
		PolicyARN: s.scalingARN("autoscaling", "scalingPolicy:"+api.NewID()+":resource/elasticache/"+strings.ToLower(in.ResourceId)+":policyName/"+in.PolicyName),
	}
	err := s.changeTarget(in.ResourceId, in.ScalableDimension, func(t *scalable) error {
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

// checkTracking refuses a policy that could not be followed.
func checkTracking(t *scalable, c *autoscaling.TargetTrackingScalingPolicyConfiguration) error {
	d := dimensionOf(t.ScalableDimension)
	switch p, custom := c.PredefinedMetricSpecification, c.CustomizedMetricSpecification; {
	case !(c.TargetValue > 0):
		return wrongScaling.New("TargetValue must be above 0, not %v.", c.TargetValue)
	case value(c.ScaleInCooldown, 0) < 0 || value(c.ScaleOutCooldown, 0) < 0:
		return wrongScaling.New("A cooldown must not be negative.")
	case (p == nil) == (custom == nil):
		return wrongScaling.New("A policy must have either a PredefinedMetricSpecification or a CustomizedMetricSpecification.")
	case p != nil && d.metrics[p.PredefinedMetricType].metric == "":
		return wrongScaling.New("Adding %s does not lower %s. Valid predefined metrics: %s.", d.unit, p.PredefinedMetricType, strings.Join(slices.Sorted(maps.Keys(d.metrics)), ", "))
	}
	if err := metrics.Check(measured(t, c)); err != nil {
		return wrongScaling.New("Invalid metric: %v", err)
	}
	return nil
}

func (s *Service) deleteScalingPolicy(_ context.Context, in *autoscaling.DeleteScalingPolicyInput) (*autoscaling.DeleteScalingPolicyOutput, error) {
	return nil, s.changeTarget(in.ResourceId, in.ScalableDimension, func(t *scalable) error {
		at := slices.IndexFunc(t.Policies, func(p autoscaling.ScalingPolicy) bool { return p.PolicyName == in.PolicyName })
		if at < 0 {
			return noScaling.New("Scaling policy %q not found.", in.PolicyName)
		}
		t.Policies = slices.Delete(t.Policies, at, at+1)
		return nil
	})
}

func (s *Service) describeScalingPolicies(_ context.Context, in *autoscaling.DescribeScalingPoliciesInput) (*autoscaling.DescribeScalingPoliciesOutput, error) {
	out := &autoscaling.DescribeScalingPoliciesOutput{}
	for _, t := range s.scalables(in.ScalableDimension, in.ResourceId) {
		for _, p := range t.Policies {
			if len(in.PolicyNames) == 0 || slices.Contains(in.PolicyNames, p.PolicyName) {
				out.ScalingPolicies = append(out.ScalingPolicies, p)
			}
		}
	}
	return out, nil
}

func (s *Service) putScheduledAction(_ context.Context, in *autoscaling.PutScheduledActionInput) (*autoscaling.PutScheduledActionOutput, error) {
	now := time.Now().UTC()
	return nil, s.changeTarget(in.ResourceId, in.ScalableDimension, func(t *scalable) error {
		a := scheduledAction{Ran: now, ScheduledAction: autoscaling.ScheduledAction{
			ScheduledActionName: in.ScheduledActionName, ServiceNamespace: in.ServiceNamespace, ResourceId: t.ResourceId, ScalableDimension: t.ScalableDimension, CreationTime: now,
			ScheduledActionARN: s.scalingARN("autoscaling", "scheduledAction:"+api.NewID()+":resource/elasticache/"+t.ResourceId+":scheduledActionName/"+in.ScheduledActionName),
		}}
		at := slices.IndexFunc(t.Actions, func(old scheduledAction) bool { return old.ScheduledActionName == in.ScheduledActionName })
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
			return wrongScaling.New("%v", err)
		}
		to := a.ScalableTargetAction
		if to == nil || to.MinCapacity == nil && to.MaxCapacity == nil {
			return wrongScaling.New("A scheduled action needs a ScalableTargetAction with MinCapacity, MaxCapacity or both.")
		}
		d := dimensionOf(t.ScalableDimension)
		if err := d.bounds(value(to.MinCapacity, d.least), value(to.MaxCapacity, d.most)); err != nil {
			return err
		}
		t.Actions[at] = a
		return nil
	})
}

func (s *Service) deleteScheduledAction(_ context.Context, in *autoscaling.DeleteScheduledActionInput) (*autoscaling.DeleteScheduledActionOutput, error) {
	return nil, s.changeTarget(in.ResourceId, in.ScalableDimension, func(t *scalable) error {
		at := slices.IndexFunc(t.Actions, func(a scheduledAction) bool { return a.ScheduledActionName == in.ScheduledActionName })
		if at < 0 {
			return noScaling.New("Scheduled action %q not found.", in.ScheduledActionName)
		}
		t.Actions = slices.Delete(t.Actions, at, at+1)
		return nil
	})
}

func (s *Service) describeScheduledActions(_ context.Context, in *autoscaling.DescribeScheduledActionsInput) (*autoscaling.DescribeScheduledActionsOutput, error) {
	out := &autoscaling.DescribeScheduledActionsOutput{}
	for _, t := range s.scalables(in.ScalableDimension, in.ResourceId) {
		for _, a := range t.Actions {
			if len(in.ScheduledActionNames) == 0 || slices.Contains(in.ScheduledActionNames, a.ScheduledActionName) {
				out.ScheduledActions = append(out.ScheduledActions, a.ScheduledAction)
			}
		}
	}
	return out, nil
}

// describeScalingActivities gives the latest first. What has ended was recorded twice.
func (s *Service) describeScalingActivities(_ context.Context, in *autoscaling.DescribeScalingActivitiesInput) (*autoscaling.DescribeScalingActivitiesOutput, error) {
	list := s.activities.Those(func(a *activity) bool {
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

// changeScalingTags finds a target by its ARN, and records what f makes of its tags.
func (s *Service) changeScalingTags(arn string, f func(tags map[string]string)) (map[string]string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, t := range s.targets.all() {
		if t.ScalableTargetARN != arn {
			continue
		}
		tags := map[string]string{}
		maps.Copy(tags, t.Tags)
		if f == nil {
			return tags, nil
		}
		f(tags)
		_, err := s.targets.change(t.id(), func(t *scalable) error {
			t.Tags = tags
			return nil
		})
		return tags, err
	}
	return nil, autoscaling.ResourceNotFoundException.New("Scalable target %q not found.", arn)
}

func (s *Service) listTagsOfScalable(_ context.Context, in *autoscaling.ListTagsForResourceInput) (*autoscaling.ListTagsForResourceOutput, error) {
	tags, err := s.changeScalingTags(in.ResourceARN, nil)
	return &autoscaling.ListTagsForResourceOutput{Tags: tags}, err
}

func (s *Service) tagScalable(_ context.Context, in *autoscaling.TagResourceInput) (*autoscaling.TagResourceOutput, error) {
	_, err := s.changeScalingTags(in.ResourceARN, func(tags map[string]string) { maps.Copy(tags, in.Tags) })
	return nil, err
}

func (s *Service) untagScalable(_ context.Context, in *autoscaling.UntagResourceInput) (*autoscaling.UntagResourceOutput, error) {
	_, err := s.changeScalingTags(in.ResourceARN, func(tags map[string]string) {
		for _, key := range in.TagKeys {
			delete(tags, key)
		}
	})
	return nil, err
}

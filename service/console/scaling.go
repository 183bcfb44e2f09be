// Auto scaling on a cache's page.

package console

import (
	"fmt"
	"strings"

	"github.com/cachesrv/cachesrv/service/api/autoscaling"
)

// scalingPart has a cache's auto scaling settings and the data for their form.
type scalingPart struct {
	Resource, Dimension, Unit, Metric string
	Min, Max, Target                  string // the current values; "" without a target
	Rules                             []string
	Done                              []autoscaling.ScalingActivity
}

func (v *visit) scaling(of summary, sharded bool) (*scalingPart, error) {
	p := &scalingPart{Resource: "replication-group/" + of.ID, Dimension: "elasticache:replication-group:Replicas", Unit: "Replicas", Metric: "ElastiCacheReplicaEngineCPUUtilization"}
	switch {
	case of.Engine == "memcached":
		p.Resource, p.Dimension, p.Unit, p.Metric = "cache-cluster/"+of.ID, "elasticache:cache-cluster:Nodes", "Nodes", "ElastiCacheEngineCPUUtilization"
	case of.Kind == cluster:
		return nil, nil // a single node
	case sharded:
		p.Dimension, p.Unit, p.Metric = "elasticache:replication-group:NodeGroups", "Shards", "ElastiCachePrimaryEngineCPUUtilization"
	}
	members := []string{"ServiceNamespace", "elasticache", "ResourceId", p.Resource}
	targets, err := ask[autoscaling.DescribeScalableTargetsOutput](v, autoscaling.Model.Version, "DescribeScalableTargets", "ServiceNamespace", "elasticache", "ResourceIds.member.1", p.Resource)
	if err != nil {
		return nil, err
	}
	for _, t := range targets.ScalableTargets {
		p.Rules = append(p.Rules, fmt.Sprintf("%s: %d to %d", strings.ToLower(t.ScalableDimension[strings.LastIndexByte(t.ScalableDimension, ':')+1:]), t.MinCapacity, t.MaxCapacity))
		if t.ScalableDimension == p.Dimension {
			p.Min, p.Max = fmt.Sprint(t.MinCapacity), fmt.Sprint(t.MaxCapacity)
		}
	}
	policies, err := ask[autoscaling.DescribeScalingPoliciesOutput](v, autoscaling.Model.Version, "DescribeScalingPolicies", members...)
	if err != nil {
		return nil, err
	}
	for _, one := range policies.ScalingPolicies {
		config, metric := one.TargetTrackingScalingPolicyConfiguration, "its metric"
		if config.PredefinedMetricSpecification != nil {
			metric = config.PredefinedMetricSpecification.PredefinedMetricType
		}
		p.Rules = append(p.Rules, fmt.Sprintf("policy %s keeps %s near %v", one.PolicyName, metric, config.TargetValue))
		if one.ScalableDimension == p.Dimension {
			p.Target = fmt.Sprint(config.TargetValue)
		}
	}
	actions, err := ask[autoscaling.DescribeScheduledActionsOutput](v, autoscaling.Model.Version, "DescribeScheduledActions", members...)
	if err != nil {
		return nil, err
	}
	for _, a := range actions.ScheduledActions {
		p.Rules = append(p.Rules, fmt.Sprintf("schedule %s: %s %s", a.ScheduledActionName, a.Schedule, a.Timezone))
	}
	activities, err := ask[autoscaling.DescribeScalingActivitiesOutput](v, autoscaling.Model.Version, "DescribeScalingActivities", members...)
	if err != nil {
		return nil, err
	}
	p.Done = activities.ScalingActivities[:min(5, len(activities.ScalingActivities))]
	return p, nil
}

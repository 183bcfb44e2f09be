// The tab of a cache for its size: node type, replicas, shards and auto scaling.

package console

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/service/api/autoscaling"
)

// The API's limits.
const (
	maxReplicas       = 5
	maxShards         = 90
	maxMemcachedNodes = 60
	maxRetention      = 35 // days
)

func (v *visit) scaling(c *cache) ([]section, error) {
	sizes, err := v.nodeTypes()
	if err != nil {
		return nil, err
	}
	types := change("CacheNodeType", "Node type", c.Type, nodeTypeOptions(sizes))
	types.Required = true
	resize := c.modification("Node type", "Change node type", types)
	resize.About, resize.Confirm = "A smaller type is refused if the data does not fit.", "Change the node type of "+c.ID+"?"
	list := []form{resize}
	switch {
	case c.group != nil:
		list = append(list, c.replicaForm(), c.shardForm())
	case c.Engine == memcached:
		list = append(list, c.nodeForm())
	default:
		return []section{forms(list...)}, nil // a single node
	}
	automatic, err := v.autoScaling(c)
	return append([]section{forms(list...)}, automatic...), err
}

func (c *cache) replicaForm() form {
	f := c.modification("Replicas", "Change replicas", counter("NewReplicaCount", "Replicas per shard", c.replicas(), 0, maxReplicas))
	f.Action, f.Hidden = "ChangeReplicaCount", append(f.Hidden, "Replicas", strconv.Itoa(c.replicas()))
	f.Confirm = "Change the number of replicas? Clients of removed replicas are disconnected."
	return f
}

// shardForm changes the number of shards, or takes a step towards cluster mode.
func (c *cache) shardForm() form {
	if !c.sharded() {
		modes := optionsOf("compatible")
		if c.group.ClusterMode == "compatible" {
			modes = optionsOf("enabled", "disabled")
		}
		f := c.modification("Cluster mode", "Change cluster mode", choice("ClusterMode", "New mode", modes...))
		f.About = "Cluster mode is " + c.group.ClusterMode + ". Shards need it enabled. First choose compatible, which serves both kinds of clients, and enable it once all clients use cluster mode."
		f.Confirm = "Change the cluster mode of " + c.ID + "? Once it is enabled, it cannot be disabled."
		return f
	}
	var shards []string
	for _, shard := range c.group.NodeGroups {
		shards = append(shards, shard.NodeGroupId)
	}
	f := c.modification("Shards", "Reshard", counter("NodeGroupCount", "Shards", len(shards), 1, maxShards))
	f.Action, f.Hidden = "ModifyReplicationGroupShardConfiguration", append(f.Hidden, "Shards", strings.Join(shards, " "))
	f.About, f.Confirm = "Slots migrate while the cache keeps serving. The last shards are removed first.", "Reshard "+c.ID+"?"
	return f
}

func (c *cache) nodeForm() form {
	var nodes []string
	for _, m := range c.members {
		nodes = append(nodes, m.nodeID)
	}
	f := c.modification("Nodes", "Change nodes", counter("NumCacheNodes", "Nodes", len(nodes), 1, maxMemcachedNodes))
	f.Hidden = append(f.Hidden, "_nodes", strings.Join(nodes, " "))
	f.About, f.Confirm = "The last nodes are removed first.", "Change the number of nodes? The items of removed nodes are lost."
	return f
}

// scalingTarget is what auto scaling changes in a cache.
type scalingTarget struct {
	resource, dimension, unit, metric string
	most                              int
}

func (c *cache) scalingTarget() scalingTarget {
	switch {
	case c.Engine == memcached:
		return scalingTarget{"cache-cluster/" + c.ID, "elasticache:cache-cluster:Nodes", "nodes", "ElastiCacheEngineCPUUtilization", maxMemcachedNodes}
	case c.sharded():
		return scalingTarget{"replication-group/" + c.ID, "elasticache:replication-group:NodeGroups", "shards", "ElastiCachePrimaryEngineCPUUtilization", maxShards}
	}
	return scalingTarget{"replication-group/" + c.ID, "elasticache:replication-group:Replicas", "replicas", "ElastiCacheReplicaEngineCPUUtilization", maxReplicas}
}

const scalingPolicy = "TargetTrackingScalingPolicyConfiguration"

func (v *visit) autoScaling(c *cache) ([]section, error) {
	version, t := autoscaling.Model.Version, c.scalingTarget()
	resource := []string{"ServiceNamespace", "elasticache", "ResourceId", t.resource}
	least, most := counter("MinCapacity", "Minimum "+t.unit, 1, 1, t.most), counter("MaxCapacity", "Maximum "+t.unit, maxReplicas, 1, t.most)
	goal := field{Name: scalingPolicy + ".TargetValue", Label: "Target CPU utilization (%)", Type: "number", Value: "60", Min: "1", Max: "100", Step: "any", Required: true}
	rules := &table{Columns: []string{"Rule"}, Empty: "Auto scaling is off."}

	targets, err := ask[autoscaling.DescribeScalableTargetsOutput](v, version, "DescribeScalableTargets", "ServiceNamespace", "elasticache", "ResourceIds.member.1", t.resource)
	if err != nil {
		return nil, err
	}
	for _, one := range targets.ScalableTargets {
		unit := strings.ToLower(one.ScalableDimension[strings.LastIndexByte(one.ScalableDimension, ':')+1:])
		rules.add(prose(fmt.Sprintf("%s: %d to %d", unit, one.MinCapacity, one.MaxCapacity))).Actions = []form{{
			Version: version, Action: "DeregisterScalableTarget", Hidden: append([]string{"ScalableDimension", one.ScalableDimension}, resource...),
			Button: "Disable", Confirm: "Disable auto scaling of " + unit + ", and delete its policies and schedules?", Danger: true,
		}}
		if one.ScalableDimension == t.dimension {
			least.Value, most.Value = strconv.Itoa(one.MinCapacity), strconv.Itoa(one.MaxCapacity)
		}
	}
	policies, err := ask[autoscaling.DescribeScalingPoliciesOutput](v, version, "DescribeScalingPolicies", resource...)
	if err != nil {
		return nil, err
	}
	for _, one := range policies.ScalingPolicies {
		config, metric := one.TargetTrackingScalingPolicyConfiguration, "its metric"
		if config.PredefinedMetricSpecification != nil {
			metric = config.PredefinedMetricSpecification.PredefinedMetricType
		}
		rules.add(prose(fmt.Sprintf("policy %s keeps %s near %v", one.PolicyName, metric, config.TargetValue)))
		if one.ScalableDimension == t.dimension && metric == t.metric {
			goal.Value = fmt.Sprint(config.TargetValue)
		}
	}
	schedules, err := ask[autoscaling.DescribeScheduledActionsOutput](v, version, "DescribeScheduledActions", resource...)
	if err != nil {
		return nil, err
	}
	for _, a := range schedules.ScheduledActions {
		rules.add(prose(fmt.Sprintf("schedule %s: %s %s", a.ScheduledActionName, a.Schedule, a.Timezone)))
	}
	enable := form{
		Title: "Scale " + t.unit + " by CPU utilization", Version: version, Action: "RegisterScalableTarget", Then: "PutScalingPolicy", Fields: []field{least, most, goal}, Button: "Save auto scaling",
		Hidden: append([]string{"ScalableDimension", t.dimension, "PolicyName", "console", "PolicyType", "TargetTrackingScaling", scalingPolicy + ".PredefinedMetricSpecification.PredefinedMetricType", t.metric}, resource...),
	}
	activities, err := v.scalingActivities(resource)
	return append([]section{{Title: "Auto scaling", Table: rules, Forms: []form{enable}}}, activities...), err
}

func (v *visit) scalingActivities(resource []string) ([]section, error) {
	out, err := ask[autoscaling.DescribeScalingActivitiesOutput](v, autoscaling.Model.Version, "DescribeScalingActivities", resource...)
	if err != nil || len(out.ScalingActivities) == 0 {
		return nil, err
	}
	t := &table{Columns: []string{"Time (UTC)", "Activity", "State"}, Limit: 10}
	for _, a := range out.ScalingActivities {
		t.add(timestamp(a.StartTime), prose(a.Description).noted(a.Cause), status(a.StatusCode).noted(a.StatusMessage))
	}
	return []section{{Title: "Recent scaling", Table: t}}, nil
}

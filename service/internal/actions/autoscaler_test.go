//go:build linux

// Auto scaling with caches that exist only as records, synthetic metrics and a simulated clock.

package actions

import (
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/api/autoscaling"
	"github.com/cachesrv/cachesrv/service/internal/monitor"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
	"github.com/cachesrv/cachesrv/service/metrics"
)

// scalingTest is a service whose caches have no servers.
type scalingTest struct {
	*testing.T
	*state.State
	scaler   *Scaler
	recorder *metrics.Recorder
	now      time.Time
	used     map[string]float64 // CPU seconds by node
}

func newScalingTest(t *testing.T, caches ...*records.Cache) *scalingTest {
	s := statetest.New(t, caches...)
	return &scalingTest{t, s, NewScaler(s), metrics.NewRecorder(s.Metrics), time.Now().Add(-24 * time.Hour).Truncate(time.Minute), map[string]float64{}}
}

// pass simulates minutes at a CPU utilization. A modification completes one minute after it starts.
func (p *scalingTest) pass(minutes int, percent float64) {
	p.Helper()
	for range minutes {
		p.now = p.now.Add(time.Minute)
		var list []metrics.Reading
		for _, c := range p.Caches() {
			for _, sh := range c.Shards {
				for _, n := range sh.Nodes {
					p.used[n.ID] += percent / 100 * 60 * float64(max(runtime.NumCPU()-1, 1))
					figures := metrics.InfoFigures(fmt.Sprintf("role:%s\r\nuptime_in_seconds:9999\r\nused_cpu_user:%f\r\nused_cpu_sys:0", map[bool]string{true: "master", false: "slave"}[n.ID == sh.Primary], p.used[n.ID]))
					list = append(list, metrics.Reading{Node: monitor.MetricNode(c, sh, n), Figures: figures})
				}
			}
		}
		if err := p.recorder.Record(p.now, list); err != nil {
			p.Fatal(err)
		}
		busy := map[string]bool{}
		for _, c := range p.Caches() {
			busy[c.ID] = c.Status == records.StatusModifying
		}
		p.scaler.Scale(p.now)
		for _, c := range p.Caches() {
			if busy[c.ID] {
				if _, err := p.ChangeCache(c.Group, c.ID, func(c *records.Cache) error { c.Status = records.StatusAvailable; return nil }); err != nil {
					p.Fatal(err)
				}
			}
		}
	}
}

func (p *scalingTest) eventLog() string {
	text := ""
	for _, e := range p.Events.Those(func(*state.Event) bool { return true }) {
		text += e.Kind + " " + e.ID + ": " + e.Text + "\n"
	}
	return text
}

const replicasOf, nodesOf = "elasticache:replication-group:Replicas", "elasticache:cache-cluster:Nodes"

func TestReplicasFollowTheLoad(t *testing.T) {
	p := newScalingTest(t, statetest.Group(1))
	statetest.Must[*autoscaling.RegisterScalableTargetOutput](t)(registerScalableTarget(t.Context(), p.State, &autoscaling.RegisterScalableTargetInput{
		ServiceNamespace: "elasticache", ResourceId: "replication-group/shop", ScalableDimension: replicasOf, MinCapacity: new(1), MaxCapacity: new(4)}))
	statetest.Must[*autoscaling.PutScalingPolicyOutput](t)(putScalingPolicy(t.Context(), p.State, &autoscaling.PutScalingPolicyInput{
		PolicyName: "cpu", ServiceNamespace: "elasticache", ResourceId: "replication-group/Shop", ScalableDimension: replicasOf, PolicyType: "TargetTrackingScaling",
		TargetTrackingScalingPolicyConfiguration: &autoscaling.TargetTrackingScalingPolicyConfiguration{TargetValue: 50,
			PredefinedMetricSpecification: &autoscaling.PredefinedMetricSpecification{PredefinedMetricType: "ElastiCacheReplicaEngineCPUUtilization"}}}))
	replicas := func() int { return len(p.Groups().Rows["shop"].Shards[0].Nodes) - 1 }
	p.pass(5, 40)
	if n := replicas(); n != 1 {
		t.Errorf("%d replicas at 40 %%", n)
	}
	p.pass(6, 80)
	if n := replicas(); n != 2 {
		t.Errorf("%d replicas after a while at 80 %%", n)
	}
	p.pass(40, 10)
	if n := replicas(); n != 1 {
		t.Errorf("%d replicas after a long while at 10 %%", n)
	}
	const reason = "replication-group shop: Auto scaling: scaling to 2 instead of 1 replicas per shard, because ElastiCacheReplicaEngineCPUUtilization was above 50 for 3 minutes, with an average of 80\n"
	if told := p.eventLog(); !strings.Contains(told, reason) || strings.Count(told, "\n") != 4 {
		t.Error(told)
	}
	done := statetest.Must[*autoscaling.DescribeScalingActivitiesOutput](t)(describeScalingActivities(t.Context(), p.State, &autoscaling.DescribeScalingActivitiesInput{ServiceNamespace: "elasticache"})).ScalingActivities
	if len(done) != 2 || done[0].StatusCode != "Successful" || done[1].Description != "2 instead of 1 replicas per shard" || done[1].EndTime.IsZero() {
		t.Errorf("%+v", done)
	}
	if _, err := deregisterScalableTarget(t.Context(), p.State, &autoscaling.DeregisterScalableTargetInput{ResourceId: "replication-group/shop", ScalableDimension: replicasOf}); err != nil {
		t.Error(err)
	}
}

// TestPolicyWithoutMetrics: a policy whose metric cannot be read does not keep another one from adding nodes.
func TestPolicyWithoutMetrics(t *testing.T) {
	p := newScalingTest(t, statetest.Group(1))
	statetest.Must[*autoscaling.RegisterScalableTargetOutput](t)(registerScalableTarget(t.Context(), p.State, &autoscaling.RegisterScalableTargetInput{
		ResourceId: "replication-group/shop", ScalableDimension: replicasOf, MinCapacity: new(1), MaxCapacity: new(4)}))
	policy := func(name string, config *autoscaling.TargetTrackingScalingPolicyConfiguration) autoscaling.ScalingPolicy {
		config.TargetValue = 50
		return autoscaling.ScalingPolicy{PolicyName: name, TargetTrackingScalingPolicyConfiguration: config}
	}
	if err := changeTarget(p.State, "replication-group/shop", replicasOf, func(t *records.ScalableTarget) error {
		t.Policies = []autoscaling.ScalingPolicy{
			policy("broken", &autoscaling.TargetTrackingScalingPolicyConfiguration{CustomizedMetricSpecification: &autoscaling.CustomizedMetricSpecification{Statistic: "none"}}),
			policy("cpu", &autoscaling.TargetTrackingScalingPolicyConfiguration{PredefinedMetricSpecification: &autoscaling.PredefinedMetricSpecification{PredefinedMetricType: "ElastiCacheReplicaEngineCPUUtilization"}}),
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	p.pass(8, 80)
	if n := len(p.Groups().Rows["shop"].Shards[0].Nodes) - 1; n != 2 {
		t.Errorf("%d replicas after a while at 80 %%", n)
	}
}

func TestSchedulesSetTheBounds(t *testing.T) {
	mem := &records.Cache{ID: "mem", LastNode: 1, Shards: []*records.Shard{{ID: "0001", Primary: "mem.0001", Nodes: []*records.Node{{ID: "mem.0001"}}}}, CacheSpec: records.CacheSpec{Engine: records.EngineMemcached, Port: 11211, Memory: 1 << 20}}
	p := newScalingTest(t, mem)
	statetest.Must[*autoscaling.RegisterScalableTargetOutput](t)(registerScalableTarget(t.Context(), p.State, &autoscaling.RegisterScalableTargetInput{ResourceId: "cache-cluster/mem", ScalableDimension: nodesOf, MinCapacity: new(1), MaxCapacity: new(9)}))
	p.now = time.Now().Truncate(time.Minute).Add(time.Minute)
	for i, least := range []int{3, 1} {
		statetest.Must[*autoscaling.PutScheduledActionOutput](t)(putScheduledAction(t.Context(), p.State, &autoscaling.PutScheduledActionInput{
			ScheduledActionName: fmt.Sprint("to", least), ResourceId: "cache-cluster/mem", ScalableDimension: nodesOf, Schedule: "at(" + p.now.UTC().Add(time.Duration(5+10*i)*time.Minute).Format("2006-01-02T15:04:05") + ")",
			ScalableTargetAction: &autoscaling.ScalableTargetAction{MinCapacity: &least, MaxCapacity: new(least + 1)}}))
	}
	for _, want := range []int{1, 3, 2} { // the second schedule allows one to two
		p.pass(4, 1)
		if n := len(p.Clusters().Rows["mem"].Shards); n != want {
			t.Errorf("%d nodes, want %d\n%s", n, want, p.eventLog())
		}
		p.pass(5, 1)
	}
	if told := p.eventLog(); !strings.Contains(told, "cache-cluster mem: Auto scaling: scheduled action to3 set the capacity to between 3 and 4 nodes\n") {
		t.Error(told)
	}
	if err := p.Clusters().Remove("mem"); err != nil {
		t.Fatal(err)
	}
	p.pass(1, 1)
	if len(p.Targets().Rows) != 0 {
		t.Error("a later cache of this name would be scaled too")
	}
}

func TestInvalidScalingRequests(t *testing.T) {
	c := statetest.Group(1)
	c.Cluster = true
	p := newScalingTest(t, c, &records.Cache{ID: "one", Shards: []*records.Shard{{}}, CacheSpec: records.CacheSpec{Engine: records.EngineRedis}})
	register := func(resource, dimension string, least, limit int) error {
		_, err := registerScalableTarget(t.Context(), p.State, &autoscaling.RegisterScalableTargetInput{ResourceId: resource, ScalableDimension: dimension, MinCapacity: &least, MaxCapacity: &limit})
		return err
	}
	const shardsOf = "elasticache:replication-group:NodeGroups"
	if err := register("replication-group/shop", shardsOf, 1, 3); err != nil {
		t.Fatal(err)
	}
	policy := func(change func(c *autoscaling.TargetTrackingScalingPolicyConfiguration)) error {
		config := &autoscaling.TargetTrackingScalingPolicyConfiguration{TargetValue: 50, PredefinedMetricSpecification: &autoscaling.PredefinedMetricSpecification{PredefinedMetricType: "ElastiCachePrimaryEngineCPUUtilization"}}
		change(config)
		_, err := putScalingPolicy(t.Context(), p.State, &autoscaling.PutScalingPolicyInput{PolicyName: "p", ResourceId: "replication-group/shop", ScalableDimension: shardsOf, TargetTrackingScalingPolicyConfiguration: config})
		return err
	}
	schedule := func(text, zone string) error {
		_, err := putScheduledAction(t.Context(), p.State, &autoscaling.PutScheduledActionInput{ScheduledActionName: "s", ResourceId: "replication-group/shop", ScalableDimension: shardsOf, Schedule: text, Timezone: zone,
			ScalableTargetAction: &autoscaling.ScalableTargetAction{MinCapacity: new(2)}})
		return err
	}
	for want, err := range map[string]error{
		"replication-group/other does not exist": register("replication-group/other", shardsOf, 1, 2),
		"must have the form cache-cluster/name":  register("replication-group/shop", nodesOf, 1, 2),
		"is a standalone redis":                  register("cache-cluster/one", nodesOf, 1, 2),
		"ScalableDimension must be":              register("table/x", "dynamodb:table:ReadCapacityUnits", 1, 2),
		"must be between 1 and 90":               register("replication-group/shop", shardsOf, 3, 2),
		"must be above 0":                        policy(func(c *autoscaling.TargetTrackingScalingPolicyConfiguration) { c.TargetValue = 0 }),
		"does not lower": policy(func(c *autoscaling.TargetTrackingScalingPolicyConfiguration) {
			c.PredefinedMetricSpecification.PredefinedMetricType = "ElastiCacheReplicaEngineCPUUtilization"
		}),
		"must have either": policy(func(c *autoscaling.TargetTrackingScalingPolicyConfiguration) { c.PredefinedMetricSpecification = nil }),
		"Invalid metric": policy(func(c *autoscaling.TargetTrackingScalingPolicyConfiguration) {
			c.PredefinedMetricSpecification, c.CustomizedMetricSpecification = nil, &autoscaling.CustomizedMetricSpecification{MetricName: "X", Namespace: "Y", Statistic: "Z"}
		}),
		"is not a valid schedule":  schedule("cron(* * * * * *)", ""),
		"is not a known time zone": schedule("rate(1 day)", "Middle/Earth"),
	} {
		var refused *api.Error
		if !errors.As(err, &refused) || !strings.Contains(err.Error(), want) || refused.Code != "ValidationException" {
			t.Errorf("want %q, got %v", want, err)
		}
	}
}

//go:build linux

// Auto scaling: every minute, policies and schedules are evaluated and caches are resized through the API actions.

package actions

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/api/autoscaling"
	"github.com/cachesrv/cachesrv/service/api/cloudwatch"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
	"github.com/cachesrv/cachesrv/service/scaling"
)

// Scaler is used only by the goroutine that collects metrics.
type Scaler struct {
	s          *state.State
	capacities map[string]capacityState // by target ID
	lastRun    time.Time
}

// capacityState records since when a cache has been available with its current capacity.
type capacityState struct {
	nodes     int
	since     time.Time
	retry     time.Time // the earliest retry after a failed resize
	lastError string    // why that resize failed
}

// scaledCache returns the cache of a target, or nil if it has been deleted.
func scaledCache(s *state.State, d *dimension, resource string) *records.Cache {
	kind, id, _ := strings.Cut(resource, "/")
	if kind != d.kind {
		return nil
	}
	return s.TableOf(kind == "replication-group").Rows[id]
}

// Scale evaluates all targets. The metrics of the last minute must have been recorded.
func (a *Scaler) Scale(now time.Time) {
	now = now.Round(time.Minute)
	targets := a.s.Targets().All()
	known := map[string]capacityState{}
	for _, t := range targets {
		next, err := a.evaluate(t, a.capacities[t.ID()], now)
		if err != nil {
			a.s.Log.Warn("auto scaling", "target", t.ResourceId, "error", err)
		}
		known[t.ID()] = next
	}
	a.capacities, a.lastRun = known, now
}

// evaluate takes the next step with one target.
func (a *Scaler) evaluate(t *records.ScalableTarget, at capacityState, now time.Time) (capacityState, error) {
	s, d := a.s, dimensionOf(t.ScalableDimension)
	c := scaledCache(s, d, t.ResourceId)
	if c == nil {
		// Otherwise a later cache with this name would be scaled too.
		return at, s.Update(func(s *state.State) error {
			if scaledCache(s, d, t.ResourceId) != nil {
				return nil
			}
			return s.Targets().Remove(t.ID())
		})
	}
	t, err := a.runSchedules(t, now)
	if err != nil {
		return at, err
	}
	if c.Status != records.StatusAvailable {
		return capacityState{retry: at.retry, lastError: at.lastError}, nil
	}
	nodes := d.count(c)
	if t.InProgress != nil {
		if err := a.finish(c, d, t, nodes, now); err != nil {
			return at, err
		}
		return capacityState{nodes: nodes, since: now}, nil
	}
	if nodes != at.nodes || at.since.IsZero() {
		at.nodes, at.since = nodes, now
	}
	decision := a.decide(t, at, now)
	if decision.Nodes == nodes || now.Before(at.retry) {
		return at, nil
	}
	if suspended := t.SuspendedState; suspended != nil && value(map[bool]*bool{true: suspended.DynamicScalingOutSuspended, false: suspended.DynamicScalingInSuspended}[decision.Nodes > nodes], false) {
		return at, nil
	}
	return a.begin(c, d, t, at, decision, now)
}

// decide evaluates the policies. A policy whose metric cannot be read keeps the current capacity.
func (a *Scaler) decide(t *records.ScalableTarget, at capacityState, now time.Time) scaling.Decision {
	size := scaling.Size{Nodes: at.nodes, Min: t.MinCapacity, Max: t.MaxCapacity, Since: at.since, LastOut: t.LastOut, LastIn: t.LastIn}
	var policies []scaling.Tracking
	var values [][]scaling.Value
	for _, p := range t.Policies {
		config := p.TargetTrackingScalingPolicyConfiguration
		points, err := a.s.MetricQueries().Minutes(measured(t, config), now.Add(-scaling.Kept), now)
		if err != nil {
			a.s.Log.Warn("cannot read the metric of a scaling policy", "target", t.ResourceId, "policy", p.PolicyName, "error", err)
		}
		list := make([]scaling.Value, len(points))
		for i, p := range points {
			list[i] = scaling.Value{At: p.At, V: p.Value}
		}
		policies = append(policies, scaling.Tracking{
			Metric: metricOf(config), Target: config.TargetValue, OnlyOut: value(config.DisableScaleIn, false),
			OutCooldown: time.Duration(value(config.ScaleOutCooldown, defaultCooldown)) * time.Second, InCooldown: time.Duration(value(config.ScaleInCooldown, defaultCooldown)) * time.Second,
		})
		values = append(values, list)
	}
	return scaling.Decide(now, size, policies, values)
}

const defaultCooldown = 300

// metricOf returns the name of a policy's metric.
func metricOf(c *autoscaling.TargetTrackingScalingPolicyConfiguration) string {
	switch {
	case c.PredefinedMetricSpecification != nil:
		return c.PredefinedMetricSpecification.PredefinedMetricType
	case c.CustomizedMetricSpecification.Metrics != nil:
		return "the policy's expression"
	}
	return c.CustomizedMetricSpecification.MetricName
}

// measured returns a policy's metric as CloudWatch queries.
func measured(t *records.ScalableTarget, c *autoscaling.TargetTrackingScalingPolicyConfiguration) []cloudwatch.MetricDataQuery {
	stat := func(m cloudwatch.Metric, statistic, unit string) *cloudwatch.MetricStat {
		return &cloudwatch.MetricStat{Metric: &m, Period: 60, Stat: statistic, Unit: unit}
	}
	if c.PredefinedMetricSpecification != nil {
		d, kind := dimensionOf(t.ScalableDimension), "ReplicationGroupId"
		p := d.metrics[c.PredefinedMetricSpecification.PredefinedMetricType]
		if d.kind == "cache-cluster" {
			kind = "CacheClusterId"
		}
		m := cloudwatch.Metric{Namespace: "AWS/ElastiCache", MetricName: p.metric, Dimensions: []cloudwatch.Dimension{{Name: kind, Value: t.ResourceId[strings.IndexByte(t.ResourceId, '/')+1:]}}}
		if p.role != "" {
			m.Dimensions = append(m.Dimensions, cloudwatch.Dimension{Name: "Role", Value: p.role})
		}
		return []cloudwatch.MetricDataQuery{{Id: "metric", MetricStat: stat(m, "Average", "")}}
	}
	custom := c.CustomizedMetricSpecification
	if custom.Metrics == nil {
		m := cloudwatch.Metric{Namespace: custom.Namespace, MetricName: custom.MetricName}
		for _, d := range custom.Dimensions {
			m.Dimensions = append(m.Dimensions, cloudwatch.Dimension(d))
		}
		return []cloudwatch.MetricDataQuery{{Id: "metric", MetricStat: stat(m, custom.Statistic, custom.Unit)}}
	}
	var list []cloudwatch.MetricDataQuery
	for _, q := range custom.Metrics {
		one := cloudwatch.MetricDataQuery{Id: q.Id, Expression: q.Expression, Label: q.Label, ReturnData: q.ReturnData}
		if q.MetricStat != nil {
			m := cloudwatch.Metric{Namespace: q.MetricStat.Metric.Namespace, MetricName: q.MetricStat.Metric.MetricName}
			for _, d := range q.MetricStat.Metric.Dimensions {
				m.Dimensions = append(m.Dimensions, cloudwatch.Dimension(d))
			}
			one.MetricStat = stat(m, q.MetricStat.Stat, q.MetricStat.Unit)
		}
		list = append(list, one)
	}
	return list
}

// runSchedules applies the capacity limits of the scheduled actions that are due.
func (a *Scaler) runSchedules(t *records.ScalableTarget, now time.Time) (_ *records.ScalableTarget, err error) {
	if t.SuspendedState != nil && value(t.SuspendedState.ScheduledScalingSuspended, false) {
		return t, nil
	}
	type run struct {
		name string
		at   time.Time
	}
	var due []run
	for _, action := range t.Actions {
		schedule, err := scheduleOf(&action.ScheduledAction)
		if err != nil {
			a.s.Log.Warn("cannot parse a schedule", "target", t.ResourceId, "schedule", action.ScheduledActionName, "error", err)
			continue
		}
		// Actions that were missed while the service was down run up to a day late.
		after := slices.MaxFunc([]time.Time{action.Ran, action.StartTime.Add(-time.Minute), a.lastRun, now.Add(-24 * time.Hour)}, time.Time.Compare)
		until := now
		if !action.EndTime.IsZero() && action.EndTime.Before(now) {
			until = action.EndTime
		}
		if at := schedule.Last(after, until); !at.IsZero() {
			due = append(due, run{action.ScheduledActionName, at})
		}
	}
	if len(due) == 0 {
		return t, nil
	}
	slices.SortStableFunc(due, func(a, b run) int { return a.at.Compare(b.at) })
	s := a.s.Begin()
	defer s.End(&err)
	next, err := s.Targets().Change(t.ID(), func(t *records.ScalableTarget) error {
		for _, r := range due {
			at := slices.IndexFunc(t.Actions, func(one records.ScheduledAction) bool { return one.ScheduledActionName == r.name })
			if at < 0 {
				continue
			}
			t.Actions[at].Ran = r.at
			if to := t.Actions[at].ScalableTargetAction; to != nil {
				t.MinCapacity, t.MaxCapacity = value(to.MinCapacity, t.MinCapacity), value(to.MaxCapacity, t.MaxCapacity)
				t.MaxCapacity = max(t.MinCapacity, t.MaxCapacity)
			}
			s.RecordEvent(dimensionOf(t.ScalableDimension).kind, t.ResourceId[strings.IndexByte(t.ResourceId, '/')+1:],
				"Auto scaling: scheduled action %s set the capacity to between %d and %d %s", r.name, t.MinCapacity, t.MaxCapacity, dimensionOf(t.ScalableDimension).unit)
		}
		return nil
	})
	return cmp.Or(next, t), err
}

// scheduleOf parses the schedule of an action.
func scheduleOf(a *autoscaling.ScheduledAction) (*scaling.Schedule, error) {
	zone, err := time.LoadLocation(cmp.Or(a.Timezone, "UTC"))
	if err != nil {
		return nil, fmt.Errorf("%q is not a known time zone", a.Timezone)
	}
	begun := a.CreationTime
	if !a.StartTime.IsZero() {
		begun = a.StartTime.Add(-time.Minute)
	}
	return scaling.ParseSchedule(a.Schedule, zone, begun)
}

// begin requests a new capacity. A rejected request is reported once and retried later.
func (a *Scaler) begin(c *records.Cache, d *dimension, t *records.ScalableTarget, at capacityState, to scaling.Decision, now time.Time) (capacityState, error) {
	s := a.s
	doing := records.Activity{ScalingActivity: autoscaling.ScalingActivity{
		ActivityId: api.NewID(), ServiceNamespace: t.ServiceNamespace, ResourceId: t.ResourceId, ScalableDimension: t.ScalableDimension, StartTime: now.UTC(),
		Description: fmt.Sprintf("%d instead of %d %s", to.Nodes, at.nodes, d.unit), Cause: to.Reason, StatusCode: "InProgress",
	}, From: at.nodes, To: to.Nodes}
	if err := d.resize(s, c, to.Nodes); err != nil {
		at.retry = now.Add(defaultCooldown * time.Second)
		var refused *api.Error
		if !errors.As(err, &refused) {
			return at, err
		}
		if reason := doing.Description + refused.Message; at.lastError != reason {
			at.lastError = reason
			s.Event(c, "Auto scaling cannot scale to %s, although %s: %s", doing.Description, to.Reason, refused.Message)
			doing.StatusCode, doing.StatusMessage, doing.EndTime = "Failed", refused.Message, now.UTC()
			return at, s.Activities.Add(doing)
		}
		return at, nil
	}
	s.Event(c, "Auto scaling: scaling to %s, because %s", doing.Description, to.Reason)

	_, err := s.Targets().Change(t.ID(), func(t *records.ScalableTarget) error {
		t.InProgress = &doing
		return nil
	})
	return capacityState{}, errors.Join(err, s.Activities.Add(doing))
}

// finish records the end of a scaling activity.
func (a *Scaler) finish(c *records.Cache, d *dimension, t *records.ScalableTarget, nodes int, now time.Time) error {
	s, done := a.s, *t.InProgress
	done.EndTime, done.StatusCode = now.UTC(), "Successful"
	if nodes != done.To {
		done.StatusCode, done.StatusMessage = "Overridden", "the cache was modified by another request"
	}
	s.Event(c, "Auto scaling has ended: the cache has %d %s", nodes, d.unit)

	_, err := s.Targets().Change(t.ID(), func(t *records.ScalableTarget) error {
		t.InProgress = nil
		if done.To > done.From {
			t.LastOut = now
		} else {
			t.LastIn = now
		}
		return nil
	})
	return errors.Join(err, s.Activities.Add(done))
}

// NewScaler returns an auto scaler, whose Scale is to be called every minute.
func NewScaler(s *state.State) *Scaler { return &Scaler{s: s} }

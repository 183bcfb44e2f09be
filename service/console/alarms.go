// The page of alarms and their subscribers.

package console

import (
	"cmp"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/console/page"
	"github.com/cachesrv/cachesrv/service/api/cloudwatch"
	"github.com/cachesrv/cachesrv/service/api/sns"
)

type alarmsPage struct {
	Alarms        []alarmRow
	Caches        [][2]string // form values and their labels
	Measures      [][2]string
	Topics        [][2]string
	Subscriptions []sns.Subscription
}

type alarmRow struct {
	Name, State, Of, When, Since, Reason string
}

// Bad reports whether the alarm needs attention.
func (a alarmRow) Bad() bool { return a.State == states["ALARM"] }

// states are the labels of alarm states.
var states = map[string]string{"OK": "ok", "ALARM": "alarm", "INSUFFICIENT_DATA": "no data"}

// measures are the common pairs of a statistic and a metric.
var measures = [][2]string{
	{"Maximum DatabaseMemoryUsagePercentage", "Memory usage (%)"}, {"Maximum EngineCPUUtilization", "CPU utilization (%)"}, {"Sum Evictions", "Evictions per minute"}, {"Minimum CacheHitRate", "Hit rate (%)"},
	{"Maximum ReplicationLag", "Replication lag (s)"}, {"Maximum CurrConnections", "Connections per node"}, {"Average GetTypeCmdsLatency", "Read latency (µs)"},
}

var signs = map[string]string{"GreaterThanThreshold": "above", "GreaterThanOrEqualToThreshold": "at or above", "LessThanThreshold": "below", "LessThanOrEqualToThreshold": "at or below"}

func rowOf(a *cloudwatch.MetricAlarm) alarmRow {
	row := alarmRow{Name: a.AlarmName, State: cmp.Or(states[a.StateValue], a.StateValue), Since: ago(a.StateTransitionedTimestamp), Reason: a.StateReason}
	for _, d := range a.Dimensions {
		row.Of = strings.TrimSpace(row.Of + " " + d.Value)
	}
	what := cmp.Or(a.MetricName, "an expression")
	if a.Threshold != nil && a.EvaluationPeriods != nil {
		row.When = fmt.Sprintf("%s %s %v", what, signs[a.ComparisonOperator], *a.Threshold)
		if a.Period != nil {
			row.When += " for " + page.Span(time.Duration(*a.EvaluationPeriods**a.Period)*time.Second)
		}
	}
	return row
}

func (v *visit) alarms() error {
	data := alarmsPage{Measures: measures}
	alarms, err := ask[cloudwatch.DescribeAlarmsOutput](v, cloudwatch.Model.Version, "DescribeAlarms", "MaxRecords", "100")
	if err != nil {
		return err
	}
	for i := range alarms.MetricAlarms {
		data.Alarms = append(data.Alarms, rowOf(&alarms.MetricAlarms[i]))
	}
	list, err := v.summaries()
	if err != nil {
		return err
	}
	for _, c := range list {
		data.Caches = append(data.Caches, [2]string{c.dimension() + "/" + c.ID, c.ID})
	}
	topics, err := ask[sns.ListTopicsOutput](v, sns.Model.Version, "ListTopics")
	if err != nil {
		return err
	}
	for _, t := range topics.Topics {
		data.Topics = append(data.Topics, [2]string{t.TopicArn, t.TopicArn[strings.LastIndexByte(t.TopicArn, ':')+1:]})
	}
	subscriptions, err := ask[sns.ListSubscriptionsOutput](v, sns.Model.Version, "ListSubscriptions")
	if err != nil {
		return err
	}
	data.Subscriptions = subscriptions.Subscriptions
	v.show("alarms", page.View{Title: "Alarms", Data: data})
	return nil
}

// unfold converts the alarm form into members of PutMetricAlarm.
func unfold(form url.Values) {
	if dimension, id, is := strings.Cut(form.Get("Cache"), "/"); is {
		form.Set("Dimensions.member.1.Name", dimension)
		form.Set("Dimensions.member.1.Value", id)
		form.Del("Cache")
	}
	if statistic, metric, is := strings.Cut(form.Get("Measure"), " "); is {
		form.Set("Statistic", statistic)
		form.Set("MetricName", metric)
		form.Del("Measure")
	}
}

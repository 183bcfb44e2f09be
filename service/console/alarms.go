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

// states are the labels of alarm states.
var states = map[string]string{"OK": "ok", "ALARM": "alarm", "INSUFFICIENT_DATA": "no data"}

// measures are the common pairs of a statistic and a metric.
var measures = []option{
	{"Maximum DatabaseMemoryUsagePercentage", "Memory usage (%)"}, {"Maximum EngineCPUUtilization", "CPU utilization (%)"}, {"Sum Evictions", "Evictions per minute"}, {"Minimum CacheHitRate", "Hit rate (%)"},
	{"Maximum ReplicationLag", "Replication lag (s)"}, {"Maximum CurrConnections", "Connections per node"}, {"Average GetTypeCmdsLatency", "Read latency (µs)"},
}

var signs = map[string]string{"GreaterThanThreshold": "above", "GreaterThanOrEqualToThreshold": "at or above", "LessThanThreshold": "below", "LessThanOrEqualToThreshold": "at or below"}

func (v *visit) alarms() (*screen, error) {
	alarms, err := v.alarmTable()
	if err != nil {
		return nil, err
	}
	caches, err := v.summaries()
	if err != nil {
		return nil, err
	}
	topics, notifications, err := v.notifications()
	if err != nil {
		return nil, err
	}
	s := &screen{Title: "Alarms", Search: true, Sections: []section{{Table: alarms, Live: 10}}}
	if len(caches) > 0 {
		s.Sections = append(s.Sections, forms(alarmForm(caches, topics)))
	}
	s.Sections = append(s.Sections, section{ID: "topics", Title: "Notifications", Table: notifications}, forms(topicForms(topics)...))
	return s, nil
}

func (v *visit) alarmTable() (*table, error) {
	out, err := ask[cloudwatch.DescribeAlarmsOutput](v, cloudwatch.Model.Version, "DescribeAlarms", "MaxRecords", "100")
	if err != nil {
		return nil, err
	}
	all := out.MetricAlarms
	for out.NextToken != "" {
		if out, err = ask[cloudwatch.DescribeAlarmsOutput](v, cloudwatch.Model.Version, "DescribeAlarms", "MaxRecords", "100", "NextToken", out.NextToken); err != nil {
			return nil, err
		}
		all = append(all, out.MetricAlarms...)
	}
	t := &table{Columns: []string{"Name", "State", "Cache", "Condition"}, Empty: "No alarms.", Limit: 200}
	for i := range all {
		a := &all[i]
		var of []string
		for _, d := range a.Dimensions {
			of = append(of, d.Value)
		}
		state := status(cmp.Or(states[a.StateValue], a.StateValue)).noted(ago(a.StateTransitionedTimestamp))
		t.add(prose(a.AlarmName), state, text(strings.Join(of, " ")), prose(conditionOf(a)).noted(a.StateReason)).Actions = []form{
			removal(cloudwatch.Model.Version, "DeleteAlarms", "the alarm "+a.AlarmName, "AlarmNames.member.1", a.AlarmName),
		}
	}
	return t, nil
}

func conditionOf(a *cloudwatch.MetricAlarm) string {
	if a.Threshold == nil || a.EvaluationPeriods == nil {
		return ""
	}
	condition := fmt.Sprintf("%s %s %v", cmp.Or(a.MetricName, "an expression"), signs[a.ComparisonOperator], *a.Threshold)
	if a.Period != nil {
		condition += " for " + page.Span(time.Duration(*a.EvaluationPeriods**a.Period)*time.Second)
	}
	return condition
}

func alarmForm(caches []summary, topics []option) form {
	target := choice("Cache", "Cache")
	for _, c := range caches {
		target.Options = append(target.Options, option{c.idMember() + "/" + c.ID, c.ID})
	}
	return form{Title: "Create an alarm", Version: cloudwatch.Model.Version, Action: "PutMetricAlarm", Hidden: []string{"Namespace", "AWS/ElastiCache", "Period", "60"}, Button: "Create alarm", Fields: []field{
		input("AlarmName", "Name"), target, choice("Measure", "Metric", measures...),
		choice("ComparisonOperator", "Comparison", option{"GreaterThanThreshold", "above"}, option{"LessThanThreshold", "below"}),
		{Name: "Threshold", Label: "Threshold", Type: "number", Step: "any", Required: true},
		counter("EvaluationPeriods", "Duration (minutes)", 5, 1, 1440),
		choice("AlarmActions.member.1", "Notify topic", append([]option{{"", "none"}}, topics...)...),
	}}
}

// notifications returns the topics, and a table of them and their subscriptions.
func (v *visit) notifications() (options []option, t *table, err error) {
	topics, err := ask[sns.ListTopicsOutput](v, sns.Model.Version, "ListTopics")
	if err != nil {
		return nil, nil, err
	}
	subscriptions, err := ask[sns.ListSubscriptionsOutput](v, sns.Model.Version, "ListSubscriptions")
	if err != nil {
		return nil, nil, err
	}
	t = &table{Columns: []string{"Topic", "Subscriber"}, Empty: "No topics."}
	for _, topic := range topics.Topics {
		name, before := topic.TopicArn[strings.LastIndexByte(topic.TopicArn, ':')+1:], len(t.Rows)
		options = append(options, option{topic.TopicArn, name})
		for _, s := range subscriptions.Subscriptions {
			if s.TopicArn == topic.TopicArn {
				remove := removal(sns.Model.Version, "Unsubscribe", "the subscription of "+s.Endpoint, "SubscriptionArn", s.SubscriptionArn)
				remove.Button = "Unsubscribe"
				t.add(prose(name), prose(s.Endpoint)).Actions = []form{remove}
			}
		}
		if len(t.Rows) == before {
			t.add(prose(name), cell{Text: "none", Class: "soft"}).Actions = []form{removal(sns.Model.Version, "DeleteTopic", "the topic "+name, "TopicArn", topic.TopicArn)}
		}
	}
	return options, t, nil
}

func topicForms(topics []option) []form {
	list := []form{{Title: "Create a topic", Version: sns.Model.Version, Action: "CreateTopic", Fields: []field{input("Name", "Name")}, Button: "Create topic"}}
	if len(topics) == 0 {
		return list
	}
	return append(list, form{
		Title: "Subscribe to a topic", About: "The endpoint must be listed in the file “subscribers” in the service directory.", Version: sns.Model.Version, Action: "Subscribe", Button: "Subscribe",
		Fields: []field{choice("TopicArn", "Topic", topics...), choice("Protocol", "Protocol", optionsOf("https", "http", "email")...), input("Endpoint", "URL or email address")},
	})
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

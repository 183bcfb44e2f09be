// The actions and the history of alarm state changes.

package metrics

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/api/cloudwatch"
)

// historyKept is the retention of alarm history in CloudWatch.
const historyKept = 30 * 24 * time.Hour

// historyEntry is an entry of the history.
type historyEntry struct{ cloudwatch.AlarmHistoryItem }

func (h historyEntry) When() time.Time { return h.Timestamp }

const (
	itemConfiguration = "ConfigurationUpdate"
	itemState         = "StateUpdate"
	itemAction        = "Action"
)

// note records an entry; data becomes JSON.
func (a *Alarms) note(name, kind, summary string, data any) error {
	text, err := json.Marshal(data)
	if err != nil {
		return err
	}
	return a.history.Add(historyEntry{cloudwatch.AlarmHistoryItem{
		AlarmName: name, AlarmType: "MetricAlarm", Timestamp: a.answers.Now().UTC(), HistoryItemType: kind, HistorySummary: summary, HistoryData: string(text),
	}})
}

// act records a state change and notifies the alarm's topics. a.mu is held.
func (a *Alarms) act(old, now *alarm) error {
	type state struct {
		Value  string `json:"stateValue"`
		Reason string `json:"stateReason"`
	}
	failed := a.note(now.AlarmName, itemState, fmt.Sprintf("Alarm updated from %s to %s", old.StateValue, now.StateValue), map[string]any{
		"version": "1.0", "oldState": state{old.StateValue, old.StateReason}, "newState": state{now.StateValue, now.StateReason},
	})
	if !*now.ActionsEnabled || a.Topics == nil {
		return failed
	}
	for _, topic := range map[string][]string{stateOK: now.OKActions, stateAlarm: now.AlarmActions, stateUnknown: now.InsufficientDataActions}[now.StateValue] {
		summary := "Successfully executed action " + topic
		if err := a.Topics.Publish(topic, a.subject(now), a.message(old, now)); err != nil {
			summary = fmt.Sprintf("Failed to execute action %s: %v", topic, err)
		}
		if err := a.note(now.AlarmName, itemAction, summary, map[string]string{"actionState": strings.ToLower(summary[:strings.IndexByte(summary, ' ')]), "notificationResource": topic}); err != nil {
			failed = err
		}
	}
	return failed
}

func (a *Alarms) subject(now *alarm) string {
	return fmt.Sprintf("%s: %q in %s", now.StateValue, now.AlarmName, a.answers.region())
}

// region returns the region in the ARNs of alarms.
func (a *Answers) region() string { return cmp.Or(a.Region, "local") }

// message is what CloudWatch publishes.
func (a *Alarms) message(old, now *alarm) string {
	type dimension struct {
		Value string `json:"value"`
		Name  string `json:"name"`
	}
	trigger := map[string]any{
		"Period": now.Period, "EvaluationPeriods": now.EvaluationPeriods, "DatapointsToAlarm": now.datapointsToAlarm(), "ComparisonOperator": now.ComparisonOperator, "Threshold": now.Threshold,
		"TreatMissingData": now.TreatMissingData, "EvaluateLowSampleCountPercentile": "",
	}
	if now.Metrics != nil {
		trigger["Metrics"] = now.Metrics
	} else {
		dimensions := []dimension{}
		for _, d := range now.Dimensions {
			dimensions = append(dimensions, dimension{d.Value, d.Name})
		}
		trigger["MetricName"], trigger["Namespace"], trigger["Dimensions"], trigger["Unit"] = now.MetricName, now.Namespace, dimensions, now.Unit
		trigger["StatisticType"], trigger["Statistic"] = "Statistic", strings.ToUpper(now.Statistic)
		if now.ExtendedStatistic != "" {
			trigger["StatisticType"], trigger["Statistic"] = "ExtendedStatistic", now.ExtendedStatistic
		}
	}
	text, _ := json.Marshal(map[string]any{ // numbers and strings always encode
		"AlarmName": now.AlarmName, "AlarmDescription": now.AlarmDescription, "AWSAccountId": "000000000000", "AlarmConfigurationUpdatedTimestamp": wireTime(now.AlarmConfigurationUpdatedTimestamp),
		"NewStateValue": now.StateValue, "NewStateReason": now.StateReason, "StateChangeTime": wireTime(now.StateTransitionedTimestamp), "Region": a.answers.region(), "AlarmArn": now.AlarmArn,
		"OldStateValue": old.StateValue, "OKActions": now.OKActions, "AlarmActions": now.AlarmActions, "InsufficientDataActions": now.InsufficientDataActions, "Trigger": trigger,
	})
	return string(text)
}

func wireTime(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000-0700") }

func (a *Alarms) describeAlarmHistory(_ context.Context, in *cloudwatch.DescribeAlarmHistoryInput) (*cloudwatch.DescribeAlarmHistoryOutput, error) {
	limit, err := recordsOf(in.MaxRecords)
	if err != nil {
		return nil, err
	}
	list := a.history.Those(func(h *historyEntry) bool {
		return (in.AlarmName == "" || h.AlarmName == in.AlarmName) && (in.AlarmTypes == nil || slices.Contains(in.AlarmTypes, h.AlarmType)) && (in.HistoryItemType == "" || h.HistoryItemType == in.HistoryItemType) &&
			!h.Timestamp.Before(in.StartDate) && (in.EndDate.IsZero() || !h.Timestamp.After(in.EndDate))
	})
	if in.ScanBy != "TimestampAscending" {
		slices.Reverse(list)
	}
	out := &cloudwatch.DescribeAlarmHistoryOutput{}
	shown, next, err := page(list, func(h historyEntry) string { return api.TimeKey(h.Timestamp, in.ScanBy != "TimestampAscending") }, in.NextToken, limit)
	for _, h := range shown {
		out.AlarmHistoryItems = append(out.AlarmHistoryItems, h.AlarmHistoryItem)
	}
	out.NextToken = next
	return out, err
}

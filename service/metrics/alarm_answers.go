// The CloudWatch actions for alarms.

package metrics

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/api/cloudwatch"
)

// Actions returns the handlers for alarms.
func (a *Alarms) Actions() api.Table {
	return api.Table{
		"PutMetricAlarm":          api.Handle(a.putMetricAlarm),
		"DescribeAlarms":          api.Handle(a.describeAlarms),
		"DescribeAlarmsForMetric": api.Handle(a.describeAlarmsForMetric),
		"DeleteAlarms":            api.Handle(a.deleteAlarms),
		"SetAlarmState":           api.Handle(a.setAlarmState),
		"DescribeAlarmHistory":    api.Handle(a.describeAlarmHistory),
		"EnableAlarmActions":      api.Handle(a.enableAlarmActions),
		"DisableAlarmActions":     api.Handle(a.disableAlarmActions),
		"ListTagsForResource":     api.Handle(a.listTagsForResource),
		"TagResource":             api.Handle(a.tagResource),
		"UntagResource":           api.Handle(a.untagResource),
	}
}

const (
	alarmsMost        = 5000
	alarmsPage        = 100
	defaultAlarmsPage = 50 // the default page size
)

func (a *Alarms) putMetricAlarm(_ context.Context, in *cloudwatch.PutMetricAlarmInput) (*cloudwatch.PutMetricAlarmOutput, error) {
	now := a.answers.Now()
	one := &alarm{Labels: in.Tags, MetricAlarm: cloudwatch.MetricAlarm{
		AlarmName: in.AlarmName, AlarmArn: "arn:aws:cloudwatch:" + a.answers.region() + ":000000000000:alarm:" + in.AlarmName, AlarmDescription: in.AlarmDescription, AlarmConfigurationUpdatedTimestamp: now,
		ActionsEnabled: new(in.ActionsEnabled == nil || *in.ActionsEnabled), OKActions: append([]string{}, in.OKActions...), AlarmActions: append([]string{}, in.AlarmActions...), InsufficientDataActions: append([]string{}, in.InsufficientDataActions...),
		StateValue: stateUnknown, StateReason: "The alarm has not been evaluated yet.", StateUpdatedTimestamp: now, StateTransitionedTimestamp: now,
		MetricName: in.MetricName, Namespace: in.Namespace, Statistic: in.Statistic, ExtendedStatistic: in.ExtendedStatistic, Dimensions: in.Dimensions, Period: in.Period, Unit: in.Unit,
		EvaluationPeriods: in.EvaluationPeriods, DatapointsToAlarm: in.DatapointsToAlarm, Threshold: in.Threshold, ComparisonOperator: in.ComparisonOperator,
		TreatMissingData: cmp.Or(in.TreatMissingData, missingSkipped), Metrics: in.Metrics,
	}}
	if err := check(in, one); err != nil {
		return nil, err
	}
	for _, topic := range slices.Concat(in.OKActions, in.AlarmActions, in.InsufficientDataActions) {
		if a.Topics == nil || !a.Topics.HasTopic(topic) {
			return nil, cloudwatch.InvalidParameterValueException.New("Topic %q not found. Alarm actions must be SNS topics: create one with CreateTopic.", topic)
		}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	list := slices.Clone(a.list)
	at, is := findAlarm(list, one.AlarmName)
	if !is {
		if len(list) >= alarmsMost {
			return nil, cloudwatch.LimitExceededFault.New("The limit of %d alarms has been reached.", alarmsMost)
		}
		if err := a.replace(slices.Insert(list, at, one)); err != nil {
			return nil, err
		}
		return nil, a.note(one.AlarmName, itemConfiguration, fmt.Sprintf("Alarm %q created", one.AlarmName), one.MetricAlarm)
	}
	old := list[at] // the state is kept until the next evaluation, and the tags permanently
	one.StateValue, one.StateReason, one.StateUpdatedTimestamp, one.StateTransitionedTimestamp, one.Labels = old.StateValue, old.StateReason, old.StateUpdatedTimestamp, old.StateTransitionedTimestamp, old.Labels
	list[at] = one
	if err := a.replace(list); err != nil {
		return nil, err
	}
	return nil, a.note(one.AlarmName, itemConfiguration, fmt.Sprintf("Alarm %q updated", one.AlarmName), one.MetricAlarm)
}

// check refuses an alarm that could not be evaluated.
func check(in *cloudwatch.PutMetricAlarmInput, one *alarm) error {
	wrong, together := cloudwatch.InvalidParameterValueException, cloudwatch.InvalidParameterCombinationException
	switch {
	case len(in.AlarmName) > 255:
		return wrong.New("An alarm name can have at most 255 characters.")
	case in.EvaluationCriteria != nil || in.EvaluationInterval != nil:
		return wrong.New("cachesrv does not support PromQL alarms.")
	case in.ThresholdMetricId != "" || in.ComparisonOperator != "" && comparisons[in.ComparisonOperator].is == nil:
		return wrong.New("cachesrv does not support anomaly detection: alarms need a Threshold and an operator such as GreaterThanThreshold.")
	case in.ComparisonOperator == "" || in.Threshold == nil || in.EvaluationPeriods == nil:
		return cloudwatch.MissingRequiredParameterException.New("ComparisonOperator, Threshold and EvaluationPeriods must be given.")
	case in.EvaluateLowSampleCountPercentile != "":
		return wrong.New("cachesrv does not support EvaluateLowSampleCountPercentile.")
	case !slices.Contains([]string{missingSkipped, missingIgnored, missingBreaches, missingIsFine}, one.TreatMissingData):
		return wrong.New("TreatMissingData must be breaching, notBreaching, ignore or missing, not %q.", in.TreatMissingData)
	case *in.EvaluationPeriods < 1 || one.datapointsToAlarm() < 1 || one.datapointsToAlarm() > *in.EvaluationPeriods:
		return wrong.New("EvaluationPeriods must be at least 1, and DatapointsToAlarm must be from 1 to EvaluationPeriods.")
	case in.Metrics == nil && (in.MetricName == "" || in.Namespace == "" || in.Period == nil || (in.Statistic == "") == (in.ExtendedStatistic == "")):
		return cloudwatch.MissingRequiredParameterException.New("An alarm needs Namespace, MetricName, Period and either Statistic or ExtendedStatistic; or Metrics.")
	case in.Metrics != nil && (in.MetricName != "" || in.Namespace != "" || in.Period != nil || in.Statistic != "" || in.ExtendedStatistic != "" || in.Dimensions != nil || in.Unit != ""):
		return together.New("An alarm with Metrics must not set MetricName, Namespace, Dimensions, Period, Unit or a statistic.")
	}
	queries := queriesOf(one)
	if resultOf(queries) == "" {
		return together.New("Exactly one of the Metrics of an alarm must have ReturnData true.")
	}
	period, err := periodOfQueries(queries)
	if err != nil {
		return err
	}
	if most := 7 * 86400; int64(*in.EvaluationPeriods) > int64(most)/int64(period.Seconds()) {
		return together.New("EvaluationPeriods of %d seconds each must not exceed one week in total.", int(period.Seconds()))
	}
	return Check(queries)
}

func (a *Alarms) describeAlarms(_ context.Context, in *cloudwatch.DescribeAlarmsInput) (*cloudwatch.DescribeAlarmsOutput, error) {
	if in.ChildrenOfAlarmName != "" || in.ParentsOfAlarmName != "" {
		return nil, cloudwatch.InvalidParameterValueException.New("cachesrv does not support composite alarms, so alarms have no children or parents.")
	}
	limit, err := recordsOf(in.MaxRecords)
	if err != nil {
		return nil, err
	}
	out := &cloudwatch.DescribeAlarmsOutput{}
	if in.AlarmTypes != nil && !slices.Contains(in.AlarmTypes, "MetricAlarm") {
		return out, nil
	}
	out.MetricAlarms = a.those(func(one *alarm) bool {
		acts := slices.ContainsFunc(slices.Concat(one.OKActions, one.AlarmActions, one.InsufficientDataActions), func(action string) bool { return strings.HasPrefix(action, in.ActionPrefix) })
		return (in.ActionPrefix == "" || acts) && (in.AlarmNames == nil || slices.Contains(in.AlarmNames, one.AlarmName)) && strings.HasPrefix(one.AlarmName, in.AlarmNamePrefix) && (in.StateValue == "" || in.StateValue == one.StateValue)
	})
	out.MetricAlarms, out.NextToken, err = page(out.MetricAlarms, func(one cloudwatch.MetricAlarm) string { return one.AlarmName }, in.NextToken, limit)
	return out, err
}

// recordsOf returns the page size.
func recordsOf(asked *int) (int, error) {
	if asked == nil {
		return defaultAlarmsPage, nil
	}
	if *asked < 1 || *asked > alarmsPage {
		return 0, cloudwatch.InvalidParameterValueException.New("The parameter MaxRecords must be from 1 to %d, not %d.", alarmsPage, *asked)
	}
	return *asked, nil
}

func (a *Alarms) those(wanted func(*alarm) bool) (list []cloudwatch.MetricAlarm) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, one := range a.list {
		if wanted(one) {
			list = append(list, one.MetricAlarm)
		}
	}
	return list
}

func (a *Alarms) describeAlarmsForMetric(_ context.Context, in *cloudwatch.DescribeAlarmsForMetricInput) (*cloudwatch.DescribeAlarmsForMetricOutput, error) {
	return &cloudwatch.DescribeAlarmsForMetricOutput{MetricAlarms: a.those(func(one *alarm) bool {
		return one.MetricName == in.MetricName && one.Namespace == in.Namespace && sameDimensions(one.Dimensions, in.Dimensions) && (in.Period == nil || one.Period != nil && *one.Period == *in.Period) &&
			(in.Statistic == "" || in.Statistic == one.Statistic) && (in.ExtendedStatistic == "" || in.ExtendedStatistic == one.ExtendedStatistic) && (in.Unit == "" || in.Unit == one.Unit)
	})}, nil
}

func (a *Alarms) deleteAlarms(_ context.Context, in *cloudwatch.DeleteAlarmsInput) (*cloudwatch.DeleteAlarmsOutput, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	// As in CloudWatch, an unknown name does not keep the other alarms from being deleted.
	kept := slices.DeleteFunc(slices.Clone(a.list), func(one *alarm) bool { return slices.Contains(in.AlarmNames, one.AlarmName) })
	if len(kept) == len(a.list) && len(in.AlarmNames) > 0 {
		return nil, noAlarm(in.AlarmNames[0])
	}
	return nil, a.replace(kept)
}

func noAlarm(name string) error {
	return cloudwatch.ResourceNotFound.New("Alarm %q not found.", name)
}

// setAlarmState overrides the state until the next evaluation, to test an alarm's actions.
func (a *Alarms) setAlarmState(_ context.Context, in *cloudwatch.SetAlarmStateInput) (*cloudwatch.SetAlarmStateOutput, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	at, is := findAlarm(a.list, in.AlarmName)
	if !is {
		return nil, noAlarm(in.AlarmName)
	}
	list := slices.Clone(a.list)
	list[at] = list[at].turned(in.StateValue, in.StateReason, a.answers.Now())
	list[at].StateReasonData = in.StateReasonData
	return nil, a.switchTo(list)
}

func (a *Alarms) enableAlarmActions(_ context.Context, in *cloudwatch.EnableAlarmActionsInput) (*cloudwatch.EnableAlarmActionsOutput, error) {
	return nil, a.change(func(one *alarm) bool { return slices.Contains(in.AlarmNames, one.AlarmName) }, func(one *alarm) { one.ActionsEnabled = new(true) })
}

func (a *Alarms) disableAlarmActions(_ context.Context, in *cloudwatch.DisableAlarmActionsInput) (*cloudwatch.DisableAlarmActionsOutput, error) {
	return nil, a.change(func(one *alarm) bool { return slices.Contains(in.AlarmNames, one.AlarmName) }, func(one *alarm) { one.ActionsEnabled = new(false) })
}

// change applies f to copies of the selected alarms and stores them.
func (a *Alarms) change(meant func(*alarm) bool, f func(one *alarm)) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	list := slices.Clone(a.list)
	for i, one := range list {
		if meant(one) {
			next := *one
			f(&next)
			list[i] = &next
		}
	}
	return a.replace(list)
}

// labelled finds the alarm that an ARN names.
func (a *Alarms) labelled(arn string) (*alarm, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, one := range a.list {
		if one.AlarmArn == arn {
			return one, nil
		}
	}
	return nil, cloudwatch.ResourceNotFoundException.New("Alarm %q not found.", arn)
}

func (a *Alarms) listTagsForResource(_ context.Context, in *cloudwatch.ListTagsForResourceInput) (*cloudwatch.ListTagsForResourceOutput, error) {
	one, err := a.labelled(in.ResourceARN)
	if err != nil {
		return nil, err
	}
	return &cloudwatch.ListTagsForResourceOutput{Tags: one.Labels}, nil
}

func (a *Alarms) tagResource(_ context.Context, in *cloudwatch.TagResourceInput) (*cloudwatch.TagResourceOutput, error) {
	keys := make([]string, len(in.Tags))
	for i, t := range in.Tags {
		keys[i] = t.Key
	}
	return nil, a.retag(in.ResourceARN, keys, in.Tags)
}

func (a *Alarms) untagResource(_ context.Context, in *cloudwatch.UntagResourceInput) (*cloudwatch.UntagResourceOutput, error) {
	return nil, a.retag(in.ResourceARN, in.TagKeys, nil)
}

// retag removes tags by their keys, and adds others.
func (a *Alarms) retag(arn string, remove []string, add []cloudwatch.Tag) error {
	if _, err := a.labelled(arn); err != nil {
		return err
	}
	return a.change(func(one *alarm) bool { return one.AlarmArn == arn }, func(one *alarm) {
		one.Labels = append(slices.DeleteFunc(slices.Clone(one.Labels), func(t cloudwatch.Tag) bool { return slices.Contains(remove, t.Key) }), add...)
	})
}

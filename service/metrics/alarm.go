// Alarms: metrics that are compared with a threshold each minute.

package metrics

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/config/replacing"
	"github.com/cachesrv/cachesrv/service/api/cloudwatch"
	"github.com/cachesrv/cachesrv/service/journal"
)

const (
	stateOK      = "OK"
	stateAlarm   = "ALARM"
	stateUnknown = "INSUFFICIENT_DATA"
)

// The values of TreatMissingData.
const (
	missingSkipped  = "missing"
	missingIgnored  = "ignore"
	missingBreaches = "breaching"
	missingIsFine   = "notBreaching"
)

// alarm is immutable once it is in the list.
type alarm struct {
	cloudwatch.MetricAlarm
	Labels []cloudwatch.Tag `json:",omitempty"`
}

// datapointsToAlarm is how many periods must breach. The default is not stored: Terraform would see it as a change.
func (one *alarm) datapointsToAlarm() int {
	return *cmp.Or(one.DatapointsToAlarm, one.EvaluationPeriods)
}

// Topics receives the notifications of alarms.
type Topics interface {
	HasTopic(arn string) bool
	Publish(topic, subject, message string) error // does not wait for delivery
}

// Alarms holds all alarms, in one file that is replaced at each change.
type Alarms struct {
	Topics Topics // nil: alarms have no actions

	answers *Answers
	path    string
	tell    func(kind, id, text string) // records an event of a replication group or a cache cluster
	history *journal.Journal[historyEntry]

	mu   sync.Mutex // guards the fields below
	list []*alarm   // by name
}

// OpenAlarms loads the alarms. A damaged file is moved aside, and the error is returned along with a usable, empty set.
func OpenAlarms(path string, answers *Answers, tell func(kind, id, text string)) (*Alarms, error) {
	history, failed := journal.Open[historyEntry](path+"-history", historyKept)
	a := &Alarms{answers: answers, path: path, tell: tell, history: history}
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return a, failed
	}
	if err == nil {
		err = json.Unmarshal(text, &a.list)
	}
	if err != nil {
		a.list = nil
		aside := path + ".damaged"
		return a, errors.Join(failed, fmt.Errorf("%s cannot be read and is renamed to %s: %w", path, aside, err), os.Rename(path, aside))
	}
	return a, failed
}

// Close closes the history's file.
func (a *Alarms) Close() error { return a.history.Close() }

// replace records a new list. a.mu is held. After an error nothing has changed.
func (a *Alarms) replace(list []*alarm) error {
	text, err := json.MarshalIndent(list, "", "\t")
	if err != nil {
		return err
	}
	if err := replacing.File(a.path, string(text), 0o600); err != nil {
		return err
	}
	a.list = list
	return nil
}

func findAlarm(list []*alarm, name string) (int, bool) {
	return slices.BinarySearchFunc(list, name, func(one *alarm, name string) int { return strings.Compare(one.AlarmName, name) })
}

// Evaluate evaluates all alarms against the metrics up to now.
func (a *Alarms) Evaluate(now time.Time) error {
	a.mu.Lock()
	list := a.list
	a.mu.Unlock()
	type outcome struct {
		of            *alarm
		state, reason string
	}
	var changes []outcome
	for _, one := range list {
		state, reason, err := a.judge(one, now)
		if err != nil {
			state, reason = stateUnknown, "The alarm cannot be evaluated: "+err.Error()
		}
		if state != one.StateValue {
			changes = append(changes, outcome{one, state, reason})
		}
	}
	if len(changes) == 0 {
		return nil
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	list = slices.Clone(a.list)
	for _, c := range changes {
		if at, is := findAlarm(list, c.of.AlarmName); is && list[at] == c.of { // it has not been modified meanwhile
			list[at] = c.of.turned(c.state, c.reason, now)
		}
	}
	return a.switchTo(list)
}

// turned returns a copy of the alarm in another state.
func (one *alarm) turned(state, reason string, now time.Time) *alarm {
	next := *one
	next.StateReason, next.StateReasonData, next.StateUpdatedTimestamp = reason, "", now
	if state != one.StateValue {
		next.StateValue, next.StateTransitionedTimestamp = state, now
	}
	return &next
}

// switchTo stores the alarms with their new states, and reports the transitions. a.mu is held.
func (a *Alarms) switchTo(list []*alarm) error {
	old := a.list
	if err := a.replace(list); err != nil {
		return err
	}
	var failed error
	for i, one := range list {
		if one.StateValue == old[i].StateValue {
			continue
		}
		if kind, id := sourceOf(one); id != "" {
			a.tell(kind, id, fmt.Sprintf("Alarm %s changed from %s to %s: %s", one.AlarmName, old[i].StateValue, one.StateValue, one.StateReason))
		}
		failed = errors.Join(failed, a.act(old[i], one))
	}
	return failed
}

// sourceOf is the cache that an alarm is about.
func sourceOf(one *alarm) (kind, id string) {
	for _, q := range queriesOf(one) {
		if q.MetricStat == nil {
			continue
		}
		for _, d := range q.MetricStat.Metric.Dimensions {
			switch d.Name {
			case dimensionGroup:
				return "replication-group", d.Value
			case dimensionCluster:
				return "cache-cluster", d.Value
			}
		}
	}
	return "", ""
}

// queriesOf returns the alarm's metric as GetMetricData queries, one of which returns the result.
func queriesOf(one *alarm) []cloudwatch.MetricDataQuery {
	if one.Metrics != nil {
		return one.Metrics
	}
	statistic := one.Statistic
	if statistic == "" {
		statistic = one.ExtendedStatistic
	}
	return []cloudwatch.MetricDataQuery{{Id: "metric", MetricStat: &cloudwatch.MetricStat{
		Metric: &cloudwatch.Metric{Namespace: one.Namespace, MetricName: one.MetricName, Dimensions: one.Dimensions}, Period: *one.Period, Stat: statistic, Unit: one.Unit,
	}}}
}

// periodOfQueries returns the period that all queries share.
func periodOfQueries(list []cloudwatch.MetricDataQuery) (time.Duration, error) {
	seconds := 0
	for _, q := range list {
		if q.MetricStat == nil {
			continue
		}
		if seconds != 0 && seconds != q.MetricStat.Period {
			return 0, cloudwatch.InvalidParameterCombinationException.New("The metrics of an alarm must have the same Period.")
		}
		seconds = q.MetricStat.Period
	}
	return periodOf(seconds)
}

var comparisons = map[string]struct {
	words string
	is    func(v, threshold float64) bool
}{
	"GreaterThanOrEqualToThreshold": {"at or above", func(v, threshold float64) bool { return v >= threshold }},
	"GreaterThanThreshold":          {"above", func(v, threshold float64) bool { return v > threshold }},
	"LessThanThreshold":             {"below", func(v, threshold float64) bool { return v < threshold }},
	"LessThanOrEqualToThreshold":    {"at or below", func(v, threshold float64) bool { return v <= threshold }},
}

// judge returns the state that an alarm should have, and the reason.
func (a *Alarms) judge(one *alarm, now time.Time) (state, reason string, err error) {
	queries := queriesOf(one)
	period, err := periodOfQueries(queries)
	if err != nil {
		return "", "", err
	}
	periods, enough := *one.EvaluationPeriods, one.datapointsToAlarm()
	end := now.Truncate(time.Minute)
	e, err := a.answers.newEvaluation(queries, end.Add(-time.Duration(periods)*period), end)
	if err != nil {
		return "", "", err
	}
	points, err := e.points(resultOf(queries))
	if err != nil {
		return "", "", err
	}
	comparison, breaching := comparisons[one.ComparisonOperator], 0
	var last Point
	for _, p := range points {
		if comparison.is(p.Value, *one.Threshold) {
			breaching, last = breaching+1, p
		}
	}
	missing := periods - len(points)
	if one.TreatMissingData == missingBreaches {
		breaching += missing
	}
	switch {
	case breaching >= enough && last.At.IsZero():
		return stateAlarm, fmt.Sprintf("%d of %d periods have no value, which counts as a breach.", missing, periods), nil
	case breaching >= enough:
		return stateAlarm, fmt.Sprintf("%d of %d periods were %s %v; the latest value was %v.", breaching, periods, comparison.words, *one.Threshold, last.Value), nil
	case len(points) == 0 && one.TreatMissingData == missingSkipped:
		return stateUnknown, fmt.Sprintf("None of %d periods has a value.", periods), nil
	case len(points) == 0 && one.TreatMissingData == missingIgnored, breaching > 0 && breaching == len(points) && one.TreatMissingData != missingIsFine:
		return one.StateValue, one.StateReason, nil // too few datapoints for a transition
	}
	return stateOK, fmt.Sprintf("%d of %d periods were %s %v; the alarm requires %d.", breaching, periods, comparison.words, *one.Threshold, enough), nil
}

// resultOf returns the ID of the query whose result is compared, or "" unless there is exactly one.
func resultOf(list []cloudwatch.MetricDataQuery) (id string) {
	for _, q := range list {
		if q.ReturnData == nil || *q.ReturnData {
			if id != "" {
				return ""
			}
			id = q.Id
		}
	}
	return id
}

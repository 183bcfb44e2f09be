package metrics

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/service/api/cloudwatch"
)

// newAlarms has the sample's metrics, in which CacheHits of shop-001 is the minute of the hour.
func newAlarms(t *testing.T, path string) (a *Alarms, told *[]string) {
	told = new([]string)
	a, err := OpenAlarms(path, sample(t), func(kind, id, text string) { *told = append(*told, kind+" "+id+": "+text) })
	if err != nil {
		t.Fatal(err)
	}
	return a, told
}

func alarmOn(name string, m cloudwatch.Metric, periods int, operator string, threshold float64) *cloudwatch.PutMetricAlarmInput {
	return &cloudwatch.PutMetricAlarmInput{
		AlarmName: name, Namespace: m.Namespace, MetricName: m.MetricName, Dimensions: m.Dimensions, Statistic: "Average", Period: new(60), EvaluationPeriods: &periods,
		ComparisonOperator: operator, Threshold: &threshold,
	}
}

// states returns name=state for all alarms.
func states(t *testing.T, a *Alarms) string {
	t.Helper()
	out, err := a.describeAlarms(t.Context(), &cloudwatch.DescribeAlarmsInput{})
	if err != nil {
		t.Fatal(err)
	}
	list := []string{}
	for _, one := range out.MetricAlarms {
		list = append(list, one.AlarmName+"="+one.StateValue)
	}
	return strings.Join(list, " ")
}

func TestAlarms(t *testing.T) {
	path := filepath.Join(t.TempDir(), "alarms")
	a, told := newAlarms(t, path)
	hits, gone := metricOf("CacheHits", "CacheClusterId", "shop-001"), metricOf("CacheHits", "CacheClusterId", "gone")
	put := func(in *cloudwatch.PutMetricAlarmInput, change func(in *cloudwatch.PutMetricAlarmInput)) {
		t.Helper()
		if change != nil {
			change(in)
		}
		if _, err := a.putMetricAlarm(t.Context(), in); err != nil {
			t.Fatal(err)
		}
	}
	put(alarmOn("high", hits, 3, "GreaterThanThreshold", 20), nil)
	put(alarmOn("low", hits, 1, "LessThanOrEqualToThreshold", 10), nil)
	put(alarmOn("some", hits, 5, "GreaterThanOrEqualToThreshold", 20), func(in *cloudwatch.PutMetricAlarmInput) { in.DatapointsToAlarm = new(2) })
	put(alarmOn("silent", gone, 2, "LessThanThreshold", 1), func(in *cloudwatch.PutMetricAlarmInput) { in.TreatMissingData = "breaching" })
	put(alarmOn("unknown", gone, 2, "LessThanThreshold", 1), nil)
	put(alarmOn("rate", hits, 1, "LessThanThreshold", 40), func(in *cloudwatch.PutMetricAlarmInput) {
		h, m := dataOf(hits, "h", "Sum", 60), dataOf(metricOf("CacheMisses", "CacheClusterId", "shop-001"), "m", "Sum", 60)
		h.ReturnData, m.ReturnData = new(false), new(false)
		in.Metrics, in.MetricName, in.Namespace, in.Statistic, in.Dimensions, in.Period = []cloudwatch.MetricDataQuery{h, m, {Id: "rate", Expression: "100*h/(h+m)"}}, "", "", "", nil, nil
	})
	for _, c := range []struct {
		minute int
		want   string
	}{
		{10, "high=OK low=ALARM rate=ALARM silent=ALARM some=OK unknown=INSUFFICIENT_DATA"},
		{23, "high=OK low=OK rate=ALARM silent=ALARM some=ALARM unknown=INSUFFICIENT_DATA"},
		{24, "high=ALARM low=OK rate=ALARM silent=ALARM some=ALARM unknown=INSUFFICIENT_DATA"},
		// The minute that was measured last.
		{60, "high=ALARM low=OK rate=OK silent=ALARM some=ALARM unknown=INSUFFICIENT_DATA"},
	} {
		a.answers.Now = func() time.Time { return midnight.Add(time.Duration(c.minute) * time.Minute) }
		if err := a.Evaluate(a.answers.Now()); err != nil {
			t.Fatal(err)
		}
		if got := states(t, a); got != c.want {
			t.Errorf("minute %d: %s\nwant %s", c.minute, got, c.want)
		}
	}
	const event = "cache-cluster shop-001: Alarm high changed from OK to ALARM: 3 of 3 periods were above 20; the latest value was 23."
	if all := strings.Join(*told, "\n"); strings.Count(all, event) != 1 || len(*told) != 9 {
		t.Errorf("%d events:\n%s", len(*told), all)
	}

	if _, err := a.setAlarmState(t.Context(), &cloudwatch.SetAlarmStateInput{AlarmName: "low", StateValue: "ALARM", StateReason: "a try"}); err != nil || !strings.HasSuffix((*told)[9], "to ALARM: a try") {
		t.Error(err, *told)
	}
	if _, err := a.deleteAlarms(t.Context(), &cloudwatch.DeleteAlarmsInput{AlarmNames: []string{"nosuch"}}); err == nil {
		t.Error("an alarm that does not exist was deleted")
	}
	if _, err := a.deleteAlarms(t.Context(), &cloudwatch.DeleteAlarmsInput{AlarmNames: []string{"high", "nosuch", "some"}}); err != nil {
		t.Error(err)
	}
	a, _ = newAlarms(t, path) // another process
	if got := states(t, a); got != "low=ALARM rate=OK silent=ALARM unknown=INSUFFICIENT_DATA" {
		t.Error(got)
	}
	if out, err := a.describeAlarmsForMetric(t.Context(), &cloudwatch.DescribeAlarmsForMetricInput{Namespace: namespace, MetricName: "CacheHits", Dimensions: hits.Dimensions}); err != nil || len(out.MetricAlarms) != 1 {
		t.Error(err, out)
	}
}

func TestAlarmsThatCannotBe(t *testing.T) {
	path := filepath.Join(t.TempDir(), "alarms")
	a, _ := newAlarms(t, path)
	for want, change := range map[string]func(in *cloudwatch.PutMetricAlarmInput){
		"not found. Alarm actions must be SNS topics": func(in *cloudwatch.PutMetricAlarmInput) { in.AlarmActions = []string{"arn:aws:sns:x"} },
		"does not support anomaly detection":          func(in *cloudwatch.PutMetricAlarmInput) { in.ComparisonOperator = "GreaterThanUpperThreshold" },
		"must be given":                               func(in *cloudwatch.PutMetricAlarmInput) { in.Threshold = nil },
		"from 1 to EvaluationPeriods":                 func(in *cloudwatch.PutMetricAlarmInput) { in.DatapointsToAlarm = new(2) },
		"multiple of 60":                              func(in *cloudwatch.PutMetricAlarmInput) { in.Period = new(7) },
		"must not exceed one week":                    func(in *cloudwatch.PutMetricAlarmInput) { in.EvaluationPeriods = new(1 << 60) },
		"TreatMissingData must":                       func(in *cloudwatch.PutMetricAlarmInput) { in.TreatMissingData = "x" },
		"either Statistic or":                         func(in *cloudwatch.PutMetricAlarmInput) { in.Statistic = "" },
		"must not set MetricName": func(in *cloudwatch.PutMetricAlarmInput) {
			in.Metrics = []cloudwatch.MetricDataQuery{{Id: "a", Expression: "1"}}
		},
		"p0 to p100": func(in *cloudwatch.PutMetricAlarmInput) { in.Statistic, in.ExtendedStatistic = "", "IQM" },
	} {
		in := alarmOn("a", metricOf("CacheHits", "CacheClusterId", "shop-001"), 1, "LessThanThreshold", 1)
		change(in)
		if _, err := a.putMetricAlarm(t.Context(), in); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %s, got %v", want, err)
		}
	}

	if err := os.WriteFile(path, []byte("[{"), 0o600); err != nil {
		t.Fatal(err)
	}
	a, err := OpenAlarms(path, sample(t), func(_, _, _ string) {})
	if err == nil || !strings.Contains(err.Error(), path+".damaged") {
		t.Error(err)
	}
	if _, err := a.putMetricAlarm(t.Context(), alarmOn("a", metricOf("CacheHits", "CacheClusterId", "shop-001"), 1, "LessThanThreshold", 1)); err != nil || states(t, a) != "a=INSUFFICIENT_DATA" {
		t.Error(err, fmt.Sprint(states(t, a)))
	}
}

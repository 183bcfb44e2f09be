package metrics

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/service/api/cloudwatch"
)

// sparse asks for expressions over four minutes, in which a is 10, -, -, 40 and b is 2, 4, -, -.
func sparse(t *testing.T, expressions ...string) (*Answers, *cloudwatch.GetMetricDataInput) {
	s := open(t, t.TempDir())
	for i, row := range [][]float64{{10, 2}, {none, 4}, {none, none}, {40, none}} {
		put(t, s, midnight.Add(time.Duration(i)*time.Minute), heading{Node{Cluster: "shop", Number: "0001"}, []string{"A", "B"}}, row...)
	}
	in := &cloudwatch.GetMetricDataInput{StartTime: midnight, EndTime: midnight.Add(4 * time.Minute), ScanBy: "TimestampAscending"}
	for _, name := range []string{"A", "B"} {
		in.MetricDataQueries = append(in.MetricDataQueries, dataOf(metricOf(name, "CacheClusterId", "shop"), strings.ToLower(name), "Sum", 60))
	}
	for i, text := range expressions {
		in.MetricDataQueries = append(in.MetricDataQueries, cloudwatch.MetricDataQuery{Id: fmt.Sprint("e", i), Expression: text})
	}
	for i := range len(in.MetricDataQueries) - 1 {
		in.MetricDataQueries[i].ReturnData = new(false)
	}
	return &Answers{Store: s, Now: func() time.Time { return midnight.Add(time.Hour) }}, in
}

func TestMathWithMissingPointsAndArrays(t *testing.T) {
	for expressions, want := range map[string]string{
		"a+b": "e0[12 4 40]", "a/b": "e0[5 0]", "a>b": "e0[1 0 1]", "AVG([a,b])": "e0[6 2 20]", "IF(b,a,7)": "e0[10 0]", "IF(b<3,7,a)": "e0[7]",
		"a+b; FILL(e0,9)": "e1[12 4 9 40]", "FILL(a,LINEAR)": "e0[10 20 30 40]", "FILL(a,b)": "e0[10 4 40]", "FILL(b,REPEAT)": "e0[2 4 4 4]",
		"METRICS()*2": "e0 A[20 80]e0 B[4 8]", "FILL(METRICS(),0)": "e0 A[10 0 0 40]e0 B[2 4 0 0]", "100/[b,a]": "e0 B[50 25]e0 A[10 2.5]",
		"METRICS()*2; SUM(e0)": "e1[24 8 80]", "METRICS('none')*2": "", "RUNNING_SUM(a)/METRIC_COUNT(METRICS())": "e0[5 25]",
		"DIFF_TIME(a)": "e0[180]", "DATAPOINT_COUNT([a,b])": "e0[2 1 1]",
	} {
		a, in := sparse(t, strings.Split(expressions, "; ")...)
		out, err := a.getMetricData(t.Context(), in)
		if err != nil {
			t.Errorf("%s: %v", expressions, err)
			continue
		}
		got := ""
		for _, r := range out.MetricDataResults {
			got += fmt.Sprint(r.Label, r.Values)
		}
		if got != want {
			t.Errorf("%s is %s, not %s", expressions, got, want)
		}
	}
}

func TestAlarmNeedsOneSeries(t *testing.T) {
	for expression, valid := range map[string]bool{"SUM(e0)": true, "e0+1": false} {
		_, in := sparse(t, "METRICS()*2", expression)
		if err := Check(in.MetricDataQueries); (err == nil) != valid {
			t.Errorf("%s: %v", expression, err)
		}
	}
}

func TestPagesOfAnArrayWhilePointsArrive(t *testing.T) {
	a, in := sparse(t, "METRICS()")
	in.ScanBy, in.EndTime, in.MaxDatapoints = "", midnight.Add(time.Hour), new(1)
	var got []float64
	for pages := 0; pages == 0 || in.NextToken != "" && pages < 10; pages++ {
		out, err := a.getMetricData(t.Context(), in)
		if err != nil {
			t.Fatal(err)
		}
		got, in.NextToken = append(got, out.MetricDataResults[0].Values...), out.NextToken
		put(t, a.Store, midnight.Add(time.Duration(10+pages)*time.Minute), heading{Node{Cluster: "shop", Number: "0001"}, []string{"A"}}, 99)
	}
	if fmt.Sprint(got) != "[40 10 4 2]" {
		t.Errorf("the pages have %v", got)
	}
}

func TestDeletingAlarmsWhilePaging(t *testing.T) {
	a, _ := newAlarms(t, filepath.Join(t.TempDir(), "alarms"))
	for _, name := range strings.Fields("a b c d e") {
		if _, err := a.putMetricAlarm(t.Context(), alarmOn(name, metricOf("CacheHits", "CacheClusterId", "shop-001"), 3, "GreaterThanThreshold", 1)); err != nil {
			t.Fatal(err)
		}
	}
	for in := (&cloudwatch.DescribeAlarmsInput{MaxRecords: new(2)}); ; {
		out, err := a.describeAlarms(t.Context(), in)
		if err != nil {
			t.Fatal(err)
		}
		names := []string{"unknown"}
		for _, one := range out.MetricAlarms {
			if names = append(names, one.AlarmName); one.DatapointsToAlarm != nil {
				t.Errorf("%s has a DatapointsToAlarm that nobody has set", one.AlarmName)
			}
		}
		if _, err := a.deleteAlarms(t.Context(), &cloudwatch.DeleteAlarmsInput{AlarmNames: names}); err != nil {
			t.Fatal(err)
		}
		if in.NextToken = out.NextToken; in.NextToken == "" {
			break
		}
	}
	if left := states(t, a); left != "" {
		t.Errorf("these were skipped: %s", left)
	}
}

func TestPagesOfListMetrics(t *testing.T) {
	s := open(t, t.TempDir())
	h := heading{Node: Node{Cluster: "shop", Number: "0001"}}
	for i := range metricsPage * 3 / 5 {
		h.Metrics = append(h.Metrics, fmt.Sprint("M", i))
	}
	put(t, s, midnight, h, make([]float64, len(h.Metrics))...)
	a := &Answers{Store: s, Now: func() time.Time { return midnight }}
	first, err := a.listMetrics(t.Context(), &cloudwatch.ListMetricsInput{})
	if err != nil {
		t.Fatal(err)
	}
	put(t, s, midnight, heading{Node{Cluster: "new", Number: "0001"}, []string{"M"}}, 0)
	second, err := a.listMetrics(t.Context(), &cloudwatch.ListMetricsInput{NextToken: first.NextToken})
	if err != nil || len(first.Metrics)+len(second.Metrics) != 2*len(h.Metrics) || second.NextToken != "" {
		t.Errorf("%d metrics, then %v, %v", len(first.Metrics), second, err)
	}
}

package metrics

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/api/cloudwatch"
)

// sample has two nodes of a group: the first counts the minutes of an hour as hits, the second has 100 each minute.
func sample(t *testing.T) *Answers {
	s := open(t, t.TempDir())
	for i := range 60 {
		for n, hits := range []float64{float64(i), 100} {
			put(t, s, midnight.Add(time.Duration(i)*time.Minute), heading{Node{Cluster: fmt.Sprintf("shop-%03d", n+1), Number: "0001", Group: "shop"}, []string{"CacheHits", "CacheMisses"}}, hits, 50)
		}
	}
	return &Answers{Store: s, Now: func() time.Time { return midnight.Add(time.Hour) }}
}

func metricOf(name, dimension, value string) cloudwatch.Metric {
	return cloudwatch.Metric{Namespace: namespace, MetricName: name, Dimensions: []cloudwatch.Dimension{{Name: dimension, Value: value}}}
}

func TestListMetrics(t *testing.T) {
	a := sample(t)
	for _, c := range []struct {
		in   cloudwatch.ListMetricsInput
		want int
	}{
		{cloudwatch.ListMetricsInput{}, 10}, // two metrics; by node, by cluster, by group
		{cloudwatch.ListMetricsInput{MetricName: "CacheHits"}, 5},
		{cloudwatch.ListMetricsInput{Namespace: "AWS/EC2"}, 0},
		{cloudwatch.ListMetricsInput{Dimensions: []cloudwatch.DimensionFilter{{Name: "CacheClusterId", Value: "shop-001"}}}, 4},
		{cloudwatch.ListMetricsInput{Dimensions: []cloudwatch.DimensionFilter{{Name: "ReplicationGroupId"}}}, 2},
	} {
		if out, err := a.listMetrics(t.Context(), &c.in); err != nil || len(out.Metrics) != c.want {
			t.Errorf("%+v: %v %+v", c.in, err, out)
		}
	}
}

func TestGetMetricStatistics(t *testing.T) {
	a := sample(t)
	m := metricOf("CacheHits", "ReplicationGroupId", "shop")
	in := cloudwatch.GetMetricStatisticsInput{
		Namespace: m.Namespace, MetricName: m.MetricName, Dimensions: m.Dimensions, StartTime: midnight.Add(30*time.Minute + 5*time.Second), EndTime: midnight.Add(24 * time.Hour), Period: 1200,
		Statistics: []string{"SampleCount", "Average", "Sum", "Minimum", "Maximum"}, ExtendedStatistics: []string{"p50"},
	}
	out, err := a.getMetricStatistics(t.Context(), &in)
	if err != nil || len(out.Datapoints) != 2 {
		t.Fatalf("%v %+v", err, out)
	}
	p := out.Datapoints[0] // 30 to 49, and twenty times 100
	if !p.Timestamp.Equal(midnight.Add(30*time.Minute)) || *p.SampleCount != 40 || *p.Sum != 2790 || *p.Average != 69.75 || *p.Minimum != 30 || *p.Maximum != 100 || p.Unit != "Count" || p.ExtendedStatistics["p50"] != 74.5 {
		t.Errorf("%+v", p)
	}
	for want, change := range map[string]func(in *cloudwatch.GetMetricStatisticsInput){
		"MissingParameter":  func(in *cloudwatch.GetMetricStatisticsInput) { in.Statistics, in.ExtendedStatistics = nil, nil },
		"multiple of 60":    func(in *cloudwatch.GetMetricStatisticsInput) { in.Period = 61 },
		"must be less than": func(in *cloudwatch.GetMetricStatisticsInput) { in.EndTime = in.StartTime },
		"exceeds the limit of 1440": func(in *cloudwatch.GetMetricStatisticsInput) {
			in.StartTime, in.Period = midnight.Add(-24*time.Hour), 60
		},
		"not in \"Bytes\"":            func(in *cloudwatch.GetMetricStatisticsInput) { in.Unit = "Bytes" },
		"SampleCount, Average, Sum, ": func(in *cloudwatch.GetMetricStatisticsInput) { in.ExtendedStatistics = []string{"tm99"} },
	} {
		in := in
		change(&in)
		if _, err := a.getMetricStatistics(t.Context(), &in); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %s, got %v", want, err)
		}
	}
}

func dataOf(metric cloudwatch.Metric, id, stat string, period int) cloudwatch.MetricDataQuery {
	return cloudwatch.MetricDataQuery{Id: id, MetricStat: &cloudwatch.MetricStat{Metric: &metric, Period: period, Stat: stat}}
}

func TestGetMetricData(t *testing.T) {
	a := sample(t)
	hits, misses := dataOf(metricOf("CacheHits", "CacheClusterId", "shop-001"), "hits", "Sum", 1800), dataOf(metricOf("CacheMisses", "CacheClusterId", "shop-001"), "misses", "Sum", 1800)
	hits.ReturnData, misses.ReturnData = new(false), new(false)
	for expression, want := range map[string]string{
		"hits":                                "[435 1335]",
		"100 * hits/(hits + misses)":          "[22.48062015503876 47.08994708994709]",
		"-hits - -1*2.5":                      "[-432.5 -1332.5]",
		"10/(hits-435)":                       "[0.011111111111111112]", // no division by zero
		"SUM(METRICS())":                      "[1935 2835]",
		"MAX([hits, misses])":                 "[1500 1500]",
		"hits / SUM(hits)":                    "[0.2457627118644068 0.7542372881355932]",
		"AVG(METRICS('iss')) - 1":             "[1499 1499]",
		"RATE(hits)":                          "[0.5]",
		"DIFF(hits) + 0*PERIOD(hits)":         "[900]",
		"IF(hits > 1000, 1, 0)":               "[0 1]",
		"IF(hits > 1000 OR misses < 0, hits)": "[1335]",
		"IF(hits < 1000 AND hits >= 435, misses, hits) / 2^2":    "[375 333.75]",
		"FILL(IF(hits > 1000, 7), REPEAT) + FILL(DIFF(hits), 1)": "[1 907]",
		"hits AND":                "Syntax error in an expression",
		"NOSUCH(hits)":            "the functions ABS, AVG,",
		"SUM(1)":                  "Invalid arguments for SUM",
		"[hits, misses]":          "[435 1335]",
		"[hits, misses] * [hits]": "combine several series",
		"SUM(hits)":               "returns a scalar, not a series",
		"SUM(hits":                "Syntax error in an expression",
		"hits +":                  "Syntax error in an expression",
		"(hits":                   "Syntax error in an expression",
		"hits hits":               "Syntax error in an expression",
		"1+1":                     "returns a scalar, not a series",
		"other":                   "unknown query Id",
		"e":                       "refers to itself",
		strings.Repeat("(", 1000): "Syntax error in an expression",
		strings.Repeat("-", 1000): "Syntax error in an expression",
		strings.Repeat("-", 1025): "longer than",
	} {
		out, err := a.getMetricData(t.Context(), &cloudwatch.GetMetricDataInput{
			StartTime: midnight, EndTime: midnight.Add(time.Hour), ScanBy: "TimestampAscending", MetricDataQueries: []cloudwatch.MetricDataQuery{hits, misses, {Id: "e", Expression: expression}},
		})
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(out.MetricDataResults[0].Values)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%.50s is %.200s, not %s", expression, got, want)
		}
	}
}

// TestPagesOfMetricData puts pages of all sizes together.
func TestPagesOfMetricData(t *testing.T) {
	a := sample(t)
	in := cloudwatch.GetMetricDataInput{StartTime: midnight.Add(-1000 * time.Hour), EndTime: midnight.Add(1000 * time.Hour), MetricDataQueries: []cloudwatch.MetricDataQuery{
		dataOf(metricOf("CacheHits", "CacheClusterId", "shop-001"), "a", "Sum", 300), dataOf(metricOf("Nothing", "CacheClusterId", "shop-001"), "b", "Sum", 60), dataOf(metricOf("CacheHits", "CacheClusterId", "shop-002"), "c", "Maximum", 60),
	}}
	whole := ""
	for _, most := range []int{1000, 72, 12, 13, 7, 1} {
		in.MaxDatapoints, in.NextToken = &most, ""
		all := map[string]string{}
		for pages := 0; pages == 0 || in.NextToken != ""; pages++ {
			out, err := a.getMetricData(t.Context(), &in)
			if err != nil || pages > 100 {
				t.Fatal(err, in.NextToken)
			}
			n := 0
			for _, r := range out.MetricDataResults {
				n += len(r.Values)
				for i, v := range r.Values {
					all[r.Id] += fmt.Sprint(r.Timestamps[i].Unix(), "=", v, " ")
				}
			}
			if n > most {
				t.Errorf("a page of %d has %d", most, n)
			}
			in.NextToken = out.NextToken
		}
		if got := fmt.Sprint(all); whole == "" {
			whole = got
			if n := strings.Count(got, "="); n != 72 {
				t.Errorf("%d points: %s", n, got)
			}
		} else if got != whole {
			t.Errorf("pages of %d come to %s", most, got)
		}
	}
	in.NextToken = "x"
	var refused *api.Error
	if _, err := a.getMetricData(t.Context(), &in); !errors.As(err, &refused) || refused.Code != "InvalidNextToken" {
		t.Error(err)
	}
}

func FuzzExpression(f *testing.F) {
	for _, text := range []string{"100*a/(a+1)", "-a--.5", "((a)", "a a", "1/0*a", "IF(a>1 AND a!=3,[a,a],FILL(a,REPEAT))^2", "SUM(METRICS('a'))*a"} {
		f.Add(text)
	}
	a := &Answers{Store: &Store{}, Now: func() time.Time { return midnight }}
	f.Fuzz(func(t *testing.T, text string) {
		e, err := a.newEvaluation([]cloudwatch.MetricDataQuery{dataOf(metricOf("CacheHits", "CacheClusterId", "shop"), "a", "Sum", 60), {Id: "e", Expression: text}}, midnight, midnight.Add(time.Hour))
		if err != nil {
			return
		}
		e.done["a"] = term{kind: aSeries, series: [][]Point{{{midnight, 3}, {midnight.Add(time.Minute), 0}}}, period: time.Minute}
		list, _ := e.points("e")
		for _, p := range list {
			if p.Value-p.Value != 0 {
				t.Errorf("%q gives %v", text, p.Value) // no client could read it in JSON
			}
		}
	})
}

// SEARCH in GetMetricData.

package metrics

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/service/api/cloudwatch"
)

func TestSearch(t *testing.T) {
	s := open(t, t.TempDir())
	names := []string{"CacheHits", "EngineCPUUtilization"}
	put(t, s, midnight, heading{Node{Cluster: "shop-001", Number: "0001", Group: "shop"}, names}, 1, 10)
	put(t, s, midnight, heading{Node{Cluster: "shop-002", Number: "0001", Group: "shop"}, names}, 2, 20)
	put(t, s, midnight, heading{Node{Cluster: "workshop", Number: "0001"}, names}, 4, none)
	a := &Answers{Store: s, Now: func() time.Time { return midnight.Add(time.Hour) }}
	const clusters = `SEARCH('{AWS/ElastiCache,CacheClusterId} `
	for _, c := range []struct{ expression, label, want string }{
		{clusters + `MetricName="CacheHits"', 'Sum', 60)`, "", "shop-001[1] shop-002[2] workshop[4]"},
		{clusters + `hits shop', 'Sum')`, "hits of", "hits of shop-001[1] hits of shop-002[2]"},
		{clusters + `cpuutilization NOT 002', 'Maximum', 300)*2`, "", "shop-001[20] workshop[]"},
		{clusters + `"shop-001"', 'Sum', 60)`, "", "shop-001 CacheHits[1] shop-001 EngineCPUUtilization[10]"},
		{clusters + `CacheHits AND 001 OR CPU AND CacheClusterId=002', 'Sum', 60)`, "", "shop-001 CacheHits[1] shop-002 EngineCPUUtilization[20]"},
		{clusters + `"shop" OR hit OR MetricName=shop', 'Sum', 60)`, "", ""},
		{`SUM(` + clusters + `CacheHits', 'Sum', 60))`, "", "q[7]"},
		{`SEARCH('{AWS/ElastiCache,ReplicationGroupId} CacheHits', 'Average', 60)`, "", "shop[1.5]"},
		{`SEARCH('Namespace="AWS/ElastiCache" CacheHits workshop', 'Sum', 60)`, "", "workshop 0001[4] workshop[4]"},
		{`SEARCH('{AWS/EC2,CacheClusterId}', 'Sum', 60)`, "", ""},
		{`REMOVE_EMPTY(SEARCH('{"AWS/ElastiCache","CacheNodeId","CacheClusterId"} MetricName="EngineCPUUtilization" "CacheClusterId"=("shop-002" OR "workshop")', 'p99', 60))`,
			"${PROP('Dim.CacheClusterId')}/${PROP('Stat')}/${LABEL}", "shop-002/p99/shop-002 0001[20]"},
		{`SEARCH('{AWS/ElastiCache', 'Sum', 60)`, "", "error"}, {`SEARCH('(a OR', 'Sum', 60)`, "", "error"}, {`SEARCH('a=b=c', 'Sum', 60)`, "", "error"},
		{`SEARCH('"a', 'Sum', 60)`, "", "error"}, {`SEARCH('', 'Sum', 60)`, "", "error"}, {`SEARCH('a', 'Mean', 60)`, "", "error"},
		{`SEARCH('a', 'Sum', 61)`, "", "error"}, {`SEARCH('a')`, "", "error"},
	} {
		out, err := a.getMetricData(t.Context(), &cloudwatch.GetMetricDataInput{StartTime: midnight, EndTime: midnight.Add(time.Hour),
			MetricDataQueries: []cloudwatch.MetricDataQuery{{Id: "q", Expression: c.expression, Label: c.label}}})
		got := []string{"error"}
		if err == nil {
			got = nil
			for _, r := range out.MetricDataResults {
				got = append(got, fmt.Sprint(r.Label, r.Values))
			}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s is %q, not %s: %v", c.expression, got, c.want, err)
		}
	}
}

func FuzzSearchExpression(f *testing.F) {
	f.Add(`{"AWS/ElastiCache",CacheClusterId} MetricName=("a\"b" OR c) AND NOT d`)
	f.Fuzz(func(_ *testing.T, text string) {
		if s, err := parseSearch(text[:min(len(text), maxExpression)]); err == nil {
			set := []cloudwatch.Dimension{{Name: dimensionCluster, Value: "shop"}}
			s.fitsSchema(set)
			s.matches(&cloudwatch.Metric{MetricName: "CacheHits", Dimensions: set})
		}
	})
}

// Tests of the dimension Tier.

package metrics

import (
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/service/api/cloudwatch"
)

func TestTierDimension(t *testing.T) {
	s := open(t, t.TempDir())
	r, a := NewRecorder(s), &Answers{Store: s, Now: func() time.Time { return midnight.Add(time.Hour) }}
	const info = "role:master\r\nused_memory:1000\r\ndb0:keys=10,expires=0\r\n"
	for minute := range 2 {
		if err := r.Record(midnight.Add(time.Duration(minute)*time.Minute), []Reading{
			{Node{Cluster: "plain", Number: "0001"}, InfoFigures(info)},
			{Node{Cluster: "tiered", Number: "0001"}, InfoFigures(info + "tier_capacity_bytes:9000\r\ntier_items:7\r\ntier_used_bytes:5000\r\n")},
		}); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		cluster, name, tier string
		want                float64 // 0: no data
	}{
		{"tiered", "CurrItems", "Memory", 3}, {"tiered", "CurrItems", "SSD", 7}, {"tiered", "CurrItems", "Tape", 0},
		{"tiered", "BytesUsedForCache", "Memory", 1000}, {"tiered", "BytesUsedForCache", "SSD", 5000},
		{"plain", "CurrItems", "Memory", 0},
	} {
		out, err := a.getMetricStatistics(t.Context(), &cloudwatch.GetMetricStatisticsInput{Namespace: namespace, MetricName: c.name,
			Dimensions: []cloudwatch.Dimension{{Name: dimensionTier, Value: c.tier}, {Name: dimensionCluster, Value: c.cluster}},
			StartTime:  midnight, EndTime: a.Now(), Period: 3600, Statistics: []string{"Maximum"}})
		if err != nil || (len(out.Datapoints) == 0) != (c.want == 0) || c.want != 0 && *out.Datapoints[0].Maximum != c.want {
			t.Errorf("%+v: %v, %+v", c, err, out)
		}
	}
	out, err := a.listMetrics(t.Context(), &cloudwatch.ListMetricsInput{})
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range out.Metrics {
		if strings.Contains(m.MetricName, tierMark) {
			t.Errorf("%s is listed", m.MetricName)
		}
	}
}

package awscli

import (
	"bytes"
	"context"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/api/cloudwatch"
	"github.com/cachesrv/cachesrv/service/api/sns"
)

// TestOtherServices runs the guide's get-metric-data among others.
func TestOtherServices(t *testing.T) {
	queries := filepath.Join(t.TempDir(), "myqueries.json")
	if err := os.WriteFile(queries, []byte(`[{"Id": "a", "MetricStat": {"Metric": {"Namespace": "AWS/ElastiCache", "MetricName": "CacheHits"}, "Period": 60, "Stat": "Sum"}}]`), 0o600); err != nil {
		t.Fatal(err)
	}
	s := httptest.NewServer(api.NewServer(api.Table{}, api.Options{}).Add(cloudwatch.Model, api.Table{
		"GetMetricData": api.Handle(func(_ context.Context, in *cloudwatch.GetMetricDataInput) (*cloudwatch.GetMetricDataOutput, error) {
			out := &cloudwatch.GetMetricDataOutput{MetricDataResults: []cloudwatch.MetricDataResult{{Id: in.MetricDataQueries[0].MetricStat.Metric.MetricName + in.NextToken}}}
			if in.NextToken == "" {
				out.NextToken = "2"
			}
			return out, nil
		}),
	}).Add(sns.Model, api.Table{
		"GetTopicAttributes": api.Handle(func(context.Context, *sns.GetTopicAttributesInput) (*sns.GetTopicAttributesOutput, error) {
			return &sns.GetTopicAttributesOutput{Attributes: map[string]string{"b": "2", "a": "1"}}, nil
		}),
	}))
	defer s.Close()
	for line, want := range map[string]string{
		"cloudwatch get-metric-data --start-time 2026-01-01 --end-time 2026-01-02 --query MetricDataResults[].Id --output text --metric-data-queries file://" + queries: "CacheHits\tCacheHits2\n",
		"sns get-topic-attributes --topic-arn x --query Attributes": "{\n    \"a\": \"1\",\n    \"b\": \"2\"\n}\n",
		"sns get-topic-attributes":                                  "required: --topic-arn",
		"sns subscribe help":                                        "--notification-endpoint",
		"cloudwatch help":                                           "  put-metric-alarm\n",
		"cloudwatch wait alarm-exists":                              "unknown command",
		"dynamodb list-tables":                                      "supported services: elasticache, cloudwatch, application-autoscaling, logs, sns",
	} {
		var out bytes.Buffer
		Run(t.Context(), append([]string{"--endpoint-url", s.URL}, strings.Fields(line)...), Surroundings{&out, &out, func(string) string { return "" }})
		if !strings.Contains(out.String(), want) {
			t.Errorf("%s: %s", line, &out)
		}
	}
}

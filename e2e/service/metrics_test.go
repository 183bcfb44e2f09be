// What the service measures in its caches, and what follows: alarms, messages, other numbers of nodes.

package service

import (
	"encoding/xml"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// twoMinutes is how long the first figures may take, and then some.
const twoMinutes = 2*time.Minute + harness.Patience

const (
	cloudWatch  = "Version=2010-08-01"
	topics      = "Version=2010-03-31"
	autoScaling = "Version=2016-02-06"
)

// hook is a subscriber's web address, and what has come there.
func hook(t *testing.T) (url string, got func() string) {
	l := &harness.Output{}
	s := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		text, _ := io.ReadAll(r.Body)
		fmt.Fprintf(l, "%s\n", text)
	}))
	t.Cleanup(s.Close)
	return s.URL, l.String
}

// measured is the sum of all values that a metric of a cache ever had; -1: it has none.
func (s *service) measured(name, dimension, id string) float64 {
	s.Helper()
	now := time.Now().UTC()
	text, err := s.Ask("GetMetricStatistics", cloudWatch, "Namespace=AWS/ElastiCache", "MetricName="+name, "Dimensions.member.1.Name="+dimension, "Dimensions.member.1.Value="+id,
		"StartTime="+now.Add(-time.Hour).Format(time.RFC3339), "EndTime="+now.Add(time.Hour).Format(time.RFC3339), "Period=86400", "Statistics.member.1=Sum")
	if err != nil {
		s.Fatal(err)
	}
	var out struct {
		Sums []float64 `xml:"GetMetricStatisticsResult>Datapoints>member>Sum"`
	}
	if err := xml.Unmarshal(text, &out); err != nil {
		s.Fatal(err)
	}
	if len(out.Sums) == 0 {
		return -1
	}
	return out.Sums[0]
}

func TestMetricsAndAlarms(t *testing.T) {
	t.Parallel()
	s := newService(t)
	address, came := hook(t)
	if _, err := s.Ask("CreateTopic", topics, "Name=oncall"); err != nil {
		t.Fatal(err)
	}
	const topic = "arn:aws:sns:us-east-1:000000000000:oncall"
	subscription := []string{topics, "TopicArn=" + topic, "Protocol=http", "Endpoint=" + address + "/alarms"}
	if _, err := s.Ask("Subscribe", subscription...); err == nil || !strings.Contains(err.Error(), "is not allowed: the operator must add it") {
		t.Errorf("an address that nobody has allowed: %v", err)
	}
	if err := os.WriteFile(s.dir+"/subscribers", []byte(address+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	s.Must("Subscribe", subscription...)
	s.Must("CreateReplicationGroup", "ReplicationGroupId=shop", "ReplicationGroupDescription=d", "CacheNodeType=cache.t4g.micro", "NumCacheClusters=2", "NotificationTopicArn="+topic)
	s.Must("CreateCacheCluster", "CacheClusterId=mem", "Engine=memcached", "CacheNodeType=cache.t4g.micro", "NumCacheNodes=2")
	target := []string{autoScaling, "ServiceNamespace=elasticache", "ResourceId=cache-cluster/mem", "ScalableDimension=elasticache:cache-cluster:Nodes"}
	s.Must("RegisterScalableTarget", append(target, "MinCapacity=3", "MaxCapacity=4")...)
	s.Must("PutMetricAlarm", cloudWatch, "AlarmName=used", "Namespace=AWS/ElastiCache", "MetricName=SetTypeCmds", "Dimensions.member.1.Name=ReplicationGroupId", "Dimensions.member.1.Value=shop",
		"Statistic=Sum", "Period=60", "EvaluationPeriods=1", "Threshold=0", "ComparisonOperator=GreaterThanThreshold", "AlarmActions.member.1="+topic)
	front := s.Available("shop").Shards[0].Primary
	s.set(front, "kettle", "39")
	s.eventually(front, "kettle", "39")
	s.cluster("mem")
	harness.Eventually(t, twoMinutes, "both caches are measured", func() (bool, string) {
		hits, gets := s.measured("CacheHits", "ReplicationGroupId", "shop"), s.measured("CmdGet", "CacheClusterId", "mem")
		return hits > 0 && gets == 0, fmt.Sprint(hits, gets)
	})
	harness.Eventually(t, harness.Patience, "the alarm is an event", func() (bool, string) {
		text, err := s.Ask("DescribeEvents", "SourceType=replication-group", "SourceIdentifier=shop")
		return err == nil && strings.Contains(string(text), " to ALARM: "), string(text)
	})
	harness.Eventually(t, harness.Patience, "the subscriber has heard of the group and of the alarm", func() (bool, string) {
		text := came()
		return strings.Contains(text, `{\"ElastiCache:CreateReplicationGroupComplete\":\"shop\"}`) && strings.Contains(text, `"Subject": "ALARM: \"used\" in us-east-1"`), text
	})
	harness.Eventually(t, harness.Patience, "the cluster has as many nodes as it must have", func() (bool, string) {
		text, err := s.Ask("DescribeCacheClusters", "CacheClusterId=mem")
		return err == nil && strings.Contains(string(text), "<NumCacheNodes>3</NumCacheNodes>") && strings.Contains(string(text), ">available<"), string(text)
	})
	s.kill()
	s.start()
	if hits := s.measured("CacheHits", "ReplicationGroupId", "shop"); hits <= 0 {
		t.Errorf("%v hits are left after kill -9", hits)
	}
}

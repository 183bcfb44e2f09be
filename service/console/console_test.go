package console

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/api/autoscaling"
	"github.com/cachesrv/cachesrv/service/api/cloudwatch"
	"github.com/cachesrv/cachesrv/service/api/sns"
	"github.com/cachesrv/cachesrv/service/internal/ec2"
	"github.com/cachesrv/cachesrv/service/metrics"
)

// many is a service with 200 caches that records creation requests.
func many(t testing.TB, made *api.CreateReplicationGroupInput) *api.Server {
	return api.NewServer(api.Table{
		"DescribeReplicationGroups": api.Handle(func(_ context.Context, in *api.DescribeReplicationGroupsInput) (*api.DescribeReplicationGroupsOutput, error) {
			out := &api.DescribeReplicationGroupsOutput{}
			for i := range 200 {
				id, at := fmt.Sprintf("cache-with-a-name-%03d", i), &api.Endpoint{Address: "127.10.100.100", Port: 6379}
				if in.ReplicationGroupId == "" || in.ReplicationGroupId == id {
					out.ReplicationGroups = append(out.ReplicationGroups, api.ReplicationGroup{ReplicationGroupId: id, Description: "<script>alert(1)</script>", Engine: "redis", Status: "available", CacheNodeType: "cache.r7g.large",
						NodeGroups: []api.NodeGroup{{NodeGroupId: "0001", PrimaryEndpoint: at, ReaderEndpoint: at}}})
				}
			}
			return out, nil
		}),
		"DescribeCacheClusters": api.Handle(func(context.Context, *api.DescribeCacheClustersInput) (*api.DescribeCacheClustersOutput, error) {
			return &api.DescribeCacheClustersOutput{}, nil
		}),
		"DescribeEvents": api.Handle(func(context.Context, *api.DescribeEventsInput) (*api.DescribeEventsOutput, error) {
			return &api.DescribeEventsOutput{Events: []api.Event{{SourceIdentifier: "cache-with-a-name-007", Message: "<b>it is made</b>"}}}, nil
		}),
		"DescribeSnapshots":            empty[api.DescribeSnapshotsInput, api.DescribeSnapshotsOutput](),
		"DescribeCacheSubnetGroups":    empty[api.DescribeCacheSubnetGroupsInput, api.DescribeCacheSubnetGroupsOutput](),
		"DescribeCacheParameterGroups": empty[api.DescribeCacheParameterGroupsInput, api.DescribeCacheParameterGroupsOutput](),
		"DescribeCacheEngineVersions":  empty[api.DescribeCacheEngineVersionsInput, api.DescribeCacheEngineVersionsOutput](),
		"DescribeUserGroups":           empty[api.DescribeUserGroupsInput, api.DescribeUserGroupsOutput](),
		"DescribeHosts": api.Handle(func(context.Context, *api.DescribeHostsInput) (*api.DescribeHostsOutput, error) {
			return &api.DescribeHostsOutput{Hosts: []api.Host{{Address: "10.0.0.1:4567", Status: "silent", MemoryMB: new(4000), MemoryLeftMB: new(1234), CacheNodes: []api.HostCacheNode{{CacheClusterId: "a-node", CurrentRole: "primary"}}}}}, nil
		}),
		"CreateReplicationGroup": api.Handle(func(_ context.Context, in *api.CreateReplicationGroupInput) (*api.CreateReplicationGroupOutput, error) {
			if in.ReplicationGroupId == "taken" {
				return nil, api.ReplicationGroupAlreadyExistsFault.New("The name <taken> is taken.")
			}
			in.Port = made.Port // what another form has asked for
			*made = *in
			return &api.CreateReplicationGroupOutput{}, nil
		}),
	}, api.Options{}).Add(cloudwatch.Model, measured(t).Actions()).Add(autoscaling.Model, api.Table{
		"DescribeScalableTargets": api.Handle(func(_ context.Context, in *autoscaling.DescribeScalableTargetsInput) (*autoscaling.DescribeScalableTargetsOutput, error) {
			return &autoscaling.DescribeScalableTargetsOutput{ScalableTargets: []autoscaling.ScalableTarget{{ResourceId: in.ResourceIds[0], ScalableDimension: "elasticache:replication-group:Replicas", MinCapacity: 1, MaxCapacity: 5}}}, nil
		}),
		"DescribeScalingPolicies": api.Handle(func(context.Context, *autoscaling.DescribeScalingPoliciesInput) (*autoscaling.DescribeScalingPoliciesOutput, error) {
			return &autoscaling.DescribeScalingPoliciesOutput{}, nil
		}),
		"DescribeScheduledActions": api.Handle(func(context.Context, *autoscaling.DescribeScheduledActionsInput) (*autoscaling.DescribeScheduledActionsOutput, error) {
			return &autoscaling.DescribeScheduledActionsOutput{}, nil
		}),
		"DescribeScalingActivities": api.Handle(func(context.Context, *autoscaling.DescribeScalingActivitiesInput) (*autoscaling.DescribeScalingActivitiesOutput, error) {
			return &autoscaling.DescribeScalingActivitiesOutput{ScalingActivities: []autoscaling.ScalingActivity{{Description: "2 instead of 1 replicas", Cause: "<i>much to do</i>"}}}, nil
		}),
		"RegisterScalableTarget": api.Handle(func(_ context.Context, in *autoscaling.RegisterScalableTargetInput) (*autoscaling.RegisterScalableTargetOutput, error) {
			made.NumNodeGroups = in.MaxCapacity
			return nil, nil
		}),
		"PutScalingPolicy": api.Handle(func(_ context.Context, in *autoscaling.PutScalingPolicyInput) (*autoscaling.PutScalingPolicyOutput, error) {
			made.Port = new(int(in.TargetTrackingScalingPolicyConfiguration.TargetValue))
			return nil, nil
		}),
	}).Add(ec2.Model, api.Table{
		"DescribeSecurityGroups": empty[ec2.DescribeSecurityGroupsInput, ec2.DescribeSecurityGroupsOutput](),
	}).Add(sns.Model, api.Table{
		"ListTopics": api.Handle(func(context.Context, *sns.ListTopicsInput) (*sns.ListTopicsOutput, error) {
			return &sns.ListTopicsOutput{Topics: []sns.Topic{{TopicArn: "arn:aws:sns:x:0:oncall"}}}, nil
		}),
		"ListSubscriptions": api.Handle(func(context.Context, *sns.ListSubscriptionsInput) (*sns.ListSubscriptionsOutput, error) {
			return &sns.ListSubscriptionsOutput{}, nil
		}),
	})
}

func empty[In, Out any]() api.Handler {
	return api.Handle(func(context.Context, *In) (*Out, error) { return nil, nil })
}

// store has two minutes of 200 groups with two nodes each.
var store *metrics.Store

// measured returns the alarms and metrics of the caches, which are created once.
func measured(t testing.TB) tables {
	t.Helper()
	dir := t.TempDir()
	var err error
	if store, err = metrics.Open(dir + "/metrics"); err != nil {
		t.Fatal(err)
	}
	// The last minute is not shown in its first seconds.
	r, begin := metrics.NewRecorder(store), time.Now().Truncate(time.Minute).Add(-2*time.Minute)
	for minute := range 3 {
		var list []metrics.Reading
		for i := range 400 {
			node := metrics.Node{Cluster: fmt.Sprintf("cache-with-a-name-%03d-%03d", i/2, i%2+1), Number: "0001", Group: fmt.Sprintf("cache-with-a-name-%03d", i/2)}
			list = append(list, metrics.Reading{Node: node, Figures: metrics.InfoFigures(fmt.Sprintf("used_memory:%d\r\nmaxmemory:1000\r\nkeyspace_hits:%d\r\nkeyspace_misses:%d\r\n", 100+i, 90*minute, 10*minute))})
		}
		if err := r.Record(begin.Add(time.Duration(minute)*time.Minute), list); err != nil {
			t.Fatal(err)
		}
	}
	answers := &metrics.Answers{Store: store, Now: time.Now}
	alarms, err := metrics.OpenAlarms(dir+"/alarms", answers, func(_, _, _ string) {})
	if err != nil {
		t.Fatal(err)
	}
	return tables{answers.Actions(), alarms.Actions()}
}

type tables []api.Table

func (all tables) Actions() api.Table {
	one := api.Table{}
	for _, t := range all {
		maps.Copy(one, t)
	}
	return one
}

func glances() map[string]metrics.Glance { return store.Latest(time.Now()) }

// visitor returns the response to a local browser. A nil form sends a GET.
func visitor(c *Console, path string, form url.Values, cookies ...*http.Cookie) *httptest.ResponseRecorder {
	method, body := http.MethodGet, io.Reader(nil)
	if form != nil {
		method, body = http.MethodPost, strings.NewReader(form.Encode())
	}
	r := httptest.NewRequest(method, "http://localhost:4566"+Base+path, body)
	r.RemoteAddr = "127.0.0.1:5000"
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	for _, cookie := range cookies {
		r.AddCookie(cookie)
	}
	w := httptest.NewRecorder()
	c.ServeHTTP(w, r)
	return w
}

func TestPages(t *testing.T) {
	var made api.CreateReplicationGroupInput
	c := New(many(t, &made), glances, nil, hclog.NewNullLogger())
	for _, test := range []struct {
		path   string
		form   url.Values
		status int
		has    string
	}{
		{"/", nil, 200, "cache-with-a-name-199"},
		{"/", nil, 200, `"Memory">50 %</td><td class="n" data-label="Hit rate">90 %</td>`},
		{"/?find=NAME-19+redis", nil, 200, "cache-with-a-name-199"},
		{"/?find=<nothing>", nil, 200, "Nothing matches “&lt;nothing&gt;”."},
		{"/cache?kind=group&id=cache-with-a-name-007", nil, 200, "No data yet"},
		{"/cache?kind=group&id=cache-with-a-name-007&tab=nosuch", nil, 404, "Page not found."},
		{"/cache?kind=group&id=cache-with-a-name-007", url.Values{"Action": {"DeleteReplicationGroup"}, "_name": {"a"}, "_confirm": {"b"}}, 400, "does not match"},
		{"/cache?kind=group&id=cache-with-a-name-007", nil, 200, `aria-label="Hit rate: 90 %"`},
		{"/cache?kind=group&id=cache-with-a-name-007&past=week", nil, 200, "<b>Last week</b>"},
		{"/cache?kind=group&id=cache-with-a-name-007&tab=scaling", nil, 200, "&lt;i&gt;much to do&lt;/i&gt;"},
		{"/cache?kind=group&id=cache-with-a-name-007", url.Values{"Version": {"2016-02-06"}, "Action": {"RegisterScalableTarget", "PutScalingPolicy"}, "ServiceNamespace": {"elasticache"}, "ResourceId": {"replication-group/a"},
			"ScalableDimension": {"elasticache:replication-group:Replicas"}, "PolicyName": {"console"}, "MinCapacity": {"1"}, "MaxCapacity": {"4"}, "TargetTrackingScalingPolicyConfiguration.TargetValue": {"55"}}, 200, "Auto scaling enabled."},
		{"/alarms", url.Values{"Version": {"2010-08-01"}, "Action": {"PutMetricAlarm"}, "AlarmName": {"<full>"}, "Namespace": {"AWS/ElastiCache"}, "Period": {"60"}, "Cache": {"ReplicationGroupId/cache-with-a-name-007"},
			"Measure": {"Maximum DatabaseMemoryUsagePercentage"}, "ComparisonOperator": {"GreaterThanThreshold"}, "Threshold": {"90"}, "EvaluationPeriods": {"5"}, "AlarmActions.member.1": {""}}, 200, "&lt;full&gt;"},
		{"/alarms", nil, 200, "DatabaseMemoryUsagePercentage above 90 for 5 min"},
		{"/cache?kind=group&id=cache-with-a-name-007", nil, 200, "&lt;script&gt;alert(1)&lt;/script&gt;"},
		{"/cache?kind=group&id=cache-with-a-name-007&tab=events", nil, 200, "&lt;b&gt;it is made&lt;/b&gt;"},
		{"/cache?kind=group&id=nosuch", nil, 404, "Page not found."},
		{"/events", nil, 200, "&lt;b&gt;it is made&lt;/b&gt;"},
		{"/hosts", nil, 200, "1234 of 4000 MB free"},
		{"/create", url.Values{"Action": {"CreateReplicationGroup"}, "ReplicationGroupId": {"taken"}, "ReplicationGroupDescription": {"d"}}, 400, "The name &lt;taken&gt; is taken."},
		// What was chosen stays.
		{"/create", url.Values{"_form": {"create"}, "Name": {"taken"}, "TransitEncryptionEnabled": {"true"}}, 400, `name="TransitEncryptionEnabled" value="true" checked>`},
		{"/create", url.Values{"_form": {"create"}, "Name": {"a"}, "CacheSubnetGroupName": {"deleted"}}, 400, "The selected subnet group is not available."},
		{"/create", url.Values{"_form": {"create"}, "_do": {"preview"}, "Name": {"a"}, "Description": {"it's $(x)"}}, 200, `description &#39;it&#39;\&#39;&#39;s $(x)&#39;`},
		{"/create", url.Values{"Action": {"CreateReplicationGroup"}, "ReplicationGroupId": {"x"}}, 400, "ReplicationGroupDescription must be provided"},
		{"/create", url.Values{"Action": {"Nonsense"}}, 400, "does not support the action"},
		{"/create", url.Values{"Action": {"CreateReplicationGroup"}, "ReplicationGroupId": {" new "}, "ReplicationGroupDescription": {"d"}, "NumCacheClusters": {"3"}, "SnapshotName": {""}}, 200, "The cache is being created."},
	} {
		w := visitor(c, test.path, test.form)
		if body := w.Body.String(); w.Code != test.status || !strings.Contains(body, test.has) || len(body) > 150_000 {
			t.Errorf("%s %v: %d, %d bytes, without %q", test.path, test.form, w.Code, len(body), test.has)
		}
	}
	if made.ReplicationGroupId != "new" || made.NumCacheClusters == nil || *made.NumCacheClusters != 3 || made.Port == nil || *made.Port != 55 {
		t.Errorf("asked to make %+v", made)
	}
}

// BenchmarkPage is how long a page takes here with 200 caches, and how many bytes it has.
func BenchmarkPage(b *testing.B) {
	var made api.CreateReplicationGroupInput
	c := New(many(b, &made), glances, nil, hclog.NewNullLogger())
	for _, path := range []string{"/", "/cache?kind=group&id=cache-with-a-name-007", "/alarms"} {
		b.Run(path, func(b *testing.B) {
			for b.Loop() {
				b.ReportMetric(float64(visitor(c, path, nil).Body.Len()), "bytes")
			}
		})
	}
}

func TestLogin(t *testing.T) {
	var made api.CreateReplicationGroupInput
	c := New(many(t, &made), glances, map[string]string{"AKID": "secret"}, hclog.NewNullLogger())
	if w := visitor(c, "/", nil); w.Code != 401 || strings.Contains(w.Body.String(), "cache-with") {
		t.Errorf("without a login: %d", w.Code)
	}
	for _, form := range []url.Values{{"key": {"AKID"}, "secret": {"wrong"}}, {"key": {"other"}, "secret": {""}}, {}} {
		if w := visitor(c, "/login", form); w.Code != 401 || len(w.Result().Cookies()) > 0 {
			t.Errorf("%v: %d", form, w.Code)
		}
	}
	w := visitor(c, "/login", url.Values{"key": {"AKID"}, "secret": {"secret"}})
	if w.Code != 303 || len(w.Result().Cookies()) != 1 {
		t.Fatalf("with the secret: %d", w.Code)
	}
	if w := visitor(c, "/", nil, w.Result().Cookies()...); w.Code != 200 || !strings.Contains(w.Body.String(), "AKID") {
		t.Errorf("logged in: %d", w.Code)
	}
}

// Charts of a cache's metrics, from the CloudWatch API.

package console

import (
	"fmt"
	"math"
	"net/url"
	"regexp"
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/engine/console/page"
	"github.com/cachesrv/cachesrv/service/api/cloudwatch"
)

// chartSpec is one chart. Its lines are CloudWatch expressions, in which aName, mName and sName are the average, maximum
// and sum of a metric over the nodes.
type chartSpec struct {
	title string
	unit  page.Unit
	full  float64 // the minimum of the y-axis range
	lines []line
}

type line struct{ name, of string }

var (
	inPercent = page.Unit{Write: func(n float64) string { return page.Share(n / 100) }, Step: 1000}
	inMicros  = page.Unit{Write: page.Micros, Step: 1000}
	inCounts  = page.Unit{Write: page.Count, Step: 1000}
	aSecond   = page.Unit{Write: func(n float64) string { return page.Count(n) + "/s" }, Step: 1000}
	bytesIn   = page.Unit{Write: func(n float64) string { return page.Bytes(n) + "/s" }, Step: 1024}
)

var (
	memory    = chartSpec{"Memory, fullest node", inPercent, 100, []line{{"", "mDatabaseMemoryUsagePercentage"}}}
	removed   = chartSpec{"Evictions and expirations", aSecond, 2, []line{{"evicted", "sEvictions/PERIOD(sEvictions)"}, {"expired", "sReclaimed/PERIOD(sReclaimed)"}}}
	clients   = chartSpec{"Clients", inCounts, 10, []line{{"", "60*sCurrConnections/PERIOD(sCurrConnections)"}}}
	network   = chartSpec{"Network", bytesIn, 1024, []line{{"out", "sNetworkBytesOut/PERIOD(sNetworkBytesOut)"}, {"in", "sNetworkBytesIn/PERIOD(sNetworkBytesIn)"}}}
	processor = chartSpec{"CPU, busiest node", inPercent, 10, []line{{"", "mEngineCPUUtilization"}}}
)

// chartSpecs are indexed by whether the engine is Memcached.
var chartSpecs = map[bool][]chartSpec{
	false: {
		memory,
		{"Hit rate", inPercent, 100, []line{{"", "100*sCacheHits/(sCacheHits+sCacheMisses)"}}},
		{"Commands", aSecond, 10, []line{{"read", "sGetTypeCmds/PERIOD(sGetTypeCmds)"}, {"write", "sSetTypeCmds/PERIOD(sSetTypeCmds)"}}},
		{"Latency", inMicros, 10, []line{{"read", "aGetTypeCmdsLatency"}, {"write", "aSetTypeCmdsLatency"}}},
		removed, clients, network, processor,
	},
	true: {
		memory,
		{"Hit rate", inPercent, 100, []line{{"", "100*sGetHits/(sGetHits+sGetMisses)"}}},
		{"Commands", aSecond, 10, []line{{"get", "sCmdGet/PERIOD(sCmdGet)"}, {"set", "sCmdSet/PERIOD(sCmdSet)"}}},
		removed, clients, network, processor,
	},
}

var serverlessCharts = []chartSpec{
	{"Storage", page.Unit{Write: page.Bytes, Step: 1024}, 1 << 20, []line{{"", "mBytesUsedForCache"}}},
	{"ECPUs", aSecond, 10, []line{{"", "sElastiCacheProcessingUnits/PERIOD(sElastiCacheProcessingUnits)"}}},
	{"Hit rate", inPercent, 100, []line{{"", "100*sCacheHits/(sCacheHits+sCacheMisses)"}}},
	{"Commands", aSecond, 10, []line{{"all", "sTotalCmdsCount/PERIOD(sTotalCmdsCount)"}, {"throttled", "sThrottledCmds/PERIOD(sThrottledCmds)"}}},
	{"Latency", inMicros, 10, []line{{"read", "aSuccessfulReadRequestLatency"}, {"write", "aSuccessfulWriteRequestLatency"}}},
	removed, clients, network,
}

// metricName finds the metrics in an expression.
var metricName = regexp.MustCompile(`\b([ams])([A-Z][A-Za-z]+)`)

var statisticOf = map[string]string{"a": "Average", "m": "Maximum", "s": "Sum"}

// past is a selectable time range.
type past struct {
	Name   string
	length time.Duration
	period int // seconds
}

var pasts = []past{{"hour", time.Hour, 60}, {"3 hours", 3 * time.Hour, 60}, {"day", 24 * time.Hour, 300}, {"week", 7 * 24 * time.Hour, 1800}}

// metricsSection has the charts of a cache for the time range that the query names.
func (v *visit) metricsSection(c summary) (part section, err error) {
	chosen := pasts[max(0, slices.IndexFunc(pasts, func(p past) bool { return p.Name == v.query.Get("past") }))]
	part = section{Title: "Metrics (UTC)", ID: "metrics", Live: 30}
	for _, p := range pasts {
		part.Choices = append(part.Choices, page.Tab{Name: "Last " + p.Name, URL: c.url("") + "&past=" + url.QueryEscape(p.Name), Current: p == chosen})
	}
	specs := chartSpecs[c.Engine == memcached]
	if c.Kind == serverless {
		specs = serverlessCharts
	}
	part.Charts, err = v.charts(c.idMember(), c.ID, specs, chosen)
	if !slices.ContainsFunc(part.Charts, func(c page.Chart) bool { return !c.Empty }) {
		part.About = "Metrics are recorded every minute. The first values of a new cache appear within two minutes."
	}
	return part, err
}

// charts queries all metrics of a cache, identified by its CloudWatch dimension, in one request.
func (v *visit) charts(dimension, id string, specs []chartSpec, p past) ([]page.Chart, error) {
	// An incomplete period would look like a drop.
	to := time.Now().UTC().Add(-5 * time.Second).Truncate(time.Duration(p.period) * time.Second)
	in := &cloudwatch.GetMetricDataInput{StartTime: to.Add(-p.length), EndTime: to, ScanBy: "TimestampAscending"}
	asked := map[string]bool{}
	for _, one := range specs {
		for _, l := range one.lines {
			for _, m := range metricName.FindAllStringSubmatch(l.of, -1) {
				if asked[m[0]] {
					continue
				}
				asked[m[0]] = true
				in.MetricDataQueries = append(in.MetricDataQueries, cloudwatch.MetricDataQuery{Id: m[0], ReturnData: new(false), MetricStat: &cloudwatch.MetricStat{
					Metric: &cloudwatch.Metric{Namespace: "AWS/ElastiCache", MetricName: m[2], Dimensions: []cloudwatch.Dimension{{Name: dimension, Value: id}}}, Period: p.period, Stat: statisticOf[m[1]],
				}})
			}
			in.MetricDataQueries = append(in.MetricDataQueries, cloudwatch.MetricDataQuery{Id: fmt.Sprint("line", len(in.MetricDataQueries)), Expression: l.of})
		}
	}
	out, err := call[cloudwatch.GetMetricDataOutput](v, cloudwatch.Model.Version, "GetMetricData", in)
	if err != nil {
		return nil, err
	}
	var all []page.Chart
	results := out.MetricDataResults
	for _, one := range specs {
		var lines []page.Series
		for _, l := range one.lines {
			values := make([]float64, int(p.length.Seconds())/p.period)
			for i := range values {
				values[i] = math.NaN()
			}
			for i, at := range results[0].Timestamps {
				values[int(at.Sub(in.StartTime).Seconds())/p.period] = results[0].Values[i]
			}
			lines, results = append(lines, page.Series{Name: l.name, Values: values}), results[1:]
		}
		all = append(all, page.Draw(one.title, one.unit, one.full, lines...).Over(in.StartTime, to.Add(-time.Duration(p.period)*time.Second)))
	}
	return all, nil
}

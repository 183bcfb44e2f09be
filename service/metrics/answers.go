// The CloudWatch actions ListMetrics, GetMetricStatistics and GetMetricData.

package metrics

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/api/cloudwatch"
)

// Answers has the handlers for metrics.
type Answers struct {
	Store  *Store
	Now    func() time.Time
	Region string // in the names of alarms
}

// Actions returns the supported actions. Package api answers the others.
func (a *Answers) Actions() api.Table {
	return api.Table{
		"ListMetrics":         api.Handle(a.listMetrics),
		"GetMetricStatistics": api.Handle(a.getMetricStatistics),
		"GetMetricData":       api.Handle(a.getMetricData),
	}
}

const (
	metricsPage    = 500    // of ListMetrics
	maxDatapoints  = 1440   // of GetMetricStatistics
	datapointsPage = 100800 // of GetMetricData
	queriesMost    = 500
)

// page is api.Page with CloudWatch's error.
func page[T any](list []T, key func(T) string, token string, limit int) ([]T, string, error) {
	entries, next, ok := api.Page(list, key, token, limit)
	if !ok {
		return nil, "", cloudwatch.InvalidParameterValueException.New("The parameter NextToken is not a token that this service returned: %q.", token)
	}
	return entries, next, nil
}

func (a *Answers) listMetrics(_ context.Context, in *cloudwatch.ListMetricsInput) (*cloudwatch.ListMetricsOutput, error) {
	since := a.Now().Add(-Kept)
	if in.RecentlyActive != "" {
		since = a.Now().Add(-3 * time.Hour)
	}
	out := &cloudwatch.ListMetricsOutput{}
	if in.Namespace != "" && in.Namespace != namespace {
		return out, nil
	}
	seen := map[string]bool{} // nodes of one cluster share a set
	for _, h := range a.Store.list(since) {
		for _, set := range h.Node.dimensionSets() {
			if id := fmt.Sprint(set); seen[id] || slices.ContainsFunc(in.Dimensions, func(f cloudwatch.DimensionFilter) bool { return !passes(set, f) }) {
				continue
			} else {
				seen[id] = true
			}
			for _, name := range h.listed() {
				if in.MetricName == "" || in.MetricName == name {
					out.Metrics = append(out.Metrics, cloudwatch.Metric{Namespace: namespace, MetricName: name, Dimensions: set})
				}
			}
		}
	}
	var err error
	out.Metrics, out.NextToken, err = page(out.Metrics, func(m cloudwatch.Metric) string { return fmt.Sprint(m.Dimensions, m.MetricName) }, in.NextToken, metricsPage)
	return out, err
}

func passes(set []cloudwatch.Dimension, f cloudwatch.DimensionFilter) bool {
	return slices.ContainsFunc(set, func(d cloudwatch.Dimension) bool { return d.Name == f.Name && (f.Value == "" || d.Value == f.Value) })
}

func (a *Answers) getMetricStatistics(_ context.Context, in *cloudwatch.GetMetricStatisticsInput) (*cloudwatch.GetMetricStatisticsOutput, error) {
	if len(in.Statistics)+len(in.ExtendedStatistics) == 0 {
		return nil, cloudwatch.MissingRequiredParameterException.New("Statistics or ExtendedStatistics must be given.")
	}
	period, err := periodOf(in.Period)
	if err != nil {
		return nil, err
	}
	if err := checkSpan(in.StartTime, in.EndTime); err != nil {
		return nil, err
	}
	if err := checkUnit(in.MetricName, in.Unit); err != nil {
		return nil, err
	}
	if n := int64(in.EndTime.Sub(in.StartTime) / period); n > maxDatapoints {
		return nil, cloudwatch.InvalidParameterCombinationException.New(
			"You have requested up to %d datapoints, which exceeds the limit of %d. You may reduce the datapoints requested by increasing Period, or decreasing the time range.", n, maxDatapoints)
	}
	found, err := a.Store.buckets(question{in.Namespace, in.Dimensions, []string{in.MetricName}, in.StartTime, in.EndTime, period}, a.Now())
	if err != nil {
		return nil, err
	}
	out := &cloudwatch.GetMetricStatisticsOutput{Label: in.MetricName}
	for _, b := range found[0] {
		p := cloudwatch.Datapoint{Timestamp: b.start, Unit: units[in.MetricName]}
		for name, to := range map[string]**float64{"SampleCount": &p.SampleCount, "Average": &p.Average, "Sum": &p.Sum, "Minimum": &p.Minimum, "Maximum": &p.Maximum} {
			if slices.Contains(in.Statistics, name) {
				*to = new(statistics[name](b.values))
			}
		}
		for _, name := range in.ExtendedStatistics {
			f, err := findStatistic(name)
			if err != nil {
				return nil, err
			}
			if p.ExtendedStatistics == nil {
				p.ExtendedStatistics = map[string]float64{}
			}
			p.ExtendedStatistics[name] = f(b.values)
		}
		out.Datapoints = append(out.Datapoints, p)
	}
	return out, nil
}

func (a *Answers) getMetricData(_ context.Context, in *cloudwatch.GetMetricDataInput) (*cloudwatch.GetMetricDataOutput, error) {
	if err := checkSpan(in.StartTime, in.EndTime); err != nil {
		return nil, err
	}
	if n := len(in.MetricDataQueries); n < 1 || n > queriesMost {
		return nil, cloudwatch.InvalidParameterValueException.New("A request must have 1 to %d MetricDataQueries, not %d.", queriesMost, n)
	}
	most := datapointsPage
	if in.MaxDatapoints != nil {
		if most = *in.MaxDatapoints; most < 1 || most > datapointsPage {
			return nil, cloudwatch.InvalidParameterValueException.New("The parameter MaxDatapoints must be from 1 to %d, not %d.", datapointsPage, most)
		}
	}
	e, err := a.newEvaluation(in.MetricDataQueries, in.StartTime, in.EndTime)
	if err != nil {
		return nil, err
	}
	from, err := cursorOf(in)
	if err != nil {
		return nil, err
	}
	return e.page(in, from, most)
}

// cursor is the point with which a page of GetMetricData begins. It has the point's time and not its position, which
// changes when new points arrive.
type cursor struct {
	query, series int
	at            int64 // seconds since 1970; 0: the first point
}

const cursorForm = "%d.%d.%d"

func (c cursor) String() string { return fmt.Sprintf(cursorForm, c.query, c.series, c.at) }

func cursorOf(in *cloudwatch.GetMetricDataInput) (c cursor, err error) {
	if in.NextToken == "" {
		return c, nil
	}
	if _, err := fmt.Sscanf(in.NextToken, cursorForm, &c.query, &c.series, &c.at); err != nil || c.query < 0 || c.query >= len(in.MetricDataQueries) || c.series < 0 {
		return c, cloudwatch.InvalidNextToken.New("The parameter NextToken is not a token that this service returned: %q.", in.NextToken)
	}
	return c, nil
}

// page returns up to room points, from a cursor on. An expression that is an array has one result for each series.
func (e *evaluation) page(in *cloudwatch.GetMetricDataInput, c cursor, room int) (*cloudwatch.GetMetricDataOutput, error) {
	out := &cloudwatch.GetMetricDataOutput{}
	for ; c.query < len(in.MetricDataQueries); c = (cursor{query: c.query + 1}) {
		q := in.MetricDataQueries[c.query]
		if q.ReturnData != nil && !*q.ReturnData {
			continue
		}
		t, err := e.named(q.Id)
		if err != nil {
			return nil, err
		}
		for ; c.series < len(t.series); c.series, c.at = c.series+1, 0 {
			if room == 0 {
				out.NextToken = c.String()
				return out, nil
			}
			points := remaining(t.series[c.series], c.at, in.ScanBy == "TimestampAscending")
			r := resultWith(q, points[:min(room, len(points))])
			if t.kind == anArray && labeledBySearch(q) {
				r.Label = t.label(c.series)
			} else if t.kind == anArray {
				r.Label += " " + t.label(c.series)
			}
			if len(points) > room {
				c.at = points[room].At.Unix()
				r.StatusCode, out.NextToken = "PartialData", c.String()
			}
			if out.MetricDataResults = append(out.MetricDataResults, r); out.NextToken != "" {
				return out, nil
			}
			room -= len(points)
		}
	}
	return out, nil
}

// remaining returns a copy of the points in the order of the request, beginning at a cursor's time.
func remaining(points []Point, from int64, ascending bool) []Point {
	points = slices.DeleteFunc(slices.Clone(points), func(p Point) bool {
		return from != 0 && (ascending && p.At.Unix() < from || !ascending && p.At.Unix() > from)
	})
	if !ascending {
		slices.Reverse(points)
	}
	return points
}

func resultWith(q cloudwatch.MetricDataQuery, points []Point) cloudwatch.MetricDataResult {
	r := cloudwatch.MetricDataResult{Id: q.Id, Label: labelOf(q), StatusCode: "Complete", Timestamps: []time.Time{}, Values: []float64{}}
	for _, p := range points {
		r.Timestamps, r.Values = append(r.Timestamps, p.At), append(r.Values, p.Value)
	}
	return r
}

func labelOf(q cloudwatch.MetricDataQuery) string {
	switch {
	case q.Label != "":
		return q.Label
	case q.MetricStat != nil:
		return q.MetricStat.Metric.MetricName
	}
	return q.Id
}

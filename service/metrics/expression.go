// Queries of GetMetricData: metrics, and arithmetic with them, as in 100*hits/(hits+misses).

package metrics

import (
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/service/api/cloudwatch"
)

const (
	maxExpression = 1024    // characters
	maxPoints     = 5000000 // the datapoints that a request may read: 230 metrics over 15 days at one per minute
)

// Point is the value of a metric or an expression in the period that begins with At.
type Point struct {
	At    time.Time
	Value float64
}

// evaluation evaluates the queries of a request, each at most once.
type evaluation struct {
	a        *Answers
	queries  map[string]cloudwatch.MetricDataQuery
	from, to time.Time
	done     map[string]term
	busy     map[string]bool // expressions being evaluated, to detect cycles
	count    int             // of datapoints read
	read     map[string]map[string][]bucket
}

var queryID = regexp.MustCompile(`^[a-z][a-zA-Z0-9_]{0,254}$`)

func (a *Answers) newEvaluation(list []cloudwatch.MetricDataQuery, from, to time.Time) (*evaluation, error) {
	e := &evaluation{a, map[string]cloudwatch.MetricDataQuery{}, from, to, map[string]term{}, map[string]bool{}, 0, map[string]map[string][]bucket{}}
	for _, q := range list {
		if !queryID.MatchString(q.Id) {
			return nil, cloudwatch.InvalidParameterValueException.New("The Id %q must begin with a lowercase letter and contain only letters, digits and _.", q.Id)
		}
		if _, twice := e.queries[q.Id]; twice {
			return nil, cloudwatch.InvalidParameterValueException.New("Two queries have the Id %q.", q.Id)
		}
		if (q.MetricStat == nil) == (q.Expression == "") {
			return nil, cloudwatch.InvalidParameterCombinationException.New("The query %q must have either MetricStat or Expression.", q.Id)
		}
		if len(q.Expression) > maxExpression {
			return nil, cloudwatch.InvalidParameterValueException.New("The expression %q is longer than %d characters.", q.Id, maxExpression)
		}
		e.queries[q.Id] = q
	}
	return e, nil
}

// Check rejects invalid queries.
func Check(list []cloudwatch.MetricDataQuery) error {
	e, err := (&Answers{Store: &Store{}, Now: func() time.Time { return time.Time{} }}).newEvaluation(list, time.Time{}, time.Time{})
	for i := 0; err == nil && i < len(list); i++ {
		_, err = e.named(list[i].Id)
	}
	if id := resultOf(list); err == nil && id != "" {
		_, err = e.points(id)
	}
	return err
}

// points returns the result of a query that must be one series, as that of an alarm.
func (e *evaluation) points(id string) ([]Point, error) {
	t, err := e.named(id)
	if err != nil {
		return nil, err
	}
	if t.kind != aSeries {
		return nil, wrongFormula("The expression %q does not return a single series: combine the series with SUM, AVG, MIN or MAX.", id)
	}
	return t.series[0], nil
}

// named returns the result of a query: a series, or an array of them. Callers must not modify it.
func (e *evaluation) named(id string) (t term, err error) {
	if t, is := e.done[id]; is {
		return t, nil
	}
	q, is := e.queries[id]
	if !is {
		return t, cloudwatch.InvalidParameterValueException.New("An expression refers to the unknown query Id %q.", id)
	}
	if e.busy[id] {
		return t, cloudwatch.InvalidParameterValueException.New("The expression %q refers to itself.", id)
	}
	e.busy[id] = true
	defer delete(e.busy, id)
	if q.MetricStat != nil {
		t, err = e.measured(q.MetricStat)
	} else {
		t, err = e.calculated(q)
	}
	if err != nil {
		return t, err
	}
	if t.kind == aSeries {
		t.labels = []string{labelOf(q)}
	}
	e.done[id] = t
	return t, e.spend(t.size())
}

// spend counts datapoints, and fails when the request's limit is exceeded.
func (e *evaluation) spend(points int) error {
	if e.count += points; e.count > maxPoints {
		return cloudwatch.LimitExceededException.New("The request covers more than %d values. Use a longer Period or a shorter time range.", maxPoints)
	}
	return nil
}

// Minutes evaluates queries with a common period over a recent time range. One of them returns the result.
func (a *Answers) Minutes(queries []cloudwatch.MetricDataQuery, from, to time.Time) ([]Point, error) {
	e, err := a.newEvaluation(queries, from, to)
	if err != nil {
		return nil, err
	}
	return e.points(resultOf(queries))
}

// buckets reads all metrics that the request needs from the same nodes in one pass.
func (e *evaluation) buckets(m *cloudwatch.MetricStat, period time.Duration) ([]bucket, error) {
	alike := func(m *cloudwatch.MetricStat) string {
		return fmt.Sprint(m.Metric.Namespace, m.Metric.Dimensions, m.Period)
	}
	of := alike(m)
	if e.read[of] == nil {
		q := question{m.Metric.Namespace, m.Metric.Dimensions, nil, e.from, e.to, period}
		for _, other := range e.queries {
			if other.MetricStat != nil && alike(other.MetricStat) == of && !slices.Contains(q.names, other.MetricStat.Metric.MetricName) {
				q.names = append(q.names, other.MetricStat.Metric.MetricName)
			}
		}
		found, err := e.a.Store.buckets(q, e.a.Now())
		if err != nil {
			return nil, err
		}
		e.read[of] = map[string][]bucket{}
		for i, name := range q.names {
			e.read[of][name] = found[i]
		}
	}
	return e.read[of][m.Metric.MetricName], nil
}

func (e *evaluation) measured(m *cloudwatch.MetricStat) (term, error) {
	period, err := periodOf(m.Period)
	if err != nil {
		return term{}, err
	}
	f, err := findStatistic(m.Stat)
	if err != nil {
		return term{}, err
	}
	if err := checkUnit(m.Metric.MetricName, m.Unit); err != nil {
		return term{}, err
	}
	found, err := e.buckets(m, period)
	list := make([]Point, len(found))
	for i, b := range found {
		list[i] = Point{b.start, f(b.values)}
	}
	return term{kind: aSeries, series: [][]Point{list}, period: period}, err
}

// SEARCH('{AWS/ElastiCache,CacheClusterId} MetricName="CacheHits" shop', 'Sum', 300): the series of all metrics that
// match a search expression.

package metrics

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api/cloudwatch"
)

const (
	searchCall          = "SEARCH"
	defaultSearchPeriod = 300
)

// search evaluates a call of SEARCH in a query.
func (e *evaluation) search(q cloudwatch.MetricDataQuery, arguments []term) (term, error) {
	seconds := defaultSearchPeriod
	if q.Period != nil {
		seconds = *q.Period
	}
	if len(arguments) == 3 && arguments[2].kind == aNumber {
		seconds, arguments = int(min(arguments[2].number, 1<<30)), arguments[:2]
	}
	if len(arguments) != 2 || arguments[0].kind != aWord || arguments[1].kind != aWord {
		return term{}, wrongFormula(`SEARCH takes a search expression, a statistic and optionally a period, as in SEARCH('{AWS/ElastiCache,CacheClusterId} CacheHits', 'Sum', 300).`)
	}
	period, err := periodOf(seconds)
	if err != nil {
		return term{}, err
	}
	aggregate, err := findStatistic(arguments[1].word)
	if err != nil {
		return term{}, err
	}
	found, err := e.matching(arguments[0].word, period)
	if err != nil {
		return term{}, err
	}
	out := term{kind: anArray, period: period}
	several := slices.ContainsFunc(found, func(set question) bool { return len(set.names) > 1 || set.names[0] != found[0].names[0] })
	for _, set := range found {
		all, err := e.a.Store.buckets(set, e.a.Now())
		if err != nil {
			return out, err
		}
		for i, buckets := range all {
			points := make([]Point, len(buckets))
			for n, b := range buckets {
				points[n] = Point{b.start, aggregate(b.values)}
			}
			if err := e.spend(len(points)); err != nil {
				return out, err
			}
			label := searchLabel(q.Label, cloudwatch.Metric{MetricName: set.names[i], Dimensions: set.dimensions}, several, arguments[1].word, seconds)
			out.series, out.labels = append(out.series, points), append(out.labels, label)
		}
	}
	return out, nil
}

// matching returns a question for each set of dimensions that has matching metrics. The order does not depend on the
// time range, so that it is the same for each page of a response.
func (e *evaluation) matching(expression string, period time.Duration) (found []question, err error) {
	s, err := parseSearch(expression)
	if err != nil {
		return nil, err
	}
	seen, count := map[string]bool{}, 0
	for _, h := range e.a.Store.list(e.a.Now().Add(-Kept)) {
		for _, set := range h.Node.dimensionSets() {
			id := fmt.Sprint(set)
			if seen[id] || !s.fitsSchema(set) {
				continue
			}
			seen[id] = true
			if err := e.spend(len(h.Metrics) * s.terms); err != nil {
				return nil, err
			}
			q := question{namespace, set, nil, e.from, e.to, period}
			for _, name := range h.listed() {
				if s.matches(&cloudwatch.Metric{Namespace: namespace, MetricName: name, Dimensions: set}) {
					q.names = append(q.names, name)
				}
			}
			if count += len(q.names); count > queriesMost {
				return nil, cloudwatch.LimitExceededException.New("The search expression %q matches more than %d metrics.", expression, queriesMost)
			}
			if len(q.names) > 0 {
				found = append(found, q)
			}
		}
	}
	return found, nil
}

var labelProperty = regexp.MustCompile(`\$\{(LABEL|PROP\('[^']*'\))\}`)

// searchLabel returns the values of a metric's dimensions, and its name if the search has found several names. A
// template with ${LABEL} or ${PROP('…')} is expanded instead.
func searchLabel(template string, m cloudwatch.Metric, several bool, stat string, period int) string {
	properties := map[string]string{"MetricName": m.MetricName, "Namespace": namespace, "Stat": stat, "Period": strconv.Itoa(period)}
	var parts []string
	for _, d := range m.Dimensions {
		parts, properties["Dim."+d.Name] = append(parts, d.Value), d.Value
	}
	if several {
		parts = append(parts, m.MetricName)
	}
	label := strings.Join(parts, " ")
	if !labelProperty.MatchString(template) {
		return label
	}
	return labelProperty.ReplaceAllStringFunc(template, func(reference string) string {
		if quoted := strings.Split(reference, "'"); len(quoted) == 3 {
			return cmp.Or(properties[quoted[1]], "--")
		}
		return label
	})
}

// labeledBySearch reports whether the labels of a query's series are complete without the query's own.
func labeledBySearch(q cloudwatch.MetricDataQuery) bool {
	return strings.Contains(q.Expression, searchCall) && (q.Label == "" || labelProperty.MatchString(q.Label))
}

// series: the values of a metric over some nodes, period by period.

package metrics

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api/cloudwatch"
)

const namespace = "AWS/ElastiCache"

const (
	dimensionCluster = "CacheClusterId"
	dimensionNode    = "CacheNodeId"
	dimensionGroup   = "ReplicationGroupId"
	dimensionRole    = "Role" // beside the group: Primary or Replica, in each minute
)

// dimensionSets are the ways in which the metrics of a node can be asked for.
func (n Node) dimensionSets() [][]cloudwatch.Dimension {
	if n.Serverless {
		return [][]cloudwatch.Dimension{{{Name: dimensionServerless, Value: n.Cluster}}}
	}
	cluster := cloudwatch.Dimension{Name: dimensionCluster, Value: n.Cluster}
	sets := [][]cloudwatch.Dimension{{cluster, {Name: dimensionNode, Value: n.Number}}, {cluster}}
	if n.Group != "" {
		sets = append(sets, []cloudwatch.Dimension{{Name: dimensionGroup, Value: n.Group}})
	}
	return sets
}

// has reports whether these are exactly the dimensions of a set, in any order.
func (n Node) has(asked []cloudwatch.Dimension) bool {
	return slices.ContainsFunc(n.dimensionSets(), func(set []cloudwatch.Dimension) bool { return sameDimensions(set, asked) })
}

func sameDimensions(a, b []cloudwatch.Dimension) bool {
	return len(a) == len(b) && !slices.ContainsFunc(a, func(d cloudwatch.Dimension) bool { return !slices.Contains(b, d) })
}

// bucket is what was measured in a period.
type bucket struct {
	start  time.Time
	values []float64
}

// question is a query for metrics of the same nodes. Periods are counted from from.
type question struct {
	namespace  string
	dimensions []cloudwatch.Dimension
	names      []string
	from, to   time.Time
	period     time.Duration
}

// buckets returns the periods with data for each of the names, oldest first.
func (s *Store) buckets(q question, now time.Time) ([][]bucket, error) {
	all := make([][]bucket, len(q.names))
	if q.namespace != namespace {
		return all, nil
	}
	q = q.withoutTier()
	q.from = q.from.Truncate(time.Minute)
	if kept := now.Add(-Kept); q.from.Before(kept) {
		q.from = kept.Add(-(kept.Sub(q.from) % q.period)) // periods begin where they would have
	}
	found := make([]map[int64][]float64, len(q.names))
	for i := range found {
		found[i] = map[int64][]float64{}
	}
	asked, role := withoutRole(q.dimensions)
	for _, h := range s.list(q.from) {
		if !h.Node.has(asked) {
			continue
		}
		roles := map[time.Time]float64{}
		if role != "" {
			if err := s.read(h.Node, []string{"IsPrimary"}, q.from, minTime(q.to, now), func(_ int, minute time.Time, v float64) { roles[minute] = v }); err != nil {
				return nil, err
			}
		}
		err := s.read(h.Node, q.names, q.from, minTime(q.to, now), func(which int, minute time.Time, v float64) {
			if is, known := roles[minute]; role != "" && (!known || (is == 1) != (role == rolePrimary)) {
				return
			}
			at := int64(minute.Sub(q.from) / q.period)
			found[which][at] = append(found[which][at], v)
		})
		if err != nil {
			return nil, err
		}
	}
	for i := range all {
		for at, values := range found[i] {
			all[i] = append(all[i], bucket{q.from.Add(time.Duration(at) * q.period), values})
		}
		slices.SortFunc(all[i], func(a, b bucket) int { return a.start.Compare(b.start) })
	}
	return all, nil
}

// The nodes of a group by their role.
const (
	rolePrimary = "Primary"
	roleReplica = "Replica"
)

// withoutRole separates the role, which changes over time, from the other dimensions.
func withoutRole(all []cloudwatch.Dimension) (others []cloudwatch.Dimension, role string) {
	for _, d := range all {
		if d.Name == dimensionRole && (d.Value == rolePrimary || d.Value == roleReplica) {
			role = d.Value
		} else {
			others = append(others, d)
		}
	}
	return others, role
}

func minTime(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}

// statistic aggregates a bucket into one number.
type statistic func(values []float64) float64

var statistics = map[string]statistic{
	"SampleCount": func(values []float64) float64 { return float64(len(values)) },
	"Sum":         sum,
	"Average":     func(values []float64) float64 { return sum(values) / float64(len(values)) },
	"Minimum":     slices.Min[[]float64],
	"Maximum":     slices.Max[[]float64],
}

func sum(values []float64) (total float64) {
	for _, v := range values {
		total += v
	}
	return total
}

// findStatistic also accepts percentiles such as p99.
func findStatistic(name string) (statistic, error) {
	if f := statistics[name]; f != nil {
		return f, nil
	}
	if digits, is := strings.CutPrefix(name, "p"); is {
		if share, err := strconv.ParseFloat(digits, 64); err == nil && share >= 0 && share <= 100 {
			return func(values []float64) float64 { return percentile(values, share/100) }, nil
		}
	}
	return nil, cloudwatch.InvalidParameterValueException.New("The value %q for the statistic is not one of SampleCount, Average, Sum, Minimum, Maximum and p0 to p100.", name)
}

// percentile interpolates between the two nearest values.
func percentile(values []float64, share float64) float64 {
	values = slices.Clone(values)
	slices.Sort(values)
	at := share * float64(len(values)-1)
	low := math.Floor(at)
	v := values[int(low)]
	return v + (values[int(math.Ceil(at))]-v)*(at-low)
}

// periodOf validates a period in seconds. The API allows periods below a minute, but there is no such data here.
func periodOf(seconds int) (time.Duration, error) {
	if seconds <= 0 || seconds > 7*86400 || seconds%60 != 0 && !slices.Contains([]int{1, 5, 10, 20, 30}, seconds) {
		return 0, cloudwatch.InvalidParameterValueException.New("The parameter Period must be 1, 5, 10, 20, 30 or a multiple of 60, a week at most, not %d.", seconds)
	}
	return max(time.Duration(seconds)*time.Second, time.Minute), nil
}

func checkSpan(from, to time.Time) error {
	if !from.Before(to) {
		return cloudwatch.InvalidParameterValueException.New("The parameter StartTime must be less than the parameter EndTime.")
	}
	return nil
}

// checkUnit rejects a unit for which CloudWatch would return no data: units are not converted.
func checkUnit(metric, unit string) error {
	if known := units[metric]; unit != "" && known != "" && unit != known {
		return cloudwatch.InvalidParameterValueException.New("%s is measured in %s, not in %s.", metric, known, fmt.Sprintf("%q", unit))
	}
	return nil
}

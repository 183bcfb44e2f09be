// The dimension Tier of nodes with data tiering. Each of its values is recorded as a metric of its own.

package metrics

import (
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/service/api/cloudwatch"
)

const (
	dimensionTier = "Tier"
	tierMark      = "/Tier=" // stands between the name of a metric and the dimension's value
)

var tierRows = []metric{
	{"CurrItems" + tierMark + "Memory", unitCount, func(s *span) float64 { return max(databases(s, ".keys")-s.now["tier_items"], 0) }},
	gauge("CurrItems"+tierMark+"SSD", unitCount, "tier_items"),
	gauge("BytesUsedForCache"+tierMark+"Memory", unitBytes, "used_memory"),
	gauge("BytesUsedForCache"+tierMark+"SSD", unitBytes, "tier_used_bytes"),
}

// withoutTier moves the dimension Tier, if there is one, into the names of the metrics.
func (q question) withoutTier() question {
	at := slices.IndexFunc(q.dimensions, func(d cloudwatch.Dimension) bool { return d.Name == dimensionTier })
	if at < 0 {
		return q
	}
	q.names = slices.Clone(q.names)
	for i := range q.names {
		q.names[i] += tierMark + q.dimensions[at].Value
	}
	q.dimensions = slices.Delete(slices.Clone(q.dimensions), at, at+1)
	return q
}

// listed returns the names of the metrics, without the rows of tiers.
func (h heading) listed() []string {
	return slices.DeleteFunc(slices.Clone(h.Metrics), func(name string) bool { return strings.Contains(name, tierMark) })
}

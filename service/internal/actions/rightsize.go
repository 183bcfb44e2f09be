//go:build linux

// Right-sizing advice. It considers memory only, because a node type limits nothing else here.

package actions

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/api/cloudwatch"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
	"github.com/cachesrv/cachesrv/service/nodetype"
)

const (
	sizingSpan     = 14 * 24 * time.Hour
	minSizingHours = 24 // fewer would miss the daily peak
	fullPercent    = 90 // of maxmemory: a higher peak calls for a larger type
	targetPercent  = 70 // the highest peak that a recommended type may have
)

// peakMemory returns the most memory that a node of the cache has used recently, and the number of hours with metrics.
func peakMemory(s *state.State, c *records.Cache) (peak float64, hours int, err error) {
	metric := &cloudwatch.Metric{Namespace: "AWS/ElastiCache", MetricName: "BytesUsedForCache", Dimensions: []cloudwatch.Dimension{{Name: "CacheClusterId", Value: c.ID}}}
	if c.Group {
		metric.Dimensions[0].Name = "ReplicationGroupId"
	}
	if c.Kind().Protocol == records.ProtocolMemcached {
		metric.MetricName = "BytesUsedForCacheItems"
	}
	now := time.Now()
	from := now.Add(-min(sizingSpan, now.Sub(c.Created))) // an earlier cache may have had the same name
	points, err := s.MetricQueries().Minutes([]cloudwatch.MetricDataQuery{{Id: "peak", MetricStat: &cloudwatch.MetricStat{Metric: metric, Period: 3600, Stat: "Maximum"}}}, from, now)
	for _, p := range points {
		peak = max(peak, p.Value)
	}
	return peak, len(points), err
}

// advise adds the advice to a cache's cost. types has the memory of each node type.
func advise(s *state.State, c *records.Cache, prices *nodetype.Prices, types map[string]int64, cost *api.CacheCost) error {
	if nodetype.Tiered(c.NodeType) {
		cost.Advice = "No advice: with data tiering, memory is expected to be full."
		return nil
	}
	peak, hours, err := peakMemory(s, c)
	if err != nil {
		return err
	}
	if hours < minSizingHours {
		cost.Advice = fmt.Sprintf("No advice yet: it needs %d hours of metrics.", minSizingHours)
		return nil
	}
	percentOn := func(memory int64) float64 {
		other := *c
		other.Memory = memory
		return 100 * peak / float64(s.MaxMemory(&other))
	}
	best, bestPrice := "", 0.0
	for _, name := range slices.Sorted(maps.Keys(types)) {
		if price, known := prices.Rate(name, c.Engine); known && !nodetype.Tiered(name) && percentOn(types[name]) <= targetPercent && (best == "" || price < bestPrice) {
			best, bestPrice = name, price
		}
	}
	price, priced := prices.Rate(c.NodeType, c.Engine)
	// Reserved nodes are paid for whether or not they are used.
	savings := (price*float64(cost.Nodes-cost.ReservedNodes) - bestPrice*float64(cost.Nodes)) * nodetype.HoursPerMonth
	usage := percentOn(c.Memory)
	cost.Advice = fmt.Sprintf("Memory peaked at %.0f%% in %d hours. ", usage, hours)
	switch {
	case usage >= fullPercent && best == "":
		cost.Advice += "Unless evictions are intended, add shards or nodes: no node type in the price table has more room."
	case usage >= fullPercent:
		cost.Advice += fmt.Sprintf("Unless evictions are intended, change to %s.", best)
		if cost.RecommendedNodeType = best; priced {
			cost.MonthlySavings = savings
		}
	case !priced:
		cost.Advice += fmt.Sprintf("Other types cannot be compared without a price for %s.", c.NodeType)
	case best != "" && savings > 0:
		cost.Advice += fmt.Sprintf("On %s it would peak at %.0f%% and cost %.2f less per month.", best, percentOn(types[best]), savings)
		cost.RecommendedNodeType, cost.MonthlySavings = best, savings
	default:
		cost.Advice += "No change would lower its cost."
	}
	return nil
}

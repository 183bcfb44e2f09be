//go:build linux

// The cost of a serverless cache, which depends on its use and not on its nodes.

package actions

import (
	"fmt"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/api/cloudwatch"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
	"github.com/cachesrv/cachesrv/service/nodetype"
)

// The items of the price table.
const (
	storageItem = "serverless-storage" // per GB and hour
	ecpuItem    = "serverless-ecpu"    // per million
)

// usageSpan covers the difference between weekdays and the weekend.
const usageSpan = 7 * 24 * time.Hour

// averageUse returns the mean of a metric's minutes, each raised to at least minimum, or minimum if there are none.
func averageUse(s *state.State, c *records.Cache, name string, minimum float64) (mean float64, minutes int, err error) {
	metric := &cloudwatch.Metric{Namespace: "AWS/ElastiCache", MetricName: name, Dimensions: []cloudwatch.Dimension{{Name: "clusterId", Value: c.ID}}}
	now := time.Now()
	from := now.Add(-min(usageSpan, now.Sub(c.Created))) // an earlier cache may have had the same name
	points, err := s.MetricQueries().Minutes([]cloudwatch.MetricDataQuery{{Id: "use", MetricStat: &cloudwatch.MetricStat{Metric: metric, Period: 60, Stat: "Average"}}}, from, now)
	if len(points) == 0 {
		return minimum, 0, err
	}
	for _, p := range points {
		mean += max(p.Value, minimum) / float64(len(points))
	}
	return mean, len(points), err
}

// priceServerless returns the cost of a month at the cache's recent use. Its minimums are charged even if unused.
func (b *bill) priceServerless(s *state.State, c *records.Cache, backupGB float64) (api.CacheCost, error) {
	const gb = 1 << 30
	engine := c.APIEngine()
	out := api.CacheCost{CacheId: c.ID, SourceType: c.SourceType(), Engine: engine, CacheNodeType: "serverless", BackupGB: backupGB}
	bytes, minutes, err := averageUse(s, c, "BytesUsedForCache", float64(c.Serverless.MinStorageGB)*gb)
	if err != nil {
		return out, err
	}
	perMinute, _, err := averageUse(s, c, "ElastiCacheProcessingUnits", float64(c.Serverless.MinECPU)*60)
	if err != nil {
		return out, err
	}
	storage, storageKnown := b.charge(storageItem, engine, bytes/gb*nodetype.HoursPerMonth)
	requests, requestsKnown := b.charge(ecpuItem, engine, perMinute*60*nodetype.HoursPerMonth/1e6)
	backups, backupsKnown := b.charge(nodetype.BackupItem, engine, backupGB)
	out.NodeCost, out.BackupCost, out.MonthlyCost = storage+requests, backups, storage+requests+backups
	out.Priced = storageKnown && requestsKnown && backupsKnown
	out.Advice = fmt.Sprintf("Priced at %.2f GB and %.0f ECPUs per second, from its minimums and %d minutes of metrics.", bytes/gb, perMinute/60, minutes)
	return out, nil
}

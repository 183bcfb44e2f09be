//go:build linux

// Costs, reserved nodes and right-sizing, with made-up round prices.

package actions

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/monitor"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
	"github.com/cachesrv/cachesrv/service/metrics"
)

const testPrices = `item,price,term,upfront
cache.t4g.micro,1
cache.t4g.small,2
cache.t4g.medium,4
cache.t4g.small,0.5,1,1200
backup,10
`

func withPrices(t *testing.T, caches ...*records.Cache) *state.State {
	s := statetest.New(t, caches...)
	if err := os.WriteFile(filepath.Join(s.Options.Dir, pricesFile), []byte(testPrices), 0o600); err != nil {
		t.Fatal(err)
	}
	return s
}

func createGroup(t *testing.T, s *state.State, id, nodeType string, nodes int, tags ...api.Tag) error {
	_, err := createReplicationGroup(t.Context(), s, &api.CreateReplicationGroupInput{ReplicationGroupId: id, CacheNodeType: nodeType, NumCacheClusters: &nodes, Tags: tags})
	return err
}

func reserveSmall(t *testing.T, s *state.State, id string, count int) error {
	list := statetest.Must[*api.ReservedCacheNodesOfferingMessage](t)(describeReservedCacheNodesOfferings(t.Context(), s,
		&api.DescribeReservedCacheNodesOfferingsInput{CacheNodeType: "cache.t4g.small", Duration: "31536000", OfferingType: "Partial Upfront", ProductDescription: "redis"})).ReservedCacheNodesOfferings
	if len(list) != 1 {
		t.Fatalf("the offerings are %+v", list)
	}
	_, err := purchaseReservedCacheNodesOffering(t.Context(), s,
		&api.PurchaseReservedCacheNodesOfferingInput{ReservedCacheNodesOfferingId: list[0].ReservedCacheNodesOfferingId, ReservedCacheNodeId: id, CacheNodeCount: &count})
	return err
}

func TestCostsByCacheAndTag(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if _, err := describeCosts(t.Context(), statetest.New(t), &api.DescribeCostsInput{}); err == nil || !strings.Contains(err.Error(), pricesFile) {
			t.Errorf("without a price table: %v", err)
		}
		s := withPrices(t)
		must := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		check := func(want string) {
			t.Helper()
			out := statetest.Must[*api.DescribeCostsOutput](t)(describeCosts(t.Context(), s, &api.DescribeCostsInput{}))
			got := fmt.Sprint(out.MonthlyCost, " unused ", out.UnusedReservationCost, " other ", out.OtherBackupCost, " ", out.Tags, out.MissingPrices)
			for _, c := range out.Caches {
				got += fmt.Sprintf(" %s:%d:%v", c.CacheId, c.ReservedNodes, c.MonthlyCost)
			}
			if got != want {
				t.Errorf("\n got %s\nwant %s", got, want)
			}
		}
		must(createGroup(t, s, "a", "cache.t4g.small", 2, api.Tag{Key: "team", Value: "x"}))
		must(createGroup(t, s, "b", "cache.t4g.micro", 1))
		must(createGroup(t, s, "c", "cache.t3.micro", 1, api.Tag{Key: "team", Value: "x"}))
		must(s.Snapshots().Put("own", &records.Snapshot{Of: s.Groups().Rows["b"], Sizes: map[string]int64{"0001": 2 << 30}}))
		must(s.Snapshots().Put("orphan", &records.Snapshot{Of: statetest.Group(0), Sizes: map[string]int64{"0001": 1 << 29}}))
		const onDemand = "3675 unused 0 other 5 [{team  1 750} {team x 2 2920}] [cache.t3.micro] a:0:2920 b:0:750 c:0:0"
		check(onDemand)
		must(reserveSmall(t, s, "", 3)) // 0.5 * 730 + 1200 / 12 = 465 each
		check("2150 unused 465 other 5 [{team  1 750} {team x 2 930}] [cache.t3.micro] a:2:930 b:0:750 c:0:0")
		time.Sleep(365 * 24 * time.Hour)
		check(onDemand)
		list := statetest.Must[*api.ReservedCacheNodeMessage](t)(describeReservedCacheNodes(t.Context(), s, &api.DescribeReservedCacheNodesInput{Duration: "1"})).ReservedCacheNodes
		if len(list) != 1 || list[0].State != "retired" || list[0].ReservedCacheNodeId != "ri-2000-01-01-00-00-00-000" || list[0].FixedPrice != 1200 {
			t.Errorf("%+v", list)
		}
	})
}

func TestReservationHoldsMemory(t *testing.T) {
	s := withPrices(t)
	s.Options.Memory = 3500 << 20 // two small nodes and one micro node
	retype := func(id, nodeType string) error {
		settle(t, s)
		_, err := modifyReplicationGroup(t.Context(), s, &api.ModifyReplicationGroupInput{ReplicationGroupId: id, CacheNodeType: nodeType})
		return err
	}
	for i, step := range []struct {
		err  error
		want string
	}{
		{reserveSmall(t, s, "many", 3), "ReservedCacheNodeQuotaExceeded"},
		{reserveSmall(t, s, "two", 2), ""},
		{reserveSmall(t, s, "two", 1), "ReservedCacheNodeAlreadyExists"},
		{createGroup(t, s, "a", "cache.t4g.micro", 2), "held for reserved nodes"},
		{createGroup(t, s, "a", "cache.t4g.micro", 1), ""},
		{retype("a", "cache.t3.small"), "held for reserved nodes"},
		{retype("a", "cache.t4g.small"), ""},
		{createGroup(t, s, "b", "cache.t4g.small", 1), ""},
		{createGroup(t, s, "c", "cache.t4g.micro", 1), ""},
	} {
		if (step.err == nil) != (step.want == "") || !strings.Contains(fmt.Sprint(step.err), step.want) {
			t.Errorf("step %d: %v, not %q", i, step.err, step.want)
		}
	}
}

func TestRightSizing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := withPrices(t)
		usedMB := map[string]int{"idle": 200, "fits": 600, "full": 380, "reserved": 200}
		for _, c := range [][2]string{{"reserved", "small"}, {"idle", "medium"}, {"fits", "small"}, {"full", "micro"}} {
			if err := createGroup(t, s, c[0], "cache.t4g."+c[1], 1); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
		}
		if err := reserveSmall(t, s, "", 1); err != nil {
			t.Fatal(err)
		}
		recorder := metrics.NewRecorder(s.Metrics)
		adviceAfter := func(hours int) (text string) {
			for hour := range hours {
				time.Sleep(time.Hour)
				var list []metrics.Reading
				for _, c := range s.Caches() {
					used := usedMB[c.ID] << 20 >> (hour % 3) // the peak counts, not the last value
					list = append(list, metrics.Reading{Node: monitor.MetricNode(c, c.Shards[0], c.Shards[0].Nodes[0]), Figures: metrics.InfoFigures(fmt.Sprint("used_memory:", used))})
				}
				if err := recorder.Record(time.Now(), list); err != nil {
					t.Fatal(err)
				}
			}
			for _, c := range statetest.Must[*api.DescribeCostsOutput](t)(describeCosts(t.Context(), s, &api.DescribeCostsInput{})).Caches {
				text += fmt.Sprintf("%s:%s:%v ", c.CacheId, strings.TrimPrefix(c.RecommendedNodeType, "cache.t4g."), c.MonthlySavings)
			}
			return text
		}
		if got := adviceAfter(12); got != "reserved::0 idle::0 fits::0 full::0 " {
			t.Errorf("after half a day: %s", got)
		}
		if got := adviceAfter(14); got != "reserved::0 idle:micro:2190 fits::0 full:small:-730 " {
			t.Errorf("after a day: %s", got)
		}
	})
}

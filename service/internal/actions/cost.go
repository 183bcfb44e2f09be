//go:build linux

// DescribeCosts, a cachesrv extension: what a month of the current caches and snapshots costs at the operator's prices.

package actions

import (
	"context"
	"maps"
	"path/filepath"
	"slices"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
	"github.com/cachesrv/cachesrv/service/nodetype"
)

// bill prices nodes and snapshots, and hands out the reserved nodes.
type bill struct {
	prices   *nodetype.Prices
	reserved map[rate][]float64 // the monthly cost of each reserved node that no cache has taken yet
	missing  map[string]bool    // the items without a price
}

func newBill(s *state.State, prices *nodetype.Prices) *bill {
	b := &bill{prices: prices, reserved: map[rate][]float64{}, missing: map[string]bool{}}
	for _, r := range activeReservations(s) {
		of := rateOf(r.Offering.NodeType, r.Offering.Engine)
		b.reserved[of] = append(b.reserved[of], slices.Repeat([]float64{r.Offering.Monthly()}, r.Count)...)
	}
	return b
}

// charge returns the cost of an amount of an item, and whether it is known.
func (b *bill) charge(item, engine string, amount float64) (float64, bool) {
	price, known := b.prices.Rate(item, engine)
	if !known && amount > 0 {
		b.missing[item] = true
		return 0, false
	}
	return price * amount, true
}

// price returns the cost of a cache with its snapshots.
func (b *bill) price(c *records.Cache, backupGB float64) api.CacheCost {
	of := rateOf(c.NodeType, c.Engine)
	out := api.CacheCost{CacheId: c.ID, SourceType: c.SourceType(), Engine: c.Engine, CacheNodeType: c.NodeType, Nodes: c.NodeCount(), BackupGB: backupGB}
	out.ReservedNodes = min(out.Nodes, len(b.reserved[of]))
	out.NodeCost, out.Priced = b.charge(c.NodeType, c.Engine, float64(out.Nodes-out.ReservedNodes)*nodetype.HoursPerMonth)
	for _, monthly := range b.reserved[of][:out.ReservedNodes] {
		out.NodeCost += monthly
	}
	b.reserved[of] = b.reserved[of][out.ReservedNodes:]
	backups, known := b.charge(nodetype.BackupItem, c.Engine, backupGB)
	out.BackupCost, out.MonthlyCost, out.Priced = backups, out.NodeCost+backups, out.Priced && known
	return out
}

func describeCosts(_ context.Context, s *state.State, in *api.DescribeCostsInput) (*api.DescribeCostsOutput, error) {
	prices, err := loadPrices(s)
	if err != nil {
		return nil, err
	}
	if prices == nil {
		return nil, api.InvalidParameterValueException.New("There is no price table. Save your prices as %s, with the columns item and price; see docs/service-costs.md.",
			filepath.Join(s.Options.Dir, pricesFile))
	}
	types, err := loadNodeTypes(s)
	if err != nil {
		return nil, api.InvalidParameterValueException.New("The table of node types cannot be read: %v", err)
	}
	s = s.Pin()
	b, out := newBill(s, prices), &api.DescribeCostsOutput{Currency: prices.Currency}
	backupGB := map[records.Key]float64{}
	for _, r := range s.Snapshots().All() {
		gb := float64(r.Size()) / (1 << 30)
		if c := s.CacheAt(records.KeyOf(r.Of)); c != nil && c.Created.Equal(r.Of.Created) {
			backupGB[records.KeyOf(c)] += gb
		} else {
			cost, _ := b.charge(nodetype.BackupItem, r.Of.APIEngine(), gb)
			out.OtherBackupCost += cost
		}
	}
	caches := s.Caches()
	slices.SortStableFunc(caches, func(a, b *records.Cache) int { return a.Created.Compare(b.Created) }) // older caches keep their reserved nodes
	for _, c := range caches {
		var cost api.CacheCost
		if c.Kind().Elastic {
			cost, err = b.priceServerless(s, c, backupGB[records.KeyOf(c)])
		} else {
			cost = b.price(c, backupGB[records.KeyOf(c)])
			err = advise(s, c, prices, types, &cost)
		}
		if err != nil {
			return nil, err
		}
		out.Caches, out.MonthlyCost = append(out.Caches, cost), out.MonthlyCost+cost.MonthlyCost
	}
	for _, unused := range b.reserved {
		for _, monthly := range unused {
			out.UnusedReservationCost += monthly
		}
	}
	out.MonthlyCost += out.UnusedReservationCost + out.OtherBackupCost
	out.Tags, out.MissingPrices = costsByTag(caches, out.Caches, in.TagKey), slices.Sorted(maps.Keys(b.missing))
	return out, nil
}

// costsByTag sums the costs of caches by the values of one tag key, or of each. Caches without the key count under the
// empty value, so that the rows of a key add up to the cost of all caches.
func costsByTag(caches []*records.Cache, costs []api.CacheCost, only string) (list []api.TagCost) {
	keys := []string{only}
	if only == "" {
		keys = nil
		for _, c := range caches {
			keys = slices.AppendSeq(keys, maps.Keys(c.Tags))
		}
		slices.Sort(keys)
	}
	for _, key := range slices.Compact(keys) {
		sums := map[string]api.TagCost{}
		for i, c := range caches {
			sum := sums[c.Tags[key]]
			sums[c.Tags[key]] = api.TagCost{Key: key, Value: c.Tags[key], Caches: sum.Caches + 1, MonthlyCost: sum.MonthlyCost + costs[i].MonthlyCost}
		}
		for _, v := range slices.Sorted(maps.Keys(sums)) {
			list = append(list, sums[v])
		}
	}
	return list
}

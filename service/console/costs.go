// The page of costs and reserved nodes.

package console

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
)

func (v *visit) costs() (*screen, error) {
	s := &screen{Title: "Costs"}
	report, err := ask[api.DescribeCostsOutput](v, "", "DescribeCosts")
	if refusal := (*api.Error)(nil); errors.As(err, &refusal) { // it says how to supply prices, or what is wrong with them
		s.Sections = []section{{Table: &table{Empty: refusal.Message}}}
		return s, nil
	}
	if err != nil {
		return nil, err
	}
	reserved, err := v.reservedNodes(currency(report.Currency))
	s.About, s.Search = "The cost of a month with the current nodes and backups, at the prices of prices.csv.", true
	s.Sections = append(costSections(report), reserved...)
	return s, err
}

// currency formats amounts. It is "" if the price table names none.
type currency string

func (c currency) format(amount float64) string {
	digits := strconv.FormatFloat(amount, 'f', 2, 64)
	for at := len(digits) - len(".00") - 3; at > 0 && digits[at-1] != '-'; at -= 3 {
		digits = digits[:at] + "," + digits[at:]
	}
	return strings.TrimSpace(digits + " " + string(c))
}

func costSections(report *api.DescribeCostsOutput) []section {
	money, savings := currency(report.Currency), 0.0
	caches := &table{Columns: []string{"Cache", "Nodes", "#Node cost", "#Backup cost", "#Per month", "Advice"}, Empty: "No caches."}
	slices.SortStableFunc(report.Caches, func(a, b api.CacheCost) int { return cmp.Compare(b.MonthlyCost, a.MonthlyCost) })
	for _, c := range report.Caches {
		of, nodes, total := summary{ID: c.CacheId, Kind: group}, text(fmt.Sprintf("%d × %s", c.Nodes, c.CacheNodeType)), number(money.format(c.MonthlyCost))
		tab := "scaling"
		switch c.SourceType {
		case "cache-cluster":
			of.Kind = cluster
		case serverlessSource:
			of.Kind, nodes, tab = serverless, text(serverless), "settings"
		}
		if c.ReservedNodes > 0 {
			nodes.Note = fmt.Sprintf("%d reserved", c.ReservedNodes)
		}
		if !c.Priced {
			total.Note = "a price is missing"
		}
		savings += max(c.MonthlySavings, 0)
		caches.add(linked(c.CacheId, of.url(tab)), nodes, number(money.format(c.NodeCost)), number(money.format(c.BackupCost)), total, prose(c.Advice))
	}
	first := section{Facts: []fact{{"Total per month", cell{Text: money.format(report.MonthlyCost)}}}, Table: caches}
	for _, part := range []struct {
		name   string
		amount float64
	}{{"Unused reservations", report.UnusedReservationCost}, {"Backups of deleted caches", report.OtherBackupCost}, {"Savings by right-sizing", savings}} {
		if part.amount > 0 {
			first.Facts = append(first.Facts, fact{part.name, text(money.format(part.amount))})
		}
	}
	if len(report.MissingPrices) > 0 {
		first.Alert.Name = "The totals leave out what has no price: " + strings.Join(report.MissingPrices, ", ")
	}
	tags := &table{Columns: []string{"Tag", "Value", "#Caches", "#Per month"}, Empty: "No cache has tags."}
	for _, t := range report.Tags {
		tags.add(prose(t.Key), prose(cmp.Or(t.Value, "(none)")), number(strconv.Itoa(t.Caches)), number(money.format(t.MonthlyCost)))
	}
	return []section{first, {Title: "By tag", Table: tags}}
}

func (v *visit) reservedNodes(money currency) ([]section, error) {
	nodes, err := ask[api.ReservedCacheNodeMessage](v, "", "DescribeReservedCacheNodes")
	if err != nil {
		return nil, err
	}
	offerings, err := ask[api.ReservedCacheNodesOfferingMessage](v, "", "DescribeReservedCacheNodesOfferings")
	if err != nil {
		return nil, err
	}
	t := &table{Columns: []string{"Reservation", "State", "Engine", "Nodes", "Ends"}, Empty: "No reserved nodes."}
	for _, n := range nodes.ReservedCacheNodes {
		end := n.StartTime.Add(time.Duration(n.Duration) * time.Second)
		t.add(prose(n.ReservedCacheNodeId), status(n.State), text(n.ProductDescription), text(fmt.Sprintf("%d × %s", n.CacheNodeCount, n.CacheNodeType)), text(end.UTC().Format(time.DateOnly)))
	}
	offering := choice("ReservedCacheNodesOfferingId", "Offering")
	for _, o := range offerings.ReservedCacheNodesOfferings {
		const year = 365 * 24 * 60 * 60
		hourly := o.UsagePrice
		for _, charge := range o.RecurringCharges {
			hourly += charge.RecurringChargeAmount
		}
		offering.Options = append(offering.Options, option{o.ReservedCacheNodesOfferingId,
			fmt.Sprintf("%s, %s, %d-year term: %s upfront and %v per hour", o.CacheNodeType, o.ProductDescription, o.Duration/year, money.format(o.FixedPrice), hourly)})
	}
	part := section{Title: "Reserved nodes", Table: t}
	if offering.Whole = true; len(offering.Options) > 0 {
		part.Forms = []form{{
			Title: "Reserve nodes", Action: "PurchaseReservedCacheNodesOffering", Button: "Reserve", Confirm: "Reserve these nodes? A reservation cannot be canceled.",
			Fields: []field{offering, {Name: "CacheNodeCount", Label: "Nodes", Type: "number", Value: "1", Min: "1", Required: true}, input("ReservedCacheNodeId", "Name").optional("optional")},
		}}
	}
	return []section{part}, nil
}

// The subcommand service costs: the monthly cost by cache and by tag.

package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/api/awscli"
)

func serviceCostsCommand() *cobra.Command {
	var endpoint, tag string
	c := &cobra.Command{
		Use:   "costs",
		Short: "Report the monthly cost by cache and by tag, with right-sizing advice",
		Long: `Report the monthly cost of the current caches and snapshots, by cache and by tag, with right-sizing advice.

The prices come from prices.csv in the service directory. In scripts, use cachesrv aws elasticache describe-costs.`,
		Args: noArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			words := []string{"elasticache", "describe-costs", "--output", "json"}
			if endpoint != "" {
				words = append(words, "--endpoint-url", endpoint)
			}
			if tag != "" {
				words = append(words, "--tag-key", tag)
			}
			var text bytes.Buffer
			if status := awscli.Run(c.Context(), words, awscli.Surroundings{Out: &text, Err: c.ErrOrStderr(), Getenv: os.Getenv}); status != 0 {
				return &exitStatus{status: status}
			}
			var out api.DescribeCostsOutput
			if err := json.Unmarshal(text.Bytes(), &out); err != nil {
				return err
			}
			return printCosts(c.OutOrStdout(), &out)
		},
	}
	c.Flags().StringVar(&endpoint, "endpoint-url", "", "URL of the service, if it is not on the default local port")
	c.Flags().StringVar(&tag, "tag", "", "the only tag key to report, instead of all")
	return c
}

func printCosts(out io.Writer, costs *api.DescribeCostsOutput) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "CACHE\tNODE TYPE\tNODES\tRESERVED\tBACKUP GB\tPER MONTH")
	for _, c := range costs.Caches {
		cost := money(c.MonthlyCost, costs.Currency)
		if !c.Priced {
			cost = "at least " + cost
		}
		fmt.Fprintf(w, "%s\t%s\t%d\t%d\t%.2f\t%s\n", c.CacheId, c.CacheNodeType, c.Nodes, c.ReservedNodes, c.BackupGB, cost)
	}
	if costs.UnusedReservationCost > 0 {
		fmt.Fprintf(w, "(unused reservations)\t\t\t\t\t%s\n", money(costs.UnusedReservationCost, costs.Currency))
	}
	if costs.OtherBackupCost > 0 {
		fmt.Fprintf(w, "(snapshots of deleted caches)\t\t\t\t\t%s\n", money(costs.OtherBackupCost, costs.Currency))
	}
	fmt.Fprintf(w, "total\t\t\t\t\t%s\n", money(costs.MonthlyCost, costs.Currency))
	if len(costs.MissingPrices) > 0 {
		fmt.Fprintf(w, "\nNot included, because the table has no price: %s\n", strings.Join(costs.MissingPrices, ", "))
	}
	if len(costs.Tags) > 0 {
		fmt.Fprintln(w, "\nTAG\tVALUE\tCACHES\tPER MONTH")
	}
	for _, t := range costs.Tags {
		fmt.Fprintf(w, "%s\t%s\t%d\t%s\n", t.Key, cmp.Or(t.Value, "(none)"), t.Caches, money(t.MonthlyCost, costs.Currency))
	}
	if len(costs.Caches) > 0 {
		fmt.Fprintln(w, "\nCACHE\tADVICE")
	}
	for _, c := range costs.Caches {
		fmt.Fprintf(w, "%s\t%s\n", c.CacheId, c.Advice)
	}
	return w.Flush()
}

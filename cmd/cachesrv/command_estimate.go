// The subcommand estimate: capacity planning.

package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cachesrv/cachesrv/cmd/cachesrv/estimate"
	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/service/nodetype"
)

// estimateFlags are the command's flags.
type estimateFlags struct {
	engine, keys, valueSize, kind, requests, host, prices string
	keySize, elements, replicas, spare, backups           int
	expire, json                                          bool
}

func estimateCommand() *cobra.Command {
	var f estimateFlags
	c := &cobra.Command{
		Use:   "estimate",
		Short: "Estimate the memory, node type, hosts and monthly cost of a cache",
		Long: `Estimate memory, node type and hosts from the expected keys, sizes, replicas and traffic.

The command measures sample keys in the same storage engine that the server uses. For the actual usage of a running
server, use CACHESRV TOP, or stats top for memcached.`,
		Example: `  cachesrv estimate --keys=20m --key-size=30 --value-size=200-800
  cachesrv estimate --keys=1m --type=hash --elements=20 --value-size=16 --replicas=1 --requests=200k
  cachesrv estimate --engine=memcached --keys=50m --value-size=1000 --host-memory=64gb
  cachesrv estimate --keys=20m --replicas=1 --prices=prices.csv --backups=7`,
		Args: noArguments,
		RunE: func(c *cobra.Command, _ []string) error { return f.run(c.OutOrStdout()) },
	}
	flags := c.Flags()
	flags.StringVar(&f.engine, "engine", "redis", "redis or memcached")
	flags.StringVar(&f.keys, "keys", "", "number of keys: 500000, 20m")
	flags.IntVar(&f.keySize, "key-size", 24, "key size in bytes")
	flags.StringVar(&f.valueSize, "value-size", "100", "size in bytes of a value or collection element: 100, or 50-500")
	flags.StringVar(&f.kind, "type", "string", "type of the values: "+strings.Join(estimate.Kinds(), ", "))
	flags.IntVar(&f.elements, "elements", 10, "number of elements per collection")
	flags.BoolVar(&f.expire, "expire", false, "the keys have a TTL")
	flags.IntVar(&f.replicas, "replicas", 0, "number of replicas per primary")
	flags.StringVar(&f.requests, "requests", "0", "requests per second: 50000, 200k")
	flags.IntVar(&f.spare, "spare", 20, "percentage of memory to keep free")
	flags.StringVar(&f.host, "host-memory", "", "memory per host, such as 64gb, to calculate the number of hosts")
	flags.StringVar(&f.prices, "prices", "", "CSV file with your prices, to calculate the monthly cost")
	flags.IntVar(&f.backups, "backups", 0, "number of snapshots that are kept, for the monthly cost")
	flags.BoolVar(&f.json, "json", false, "print the result as JSON")
	return c
}

func (f *estimateFlags) run(out io.Writer) error {
	data, load, err := f.read()
	if err != nil {
		return err
	}
	if load.KeyBytes, err = data.Weigh(); err != nil {
		return err
	}
	plan, err := load.Make()
	if err != nil {
		return err
	}
	cost, err := f.cost(plan)
	if err != nil {
		return err
	}
	if f.json {
		text, err := json.MarshalIndent(struct {
			KeyBytes float64 `json:"key_bytes"`
			estimate.Plan
			Cost *estimate.Cost `json:"monthly_cost,omitempty"`
		}{load.KeyBytes, plan, cost}, "", "  ")
		if err != nil {
			return err
		}
		_, err = fmt.Fprintf(out, "%s\n", text)
		return err
	}
	nodes := count(plan.Nodes, "node")
	if load.Replicas > 0 {
		nodes += ": " + count(plan.Shards, "primary") + " with " + count(load.Replicas, "replica")
	}
	_, err = fmt.Fprintf(out, `a key        %.0f bytes of memory, its name, value and overhead
data         %s
maxmemory    %s for each node, of which %d %% stay free
ElastiCache  %s (%.2f GiB, a quarter of it reserved), %s
or           %s, each with %s of memory and %s
`, load.KeyBytes, memoryText(plan.Data), memoryText(plan.MaxMemory), f.spare, plan.Type.Name, plan.Type.Memory, nodes, count(plan.Hosts, "host"), memoryText(plan.HostBytes), count(plan.HostCPUs, "CPU"))
	if err == nil && cost != nil {
		_, err = io.WriteString(out, costText(cost))
	}
	return err
}

// cost prices a plan. It returns nil without a price table.
func (f *estimateFlags) cost(plan estimate.Plan) (*estimate.Cost, error) {
	switch {
	case f.backups < 0:
		return nil, errors.New("--backups must not be negative")
	case f.backups > 0 && f.engine == "memcached":
		return nil, errors.New("ElastiCache has no snapshots for memcached: --backups is for redis")
	case f.backups > 0 && f.prices == "":
		return nil, errors.New("--backups needs --prices")
	case f.prices == "":
		return nil, nil
	}
	prices, err := nodetype.ReadPrices(f.prices)
	if err != nil {
		return nil, err
	}
	cost, err := plan.Cost(prices, f.engine, f.backups)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", f.prices, err)
	}
	return cost, nil
}

func costText(c *estimate.Cost) string {
	text := "a month      " + money(c.Total, c.Currency)
	if c.Backups > 0 {
		text += fmt.Sprintf(": %.2f for nodes and up to %.2f for snapshots", c.Nodes, c.Backups)
	}
	for _, r := range c.Reserved {
		text += fmt.Sprintf("\nreserved     %s a month for %s, %s", money(r.Total, c.Currency), count(r.Years, "year"), r.Type)
	}
	return text + "\n"
}

// money formats an amount. The currency may be empty.
func money(amount float64, currency string) string {
	return strings.TrimSpace(fmt.Sprintf("%.2f %s", amount, currency))
}

// count formats a count with its noun.
func count(n int, thing string) string {
	switch {
	case n == 1:
		return "1 " + thing
	case strings.HasSuffix(thing, "y"):
		return fmt.Sprintf("%d %sies", n, strings.TrimSuffix(thing, "y"))
	}
	return fmt.Sprintf("%d %ss", n, thing)
}

// read parses and validates the flags.
func (f *estimateFlags) read() (d estimate.Data, l estimate.Load, err error) {
	d = estimate.Data{Engine: config.Redis, Type: f.kind, KeySize: f.keySize, Elements: f.elements, Expire: f.expire}
	switch f.engine {
	case "redis":
	case "memcached":
		d.Engine = config.Memcached
		if f.replicas > 0 {
			return d, l, errors.New("ElastiCache has no replicas for memcached: --replicas is for redis")
		}
	default:
		return d, l, fmt.Errorf("--engine %q: want redis or memcached", f.engine)
	}
	if f.keys == "" {
		return d, l, errors.New("--keys is required: the expected number of keys, as in --keys=20m")
	}
	if l.Keys, err = amount("keys", f.keys); err != nil {
		return d, l, err
	}
	if l.Requests, err = amount("requests", f.requests); err != nil {
		return d, l, err
	}
	from, to, isRange := strings.Cut(f.valueSize, "-")
	if !isRange {
		to = from
	}
	for i, text := range []string{from, to} {
		n, ok := config.ParseMemory(text)
		if !ok || text == "" || n > 1<<30 {
			return d, l, fmt.Errorf("--value-size %q: want bytes, as in 100, 4kb or 50-500", f.valueSize)
		}
		d.ValueSize[i] = int(n)
	}
	if f.host != "" {
		n, ok := config.ParseMemory(f.host)
		if !ok || n == 0 {
			return d, l, fmt.Errorf("--host-memory %q: want a size, as in 64gb", f.host)
		}
		l.Host = n
	}
	l.Replicas, l.Spare, l.Bytes = f.replicas, float64(f.spare)/100, float64(d.KeySize)+float64(d.ValueSize[0]+d.ValueSize[1])/2+60
	return d, l, nil
}

// amount parses a number with an optional suffix k, m or b.
func amount(flag, text string) (float64, error) {
	digits, unit := text, 1.0
	if n := len(text); n > 0 {
		switch text[n-1] {
		case 'k', 'K':
			digits, unit = text[:n-1], 1e3
		case 'm', 'M':
			digits, unit = text[:n-1], 1e6
		case 'b', 'B':
			digits, unit = text[:n-1], 1e9
		}
	}
	n, err := strconv.ParseFloat(digits, 64)
	if err != nil || !(n >= 0 && n*unit <= 1e13) {
		return 0, fmt.Errorf("--%s %q: want a number, as in 500000, 200k or 20m", flag, text)
	}
	return n * unit, nil
}

// memoryText formats a size for display.
func memoryText(n int64) string {
	if n < 10<<30 {
		return fmt.Sprintf("%.0f MB", float64(n)/(1<<20))
	}
	return fmt.Sprintf("%.1f GB", float64(n)/(1<<30))
}

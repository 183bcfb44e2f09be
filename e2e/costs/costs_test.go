//go:build linux

// The benchmark, and its table.

package costs

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

const (
	smallN = 20_000 // a string of 2 MB

	// A step is repeated in growing pipelines until it has reached one of these.
	mostRuns = 2000
	mostCPU  = 20 * time.Millisecond

	factor = 3  // by which a cost may grow and still count as constant, and may exceed the peer's
	noise  = 10 // µs that cache misses and background work may add
)

// cost is the CPU time of a step in µs, at N and at 10 N.
type cost struct {
	server string
	at     [2]float64
}

func (c cost) constant() bool { return c.at[1] < factor*c.at[0]+noise }

// measure returns the costs of those steps that the server supports, and its first error.
func (c *client) measure(name string, v *value, steps []step) (costs map[step]cost, first error) {
	costs = map[step]cost{}
	for size, n := range []int{smallN, 10 * smallN} {
		if err := c.build(v, n); err != nil {
			return nil, err
		}
		for _, s := range steps {
			each, err := c.repeat(s)
			if err != nil {
				if delete(costs, s); first == nil {
					first = fmt.Errorf("%s: %w", s.text, err)
				}
				continue
			}
			at := costs[s].at
			at[size] = each
			costs[s] = cost{name, at}
		}
	}
	return costs, first
}

// repeat returns the average cost of a step in µs.
func (c *client) repeat(s step) (float64, error) {
	if !s.linear { // the first run may convert or move the value, which would end the measurement at once
		if _, err := c.run(s, 1); err != nil {
			return 0, err
		}
	}
	total, runs := time.Duration(0), 0
	for times := 1; runs < mostRuns && total < mostCPU; times *= 4 {
		if runs > 0 {
			times = min(times, int(mostCPU*time.Duration(runs)/(total+1))+1)
		}
		times = min(times, mostRuns-runs)
		cpu, err := c.run(s, times)
		if err != nil {
			return 0, err
		}
		total, runs = total+cpu, runs+times
	}
	return total.Seconds() * 1e6 / float64(runs), nil
}

type peer struct {
	name string
	*client
}

// peers are asked in this order, each for the steps that those before it do not support.
func peers(b *testing.B, engine string) []peer {
	if engine == "memcached" {
		return []peer{{"memcached", connect(b, harness.OracleMemcached(b, "-m", "1024", "-I", "64m"))}}
	}
	return []peer{
		{"valkey", connect(b, harness.Valkey.Start(b, harness.FreePort(b)))},
		{"redis", connect(b, harness.Redis8.Start(b, harness.FreePort(b)))},
	}
}

// verdict says why a step is an outlier, or "".
func verdict(s step, ours, theirs cost) string {
	compared := theirs.server != ""
	switch {
	case !s.linear && !ours.constant() && (!compared || theirs.constant()):
		return "GROWS"
	case compared && theirs.constant() && ours.at[1] > factor*theirs.at[1]+noise:
		return "SLOWER"
	}
	return ""
}

// BenchmarkWriteCosts prints a table for each value, and reports the number of its outliers.
func BenchmarkWriteCosts(b *testing.B) {
	for _, engine := range engines {
		b.Run(engine, func(b *testing.B) {
			ours, others := connect(b, startOurs(b, engine)), peers(b, engine)
			for _, v := range readWorkload(b, engine).values {
				b.Run(v.name, func(b *testing.B) {
					for b.Loop() {
						b.ReportMetric(float64(compare(b, v, ours, others)), "outliers")
					}
				})
			}
		})
	}
}

func compare(b *testing.B, v *value, ours *client, others []peer) (outliers int) {
	ours.t = b
	costs, err := ours.measure("", v, v.steps)
	if err != nil {
		b.Fatal(err)
	}
	theirs := map[step]cost{}
	for _, p := range others {
		var missing []step
		for _, s := range v.steps {
			if theirs[s].server == "" {
				missing = append(missing, s)
			}
		}
		if p.t = b; len(missing) > 0 {
			supported, _ := p.measure(p.name, v, missing) // a peer may lack commands and types
			for s, c := range supported {
				theirs[s] = c
			}
		}
	}
	table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "\n%s, µs of CPU\tN\t10 N\tpeer\tN\t10 N\t\n", v.name)
	for _, s := range v.steps {
		peer, why := "\t\t", verdict(s, costs[s], theirs[s])
		if c := theirs[s]; c.server != "" {
			peer = fmt.Sprintf("%s\t%.1f\t%.1f", c.server, c.at[0], c.at[1])
		}
		fmt.Fprintf(table, "%.70s\t%.1f\t%.1f\t%s\t%s\n", strings.ReplaceAll(s.text, "; ", ";"), costs[s].at[0], costs[s].at[1], peer, why)
		if why != "" {
			outliers++
		}
	}
	if err := table.Flush(); err != nil {
		b.Fatal(err)
	}
	return outliers
}

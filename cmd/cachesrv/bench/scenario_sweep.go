// The sweep: one target against the best of the others, over value sizes and connection counts.

package bench

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"
)

var sweepScenario = scenario{
	name:  "sweep [target...]",
	short: "Compare a server with the best of its peers over value sizes and connection counts",
	long: `Compare the first target with the best of the other targets, load by load, in requests per second of server CPU time.

For each load the targets take turns for --rounds rounds. The table shows each target's median, and the median ratio
of the first target to the peer with the best median. The geometric mean of the ratios and the worst load follow.

--time is divided evenly among all runs. Starting the servers and loading the keys take extra time. Keys are chosen
uniformly, from as many as --keys allows and fit into 256 MB. Spawned servers are restarted for each value size. On
other targets, the keys named key:… are overwritten.

Loads use 50 connections unless their name says otherwise (c), and no pipelining unless it gives a depth (p):
` + sweepNames(),
	examples: `  cachesrv bench sweep --spawn redis,/usr/bin/redis-server,/usr/bin/valkey-server --time 3m
  cachesrv bench sweep --spawn memcached,/usr/bin/memcached --loads set-40k,set-100k,set-1m --time 30s`,
	flags: func(f *pflag.FlagSet, o *options) {
		f.DurationVar(&o.duration, "time", 10*time.Minute, "total run time of all loads, targets and rounds")
		f.IntVar(&o.rounds, "rounds", 5, "number of rounds; each runs every target in turn")
		f.StringSliceVar(&o.workloads, "loads", nil, "comma-separated loads; default: all")
		f.Uint64Var(&o.keys, "keys", 1_000_000, "maximum number of keys")
		f.Uint64Var(&o.seed, "seed", 1, "random seed, the same for every target")
	},
	run: runSweep,
}

// sweepLoad is one row of the sweep. Zero connections and pipeline mean the defaults.
type sweepLoad struct {
	name                         string
	size                         int
	writes                       bool
	ttl                          time.Duration
	connections, pipeline, multi int
}

const (
	sweepConnections = 50
	sweepKeySize     = 16
	sweepBytes       = 256 << 20  // of the values of one data set: far more than a CPU cache
	sweepMegabyte    = 1000 << 10 // fits memcached's default item size limit
)

// sweepLoads is ordered by size, so that neighbors share their data set.
var sweepLoads = []sweepLoad{
	{name: "get-32-c1", size: 32, connections: 1},
	{name: "get-32-c4", size: 32, connections: 4},
	{name: "get-32-c12", size: 32, connections: 12},
	{name: "get-32-c1000", size: 32, connections: 1000},
	{name: "get-32-p100", size: 32, pipeline: 100},
	{name: "mget20-32", size: 32, multi: 20},
	{name: "set-ttl-32-p16", size: 32, writes: true, ttl: time.Hour, pipeline: 16},
	{name: "get-4k", size: 4 << 10},
	{name: "get-4k-p16", size: 4 << 10, pipeline: 16},
	{name: "set-4k", size: 4 << 10, writes: true},
	{name: "set-16k", size: 16 << 10, writes: true},
	{name: "set-40k", size: 40 << 10, writes: true},
	{name: "get-100k", size: 100 << 10},
	{name: "set-100k", size: 100 << 10, writes: true},
	{name: "get-1m", size: sweepMegabyte},
	{name: "set-1m", size: sweepMegabyte, writes: true},
}

// sweepNames lists the loads for the help text, one line per value size.
func sweepNames() string {
	var b strings.Builder
	for i, l := range sweepLoads {
		if i == 0 || l.size != sweepLoads[i-1].size {
			b.WriteString("\n ")
		}
		b.WriteString(" " + l.name)
	}
	return b.String()
}

// chooseLoads returns the named loads in the order of sweepLoads, or all if there are no names.
func chooseLoads(names []string) ([]sweepLoad, error) {
	for _, name := range names {
		if !slices.ContainsFunc(sweepLoads, func(l sweepLoad) bool { return l.name == name }) {
			return nil, fmt.Errorf("--loads %q: not one of %s", name, strings.Join(strings.Fields(sweepNames()), ", "))
		}
	}
	return slices.DeleteFunc(slices.Clone(sweepLoads), func(l sweepLoad) bool {
		return len(names) > 0 && !slices.Contains(names, l.name)
	}), nil
}

func runSweep(ctx context.Context, s *session) (*report, error) {
	o := s.options
	loads, err := chooseLoads(o.workloads)
	switch {
	case err != nil:
		return nil, err
	case len(s.targets) < 2:
		return nil, errors.New("a sweep needs at least two targets: the first is compared with the best of the others")
	case o.keys == 0 || o.duration <= 0 || o.rounds <= 0:
		return nil, errors.New("--keys, --time and --rounds must be above 0")
	}
	r := &report{title: "Sweep"}
	for _, t := range s.targets {
		if t.recipe == nil && t.pid == 0 {
			return nil, fmt.Errorf("%s: a sweep measures CPU time, which requires the server's PID (pass --pid)", t.name)
		}
		r.columns = append(r.columns, column{key: "ops_per_cpu_sec:" + t.name, label: t.name, format: countText, better: higher,
			group: "Requests per second of server CPU time"})
	}
	r.columns = append(r.columns, column{key: "ratio_to_best_peer", label: "ratio", format: ratioText, better: higher, chart: "Ratio to the best peer"})
	each := max(o.duration/time.Duration(len(loads)*len(s.targets)*o.rounds), time.Millisecond)
	var keys *keyspace
	for _, l := range loads {
		if keys == nil || keys.maximum != l.size {
			if keys, err = s.loadSweepKeys(ctx, l.size); err != nil {
				return nil, err
			}
		}
		rounds, err := s.sweepRounds(ctx, l, keys, each)
		if err != nil {
			return nil, err
		}
		r.addTarget(s.targets[0])
		e := &r.entries[len(r.entries)-1]
		e.workload, e.rounds = l.name, withRatios(rounds)
	}
	r.summarizeSweep()
	for _, t := range s.targets {
		r.note("%s: %s", t.name, version(t))
	}
	return r, nil
}

// loadSweepKeys restarts the spawned servers, and writes the data set for a value size to every target.
func (s *session) loadSweepKeys(ctx context.Context, size int) (*keyspace, error) {
	keys, err := newKeyspace(min(s.options.keys, uint64(sweepBytes/size)), sweepKeySize, size, size, keyPrefix)
	if err != nil {
		return nil, err
	}
	if err := s.startAll(ctx); err != nil {
		return nil, err
	}
	for _, t := range s.targets {
		g, err := openGenerator(t, 4, 1, false, false)
		if err != nil {
			return nil, err
		}
		_, err = s.load(ctx, g, s.loadPhase(keys, expiry{}, 0), "loading")
		g.close()
		if err != nil {
			return nil, err
		}
	}
	return keys, nil
}

// sweepRounds runs one load, and returns requests per CPU second by round and target.
func (s *session) sweepRounds(ctx context.Context, l sweepLoad, keys *keyspace, each time.Duration) ([][]float64, error) {
	connections, share := sweepConnections, uint32(0)
	if l.connections > 0 {
		connections = l.connections
	}
	if l.writes {
		share = allSets
	}
	generators := make([]*generator, len(s.targets))
	for i, t := range s.targets {
		g, err := openGenerator(t, connections, 1, false, false)
		if err != nil {
			return nil, err
		}
		defer g.close()
		generators[i] = g
	}
	shape := newRequests(keys, expiry{after: l.ttl}, false, time.Now())
	shape.multi = l.multi
	rounds := make([][]float64, s.options.rounds)
	for round := range rounds {
		rounds[round] = make([]float64, len(generators))
		for turn := range generators {
			i := (round + turn) % len(generators) // no target always runs behind the same one
			res, err := s.load(ctx, generators[i], &phase{
				shape: shape, dist: distUniform, keys: keys.n, seed: s.options.seed + uint64(round), setShare: share,
				freshVersions: true, pipeline: max(l.pipeline, 1), duration: each,
			}, fmt.Sprintf("running %s, round %d of %d", l.name, round+1, len(rounds)))
			if err != nil {
				return nil, err
			}
			if res.misses > 0 { // a miss is much cheaper than a large value
				return nil, fmt.Errorf("%s: %d of %d reads of %s missed; is its memory limit too low?", s.targets[i].name, res.misses, res.done, l.name)
			}
			rounds[round][i] = res.perCPUSecond()
		}
	}
	return rounds, nil
}

// withRatios appends to each round the ratio of the first target to the peer with the best median. Choosing the best
// peer round by round would count the peers' noise against the first target.
func withRatios(rounds [][]float64) [][]float64 {
	best, most := 1, 0.0
	for peer := 1; peer < len(rounds[0]); peer++ {
		var all []float64
		for _, figures := range rounds {
			all = append(all, figures[peer])
		}
		if m := median(all); m > most {
			best, most = peer, m
		}
	}
	for i, figures := range rounds {
		rounds[i] = append(figures, figures[0]/figures[best])
	}
	return rounds
}

// summarizeSweep notes the geometric mean and the worst of the ratios, which are in the last column.
func (r *report) summarizeSweep() {
	logs, worst, worstLoad := 0.0, math.Inf(1), "-"
	for i := range r.entries {
		ratio := r.overRounds(&r.entries[i], len(r.columns)-1)
		if logs += math.Log(ratio); ratio < worst {
			worst, worstLoad = ratio, r.entries[i].workload
		}
	}
	r.note("Requests per second of server CPU time. Ratio to the best peer: geometric mean %s, worst %s (%s)",
		ratioText(math.Exp(logs/float64(len(r.entries)))), ratioText(worst), worstLoad)
}

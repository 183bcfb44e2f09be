// The command line of `cachesrv bench`: one command for speed, and a sub-command per scenario.

package bench

import (
	"context"
	"errors"
	"fmt"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// scenario is one command: its flags and what it measures.
type scenario struct {
	name     string
	short    string
	long     string
	examples string
	flags    func(f *pflag.FlagSet, o *options)
	run      func(ctx context.Context, s *session) (*report, error)
}

// speed is `bench` itself; scenarios are its sub-commands.
var speed = scenario{
	name:  "bench [target...]",
	short: "Benchmark servers side by side: throughput, CPU, latency, memory",
	long: `Benchmark Redis and Memcached servers side by side, with the same keys and the same request mix.

A target is redis://[:password@]host:port[/db], memcache://host:port, redis+unix:///path or
memcache+unix:///path, or a server that --spawn starts on a free port and stops afterwards. In --spawn,
redis and memcached select this binary's engines; a path names a redis-server, valkey-server or memcached,
followed by its arguments. Spawned servers run without persistence; memcached gets -m ` + defaultCacheMB + ` unless its arguments
set another limit. The benchmark overwrites keys named key:… on the targets.

Each round runs the targets in turn for --duration, so that machine noise affects them equally. The table shows
medians over the rounds and ratios to the first target. op/CPU-s is requests per second of server CPU time,
including system time; unlike op/s, it stays meaningful on a busy machine.

Requests are sent in batches of --pipeline, each after all replies to the previous batch have arrived. With --rate,
requests follow a fixed schedule. If no connection was free, latency is measured from the scheduled time, so
server stalls are not hidden.

With --workload the benchmark uses Redis data types instead of plain keys. Each workload loads its own data set,
scaled by --keys, and spawned servers are restarted for each. The table has one row per workload and target, with
ratios to the first target, so list the baseline first. If a server returns an error, the error is shown instead
of results for that workload, and the exit status is 1. The workloads are:
` + catalogue(workloads) + `

The hitratio workload is not included in all, and also supports Memcached servers. It replays traces of ten reads per
key (by default 200,000 keys with values of 1000-3000 bytes) over one connection, --pipeline reads at a time, and writes
missed keys with the next batch. Each trace runs with memory limits of 10 % and 50 % of the size of its keys and
values. Its first quarter warms the cache and counts only in the second result. There are two traces with fixed
popularity (Zipf 0.9 and 1.1), one with interleaved scans, a loop, a drifting ranking, and one whose popular keys are
replaced seven times. A spawned Redis uses allkeys-lru unless its arguments set another policy.`,
	examples: `  # this Redis engine against redis-server, both spawned
  cachesrv bench --spawn redis,/usr/bin/redis-server

  # all four servers, pipelined, small and large values, as a report with charts
  cachesrv bench --spawn 'redis,memcached,/usr/bin/redis-server,/usr/bin/memcached -t 1' \
      --pipeline 16 --value-size 16-512 --html report.html

  # running servers, 50% writes, uniform keys, at a fixed rate, every value verified
  cachesrv bench redis://127.0.0.1:6379 memcache://127.0.0.1:11211 \
      --ratio 1:1 --dist uniform --rate 20000 --verify

  # 100 keys per read, over memcached's binary protocol
  cachesrv bench --spawn /usr/bin/memcached,memcached --protocol binary --multi 100 --ratio 0:1

  # compare the hit ratios of eviction policies
  cachesrv bench --spawn '/usr/bin/memcached,memcached' --workload hitratio
  cachesrv bench --spawn '/usr/bin/redis-server,/usr/bin/redis-server --maxmemory-policy allkeys-lfu,redis --maxmemory-policy allkeys-adaptive' \
      --workload hitratio

  # the leaderboard and session workloads, then all workloads
  cachesrv bench --spawn /usr/bin/redis-server,redis --pipeline 16 --workload leaderboard,session
  cachesrv bench --spawn /usr/bin/redis-server,redis --pipeline 16 --workload all --duration 1s`,
	flags: func(f *pflag.FlagSet, o *options) {
		keyFlags(f, o, 1_000_000, "32")
		mixFlags(f, o)
		pipelineFlag(f, o, 1)
		connectionFlags(f, o)
		f.Float64Var(&o.rate, "rate", 0, "requests per second to each target; 0: unlimited")
		f.DurationVar(&o.duration, "duration", defaultDuration, "run time per target and round")
		f.IntVar(&o.rounds, "rounds", 3, "number of rounds; each runs every target in turn")
		f.DurationVar(&o.ttl, "ttl", 0, "TTL of written keys, in whole seconds; 0: none")
		f.BoolVar(&o.preload, "preload", true, "write every key once before the first round")
		f.StringSliceVar(&o.workloads, "workload", nil, "comma-separated workloads on Redis data types, all, or hitratio; see above")
		f.StringVar(&o.protocol, "protocol", protoText.String(), "protocol for memcached targets: "+strings.Join(protocolNames[protoText:], ", "))
		f.IntVar(&o.multi, "multi", 0, "keys per read (MGET, multi-key get, or quiet gets in meta and binary); 0: one")
		f.BoolVar(&o.verify, "verify", false, "verify every value read; mismatches and errors cause exit status 1")
	},
	run: runSpeed,
}

var scenarios = []*scenario{&sweepScenario, &memoryScenario, &expireScenario, &maxmemoryScenario, &churnScenario, &idleScenario, &restartScenario, &savingScenario, &vectorsScenario, &searchScenario}

// Command makes the `bench` command for the program's command line.
func Command() *cobra.Command {
	c := speed.command()
	for _, s := range scenarios {
		c.AddCommand(s.command())
	}
	return c
}

func (s *scenario) command() *cobra.Command {
	var o options
	c := &cobra.Command{
		Use:           s.name,
		Short:         s.short,
		Long:          s.long,
		Example:       s.examples,
		Args:          cobra.ArbitraryArgs,
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	c.Flags().SortFlags = false
	targetFlags(c.Flags(), &o)
	s.flags(c.Flags(), &o)
	outputFlags(c.Flags(), &o)
	c.SetFlagErrorFunc(func(c *cobra.Command, err error) error {
		return fmt.Errorf("%w (see %s --help)", err, c.CommandPath())
	})
	c.RunE = func(c *cobra.Command, args []string) error {
		o.urls, o.flags = args, c.Flags()
		return s.execute(c, &o)
	}
	return c
}

// execute runs the scenario between starting and stopping its servers, and writes the report.
func (s *scenario) execute(c *cobra.Command, o *options) error {
	parent := c.Context()
	if parent == nil {
		parent = context.Background()
	}
	ctx, release := signal.NotifyContext(parent, syscall.SIGINT, syscall.SIGTERM)
	defer release()
	work := &session{options: o, stderr: c.ErrOrStderr()}
	err := work.open(ctx)
	defer work.close()
	var r *report
	if err == nil {
		r, err = s.run(ctx, work)
	}
	if errors.Is(err, context.Canceled) {
		return fmt.Errorf("interrupted")
	}
	if err != nil {
		return err
	}
	r.finish(c.CommandPath(), o, c.Flags())
	if err := r.write(c.OutOrStdout(), o); err != nil {
		return err
	}
	return r.failure
}

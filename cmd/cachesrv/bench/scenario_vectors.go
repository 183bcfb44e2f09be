// bench vectors: the cost of building and searching a vector set, and the recall of the searches.

package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/pflag"
)

var vectorsScenario = scenario{
	name:  "vectors [target...]",
	short: "Measure vector sets: build cost, memory, and VSIM throughput at a given recall",
	long: `Add --vectors clustered random vectors to the vector set ` + vectorKey + `, and search for the 10 nearest neighbors of other
vectors from the same clusters. Recall is the share of the exact neighbors that VSIM returns for --queries queries. The
benchmark computes those from the unquantized vectors, so quantization limits the recall.

Each target is measured at the smallest EF that reaches --recall, or at --ef. Queries use NOTHREAD, with which Redis
needs the least CPU time. With --replace, every element is first removed and replaced by a new one that many times. The
final vectors are always the same, so the results compare with those of a fresh set. The build cost is per added vector,
removals included. A server given by URL must be empty, or is flushed with --flush.`,
	examples: `  cachesrv bench vectors --spawn /usr/bin/redis-server,redis --dim 768
  cachesrv bench vectors --spawn redis --ef 30 --replace 10`,
	flags: func(f *pflag.FlagSet, o *options) {
		v := &o.vectors
		f.IntVar(&v.count, "vectors", 20_000, "number of vectors")
		f.IntVar(&v.dim, "dim", 128, "dimensions")
		f.IntVar(&v.clusters, "clusters", 100, "number of clusters")
		f.StringVar(&v.quantization, "quantization", "q8", "q8, bin or noquant")
		f.IntVar(&v.replace, "replace", 0, "how often every vector is replaced before the searches")
		f.IntVar(&v.queries, "queries", 200, "queries whose recall is measured")
		f.Float64Var(&v.recall, "recall", 0.98, "the recall to reach")
		f.IntVar(&v.ef, "ef", 0, "EF of the searches; 0: the smallest that reaches --recall")
		f.DurationVar(&o.duration, "duration", time.Second, "run time per target and round")
		f.IntVar(&o.rounds, "rounds", 3, "number of rounds; each runs every target in turn")
		f.Uint64Var(&o.seed, "seed", 1, "random seed, the same for every target")
		f.BoolVar(&o.flush, "flush", false, "flush servers given by URL first")
		pipelineFlag(f, o, 16)
	},
	run: runVectors,
}

type vectorOptions struct {
	count, dim, clusters, replace, queries, ef int
	quantization                               string
	recall                                     float64
}

const (
	vectorKey    = "key:vectors"
	timedQueries = 2000 // distinct ones, so that the CPU caches do not hold their paths
	maxSearchEF  = 1000
)

func (v *vectorOptions) check(pipeline int) error {
	for _, c := range []struct {
		flag           string
		n, least, most int
	}{
		{"vectors", v.count, neighbors, 1 << 30}, {"dim", v.dim, 1, 65536}, {"clusters", v.clusters, 1, 10_000}, {"replace", v.replace, 0, 1000},
		{"queries", v.queries, 1, 10_000}, {"ef", v.ef, 0, 1_000_000}, {"pipeline", pipeline, 1, 1000},
	} {
		if c.n < c.least || c.n > c.most {
			return fmt.Errorf("--%s %d: %d to %d", c.flag, c.n, c.least, c.most)
		}
	}
	if !slices.Contains([]string{"q8", "bin", "noquant"}, v.quantization) {
		return fmt.Errorf("--quantization %q: one of q8, bin, noquant", v.quantization)
	}
	if !(v.recall > 0 && v.recall <= 1) {
		return fmt.Errorf("--recall %v: above 0, at most 1", v.recall)
	}
	return nil
}

var vectorColumns = []column{
	{key: "build_cpu_us", label: "build CPU", format: microText, better: lower, ratio: true, chart: "Server CPU time per added vector, µs"},
	{key: "bytes_per_vector", label: "B/vector", format: plainText, better: lower, ratio: true, chart: "Used memory per vector, bytes"},
	{key: "ef", label: "EF", format: plainText},
	{key: "recall", label: "recall", format: func(v float64) string { return fixedText(v, 3, "") }, better: higher},
	{key: "ops_per_sec", label: "op/s", format: countText, better: higher, ratio: true},
	{key: "ops_per_cpu_sec", label: "op/CPU-s", format: countText, better: higher, ratio: true, chart: "Searches per second of server CPU time"},
}

// vectorRun is the measurement of one target.
type vectorRun struct {
	*control
	options *options
	data    *vectorData

	buildCPU, bytes float64 // per vector
	ef              int
	recall          float64
}

func runVectors(ctx context.Context, s *session) (*report, error) {
	o := &s.options.vectors
	if err := o.check(s.options.pipeline); err != nil {
		return nil, err
	}
	if slices.ContainsFunc(s.targets, func(t *target) bool { return t.proto.memcached() }) {
		return nil, errors.New("vector sets need Redis targets")
	}
	data := newVectorData(o.dim, o.clusters, s.options.seed)
	s.progress.say("computing the exact neighbors")
	truth, err := data.nearest(ctx, o.count, o.queries)
	if err != nil {
		return nil, err
	}
	r := &report{title: "Vector sets", columns: vectorColumns}
	var runs []*vectorRun
	for _, t := range s.targets {
		if err := s.empty(ctx, t); err != nil {
			return nil, err
		}
		k, err := openControl(t)
		if err != nil {
			return nil, err
		}
		defer k.close()
		run := &vectorRun{control: k, options: s.options, data: data}
		s.progress.say("%s: adding vectors", t.name)
		if err := run.build(ctx); err != nil {
			return nil, t.fault(err)
		}
		if err := run.chooseEF(ctx, truth); err != nil {
			return nil, t.fault(err)
		}
		if o.ef == 0 && run.recall < o.recall {
			r.note("%s does not reach a recall of %g with an EF of up to %d", t.name, o.recall, maxSearchEF)
		}
		r.addTarget(t)
		runs = append(runs, run)
	}
	for range s.options.rounds {
		for i, run := range runs {
			figures, err := run.round(ctx)
			if err != nil {
				return nil, run.target.fault(err)
			}
			r.addRound(i, figures)
		}
	}
	return r, nil
}

// build adds the vectors in descending order of their numbers, which are their names, so that it ends with 0 to count-1.
func (v *vectorRun) build(ctx context.Context) error {
	o := &v.options.vectors
	before, _, _, err := v.used()
	if err != nil {
		return err
	}
	count, total, cpu := uint64(o.count), uint64(o.count)*uint64(1+o.replace), cpuOf(v.target.pid)
	var batch []byte
	for left := total; left > 0; {
		n := 0
		for batch = batch[:0]; n < v.options.pipeline && left > 0; n++ {
			if left--; left+count < total {
				batch = appendRequest(batch, "VREM", vectorKey, strconv.FormatUint(left+count, 10))
				n++
			}
			batch = appendRequest(batch, "VADD", vectorKey, "FP32", v.data.blob(left), strconv.FormatUint(left, 10), o.quantization)
		}
		if err := v.exchange(ctx, string(batch), n); err != nil {
			return err
		}
	}
	v.buildCPU = 1e6 * v.cpuSince(cpu) / float64(total)
	after, _, _, err := v.used()
	v.bytes = float64(after-before) / float64(count)
	return err
}

func (v *vectorRun) appendQuery(b []byte, q int) []byte {
	return appendRequest(b, "VSIM", vectorKey, "FP32", v.data.blob(firstQuery+uint64(q)), "COUNT", strconv.Itoa(neighbors), "EF", strconv.Itoa(v.ef), "NOTHREAD")
}

// chooseEF raises EF in steps of an eighth until the recall is reached.
func (v *vectorRun) chooseEF(ctx context.Context, truth [][]neighbor) error {
	o := &v.options.vectors
	if v.ef = o.ef; o.ef > 0 {
		return v.measureRecall(ctx, truth)
	}
	for v.ef = neighbors; ; v.ef = min(v.ef+v.ef/8, maxSearchEF) {
		if err := v.measureRecall(ctx, truth); err != nil || v.recall >= o.recall || v.ef == maxSearchEF {
			return err
		}
	}
}

func (v *vectorRun) measureRecall(ctx context.Context, truth [][]neighbor) error {
	found := 0
	for q, exact := range truth {
		names, err := v.askList("VSIM", string(v.appendQuery(nil, q)))
		if err != nil {
			return err
		}
		for _, n := range exact {
			if slices.Contains(names, strconv.FormatUint(n.number, 10)) {
				found++
			}
		}
	}
	v.recall = float64(found) / float64(len(truth)*neighbors)
	return ctx.Err()
}

// round searches for --duration, and returns the figures of the report.
func (v *vectorRun) round(ctx context.Context) ([]float64, error) {
	depth := v.options.pipeline
	var batches []string
	for first := 0; first < timedQueries; first += depth {
		var batch []byte
		for q := range depth {
			batch = v.appendQuery(batch, first+q)
		}
		batches = append(batches, string(batch))
	}
	start, cpu, sent := time.Now(), cpuOf(v.target.pid), 0
	for ; sent == 0 || time.Since(start) < v.options.duration; sent++ {
		if err := v.exchange(ctx, batches[sent%len(batches)], depth); err != nil {
			return nil, err
		}
	}
	done := float64(sent * depth)
	return []float64{v.buildCPU, v.bytes, float64(v.ef), v.recall, done / time.Since(start).Seconds(), done / v.cpuSince(cpu)}, nil
}

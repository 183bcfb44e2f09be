// bench search: the cost of indexing hashes, and of 13 kinds of queries on them.

package bench

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"
)

var searchScenario = scenario{
	name:  "search [target...]",
	short: "Measure FT.SEARCH and FT.AGGREGATE: indexing cost, index memory, and CPU time per query",
	long: `Write --documents hashes, each with a text of 20 words, two tags and two numbers, and then create an index on them. The
growth of the server's CPU time and memory until all are indexed is the cost of the index. Each kind of query then runs
on every target in turn, with varying words and values. The last workload rewrites documents.

The targets must agree on the number of results of the first query of each kind. A note gives the geometric mean of the
queries' CPU times, relative to the first target. A server given by URL must be empty, or is flushed with --flush.`,
	examples: `  cachesrv bench search --spawn "redis-server --loadmodule redisearch.so,redis"
  cachesrv bench search --spawn redis --documents 1000000 --only phrase,prefix`,
	flags: func(f *pflag.FlagSet, o *options) {
		f.IntVar(&o.search.documents, "documents", 100_000, "number of hashes")
		f.StringSliceVar(&o.search.only, "only", nil, "workloads to run; default: all of "+strings.Join(searchNames(), ", "))
		f.DurationVar(&o.duration, "duration", 500*time.Millisecond, "run time per target, workload and round")
		f.IntVar(&o.rounds, "rounds", 3, "number of rounds; each runs every target in turn")
		f.Uint64Var(&o.seed, "seed", 1, "random seed, the same for every target")
		f.BoolVar(&o.flush, "flush", false, "flush servers given by URL first")
		pipelineFlag(f, o, 1)
	},
	run: runSearch,
}

type searchOptions struct {
	documents int
	only      []string
}

func (o *searchOptions) check(pipeline int) error {
	if o.documents < 100 || pipeline < 1 || pipeline > 1000 {
		return errors.New("--documents must be at least 100, and --pipeline 1 to 1000")
	}
	for _, name := range o.only {
		if !slices.Contains(searchNames(), name) {
			return fmt.Errorf("--only %q: one of %s", name, strings.Join(searchNames(), ", "))
		}
	}
	return nil
}

var searchColumns = []column{
	{key: "cpu_us", label: "CPU", format: microText, better: lower, ratio: true, chart: "Server CPU time per document or request, µs"},
	{key: "results", label: "results", format: countText},
	{key: "bytes_per_document", label: "B/doc", format: plainText, better: lower, ratio: true},
	{key: "resident_per_document", label: "RSS B/doc", format: plainText, better: lower, ratio: true},
}

// searchRun is the measurement of one target.
type searchRun struct {
	*control
	options *options
}

func runSearch(ctx context.Context, s *session) (*report, error) {
	o := &s.options.search
	if err := o.check(s.options.pipeline); err != nil {
		return nil, err
	}
	if slices.ContainsFunc(s.targets, func(t *target) bool { return t.proto.memcached() }) {
		return nil, errors.New("search needs Redis targets")
	}
	r := &report{title: "Search", columns: searchColumns}
	var runs []*searchRun
	for i, t := range s.targets {
		if err := s.empty(ctx, t); err != nil {
			return nil, err
		}
		k, err := openControl(t)
		if err != nil {
			return nil, err
		}
		defer k.close()
		s.progress.say("%s: indexing", t.name)
		runs = append(runs, &searchRun{k, s.options})
		figures, err := runs[i].build(ctx)
		if err != nil {
			return nil, t.fault(err)
		}
		r.entries = append(r.entries, entry{workload: "index", target: t.name, version: version(t), rounds: [][]float64{figures}})
	}
	for _, w := range searchWorkloads {
		if o.only == nil || slices.Contains(o.only, w.name) {
			s.progress.say("%s", w.name)
			if err := w.measure(ctx, r, runs); err != nil {
				return nil, err
			}
		}
	}
	noteSearchMeans(r, len(runs))
	return r, nil
}

// measure adds the entries of a workload to a report.
func (w *searchWorkload) measure(ctx context.Context, r *report, runs []*searchRun) error {
	first, results := len(r.entries), make([]float64, len(runs))
	for i, run := range runs {
		var err error
		if results[i], err = run.results(w.request(run.corpus(0))); err != nil {
			return run.target.fault(err)
		}
		if results[i] != results[0] {
			r.failure = fmt.Errorf("%s: %s has %.0f results, but %s has %.0f", w.name, run.target.name, results[i], runs[0].target.name, results[0])
		}
		r.entries = append(r.entries, entry{workload: w.name, target: run.target.name, version: r.entries[i].version})
	}
	for round := range runs[0].options.rounds {
		for i, run := range runs {
			cpu, err := run.round(ctx, w, round)
			if err != nil {
				return run.target.fault(err)
			}
			r.addRound(first+i, []float64{cpu, results[i], missing, missing})
		}
	}
	return nil
}

func noteSearchMeans(r *report, targets int) {
	r.settle()
	for t := 1; t < targets; t++ {
		logs, n, worst := 0.0, 0, 0.0
		for i := t; i < len(r.entries); i += targets {
			if name := r.entries[i].workload; name != "index" && name != rewriteWorkload {
				logs, n, worst = logs+math.Log(r.ratio(i, 0)), n+1, max(worst, r.ratio(i, 0))
			}
		}
		if mean := math.Exp(logs / float64(n)); !math.IsNaN(mean) {
			r.note("%s needs %.2f times the CPU time of %s (geometric mean of %d queries), and at most %.2f times", r.entries[t].target, mean,
				r.entries[0].target, n, worst)
		}
	}
}

func (s *searchRun) corpus(stream int) *corpus {
	return newCorpus(s.options.search.documents, mix64(s.options.seed)+uint64(stream)<<40)
}

// build writes the documents and indexes them, and returns the figures of the index.
func (s *searchRun) build(ctx context.Context) ([]float64, error) {
	const depth = 200
	c, n := s.corpus(-1), s.options.search.documents
	for first := 0; first < n; first += depth {
		var batch []byte
		for i := first; i < min(first+depth, n); i++ {
			batch = appendRequest(batch, c.document(i)...)
		}
		if err := s.exchange(ctx, string(batch), min(depth, n-first)); err != nil {
			return nil, err
		}
	}
	before, _, _, err := s.used()
	if err != nil {
		return nil, err
	}
	cpu, resident := cpuOf(s.target.pid), rssOf(s.target.pid, true)
	if err := s.exchange(ctx, string(appendRequest(nil, strings.Fields(searchSchema)...)), 1); err != nil {
		return nil, err
	}
	if err := s.awaitIndex(ctx, n); err != nil {
		return nil, err
	}
	spent, grown := s.cpuSince(cpu), missing
	if resident >= 0 {
		grown = float64(rssOf(s.target.pid, true) - resident)
	}
	after, _, _, err := s.used()
	return []float64{1e6 * spent / float64(n), float64(n), float64(after-before) / float64(n), grown / float64(n)}, err
}

// awaitIndex waits until n documents are indexed.
func (s *searchRun) awaitIndex(ctx context.Context, n int) error {
	indexed, since := "", time.Now()
	for indexed != strconv.Itoa(n) {
		if err := rest(ctx, 100*time.Millisecond); err != nil {
			return err
		}
		now, err := s.indexedDocuments()
		if err != nil {
			return err
		}
		if now != indexed {
			indexed, since = now, time.Now()
		} else if time.Since(since) > controlTimeout {
			return fmt.Errorf("indexing has stopped at %s of %d documents", indexed, n)
		}
	}
	return nil
}

// indexedDocuments returns num_docs of FT.INFO.
func (s *searchRun) indexedDocuments() (n string, err error) {
	elements, err := s.askArray("FT.INFO", searchIndex)
	if i := slices.Index(elements, "num_docs"); i >= 0 && i+1 < len(elements) {
		n = elements[i+1]
	}
	return n, err
}

// results returns the total of a search, or the rows of an aggregation.
func (s *searchRun) results(request []string) (float64, error) {
	if request[0] == "HSET" {
		return 0, nil
	}
	elements, err := s.askArray(request...)
	if err != nil || request[0] == "FT.AGGREGATE" || len(elements) == 0 {
		return float64(len(elements) - 1), err
	}
	return strconv.ParseFloat(elements[0], 64)
}

func (s *searchRun) askArray(words ...string) ([]string, error) {
	return s.askList(words[0], string(appendRequest(nil, words...)))
}

// round runs a workload for --duration, and returns the server's CPU time per request in µs.
func (s *searchRun) round(ctx context.Context, w *searchWorkload, round int) (float64, error) {
	c, depth := s.corpus(1+round), s.options.pipeline
	start, cpu, sent := time.Now(), cpuOf(s.target.pid), 0
	for ; sent == 0 || time.Since(start) < s.options.duration; sent += depth {
		var batch []byte
		for range depth {
			batch = appendRequest(batch, w.request(c)...)
		}
		if err := s.exchange(ctx, string(batch), depth); err != nil {
			return 0, err
		}
	}
	return 1e6 * s.cpuSince(cpu) / float64(sent), nil
}

// INFO's sections Commandstats, Latencystats, Errorstats and Keyspace, which have a line for each command, kind of
// error or database.

package redis

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/stat"
)

var commandRows = each[rowTotals]{prefix: "cmdstat_", label: "cmd", visit: func(r *reading, one func(string, rowTotals)) {
	for _, cmd := range r.e.table.Rows {
		if t := r.e.totals(cmd.ID); t.calls > 0 || t.rejected > 0 || t.failed > 0 {
			one(cmd.Full, t)
		}
	}
}, rows: []stat.Row[rowTotals]{
	stat.Counter("calls", "Calls of a command.", "commands_total", func(t rowTotals) any { return t.calls }),
	stat.Counter("usec", "Total execution time of a command.", "commands_duration_seconds_total", func(t rowTotals) any {
		return stat.Shown{Text: strconv.FormatInt(t.nanos/1000, 10), Value: float64(t.nanos) / 1e9}
	}),
	stat.Text("usec_per_call", func(t rowTotals) any { return digits(float64(t.nanos)/1000/float64(max(t.calls, 1)), 2) }),
	stat.Counter("rejected_calls", "Calls that were refused before they ran.", "commands_rejected_calls_total", func(t rowTotals) any { return t.rejected }),
	stat.Counter("failed_calls", "Calls that ended with an error.", "commands_failed_calls_total", func(t rowTotals) any { return t.failed }),
}}

var errorRows = each[int64]{prefix: "errorstat_", label: "err", visit: func(r *reading, one func(string, int64)) {
	var codes []string
	for code := range r.e.errorKinds.Range {
		codes = append(codes, code)
	}
	slices.Sort(codes)
	for _, code := range codes {
		if n, ok := r.e.errorKinds.Load(code); ok {
			one(code, n.Value())
		}
	}
}, rows: []stat.Row[int64]{
	stat.Counter("count", "Error replies, by error prefix.", "errors_total", func(n int64) any { return n }),
}}

// databaseFigures are the statistics of one non-empty database.
type databaseFigures struct {
	keys, expiring int
	ttl            int64 // average, in ms
}

var databaseRows = each[databaseFigures]{label: "db", visit: func(r *reading, one func(string, databaseFigures)) {
	for db := range r.e.store.Databases() {
		f := databaseFigures{keys: r.e.store.Len(db), expiring: r.e.store.Expiring(db)}
		if f.keys == 0 {
			continue
		}
		if r.tx != nil {
			f.ttl = r.tx.AvgTTL(db)
		}
		one("db"+strconv.Itoa(db), f)
	}
}, rows: []stat.Row[databaseFigures]{
	stat.Gauge("keys", "Keys of a database.", "db_keys", func(f databaseFigures) any { return f.keys }),
	stat.Gauge("expires", "Keys of a database that have a TTL.", "db_keys_expiring", func(f databaseFigures) any { return f.expiring }),
	stat.Gauge("avg_ttl", "Average TTL of the keys of a database that have one.", "db_avg_ttl_seconds", func(f databaseFigures) any {
		return stat.Shown{Text: strconv.FormatInt(f.ttl, 10), Value: float64(f.ttl) / 1000}
	}),
}}

// latencyRows are each command's percentiles, as configured by latency-tracking-info-percentiles.
type latencyRows struct{}

func (latencyRows) each(r *reading, one func(cmd *command.Row, shares []float64, times []time.Duration)) {
	shares := *r.e.shares.Load()
	if len(shares) == 0 {
		return
	}
	for _, cmd := range r.e.table.Rows {
		t := r.e.totals(cmd.ID)
		if t.times == nil {
			continue
		}
		times := make([]time.Duration, len(shares))
		for i := range shares {
			times[i] = percentiles(t.times, shares[i:i+1])[0]
		}
		one(cmd, shares, times)
	}
}

func (s latencyRows) lines(r *reading, out *infoText) {
	s.each(r, func(cmd *command.Row, shares []float64, times []time.Duration) {
		line := make([]string, len(shares))
		for i := range shares {
			line[i] = fmt.Sprintf("p%s=%.3f", strconv.FormatFloat(math.Round(shares[i]*1e8)/1e6, 'f', -1, 64), micro(times[i]))
		}
		out.add("latency_percentiles_usec_"+cmd.Full, strings.Join(line, ","))
	})
}

func (s latencyRows) samples(r *reading, give func(stat.Sample)) {
	for _, cmd := range r.e.table.Rows {
		if t := r.e.totals(cmd.ID); t.times != nil {
			give(stat.Sample{Name: "commands_latencies_usec", Kind: stat.KindHistogram, Help: "Microseconds that the calls of a command took.",
				Labels: []stat.Label{{Name: "cmd", Value: cmd.Full}}, Histogram: t.histogram()})
		}
	}
	s.each(r, func(cmd *command.Row, shares []float64, times []time.Duration) {
		for i := range shares {
			give(stat.Sample{Name: "latency_percentiles_usec", Kind: stat.KindGauge, Help: "Latency percentiles of a command in microseconds.",
				Labels: []stat.Label{{Name: "cmd", Value: cmd.Full}, {Name: "quantile", Value: strconv.FormatFloat(shares[i], 'g', -1, 64)}}, Value: micro(times[i])})
		}
	})
}

// setShares applies latency-tracking-info-percentiles.
func (e *Engine) setShares(text string) {
	var shares []float64
	for _, word := range strings.Fields(text) {
		f, _ := strconv.ParseFloat(word, 64) // already validated by the setting
		shares = append(shares, f/100)
	}
	e.shares.Store(&shares)
}

func micro(d time.Duration) float64 { return float64(d) / 1000 }

// The charts and facts of the overview page. They refer to metrics by name.

package console

import (
	"math"
	"time"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine/console/page"
)

// interval is two consecutive readings.
type interval struct{ from, to reading }

// rate returns a counter's increase per second. After a reset it counts from zero.
func (i interval) rate(name string, labels ...string) float64 {
	return i.grown(name, labels...) / i.to.at.Sub(i.from.at).Seconds()
}

func (i interval) grown(name string, labels ...string) float64 {
	before, now := i.from.sum(name, labels...), i.to.sum(name, labels...)
	if math.IsNaN(before) || before > now {
		return now
	}
	return now - before
}

// quantile returns the bucket bound of a histogram's quantile, over all its series.
func (i interval) quantile(name string, part float64) float64 {
	var counts []float64
	var bounds []float64
	add := func(r reading, times float64) {
		for _, s := range r.all[name] {
			if h := s.Histogram; h != nil {
				bounds = h.Bounds
				counts = append(counts, make([]float64, max(0, len(h.Counts)-len(counts)))...)
				for j, n := range h.Counts {
					counts[j] += times * float64(n)
				}
			}
		}
	}
	add(i.to, 1)
	add(i.from, -1)
	all := 0.0
	for _, n := range counts {
		all += n
	}
	if all <= 0 { // no samples, or the metrics were reset
		return math.NaN()
	}
	for j, left := 0, part*all; j < len(bounds); j++ {
		if left -= counts[j]; left <= 0 {
			return bounds[j]
		}
	}
	return math.NaN()
}

// share returns part as a fraction of the total, NaN if that is zero.
func share(part, rest float64) float64 { return part / (part + rest) }

// chart defines one chart.
type chart struct {
	title   string
	unit    page.Unit
	full    float64 // the minimum of its upper edge
	figures []figure
}

type figure struct {
	name string
	read func(interval) float64
}

var (
	inBytes  = page.Unit{Write: page.Bytes, Step: 1024}
	inShares = page.Unit{Write: page.Share, Step: 1000}
	inMicros = page.Unit{Write: page.Micros, Step: 1000}
	inCounts = page.Unit{Write: page.Count, Step: 1000}
	aSecond  = page.Unit{Write: func(n float64) string { return page.Count(n) + "/s" }, Step: 1000}
)

func level(name string) func(interval) float64 {
	return func(i interval) float64 { return i.to.sum(name) }
}

func rate(name string, labels ...string) func(interval) float64 {
	return func(i interval) float64 { return i.rate(name, labels...) }
}

// limit reads a gauge for which 0 means unlimited.
func limit(name string) func(interval) float64 {
	return func(i interval) float64 {
		if n := i.to.sum(name); n > 0 {
			return n
		}
		return math.NaN()
	}
}

var charts = map[string][]chart{
	"redis": {
		{"Memory", inBytes, 0, []figure{{"used", level("memory_used_bytes")}, {"limit", limit("memory_max_bytes")}}},
		{"Hit rate", inShares, 1, []figure{{"", func(i interval) float64 {
			return share(i.grown("keyspace_hits_total"), i.grown("keyspace_misses_total"))
		}}}},
		{"Commands", aSecond, 10, []figure{{"", rate("commands_processed_total")}}},
		{"Latency", inMicros, 10, []figure{{"mean", func(i interval) float64 {
			return 1e6 * i.grown("commands_duration_seconds_total") / i.grown("commands_total")
		}}, {"p99", func(i interval) float64 { return i.quantile("commands_latencies_usec", 0.99) }}}},
		{"Evictions and expirations", aSecond, 2, []figure{{"evicted", rate("evicted_keys_total")}, {"expired", rate("expired_keys_total")}}},
		{"Clients", inCounts, 10, []figure{{"connected", level("connected_clients")}, {"blocked", level("blocked_clients")}}},
		{"Network", page.Unit{Write: func(n float64) string { return page.Bytes(n) + "/s" }, Step: 1024}, 1024, []figure{{"out", rate("net_output_bytes_total")}, {"in", rate("net_input_bytes_total")}}},
		{"CPU", inShares, 0.1, []figure{{"", func(i interval) float64 { return i.rate("cpu_user_seconds_total") + i.rate("cpu_sys_seconds_total") }}}},
	},
	"memcached": {
		{"Memory", inBytes, 0, []figure{{"used", level("current_bytes")}, {"limit", limit("limit_bytes")}}},
		{"Hit rate", inShares, 1, []figure{{"", func(i interval) float64 {
			return share(i.grown("commands_total", "command", "get", "status", "hit"), i.grown("commands_total", "command", "get", "status", "miss"))
		}}}},
		{"Commands", aSecond, 10, []figure{{"get", rate("commands_total", "command", "get")}, {"set", rate("commands_total", "command", "set")}}},
		{"Evictions and expirations", aSecond, 2, []figure{{"evicted", rate("items_evicted_total")}, {"expired", rate("items_reclaimed_total")}}},
		{"Clients", inCounts, 10, []figure{{"connected", level("current_connections")}}},
		{"Network", page.Unit{Write: func(n float64) string { return page.Bytes(n) + "/s" }, Step: 1024}, 1024, []figure{{"out", rate("written_bytes_total")}, {"in", rate("read_bytes_total")}}},
		{"CPU", inShares, 0.1, []figure{{"", func(i interval) float64 {
			return i.rate("process_user_cpu_seconds_total") + i.rate("process_system_cpu_seconds_total")
		}}}},
	},
}

// fact is a line of the overview. It is omitted if its value is "".
type fact struct {
	name string
	read func(reading) string
}

// seconds formats a metric in seconds as a duration.
func seconds(name string) func(reading) string {
	return func(r reading) string { return page.Span(time.Duration(r.sum(name)) * time.Second) }
}

func count(name string) func(reading) string {
	return func(r reading) string { return orNone(page.Count, r.sum(name)) }
}

func orNone(write func(float64) string, n float64) string {
	if math.IsNaN(n) {
		return ""
	}
	return write(n)
}

// outcome returns "failed" for a status metric that is 1 on success.
func outcome(r reading, name, good string) string {
	if r.sum(name) == 0 {
		return "failed: see the log"
	}
	return good
}

var facts = map[string][]fact{
	"redis": {
		{"Uptime", seconds("uptime_in_seconds")},
		{"Role", func(r reading) string {
			if r.label("instance_info", "role") == "slave" {
				return "replica"
			}
			return "primary"
		}},
		{"Replicas", count("connected_slaves")},
		{"Keys", func(r reading) string { return orNone(page.Count, max(0, zeroed(r.sum("db_keys")))) }},
		{"Eviction policy", func(r reading) string { return r.label("instance_info", "maxmemory_policy") }},
		{"Last snapshot", func(r reading) string {
			if r.sum("rdb_saves_total") == 0 && r.sum("rdb_last_bgsave_status") != 0 {
				return "none since startup"
			}
			return outcome(r, "rdb_last_bgsave_status", page.Span(r.at.Sub(time.Unix(int64(r.sum("rdb_last_save_timestamp_seconds")), 0)))+" ago")
		}},
		{"Append-only file", func(r reading) string {
			if r.sum("aof_enabled") == 0 {
				return "off"
			}
			return outcome(r, "aof_last_write_status", "on")
		}},
		{"Resident memory", func(r reading) string { return orNone(page.Bytes, r.sum("memory_used_rss_bytes")) }},
		{"Version", ownVersion},
		{"Compatible with", func(r reading) string { return "Redis " + r.label("instance_info", "redis_version") }},
	},
	"memcached": {
		{"Uptime", seconds("uptime_seconds")},
		{"Items", count("current_items")},
		{"Total evictions", count("items_evicted_total")},
		{"Total items stored", count("items_total")},
		{"Connection limit", count("max_connections")},
		{"Version", ownVersion},
		{"Compatible with", func(reading) string { return "memcached " + config.MemcachedVersion }},
	},
}

func ownVersion(reading) string { return "cachesrv " + config.Version }

func zeroed(n float64) float64 {
	if math.IsNaN(n) {
		return 0
	}
	return n
}

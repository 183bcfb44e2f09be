//go:build linux

// One reading for each serverless cache, from those of its gateways and nodes, which come and go.

package monitor

import (
	"maps"
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/metrics"
)

// The counters that are summed. Requests and connections are counted at the gateway, where the clients are.
var (
	nodeCounters = []string{"keyspace_hits", "keyspace_misses", "evicted_keys", "expired_keys", "acl_access_denied_cmd", "acl_access_denied_key", "acl_access_denied_channel"}

	gatewayCounters = []string{"ecpus", "throttled_commands", "total_commands_processed", "successful_reads", "successful_read_usec", "successful_writes",
		"successful_write_usec", "error_replies", "total_connections_received", "total_net_input_bytes", "total_net_output_bytes", "authentication_failures",
		"iam_authentication_expirations", "iam_authentication_throttled"}

	primaryGauges = []string{"used_memory", "db0.keys", "db0.expires"}
)

// totals are the counters of one cache. They only grow, even when a process restarts or is replaced.
type totals struct {
	created time.Time // of the cache
	sums    map[string]float64
	last    map[string]map[string]float64 // the previous figures of each process
}

// takeServerless returns the samples of node-based caches, and the figures of the other processes that have responded.
func (o *collector) takeServerless(all []*sample) (nodeBased []*sample, figures map[string]map[string]float64) {
	figures = map[string]map[string]float64{}
	for _, a := range all {
		if !a.cache.Kind().Gateway {
			nodeBased = append(nodeBased, a)
		} else if a.link != nil {
			o.links[a.node.ID], figures[a.node.ID] = a.link, a.Figures
		}
	}
	return nodeBased, figures
}

// serverlessReadings sums the samples of each cache. It omits a cache of which no process has responded.
func (o *collector) serverlessReadings(caches []*records.Cache, samples map[string]map[string]float64, now time.Time) (list []metrics.Reading) {
	kept := map[string]*totals{}
	for _, c := range caches {
		if !c.Kind().Gateway {
			continue
		}
		t := o.totals[c.ID]
		if t == nil || !t.created.Equal(c.Created) {
			t = &totals{c.Created, map[string]float64{}, map[string]map[string]float64{}}
		}
		kept[c.ID] = t
		if !t.add(c, samples, o.begun) {
			continue
		}
		figures := maps.Clone(t.sums)
		addGauges(c, samples, figures)
		figures["uptime_in_seconds"] = now.Sub(c.Created).Seconds()
		list = append(list, metrics.Reading{Node: metrics.Node{Cluster: c.ID, Serverless: true}, Figures: figures})
	}
	o.totals = kept
	return list
}

// add adds what the counters have grown by, and reports whether any process has responded. The first sample of a process
// from before begun is only a baseline.
func (t *totals) add(c *records.Cache, samples map[string]map[string]float64, begun time.Time) (responded bool) {
	maps.DeleteFunc(t.last, func(id string, _ map[string]float64) bool { return c.Process(id) == nil })
	for _, n := range c.Processes() {
		now, before, counters := samples[n.ID], t.last[n.ID], nodeCounters
		if now == nil {
			continue
		}
		if before == nil && n.Created.Before(begun) {
			before = now
		}
		if slices.Contains(c.Gateways(), n) {
			counters = gatewayCounters
		}
		if slices.ContainsFunc(counters, func(name string) bool { return now[name] < before[name] }) { // it has restarted
			before = nil
		}
		t.last[n.ID], responded = map[string]float64{}, true
		for _, name := range counters {
			t.sums[name] += now[name] - before[name]
			t.last[n.ID][name] = now[name]
		}
	}
	return responded
}

// addGauges adds the clients of the gateways, and the data of the primaries if all have responded.
func addGauges(c *records.Cache, samples map[string]map[string]float64, to map[string]float64) {
	for _, n := range c.Gateways() {
		if figures := samples[n.ID]; figures != nil {
			to["connected_clients"] += figures["connected_clients"]
		}
	}
	if slices.ContainsFunc(c.Shards, func(sh *records.Shard) bool { return samples[sh.Primary] == nil }) {
		return
	}
	for _, sh := range c.Shards {
		for _, name := range primaryGauges {
			to[name] += samples[sh.Primary][name]
		}
	}
}

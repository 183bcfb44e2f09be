//go:build linux

// The sums over the processes of a serverless cache.

package monitor

import (
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/records"
)

func TestServerlessCountersOutlastProcesses(t *testing.T) {
	type figures = map[string]float64
	begun := time.Now()
	c := &records.Cache{ID: "shop", Serverless: &records.Serverless{Gateway: &records.Node{ID: "gateway"}},
		Shards: []*records.Shard{{Primary: "a", Nodes: []*records.Node{{ID: "a"}, {ID: "b"}}}}}
	o := &collector{begun: begun}
	step := func(what string, samples map[string]figures, hits, ecpus, memory float64) {
		t.Helper()
		got := o.serverlessReadings([]*records.Cache{c}, samples, begun)[0].Figures
		if _, known := got["used_memory"]; got["keyspace_hits"] != hits || got["ecpus"] != ecpus || got["used_memory"] != memory || known != (memory > 0) {
			t.Errorf("%s: %v", what, got)
		}
	}
	step("baseline", map[string]figures{"a": {"keyspace_hits": 100, "used_memory": 7}, "b": {"keyspace_hits": 10, "used_memory": 7}, "gateway": {"ecpus": 500}}, 0, 0, 7)
	step("the primary is silent", map[string]figures{"b": {"keyspace_hits": 12, "used_memory": 7}, "gateway": {"ecpus": 505}}, 2, 5, 0)
	step("the replica has restarted", map[string]figures{"a": {"keyspace_hits": 104, "used_memory": 8}, "b": {"keyspace_hits": 1}, "gateway": {"ecpus": 505}}, 7, 5, 8)
	c.Serverless.Draining, c.Serverless.Gateway = c.Serverless.Gateway, &records.Node{ID: "next", Created: begun.Add(time.Minute)}
	c.Shards[0].Nodes = c.Shards[0].Nodes[:1]
	step("a new gateway, and one node fewer", map[string]figures{"a": {"keyspace_hits": 104, "used_memory": 8}, "gateway": {"ecpus": 506}, "next": {"ecpus": 20}}, 7, 26, 8)
	if list := o.serverlessReadings([]*records.Cache{c}, nil, begun); len(list) > 0 {
		t.Errorf("without a response: %v", list)
	}
}

package metrics

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

func infoReading(n Node, lines string) Reading {
	return Reading{n, InfoFigures("uptime_in_seconds:9000\r\n" + strings.ReplaceAll(lines, " ", "\r\n"))}
}

func TestReplicationLag(t *testing.T) {
	s := open(t, t.TempDir())
	r, first, second := NewRecorder(s), Node{Cluster: "shop-001", Number: "0001"}, Node{Cluster: "shop-002", Number: "0001"}
	const idle = "role:slave master_link_status:up master_last_io_seconds_ago:9 slave_repl_lag_seconds:0.000 keyspace_hits:5"
	for minute, c := range []struct{ line, replica string }{
		{"state=online,offset=1,lag=0,lag_ms=0", idle},
		{"state=online,offset=1,lag=0,lag_ms=0", idle},
		{"state=online,offset=1,lag=0,lag_ms=62000", idle}, // the changes have not arrived, so the replica sees no lag
		{"state=online,offset=1,lag=60,lag_ms=122500", ""}, // it does not answer
		{"state=send_bulk,offset=0,lag=0,lag_ms=0", "role:slave master_link_status:down slave_repl_lag_seconds:7.250 keyspace_hits:6"},
	} {
		primary := infoReading(first, "role:master slave0:ip=127.10.0.3,port=6379,state=online,offset=9,lag=0,lag_ms=1 slave1:ip=127.10.0.2,port=6379,"+c.line)
		replica := Reading{Node: second}
		if c.replica != "" {
			replica = infoReading(second, c.replica)
		}
		replica.AddLag(primary, "127.10.0.2")
		if err := r.Record(midnight.Add(time.Duration(minute)*time.Minute), []Reading{primary, replica}); err != nil {
			t.Fatal(err)
		}
	}
	want(t, get(t, s, second, "ReplicationLag"), map[int]float64{0: 0, 1: 62, 2: 122.5, 3: 7.25})
	want(t, get(t, s, first, "ReplicationLag"), map[int]float64{})
	want(t, get(t, s, second, "CacheHits"), map[int]float64{0: 0, 1: 0, 3: 1})
	want(t, get(t, s, second, "CurrItems"), map[int]float64{0: 0, 1: 0, 3: 0})
}

func TestMetricsFollowTheirDefinitions(t *testing.T) {
	s := open(t, t.TempDir())
	r, node := NewRecorder(s), Node{Cluster: "shop", Number: "0001"}
	r.Families = Families{"read": {"get", "hget", "dbsize"}, "write": {"set", "del"}, "keyspace": {"del", "dbsize"}, "scripting": {"eval", "script|load"}}
	const (
		common = "role:master machine.processors:2 used_cpu_sys:0 used_memory:50 mem_not_counted_for_evict:10 maxmemory:200 "
		calls  = " cmdstat_get:calls=10,usec=20,failed_calls=0 cmdstat_hget:calls=10,usec=1000,failed_calls=10 cmdstat_set:calls=2,usec=8,failed_calls=1" +
			" cmdstat_del:calls=1,usec=10 cmdstat_dbsize:calls=10,usec=40 cmdstat_eval:calls=3,usec=3 cmdstat_script|load:calls=5,usec=5 cmdstat_cluster|info:calls=7,usec=7"
	)
	for minute, lines := range []string{
		"master_repl_offset:5000 total_net_repl_output_bytes:0 used_cpu_user:0 eventloop_duration_sum:0 total_error_replies:0",
		"master_repl_offset:5100 total_net_repl_output_bytes:500 used_cpu_user:60 eventloop_duration_sum:59000000 total_error_replies:11" + calls,
		"master_repl_offset:20 total_net_repl_output_bytes:500 used_cpu_user:90 eventloop_duration_sum:88000000 total_error_replies:11" + calls,
	} {
		if err := r.Record(midnight.Add(time.Duration(minute)*time.Minute), []Reading{infoReading(node, common+lines)}); err != nil {
			t.Fatal(err)
		}
	}
	for name, values := range map[string]map[int]float64{
		"DatabaseCapacityUsagePercentage": {0: 25, 1: 25}, "DatabaseCapacityUsageCountedForEvictPercentage": {0: 20, 1: 20},
		"SuccessfulReadRequestLatency": {0: 3}, "SuccessfulWriteRequestLatency": {0: 7}, "ErrorCount": {0: 11, 1: 0},
		"EngineCPUUtilization": {0: 100, 1: 50}, "TrafficManagementActive": {0: 1, 1: 0}, "ReplicationBytes": {0: 100},
		"EvalBasedCmds": {0: 3, 1: 0}, "KeyBasedCmds": {0: 1, 1: 0}, "ClusterBasedCmds": {0: 7, 1: 0}, "NonKeyTypeCmds": {0: 22, 1: 0},
	} {
		if got := get(t, s, node, name); fmt.Sprint(got) != fmt.Sprint(values) {
			t.Errorf("%s: %v, not %v", name, got, values)
		}
	}
}

func TestInternalConnectionsAreNoClients(t *testing.T) {
	for _, figure := range []string{"connected_clients", "curr_connections"} {
		rows := rowsOf(figure == "curr_connections")
		row := rows[slices.IndexFunc(rows, func(m metric) bool { return m.name == "CurrConnections" })]
		for internal, want := range map[float64]float64{0: 5, 2: 3, 6: 0} { // the two figures are read at different times
			if got := row.of(&span{now: map[string]float64{figure: 5, InternalConnections: internal}}); got != want {
				t.Errorf("%s: 5, of which %v are internal: %v clients, want %v", figure, internal, got, want)
			}
		}
	}
}

func TestMetricsOfDataTiering(t *testing.T) {
	s := open(t, t.TempDir())
	r, node := NewRecorder(s), Node{Cluster: "shop", Number: "0001"}
	const common = "role:master used_memory:200 mem_not_counted_for_evict:100 maxmemory:200 tier_used_bytes:300 tier_capacity_bytes:800 "
	for minute, lines := range []string{"tier_reads:1 tier_written_bytes:10", "tier_reads:4 tier_written_bytes:50"} {
		if err := r.Record(midnight.Add(time.Duration(minute)*time.Minute), []Reading{infoReading(node, common+lines)}); err != nil {
			t.Fatal(err)
		}
	}
	for name, want := range map[string]float64{
		"DatabaseCapacityUsagePercentage": 50, "DatabaseCapacityUsageCountedForEvictPercentage": 40, "NumItemsReadFromDisk": 3, "BytesWrittenToDisk": 40,
	} {
		if got := get(t, s, node, name); got[0] != want {
			t.Errorf("%s: %v, not %v", name, got, want)
		}
	}
}

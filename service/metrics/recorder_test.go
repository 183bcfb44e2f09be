package metrics

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// infoOf returns a reply to INFO with the values that vary.
func infoOf(r *rand.Rand, old map[string]int) string {
	text := "role:master\r\nuptime_in_seconds:100000\r\nmaxmemory:1103269650\r\nmem_fragmentation_ratio:1.0" + fmt.Sprint(r.IntN(9)) + "\r\n"
	for _, name := range []string{"keyspace_hits", "keyspace_misses", "total_net_input_bytes", "total_net_output_bytes", "total_net_repl_output_bytes", "expired_keys", "evicted_keys", "total_connections_received"} {
		old[name] += r.IntN(1_000_000)
		text += fmt.Sprintf("%s:%d\r\n", name, old[name])
	}
	for _, name := range []string{"get", "set", "hset", "hget"} {
		old[name] += r.IntN(1_000_000)
		text += fmt.Sprintf("cmdstat_%s:calls=%d,usec=%d,usec_per_call=2.0\r\n", name, old[name], old[name]*2)
	}
	return text + fmt.Sprintf("used_memory:%d\r\nconnected_clients:%d\r\ndb0:keys=%d,expires=5,avg_ttl=9000\r\nused_cpu_user:%d.123456\r\nused_cpu_sys:3.5\r\n",
		500_000_000+r.IntN(500_000_000), r.IntN(500), 1_000_000+r.IntN(1_000_000), old["get"]/100000)
}

var someFamilies = Families{"read": {"get", "hget"}, "write": {"set", "hset"}, "string": {"get", "set"}, "hash": {"hget", "hset"}, "list": {"lpush"}}

// TestOnAnotherMachine: after a node has moved, the new host's counters since boot are not attributed to the last
// minute.
func TestOnAnotherMachine(t *testing.T) {
	s := open(t, t.TempDir())
	r, node := NewRecorder(s), Node{Cluster: "shop", Number: "0001"}
	for minute, figures := range []map[string]float64{
		{"machine.btime": 1, "machine.ticks": 1000, "machine.busy": 500},
		{"machine.btime": 1, "machine.ticks": 1100, "machine.busy": 520},
		{"machine.btime": 2, "machine.ticks": 1150, "machine.busy": 60},
		{"machine.btime": 2, "machine.ticks": 1250, "machine.busy": 70, "used_cpu_user": 30, "used_cpu_sys": 0, "machine.processors": 5},
	} {
		if err := r.Record(midnight.Add(time.Duration(minute)*time.Minute), []Reading{{node, figures}}); err != nil {
			t.Fatal(err)
		}
	}
	want(t, get(t, s, node, "CPUUtilization"), map[int]float64{0: 20, 2: 10})
	want(t, get(t, s, node, "EngineCPUUtilization"), map[int]float64{2: 12.5})
}

// TestNothingIsLostWithAReading: the activity of a server that misses a poll is counted at the next one, even if it is
// new. That of a server that ran before recording began is not, because its start is unknown.
func TestNothingIsLostWithAReading(t *testing.T) {
	s := open(t, t.TempDir())
	r := NewRecorder(s)
	old, fresh, strange := Node{Cluster: "old", Number: "0001"}, Node{Cluster: "new", Number: "0001"}, Node{Cluster: "strange", Number: "0001"}
	hits := func(n Node, up, count float64) Reading {
		return Reading{n, map[string]float64{"uptime_in_seconds": up, "keyspace_hits": count}}
	}
	for minute, list := range [][]Reading{
		{hits(old, 500, 10)},
		{},
		{hits(old, 620, 15), hits(fresh, 100, 3), hits(strange, 900, 70)},
		{},
		{hits(old, 20, 50), hits(fresh, 220, 4), hits(strange, 1020, 71)}, // the first has restarted
	} {
		if err := r.Record(midnight.Add(time.Duration(minute)*time.Minute), list); err != nil {
			t.Fatal(err)
		}
	}
	want(t, get(t, s, old, "CacheHits"), map[int]float64{1: 5, 3: 50})
	want(t, get(t, s, fresh, "CacheHits"), map[int]float64{1: 3, 3: 1})
	want(t, get(t, s, strange, "CacheHits"), map[int]float64{3: 1})
}

// TestSizeOfFifteenDays is the promise of docs/service-monitoring.md: 100 caches with a primary and two replicas take
// less than 1 GB.
func TestSizeOfFifteenDays(t *testing.T) {
	random, old, dir := rand.New(rand.NewPCG(3, 4)), map[string]int{}, t.TempDir()
	r := NewRecorder(open(t, dir))
	r.Families = someFamilies
	node := Node{Cluster: "shop-001", Number: "0001", Group: "shop"}
	const minutes = 400
	for i := range minutes + 1 {
		if err := r.Record(midnight.Add(time.Duration(i)*time.Minute), []Reading{{node, InfoFigures(infoOf(random, old))}}); err != nil {
			t.Fatal(err)
		}
	}
	info, err := os.Stat(filepath.Join(dir, node.dir(), midnight.Format(dayForm)))
	if err != nil {
		t.Fatal(err)
	}
	if all := info.Size() / minutes * 24 * 60 * 15 * 300; all > 1e9 {
		t.Errorf("300 nodes take %d MB", all/1e6)
	} else {
		t.Logf("%d bytes a minute, 300 nodes take %d MB", info.Size()/minutes, all/1e6)
	}
}

func TestMetricsOfRedis(t *testing.T) {
	s := open(t, t.TempDir())
	r := NewRecorder(s)
	r.Families = someFamilies
	node := Node{Cluster: "shop", Number: "0001"}
	record := func(minute int, text string) {
		t.Helper()
		if err := r.Record(midnight.Add(time.Duration(minute)*time.Minute), []Reading{{node, InfoFigures(text)}}); err != nil {
			t.Fatal(err)
		}
	}
	record(0, "role:master\r\nuptime_in_seconds:500\r\nkeyspace_hits:1000\r\nkeyspace_misses:10\r\ncmdstat_get:calls=10,usec=50\r\n")
	record(1, "role:master\r\nuptime_in_seconds:560\r\nkeyspace_hits:1090\r\nkeyspace_misses:20\r\nused_memory:50\r\nmaxmemory:200\r\ndb0:keys=3,expires=1,avg_ttl=5\r\ndb12:keys=4,expires=0,avg_ttl=0\r\ncmdstat_get:calls=14,usec=70\r\n")
	// Restarted.
	record(2, "role:slave\r\nmaster_link_status:up\r\nmaster_last_io_seconds_ago:2\r\nuptime_in_seconds:5\r\nkeyspace_hits:7\r\nkeyspace_misses:0\r\n")
	record(3, "role:slave\r\nmaster_link_status:down\r\nmaster_last_io_seconds_ago:-1\r\nmaster_link_down_since_seconds:9\r\nuptime_in_seconds:65\r\nkeyspace_hits:7\r\nkeyspace_misses:0\r\n")
	for name, values := range map[string]map[int]float64{
		"CacheHits": {0: 90, 1: 7, 2: 0}, "CacheMisses": {0: 10, 1: 0, 2: 0}, "CacheHitRate": {0: 90, 1: 100}, "DatabaseMemoryUsagePercentage": {0: 25}, "CurrItems": {0: 7, 1: 0, 2: 0},
		"IsMaster": {0: 1, 1: 0, 2: 0}, "ReplicationLag": {2: 9}, "MasterLinkHealthStatus": {1: 1, 2: 0}, "GetTypeCmds": {0: 4, 1: 0, 2: 0}, "GetTypeCmdsLatency": {0: 5}, "SetBasedCmds": {},
	} {
		if got := get(t, s, node, name); fmt.Sprint(got) != fmt.Sprint(values) {
			t.Errorf("%s: %v, not %v", name, got, values)
		}
	}

	// A server that was made since the last minute has no reading before the first.
	other := Node{Cluster: "new", Number: "0002", Memcached: true}
	if err := r.Record(midnight.Add(4*time.Minute), []Reading{{other, StatsFigures([]string{"STAT uptime 20", "STAT cmd_get 5", "STAT version 1.6", "STAT bytes 10", "STAT limit_maxbytes 30"})}}); err != nil {
		t.Fatal(err)
	}
	want(t, get(t, s, other, "CmdGet"), map[int]float64{3: 5})
	want(t, get(t, s, other, "UnusedMemory"), map[int]float64{3: 20})
}

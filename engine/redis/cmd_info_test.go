// Tests of INFO.

package redis

import (
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/racing"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/stat"
)

// headings are the sections of a reply, in order.
func headings(info string) string {
	var out []string
	for line := range strings.SplitSeq(info, "\r\n") {
		if name, ok := strings.CutPrefix(line, "# "); ok {
			out = append(out, name)
		}
	}
	return strings.Join(out, " ")
}

func TestInfoSections(t *testing.T) {
	c := newRig(t, core.Options{}).client()
	const usual = "Server Clients Memory Persistence Stats Replication CPU Modules Errorstats Cluster Keyspace"
	const all = "Server Clients Memory Persistence Stats Replication CPU Modules Commandstats Errorstats Latencystats Cluster Keyspace"
	for line, want := range map[string]string{
		"info": usual, "info default": usual, "info all": all, "info everything": all, "info nosuch": "", "info keyspace SERVER": "Server Keyspace",
		"info default commandstats": strings.Replace(usual, "Modules", "Modules Commandstats", 1),
	} {
		if got := headings(c.do(strings.Fields(line)...)); got != want {
			t.Errorf("%s: %s, want %s", line, got, want)
		}
	}
}

// TestInfoKeepsItsFields: those of testdata/info.txt are known to programs, in this order; others may stand between them.
func TestInfoKeepsItsFields(t *testing.T) {
	known, err := os.ReadFile("testdata/info.txt")
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, s := range sections {
		names = append(names, "# "+s.name)
		for _, row := range s.rows {
			names = append(names, row.Name)
		}
	}
	for name := range strings.FieldsFuncSeq(string(known), func(r rune) bool { return r == '\n' }) {
		at := slices.Index(names, name)
		if at < 0 {
			t.Fatalf("%q is missing, or stands before what it came behind", name)
		}
		names = names[at+1:]
	}
}

func TestInfoFields(t *testing.T) {
	r := newRig(t, core.Options{})
	c := r.client()
	c.do("mset", "a", "1", "b", "2")
	c.do("expire", "a", "100")
	c.do("get", "a")
	c.do("get", "no")
	c.do("get")
	c.do("incr", "a", "b")
	c.do("set", "a", "x")
	c.do("incr", "a")
	c.do("set", "e", "1", "ex", "50")
	info := c.do("info", "everything")
	for _, want := range []string{
		"redis_version:7.2.0\r\n", "\r\ncachesrv_version:", "\r\nkeyspace_hits:1\r\n", "\r\nkeyspace_misses:1\r\n", "\r\ntotal_error_replies:3\r\n", "\r\nerrorstat_ERR:count=3\r\n",
		"\r\ncmdstat_get:calls=2,usec=", ",rejected_calls=1,failed_calls=0\r\n", "\r\nrdb_changes_since_last_save:5\r\n", "\r\ndb0:keys=3,expires=1,avg_ttl=50000\r\n", "\r\nlatency_percentiles_usec_get:p50=",
		"\r\nmaxmemory_policy:noeviction\r\n", "\r\nrole:master\r\n", "\r\ncluster_enabled:0\r\n",
		"\r\nused_cpu_sys_main_thread:", "\r\nused_cpu_user_main_thread:",
	} {
		if !strings.Contains(info, want) {
			t.Errorf("no %q", want)
		}
	}
	seen := map[string]bool{}
	for line := range strings.SplitSeq(info, "\r\n") {
		name, value, ok := strings.Cut(line, ":")
		if name == "module" { // one line for each, as in Redis
			name, _, _ = strings.Cut(value, ",")
		}
		if ok && seen[name] {
			t.Errorf("%s twice", name)
		}
		seen[name] = true
	}
}

// TestSamples: monitoring gets what dashboards made for redis_exporter ask for, and each name has one kind.
func TestSamples(t *testing.T) {
	r := newRig(t, core.Options{})
	c := r.client()
	c.do("set", "a", "1", "px", "5000")
	c.do("get", "a")
	c.do("get", "no")
	c.do("get")
	got, kinds := map[string]float64{}, map[string]stat.Kind{}
	r.e.Samples(func(s stat.Sample) {
		name := s.Name
		for _, l := range s.Labels {
			if s.Name != "instance_info" {
				name += " " + l.Name + "=" + l.Value
			}
		}
		if _, twice := got[name]; twice {
			t.Errorf("%s is there twice", name)
		}
		if kind, seen := kinds[s.Name]; seen && kind != s.Kind || s.Kind == stat.KindText || s.Help == "" {
			t.Errorf("%s: kind %v after %v, help %q", name, s.Kind, kind, s.Help)
		}
		got[name], kinds[s.Name] = s.Value, s.Kind
	})
	for name, want := range map[string]float64{
		"up": 1, "commands_processed_total": 3, "keyspace_hits_total": 1, "keyspace_misses_total": 1, "db_keys db=db0": 1, "db_keys_expiring db=db0": 1, "db_avg_ttl_seconds db=db0": 5,
		"commands_total cmd=get": 2, "commands_rejected_calls_total cmd=get": 1, "errors_total err=ERR": 1, "rdb_last_bgsave_status": 1, "instance_info": 1, "memory_max_bytes": 0, "connected_slaves": 0,
	} {
		if v, there := got[name]; !there || v != want {
			t.Errorf("%s is %v (%v), want %v", name, v, there, want)
		}
	}
	for _, name := range []string{"uptime_in_seconds", "connected_clients", "memory_used_bytes", "memory_used_rss_bytes", "mem_fragmentation_ratio", "net_input_bytes_total", "net_output_bytes_total",
		"expired_keys_total", "evicted_keys_total", "commands_duration_seconds_total cmd=get", "latency_percentiles_usec cmd=get quantile=0.5", "blocked_clients", "rejected_connections_total", "start_time_seconds"} {
		if _, there := got[name]; !there {
			t.Errorf("%s is missing", name)
		}
	}
}

// A server without data uses little and needs some: that is no fragmentation, which alarms are set on.
func TestFragmentationOfAnEmptyServer(t *testing.T) {
	if racing.On {
		t.Skip("the race detector takes memory of its own")
	}
	c := newRig(t, core.Options{}).client()
	for line := range strings.SplitSeq(c.do("info", "memory"), "\r\n") {
		name, value, _ := strings.Cut(line, ":")
		if name != "mem_fragmentation_ratio" && name != "rss_overhead_ratio" {
			continue
		}
		if n, err := strconv.ParseFloat(value, 64); err != nil || n < 0.1 || n > 5 {
			t.Errorf("%s", line)
		}
	}
}

func TestInfoTrueNumbers(t *testing.T) {
	r := newRig(t, core.Options{})
	c := r.client()
	c.do("set", "k", "v", "px", "10")
	c.do("hset", "h", "f", "1", "g", "2")
	c.do("hpexpire", "h", "10", "fields", "1", "f")
	c.do("watch", "a", "b", "a")
	c.do("restore", "bad", "0", "payload")
	r.now.Add(1000)
	c.want("$-1\r\n", "get", "k")
	has := func(section, want string) {
		t.Helper()
		if got := c.do("info", section); !strings.Contains(got, "\r\n"+want+"\r\n") {
			t.Errorf("no %s in %s", want, got)
		}
	}
	has("stats", "expired_keys:1")
	for i := range 3000 {
		c.do("rpush", "big", strings.Repeat("x", 100)+strconv.Itoa(i))
	}
	c.do("del", "big")
	for end := time.Now().Add(longestWait); ; time.Sleep(time.Millisecond) {
		pending, freed := r.store.Freeing()
		if pending == 0 && freed == 1 {
			break
		}
		if time.Now().After(end) {
			t.Fatalf("%d values wait to be freed, %d are", pending, freed)
		}
	}
	has("memory", "lazyfreed_objects:1")
	has("memory", "lazyfree_pending_objects:0")
	has("stats", "dump_payload_sanitizations:1")
	has("clients", "watching_clients:1")
	has("clients", "total_watched_keys:2")
	c.do("unwatch")
	has("clients", "watching_clients:0")
	has("clients", "total_watched_keys:0")
	has("stats", "total_eviction_exceeded_time:0")
	r.store.SetMaxMemory(1000)
	c.do("set", "k", "v")
	r.now.Add(70)
	has("stats", "current_eviction_exceeded_time:70")
	has("stats", "total_eviction_exceeded_time:70")
	r.store.SetMaxMemory(1 << 30)
	c.do("set", "k", "v")
	has("stats", "current_eviction_exceeded_time:0")
}

func TestListenerLines(t *testing.T) {
	tcp := func(ip string, port int) engine.Address {
		return engine.Address{Addr: &net.TCPAddr{IP: net.ParseIP(ip), Port: port}}
	}
	secure := tcp("::1", 6379)
	secure.TLS = true
	got := listenerLines([]engine.Address{tcp("127.0.0.1", 6379), {Addr: &net.UnixAddr{Net: "unix", Name: "/tmp/s"}}, tcp("::1", 6379), tcp("0.0.0.0", 7000), secure})
	want := []string{"name=tcp,bind=127.0.0.1,bind=::1,port=6379", "name=tcp,bind=0.0.0.0,port=7000", "name=tls,bind=::1,port=6379", "name=unix,bind=/tmp/s"}
	if !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

func TestHuman(t *testing.T) {
	for n, want := range map[int64]string{0: "0B", 1023: "1023B", 1024: "1.00K", 1536: "1.50K", 1 << 20: "1.00M", 5 << 30: "5.00G", 1 << 62: "4096.00P"} {
		if got := human(n); got != want {
			t.Errorf("%d: %s, want %s", n, got, want)
		}
	}
}

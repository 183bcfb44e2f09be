// INFO's sections Server, Clients, CPU, Cluster and Debug.

package redis

import (
	"net"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/delivery"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/stat"
)

var serverRows = []infoRow{
	stat.Text("redis_version", func(*reading) any { return Version }),
	stat.Text("redis_git_sha1", func(*reading) any { return "00000000" }),
	stat.Text("redis_git_dirty", zero),
	stat.Text("redis_build_id", func(*reading) any { return buildID() }),
	stat.Text("redis_mode", func(r *reading) any {
		if r.e.cluster.On {
			return "cluster"
		}
		return "standalone"
	}),
	stat.Text("cachesrv_version", func(*reading) any { return config.Version }),
	stat.Text("os", func(*reading) any { return systemName() }),
	stat.Text("arch_bits", func(*reading) any { return strconv.IntSize }),
	stat.Text("monotonic_clock", func(*reading) any { return "POSIX clock_gettime" }),
	stat.Text("multiplexing_api", func(*reading) any { return "epoll" }),
	stat.Text("atomicvar_api", func(*reading) any { return "go-atomic" }),
	stat.Text("gcc_version", func(*reading) any { return "0.0.0" }), // as Redis reports when built by another compiler
	stat.Text("go_version", func(*reading) any { return strings.TrimPrefix(runtime.Version(), "go") }),
	stat.Gauge("process_id", "Process ID.", "", func(*reading) any { return os.Getpid() }),
	stat.Text("process_supervised", func(*reading) any { return "no" }),
	stat.Text("run_id", func(r *reading) any { return r.e.runID }),
	stat.Text("tcp_port", func(r *reading) any { return r.e.shownPort() }),
	stat.Text("server_time_usec", func(*reading) any { return time.Now().UnixMicro() }),
	stat.Gauge("uptime_in_seconds", "Uptime in seconds.", "", func(r *reading) any { return int64(time.Since(r.e.started) / time.Second) }),
	stat.Text("uptime_in_days", func(r *reading) any { return int64(time.Since(r.e.started) / (24 * time.Hour)) }),
	stat.Text("hz", func(r *reading) any { return r.e.settings.Get("hz") }),
	stat.Text("configured_hz", func(r *reading) any { return r.e.settings.Get("hz") }),
	stat.Text("lru_clock", func(*reading) any { return time.Now().Unix() & (1<<24 - 1) }),
	stat.Text("executable", func(*reading) any { executable, _ := os.Executable(); return executable }),
	stat.Text("config_file", func(r *reading) any { return r.e.settings.File() }),
	stat.Text("config_loads", func(r *reading) any { return r.e.settings.Loads() }), // lets the sender of SIGHUP see that the reload is complete
	stat.Gauge("io_threads_active", "1 while more than one network loop runs.", "", func(r *reading) any { return command.FlagOf(r.net().Loops > 1) }),
	stat.Text("shutdown_in_milliseconds", func(r *reading) any {
		if end := r.e.repl.ShutdownDeadline.Load(); end != 0 {
			return max(end-time.Now().UnixMilli(), 0)
		}
		return nil
	}),
	stat.Text("availability_zone", func(r *reading) any { return r.e.settings.Get("availability-zone") }),
	stat.Text("listener", func(r *reading) any { return r.e.listeners() }),
	stat.Gauge("loops", "Network loops that run.", "", func(r *reading) any { return r.net().Loops }),
	stat.Gauge("loops_busy", "Network loops that had work in the last second.", "", func(r *reading) any { return r.net().LoopsBusy }),
}

// buildID is the start of the commit that the program was built from.
var buildID = sync.OnceValue(func() string {
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			if s.Key == "vcs.revision" && len(s.Value) >= 16 {
				return s.Value[:16]
			}
		}
	}
	return "0"
})

func (e *Engine) shownPort() string {
	if port := e.settings.Get("port"); port != "0" {
		return port
	}
	return e.settings.Get("tls-port")
}

func (e *Engine) listeners() []string {
	if s := e.server.Load(); s != nil {
		return listenerLines(s.Addresses())
	}
	return nil
}

// listenerLines describes the listeners: one line for all addresses of a TCP port, and one for each unix socket.
func listenerLines(addrs []engine.Address) (lines []string) {
	type port struct {
		kind   string
		number int
	}
	binds := map[port]string{}
	var ports []port
	var sockets []string
	for _, a := range addrs {
		tcp, ok := a.Addr.(*net.TCPAddr)
		if !ok {
			sockets = append(sockets, "name="+a.Kind()+",bind="+a.String())
			continue
		}
		p := port{a.Kind(), tcp.Port}
		if binds[p] == "" {
			ports = append(ports, p)
		}
		binds[p] += ",bind=" + tcp.IP.String()
	}
	for _, p := range ports {
		lines = append(lines, "name="+p.kind+binds[p]+",port="+strconv.Itoa(p.number))
	}
	return append(lines, sockets...)
}

var clientRows = []infoRow{
	stat.Gauge("connected_clients", "Client connections, excluding replicas.", "", func(r *reading) any { return max(r.conns().count-len(r.repl.Replicas()), 0) }),
	stat.Text("cluster_connections", zero),
	stat.Gauge("maxclients", "Connection limit.", "max_clients", func(r *reading) any { return r.conns().most }),
	stat.Gauge("client_recent_max_input_buffer", "Size of the largest current client input buffer.", "client_recent_max_input_buffer_bytes", func(r *reading) any { return r.conns().input }),
	stat.Gauge("client_recent_max_output_buffer", "Size of the largest current client output buffer.", "client_recent_max_output_buffer_bytes", func(r *reading) any { return r.conns().output }),
	stat.Gauge("blocked_clients", "Clients blocked by a blocking command or a pause.", "", func(r *reading) any { return max(r.e.blocked.Load(), 0) + r.e.pause.held.Load() }),
	stat.Gauge("tracking_clients", "Clients with tracking enabled for client-side caching.", "", func(r *reading) any { return r.e.trackers.all.Size() }),
	stat.Gauge("pubsub_clients", "Clients that have subscribed.", "", func(r *reading) any { return r.conns().subscribers }),
	stat.Gauge("watching_clients", "Clients with watched keys.", "", func(r *reading) any { return r.e.watching.Load() }),
	stat.Gauge("clients_in_timeout_table", "Blocked clients with a timeout.", "", func(r *reading) any { return r.e.timed.Load() }),
	stat.Gauge("total_watched_keys", "Watched keys.", "", func(r *reading) any { return r.e.watchedKeys.Load() }),
	stat.Gauge("total_blocking_keys", "Keys that blocked clients wait for.", "", func(r *reading) any { keys, _ := r.e.store.Waiting(); return keys }),
	stat.Gauge("total_blocking_keys_on_nokey", "Keys whose deletion would unblock a client.", "", func(r *reading) any { _, missing := r.e.store.Waiting(); return missing }),
}

// connFigures are sums over all connections.
type connFigures struct {
	count, most, subscribers int
	input, output            int // the largest of any connection
}

func (e *Engine) connFigures() (f connFigures) {
	s := e.server.Load()
	if s == nil {
		return f
	}
	f.count, f.most = s.Count(), s.MaxClients()
	s.Conns(func(c *engine.Conn) bool {
		st := c.Stats()
		f.input, f.output = max(f.input, st.QueryCap), max(f.output, st.OutPending)
		if classOf(c) == classSubscriber {
			f.subscribers++
		}
		return true
	})
	return f
}

var cpuRows = []infoRow{
	stat.Counter("used_cpu_sys", "System CPU time of the process.", "cpu_sys_seconds_total", func(r *reading) any { return digits(r.cpu().system.Seconds(), 6) }),
	stat.Counter("used_cpu_user", "User CPU time of the process.", "cpu_user_seconds_total", func(r *reading) any { return digits(r.cpu().user.Seconds(), 6) }),
	stat.Text("used_cpu_sys_children", func(*reading) any { return "0.000000" }),
	stat.Text("used_cpu_user_children", func(*reading) any { return "0.000000" }),
	// There is no main thread: the event loops share its work, so these rows report the whole process.
	stat.Counter("used_cpu_sys_main_thread", "System CPU time of the network loops.", "cpu_sys_main_thread_seconds_total", func(r *reading) any { return digits(r.cpu().system.Seconds(), 6) }),
	stat.Counter("used_cpu_user_main_thread", "User CPU time of the network loops.", "cpu_user_main_thread_seconds_total", func(r *reading) any { return digits(r.cpu().user.Seconds(), 6) }),
}

type cpuFigures struct{ user, system time.Duration }

func readCPU() (f cpuFigures) {
	f.user, f.system = engine.CPUTime()
	return f
}

var clusterRows = []infoRow{
	stat.Gauge("cluster_enabled", "1 in cluster mode.", "", func(r *reading) any { return command.FlagOf(r.e.cluster.On || r.e.cluster.Standalone.Load()) }),
}

var debugRows = []infoRow{
	stat.Text("eventloop_duration_aof_sum", zero),
	stat.Text("eventloop_duration_cron_sum", zero),
	stat.Text("eventloop_duration_max", zero),
	stat.Text("eventloop_cmd_per_cycle_max", zero),
	stat.Gauge("go_goroutines", "Goroutines.", "", func(*reading) any { return runtime.NumGoroutine() }),
	stat.Text("state_in_use", func(r *reading) any { return r.e.statesInUse() }),
}

// beyondRows appear only in the metrics.
var beyondRows = slices.Concat(delivery.Rows[*reading](), []infoRow{
	stat.Gauge("up", "1 while the server responds.", "", func(*reading) any { return 1 }),
	stat.Gauge("start_time_seconds", "When the server started, in Unix time.", "", func(r *reading) any { return r.e.started.Unix() }),
	stat.Gauge("slowlog_length", "Entries of the slow log.", "", func(r *reading) any { return r.e.slow.length() }),
	stat.Gauge("slowlog_last_id", "ID of the slow log's latest entry.", "", func(r *reading) any { return r.e.slow.latest().id }),
	stat.Gauge("last_slow_execution_duration_seconds", "How long the slow log's latest command took.", "", func(r *reading) any { return float64(r.e.slow.latest().took) / 1e6 }),
})

// The rows of the general stats report, in memcached's order. Statistics of its slab pages, crawler thread and log are
// zero, because those parts do not exist here.

package memcached

import (
	"math/bits"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/delivery"
	"github.com/cachesrv/cachesrv/engine/group/member"
	"github.com/cachesrv/cachesrv/engine/insight"
	"github.com/cachesrv/cachesrv/engine/internal/condition"
	"github.com/cachesrv/cachesrv/engine/internal/suspension"
	"github.com/cachesrv/cachesrv/engine/stat"
)

// statRow is one statistic. Read returns nil to omit it.
type statRow = stat.Row[*reading]

// reading is the data of one report.
type reading struct {
	e            *Engine
	now          time.Time
	net          engine.Stats
	conns, most  int // current and maximum connections
	store        core.Stats
	memory       core.Memory
	tier         core.TierStats
	conditions   condition.List
	user, system time.Duration // of CPU
}

func (e *Engine) reading() *reading {
	r := &reading{e: e, now: time.Now(), most: int(e.conf.Int("maxclients")), store: e.store.Stats(), memory: e.store.Memory(), tier: e.store.TierStats()}
	if server := e.server.Load(); server != nil {
		r.net, r.conns, r.most = server.Stats(), server.Count(), server.MaxClients()
	}
	r.conditions = e.allConditions()
	r.user, r.system = engine.CPUTime()
	return r
}

// reportGeneral writes the general report.
func (x *call) reportGeneral() {
	writeRows(x, "", generalRows, x.e.reading())
}

// writeRows writes a line for each row that has a value.
func writeRows[F any](x *call, before string, rows []stat.Row[F], from F) {
	var text []byte
	for i := range rows {
		if v := rows[i].Read(from); v != nil {
			text = stat.Append(text[:0], v)
			x.stat(before+rows[i].Name, string(text))
		}
	}
}

// Samples reports all metrics to monitoring.
func (e *Engine) Samples(give func(stat.Sample)) {
	r := e.reading()
	stat.Samples(generalRows, r, give)
	stat.Samples(monitoringRows, r, give)
	r.conditions.Samples(give)
	suspension.Samples(e.server.Load(), give)
	e.quotas.Samples(give)
	tx := e.store.NewTx()
	if tx.TryEnter() {
		defer tx.Leave()
		e.classSamples(tx, give)
	} else { // the store is held exclusively
		tx = nil
	}
	e.insight.Samples(tx, int(e.conf.Int("metrics-prefixes")), insight.Names{}, give)
}

var generalRows = slices.Concat(serverRows, countRows, trafficRows, storeRows, tierRows, workingRows, udpRows, replicationRows, groupRows,
	condition.Rows(func(r *reading) condition.List { return r.conditions }))

// monitoringRows are metrics that stats does not report.
var monitoringRows = append(delivery.Rows[*reading](), stat.Gauge("up", "1 while the server responds.", "", func(*reading) any { return 1 }))

// zero reads a statistic that exists only in memcached, for clients that expect it.
func zero(*reading) any { return 0 }

var serverRows = []statRow{
	stat.Text("pid", func(*reading) any { return os.Getpid() }),
	stat.Counter("uptime", "Uptime in seconds.", "uptime_seconds", func(r *reading) any { return int64(r.now.Sub(r.e.started) / time.Second) }),
	stat.Gauge("time", "The server's clock, in Unix time.", "time_seconds", func(r *reading) any { return r.now.Unix() }),
	stat.Gauge("version", "Always 1, with the compatible memcached version as a label.", "version version="+Version, func(*reading) any { return stat.Shown{Text: Version, Value: 1} }),
	stat.Text("libevent", func(*reading) any { return "none" }), // sockets are watched by the engine itself
	stat.Text("cachesrv_version", func(*reading) any { return config.Version }),
	stat.Text("pointer_size", func(*reading) any { return strconv.IntSize }),
	stat.Counter("rusage_user", "User CPU time of the process.", "process_user_cpu_seconds_total", func(r *reading) any { return stat.Shown{Text: seconds(r.user), Value: r.user.Seconds()} }),
	stat.Counter("rusage_system", "System CPU time of the process.", "process_system_cpu_seconds_total", func(r *reading) any { return stat.Shown{Text: seconds(r.system), Value: r.system.Seconds()} }),
	stat.Gauge("max_connections", "Connection limit.", "", func(r *reading) any { return r.most }),
	stat.Gauge("curr_connections", "Connections.", "current_connections", func(r *reading) any { return r.conns }),
	stat.Counter("total_connections", "Connections that were accepted.", "connections_total", func(r *reading) any { return r.net.Accepted }),
	stat.Counter("rejected_connections", "Connections that were refused.", "connections_rejected_total", func(r *reading) any { return r.net.Rejected }),
	stat.Counter("ssl_handshake_errors", "Failed TLS handshakes.", "ssl_handshake_errors_total", func(r *reading) any {
		if r.e.certs.Load() == nil {
			return nil
		}
		return r.net.HandshakesBad
	}),
	stat.Gauge("time_since_server_cert_refresh", "Seconds since the TLS certificates were loaded.", "time_since_server_cert_refresh_seconds", func(r *reading) any {
		certs := r.e.certs.Load()
		if certs == nil {
			return nil
		}
		return max(0, int64(r.now.Sub((*certs).Loaded())/time.Second))
	}),
	stat.Text("connection_structures", func(r *reading) any { return r.conns }),
	stat.Text("response_obj_oom", zero),
	stat.Text("response_obj_count", zero),
	stat.Text("response_obj_bytes", zero),
	stat.Text("read_buf_count", zero),
	stat.Gauge("read_buf_bytes", "Bytes of the connections' buffers.", "", func(r *reading) any { return r.net.Buffers }),
	stat.Text("read_buf_bytes_free", zero),
	stat.Text("read_buf_oom", zero),
	stat.Text("reserved_fds", zero),
}

// commandsHelp is the help text of commands_total, which several rows share.
const commandsHelp = "Commands, by outcome."

var countRows = []statRow{
	count(cmdGet, "cmd_get", "Keys that were read.", "gets_total"),
	// memcached also counts a cas as a set; the metrics keep them apart.
	stat.Counter("cmd_set", commandsHelp, "commands_total command=set status=hit", func(r *reading) any {
		n := r.e.sum(cmdSet)
		return stat.Shown{Text: strconv.FormatUint(n, 10), Value: float64(n) - float64(r.e.sum(casHits)+r.e.sum(casMisses)+r.e.sum(casBadval))}
	}),
	count(cmdFlush, "cmd_flush", commandsHelp, "commands_total command=flush status=hit"),
	count(cmdTouch, "cmd_touch", "Touches.", "touches_total"),
	count(cmdMeta, "cmd_meta", "Meta commands.", "meta_commands_total"),
	count(getHits, "get_hits", commandsHelp, "commands_total command=get status=hit"),
	count(getMisses, "get_misses", commandsHelp, "commands_total command=get status=miss"),
	count(getExpired, "get_expired", "Requested items that had expired.", "get_expired_total"),
	count(getFlushed, "get_flushed", "Requested items that had been flushed.", "get_flushed_total"),
	count(deleteMisses, "delete_misses", commandsHelp, "commands_total command=delete status=miss"),
	count(deleteHits, "delete_hits", commandsHelp, "commands_total command=delete status=hit"),
	count(incrMisses, "incr_misses", commandsHelp, "commands_total command=incr status=miss"),
	count(incrHits, "incr_hits", commandsHelp, "commands_total command=incr status=hit"),
	count(decrMisses, "decr_misses", commandsHelp, "commands_total command=decr status=miss"),
	count(decrHits, "decr_hits", commandsHelp, "commands_total command=decr status=hit"),
	count(casMisses, "cas_misses", commandsHelp, "commands_total command=cas status=miss"),
	count(casHits, "cas_hits", commandsHelp, "commands_total command=cas status=hit"),
	count(casBadval, "cas_badval", commandsHelp, "commands_total command=cas status=badval"),
	count(touchHits, "touch_hits", commandsHelp, "commands_total command=touch status=hit"),
	count(touchMisses, "touch_misses", commandsHelp, "commands_total command=touch status=miss"),
	count(storeTooLarge, "store_too_large", "Items rejected as too large.", "item_too_large_total"),
	count(storeNoMemory, "store_no_memory", "Items rejected because memory ran out.", "item_no_memory_total"),
	count(authCmds, "auth_cmds", "Authentications.", "auth_commands_total"),
	count(authErrors, "auth_errors", "Failed authentications.", "auth_errors_total"),
}

// count returns a row for a counter of the workers.
func count(c counter, name, help, metric string) statRow {
	return stat.Counter(name, help, metric, func(r *reading) any { return r.e.sum(c) })
}

var trafficRows = []statRow{
	stat.Counter("idle_kicks", "Connections that were closed for being idle.", "idle_kicks_total", func(r *reading) any {
		if r.e.conf.Int("timeout") == 0 {
			return nil
		}
		return r.net.IdleClosed
	}),
	stat.Counter("bytes_read", "Bytes read from clients.", "read_bytes_total", func(r *reading) any { return r.net.BytesIn }),
	stat.Counter("bytes_written", "Bytes sent to clients.", "written_bytes_total", func(r *reading) any { return r.net.BytesOut }),
	stat.Gauge("limit_maxbytes", "Memory limit of the store in bytes.", "limit_bytes", func(r *reading) any { return r.e.store.MaxMemory() }),
	stat.Gauge("accepting_conns", "1 while connections are accepted.", "accepting_connections", func(*reading) any { return 1 }),
	stat.Counter("listen_disabled_num", "Times that the server stopped accepting connections.", "connections_listener_disabled_total", zero),
	stat.Text("time_in_listen_disabled_us", zero),
	stat.Gauge("threads", "Network loops.", "", func(r *reading) any { return r.net.Loops }),
	count(connYields, "conn_yields", "Times that a connection yielded to other connections.", "connections_yielded_total"),
}

// storeRows describe the store's contents.
var storeRows = []statRow{
	stat.Text("hash_power_level", func(r *reading) any { return bits.Len64(uint64(r.memory.Tables/8)|1) - 1 }),
	stat.Gauge("hash_bytes", "Bytes used by hash tables.", "", func(r *reading) any { return r.memory.Tables }),
	stat.Text("hash_is_expanding", zero),
	stat.Text("slab_reassign_rescues", zero),
	stat.Text("slab_reassign_chunk_rescues", zero),
	stat.Text("slab_reassign_evictions_nomem", zero),
	stat.Text("slab_reassign_inline_reclaim", zero),
	stat.Text("slab_reassign_busy_items", zero),
	stat.Text("slab_reassign_busy_deletes", zero),
	stat.Text("slab_reassign_running", zero),
	stat.Counter("slabs_moved", "Blocks that the compactor has moved.", "slabs_moved_total", func(r *reading) any { return r.store.Moved }),
	stat.Text("lru_crawler_running", zero),
	stat.Counter("lru_crawler_starts", "Times that a crawler was started.", "lru_crawler_starts_total", zero),
	stat.Text("lru_maintainer_juggles", zero),
	stat.Text("malloc_fails", zero),
	stat.Text("log_worker_dropped", zero),
	stat.Counter("log_worker_written", "Events generated for watchers.", "log_worker_written_total", func(r *reading) any { return r.e.watch.written.Load() }),
	stat.Counter("log_watcher_skipped", "Events skipped because a watcher was too slow.", "log_watcher_skipped_total", func(r *reading) any { return r.e.watch.skipped.Load() }),
	stat.Counter("log_watcher_sent", "Events sent to watchers.", "log_watcher_sent_total", func(r *reading) any { return r.e.watch.sent.Load() }),
	stat.Gauge("log_watchers", "Connected watchers.", "", func(r *reading) any { return len(*r.e.watch.list.Load()) }),
	stat.Text("unexpected_napi_ids", zero),
	stat.Text("round_robin_fallback", zero),
	stat.Gauge("bytes", "Bytes of items.", "current_bytes", func(r *reading) any { return r.memory.Items }),
	stat.Gauge("curr_items", "Items.", "current_items", func(r *reading) any { return r.e.store.Len(0) }),
	count(totalItems, "total_items", "Items that were stored.", "items_total"),
	stat.Text("slab_global_page_pool", zero),
	stat.Counter("expired_unfetched", "Items that expired without being fetched.", "items_expired_unfetched_total", func(r *reading) any { return r.e.removals.sum(expiredUnread) }),
	stat.Counter("evicted_unfetched", "Items that were evicted without being fetched.", "items_evicted_unfetched_total", func(r *reading) any { return r.e.removals.sum(evictedUnread) }),
	segment("evicted_active", "Items that were evicted although recently accessed.", "items_evicted_active_total", evictedActive),
	stat.Counter("evictions", "Items that were evicted.", "items_evicted_total", func(r *reading) any { return r.store.Evicted }),
	stat.Counter("reclaimed", "Expired items whose memory was reclaimed.", "items_reclaimed_total", func(r *reading) any { return r.store.ReclaimedExpired }),
	stat.Counter("crawler_reclaimed", "Expired items that were removed.", "lru_crawler_reclaimed_total", func(r *reading) any { return r.store.Expired }),
	stat.Text("crawler_items_checked", zero),
	stat.Text("lrutail_reflocked", zero),
	segment("moves_to_cold", "Items moved to the COLD queue.", "lru_crawler_moves_to_cold_total", movedToCold),
	segment("moves_to_warm", "Items moved to the WARM queue.", "lru_crawler_moves_to_warm_total", movedToWarm),
	segment("moves_within_lru", "Items that were moved to the head of their queue.", "lru_crawler_moves_within_lru_total", movedWithin),
	stat.Counter("direct_reclaims", "Times that a client's command had to wait for an eviction.", "direct_reclaims_total", zero),
	stat.Text("lru_bumps_dropped", zero),
	stat.Gauge("used_memory", "Bytes that count against the limit.", "used_memory_bytes", func(r *reading) any { return r.memory.Used }),
	stat.Gauge("mapped_memory", "Bytes of pages that the store holds.", "malloced_bytes", func(r *reading) any { return r.memory.Mapped }),
}

// segment returns a row for a queue counter, summed over all size classes.
func segment(name, help, metric string, what segmentCount) statRow {
	return stat.Counter(name, help, metric, func(r *reading) any { return r.e.segmentsOf(-1, what) })
}

var udpRows = []statRow{
	datagrams("udp_received", "Datagrams that were received.", "udp_received_total", func(u *udpTally) int64 { return u.received.Load() }),
	datagrams("udp_dropped", "Datagrams that were not valid requests.", "udp_dropped_total", func(u *udpTally) int64 { return u.dropped.Load() }),
	datagrams("udp_too_large", "Responses that were too large for UDP.", "udp_too_large_total", func(u *udpTally) int64 { return u.tooLarge.Load() }),
}

// datagrams returns a row that exists only with a UDP port.
func datagrams(name, help, metric string, read func(u *udpTally) int64) statRow {
	return stat.Counter(name, help, metric, func(r *reading) any {
		if r.e.conf.Int("udp-port") == 0 {
			return nil
		}
		return read(&r.e.udp)
	})
}

var replicationRows = []statRow{
	stat.Text("internal_connections", internalConnections),
	stat.Gauge("replicas", "Connected replicas.", "", func(r *reading) any {
		if n := r.e.replicas.connected(); n > 0 {
			return n
		}
		return nil
	}),
	stat.Text("replica_of", asReplica(func(r *replica) any { return r.primary })),
	stat.Gauge("replica_link_up", "1 while the replication link to the primary is up.", "", asReplica(func(r *replica) any {
		if r.up.Load() {
			return 1
		}
		return 0
	})),
	stat.Gauge("replica_offset", "Replication offset that this server has applied.", "replica_offset_bytes", asReplica(func(r *replica) any { return r.log.End() })),
}

var groupRows = []statRow{
	stat.Text("group_name", inGroup(func(g *membership) any { return g.e.conf.Get("group") })),
	stat.Text("group_status", inGroup(func(g *membership) any { return g.Status().Code })),
	stat.Text("group_status_reason", inGroup(func(g *membership) any {
		if reason := g.Status().Reason; reason != "" { // clients cannot parse a statistic without a value
			return reason
		}
		return nil
	})),
	stat.Gauge("group_ready", "1 while this member is healthy; otherwise group_status gives the reason.", "", inGroup(func(g *membership) any {
		if g.Status().Code == member.StatusOK {
			return 1
		}
		return 0
	})),
	stat.Gauge("group_previous_secrets", "Secrets that are no longer configured but still accepted; 0 when a rotation has finished.", "", inGroup(func(g *membership) any {
		if m := g.Present(); m != nil {
			return m.PreviousSecrets()
		}
		return nil
	})),
	stat.Text("group_primary", inGroup(func(g *membership) any { return *g.primary.Load() })),
	stat.Gauge("group_term", "Number of primaries that the group has had, as known to this member.", "", inGroup(func(g *membership) any { return g.State().Term })),
	stat.Gauge("group_takes_writes", "1 while this server is the primary of its group, and has a lease.", "", inGroup(func(g *membership) any {
		if g.serves() {
			return 1
		}
		return 0
	})),
	stat.Gauge("group_heirs", "Replicas that are failover candidates.", "", inGroup(func(g *membership) any { return g.Heirs() })),
}

// inGroup shows a row only on members of groups.
func inGroup(read func(*membership) any) func(*reading) any {
	return func(r *reading) any {
		if !r.e.group.on {
			return nil
		}
		return read(&r.e.group)
	}
}

// asReplica shows a row only while the server is a replica.
func asReplica(read func(*replica) any) func(*reading) any {
	return func(r *reading) any {
		if replica := r.e.replica.Load(); replica.follows() {
			return read(replica)
		}
		return nil
	}
}

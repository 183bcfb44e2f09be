// INFO's section Stats.

package redis

import (
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/acl"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/stat"
)

var statsRows = []infoRow{
	stat.Counter("total_connections_received", "Connections that were accepted.", "connections_received_total", func(r *reading) any { return r.net().Accepted }),
	stat.Counter("total_commands_processed", "Commands that were run.", "commands_processed_total", func(r *reading) any { return r.counted().calls }),
	stat.Text("instantaneous_ops_per_sec", func(r *reading) any { return int64(r.rates().calls) }),
	stat.Counter("total_net_input_bytes", "Bytes read from clients.", "net_input_bytes_total", func(r *reading) any { return r.net().BytesIn }),
	stat.Counter("total_net_output_bytes", "Bytes sent to clients.", "net_output_bytes_total", func(r *reading) any { return r.net().BytesOut }),
	stat.Counter("total_net_repl_input_bytes", "Bytes received from primaries.", "net_repl_input_bytes_total", func(r *reading) any { return r.e.repl.Primary.Stats.Received.Load() + r.repl.FromPrimary() }),
	stat.Counter("total_net_repl_output_bytes", "Bytes that were sent to replicas.", "net_repl_output_bytes_total", func(r *reading) any { return r.e.repl.Primary.Stats.Sent.Load() + r.repl.SentToReplicas() }),
	stat.Text("instantaneous_input_kbps", func(r *reading) any { return digits(r.rates().input/1024, 2) }),
	stat.Text("instantaneous_output_kbps", func(r *reading) any { return digits(r.rates().output/1024, 2) }),
	stat.Text("instantaneous_input_repl_kbps", func(*reading) any { return "0.00" }),
	stat.Text("instantaneous_output_repl_kbps", func(*reading) any { return "0.00" }),
	stat.Counter("rejected_connections", "Connections that were refused.", "rejected_connections_total", func(r *reading) any { return r.net().Rejected }),
	stat.Counter("sync_full", "Full syncs with replicas.", "replica_resyncs_full", func(r *reading) any { return r.e.repl.Primary.Stats.Full.Load() }),
	stat.Counter("sync_partial_ok", "Accepted partial resync requests.", "replica_partial_resync_accepted", func(r *reading) any { return r.e.repl.Primary.Stats.Partial.Load() }),
	stat.Counter("sync_partial_err", "Rejected partial resync requests.", "replica_partial_resync_denied", func(r *reading) any { return r.e.repl.Primary.Stats.Refused.Load() }),
	stat.Counter("expired_subkeys", "Fields of hashes that expired.", "expired_subkeys_total", func(r *reading) any { return r.e.shared.ExpiredFields.Load() }),
	stat.Counter("expired_keys", "Keys that expired.", "expired_keys_total", func(r *reading) any { return r.store().Expired }),
	stat.Text("expired_stale_perc", func(*reading) any { return "0.00" }),
	stat.Text("expired_time_cap_reached_count", zero),
	stat.Counter("expire_cycle_cpu_milliseconds", "Milliseconds spent on active expiration.", "expire_cycle_cpu_time_ms_total", func(r *reading) any { return r.store().Sweeping.Milliseconds() }),
	stat.Counter("evicted_keys", "Keys that were evicted.", "evicted_keys_total", func(r *reading) any { return r.store().Evicted }),
	stat.Counter("evicted_clients", "Clients that were closed for maxmemory-clients.", "evicted_clients_total", func(r *reading) any { return r.e.evictedClients.Load() }),
	stat.Counter("evicted_scripts", "Cached scripts that were evicted.", "evicted_scripts_total", func(r *reading) any { return r.scripts().evicted }),
	stat.Counter("total_eviction_exceeded_time", "Total milliseconds spent above maxmemory.", "eviction_exceeded_time_ms_total", func(r *reading) any { _, total := r.e.store.OverLimit(); return total }),
	stat.Gauge("current_eviction_exceeded_time", "Milliseconds since memory use last rose above maxmemory.", "current_eviction_exceeded_time_ms", func(r *reading) any { now, _ := r.e.store.OverLimit(); return now }),
	stat.Counter("keyspace_hits", "Lookups that found their key.", "keyspace_hits_total", func(r *reading) any { return r.counted().hits }),
	stat.Counter("keyspace_misses", "Lookups that missed their key.", "keyspace_misses_total", func(r *reading) any { return r.counted().misses }),
	stat.Gauge("pubsub_channels", "Channels with subscribers.", "", func(r *reading) any { return r.e.registry.channels.Size() }),
	stat.Gauge("pubsub_patterns", "Patterns with subscribers.", "", func(r *reading) any { return r.e.registry.patterns.size.Load() }),
	stat.Gauge("pubsubshard_channels", "Shard channels with subscribers.", "", func(r *reading) any { return r.e.registry.shards.Size() }),
	stat.Text("latest_fork_usec", zero),
	stat.Text("total_forks", zero),
	stat.Text("migrate_cached_sockets", func(r *reading) any { return r.e.migrations.Size() }),
	stat.Text("slave_expires_tracked_keys", func(r *reading) any { return r.e.repl.LocalKeys.Size() }),
	stat.Gauge("active_defrag_hits", "Blocks that the compactor has moved.", "defrag_hits", func(r *reading) any { return r.store().Moved }),
	stat.Text("active_defrag_misses", zero),
	stat.Text("active_defrag_key_hits", zero),
	stat.Text("active_defrag_key_misses", zero),
	stat.Text("total_active_defrag_time", zero),
	stat.Text("current_active_defrag_time", zero),
	stat.Gauge("tracking_total_keys", "Keys tracked for client-side caching.", "", func(r *reading) any { keys, _ := r.e.store.Tracked(); return keys }),
	stat.Gauge("tracking_total_items", "Tracked pairs of key and client.", "", func(r *reading) any { _, items := r.e.store.Tracked(); return items }),
	stat.Gauge("tracking_total_prefixes", "Key prefixes tracked in broadcast mode.", "", func(r *reading) any { return r.e.trackers.casts.size() }),
	stat.Counter("unexpected_error_replies", "Commands of the primary that have failed on this replica.", "unexpected_error_replies_total", func(r *reading) any { return r.e.repl.Primary.Stats.Failed.Load() }),
	stat.Counter("total_error_replies", "Error replies.", "", func(r *reading) any { return r.e.errorsTotal.Load() }),
	stat.Counter("dump_payload_sanitizations", "RESTORE payloads that were validated; every payload is validated in full.", "", func(r *reading) any { return r.e.restores() }),
	stat.Counter("total_reads_processed", "Reads from connections.", "", func(r *reading) any { return r.net().Reads }),
	stat.Counter("total_writes_processed", "Writes to connections.", "", func(r *reading) any { return r.net().Writes }),
	stat.Text("io_threaded_reads_processed", zero),
	stat.Text("io_threaded_writes_processed", zero),
	stat.Text("reply_buffer_shrinks", zero),
	stat.Text("reply_buffer_expands", zero),
	stat.Counter("eventloop_cycles", "Times that a network loop woke up.", "eventloop_cycles_total", func(r *reading) any { return r.net().Wakes }),
	stat.Counter("eventloop_duration_sum", "Microseconds that the network loops have worked.", "eventloop_duration_sum_usec_total", func(r *reading) any { return r.net().LoopTime.Microseconds() }),
	stat.Counter("eventloop_duration_cmd_sum", "Microseconds that commands have run.", "eventloop_duration_cmd_sum_usec_total", func(r *reading) any { return r.e.commandTime().Microseconds() }),
	stat.Gauge("instantaneous_eventloop_cycles_per_sec", "Network loop cycles per second.", "", func(r *reading) any { return int64(r.rates().wakes) }),
	stat.Gauge("instantaneous_eventloop_duration_usec", "Microseconds of work per network loop cycle.", "", func(r *reading) any { return int64(r.rates().perWake) }),
	stat.Counter("client_query_buffer_limit_disconnections", "Clients closed for exceeding the query buffer limit.", "client_query_buffer_limit_disconnections_total", func(r *reading) any { return r.net().QueryClosed }),
	stat.Counter("client_output_buffer_limit_disconnections", "Clients closed for exceeding the output buffer limit.", "client_output_buffer_limit_disconnections_total", func(r *reading) any { return r.net().OutClosed }),
	stat.Counter("acl_access_denied_auth", "Failed authentications.", "acl_access_denied_auth_total", denied(acl.DeniedAuth)),
	stat.Counter("acl_access_denied_cmd", "Commands denied by ACL command permissions.", "acl_access_denied_cmd_total", denied(acl.DeniedCommand)),
	stat.Counter("acl_access_denied_key", "Commands denied by ACL key permissions.", "acl_access_denied_key_total", denied(acl.DeniedKey)),
	stat.Counter("acl_access_denied_channel", "Commands denied by ACL channel permissions.", "acl_access_denied_channel_total", denied(acl.DeniedChannel)),
	stat.Counter("acl_access_denied_db", "Commands denied by ACL database permissions.", "acl_access_denied_db_total", denied(acl.DeniedDatabase)),
	stat.Counter("iam_authentication_expirations", "Connections closed 12 hours after their IAM login.", "iam_authentication_expirations_total", func(r *reading) any { return r.e.logins.Expirations.Load() }),
	stat.Counter("iam_authentication_throttled", "IAM logins that were delayed after failed logins.", "iam_authentication_throttled_total", func(r *reading) any { return r.e.logins.Throttled.Load() }),
	stat.Counter("protocol_errors", "Connections closed for protocol errors.", "protocol_errors_total", func(r *reading) any { return r.e.protocolErrors.Load() }),
	stat.Counter("loops_handed_over", "Times that a network loop moved to another thread because of a long-running command.", "loops_handed_over_total", func(r *reading) any { return r.net().HandOvers }),
	stat.Counter("connections_moved", "Connections that were moved to another network loop.", "connections_moved_total", func(r *reading) any { return r.net().Moved }),
}

func denied(reason acl.Reason) func(*reading) any {
	return func(r *reading) any { return r.e.denials.Denied[reason].Load() }
}

// countFigures are sums over all workers.
type countFigures struct{ calls, hits, misses int64 }

func (e *Engine) countFigures() (f countFigures) {
	f.calls, f.hits, f.misses, _ = e.sums()
	return f
}

// restores returns the number of payloads that have been read.
func (e *Engine) restores() (n int64) {
	for _, cmd := range e.table.All {
		if cmd.Flags&command.Restores != 0 {
			n += e.totals(cmd.ID).calls
		}
	}
	return n
}

// commandTime returns the total execution time of all commands.
func (e *Engine) commandTime() (sum time.Duration) {
	for _, cmd := range e.table.Rows {
		sum += time.Duration(e.totals(cmd.ID).nanos)
	}
	return sum
}

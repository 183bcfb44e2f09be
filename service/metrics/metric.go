// The metrics: one row each, with the names and units of ElastiCache's documents.

package metrics

import (
	"cmp"
	"math"
	"runtime"
	"slices"
	"strings"
)

type metric struct {
	name string
	unit string
	of   func(*span) float64 // none if there is no value
}

const (
	unitCount   = "Count"
	unitBytes   = "Bytes"
	unitPercent = "Percent"
	unitSeconds = "Seconds"
	unitMicros  = "Microseconds"
	unitMillis  = "Milliseconds"
	unitNone    = "None"
)

func gauge(name, unit, figure string) metric {
	return metric{name, unit, func(s *span) float64 { return s.gauge(figure) }}
}

func counter(name, unit, figure string) metric {
	return metric{name, unit, func(s *span) float64 { return s.grown(figure) }}
}

// InternalConnections is the figure for the connections of the service and of standbys, which are not clients.
const InternalConnections = "internal_connections"

func clients(figure string) metric {
	return metric{"CurrConnections", unitCount, func(s *span) float64 { return max(s.gauge(figure)-s.now[InternalConnections], 0) }}
}

func percent(part, whole float64) float64 {
	if !(whole > 0) {
		return none
	}
	return 100 * part / whole
}

// machineRows are the metrics of the host, which all its nodes share.
var machineRows = []metric{
	{"CPUUtilization", unitPercent, func(s *span) float64 { return percent(s.grown("machine.busy"), s.grown("machine.ticks")) }},
	gauge("FreeableMemory", unitBytes, "machine.MemAvailable"),
	{"SwapUsage", unitBytes, func(s *span) float64 { return s.gauge("machine.SwapTotal") - s.gauge("machine.SwapFree") }},
}

// engineThreads is how many CPUs a server can use for commands: all of the machine's but one.
func engineThreads(s *span) float64 {
	processors := cmp.Or(s.now[machineProcessors], float64(runtime.NumCPU())) // a host of an earlier release does not report it
	return max(processors-1, 1)
}

// processorTime is the server's CPU time as a share of what its threads can use, so that a saturated server is at 100.
func processorTime(s *span, user, system string) float64 {
	return min(percent(s.grown(user)+s.grown(system), s.time.Seconds()*engineThreads(s)), 100)
}

func engineCPU(s *span) float64 { return processorTime(s, "used_cpu_user", "used_cpu_sys") }

// saturated is 1 for a minute in which the network threads had next to no idle time, so that clients sent more than
// the server could process and had to wait. The threads' own counter jumps when a loop changes its thread, and that of
// the process includes snapshots, so both must agree.
func saturated(s *span) float64 {
	const threshold = 95 // percent
	loops := percent(s.grown("eventloop_duration_sum"), float64(s.time.Microseconds())*engineThreads(s))
	if busy := min(loops, engineCPU(s)); !math.IsNaN(busy) {
		return truth(busy >= threshold)
	}
	return none
}

func hitRate(s *span) float64 {
	hits := s.grown("keyspace_hits")
	return percent(hits, hits+s.grown("keyspace_misses"))
}

func memoryUsage(s *span) float64 { return percent(s.gauge("used_memory"), s.gauge("maxmemory")) }

func memoryUsageForEviction(s *span) float64 {
	return percent(s.gauge("used_memory")-s.gauge("mem_not_counted_for_evict"), s.gauge("maxmemory"))
}

// capacityUsage covers memory and the disk tier, if there is one.
func capacityUsage(s *span, notCounted float64) float64 {
	return percent(s.gauge("used_memory")-notCounted+s.now["tier_used_bytes"], s.gauge("maxmemory")+s.now["tier_capacity_bytes"])
}

var redisRows = append(append(machineRows[:len(machineRows):len(machineRows)], []metric{
	{"EngineCPUUtilization", unitPercent, engineCPU},
	{"TrafficManagementActive", unitCount, saturated},
	gauge("BytesUsedForCache", unitBytes, "used_memory"),
	gauge("UsedMemoryDataset", unitBytes, "used_memory_dataset"),
	{"DatabaseMemoryUsagePercentage", unitPercent, memoryUsage},
	{"DatabaseMemoryUsageCountedForEvictPercentage", unitPercent, memoryUsageForEviction},
	{"DatabaseCapacityUsagePercentage", unitPercent, func(s *span) float64 { return capacityUsage(s, 0) }},
	{"DatabaseCapacityUsageCountedForEvictPercentage", unitPercent, func(s *span) float64 { return capacityUsage(s, s.gauge("mem_not_counted_for_evict")) }},
	counter("BytesReadFromDisk", unitBytes, "tier_read_bytes"),
	counter("BytesWrittenToDisk", unitBytes, "tier_written_bytes"),
	counter("NumItemsReadFromDisk", unitCount, "tier_reads"),
	counter("NumItemsWrittenToDisk", unitCount, "tier_demotions"),
	gauge("AllocatorFragmentationBytes", unitBytes, "allocator_frag_bytes"),
	gauge("AllocatorFragmentationRatio", unitNone, "allocator_frag_ratio"),
	gauge("MemoryFragmentationRatio", unitNone, "mem_fragmentation_ratio"),
	counter("ActiveDefragHits", unitCount, "active_defrag_hits"),
	clients("connected_clients"),
	counter("NewConnections", unitCount, "total_connections_received"),
	counter("RejectedConnections", unitCount, "rejected_connections"),
	gauge("BlockedConnections", unitCount, "blocked_clients"),
	gauge("PubSubChannels", unitCount, "pubsub_channels"),
	gauge("PubSubShardChannels", unitCount, "pubsubshard_channels"),
	counter("ProcessedCommands", unitCount, "total_commands_processed"),
	counter("ErrorCount", unitCount, "total_error_replies"),
	counter("CacheHits", unitCount, "keyspace_hits"),
	counter("CacheMisses", unitCount, "keyspace_misses"),
	{"CacheHitRate", unitPercent, hitRate},
	counter("Evictions", unitCount, "evicted_keys"),
	counter("Reclaimed", unitCount, "expired_keys"),
	counter("ReclaimedFields", unitCount, "expired_subkeys"),
	{"CurrItems", unitCount, func(s *span) float64 { return databases(s, ".keys") }},
	{"CurrVolatileItems", unitCount, func(s *span) float64 { return databases(s, ".expires") }},
	gauge("DB0AverageTTL", unitMillis, "db0.avg_ttl"),
	counter("NetworkBytesIn", unitBytes, "total_net_input_bytes"),
	counter("NetworkBytesOut", unitBytes, "total_net_output_bytes"),
	{"ReplicationBytes", unitBytes, replicationBytes},
	{"ReplicationLag", unitSeconds, replicationLag},
	gauge(globalLagMetric, unitSeconds, GlobalLag),
	{"MasterLinkHealthStatus", unitCount, func(s *span) float64 {
		if s.now["role.slave"] == 0 {
			return none
		}
		return truth(s.now["master_link_status.up"] == 1 && s.now["slave_repl_fault"] == 0)
	}},
	{"IsMaster", unitCount, func(s *span) float64 { return s.now["role.master"] }},
	{"IsPrimary", unitCount, func(s *span) float64 { return s.now["role.master"] }},
	gauge("SaveInProgress", unitCount, "rdb_bgsave_in_progress"),
	gauge("KeysTracked", unitCount, "tracking_total_keys"),
	counter("AuthenticationFailures", unitCount, "acl_access_denied_auth"),
	counter("IamAuthenticationExpirations", unitCount, "iam_authentication_expirations"),
	counter("IamAuthenticationThrottling", unitCount, "iam_authentication_throttled"),
	counter("CommandAuthorizationFailures", unitCount, "acl_access_denied_cmd"),
	counter("KeyAuthorizationFailures", unitCount, "acl_access_denied_key"),
	counter("DatabaseAuthorizationFailures", unitCount, "acl_access_denied_db"),
	counter("ChannelAuthorizationFailures", unitCount, "acl_access_denied_channel"),
}...), familyRows()...)

var memcachedRows = append(machineRows[:len(machineRows):len(machineRows)], []metric{
	{"EngineCPUUtilization", unitPercent, func(s *span) float64 { return processorTime(s, "rusage_user", "rusage_system") }},
	gauge("BytesUsedForCacheItems", unitBytes, "bytes"),
	gauge("BytesUsedForHash", unitBytes, "hash_bytes"),
	{"DatabaseMemoryUsagePercentage", unitPercent, func(s *span) float64 { return percent(s.gauge("bytes"), s.gauge("limit_maxbytes")) }},
	{"UnusedMemory", unitBytes, func(s *span) float64 { return max(s.gauge("limit_maxbytes")-s.gauge("bytes"), 0) }},
	counter("BytesReadIntoMemcached", unitBytes, "bytes_read"),
	counter("BytesWrittenOutFromMemcached", unitBytes, "bytes_written"),
	counter("NetworkBytesIn", unitBytes, "bytes_read"),
	counter("NetworkBytesOut", unitBytes, "bytes_written"),
	clients("curr_connections"),
	counter("NewConnections", unitCount, "total_connections"),
	gauge("CurrItems", unitCount, "curr_items"),
	counter("NewItems", unitCount, "total_items"),
	counter("Evictions", unitCount, "evictions"),
	counter("EvictedUnfetched", unitCount, "evicted_unfetched"),
	counter("ExpiredUnfetched", unitCount, "expired_unfetched"),
	counter("Reclaimed", unitCount, "reclaimed"),
	counter("SlabsMoved", unitCount, "slabs_moved"),
	counter("CmdGet", unitCount, "cmd_get"),
	counter("CmdSet", unitCount, "cmd_set"),
	counter("CmdFlush", unitCount, "cmd_flush"),
	counter("CmdTouch", unitCount, "cmd_touch"),
	counter("GetHits", unitCount, "get_hits"),
	counter("GetMisses", unitCount, "get_misses"),
	counter("CasHits", unitCount, "cas_hits"),
	counter("CasMisses", unitCount, "cas_misses"),
	counter("CasBadval", unitCount, "cas_badval"),
	counter("IncrHits", unitCount, "incr_hits"),
	counter("IncrMisses", unitCount, "incr_misses"),
	counter("DecrHits", unitCount, "decr_hits"),
	counter("DecrMisses", unitCount, "decr_misses"),
	counter("DeleteHits", unitCount, "delete_hits"),
	counter("DeleteMisses", unitCount, "delete_misses"),
	counter("TouchHits", unitCount, "touch_hits"),
	counter("TouchMisses", unitCount, "touch_misses"),
}...)

func rowsOf(memcached bool) []metric {
	if memcached {
		return memcachedRows
	}
	return redisRows
}

// units are by the names of metrics, which mean the same for both engines.
var units = func() map[string]string {
	all := map[string]string{}
	for _, m := range slices.Concat(redisRows, memcachedRows, serverlessRows) {
		all[m.name] = m.unit
	}
	return all
}()

// databases sums a statistic over db0, db1 and so on.
func databases(s *span, figure string) (sum float64) {
	for name, v := range s.now {
		if strings.HasPrefix(name, "db") && strings.HasSuffix(name, figure) {
			sum += v
		}
	}
	return sum
}

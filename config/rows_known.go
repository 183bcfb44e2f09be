// Parameters of redis for its process and background work. Most have no counterpart in this server.

package config

import "math"

func knownRows() []Row {
	const i32, i64 = math.MaxInt32, math.MaxInt64
	cpus := Text("cpu list", nil)
	return []Row{
		moot("lazyfree-lazy-eviction", Bool(), "no", "Free evicted values in the background. This server always does so for large values."),
		moot("lazyfree-lazy-expire", Bool(), "no", "Free expired values in the background. This server always does so for large values."),
		moot("lazyfree-lazy-server-del", Bool(), "no", "Free overwritten values in the background. This server always does so for large values."),
		moot("lazyfree-lazy-user-del", Bool(), "no", "Make DEL behave like UNLINK. In this server they are identical."),
		works("lazyfree-lazy-user-flush", Bool(), "no", "Make FLUSHALL and FLUSHDB default to ASYNC."),
		moot("activedefrag", Bool(), "no", "Enable active defragmentation. This server always defragments in the background."),
		moot("active-defrag-cycle-max", Int(1, 99), "25", "Maximum CPU percentage for Redis's defragmentation."),
		moot("active-defrag-cycle-min", Int(1, 99), "1", "Minimum CPU percentage for Redis's defragmentation."),
		moot("active-defrag-ignore-bytes", Mem(1, i64), "100mb", "Minimum wasted memory at which Redis starts defragmentation."),
		moot("active-defrag-max-scan-fields", Int(1, i64), "1000", "Maximum number of fields of one value that Redis defragments in one step."),
		moot("active-defrag-threshold-lower", Int(0, 1000), "10", "Fragmentation percentage at which Redis starts defragmentation."),
		moot("active-defrag-threshold-upper", Int(0, 1000), "100", "Fragmentation percentage at which Redis defragments with maximum effort."),
		moot("maxmemory-eviction-tenacity", Int(0, 100), "10", "Time that Redis may spend on one eviction step. In this server each write evicts as much as it needs."),
		moot("active-expire-effort", Int(1, 10), "1", "Effort of Redis's active expiry. This server removes keys as soon as they expire."),
		moot("io-threads", Int(1, 128), "1", "Number of Redis I/O threads. Use `threads` to limit this server's event loops.").fixed(),
		moot("io-threads-do-reads", Bool(), "no", "Use Redis's I/O threads for reads too. In this server every event loop reads and writes.").fixed(),
		works("bind-source-addr", Text("address", nil), "", "Local address for outgoing connections to the primary and, in a cluster, to the source nodes of slot migrations. If it is empty or unusable, the system chooses one.").both(),
		known("socket-mark-id", Int(0, math.MaxUint32), "0", "Mark (SO_MARK) of listening sockets.").fixed(),
		works("shutdown-on-sigint", flags([2]string{"save", "nosave"}, "default", "save", "nosave", "now", "force", "safe", "failover"), "default", "SHUTDOWN options that apply on SIGINT."),
		works("shutdown-on-sigterm", flags([2]string{"save", "nosave"}, "default", "save", "nosave", "now", "force", "safe", "failover"), "default", "SHUTDOWN options that apply on SIGTERM."),
		works("syslog-enabled", Bool(), "no", "Also send the log to the local syslog.").fixed(),
		works("syslog-ident", Text("name", nil), "redis", "Syslog identity, if syslog-enabled is set.").fixed(),
		works("syslog-facility", Enum("user", "local0", "local1", "local2", "local3", "local4", "local5", "local6", "local7"), "local0", "Syslog facility, if syslog-enabled is set.").fixed(),
		works("oom-score-adj", Enum("no", "yes", "relative", "absolute"), "no", "Adjust the process's score for the kernel's OOM killer: `oom-score-adj-values` is added to the initial score (`relative`, `yes`) or replaces it (`absolute`)."),
		works("oom-score-adj-values", Words("three numbers", checkOOMScores), "0 200 800", "OOM scores for a primary, a replica, and Redis's background child process (unused by this server), from -2000 to 2000. Processes with higher scores are killed first."),
		known("server_cpulist", cpus, "", "CPU affinity of the server threads.").fixed().with("server-cpulist"),
		known("bio_cpulist", cpus, "", "CPU affinity of background threads.").fixed().with("bio-cpulist"),
		known("aof_rewrite_cpulist", cpus, "", "CPU affinity of AOF rewrites.").fixed().with("aof-rewrite-cpulist"),
		known("bgsave_cpulist", cpus, "", "CPU affinity of background saves.").fixed().with("bgsave-cpulist"),
		known("locale-collate", Text("locale", nil), "", "Locale for string comparisons."),

		moot("hz", hzKind{}, "10", "Frequency of Redis's background tasks. This server has no such periodic timer."),
		moot("dynamic-hz", Bool(), "yes", "Scale `hz` with the number of clients."),
		moot("activerehashing", Bool(), "yes", "Rehash Redis's hash tables in the background."),
		moot("always-show-logo", Bool(), "no", "Show the Redis logo in the log.").fixed(),
		works("set-proc-title", Bool(), "yes", "Show the address in the process title (as in `ps`) when invoked as `redis-server`: `redis-server *:6379`. PID 1 of a container keeps its arguments.").fixed(),
		works("proc-title-template", Text("template", nil), "{title} {listen-addr} {server-mode}", "Template of the process title. `{port}`, `{tls-port}`, `{unixsocket}` and `{config-file}` are also available."),
		moot("disable-thp", Bool(), "yes", "Disable transparent huge pages for Redis's allocator.").fixed(),
		moot("jemalloc-bg-thread", Bool(), "yes", "Enable the background thread of Redis's allocator."),
		moot("crash-log-enabled", Bool(), "yes", "Log a report when Redis crashes."),
		moot("crash-memcheck-enabled", Bool(), "yes", "Run a memory test when Redis crashes."),
		moot("ignore-warnings", Text("names", nil), "", "Redis startup warnings to suppress."),

		directive("include", Works, "Include another file, or all files that match a pattern, at this position."),
		directive("user", Works, "Define an ACL user: its name and rules. Cannot be combined with aclfile."),
		directive("loadmodule", NotYet, "A module to load."),
		directive("rename-command", Works, "Rename a command, or disable it with an empty name."),
		directive("sentinel", NotYet, "A directive of redis-sentinel."),
	}
}

// hzKind is redis's hz: any number, kept between 1 and 500.
type hzKind struct{}

func (hzKind) parse(text string) (string, int64, error) {
	canonical, n, err := Int(0, math.MaxInt32).parse(text)
	switch {
	case err != nil:
		return "", 0, err
	case n < 1:
		return "1", 1, nil
	case n > 500:
		return "500", 500, nil
	}
	return canonical, n, nil
}

func (hzKind) words() bool      { return false }
func (hzKind) describe() string { return "number 1 to 500" }

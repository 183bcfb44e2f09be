// Settings of persistence, backups and replication.

package config

import (
	"errors"
	"math"
	"strings"
)

func persistRows() []Row {
	const i32, i64 = math.MaxInt32, math.MaxInt64
	return []Row{
		works("backup-schedule", Text("schedule", checkSchedule), "", "Backup schedule: a cron expression (`0 3 * * *`; prefix `TZ=Europe/Berlin` to override the system's time zone), a shortcut such as `@daily`, or an interval such as `every 6h`, measured from the newest backup in the target; empty: no scheduled backups.").guarded(),
		works("backup-target", Text("directory or s3://bucket/prefix", nil), "", "Destination for backups.").guarded(),
		works("backup-keep", Text("number, age or both", checkKeep), "", "Backup retention: a count (7), an age (30d), or both (7 30d); empty: keep all. The newest backup is never deleted.").guarded(),
		works("backup-rate", Mem(0, i64), "0", "Maximum backup transfer rate in bytes per second; 0: no limit."),
		works("backup-s3-endpoint", Text("host or URL", nil), "", "Endpoint of an S3-compatible store for backups; empty: AWS_ENDPOINT_URL, or Amazon S3.").guarded(),
		works("backup-s3-region", Text("name", nil), "", "Region of the S3 store; empty: AWS_REGION. If the store reports another region for the bucket, that one is used.").guarded(),
		works("backup-s3-credentials", Enum("auto", "instance"), "auto", "Source of S3 credentials: `auto` tries AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, a web identity, and the shared AWS files, in that order; `instance` fetches the credentials of the instance or container role over the network.").guarded(),
		works("save", savePoints(), "3600 1 300 100 60 10000", "Snapshot rules, as pairs of seconds and changes: `900 1` saves after 900 seconds if at least one key has changed; empty: no automatic snapshots."),
		works("dbfilename", Text("file name", dbFileName), "dump.rdb", "File name of the snapshot, in dir.").guarded(),
		works("rdbchecksum", Bool(), "yes", "Write a checksum at the end of snapshots, and check it when one is loaded.").fixed(),
		works("rdb-version", rdbVersion{}, "10", "Format version of snapshots: redis-server 7.0 reads 10, 7.2 up to 11, 7.4 up to 12; valkey-server reads up to 11, and from 9.0 on also 80. A snapshot with hash fields that expire has 12 or 80. With 80, `DUMP` writes such hashes for Valkey too. `MIGRATE` and replicas negotiate the format, except that a Redis 7.4 replica needs 12."),
		works("rdb-skip-unknown-modules", Bool(), "no", "Skip and log keys of unknown module types when loading a snapshot or a full sync, instead of refusing it. The next snapshot no longer contains them."),
		works("rdb-save-incremental-fsync", Bool(), "yes", "Flush a snapshot to disk incrementally while it is written."),
		works("rdb-key-save-delay", Int(math.MinInt32, i32), "0", "Delay snapshots by this many microseconds per key; a negative value -N means one microsecond per N keys (for testing)."),
		works("key-load-delay", Int(math.MinInt32, i32), "0", "Delay loading by this many microseconds per key; a negative value -N means one microsecond per N keys (for testing)."),
		known("rdb-del-sync-files", Bool(), "no", "Delete snapshots that were created only for replication."),
		moot("sanitize-dump-payload", Enum("no", "yes", "clients"), "no", "Fully validate RESTORE payloads. This server always does."),
		works("stop-writes-on-bgsave-error", Bool(), "yes", "Reject writes after an automatic snapshot has failed, until a snapshot succeeds."),
		works("appendonly", Bool(), "no", "Log all writes to the append-only file (AOF), which is loaded at startup instead of the snapshot."),
		works("appendfilename", Text("file name", checkFileName), "appendonly.aof", "Base name of the AOF files.").fixed(),
		works("appenddirname", Text("directory name", checkFileName), "appendonlydir", "Directory of the append-only file, in dir.").fixed(),
		works("appendfsync", Enum("everysec", "always", "no"), "everysec", "When to fsync the append-only file: before writes are acknowledged (always), once per second (everysec), or when the operating system decides (no)."),
		works("no-appendfsync-on-rewrite", Bool(), "no", "Do not sync the append-only file while a snapshot or rewrite runs."),
		works("auto-aof-rewrite-percentage", Int(0, i32), "100", "Rewrite the append-only file when it has grown by this percentage since the last rewrite; 0: no automatic rewrites."),
		works("auto-aof-rewrite-min-size", Mem(0, i64), "64mb", "Minimum size of the append-only file for an automatic rewrite."),
		works("aof-load-truncated", Bool(), "yes", "If the last record of the append-only file is incomplete, truncate it and start anyway."),
		works("aof-use-rdb-preamble", Bool(), "yes", "Begin a rewritten append-only file with a snapshot."),
		works("aof-timestamp-enabled", Bool(), "no", "Write timestamps to the append-only file."),
		works("aof-rewrite-incremental-fsync", Bool(), "yes", "Flush an AOF rewrite to disk incrementally while it is written."),
		works("aof-disable-auto-gc", Bool(), "no", "Keep obsolete AOF files after a rewrite."),
		works("aof-history-seconds", Int(0, i32), "0", "Keep AOF history for this many seconds, for point-in-time restore with `cachesrv restore`; 0: only since the last rewrite."),
		known("propagation-error-behavior", Enum("ignore", "panic", "panic-on-replicas"), "ignore", "How to handle a command from the primary or the AOF that fails."),

		works("replicaof", primary(), "", "Address and port of the primary that this server replicates. `REPLICAOF` changes it at run time.").fixed().with("slaveof").both(),
		works("replication-identity", Text("text", nil), "", "Identifies the servers that hold one dataset. A replica with this setting refuses a primary that has another value, and keeps its data. Members of a group or cluster verify their primary without it.").both(),
		works("masterauth", Password(), "", "Password that a replica uses to authenticate to its primary.").hidden().both(),
		works("masteruser", Text("user", nil), "", "User name that a replica uses to authenticate to its primary; empty: the default user.").hidden().both(),
		works("replica-serve-stale-data", Bool(), "yes", "Serve stale data while the link to the primary is down or a full sync is in progress. With `no`, clients get `MASTERDOWN`.").with("slave-serve-stale-data"),
		works("replica-read-only", Bool(), "yes", "Reject writes on a replica. If allowed, they stay local, are not logged to the append-only file, and are lost at the next full sync.").with("slave-read-only"),
		works("replica-priority", Int(0, i32), "100", "Failover priority; lower numbers are preferred, and 0 prevents automatic promotion. In a group, the replica with the most data is promoted and the priority only breaks ties. It is also reported to Sentinel.").with("slave-priority"),
		works("replica-announced", Bool(), "yes", "Let Sentinel announce this replica to clients."),
		works("replica-announce-ip", Text("address", nil), "", "Address that the primary, or the other members of a group, announce for this server; empty: the address that they see it connect from.").with("slave-announce-ip").both(),
		works("replica-announce-port", Int(0, 65535), "0", "Port that the primary announces for this replica; 0: the port that it listens on.").with("slave-announce-port"),
		known("replica-ignore-maxmemory", Bool(), "yes", "Do not evict on a replica; the primary's evictions are replicated instead.").with("slave-ignore-maxmemory"),
		moot("replica-ignore-disk-write-errors", Bool(), "no", "Keep running when a replica cannot write to its disk. This server always does."),
		moot("replica-lazy-flush", Bool(), "no", "Free the old data in the background after a full sync. This server always does.").with("slave-lazy-flush"),
		works("replica-accept-empty", Bool(), "no", "On a replica: discard all data if the primary has restarted empty; with `no`, that requires `REPLICAOF`. On a primary: start empty instead of recovering the data from its replicas."),
		works("repl-discarded-copies", Int(0, i32), "3", "Before a full sync replaces data that the primary may lack, a member of a group or cluster saves it in dir as `discarded-*.rdb` (memcached: `discarded-*.txt`). This many of the newest copies are kept. If a copy cannot be written, the full sync is refused; 0: sync without saving a copy.").both(),
		works("repl-backlog-size", Mem(1, i64), "1mb", "Size of the in-memory replication backlog, used for partial resyncs. The minimum is 16 MB, or 5% of maxmemory if that is less. Older changes are read from disk."),
		works("repl-backlog-ttl", Int(0, i64), "3600", "Seconds for which the replication backlog is kept while no replica is connected; 0: indefinitely."),
		works("repl-timeout", Int(1, i32), "60", "Seconds of inactivity after which a replication link is closed. Also applies when a replica stops reading.").both(),
		works("repl-ping-replica-period", Int(1, i32), "10", "Seconds between PINGs to replicas.").with("repl-ping-slave-period"),
		works("repl-idle-ack-period", Int(1, 3600), "1", "Seconds between a replica's acknowledgements while it has nothing new to acknowledge, at most half of `repl-timeout`. Set on both servers, a longer period lowers their idle CPU use. It raises `lag` in `INFO`, so keep it below `min-replicas-max-lag` if that is in use."),
		moot("repl-disable-tcp-nodelay", Bool(), "no", "Send fewer, larger packets to replicas at the cost of latency. This server batches the changes of each event loop iteration."),
		works("repl-diskless-sync", Bool(), "yes", "Stream full syncs without writing them to a file first."),
		works("repl-diskless-sync-delay", Int(0, i32), "5", "Seconds that a full sync waits for more replicas, so that they can share one transfer."),
		works("repl-diskless-sync-max-replicas", Int(0, i32), "0", "Start the full sync immediately once this many replicas are waiting; 0: always wait for the delay."),
		moot("repl-diskless-load", Enum("disabled", "on-empty-db", "swapdb"), "disabled", "How a replica loads a full sync. This server always streams it into a staging database, then replaces the old data atomically."),
		moot("dual-channel-replication-enabled", Bool(), "no", "Send changes over a second connection during a full sync. This server buffers them on the primary, on disk if needed."),
		works("min-replicas-to-write", Int(0, i32), "0", "Reject writes while fewer than this many replicas are within `min-replicas-max-lag`; 0: disabled.").with("min-slaves-to-write"),
		works("min-replicas-max-lag", Int(0, i32), "10", "Maximum age in seconds of a replica's last acknowledgement for it to count toward `min-replicas-to-write`.").with("min-slaves-max-lag"),
	}
}

func dbFileName(name string) error {
	if checkFileName(name) != nil {
		return errors.New("dbfilename can't be a path, just a filename")
	}
	return nil
}

// primary is a server that this one follows: a host and a port, or nothing, which may be said as "no one".
func primary() Kind { return primaryKind{wordsKind{"host port", nil}} }

type primaryKind struct{ wordsKind }

func (k primaryKind) parse(text string) (string, int64, error) {
	text, n, err := k.wordsKind.parse(text)
	switch {
	case err != nil || n == 0 || strings.EqualFold(text, "no one"):
		return "", 0, err
	case n != 2:
		return "", 0, errors.New("wrong number of arguments")
	}
	if port, ok := wholeNumber(strings.Fields(text)[1]); !ok || port < 0 || port > 65535 {
		return "", 0, errors.New("Invalid master port") //nolint:staticcheck // the original says so
	}
	return text, n, nil
}

// rdbVersion is a format of snapshots that can be written.
type rdbVersion struct{}

func (rdbVersion) parse(text string) (string, int64, error) {
	switch text {
	case "10", "11", "12", "80":
		n, _ := wholeNumber(text)
		return text, n, nil
	}
	return "", 0, errors.New("argument must be 10, 11, 12 or 80")
}

func (rdbVersion) words() bool      { return false }
func (rdbVersion) describe() string { return "10, 11, 12 or 80" }

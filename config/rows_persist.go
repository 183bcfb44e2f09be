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
		works("backup-schedule", Text("schedule", checkSchedule), "", "When backups are made: as in crontab (`0 3 * * *`, with `TZ=Europe/Berlin` in front for another time zone than the system's), `@daily` and the like, or `every 6h`, counted from the newest backup in the target; empty: never.").guarded(),
		works("backup-target", Text("directory or s3://bucket/prefix", nil), "", "Place for backups.").guarded(),
		works("backup-keep", Text("number, age or both", checkKeep), "", "Backups to keep: a number (7), an age (30d), or both (7 30d); empty: all. The newest is never deleted.").guarded(),
		works("backup-rate", Mem(0, i64), "0", "Bytes a second that a backup may send; 0: no limit."),
		works("backup-s3-endpoint", Text("host or URL", nil), "", "Address of an S3-compatible store for backups; empty: AWS_ENDPOINT_URL, or Amazon's.").guarded(),
		works("backup-s3-region", Text("name", nil), "", "Region of the store; empty: AWS_REGION. If the bucket is in another region, the store's answer corrects it.").guarded(),
		works("backup-s3-credentials", Enum("auto", "instance"), "auto", "Keys for the store: `auto` takes the first of AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, a web identity, and the files of the AWS tools; `instance` fetches those of the machine's or container's role over the network.").guarded(),
		works("save", savePoints(), "3600 1 300 100 60 10000", "When a snapshot is written: pairs of seconds and changes, as `900 1` for 900 seconds if at least one key has changed; empty: never."),
		works("dbfilename", Text("file name", dbFileName), "dump.rdb", "Name of the snapshot, in dir.").guarded(),
		works("rdbchecksum", Bool(), "yes", "Write a checksum at the end of snapshots, and check it when one is loaded.").fixed(),
		works("rdb-version", rdbVersion{}, "10", "Format version of snapshots: redis-server 7.0 reads 10, 7.2 up to 11, 7.4 up to 12; valkey-server reads up to 11, and from 9.0 on also 80. A snapshot with hash fields that expire has 12 or 80. With 80, `DUMP` writes such hashes for Valkey too. `MIGRATE` and replicas negotiate the format, except that a Redis 7.4 replica needs 12."),
		works("rdb-save-incremental-fsync", Bool(), "yes", "Have a snapshot written to the disk while it is made, so that the disk is never far behind."),
		works("rdb-key-save-delay", Int(math.MinInt32, i32), "0", "Slow snapshots down by so many microseconds a key, or below zero by one for so many keys: for tests."),
		works("key-load-delay", Int(math.MinInt32, i32), "0", "Slow loading down by so many microseconds a key, or below zero by one for so many keys: for tests."),
		known("rdb-del-sync-files", Bool(), "no", "Remove snapshots that only served replication."),
		moot("sanitize-dump-payload", Enum("no", "yes", "clients"), "no", "Check payloads of RESTORE in depth; here they always are."),
		works("stop-writes-on-bgsave-error", Bool(), "yes", "Refuse writes after a save rule's snapshot has failed, until one succeeds."),
		works("appendonly", Bool(), "no", "Record all writes in the append-only file, which the next start loads instead of the snapshot."),
		works("appendfilename", Text("file name", checkFileName), "appendonly.aof", "Name with which the append-only file's parts begin.").fixed(),
		works("appenddirname", Text("directory name", checkFileName), "appendonlydir", "Directory of the append-only file, in dir.").fixed(),
		works("appendfsync", Enum("everysec", "always", "no"), "everysec", "When the append-only file is synced to the disk: before writes are answered (always), once a second (everysec), or when the system decides (no)."),
		works("no-appendfsync-on-rewrite", Bool(), "no", "Do not sync the append-only file while a snapshot or rewrite runs."),
		works("auto-aof-rewrite-percentage", Int(0, i32), "100", "Rewrite the append-only file when it has grown by this many percent since the last rewrite; 0: never by itself."),
		works("auto-aof-rewrite-min-size", Mem(0, i64), "64mb", "Smallest size at which the append-only file is rewritten by itself."),
		works("aof-load-truncated", Bool(), "yes", "Start although the last record of the append-only file is incomplete, and cut it off."),
		works("aof-use-rdb-preamble", Bool(), "yes", "Begin a rewritten append-only file with a snapshot."),
		works("aof-timestamp-enabled", Bool(), "no", "Write times into the append-only file."),
		works("aof-rewrite-incremental-fsync", Bool(), "yes", "Likewise for a rewrite of the append-only file."),
		works("aof-disable-auto-gc", Bool(), "no", "Keep old files of the append-only file after a rewrite."),
		works("aof-history-seconds", Int(0, i32), "0", "Keep the history of the append-only file for this many seconds, so that `cachesrv restore` can go back to any moment in that time; 0: only since the last rewrite."),
		known("propagation-error-behavior", Enum("ignore", "panic", "panic-on-replicas"), "ignore", "What a failing command from master or log does."),

		works("replicaof", primary(), "", "Address and port of the primary of this server, which is its replica then: it copies all data and follows all changes. `REPLICAOF` changes it while the server runs.").fixed().with("slaveof").both(),
		works("masterauth", Password(), "", "Password with which a replica logs in to its primary.").hidden().both(),
		works("masteruser", Text("user", nil), "", "User name with which a replica logs in to its primary; empty: the default user.").hidden().both(),
		works("replica-serve-stale-data", Bool(), "yes", "Answer from the old data while the link to the primary is down, or a full copy is on its way; with `no` clients get `MASTERDOWN`.").with("slave-serve-stale-data"),
		works("replica-read-only", Bool(), "yes", "Refuse writes on a replica. If they are allowed, they stay on this server, are not in its append-only file and are lost at the next full copy.").with("slave-read-only"),
		works("replica-priority", Int(0, i32), "100", "If a primary fails, the replica with the lowest number takes over, by Sentinel or in a group; 0: never this one.").with("slave-priority"),
		works("replica-announced", Bool(), "yes", "Show this replica to Sentinel's clients."),
		works("replica-announce-ip", Text("address", nil), "", "Address at which the primary, or the other members of a group, tell others to reach this server; empty: the one that they see.").with("slave-announce-ip").both(),
		works("replica-announce-port", Int(0, 65535), "0", "Port at which the primary tells others to reach this replica; 0: the one that it listens on.").with("slave-announce-port"),
		known("replica-ignore-maxmemory", Bool(), "yes", "Do not evict on a replica: the primary evicts for both.").with("slave-ignore-maxmemory"),
		moot("replica-ignore-disk-write-errors", Bool(), "no", "Go on when a replica cannot write to its disk; here it always does."),
		moot("replica-lazy-flush", Bool(), "no", "Free the old data in the background after a full copy; here that is always so.").with("slave-lazy-flush"),
		works("replica-accept-empty", Bool(), "no", "On a replica: drop all data if the primary has restarted without any; with `no` that happens only after `REPLICAOF`. On a primary: start without data instead of getting it back from its replicas."),
		works("repl-discarded-copies", Int(0, i32), "3", "Before a full sync replaces data that the primary may lack, a member of a group or cluster saves it in dir as `discarded-*.rdb` (memcached: `discarded-*.txt`). This many of the newest copies are kept. If a copy cannot be written, the full sync is refused; 0: sync without saving a copy.").both(),
		works("repl-backlog-size", Mem(1, i64), "1mb", "Memory for the latest changes, from which replicas that were away catch up. At least 16 MB are used, or a 20th of maxmemory if that is less. Older changes come from the disk."),
		works("repl-backlog-ttl", Int(0, i64), "3600", "Seconds for which these changes are kept while there is no replica; 0: for ever."),
		works("repl-timeout", Int(1, i32), "60", "Seconds after which a silent connection between primary and replica is closed, also if the replica does not read what it is sent.").both(),
		works("repl-ping-replica-period", Int(1, i32), "10", "Seconds between two PINGs to replicas.").with("repl-ping-slave-period"),
		moot("repl-disable-tcp-nodelay", Bool(), "no", "Send to replicas in fewer, later packets; here the changes of a whole round are sent together."),
		works("repl-diskless-sync", Bool(), "yes", "Send full copies without writing them to a file first."),
		works("repl-diskless-sync-delay", Int(0, i32), "5", "Seconds for which a full copy waits for more replicas, so that one copy serves all."),
		works("repl-diskless-sync-max-replicas", Int(0, i32), "0", "Start the copy at once when this many replicas wait for it; 0: always wait."),
		moot("repl-diskless-load", Enum("disabled", "on-empty-db", "swapdb"), "disabled", "How a replica loads a full copy; here always as it comes, beside the old data, which it replaces in one step."),
		moot("dual-channel-replication-enabled", Bool(), "no", "Send changes over a second connection during a full sync; here the primary keeps them, on disk if needed."),
		works("min-replicas-to-write", Int(0, i32), "0", "Refuse writes while fewer replicas than this keep up; 0: never.").with("min-slaves-to-write"),
		works("min-replicas-max-lag", Int(0, i32), "10", "A replica keeps up if its last acknowledgement is at most this many seconds old.").with("min-slaves-max-lag"),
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

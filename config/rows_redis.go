// Settings of the redis engine that work.

package config

import "math"

func redisRows() []Row {
	return []Row{
		{Name: "requirepass", Kind: Password(), Engines: Redis, Live: true, Secret: true,
			Doc: "Password of the default user; empty: no password."},
		{Name: "aclfile", Kind: Text("path", nil), Engines: Redis,
			Doc: "ACL file, with one `user name rules` per line. It is read at startup and by ACL LOAD, and written by ACL SAVE. If set, requirepass has no effect. ACL LOAD disconnects users that were removed or whose rules changed."},
		{Name: "acl-pubsub-default", Kind: Enum("allchannels", "resetchannels"), Default: "resetchannels", Engines: Redis, Live: true,
			Doc: "Default channel permissions of a new user: all channels or none."},
		{Name: "acllog-max-len", Kind: Int(0, math.MaxInt64), Default: "128", Engines: Redis, Live: true,
			Doc: "Maximum number of entries in the ACL log."},
		{Name: "auth-delay-max", Kind: Int(0, 5000), Default: "1000", Engines: Redis, Live: true,
			Doc: "Maximum delay in milliseconds for a remote login after failed logins from the same address. The delay is 50 after the fifth failure within a minute and doubles with each further one; 0: no delay, as in Redis."},
		{Name: "auth-optional", Kind: Bool(), Default: "no", Engines: Redis, Live: true,
			Doc: "Accept `AUTH password` even while the default user has no password, so that clients can be updated before one is set. Otherwise this is an error, as in Redis."},
		{Name: "proto-max-bulk-len", Kind: Mem(1<<20, math.MaxInt64), Default: "512mb", Engines: Redis, Live: true,
			Doc: "Maximum size of a single argument."},
		{Name: "client-query-buffer-limit", Kind: Mem(1<<20, math.MaxInt64), Default: "1gb", Engines: Redis, Live: true,
			Doc: "Maximum size of a client's query buffer."},
		{Name: "client-output-buffer-limit", Kind: outputLimits(), Default: "normal 268435456 0 0 slave 268435456 67108864 60 pubsub 33554432 8388608 60", Engines: Redis, Live: true,
			Doc: "Output buffer limits per client class: hard limit, soft limit, and seconds over the soft limit. Replies count once the client has read nothing for five seconds; Pub/Sub messages count immediately. Unlike in Redis, the `normal` class has a limit (256mb), so that one slow reader cannot exhaust memory."},
		{Name: "notify-keyspace-events", Kind: keyEvents(), Engines: Redis, Live: true,
			Doc: "Keyspace notifications to publish: K keyspace events, E keyevent events, and the classes g generic, $ strings, l lists, s sets, h hashes, z sorted sets, t streams, x expired, e evicted, d modules, a arrays, A all of these, m misses, n new keys, o overwritten keys, c changed types. S, T, I and V publish hash events with their fields, on the `__subkeyspace`, `__subkeyevent`, `__subkeyspaceitem` and `__subkeyspaceevent` channels."},
		{Name: "rdbcompression", Kind: Bool(), Default: "yes", Engines: Redis, Live: true,
			Doc: "Compress long strings in snapshots and serialized values (DUMP)."},
		{Name: "busy-reply-threshold", Kind: Int(0, math.MaxInt64), Default: "5000", Engines: Redis, Live: true, Alias: "lua-time-limit",
			Doc: "Milliseconds that a script may run before other clients get BUSY; 0: never."},
		{Name: "script-memory-limit", Kind: Mem(0, math.MaxInt64), Default: "1gb", Engines: Redis, Live: true,
			Doc: "Memory that a script or function may hold before its first write; 0 is no limit. Beyond it the script fails with `not enough memory` and has changed nothing. A script that has written, or runs inside a transaction, is exempt, so that it stays atomic. Any script that holds more than 32mb is stopped when the machine or container is about to run out of memory."},
		{Name: "slowlog-log-slower-than", Kind: Int(-1, math.MaxInt64), Default: "10000", Engines: Redis, Live: true,
			Doc: "Minimum execution time in microseconds for the slow log; 0: log every command; -1: disabled."},
		{Name: "slowlog-max-len", Kind: Int(0, math.MaxInt64), Default: "128", Engines: Redis, Live: true,
			Doc: "Maximum number of entries in the slow log."},
		{Name: "enable-debug-command", Kind: Enum("no", "yes", "local"), Default: "no", Engines: Redis,
			Doc: "Allow DEBUG: never, always, or for local connections only."},
		{Name: "latency-monitor-threshold", Kind: Int(0, math.MaxInt64), Default: "0", Engines: Redis, Live: true,
			Doc: "Minimum duration in milliseconds of the events that LATENCY records; 0: disabled."},
		{Name: "latency-tracking-info-percentiles", Kind: Words("percentiles", checkPercentiles), Default: "50 99 99.9", Engines: Redis, Live: true,
			Doc: "Command latency percentiles that INFO latencystats reports."},
		{Name: "enable-module-command", Kind: Enum("no", "yes", "local"), Default: "no", Engines: Redis,
			Doc: "Allow MODULE to attempt loading modules: never, always, or for local connections only. This server cannot load modules."},
		{Name: "enable-protected-configs", Kind: Enum("no", "yes", "local"), Default: "no", Engines: Redis,
			Doc: "Allow CONFIG SET to change `dir` and other protected settings: never, always, or for local connections only."},
	}
}

// known is a parameter whose feature is not there yet; Live tells what it is in the original.
func known(name string, kind Kind, def, doc string) Row {
	return Row{Name: name, Kind: kind, Default: def, Engines: Redis, State: NotYet, Live: true, Doc: doc}
}

// moot is a live parameter that nothing here depends on.
func moot(name string, kind Kind, def, doc string) Row {
	return Row{Name: name, Kind: kind, Default: def, Engines: Redis, State: Moot, Live: true, Doc: doc}
}

// with gives a row its older name.
func (r Row) with(alias string) Row { r.Alias = alias; return r }

// hidden marks a row as secret.
func (r Row) hidden() Row { r.Secret = true; return r }

// fixed takes the right to change at run time away.
func (r Row) fixed() Row { r.Live = false; return r }

// both gives a row to Memcached too.
func (r Row) both() Row { r.Engines = Both; return r }

// guarded marks a row as protected.
func (r Row) guarded() Row { r.Protected = true; return r }

// directive is a line of redis.conf that is no parameter.
func directive(name string, state State, doc string) Row {
	return Row{Name: name, Kind: Text("words", nil), Engines: Redis, State: state, Directive: true, Doc: doc}
}

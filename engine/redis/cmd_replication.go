// The commands of replication, and REPLICAOF.

package redis

func replicationCommands() []*command {
	return []*command{
		{name: "failover", arity: -1, flags: admin | noscript | stale | free, group: "server", since: "6.2.0", run: cmdFAILOVER,
			syntax: `["TO" target:{host port:int [FORCE]}] [ABORT] ["TIMEOUT" milliseconds:int]`, cost: "O(1)", sum: "Starts a coordinated failover to a replica."},
		{name: "psync", arity: -3, flags: admin | noscript | noAsyncLoading | noMulti | free, group: "server", since: "2.8.0", run: cmdPSYNC,
			syntax: "replicationid offset:int", sum: "Requests the replication stream; sent by replicas."},
		{name: "replconf", arity: -1, flags: admin | noscript | loading | stale | allowBusy | system | free, group: "server", since: "3.0.0", cost: "O(1)", run: cmdREPLCONF,
			sum: "Configures the replication link; sent by replicas."},
		{name: "role", arity: 1, flags: noscript | loading | stale | fast | free, cats: catAdmin | catDangerous, group: "server", since: "2.8.12", cost: "O(1)", run: cmdROLE,
			sum: "Returns the server's role in replication."},
		{name: "sync", arity: 1, flags: admin | noscript | noAsyncLoading | noMulti | free, group: "server", since: "1.0.0", run: cmdSYNC,
			sum: "Requests the replication stream; sent by replicas."},
	}
}

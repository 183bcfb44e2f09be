// The commands of replication, and REPLICAOF.

package replication

import "github.com/cachesrv/cachesrv/engine/redis/internal/command"

func Commands() []*command.Row {
	return append([]*command.Row{
		{Name: "failover", Arity: -1, Flags: command.Admin | command.NoScript | command.Stale | command.Free, Group: "server", Since: "6.2.0", Run: handler(cmdFAILOVER),
			Syntax: `["TO" target:{host port:int [FORCE]}] [ABORT] ["TIMEOUT" milliseconds:int]`, Cost: "O(1)", Sum: "Starts a coordinated failover to a replica."},
		{Name: "psync", Arity: -3, Flags: command.Admin | command.NoScript | command.NoAsyncLoading | command.NoMulti | command.Free, Group: "server", Since: "2.8.0", Run: handler(cmdPSYNC),
			Syntax: "replicationid offset:int", Sum: "Requests the replication stream; sent by replicas."},
		{Name: "replconf", Arity: -1, Flags: command.Admin | command.NoScript | command.Loading | command.Stale | command.AllowBusy | command.System | command.Free | command.Heartbeat, Group: "server", Since: "3.0.0", Cost: "O(1)", Run: handler(cmdREPLCONF),
			Sum: "Configures the replication link; sent by replicas."},
		{Name: "role", Arity: 1, Flags: command.NoScript | command.Loading | command.Stale | command.Fast | command.Free, Cats: command.CatAdmin | command.CatDangerous, Group: "server", Since: "2.8.12", Cost: "O(1)", Run: handler(cmdROLE),
			Sum: "Returns the server's role in replication."},
		{Name: "sync", Arity: 1, Flags: command.Admin | command.NoScript | command.NoAsyncLoading | command.NoMulti | command.Free, Group: "server", Since: "1.0.0", Run: handler(cmdSYNC),
			Sum: "Requests the replication stream; sent by replicas."},
	}, replicaofCommands()...)
}

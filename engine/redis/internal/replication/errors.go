// Error texts of replication.

package replication

import "github.com/cachesrv/cachesrv/engine/redis/internal/command"

var (
	ErrFewReplicas        error = command.ReplyError("NOREPLICAS Not enough good replicas to write.")
	errGroupElects        error = command.ReplyError("ERR This server is in a group, which elects its primary. To promote a replica, send FAILOVER to the primary.")
	ErrNotPrimary         error = command.ReplyError("READONLY This server is not the primary of its group at the moment.")
	errGroupFailover      error = command.ReplyError("ERR In a group, FAILOVER takes TO host port and TIMEOUT milliseconds")
	ErrArbiter            error = command.ReplyError("ERR This node is an arbiter and holds no data. Use SENTINEL get-master-addr-by-name to find the primary.")
	ErrPendingOutput      error = command.ReplyError("ERR SYNC and PSYNC are invalid with pending output")
	errNoPrimaryLink      error = command.ReplyError("NOMASTERLINK Can't SYNC while not connected with my master")
	errHandingOver        error = command.ReplyError("NOMASTERLINK Can't SYNC while failing over")
	errTakeOver           error = command.ReplyError("ERR PSYNC FAILOVER can't be sent to a master.")
	errReplIDMismatch     error = command.ReplyError("ERR PSYNC FAILOVER replid must match my replid.")
	errNoFailover         error = command.ReplyError("ERR No failover in progress.")
	errFailoverTimeout    error = command.ReplyError("ERR FAILOVER timeout must be greater than 0")
	ErrFailoverRuns       error = command.ReplyError("ERR FAILOVER already in progress.")
	errFailoverReplica    error = command.ReplyError("ERR FAILOVER is not valid when server is a replica.")
	errFailoverNoReplicas error = command.ReplyError("ERR FAILOVER requires connected replicas.")
	errFailoverForce      error = command.ReplyError("ERR FAILOVER with force option requires both a timeout and target HOST and IP.")
	errFailoverTarget     error = command.ReplyError("ERR FAILOVER target HOST and PORT is not a replica.")
	errFailoverOffline    error = command.ReplyError("ERR FAILOVER target replica is not online.")
)

// Error texts of replication.

package redis

var (
	errFewReplicas     error = replyError("NOREPLICAS Not enough good replicas to write.")
	errGroupDecides    error = replyError("ERR This server is in a group, which elects its primary. To promote a replica, send FAILOVER to the primary.")
	errNotPrimary      error = replyError("READONLY This server is not the primary of its group at the moment.")
	errGroupFailover   error = replyError("ERR In a group, FAILOVER takes TO host port and TIMEOUT milliseconds")
	errArbiter         error = replyError("ERR This node is an arbiter and holds no data. Use SENTINEL get-master-addr-by-name to find the primary.")
	errPendingOutput   error = replyError("ERR SYNC and PSYNC are invalid with pending output")
	errNotInStep       error = replyError("NOMASTERLINK Can't SYNC while not connected with my master")
	errHandingOver     error = replyError("NOMASTERLINK Can't SYNC while failing over")
	errTakeOver        error = replyError("ERR PSYNC FAILOVER can't be sent to a master.")
	errOtherData       error = replyError("ERR PSYNC FAILOVER replid must match my replid.")
	errWaitOnReplica   error = replyError("ERR WAIT cannot be used with replica instances. Please also note that since Redis 4.0 if a replica is configured to be writable (which is not the default) writes to replicas are just local and are not propagated.")
	errWaitAOFReplica  error = replyError("ERR WAITAOF cannot be used with replica instances. Please also note that writes to replicas are just local and are not propagated.")
	errNoFailover      error = replyError("ERR No failover in progress.")
	errFailoverTimeout error = replyError("ERR FAILOVER timeout must be greater than 0")
	errFailoverRuns    error = replyError("ERR FAILOVER already in progress.")
	errFailoverReplica error = replyError("ERR FAILOVER is not valid when server is a replica.")
	errFailoverNobody  error = replyError("ERR FAILOVER requires connected replicas.")
	errFailoverForce   error = replyError("ERR FAILOVER with force option requires both a timeout and target HOST and IP.")
	errFailoverTarget  error = replyError("ERR FAILOVER target HOST and PORT is not a replica.")
	errFailoverOffline error = replyError("ERR FAILOVER target replica is not online.")
)

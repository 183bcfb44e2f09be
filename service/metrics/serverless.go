// The metrics of a serverless cache, which are recorded for the cache as a whole.

package metrics

const dimensionServerless = "clusterId"

// serverlessRows read the figures of its gateway and the sums over its nodes.
var serverlessRows = []metric{
	gauge("BytesUsedForCache", unitBytes, "used_memory"),
	gauge("CurrItems", unitCount, "db0.keys"),
	gauge("CurrVolatileItems", unitCount, "db0.expires"),
	counter("CacheHits", unitCount, "keyspace_hits"),
	counter("CacheMisses", unitCount, "keyspace_misses"),
	{"CacheHitRate", unitPercent, hitRate},
	counter("Evictions", unitCount, "evicted_keys"),
	counter("Reclaimed", unitCount, "expired_keys"),
	counter("CommandAuthorizationFailures", unitCount, "acl_access_denied_cmd"),
	counter("KeyAuthorizationFailures", unitCount, "acl_access_denied_key"),
	counter("ChannelAuthorizationFailures", unitCount, "acl_access_denied_channel"),

	counter("ElastiCacheProcessingUnits", unitCount, "ecpus"),
	counter("ThrottledCmds", unitCount, "throttled_commands"),
	counter("TotalCmdsCount", unitCount, "total_commands_processed"),
	counter("GetTypeCmds", unitCount, "successful_reads"),
	counter("SetTypeCmds", unitCount, "successful_writes"),
	{"SuccessfulReadRequestLatency", unitMicros, func(s *span) float64 { return mean(s.grown("successful_read_usec"), s.grown("successful_reads")) }},
	{"SuccessfulWriteRequestLatency", unitMicros, func(s *span) float64 { return mean(s.grown("successful_write_usec"), s.grown("successful_writes")) }},
	counter("UserErrors", unitCount, "error_replies"),
	gauge("CurrConnections", unitCount, "connected_clients"),
	counter("NewConnections", unitCount, "total_connections_received"),
	counter("NetworkBytesIn", unitBytes, "total_net_input_bytes"),
	counter("NetworkBytesOut", unitBytes, "total_net_output_bytes"),
	counter("AuthenticationFailures", unitCount, "authentication_failures"),
	counter("IamAuthenticationExpirations", unitCount, "iam_authentication_expirations"),
	counter("IamAuthenticationThrottling", unitCount, "iam_authentication_throttled"),
}

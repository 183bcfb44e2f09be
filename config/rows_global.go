// Settings of replication between regions.

package config

import "math"

// globalRows ends with global-role, because a reload applies settings in this order, and the role must not take effect
// before the settings that it depends on.
func globalRows() []Row {
	return []Row{
		works("global-region", Text("name", oneWord), "", "Name of this server's region in a global datastore."),
		works("global-epoch", Int(0, math.MaxInt64), "0", "Number that grows when another region becomes the primary. A secondary does not replicate from a server with a lower one."),
		works("global-upstream", primary(), "", "Address and port at which a secondary reaches the primary of its shard in the primary region. The connection is not encrypted, so it should lead into a tunnel."),
		works("global-user", Text("user", nil), "", "User name with which a secondary authenticates at `global-upstream`. The user needs PING, INFO, REPLCONF and PSYNC.").hidden(),
		works("global-auth", Password(), "", "Password of `global-user`.").hidden(),
		works("global-secondaries", Words("region ...", nil), "", "Names of the secondary regions. A cluster node keeps the keys of a migrated slot, hidden, until each of these regions has moved the slot too."),
		works("global-log-size", Mem(0, math.MaxInt64), "0", "Keep up to this many bytes of the replication stream on disk after AOF rewrites, for at most a day, so that a link that was down can resume with a partial resync."),
		works("global-role", Enum("none", "primary", "fenced", "secondary"), "none", "Role of this server's region in a global datastore. With fenced and secondary, a server that would be a primary refuses writes; with secondary, it replicates from `global-upstream`. `cachesrv service` sets all `global-` settings."),
	}
}

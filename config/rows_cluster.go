// Settings of clusters.

package config

import (
	"errors"
	"math"
	"net"
	"net/netip"
	"strconv"
	"strings"
)

func clusterRows() []Row {
	const i32, i64 = math.MaxInt32, math.MaxInt64
	return []Row{
		{Name: "keys-by-slot", Kind: Bool(), Default: "no", Engines: Redis, State: Unannounced, Doc: "Partition keys by hash slot, as a cluster node does. The number of databases is then `cluster-databases`."},
		works("cluster-enabled", Bool(), "no", "Run as a cluster node.").fixed(),
		moot("cluster-config-file", Text("file name", nil), "nodes.conf", "Redis's cluster state file. This server keeps the cluster state in the subdirectory `cluster-PORT` of `dir`.").fixed(),
		works("cluster-takes-over", primary(), "", "Standalone server, as `host port`, that this node replaces. The node forms a cluster with all slots and replicates from that server until it hands over (`FAILOVER TO`).").fixed(),
		works("cluster-port", Int(0, 65535), "0", "Control port for traffic between cluster nodes; 0: the client port plus 10000.").fixed(),
		works("cluster-machine", Text("name", nil), "", "Name of this node's host, for cases where its address does not identify it, such as when `cachesrv service` proxies connections between hosts. Raft voters are spread across hosts."),
		works("cluster-node-timeout", Int(0, i64), "15000", "If set explicitly, the minimum time in milliseconds (at least 1000) that a replica waits for an unresponsive primary before a failover. Otherwise a failover starts as soon as it is safe. Also the time without contact with the Raft leader after which a node reports the cluster as failed."),
		works("cluster-migration-barrier", Int(0, i32), "1", "Minimum number of replicas that a primary keeps when one migrates to a primary without replicas."),
		moot("cluster-replica-validity-factor", Int(0, i32), "10", "Redis's limit on the age of a replica's data in a failover. This server promotes the reachable replica with the most data; see `replication-durability`.").with("cluster-slave-validity-factor"),
		works("cluster-replica-no-failover", Bool(), "no", "Never promote this replica automatically. `CLUSTER FAILOVER` still works.").with("cluster-slave-no-failover"),
		works("cluster-require-full-coverage", Bool(), "yes", "Stop serving all slots while any slot has no primary."),
		works("cluster-allow-replica-migration", Bool(), "yes", "Let this node switch primaries automatically: a spare replica migrates to a primary without replicas, and a node whose shard has lost its last slot becomes a replica of that slot's new owner."),
		works("cluster-allow-reads-when-down", Bool(), "no", "Serve reads while the cluster is down."),
		works("cluster-allow-pubsubshard-when-down", Bool(), "yes", "Deliver sharded messages (SPUBLISH) while the cluster is down."),
		works("cluster-databases", Int(1, 1024), "1", "Number of databases for SELECT in a cluster. Must be the same on all nodes.").fixed(),
		works("cluster-announce-ip", Text("address", nil), "", "Address announced to clients and other nodes; empty: detected automatically."),
		works("cluster-announce-hostname", Text("host name", hostName), "", "Hostname announced to clients."),
		moot("cluster-announce-human-nodename", Text("name", nodeName), "", "Name of this node in other nodes' logs. This server logs addresses instead."),
		works("cluster-announce-port", Int(0, 65535), "0", "Port announced to clients and other nodes; 0: `port`."),
		works("cluster-announce-tls-port", Int(0, 65535), "0", "TLS port announced to clients and other nodes; 0: `tls-port`."),
		works("cluster-announce-bus-port", Int(0, 65535), "0", "Control port announced to other nodes; 0: the port that this node listens on."),
		works("cluster-announce-client-ipv4", Text("IPv4 address", ipv4), "", "Address announced to IPv4 clients, if it differs from the one that other nodes use; as in Valkey."),
		works("cluster-announce-client-ipv6", Text("IPv6 address", ipv6), "", "Address announced to IPv6 clients, if it differs from the one that other nodes use; as in Valkey."),
		works("cluster-announce-client-port", Int(0, 65535), "0", "Port announced to clients, if it differs from the one that other nodes use; as in Valkey."),
		works("cluster-announce-client-tls-port", Int(0, 65535), "0", "TLS port announced to clients, if it differs from the one that other nodes use; as in Valkey."),
		works("cluster-endpoint-map", Text("address=endpoint", endpointMap), "", "Endpoints announced to clients in place of node addresses, as space-separated `ip:port=host:port` entries. Clients that are logged in as `masteruser` get the nodes' own addresses. `cachesrv service` sets it for `--advertise` and `--domain`."),
		works("cluster-preferred-endpoint-type", Enum("ip", "hostname", "unknown-endpoint"), "ip", "Endpoint used in redirections: the node's IP address, its hostname, or only its port, so that clients reuse the host they connected to."),
		works("cluster-slot-stats-enabled", Bool(), "no", "Collect per-slot usage statistics for `CLUSTER SLOT-STATS`."),
		moot("cluster-link-sendbuf-limit", Mem(0, i64), "0", "Redis's limit on the send buffer of a cluster link. This server buffers very little on these links."),
	}
}

// ipv4 and ipv6 accept addresses of their kind, or none.
func ipv4(text string) error {
	if at, err := netip.ParseAddr(text); text != "" && (err != nil || !at.Is4()) {
		return errors.New("Invalid IPv4 address") //nolint:staticcheck // the original says so
	}
	return nil
}

func ipv6(text string) error {
	if at, err := netip.ParseAddr(text); text != "" && (err != nil || !at.Is6()) {
		return errors.New("Invalid IPv6 address") //nolint:staticcheck // the original says so
	}
	return nil
}

func hostName(name string) error {
	if len(name) > 255 {
		return errors.New("Hostnames must be less than 256 characters") //nolint:staticcheck // the original says so
	}
	for _, c := range []byte(name) {
		if c != '-' && c != '.' && (c < '0' || c > '9') && (c|0x20 < 'a' || c|0x20 > 'z') {
			return errors.New("Hostnames may only contain alphanumeric characters, hyphens or dots")
		}
	}
	return nil
}

func endpointMap(list string) error {
	for word := range strings.FieldsSeq(list) {
		own, endpoint, _ := strings.Cut(word, "=")
		_, noAddress := netip.ParseAddrPort(own)
		_, notIP := netip.ParseAddrPort(endpoint)
		host, port, _ := net.SplitHostPort(endpoint)
		number, noPort := strconv.ParseUint(port, 10, 16)
		if noAddress != nil || noPort != nil || number == 0 || notIP != nil && (host == "" || hostName(host) != nil) {
			return errors.New("argument must be a list of ip:port=host:port")
		}
	}
	return nil
}

func nodeName(name string) error {
	if strings.ContainsAny(name, "!#$%&()*+:;<>?@[]^{|}~") {
		return errors.New("Announced human node name contained invalid character") //nolint:staticcheck // the original says so
	}
	return nil
}

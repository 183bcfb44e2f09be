// Settings of the memcached engine.

package config

import (
	"errors"
	"math"
	"net"
	"strconv"
	"strings"
)

func memcachedRows() []Row {
	return []Row{
		{Name: "item-size-max", Kind: Mem(1024, 1<<30), Default: "1mb", Engines: Memcached, Memcached: "-I",
			Doc: "Longest item."},
		{Name: "disable-cas", Kind: Bool(), Default: "no", Engines: Memcached, Memcached: "-C",
			Doc: "Disable CAS values."},
		{Name: "enable-shutdown", Kind: Bool(), Default: "no", Engines: Memcached, Memcached: "-A",
			Doc: "Allow the shutdown command."},
		{Name: "disable-flush-all", Kind: Bool(), Default: "no", Engines: Memcached, Memcached: "-F",
			Doc: "Refuse the flush_all command."},
		{Name: "disable-dumping", Kind: Bool(), Default: "no", Engines: Memcached, Memcached: "-X",
			Doc: "Refuse stats cachedump and lru_crawler metadump."},
		{Name: "verbosity", Kind: Int(0, 3), Default: "0", Engines: Memcached, Live: true, Memcached: "-v -vv -vvv",
			Doc: "Log verbosity, 0 to 3: 1 logs network warnings, 2 commands and replies, 3 everything."},
		{Name: "stats-detail", Kind: Bool(), Default: "no", Engines: Memcached, Memcached: "-D enables it",
			Doc: "Collect statistics per key prefix from startup."},
		{Name: "prefix-delimiter", Kind: Text("one character", oneByte), Default: ":", Engines: Memcached, Memcached: "-D",
			Doc: "Character that ends the key prefix in per-prefix statistics."},
		{Name: "track-sizes", Kind: Bool(), Default: "no", Engines: Memcached, Memcached: "-o track_sizes",
			Doc: "Count items by size for stats sizes."},
		{Name: "requests-per-event", Kind: Int(-math.MaxInt32, math.MaxInt32), Default: "20", Engines: Memcached, State: Moot, Memcached: "-R",
			Doc: "Only reported by stats settings. Event loops schedule connections by bytes instead."},
		{Name: "slab-growth-factor", Kind: FloatAbove(1), Default: "1.25", Engines: Memcached, State: Moot, Memcached: "-f",
			Doc: "Only reported by stats settings. Size classes are fixed and at most 12.5 % apart."},
		{Name: "slab-min-size", Kind: Int(-math.MaxInt32, math.MaxInt32), Default: "48", Engines: Memcached, State: Moot, Memcached: "-n",
			Doc: "Only reported by stats settings."},
		{Name: "hot-lru-pct", Kind: Int(0, 80), Default: "20", Engines: Memcached, Live: true, Memcached: "-o hot_lru_pct",
			Doc: "With the memcached-lru policy: percentage of memory for HOT, which holds the newest items. They then move to COLD, or to WARM if they were read twice."},
		{Name: "warm-lru-pct", Kind: Int(0, 80), Default: "40", Engines: Memcached, Live: true, Memcached: "-o warm_lru_pct",
			Doc: "With the memcached-lru policy: percentage of memory for WARM. Its least recently read items move to COLD."},
		{Name: "hot-max-factor", Kind: FloatAbove(0), Default: "0.20", Engines: Memcached, Live: true, Memcached: "-o hot_max_factor",
			Doc: "With the memcached-lru policy: maximum time that an item stays in HOT, as a multiple of the age at which items are evicted from COLD."},
		{Name: "warm-max-factor", Kind: FloatAbove(0), Default: "2.00", Engines: Memcached, Live: true, Memcached: "-o warm_max_factor",
			Doc: "With the memcached-lru policy: maximum time that an unread item stays in WARM, as a multiple of the age at which items are evicted from COLD."},
		{Name: "temporary-ttl", Kind: Int(-math.MaxInt32, math.MaxUint32), Default: "-1", Engines: Memcached, Live: true, Memcached: "-o temporary_ttl",
			Doc: "With the memcached-lru policy: items with a TTL of at most this many seconds are never evicted, so writes fail when only such items are left. A negative value disables this."},
		{Name: "slab-automove", Kind: Int(0, 2), Default: "1", Engines: Memcached, Live: true, Memcached: "-o slab_automove",
			Doc: "Whether the compactor moves items to reclaim memory: 0 never; 1 and 2 when enough can be reclaimed."},
		{Name: "slab-automove-ratio", Kind: FloatAbove(0), Default: "0.80", Engines: Memcached, Live: true, Memcached: "-o slab_automove_ratio",
			Doc: "Only reported by stats settings. The compactor runs based on reclaimable memory."},
		{Name: "lru-crawler-sleep", Kind: Int(0, 1000000), Default: "100", Engines: Memcached, Live: true, Memcached: "-o lru_crawler_sleep",
			Doc: "Only reported by stats settings. Items are removed as soon as they expire, without a crawler."},
		{Name: "lru-crawler-tocrawl", Kind: Int(0, math.MaxUint32), Default: "0", Engines: Memcached, Live: true, Memcached: "-o lru_crawler_tocrawl",
			Doc: "Only reported by stats settings, like lru-crawler-sleep."},
		{Name: "protocol", Kind: Enum("auto", "ascii", "binary"), Default: "auto", Engines: Memcached, Memcached: "-B",
			Doc: "Protocol to accept: `ascii`, `binary`, or detected from the first byte of each connection. `enable-sasl` implies binary, and `auth-file` implies ascii."},
		{Name: "large-pages", Kind: Bool(), Default: "no", Engines: Memcached, Memcached: "-L",
			Doc: "Use 2 MB huge pages for items. Resident memory then grows in 2 MB steps. A warning is logged if huge pages are unavailable."},
		{Name: "lock-memory", Kind: Bool(), Default: "no", Engines: Memcached, Memcached: "-k",
			Doc: "Lock the process's memory to prevent swapping. Requires root or an unlimited `ulimit -l`; otherwise a warning is logged and memory is not locked."},
		{Name: "udp-port", Kind: Int(-1, 65535), Default: "0", Engines: Memcached, Memcached: "-U",
			Doc: "UDP port on the `bind` addresses (an address with its own port uses that port for UDP too); 0: disabled; -1: chosen by the system. When invoked as `memcached` without -l, UDP listens on loopback only. Responses are limited to 1,400 bytes or ten times the request size."},
		{Name: "port-file", Kind: Text("path", nil), Engines: Memcached, Memcached: "environment MEMCACHED_PORT_FILENAME",
			Doc: "File to which the ports are written once all listeners are open, one `TCP INET: port` per line."},
		{Name: "disable-watch", Kind: Bool(), Default: "no", Engines: Memcached, Memcached: "-W",
			Doc: "Refuse watch."},
		{Name: "watcher-buffer", Kind: Mem(4<<10, 1<<30), Default: "256kb", Engines: Memcached, Memcached: "-o watcher_logbuf_size",
			Doc: "Bytes of events buffered for each watcher, plus the same amount in its connection. Further events are dropped and counted."},
		{Name: "napi-ids", Kind: Int(0, math.MaxInt32), Default: "0", Engines: Memcached, State: NotYet, Memcached: "-N",
			Why: "connections are assigned to event loops by load, not by NIC queue",
			Doc: "Memcached's assignment of threads to NIC queues. This server assigns connections to event loops by load."},
		{Name: "cluster-nodes", Kind: Text("nodes", nodeList), Engines: Both, Live: true,
			Doc: "Nodes announced to clients, as space-separated `host|ip|port` entries (the IP address is optional). Use the same list in the same order on every node. Memcached announces it through auto discovery. A Redis server outside a cluster announces itself and its replicas to cluster-mode clients as a single-shard cluster; other clients are unaffected. Reloaded on SIGHUP."},
		{Name: "cluster-version", Kind: Int(1, math.MaxInt64), Default: "1", Engines: Memcached, Live: true,
			Doc: "Version of `cluster-nodes`, which clients use to detect changes. It is incremented automatically if only the list changes."},
		{Name: "cluster-changes", Kind: Enum("no", "local", "yes"), Default: "local", Engines: Memcached, Live: true,
			Doc: "Which clients may change `cluster-nodes` with `config set` and `config delete`: none; local and authenticated clients (`local`); or all that may send commands. It also guards `group leave` and `group takeover`."},
		{Name: "enable-sasl", Kind: Bool(), Default: "no", Engines: Memcached, Memcached: "-S",
			Doc: "Require SASL PLAIN authentication over the binary protocol. Disables the text protocol."},
		{Name: "sasl-password-file", Kind: Text("path", nil), Engines: Memcached, Memcached: "environment MEMCACHED_SASL_PWDB",
			Doc: "File of SASL users, one `user:password` per line. Reloaded on SIGHUP."},
		{Name: "sasl-database", Kind: Text("path", nil), Engines: Memcached, Memcached: "sasldb_path in SASL's memcached.conf, or /etc/sasldb2",
			Doc: "SASL user database as written by `saslpasswd2` (Berkeley DB format), used if `sasl-password-file` is not set. Changes take effect at the next login. All logins fail while the file does not exist."},
		{Name: "auth-file", Kind: Text("path", nil), Engines: Memcached, Memcached: "-Y",
			Doc: "File of users for the text protocol, one `user:password` per line. Clients authenticate with a set command whose value is `user password`. Disables the binary protocol. Reloaded on SIGHUP and by refresh_auth."},
		{Name: "enable-ssl", Kind: Bool(), Default: "no", Engines: Memcached, Memcached: "-Z",
			Doc: "Enable TLS on every TCP address in `bind` that has no `notls:` prefix. Requires `ssl-chain-cert` and `ssl-key`."},
		{Name: "ssl-chain-cert", Kind: Text("path", nil), Engines: Memcached, Memcached: "-o ssl_chain_cert",
			Doc: "Server certificate in PEM format, followed by any intermediate certificates. Reloaded when the file changes, on SIGHUP, and by refresh_certs."},
		{Name: "ssl-key", Kind: Text("path", nil), Engines: Memcached, Memcached: "-o ssl_key",
			Doc: "Private key of the server certificate, in PEM format."},
		{Name: "ssl-ca-cert", Kind: Text("path", nil), Engines: Memcached, Memcached: "-o ssl_ca_cert",
			Doc: "CA certificates for verifying clients, in PEM format."},
		{Name: "ssl-verify-mode", Kind: Int(0, 3), Default: "0", Engines: Memcached, Memcached: "-o ssl_verify_mode",
			Doc: "Client certificate verification: 0 none; 1 or 3 verify a certificate if one is presented; 2 require one. Values other than 0 require `ssl-ca-cert`."},
		{Name: "ssl-ciphers", Kind: Text("ciphers", nil), Engines: Memcached, Memcached: "-o ssl_ciphers",
			Doc: "TLS 1.2 ciphers, by their OpenSSL names; empty: all secure ciphers. Unknown names are rejected."},
		{Name: "ssl-min-version", Kind: Int(0, 3), Default: "2", Engines: Memcached, Memcached: "-o ssl_min_version",
			Doc: "Minimum TLS version: 0 to 3 select TLS 1.0 to 1.3."},
		{Name: "ssl-session-cache", Kind: Bool(), Default: "no", Engines: Memcached, Memcached: "-o ssl_session_cache",
			Doc: "Allow TLS session resumption, using tickets; the server stores no sessions."},
	}
}

// nodeList takes host|ip|port words with single blanks between them.
func nodeList(text string) error {
	if text == "" {
		return nil
	}
	for _, word := range strings.Split(text, " ") {
		host, rest, _ := strings.Cut(word, "|")
		address, port, ok := strings.Cut(rest, "|")
		n, err := strconv.ParseUint(port, 10, 16)
		if host == "" || !ok || err != nil || n == 0 || address != "" && net.ParseIP(address) == nil {
			return errors.New("argument must be a list of host|ip|port")
		}
	}
	return nil
}

func oneByte(text string) error {
	if len(text) != 1 {
		return errors.New("argument must be one character")
	}
	return nil
}

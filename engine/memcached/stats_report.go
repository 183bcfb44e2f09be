// The lines of the stats reports.

package memcached

import (
	"cmp"
	"net"
	"sort"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/internal/suspension"
)

// stat appends "STAT <name> <value>".
func (x *call) stat(name, value string) {
	if x.s.binary {
		x.statFrame(name, value)
		return
	}
	out := append(append(x.w.Out, "STAT "...), name...)
	out = append(append(out, ' '), value...)
	x.w.Out = append(out, '\r', '\n')
}

func (x *call) statNum(name string, n int64) { x.stat(name, strconv.FormatInt(n, 10)) }

func (x *call) statBool(name string, on bool, yes, no string) {
	if on {
		x.stat(name, yes)
	} else {
		x.stat(name, no)
	}
}

// statZeros appends figures of things that only the original has, so that what reads them finds them.
func (x *call) statZeros(names ...string) {
	for _, name := range names {
		x.stat(name, "0")
	}
}

// threads is how many loops there are, also where the setting leaves that to the machine; before the server listens, the setting.
func (x *call) threads() string {
	if server := x.e.server.Load(); server != nil {
		return strconv.Itoa(server.Stats().Loops)
	}
	return x.e.conf.Get("threads")
}

// reportSettings writes the settings in force, under the original's names.
func (x *call) reportSettings() {
	e, c := x.e, x.e.conf
	x.statNum("maxbytes", e.store.MaxMemory())
	most := c.Int("maxclients")
	if server := e.server.Load(); server != nil {
		most = min(most, int64(server.MaxClients())) // the limit of open files may allow fewer
	}
	x.statNum("maxconns", most)
	x.statNum("tcpport", c.Int("port"))
	x.statNum("udpport", c.Int("udp-port"))
	x.stat("inter", interfaces(c))
	x.statNum("verbosity", int64(e.verbose.Load()))
	x.stat("oldest", "0")
	x.statBool("evictions", e.store.Policy() != "noeviction", "on", "off")
	x.stat("domain_socket", orNull(c.Get("unixsocket")))
	x.stat("umask", c.Get("unixsocketperm"))
	x.statBool("shutdown_command", e.set.shutdown, "yes", "no")
	x.stat("growth_factor", shownFactor(c.Get("slab-growth-factor")))
	x.stat("chunk_size", c.Get("slab-min-size"))
	x.stat("num_threads", x.threads())
	x.stat("num_threads_per_udp", "0")
	x.stat("stat_key_prefix", string(e.set.delimiter))
	x.statBool("detail_enabled", e.prefixes.on.Load(), "yes", "no")
	x.stat("reqs_per_event", c.Get("requests-per-event"))
	x.statBool("cas_enabled", !e.set.noCAS, "yes", "no")
	x.stat("tcp_backlog", c.Get("tcp-backlog"))
	x.stat("binding_protocol", e.auth.speaks.name())
	x.statBool("auth_enabled_sasl", e.auth.sasl, "yes", "no")
	x.stat("auth_enabled_ascii", e.auth.textFile())
	x.statNum("item_size_max", int64(e.set.itemMax))
	x.stat("maxconns_fast", "yes")
	x.stat("hashpower_init", "0")
	x.reportTuning()
	x.stat("idle_timeout", c.Get("timeout"))
	x.statNum("watcher_logbuf_size", c.Int("watcher-buffer"))
	x.statZeros("worker_logbuf_size", "read_buf_mem_limit")
	x.statBool("track_sizes", e.trackOn.Load(), "yes", "no")
	x.stat("inline_ascii_response", "no")
	x.reportExtstore()
	x.reportTLS()
	x.stat("num_napi_ids", "(null)")
	x.stat("memory_file", cmp.Or(c.Get("memory-file"), "(null)"))
	x.stat("maxmemory_policy", e.store.Policy())
}

// reportTLS writes the settings of TLS in the original's words for what is not given.
func (x *call) reportTLS() {
	c := x.e.conf
	or := func(text, none string) string {
		if text == "" {
			return none
		}
		return text
	}
	x.statBool("ssl_enabled", x.e.certs.Load() != nil, "yes", "no")
	x.stat("ssl_chain_cert", or(c.Get("ssl-chain-cert"), "(null)"))
	x.stat("ssl_key", or(c.Get("ssl-key"), "(null)"))
	x.stat("ssl_verify_mode", c.Get("ssl-verify-mode"))
	x.stat("ssl_keyformat", "1")
	x.stat("ssl_ciphers", or(c.Get("ssl-ciphers"), "NULL"))
	x.stat("ssl_ca_cert", or(c.Get("ssl-ca-cert"), "NULL"))
	x.stat("ssl_wbuf_size", "16384")
	x.stat("ssl_session_cache", c.Get("ssl-session-cache"))
	x.stat("ssl_kernel_tls", "no")
	x.stat("ssl_min_version", [...]string{"tlsv1.0", "tlsv1.1", "tlsv1.2", "tlsv1.3"}[c.Int("ssl-min-version")])
}

// reportExtstore writes the settings of memcached's extstore. Those that the disk tier ignores have memcached's defaults.
func (x *call) reportExtstore() {
	itemSize := "512"
	if x.e.store.Tiered() {
		itemSize = x.e.conf.Get("tier-min-value-size")
	}
	for _, s := range [][2]string{
		{"ext_item_size", itemSize}, {"ext_item_age", "4294967295"}, {"ext_low_ttl", "0"}, {"ext_recache_rate", "2000"}, {"ext_wbuf_size", "4194304"},
		{"ext_compact_under", "0"}, {"ext_drop_under", "0"}, {"ext_max_sleep", "1000000"}, {"ext_max_frag", "0.80"},
		{"slab_automove_freeratio", "0.010"}, {"ext_drop_unread", "no"},
	} {
		x.stat(s[0], s[1])
	}
}

// shownFactor is a factor with two digits behind the point.
func shownFactor(text string) string {
	f, _ := strconv.ParseFloat(text, 64)
	return strconv.FormatFloat(f, 'f', 2, 64)
}

// reportTuning writes what slabs, lru and lru_crawler are set to.
func (x *call) reportTuning() {
	c := x.e.conf
	x.stat("slab_reassign", "yes")
	x.stat("slab_automove", c.Get("slab-automove"))
	x.stat("slab_automove_ratio", shownFactor(c.Get("slab-automove-ratio")))
	x.stat("slab_automove_window", "0")
	x.stat("slab_chunk_max", c.Get("item-size-max")) // no item is cut into pieces
	x.statBool("lru_crawler", x.e.crawls(), "yes", "no")
	x.stat("lru_crawler_sleep", c.Get("lru-crawler-sleep"))
	x.stat("lru_crawler_tocrawl", c.Get("lru-crawler-tocrawl"))
	x.stat("tail_repair_time", "0")
	x.statBool("flush_enabled", !x.e.set.noFlush, "yes", "no")
	x.statBool("dump_enabled", !x.e.set.noDump, "yes", "no")
	x.stat("hash_algorithm", "keyed")
	x.stat("lru_maintainer_thread", "no")
	x.statBool("lru_segmented", x.e.store.Segmenter() != nil, "yes", "no")
	x.stat("hot_lru_pct", c.Get("hot-lru-pct"))
	x.stat("warm_lru_pct", c.Get("warm-lru-pct"))
	x.stat("hot_max_factor", shownFactor(c.Get("hot-max-factor")))
	x.stat("warm_max_factor", shownFactor(c.Get("warm-max-factor")))
	x.statBool("temp_lru", c.Int("temporary-ttl") >= 0, "yes", "no")
	x.statNum("temporary_ttl", x.e.tempTTL.Load())
}

// reportSizes counts items in steps of 32 bytes.
func (x *call) reportSizes() {
	counts := map[int]int64{}
	defer x.tx.SetAccess(x.tx.SetAccess(core.Headers))
	x.tx.Each(0, func(it core.Item) bool {
		counts[(it.Size()+31)/32*32]++
		return true
	})
	sizes := make([]int, 0, len(counts))
	for size := range counts {
		sizes = append(sizes, size)
	}
	sort.Ints(sizes)
	for _, size := range sizes {
		x.statNum(strconv.Itoa(size), counts[size])
	}
}

// reportConns writes the sockets listened on and the connections, by the socket's number. Those without one get negative numbers.
func (x *call) reportConns() {
	server := x.e.server.Load()
	if server == nil {
		return
	}
	now := time.Now()
	for i, a := range server.Addresses() {
		if a.FD < 0 {
			a.FD = -1 - i
		}
		at, state := strconv.Itoa(a.FD)+":", "conn_listening"
		if a.Kind() == "udp" {
			x.stat(at+"UDP", "UDP")
			state = "conn_read"
		}
		x.stat(at+"addr", address(a.Addr))
		x.stat(at+"state", state)
		x.statNum(at+"secs_since_last_cmd", int64(now.Sub(x.e.started)/time.Second))
	}
	server.Conns(func(c *engine.Conn) bool {
		id := int64(c.FD())
		if id < 0 {
			id = int64(c.ID)
		}
		at, st := strconv.FormatInt(id, 10)+":", c.Stats()
		state := "conn_read"
		switch {
		case c == x.s.c:
			state = "conn_parse_cmd"
		case st.OutPending > 0:
			state = "conn_mwrite"
		case st.QueryLen > 0:
			state = "conn_nread" // the rest of a request is still to come
		}
		x.stat(at+"addr", address(c.Remote()))
		x.stat(at+"listen_addr", address(c.Local()))
		x.stat(at+"state", state)
		x.statNum(at+"secs_since_last_cmd", max(0, int64(now.Sub(st.LastActive)/time.Second)))
		if why := suspension.Of(c); why != suspension.None {
			x.stat(at+"suspended", why.String())
		}
		return true
	})
}

// address writes an address with its family, as the original does.
func address(a net.Addr) string {
	switch a := a.(type) {
	case *net.TCPAddr:
		if a.IP.To4() == nil {
			return "tcp6:" + a.String()
		}
		return "tcp:" + a.String()
	case *net.UDPAddr:
		if a.IP.To4() == nil {
			return "udp6:" + a.String()
		}
		return "udp:" + a.String()
	case *net.UnixAddr:
		return "unix:" + a.Name
	}
	return a.String()
}

// interfaces is what bind names, as -l would; NULL if nobody named any.
func interfaces(c *config.Settings) string {
	if c.Source("bind").Layer == config.FromDefault {
		return "NULL"
	}
	return orNull(strings.ReplaceAll(c.Get("bind"), " ", ","))
}

func orNull(s string) string {
	if s == "" {
		return "NULL"
	}
	return s
}

// seconds writes a duration as the original writes rusage.
func seconds(d time.Duration) string { return strconv.FormatFloat(d.Seconds(), 'f', 6, 64) }

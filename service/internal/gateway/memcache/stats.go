//go:build linux

// Commands that describe the cache: stats, and the node list of Auto Discovery.

package memcache

import (
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/engine/memcached"
)

const version = memcached.Version

type counter int

const (
	cmdGet counter = iota
	cmdSet
	cmdFlush
	cmdTouch
	getHits
	getMisses
	deleteMisses
	deleteHits
	incrMisses
	incrHits
	decrMisses
	decrHits
	casMisses
	casHits
	casBadval
	touchHits
	touchMisses
	counterCount
)

var counterNames = [counterCount]string{
	"cmd_get", "cmd_set", "cmd_flush", "cmd_touch", "get_hits", "get_misses", "delete_misses", "delete_hits",
	"incr_misses", "incr_hits", "decr_misses", "decr_hits", "cas_misses", "cas_hits", "cas_badval", "touch_hits", "touch_misses",
}

// counters count since the start of the gateway.
type counters [counterCount]atomic.Int64

func (c *counters) add(n counter) { c[n].Add(1) }

func (c *counters) countOutcome(hit bool, hits, misses counter) {
	if hit {
		c.add(hits)
	} else {
		c.add(misses)
	}
}

func (c *counters) countRead(touch, hit bool) {
	if touch {
		c.add(cmdTouch)
		c.countOutcome(hit, touchHits, touchMisses)
	} else {
		c.add(cmdGet)
		c.countOutcome(hit, getHits, getMisses)
	}
}

// stats
func stats(s *session, r *request) {
	s.run()
	infos, err := s.broadcast([]byte("INFO"), []byte("memory"), []byte("stats"), []byte("keyspace"))
	totals := map[string]int64{}
	for _, info := range infos {
		for line := range strings.SplitSeq(string(info.Text), "\r\n") {
			name, value, _ := strings.Cut(line, ":")
			value, _, _ = strings.Cut(strings.TrimPrefix(value, "keys="), ",")
			if n, err := strconv.ParseInt(value, 10, 64); err == nil {
				totals[name] += n
			}
		}
	}
	if s.flush.at.Load() != 0 {
		totals["db0"] = max(0, totals["db0"]-1) // flushKey is not an item
	}

	var out strings.Builder
	number := func(name string, n int64) { fmt.Fprintf(&out, "STAT %s %d\r\n", name, n) }
	front := s.client.Stats()
	number("pid", int64(os.Getpid()))
	number("uptime", int64(front.Uptime/time.Second))
	number("time", r.time.Unix())
	out.WriteString("STAT version " + version + "\r\n")
	number("pointer_size", strconv.IntSize)
	number("curr_connections", front.Clients)
	number("total_connections", front.TotalClients)
	number("rejected_connections", front.RejectedClients)
	for n, name := range counterNames {
		number(name, s.stats[n].Load())
	}
	number("bytes_read", front.BytesIn)
	number("bytes_written", front.BytesOut)
	number("limit_maxbytes", totals["maxmemory"])
	number("bytes", totals["used_memory_dataset"])
	number("curr_items", totals["db0"])
	number("evictions", totals["evicted_keys"])
	s.replyAtOnce(r, out.String()+"END", err)
}

// discoveryKey returns the node list to clients that predate config get.
const discoveryKey = "AmazonElastiCache:cluster"

// config get cluster
func configGet(s *session, r *request) {
	if string(r.Words[0]) == "cluster" {
		s.reply(r, s.nodeList("CONFIG cluster", false))
	}
	s.reply(r, "END")
}

// nodeList returns the list as a block of a reply. Its only node is the endpoint, so it always has version 1.
func (s *session) nodeList(prefix string, withCAS bool) string {
	host, port, _ := net.SplitHostPort(s.client.Endpoint())
	address := ""
	if net.ParseIP(host) != nil {
		address = host
	}
	list := "1\n" + host + "|" + address + "|" + port + "\n"
	line := prefix + " 0 " + strconv.Itoa(len(list))
	if withCAS {
		line += " 1"
	}
	return line + "\r\n" + list
}

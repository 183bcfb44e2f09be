// INFO and REPLICAOF for Memcached: `cachesrv service` sends them over the server's unix socket. Memcached has no such commands, so they and their replies are Redis's.

package memcached

import (
	"fmt"
	"net"
	"strings"
)

// order handles INFO, which reports the replication role, and REPLICAOF, which changes it.
func (s *session) order(word string, rest [][]byte) (reply string) {
	switch {
	case word == "INFO":
		text := fmt.Sprintf("config_loads:%d\r\nlease_supported:1\r\n%s%s", s.e.conf.Loads(), s.e.replicationInfo(), s.e.healthInfo())
		return fmt.Sprintf("$%d\r\n%s", len(text), text)
	case len(rest) != 2:
		return "-ERR wrong number of arguments"
	case s.e.group.on:
		return "-ERR REPLICAOF is not allowed in a group: its members elect the primary"
	}
	host, port := string(rest[0]), string(rest[1])
	if strings.EqualFold(host, "no") && strings.EqualFold(port, "one") {
		host = ""
	}
	s.e.replicaOf(host, port)
	return "+OK"
}

// replicationInfo returns the reply to INFO, with the field names of Redis.
func (e *Engine) replicationInfo() string {
	var primary string
	link, offset := "down", uint64(0)
	if next := e.next.Load(); next != nil { // read first: it is cleared only after e.replica has been replaced
		primary = *next
	} else if r := e.replica.Load(); r.follows() {
		if primary, offset = r.primary, r.log.End(); r.up.Load() {
			link = "up"
		}
	} else {
		return fmt.Sprintf("role:master\r\nconnected_slaves:%d\r\nmaster_repl_offset:%d\r\n", e.replicas.connected(), e.replicas.log.End())
	}
	host, port, _ := net.SplitHostPort(primary)
	return fmt.Sprintf("role:slave\r\nmaster_host:%s\r\nmaster_port:%s\r\nmaster_link_status:%s\r\nmaster_repl_offset:%d\r\n", host, port, link, offset)
}

// replicaOf makes the server a replica of host, or a primary if host is empty. It does not wait for the full sync.
func (e *Engine) replicaOf(host, port string) {
	e.turning.Lock()
	defer e.turning.Unlock()
	var next *string
	if host != "" {
		address := net.JoinHostPort(host, port)
		next = &address
	}
	e.next.Store(next)
	e.group.changeRole(func() {
		if host == "" {
			e.replicas.open()
			return
		}
		e.replicas.close()
		e.follow(host, port, true)
		e.next.CompareAndSwap(next, nil)
	})
}

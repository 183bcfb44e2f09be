//go:build linux

package proxy

import (
	"net"
	"testing"

	"github.com/cachesrv/cachesrv/service/internal/records"
)

// client is a connection from an address.
type client struct {
	net.Conn
	ip     string
	closed bool
}

func (c *client) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(c.ip), Port: 50000} }

func (c *client) Close() error {
	c.closed = true
	return nil
}

func TestChangedRulesDisconnectProxiedClients(t *testing.T) {
	c := &records.Cache{CacheSpec: records.CacheSpec{SecurityGroups: []string{"sg-office"}}}
	to := []target{{"two", "127.10.0.3:6379"}}
	o := &listener{to: to, moved: make(chan struct{}), conns: map[net.Conn]target{}}
	allow := func(networks ...string) {
		o.retarget(to, records.NetworkRules{Networks: map[string]*records.Network{"sg-office": {Networks: networks}}}.Admitter(c))
	}
	allow("10.1.0.0/16", "10.2.0.0/16")
	stays, leaves, late := &client{ip: "10.1.0.9"}, &client{ip: "10.2.0.9"}, &client{ip: "10.2.0.10"}
	for _, conn := range []*client{stays, leaves} {
		if at, _, is := o.choose(conn); !is || !o.commitTarget(conn, at) {
			t.Fatalf("%s is refused", conn.ip)
		}
	}
	allow("10.1.0.0/16")
	if _, _, admitted := o.choose(late); stays.closed || !leaves.closed || admitted {
		t.Errorf("closed: %v and %v; a client that was accepted before the change is admitted: %v", stays.closed, leaves.closed, admitted)
	}
}

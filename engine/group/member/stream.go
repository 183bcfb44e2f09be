// Streams: connections between members that carry server-to-server traffic.

package member

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/cachesrv/cachesrv/engine/group"
)

// Stream connects to another member, whose Options.Stream receives the other end and its purpose, what.
func (m *Member) Stream(id, what string, timeout time.Duration) (net.Conn, error) {
	_, s := m.Agreed().Group(id)
	o := s.Find(id)
	if o == nil {
		return nil, fmt.Errorf("there is no member %s", id)
	}
	conn, _, err := m.connect(&greeting{Protocol: protocol, Version: m.o.Version, Group: m.o.Group, Within: m.within, To: id, Stream: what}, control(o), timeout)
	return conn, err
}

// hand passes a stream to the server.
func (d *controlListener) hand(raw net.Conn, conn *tls.Conn, what string) {
	if d.m.o.Stream == nil {
		d.end(raw)
		return
	}
	d.m.o.Stream(what, trackedConn{conn, func() { d.end(raw) }})
}

// CloseWrite shuts down the sending side of the connection.
func (c trackedConn) CloseWrite() error {
	if half, is := c.Conn.(*tls.Conn); is {
		return half.CloseWrite()
	}
	return errors.ErrUnsupported
}

// Leads reports whether this member is the Raft leader.
func (m *Member) Leads() bool { return m.consensus.leads() }

// Leader returns the id of the Raft leader, "" if none is known.
func (m *Member) Leader() string {
	_, id := m.consensus.raft.LeaderWithID()
	return string(id)
}

// Forget removes a member from the group permanently.
func (m *Member) Forget(id string) error {
	return m.Propose(&group.Change{Action: group.Forget, ID: id}, false)
}

//go:build linux

// Streams between hosts, which share one port.

package hosts

import (
	"context"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/proxy"
)

// The names of streams. streamNode is followed by a node's ID.
const (
	streamAPI  = "api"
	streamRPC  = "orders"
	streamNode = "node "
)

// acceptStream dispatches an incoming stream by its name.
func (h *Hosts) acceptStream(what string, conn net.Conn) {
	select {
	case <-h.opened:
	case <-h.quit:
		conn.Close()
		return
	}
	switch node, isNode := strings.CutPrefix(what, streamNode); {
	case what == streamRPC:
		h.listeners[0].take(conn)
	case what == streamAPI:
		h.listeners[1].take(conn)
	case isNode:
		h.toNode(node, conn)
	default:
		h.proxy.ServeStream(what, conn)
	}
}

// toNode connects a stream to a local server's Unix socket.
func (h *Hosts) toNode(node string, conn net.Conn) {
	if checkNodeName(node) != nil {
		conn.Close()
		return
	}
	to, err := h.local.Dial(node)
	if err != nil {
		conn.Close()
		return
	}
	proxy.Splice(conn, to)
}

// transport returns an HTTP transport that dials one kind of stream, with host IDs as host names.
func (h *Hosts) transport(what string) *http.Transport {
	return &http.Transport{
		MaxIdleConnsPerHost: 8, IdleConnTimeout: 30 * time.Second, DisableCompression: true,
		DialContext: func(_ context.Context, _, address string) (net.Conn, error) {
			id, _, _ := net.SplitHostPort(address)
			return h.member.Stream(id, what, time.Second)
		},
	}
}

// streamListener is a net.Listener for one kind of stream.
type streamListener struct {
	at    string
	conns chan net.Conn
	shut  chan struct{}
	once  sync.Once
}

func newStreamListener(at string) *streamListener {
	return &streamListener{at: at, conns: make(chan net.Conn), shut: make(chan struct{})}
}

func (d *streamListener) take(conn net.Conn) {
	select {
	case d.conns <- conn:
	case <-d.shut:
		conn.Close()
	}
}

func (d *streamListener) Accept() (net.Conn, error) {
	select {
	case conn := <-d.conns:
		return conn, nil
	case <-d.shut:
		return nil, net.ErrClosed
	}
}

func (d *streamListener) Close() error {
	d.once.Do(func() { close(d.shut) })
	return nil
}

func (d *streamListener) Addr() net.Addr { return d }

func (d *streamListener) Network() string { return "tcp" }

func (d *streamListener) String() string { return d.at }

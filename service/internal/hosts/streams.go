//go:build linux

// Streams between hosts, which share one port.

package hosts

import (
	"context"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/proxy"
)

// The names of streams. streamNode is followed by a node's ID, and streamMesh by a name from package peers.
const (
	streamAPI  = "api"
	streamRPC  = "orders"
	streamNode = "node "
	streamMesh = "mesh "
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
		h.listeners[0].Put(conn)
	case what == streamAPI:
		h.listeners[1].Put(conn)
	case isNode:
		h.toNode(node, conn)
	case strings.HasPrefix(what, streamMesh):
		h.serveMesh(what[len(streamMesh):], conn)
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

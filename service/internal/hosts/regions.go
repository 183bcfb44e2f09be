//go:build linux

// Taking the connections of package peers to the leader.

package hosts

import (
	"cmp"
	"context"
	"net"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/peers"
	"github.com/cachesrv/cachesrv/service/internal/proxy"
)

// peerAddress returns where paired regions reach this host, or "".
func (h *Hosts) peerAddress() string {
	own, _, _ := net.SplitHostPort(h.at.Address)
	return peers.AdvertisedAddress(h.o.PeerListen, cmp.Or(h.o.Advertise, own))
}

// deliverToMesh serves a connection on the leader, and closes it when that changes. Without a leader it is closed at
// once, because regions and nodes reconnect.
func (h *Hosts) deliverToMesh(stream string, conn net.Conn) {
	defer conn.Close()
	id := h.member.Leader()
	if id == "" || id == h.member.ID() {
		h.serveMesh(stream, conn)
		return
	}
	to, err := h.member.Stream(id, streamMesh+stream, time.Second)
	if err != nil {
		return
	}
	ctx, stop := h.untilLost(h.ctx, h.replaced(id))
	defer stop()
	context.AfterFunc(ctx, func() { to.Close() })
	proxy.Splice(conn, to)
}

// serveMesh serves a connection if this host is the leader.
func (h *Hosts) serveMesh(stream string, conn net.Conn) {
	defer conn.Close()
	h.mu.Lock()
	r := h.term
	h.mu.Unlock()
	if r != nil {
		r.leader.ServeMesh(stream, conn)
	}
}

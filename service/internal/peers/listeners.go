//go:build linux

// Listeners: the sockets of one host for other regions, and for the nodes that replicate from them.

package peers

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

// The names of connections. streamUpstream is followed by the IDs of a group and a shard, each after a space.
const (
	streamPeer     = "peer"
	streamUpstream = "upstream"
)

// maxConnections limits those of one listener. Each shard of a secondary region needs two.
const maxConnections = 4096

// Listeners are open until Close. Calls of their methods must not overlap.
type Listeners struct {
	log       hclog.Logger
	peer      net.Listener                 // nil if this host does not listen for peers
	upstreams map[string]*upstreamListener // by address
	failing   bool                         // the last Update has failed
	ctx       context.Context
	stop      context.CancelFunc
	deliver   func(stream string, conn net.Conn)
	running   sync.WaitGroup
}

// upstreamListener is the upstream address of one shard.
type upstreamListener struct {
	net.Listener
	stream string
	shard  atomic.Pointer[records.Shard]
}

// Listen opens the listener for peers, unless address is empty. It accepts nothing before Start.
func Listen(address string, log hclog.Logger) (_ *Listeners, err error) {
	l := &Listeners{log: log}
	if address != "" {
		if l.peer, err = net.Listen("tcp", address); err != nil {
			return nil, fmt.Errorf("cannot listen for paired regions: %w", err)
		}
	}
	l.ctx, l.stop = context.WithCancel(context.Background())
	return l, nil
}

// Start passes each connection to deliver, which takes it to Mesh.Serve on the leader and returns when it has ended.
func (l *Listeners) Start(deliver func(stream string, conn net.Conn)) {
	if l.deliver = deliver; l.peer != nil {
		l.start(func() { l.accept(l.peer, streamPeer, func(net.Conn) bool { return true }) })
	}
}

// Update opens and closes upstream addresses to match the records. It returns false if one cannot be opened yet.
func (l *Listeners) Update(caches []*records.Cache) bool {
	wanted := map[string]*upstreamListener{}
	for _, c := range caches {
		for _, sh := range c.Shards {
			if sh.Upstream.Address == "" {
				continue
			}
			address, stream := c.HostPort(sh.Upstream.Address), streamUpstream+" "+c.ID+" "+sh.ID
			u := l.upstreams[address]
			if u == nil || u.stream != stream {
				u = &upstreamListener{stream: stream}
			}
			u.shard.Store(sh)
			wanted[address] = u
		}
	}
	for address, u := range l.upstreams {
		if wanted[address] != u {
			u.Close()
		}
	}
	l.upstreams = wanted
	var failure error
	for address, u := range wanted {
		if u.Listener != nil {
			continue
		}
		var err error
		if u.Listener, err = net.Listen("tcp", address); err != nil {
			delete(wanted, address)
			failure = err
			continue
		}
		l.start(func() { l.accept(u, u.stream, u.admits) })
	}
	if failure != nil && !l.failing {
		l.log.Error("cannot listen for the nodes of a secondary: retrying", "error", failure)
	}
	l.failing = failure != nil
	return !l.failing
}

// Follow calls Update after each commit, until ctx is canceled.
func (l *Listeners) Follow(ctx context.Context, v records.View) {
	for ctx.Err() == nil {
		changed := v.Changed()
		var retry <-chan time.Time
		if !l.Update(v.Groups().All()) {
			retry = time.After(time.Second / 4)
		}
		select {
		case <-changed:
		case <-retry:
		case <-ctx.Done():
		}
	}
}

// admits accepts only the shard's nodes, because a tunnel bypasses the network rules of the primary region.
func (u *upstreamListener) admits(conn net.Conn) bool {
	from := conn.RemoteAddr().(*net.TCPAddr).AddrPort().Addr().Unmap()
	return slices.ContainsFunc(u.shard.Load().Nodes, func(n *records.Node) bool {
		own, _ := netip.ParseAddr(n.Address)
		return own == from
	})
}

// Close closes the listeners and their connections, and waits for deliver to return.
func (l *Listeners) Close() {
	l.stop()
	l.Update(nil)
	if l.peer != nil {
		l.peer.Close()
	}
	l.running.Wait()
}

func (l *Listeners) start(f func()) {
	l.running.Add(1)
	engine.Go("link between regions", l.log, func() {
		defer l.running.Done()
		f()
	})
}

func (l *Listeners) accept(from net.Listener, stream string, admits func(net.Conn) bool) {
	var open atomic.Int32
	for {
		conn, err := from.Accept()
		switch {
		case errors.Is(err, net.ErrClosed):
			return
		case err != nil: // probably out of file descriptors
			time.Sleep(time.Second / 10)
		case !admits(conn) || open.Load() >= maxConnections:
			conn.Close()
		default:
			open.Add(1)
			l.start(func() {
				defer open.Add(-1)
				defer context.AfterFunc(l.ctx, func() { conn.Close() })()
				l.deliver(stream, conn)
			})
		}
	}
}

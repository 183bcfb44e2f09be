//go:build linux

// Gateway: listeners, admission of clients, reloading and draining.

package gateway

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/certs"
	"github.com/cachesrv/cachesrv/engine/redis"
)

// The phases of Gateway.drain.
const (
	running  int32 = iota
	draining       // quiet connections are closed
	evicting       // connections are closed between requests
)

const (
	defaultQuietTime = time.Second
	evictAfter       = 10 * time.Second
	drainLimit       = 45 * time.Second

	maxRefusals  = 128 // handshakes that only serve to report the connection limit
	releaseAfter = 5 * time.Second
	releaseEvery = 64 // closed connections
)

// Gateway serves the endpoints of one cache.
type Gateway struct {
	log          hclog.Logger
	frontend     Frontend
	commands     redis.Passing
	keeper       *certs.Keeper
	started      time.Time
	probeTimeout time.Duration
	holdLimit    time.Duration // how long a request may be retried
	quietTime    time.Duration // how long a connection must be quiet before a drain closes it

	settings   atomic.Pointer[activeSettings]
	loads      atomic.Int64
	topology   atomic.Pointer[topology] // never nil
	refresher  refresher
	scripts    scriptList
	sentBodies scriptBodies
	scanMarks  scanMarks
	penalties  redis.LoginPenalties
	meter      meter
	backlog    atomic.Int64 // the unsent output of all clients
	refusals   atomic.Int32
	drain      atomic.Int32
	closed     atomic.Bool
	release    *time.Timer // returns free memory to the system

	functionsMu sync.Mutex // serializes changes of the function libraries

	mu        sync.Mutex // guards the fields below
	listeners []net.Listener
	clients   map[*Client]struct{}
	serving   sync.WaitGroup // the goroutines of listeners and clients
}

// activeSettings are Settings with what is derived from them.
type activeSettings struct {
	Settings
	networks []netip.Prefix
	nodeTLS  *tls.Config
}

func (s *activeSettings) allows(peer netip.Addr) bool {
	return len(s.networks) == 0 || slices.ContainsFunc(s.networks, func(p netip.Prefix) bool { return p.Contains(peer) })
}

// New returns a gateway without listeners. The nodes need not be running.
func New(s Settings, frontend Frontend, log hclog.Logger) (*Gateway, error) {
	g := &Gateway{
		log: log, frontend: frontend, commands: redis.NewPassing(), keeper: certs.NewKeeper(log), started: time.Now(),
		probeTimeout: defaultProbeTimeout, holdLimit: defaultHoldLimit, quietTime: defaultQuietTime, clients: map[*Client]struct{}{},
	}
	g.release, g.refresher.followUp = g.after(time.Hour, debug.FreeOSMemory), g.after(time.Hour, g.refreshInBackground)
	g.stopTimers()
	g.topology.Store(&topology{ranges: []slotRange{{last: core.SlotCount - 1}}})
	if err := g.Reload(s); err != nil {
		return nil, err
	}
	return g, nil
}

// Reload applies new settings, and reads the certificates again. After an error nothing has changed.
func (g *Gateway) Reload(s Settings) (err error) {
	active := &activeSettings{Settings: s}
	active.MaxClients = cmp.Or(s.MaxClients, defaultMaxClients)
	if active.networks, err = s.check(); err != nil {
		return err
	}
	if s.CAFile != "" {
		if active.nodeTLS, err = (certs.Files{CA: s.CAFile}).Client(); err != nil {
			return err
		}
	}
	commit, err := g.keeper.Prepare(certs.Files{Cert: s.CertFile, Key: s.KeyFile})
	if err != nil {
		return err
	}
	commit()
	if old := g.settings.Swap(active); old != nil && old.ECPUPerSecond != s.ECPUPerSecond {
		g.meter.paidUntil.Store(0)
	}
	g.eachClient(func(c *Client) {
		if !active.allows(c.peer.Addr()) {
			c.disconnect()
		}
	})
	g.refresh()
	g.loads.Add(1)
	return nil
}

// after calls f after a delay.
func (g *Gateway) after(delay time.Duration, f func()) *time.Timer {
	return time.AfterFunc(delay, func() { engine.Go("gateway timer", g.log, f) })
}

// scheduleRelease returns free memory to the system once it has not been called for a while.
func (g *Gateway) scheduleRelease() { g.release.Reset(releaseAfter) }

func (g *Gateway) eachClient(f func(*Client)) {
	g.mu.Lock()
	clients := slices.Collect(maps.Keys(g.clients))
	g.mu.Unlock()
	for _, c := range clients {
		f(c)
	}
}

// Adopt implements sockets.Server.
func (g *Gateway) Adopt(socket *os.File) error {
	l, err := net.FileListener(socket)
	if err != nil {
		return err
	}
	return g.Serve(l)
}

// Withdraw implements sockets.Server. Unlike a node, the gateway keeps the connections that it has accepted there.
func (g *Gateway) Withdraw(address net.Addr) {
	g.closeListeners(func(l net.Listener) bool { return l.Addr().String() == address.String() })
}

func (g *Gateway) closeListeners(matches func(net.Listener) bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.listeners = slices.DeleteFunc(g.listeners, func(l net.Listener) bool {
		if !matches(l) {
			return false
		}
		l.Close()
		return true
	})
}

// Serve starts accepting clients on a TCP listener, and takes ownership of it. It does not block.
func (g *Gateway) Serve(listener net.Listener) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	l, ok := listener.(*net.TCPListener)
	if !ok || g.drain.Load() != running {
		listener.Close()
		return fmt.Errorf("cannot serve %s: it is not a TCP socket, or the gateway is stopping", listener.Addr())
	}
	g.listeners = append(g.listeners, l)
	g.serving.Add(1)
	engine.Go("gateway listener", g.log, func() {
		defer g.serving.Done()
		g.acceptLoop(l, func(conn net.Conn) { g.open(conn.(*net.TCPConn), l.Addr().(*net.TCPAddr)) })
	})
	return nil
}

// acceptLoop returns when the listener is closed.
func (g *Gateway) acceptLoop(l net.Listener, accepted func(net.Conn)) {
	for {
		conn, err := l.Accept()
		switch {
		case err == nil:
			accepted(conn)
		case errors.Is(err, net.ErrClosed):
			return
		default: // for example, no file descriptor is free
			g.log.Warn("cannot accept a connection", "error", err)
			time.Sleep(time.Second)
		}
	}
}

func (g *Gateway) open(conn *net.TCPConn, at *net.TCPAddr) {
	s := g.settings.Load()
	remote, _ := conn.RemoteAddr().(*net.TCPAddr)
	peer := remote.AddrPort()
	peer = netip.AddrPortFrom(peer.Addr().Unmap().WithZone(""), peer.Port())
	socket, err := newClientSocket(g, conn)
	if err != nil || !s.allows(peer.Addr()) || g.closed.Load() {
		g.meter.rejected.Add(1)
		conn.Close()
		return
	}
	c := &Client{g: g, peer: peer, socket: socket, conn: tls.Server(socket, g.keeper.Config())}
	c.reader = slices.Contains(s.ReaderListeners, at.String()) || at.IP.IsUnspecified() && slices.Contains(s.ReaderListeners, ":"+strconv.Itoa(at.Port))
	g.mu.Lock()
	admitted := len(g.clients) < s.MaxClients
	if admitted {
		g.clients[c] = struct{}{}
	}
	g.mu.Unlock()
	if !admitted {
		g.refuse(c)
		return
	}
	c.id = uint64(g.meter.connections.Add(1))
	g.serving.Add(1)
	engine.Go("gateway client", g.log, func() {
		defer func() {
			g.mu.Lock()
			delete(g.clients, c)
			g.mu.Unlock()
			if c.id%releaseEvery == 0 {
				g.scheduleRelease()
			}
			g.serving.Done()
		}()
		c.serve(true)
	})
}

func (g *Gateway) refuse(c *Client) {
	g.meter.rejected.Add(1)
	if g.refusals.Add(1) > maxRefusals {
		g.refusals.Add(-1)
		c.socket.Close()
		return
	}
	engine.Go("gateway refusal", g.log, func() {
		defer g.refusals.Add(-1)
		c.serve(false)
	})
}

// stopAccepting returns a channel that is closed when the last client has gone.
func (g *Gateway) stopAccepting() <-chan struct{} {
	g.drain.CompareAndSwap(running, draining)
	g.closeListeners(func(net.Listener) bool { return true })
	done := make(chan struct{})
	engine.Go("gateway drain", g.log, func() {
		g.serving.Wait()
		close(done)
	})
	return done
}

// Drain stops accepting clients, and closes each connection at a moment when no request is lost, if there is one in time.
// Close must follow.
func (g *Gateway) Drain() {
	done := g.stopAccepting()
	tick := time.NewTicker(g.quietTime / 4)
	defer tick.Stop()
	for began := time.Now(); time.Since(began) < drainLimit; {
		if time.Since(began) > evictAfter {
			g.drain.Store(evicting)
		}
		g.eachClient((*Client).wake)
		select {
		case <-done:
			return
		case <-tick.C:
		}
	}
}

// Close closes all listeners and connections, and waits for the clients' goroutines.
func (g *Gateway) Close() {
	g.closed.Store(true)
	done := g.stopAccepting()
	for waiting := true; waiting; {
		g.eachClient((*Client).disconnect)
		for _, n := range g.topology.Load().nodes {
			n.closeLinks()
		}
		select {
		case <-done:
			waiting = false
		case <-time.After(maxHoldStep): // a client or link may have been opened meanwhile
		}
	}
	g.stopTimers()
}

func (g *Gateway) stopTimers() {
	g.release.Stop()
	g.refresher.followUp.Stop()
}

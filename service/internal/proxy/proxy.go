//go:build linux

// Proxy: every host listens on every cache address, and forwards connections to the host of the node.

package proxy

import (
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

// streamTo begins the name of a stream that carries a client's connection. The server's address and the client's follow.
const streamTo = "to "

// Host is what the proxy needs from the host that it runs on.
type Host interface {
	// Start runs f in a goroutine that the host waits for when it closes.
	Start(name string, f func())
	// Sleep returns early if the host closes.
	Sleep(d time.Duration)
	// Dial opens a named stream to another host.
	Dial(host, stream string) (net.Conn, error)
}

const (
	maxConnections = 10_000           // per host; further connections are closed
	forwardBuffer  = 16 << 10         // per direction
	connectTimeout = 10 * time.Second // how long a client waits for a reachable node
)

// Proxy holds the listeners of one host.
type Proxy struct {
	host  Host
	local *machine.Local
	log   hclog.Logger

	read  map[string]decoded // used only by Caches
	known map[string]bool    // addresses of all caches

	mu    sync.Mutex // guards the fields below
	at    map[string]*listener
	own   map[string]bool // the addresses of local nodes
	conns int
	full  bool // reaching maxConnections has been logged
}

// listener accepts connections at one proxied address.
type listener struct {
	f        *Proxy
	address  string
	listener net.Listener

	mu     sync.Mutex // guards the fields below
	to     []target
	admits func(peer netip.Addr) bool
	moved  chan struct{}       // closed when to changes
	conns  map[net.Conn]target // client connections and their targets
	closed bool
}

// New returns a proxy without listeners.
func New(here *machine.Local, log hclog.Logger, host Host) *Proxy {
	return &Proxy{host: host, local: here, log: log, at: map[string]*listener{}}
}

// Update opens and closes listeners to match the records. self is the ID of this host. It returns false if an address
// cannot be opened yet. Calls must not overlap.
func (f *Proxy) Update(self string, a *records.Replicated) bool {
	return f.arrange(planFor(self, f.Caches(a)), f.access(a))
}

// arrange opens and closes listeners, and closes connections whose route has changed. It returns false if an address
// cannot be opened yet.
func (f *Proxy) arrange(p *plan, may records.NetworkRules) (done bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.own = p.own
	var over []string // addresses that are obsolete, or now belong to a local node
	for address := range f.known {
		if !p.known[address] {
			over = append(over, address)
		}
	}
	f.known = p.known
	for address, one := range f.at {
		if p.to[address] == nil {
			one.close()
			delete(f.at, address)
			if p.own[address] {
				over = append(over, address)
			}
		}
	}
	f.local.CloseEndpoints(over)
	done = true
	for address, to := range p.to {
		admits := func(netip.Addr) bool { return true }
		if of := p.of[address]; p.front[address] {
			admits = may.Admitter(of)
		} else if of != nil {
			admits = may.NodesAdmitter(of)
		}
		if one := f.at[address]; one != nil {
			one.retarget(to, admits)
		} else if err := f.open(address, to, admits); err != nil {
			done = false
		}
	}
	return done
}

func (f *Proxy) open(address string, to []target, admits func(peer netip.Addr) bool) error {
	socket, err := f.local.Sockets.Listen(address)
	if err != nil {
		return err
	}
	l, err := net.FileListener(socket)
	if err != nil {
		return err
	}
	one := &listener{f: f, address: address, listener: l, to: to, admits: admits, moved: make(chan struct{}), conns: map[net.Conn]target{}}
	f.at[address] = one
	f.host.Start("forward of "+address, one.accept)
	return nil
}

func (f *Proxy) Close() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, one := range f.at {
		one.close()
	}
}

// retarget changes the targets and the network rules. It closes the connections to former targets, and those of clients
// that are no longer admitted.
func (o *listener) retarget(to []target, admits func(peer netip.Addr) bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !slices.Equal(o.to, to) {
		close(o.moved)
		o.moved = make(chan struct{})
	}
	o.to, o.admits = to, admits
	for conn, at := range o.conns {
		if at.host != "" && !slices.Contains(to, at) || !o.allowsLocked(conn.RemoteAddr()) {
			conn.Close()
		}
	}
}

func (o *listener) close() {
	o.listener.Close()
	o.mu.Lock()
	defer o.mu.Unlock()
	o.closed = true
	for conn := range o.conns {
		conn.Close()
	}
}

func (o *listener) accept() {
	for {
		conn, err := o.listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil { // probably out of file descriptors
			o.f.host.Sleep(time.Second / 10)
			continue
		}
		if !o.allows(conn.RemoteAddr()) || !o.f.admit() {
			conn.Close()
			continue
		}
		engine.Go("forwarded connection", o.f.log, func() {
			defer o.f.leave()
			o.serve(conn)
		})
	}
}

// allows applies the cache's network rules, because the node does not see the client's address.
func (o *listener) allows(peer net.Addr) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.allowsLocked(peer)
}

func (o *listener) allowsLocked(peer net.Addr) bool {
	at, is := peer.(*net.TCPAddr)
	return is && o.admits(at.AddrPort().Addr())
}

// admit keeps the number of connections bounded.
func (f *Proxy) admit() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.conns >= maxConnections {
		if !f.full {
			f.full = true
			f.log.Warn("too many forwarded connections: refusing connections to caches on other hosts", "there are", f.conns)
		}
		return false
	}
	f.conns++
	return true
}

func (f *Proxy) leave() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.conns--; f.conns < maxConnections*9/10 {
		f.full = false
	}
}

// serve connects a client to a node. It retries while that is unreachable, possibly with another target.
func (o *listener) serve(conn net.Conn) {
	defer func() {
		conn.Close()
		o.mu.Lock()
		defer o.mu.Unlock()
		delete(o.conns, conn)
	}()
	for end := time.Now().Add(connectTimeout); time.Now().Before(end); o.f.host.Sleep(time.Second / 20) {
		at, moved, is := o.choose(conn)
		if !is {
			return
		}
		to := o.dial(at, conn.RemoteAddr().String(), moved)
		if to == nil {
			continue
		}
		if !o.commitTarget(conn, at) { // the route has changed meanwhile
			to.Close()
			continue
		}
		Splice(conn, to)
		return
	}
}

// dial connects to a target. It returns nil on failure, or if the route changes first.
func (o *listener) dial(at target, client string, moved <-chan struct{}) net.Conn {
	reached := make(chan net.Conn)
	engine.Go("connection to a server", o.f.log, func() {
		to, _ := o.f.host.Dial(at.host, streamTo+at.address+" "+client) // nil after an error
		select {
		case reached <- to:
		case <-moved:
			if to != nil {
				to.Close()
			}
		}
	})
	select {
	case to := <-reached:
		return to
	case <-moved:
		return nil
	}
}

// choose returns a random target, and a channel that is closed when the targets change.
func (o *listener) choose(conn net.Conn) (at target, moved <-chan struct{}, is bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.closed || !o.allowsLocked(conn.RemoteAddr()) { // the rules may have changed since it was accepted
		return at, nil, false
	}
	o.conns[conn] = target{}
	return o.to[rand.IntN(len(o.to))], o.moved, true
}

// commitTarget records the target of a client, unless that is no longer valid.
func (o *listener) commitTarget(conn net.Conn, at target) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.closed || !slices.Contains(o.to, at) {
		return false
	}
	o.conns[conn] = at
	return true
}

// ServeStream connects a stream from another host's proxy to a local node.
func (f *Proxy) ServeStream(what string, conn net.Conn) {
	rest, is := strings.CutPrefix(what, streamTo)
	address, from, _ := strings.Cut(rest, " ")
	if !is || !f.serves(address) {
		conn.Close()
		return
	}
	to, err := dialFrom(from, address)
	if err != nil {
		conn.Close()
		return
	}
	Splice(conn, to)
}

// serves reports whether a local node has an address. It waits briefly, because the other host may have applied the
// record earlier.
func (f *Proxy) serves(address string) bool {
	for end := time.Now().Add(time.Second); time.Now().Before(end); f.host.Sleep(time.Second / 50) {
		f.mu.Lock()
		is := f.own[address]
		f.mu.Unlock()
		if is {
			return true
		}
	}
	return false
}

// dialFrom uses the client's address as the source if this host has it too, as with the addresses of nodes, and
// otherwise the target's own.
func dialFrom(from, address string) (conn net.Conn, err error) {
	for _, source := range []string{from, address} {
		at, wrong := netip.ParseAddrPort(source)
		if err = wrong; err != nil {
			continue
		}
		d := net.Dialer{Timeout: time.Second, LocalAddr: &net.TCPAddr{IP: at.Addr().AsSlice()}}
		if conn, err = d.Dial("tcp", address); err == nil {
			return conn, nil
		}
	}
	return nil, err
}

// Splice copies in both directions until both have ended, or one fails.
func Splice(a, b net.Conn) {
	defer a.Close()
	defer b.Close()
	done := make(chan bool, 2)
	carry := func(to, from net.Conn) {
		_, err := io.CopyBuffer(struct{ io.Writer }{to}, struct{ io.Reader }{from}, make([]byte, forwardBuffer))
		half, can := to.(interface{ CloseWrite() error })
		done <- err == nil && can && half.CloseWrite() == nil
	}
	engine.Go("forwarded replies", nil, func() { carry(a, b) })
	engine.Go("forwarded requests", nil, func() { carry(b, a) })
	if <-done {
		<-done
	}
}

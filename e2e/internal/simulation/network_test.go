// The simulated network: TCP connections in memory, with delays, partitions and resets.

package simulation

import (
	"context"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"sync"
	"syscall"
	"time"
)

// filter is what happens to packets from one node to another.
type filter int

const (
	pass   filter = iota
	drop          // they arrive when the filter is gone, as TCP retransmits them
	reject        // the sender gets a reset
)

// route is one direction between two nodes. A nil node is the clients' host, which no filter affects.
type route struct{ from, to *node }

type network struct {
	mu        sync.Mutex // guards what follows, every conn, and the fields of node and process that say so
	rand      *rand.Rand
	nodes     map[string]*node // by the address of each of their ports
	listeners map[string]*listener
	conns     map[*conn]bool
	filters   map[route]filter
	delays    map[route]time.Duration
	changed   chan struct{} // closed by change
}

func newNetwork(seed uint64) *network {
	return &network{rand: rand.New(rand.NewPCG(seed, 1)), nodes: map[string]*node{}, listeners: map[string]*listener{},
		conns: map[*conn]bool{}, filters: map[route]filter{}, delays: map[route]time.Duration{}, changed: make(chan struct{})}
}

// change runs f with the lock held, and wakes all that wait for the network.
func (n *network) change(f func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	f()
	close(n.changed)
	n.changed = make(chan struct{})
	for c := range n.conns {
		c.signal()
	}
}

// open reports whether packets arrive. mu is held.
func (n *network) open(r route) bool {
	return n.filters[r] == pass && (r.from == nil || !r.from.off) && (r.to == nil || !r.to.off)
}

// latency is the time that one packet takes. mu is held.
func (n *network) latency(r route) time.Duration {
	return n.delays[r] + time.Duration(100+n.rand.IntN(900))*time.Microsecond
}

func failure(op string, errno syscall.Errno) error {
	return &net.OpError{Op: op, Net: "tcp", Err: os.NewSyscallError(op, errno)}
}

// dial connects a process, or a client if that is nil, to an address.
func (n *network) dial(ctx context.Context, from *process, address string) (net.Conn, error) {
	for waited := false; ; {
		n.mu.Lock()
		r, changed := route{from.owner(), n.nodes[address]}, n.changed
		answered := r.to != nil && !from.isPaused() && !r.to.off && (n.filters[r] == reject || n.open(r) && n.open(route{r.to, r.from}))
		if dead := from != nil && from.dead; dead || answered && waited {
			defer n.mu.Unlock()
			l := n.listeners[address]
			switch {
			case dead:
				return nil, net.ErrClosed
			case l == nil || n.filters[r] == reject:
				return nil, failure("connect", syscall.ECONNREFUSED)
			}
			return n.connect(from, l), nil
		}
		var roundTrip <-chan time.Time
		if answered {
			roundTrip = time.After(n.latency(r) + n.latency(route{r.to, r.from}))
		}
		n.mu.Unlock()
		select {
		case <-roundTrip:
			waited = true
		case <-changed:
		case <-ctx.Done():
			return nil, &net.OpError{Op: "dial", Net: "tcp", Err: os.ErrDeadlineExceeded}
		}
	}
}

// connect makes both ends of a connection. mu is held.
func (n *network) connect(from *process, l *listener) *conn {
	source := &net.TCPAddr{IP: net.IPv4(127, 9, 9, 9), Port: 40000 + len(n.conns)}
	if from != nil {
		source.IP = net.ParseIP(from.ip)
	}
	near := &conn{net: n, process: from, local: source, wake: make(chan struct{}, 1)}
	far := &conn{net: n, process: l.process, local: l.addr, wake: make(chan struct{}, 1), peer: near}
	near.peer = far
	n.conns[near], n.conns[far] = true, true
	l.backlog <- far
	return near
}

type listener struct {
	net     *network
	process *process
	addr    *net.TCPAddr
	backlog chan *conn // closed with the listener
}

func (n *network) listen(p *process, address string) (net.Listener, error) {
	addr, err := net.ResolveTCPAddr("tcp", address)
	if err != nil {
		return nil, err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if p.dead || n.listeners[address] != nil {
		return nil, failure("bind", syscall.EADDRINUSE)
	}
	l := &listener{net: n, process: p, addr: addr, backlog: make(chan *conn, 64)}
	n.listeners[address], n.nodes[address] = l, p.node
	return l, nil
}

func (l *listener) Addr() net.Addr { return l.addr }

func (l *listener) Accept() (net.Conn, error) {
	if c, ok := <-l.backlog; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}

func (l *listener) Close() error {
	l.net.mu.Lock()
	defer l.net.mu.Unlock()
	l.close()
	return nil
}

func (l *listener) close() {
	if l.net.listeners[l.addr.String()] == l {
		delete(l.net.listeners, l.addr.String())
		close(l.backlog)
		for c := range l.backlog {
			c.close()
		}
	}
}

// disconnect closes the sockets of a process, as the kernel does when it exits. After a power cut, what the process
// has sent and is still on its way never arrives. mu is held.
func (n *network) disconnect(p *process, powerCut bool) {
	p.dead, p.paused = true, false
	for _, l := range n.listeners {
		if l.process == p {
			l.close()
		}
	}
	for c := range n.conns {
		if c.process == p {
			if powerCut {
				c.peer.in = nil
			}
			c.close()
		}
	}
}

// segment is the data of one write, or the end of the stream if that is nil.
type segment struct {
	data    []byte
	sent    time.Time
	arrives time.Time
}

// conn is one end of a connection. Writes never block.
type conn struct {
	net     *network
	process *process // nil: a client's
	local   *net.TCPAddr
	peer    *conn
	wake    chan struct{}
	timer   *time.Timer // the reader's

	in            []segment
	deadline      time.Time // for reading
	lastSent      time.Time // when the peer wrote what was read last
	closed, reset bool
}

func (c *conn) signal() {
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

func (c *conn) outbound() route { return route{c.process.owner(), c.peer.process.owner()} }

func (c *conn) Read(p []byte) (int, error) {
	for {
		n, wait, err := c.tryRead(p)
		switch {
		case n > 0 || err != nil:
			return n, err
		case wait == 0:
			<-c.wake
			continue
		case c.timer == nil:
			c.timer = time.NewTimer(wait)
		default:
			c.timer.Reset(wait)
		}
		select {
		case <-c.wake:
			c.timer.Stop()
		case <-c.timer.C:
		}
	}
}

// tryRead returns data, an error, or how long to wait for either; 0: until signal.
func (c *conn) tryRead(p []byte) (n int, wait time.Duration, err error) {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	now := time.Now()
	if !c.deadline.IsZero() {
		wait = c.deadline.Sub(now)
	}
	switch {
	case c.closed:
		return 0, 0, net.ErrClosed
	case c.reset:
		return 0, 0, failure("read", syscall.ECONNRESET)
	case !c.deadline.IsZero() && wait <= 0:
		return 0, 0, &net.OpError{Op: "read", Net: "tcp", Err: os.ErrDeadlineExceeded}
	case len(c.in) == 0 || !c.net.open(c.peer.outbound()) || c.process.isPaused() || c.peer.process.heldBack(c.in[0].sent):
		return 0, wait, nil
	}
	s := &c.in[0]
	if left := s.arrives.Sub(now); left > 0 {
		if wait == 0 || left < wait {
			wait = left
		}
		return 0, wait, nil
	}
	if s.data == nil {
		return 0, 0, io.EOF
	}
	n, c.lastSent = copy(p, s.data), s.sent
	if s.data = s.data[n:]; len(s.data) == 0 {
		c.in = c.in[1:]
	}
	return n, 0, nil
}

func (c *conn) Write(p []byte) (int, error) {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	if c.net.filters[c.outbound()] == reject && !c.reset && !c.closed {
		c.reset = true
		c.signal()
	}
	switch {
	case c.closed:
		return 0, net.ErrClosed
	case c.reset:
		return 0, failure("write", syscall.ECONNRESET)
	case len(p) > 0:
		c.send(append([]byte(nil), p...))
	}
	return len(p), nil
}

func (c *conn) send(data []byte) {
	if now := time.Now(); !c.peer.closed {
		c.peer.in = append(c.peer.in, segment{data, now, now.Add(c.net.latency(c.outbound()))})
		if len(c.peer.in) == 1 {
			c.peer.signal()
		}
	}
}

func (c *conn) Close() error {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	c.close()
	return nil
}

func (c *conn) close() {
	if !c.closed {
		c.closed, c.in = true, nil
		delete(c.net.conns, c)
		c.send(nil)
		c.signal()
	}
}

func (c *conn) SetReadDeadline(t time.Time) error {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	c.deadline = t
	c.signal()
	return nil
}

func (c *conn) SetDeadline(t time.Time) error    { return c.SetReadDeadline(t) }
func (c *conn) SetWriteDeadline(time.Time) error { return nil }
func (c *conn) LocalAddr() net.Addr              { return c.local }
func (c *conn) RemoteAddr() net.Addr             { return c.peer.local }

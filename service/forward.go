//go:build linux

// forwards: every address of the service's caches is there on every host. Where the server itself is elsewhere, connections are forwarded to its host.

package service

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

	"github.com/cachesrv/cachesrv/engine"
)

// The tables from which forwards are made.
const (
	tableGroups   = "groups"
	tableClusters = "clusters"
)

const (
	mostForwarded  = 10_000           // connections at a host; more are closed
	forwardBuffer  = 16 << 10         // of each direction
	forwardPatient = 10 * time.Second // for a server that can be reached
)

// forwards belong to a host.
type forwards struct {
	h *Hosts

	read  map[string]decoded // records; they belong to run, and so does
	known map[string]bool    // addresses of all caches

	mu    sync.Mutex // guards what follows
	at    map[string]*forward
	own   map[string]bool // at which servers of this host are found
	conns int
	full  bool // which has been logged
}

// forward is one address at which this host accepts for others.
type forward struct {
	f        *forwards
	address  string
	listener net.Listener

	mu     sync.Mutex // guards what follows
	to     []target
	admits func(peer netip.Addr) bool
	moved  chan struct{}       // closed when to changes
	conns  map[net.Conn]target // of clients; the target is what they are connected to
	shut   bool
}

func newForwards(h *Hosts) *forwards { return &forwards{h: h, at: map[string]*forward{}} }

// run follows what is agreed.
func (f *forwards) run() {
	again := time.After(0)
	for {
		select {
		case <-f.h.quit:
			return
		case <-f.h.news:
			if err := f.h.writeFiles(); err != nil {
				f.h.log.Error("cannot write the files shared by all hosts", "error", err)
			}
		case <-again:
		}
		a := f.h.state()
		if again = nil; !f.arrange(planFor(f.h.member.ID(), f.caches(a)), f.access(a)) {
			again = time.After(time.Second / 4)
		}
	}
}

// arrange opens and closes addresses, and ends connections to servers that are not to be reached there any more. false: an address cannot be opened yet.
func (f *forwards) arrange(p *plan, may access) (done bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.own = p.own
	var over []string // a server of this host is to have them, or nobody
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
	f.h.here.free(over)
	done = true
	for address, to := range p.to {
		of := p.of[address]
		admits := func(peer netip.Addr) bool { return of == nil || may.admits(of, peer) }
		if one := f.at[address]; one != nil {
			one.point(to, admits)
		} else if err := f.open(address, to, admits); err != nil {
			done = false
		}
	}
	return done
}

func (f *forwards) open(address string, to []target, admits func(peer netip.Addr) bool) error {
	socket, err := f.h.here.sockets.at(address)
	if err != nil {
		return err
	}
	l, err := net.FileListener(socket)
	if err != nil {
		return err
	}
	one := &forward{f: f, address: address, listener: l, to: to, admits: admits, moved: make(chan struct{}), conns: map[net.Conn]target{}}
	f.at[address] = one
	f.h.start("forward of "+address, one.accept)
	return nil
}

func (f *forwards) close() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, one := range f.at {
		one.close()
	}
}

// point has new connections go to other servers, and ends the old ones.
func (o *forward) point(to []target, admits func(peer netip.Addr) bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !slices.Equal(o.to, to) {
		close(o.moved)
		o.moved = make(chan struct{})
	}
	o.to, o.admits = to, admits
	for conn, at := range o.conns {
		if at.host != "" && !slices.Contains(to, at) {
			conn.Close()
		}
	}
}

func (o *forward) close() {
	o.listener.Close()
	o.mu.Lock()
	defer o.mu.Unlock()
	o.shut = true
	for conn := range o.conns {
		conn.Close()
	}
}

func (o *forward) accept() {
	for {
		conn, err := o.listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil { // no file descriptors, most likely
			o.f.h.pause(time.Second / 10)
			continue
		}
		if !o.lets(conn.RemoteAddr()) || !o.f.admit() {
			conn.Close()
			continue
		}
		engine.Go("forwarded connection", o.f.h.log, func() {
			defer o.f.leave()
			o.carry(conn)
		})
	}
}

// lets somebody in by the rules of the server, which does not see who it is.
func (o *forward) lets(peer net.Addr) bool {
	at, err := netip.ParseAddrPort(peer.String())
	o.mu.Lock()
	admits := o.admits
	o.mu.Unlock()
	return err == nil && admits(at.Addr())
}

// admit keeps the number of connections bounded.
func (f *forwards) admit() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.conns >= mostForwarded {
		if !f.full {
			f.full = true
			f.h.log.Warn("too many forwarded connections: refusing connections to caches on other hosts", "there are", f.conns)
		}
		return false
	}
	f.conns++
	return true
}

func (f *forwards) leave() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.conns--; f.conns < mostForwarded*9/10 {
		f.full = false
	}
}

// carry connects a client to a server. While that cannot be reached, the client waits, and may get another one.
func (o *forward) carry(conn net.Conn) {
	defer func() {
		conn.Close()
		o.mu.Lock()
		defer o.mu.Unlock()
		delete(o.conns, conn)
	}()
	for end := time.Now().Add(forwardPatient); time.Now().Before(end); o.f.h.pause(time.Second / 20) {
		at, moved, is := o.choose(conn)
		if !is {
			return
		}
		to := o.reach(at, conn.RemoteAddr().String(), moved)
		if to == nil {
			continue
		}
		if !o.reached(conn, at) { // the server has lost its place meanwhile
			to.Close()
			continue
		}
		join(conn, to)
		return
	}
}

// reach connects to a server, nil if it does not answer, or has lost its place before it does.
func (o *forward) reach(at target, client string, moved <-chan struct{}) net.Conn {
	reached := make(chan net.Conn)
	engine.Go("connection to a server", o.f.h.log, func() {
		to, _ := o.f.h.member.Stream(at.host, streamTo+at.address+" "+client, time.Second) // nil after an error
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

// choose gives one of the targets, and what is closed when they change.
func (o *forward) choose(conn net.Conn) (at target, moved <-chan struct{}, is bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.shut {
		return at, nil, false
	}
	o.conns[conn] = target{}
	return o.to[rand.IntN(len(o.to))], o.moved, true
}

// reached notes where a client is connected to.
func (o *forward) reached(conn net.Conn, at target) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.shut || !slices.Contains(o.to, at) {
		return false
	}
	o.conns[conn] = at
	return true
}

// come connects somebody at another host to a server here.
func (f *forwards) come(what string, conn net.Conn) {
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
	join(conn, to)
}

// serves tells whether a server of this host has an address. It may be that the other host knows that a bit earlier than this one.
func (f *forwards) serves(address string) bool {
	for end := time.Now().Add(time.Second); time.Now().Before(end); f.h.pause(time.Second / 50) {
		f.mu.Lock()
		is := f.own[address]
		f.mu.Unlock()
		if is {
			return true
		}
	}
	return false
}

// dialFrom has the server see the client's address where that is one of this machine too, as those of nodes are, and its own address otherwise.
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

// join carries bytes both ways until both sides have said all, or one of them is gone.
func join(a, b net.Conn) {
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

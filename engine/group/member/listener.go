// The control port: listeners, the handshake, and the dispatch of incoming connections.

package member

import (
	"context"
	"crypto/tls"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/group"
)

// protocol is the version of the protocol between members. Both sides must have the same.
const protocol = 1

// ControlPort derives the control port from the client port, so that it needs no configuration: 10000 above, or 10000
// below if that is out of range.
func ControlPort(port int) int {
	if port+10000 > 65535 {
		return port - 10000
	}
	return port + 10000
}

// greeting is the first message of the connecting side.
type greeting struct {
	Protocol int
	Version  string // of the program, for error messages
	Group    string
	From     string `json:",omitempty"` // the sender's id
	Door     int    `json:",omitempty"` // the sender's control port
	To       string // the intended recipient; "": any
	Within   string `json:",omitempty"` // see Options.Within; "": any
	Raft     bool   // the connection carries Raft traffic
	Cast     bool   `json:",omitempty"` // it carries broadcasts
	Stream   string `json:",omitempty"` // it is for the server: see Options.Stream

	Boot       string      `json:",omitempty"` // of From
	Level      int         `json:",omitempty"` // see group.Level
	Generation string      `json:",omitempty"` // see recover.go
	Stop       *group.Stop `json:",omitempty"` // see Member.Stopped
	Known      []string    `json:",omitempty"` // without To: see Member.knownIDs
}

// welcome is the reply to a greeting.
type welcome struct {
	Error    string
	ID, Boot string
	Met      map[string]string `json:",omitempty"` // last known addresses of other members, if there is no Raft leader
	Within   string            `json:",omitempty"` // this member's log, if the sender is still in the log that it replaced

	Level      int         `json:",omitempty"`
	Generation string      `json:",omitempty"`
	Stop       *group.Stop `json:",omitempty"`
	Known      []string    `json:",omitempty"` // if the greeting has them
}

// callTimeout is the timeout for another member's greeting or reply.
const callTimeout = time.Second

// maxGreetingTimeout caps the timeout of a greeting, even for calls whose reply may take longer.
const maxGreetingTimeout = 2 * callTimeout

// controlListener owns the control port's listeners and tracks all control connections.
type controlListener struct {
	m     *Member
	port  int
	lists []net.Listener

	dials    context.Context // of outgoing connections; ends with the member, so that a stop waits for no timeout
	endDials context.CancelFunc

	mu    sync.Mutex // guards what follows
	conns map[net.Conn]*Link
	shut  bool
}

// Link is a connection between this member and another one.
type Link struct {
	Peer     string // its id; "": not identified yet
	Incoming bool
	Since    time.Time
}

// Links returns the open connections, except those whose peer is not identified.
func (m *Member) Links() (list []Link) {
	m.listener.mu.Lock()
	defer m.listener.mu.Unlock()
	for _, l := range m.listener.conns {
		if l.Peer != "" && l.Peer != m.id {
			list = append(list, *l)
		}
	}
	slices.SortFunc(list, func(a, b Link) int { return a.Since.Compare(b.Since) })
	return list
}

// openListener binds the control port, but accepts no connections yet.
func openListener(m *Member) (*controlListener, error) {
	d := &controlListener{m: m, port: m.o.Door, conns: map[net.Conn]*Link{}}
	d.dials, d.endDials = context.WithCancel(context.Background())
	if d.port == 0 {
		d.port = ControlPort(m.o.Port)
	}
	var last error
	for _, host := range m.o.Listen {
		host, optional := strings.CutPrefix(host, "-")
		network, host := config.HostOf(host)
		l, err := m.o.System.Listen(network, net.JoinHostPort(host, strconv.Itoa(d.port)))
		if err != nil && !optional {
			d.close()
			return nil, fmt.Errorf("the group's control port (the client port plus 10000): %w", err)
		}
		if last = err; err == nil {
			d.lists = append(d.lists, l)
		}
	}
	if len(d.lists) == 0 {
		return nil, fmt.Errorf("the group's control port %d cannot be opened anywhere: %w", d.port, last)
	}
	return d, nil
}

func (d *controlListener) open() {
	for _, l := range d.lists {
		d.m.start("control port", func() { d.accept(l) })
	}
}

func (d *controlListener) accept(l net.Listener) {
	for {
		conn, err := l.Accept()
		switch {
		case errors.Is(err, net.ErrClosed):
			return
		case err != nil: // most likely out of file descriptors
			d.m.rest(tick)
			continue
		}
		engine.Go("control connection", d.m.log, func() { d.greet(conn) })
	}
}

// keep tracks an incoming or outgoing connection, so that it is closed with the member. It returns false if the member
// is closed already.
func (d *controlListener) keep(conn net.Conn, peer string, incoming bool) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.conns[conn] = &Link{peer, incoming, time.Now()}
	return !d.shut
}

func (d *controlListener) end(conn net.Conn) {
	_ = conn.Close()
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.conns, conn)
}

func (d *controlListener) close() {
	d.endDials()
	for _, l := range d.lists {
		_ = l.Close()
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.shut = true
	for conn := range d.conns {
		_ = conn.Close()
	}
}

// greet runs the handshake of an incoming connection, and then serves it or rejects it with a reason.
func (d *controlListener) greet(raw net.Conn) {
	m := d.m
	if !d.keep(raw, "", true) {
		d.end(raw)
		return
	}
	_ = raw.SetDeadline(time.Now().Add(callTimeout))
	conn := tls.Server(raw, m.o.Keys.Accept)
	var g greeting
	if err := read(conn, &g); err != nil {
		m.log.Debug("Rejected a connection to the control port", "from", raw.RemoteAddr().String(), "error", err)
		d.end(raw)
		return
	}
	w := welcome{ID: m.id, Boot: m.boot, Error: m.refusal(&g), Level: group.Level, Generation: m.generation, Stop: m.stopNotice()}
	if host, _, err := net.SplitHostPort(raw.RemoteAddr().String()); err == nil && g.Group == m.o.Group {
		m.sighted(g.From, group.Sighting{Boot: g.Boot, Level: g.Level, Stop: g.Stop})
		if at := net.JoinHostPort(host, strconv.Itoa(g.Door)); g.Generation > m.generation && m.isOwnGreeting(&g) || m.isMistakenFounder(&g) {
			m.supersede(g.Generation, at)
		}
	}
	if m.met.welcomes(raw, &g); m.consensus.leader() == "" {
		w.Met = m.met.all()
	}
	if g.Known != nil {
		w.Known = m.knownIDs()
	}
	if g.Within != "" && g.Within == m.left {
		w.Within = m.within
	}
	if err := write(conn, &w); err != nil || w.Error != "" {
		d.end(raw)
		return
	}
	_ = raw.SetDeadline(time.Time{})
	d.keep(raw, g.From, true)
	if g.Stream != "" {
		d.hand(raw, conn, g.Stream)
		return
	}
	switch {
	case g.Raft:
		if err := m.consensus.wire.serve(conn); !errors.Is(err, io.EOF) {
			m.log.Debug("A Raft connection was closed", "member", g.From, "error", err)
		}
	case g.Cast:
		m.hear(conn)
	default:
		m.serve(conn)
	}
	d.end(raw)
	if g.Raft {
		m.consensus.ended(g.From)
	}
}

// trackedConn is a connection with a callback on Close.
type trackedConn struct {
	net.Conn
	closed func()
}

func (c trackedConn) Close() error {
	err := c.Conn.Close()
	c.closed()
	return err
}

// refusal returns why a greeting is rejected, "" if it is accepted.
func (m *Member) refusal(g *greeting) string {
	switch {
	case g.Protocol != protocol:
		return fmt.Sprintf("cachesrv %s and %s cannot be in one group: they speak versions %d and %d of its protocol", g.Version, m.o.Version, g.Protocol, protocol)
	case g.Group != m.o.Group:
		return fmt.Sprintf("this is a member of the group %q, not of %q", m.o.Group, g.Group)
	case g.To != "" && g.To != m.id, g.Within != "" && g.Within != m.within:
		return errOther.Error()
	case g.Known != nil && !m.isOwnGreeting(g):
		return errForeignGroup.Error()
	case g.Generation != m.generation:
		return errGeneration.Error()
	case g.Raft && m.refused.Load():
		return errTwin.Error()
	case g.Raft:
		if err := m.outdated(&group.Member{Level: g.Level}); err != nil {
			return err.Error()
		}
	}
	return ""
}

var errClosing = errors.New("this member is closing")

var errOther = errors.New("another member is at this address")

// dial connects to the member with an id ("": any) at a control address. The welcome comes from the member that
// responded, even if that is a different one.
func (m *Member) dial(to, address string, raft bool, timeout time.Duration) (net.Conn, *welcome, error) {
	return m.connect(&greeting{Protocol: protocol, Version: m.o.Version, Group: m.o.Group, Within: m.within, To: to, Raft: raft}, address, timeout)
}

func (m *Member) connect(g *greeting, address string, timeout time.Duration) (net.Conn, *welcome, error) {
	g.From, g.Boot, g.Door = m.id, m.boot, m.listener.port
	g.Level, g.Generation, g.Stop = group.Level, m.generation, m.stopNotice()
	if g.To == "" {
		g.Known = m.knownIDs()
	}
	ctx, cancel := context.WithTimeout(m.listener.dials, timeout)
	defer cancel()
	raw, err := m.o.System.Dial(ctx, "", address)
	if err != nil {
		return nil, nil, err
	}
	if !m.listener.keep(raw, g.To, false) {
		m.listener.end(raw)
		return nil, nil, errClosing
	}
	_ = raw.SetDeadline(time.Now().Add(timeout))
	conn := tls.Client(raw, m.o.Keys.Dial)
	w := &welcome{}
	if err = write(conn, g); err == nil {
		err = read(conn, w)
	}
	if w.ID != "" { // even if it is not the intended member
		m.met.note(w.ID, address)
		m.met.hear(w.Met)
		m.sighted(w.ID, group.Sighting{Boot: w.Boot, Level: w.Level, Stop: w.Stop})
	}
	if m.isForeignWelcome(g, w, address) {
		w.Error = errForeignGroup.Error()
	}
	if w.Error == errGeneration.Error() && w.Generation > m.generation {
		m.supersede(w.Generation, address)
	}
	if w.Within != "" {
		m.desert(address, w.Within)
	}
	if err == nil && w.Error != "" {
		err = errors.New(w.Error)
	}
	if err != nil {
		m.listener.end(raw)
		return nil, w, err
	}
	_ = raw.SetDeadline(time.Time{})
	return trackedConn{conn, func() { m.listener.end(raw) }}, w, nil
}

// desert records that other members have moved to a new log. This member accepts no more writes, regardless of which
// members remain in the old log.
func (m *Member) desert(at, within string) {
	m.mu.Lock()
	known := m.deserted
	m.deserted = true
	m.publish()
	m.mu.Unlock()
	if !known && m.o.Deserted != nil {
		m.o.Deserted(at, m.within, within)
	}
}

// control returns the address of a member's control port, "" if it is unknown.
func control(o *group.Member) string {
	if o.Lost() {
		return ""
	}
	port := o.Control
	if port == 0 {
		port = ControlPort(o.Port)
	}
	return net.JoinHostPort(o.Host, strconv.Itoa(port))
}

// maxMessageSize is the size limit of a message. A group's state takes a few hundred bytes per member.
const maxMessageSize = 1 << 20

// write sends a message as JSON, after a four-byte length.
func write(w io.Writer, message any) error {
	text, err := json.Marshal(message)
	if err != nil {
		return err
	}
	_, err = w.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(text))), text...))
	return err
}

func read(r io.Reader, message any) error {
	var head [4]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return err
	}
	n := int64(binary.BigEndian.Uint32(head[:]))
	if n > maxMessageSize {
		return fmt.Errorf("a message of %d bytes", n)
	}
	text, err := io.ReadAll(io.LimitReader(r, n)) // allocates only as data arrives
	if err != nil {
		return err
	}
	return json.Unmarshal(text, message)
}

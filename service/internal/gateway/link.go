//go:build linux

// link: a connection to a node.

package gateway

import (
	"bytes"
	"crypto/tls"
	"errors"
	"net"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/internal/replies"
	"github.com/cachesrv/cachesrv/service/internal/machine"
)

const (
	defaultProbeTimeout = 2 * time.Second // for connecting, and for the gateway's own requests
	stallTimeout        = 3 * time.Second // a client's request that gets no reply for this long triggers a refresh
)

// linkMode is what a client uses a link for.
type linkMode uint8

const (
	toPrimary linkMode = iota
	toReplica
	forMessages // subscriptions; always RESP3
)

// link belongs to one goroutine: that of its client, or the holder of node.mu. Any goroutine may close it.
type link struct {
	node   *node
	mode   linkMode
	socket *nodeSocket
	conn   net.Conn // socket, or TLS over it
	closed atomic.Bool

	in      readBuffer // the pump's, if there is one
	scanner replies.Scanner
	frames  chan []byte // the replies that the pump has read; nil without a pump
	done    chan struct{}

	out      []byte
	halted   bool      // the node has refused a request, and runs none until RESUME
	resuming bool      // the next reply is that of RESUME
	failed   bool      // no more replies will come
	lost     []byte    // after a failure: the reply for the unanswered calls, or nil if they can be sent again
	used     time.Time // when it was last chosen for a round
	armed    time.Time // when the deadline was last set
	round    uint64    // the last round that has used it

	leaving atomic.Bool // SUNSUBSCRIBE is in flight, so its confirmation does not mean that a slot has moved
}

// nodeSocket is the connection below TLS, which cannot continue after a write has timed out.
type nodeSocket struct {
	net.Conn
	stalled func() // if set, it is called when the deadline passes, and the deadline is then extended
}

func (s *nodeSocket) Read(p []byte) (int, error) {
	for {
		if n, err := s.Conn.Read(p); n > 0 || !s.extend(err) {
			return n, err
		}
	}
}

func (s *nodeSocket) Write(p []byte) (sent int, err error) {
	for {
		n, err := s.Conn.Write(p[sent:])
		if sent += n; !s.extend(err) {
			return sent, err
		}
	}
}

func (s *nodeSocket) extend(err error) bool {
	if err == nil || s.stalled == nil || !errors.Is(err, os.ErrDeadlineExceeded) {
		return false
	}
	s.stalled()
	return s.SetDeadline(time.Now().Add(stallTimeout)) == nil
}

// dial connects to a node, logs in as the service, and sends the encoded setup commands. An error reply to one of them
// is returned as a replyError.
func (g *Gateway) dial(n *node, mode linkMode, setup ...[]byte) (*link, error) {
	s := g.settings.Load()
	var conn net.Conn
	var err error
	if dialer := (net.Dialer{Timeout: g.probeTimeout}); n.Socket != "" {
		err = machine.WithSocketPath(filepath.Dir(n.Socket), filepath.Base(n.Socket), func(path string) (err error) {
			conn, err = dialer.Dial("unix", path)
			return err
		})
	} else {
		if s.SourceAddress != "" {
			dialer.LocalAddr = &net.TCPAddr{IP: net.ParseIP(s.SourceAddress)}
		}
		conn, err = dialer.Dial("tcp", n.Address)
	}
	if err != nil {
		return nil, err
	}
	l := &link{node: n, mode: mode, socket: &nodeSocket{Conn: conn}, done: make(chan struct{})}
	if l.conn = l.socket; n.Socket == "" && s.nodeTLS != nil {
		l.conn = tls.Client(l.socket, s.nodeTLS)
	}
	n.track(l, true)
	capability := "gateway"
	if mode == toReplica {
		capability = "gateway-reader"
	}
	commands := append([][]byte{changelog.AppendText(nil, "AUTH", s.User, s.Secret), changelog.AppendText(nil, "CLIENT", "CAPA", capability)}, setup...)
	if _, err := l.exchange(commands...); err != nil {
		l.close()
		return nil, err
	}
	return l, nil
}

// exchange sends encoded commands and returns the last reply, or the first error. It takes at most probeTimeout. The
// reply is valid until the link's next use.
func (l *link) exchange(commands ...[]byte) (reply []byte, err error) {
	if err := l.socket.SetDeadline(time.Now().Add(l.node.g.probeTimeout)); err != nil {
		return nil, err
	}
	if _, err := l.conn.Write(bytes.Join(commands, nil)); err != nil {
		return nil, err
	}
	for range commands {
		if reply, err = l.readFrame(); err != nil {
			return nil, err
		}
		if err := errorOf(reply); err != nil {
			return nil, err
		}
	}
	return reply, l.socket.SetDeadline(time.Time{})
}

func (l *link) readFrame() ([]byte, error) {
	for {
		in := l.in.bytes()
		if n, err := l.scanner.Next(in); err != nil || n > 0 {
			l.in.consume(n)
			return in[:n], err
		}
		if err := l.in.fill(l.conn); err != nil {
			return nil, err
		}
	}
}

// read returns the next reply, which is valid until the next read.
func (l *link) read() ([]byte, error) {
	if l.frames == nil {
		return l.readFrame()
	}
	if frame, ok := <-l.frames; ok {
		return frame, nil
	}
	return nil, net.ErrClosed
}

// pump starts a goroutine that reads the link until it closes. It passes RESP3 pushes to push, which must not keep
// them, and all other replies to read.
func (l *link) pump(c *Client, push func(l *link, frame []byte)) {
	l.frames = make(chan []byte, 1)
	engine.Go("gateway pushes", c.g.log, func() {
		defer func() {
			close(l.frames)
			l.close()
			c.wake()
		}()
		for {
			frame, err := l.readFrame()
			if err != nil {
				return
			}
			if frame[0] == '>' {
				push(l, frame)
			} else {
				select {
				case l.frames <- bytes.Clone(frame):
				case <-l.done:
					return
				}
			}
			if cap(l.in.data) > batchBuffer {
				l.in.trim()
			}
		}
	})
}

// flush sends out. It reports whether the node may have received any of it.
func (l *link) flush(now time.Time, blocks bool) (sent bool, err error) {
	switch {
	case l.frames != nil: // the pump must not wake for a deadline
	case blocks:
		l.armed, err = time.Time{}, l.socket.SetDeadline(time.Time{})
	case now.Sub(l.armed) > stallTimeout/3:
		l.armed, err = now, l.socket.SetDeadline(now.Add(stallTimeout))
	}
	n := 0
	if err == nil {
		n, err = l.conn.Write(l.out)
	}
	if l.out = l.out[:0]; cap(l.out) > batchBuffer {
		l.out = nil
	}
	return n > 0, err
}

// stale reports whether the node has closed a link that has no request in flight.
func (l *link) stale() bool {
	if l.closed.Load() || l.frames != nil {
		return l.closed.Load()
	}
	raw, err := l.socket.Conn.(syscall.Conn).SyscallConn()
	ready := 0
	if err == nil {
		err = raw.Control(func(fd uintptr) { ready, _ = unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 0) })
	}
	return err != nil || ready > 0
}

// hangUp ends a blocking command. A reply that the node has already sent can still be read.
func (l *link) hangUp() { _ = l.socket.Conn.(interface{ CloseWrite() error }).CloseWrite() }

func (l *link) close() {
	if !l.closed.Swap(true) {
		l.socket.Close()
		close(l.done)
		l.node.track(l, false)
	}
}

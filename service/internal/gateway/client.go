//go:build linux

// Client: one connection, its read loop, and its links to nodes.

package gateway

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/engine"
)

const (
	handshakeTimeout = 10 * time.Second
	lingerTimeout    = time.Second
	trimAfter        = time.Second // buffers that have grown are released at this interval
	maxPushBacklog   = 32 << 20    // a client that is further behind with its messages is disconnected, as in Redis
	maxReadAhead     = 1 << 20     // of the input behind a blocking command
)

// Client is the connection of one client. Its exported methods are for its Session.
type Client struct {
	g      *Gateway
	id     uint64
	peer   netip.AddrPort
	reader bool // it has connected to the reader endpoint
	socket *clientSocket
	conn   *tls.Conn

	serving   atomic.Bool          // the handshake is complete
	ending    atomic.Bool          // it is being closed, so nothing is retried
	blockedOn atomic.Pointer[link] // the link of its blocking command

	// These belong to the client's goroutine.
	hooks         sessionHooks // nil if the session has none
	in            readBuffer
	out           []byte
	received      time.Time // when the last input arrived
	trimDue       bool      // a timer will wake it to release its buffers
	batch         batch
	rounds        uint64
	links         []*link
	readsReplicas bool

	mu       sync.Mutex // guards the fields below, and orders pushes with replies
	busy     bool       // requests are being handled, so pushes are deferred
	deferred []byte
}

// sessionHooks is implemented by a Session that keeps state on its links.
type sessionHooks interface {
	// connect opens a link with the session's identity and options.
	connect(n *node, mode linkMode) (*link, error)
	// dropped is called when a link has been closed and removed.
	dropped(l *link)
	// maintain is called between requests after a wake. An error closes the connection.
	maintain() error
	// engaged reports whether closing the connection would cut a transaction.
	engaged() bool
	close()
}

// serve runs the connection to its end.
func (c *Client) serve(admitted bool) {
	defer c.socket.Close()
	ctx, cancel := context.WithTimeout(context.Background(), handshakeTimeout)
	err := c.conn.HandshakeContext(ctx)
	cancel()
	if err != nil {
		c.g.log.Debug("TLS handshake failed", "client", c.peer, "error", err)
		return
	}
	if !admitted {
		c.transmit([]byte(c.g.frontend.Refusal))
	} else if err := c.serveRequests(); !errors.Is(err, io.EOF) {
		c.g.log.Debug("closing a connection", "client", c.peer, "reason", err)
	}
	// Closing with unread input would reset the connection, and discard replies that the client has not read.
	_ = c.conn.CloseWrite()
	c.socket.awaitSent()
	if c.socket.CloseWrite() == nil && c.socket.SetReadDeadline(time.Now().Add(lingerTimeout)) == nil {
		_, _ = io.Copy(io.Discard, c.socket.TCPConn)
	}
}

func (c *Client) serveRequests() error {
	c.readsReplicas, c.received = c.reader, time.Now()
	session := c.g.frontend.Open(c)
	defer func() {
		c.serving.Store(false)
		if c.ending.Store(true); c.hooks != nil {
			c.hooks.close()
		}
		for _, l := range c.links {
			l.close()
		}
	}()
	if c.serving.Store(true); c.g.drain.Load() != running {
		c.wake()
	}
	for {
		had := len(c.in.bytes())
		err := c.in.fill(c.conn)
		switch {
		case err == nil:
			c.g.meter.bytesIn.Add(int64(len(c.in.bytes()) - had))
			c.received = time.Now()
			c.setBusy(true)
			if err = c.feed(session); c.g.drain.Load() != running {
				c.received = time.Now() // a client whose request was held is not quiet
			}
		case errors.Is(err, os.ErrDeadlineExceeded):
			c.setBusy(true)
			err = c.maintain()
		}
		c.setBusy(false)
		if err == nil && c.ending.Load() {
			err = net.ErrClosed
		}
		if err != nil {
			return err
		}
		if !c.trimDue && cap(c.in.data)+cap(c.out)+cap(c.batch.requests) > 4*smallBuffer {
			c.scheduleTrim()
		}
	}
}

func (c *Client) feed(session Session) error {
	for len(c.in.bytes()) > 0 && !c.ending.Load() {
		taken, err := session.Feed(c.in.bytes())
		if c.in.consume(taken); err != nil || taken == 0 {
			return err
		}
	}
	return nil
}

// wake makes the client's goroutine call maintain before it next reads from the socket. Any goroutine may call it.
func (c *Client) wake() {
	if c.serving.Load() {
		_ = c.socket.SetReadDeadline(time.Unix(1, 0))
	}
}

var errDrained = errors.New("the gateway is stopping")

// maintain brings the client up to date with what other goroutines have changed.
func (c *Client) maintain() error {
	if err := c.socket.SetReadDeadline(time.Time{}); err != nil {
		return err
	}
	if phase := c.g.drain.Load(); phase != running {
		quiet := time.Since(c.received) >= c.g.quietTime && len(c.in.bytes()) == 0
		if (quiet || phase == evicting) && (c.hooks == nil || !c.hooks.engaged()) {
			return errDrained
		}
	}
	t := c.g.topology.Load()
	c.dropLinks(func(l *link) bool { return l.closed.Load() || !slices.Contains(t.nodes, l.node) })
	c.trim()
	if c.hooks != nil {
		return c.hooks.maintain()
	}
	return nil
}

func (c *Client) scheduleTrim() {
	c.trimDue = true
	c.g.after(trimAfter, c.wake)
	c.g.scheduleRelease()
}

func (c *Client) trim() {
	if !c.trimDue {
		return
	}
	c.in.trim()
	c.trimDue, c.out, c.batch = false, nil, batch{}
	for _, l := range c.links {
		if l.out = nil; l.frames == nil {
			l.in.trim()
		}
	}
}

// disconnect closes the connection from any goroutine.
func (c *Client) disconnect() {
	c.interrupt()
	c.socket.Close()
}

// interrupt ends the client's blocking command and its retries.
func (c *Client) interrupt() {
	c.ending.Store(true)
	if l := c.blockedOn.Load(); l != nil {
		l.hangUp()
	}
}

// whileBlocked runs f, which waits for a blocking command. Meanwhile it reads from the client, to end the command if the
// client disconnects. It returns what it has read, which the caller must put behind the remaining input. That has
// unparsed bytes, and reading stops when both together reach maxReadAhead.
func (c *Client) whileBlocked(unparsed int, f func()) []byte {
	var (
		ahead    readBuffer
		finished atomic.Bool
		woken    bool
		done     = make(chan struct{})
	)
	engine.Go("gateway blocked client", c.g.log, func() {
		defer close(done)
		for unparsed+len(ahead.bytes()) < maxReadAhead && !finished.Load() {
			if c.g.drain.Load() == evicting {
				c.interrupt()
			}
			if err := ahead.fill(c.conn); errors.Is(err, os.ErrDeadlineExceeded) {
				woken = true
				_ = c.socket.SetReadDeadline(time.Time{})
			} else if err != nil {
				c.interrupt()
				return
			}
		}
	})
	c.setBusy(false)
	f()
	c.setBusy(true)
	finished.Store(true)
	c.wake()
	if <-done; woken {
		c.wake()
	}
	c.g.meter.bytesIn.Add(int64(len(ahead.bytes())))
	return ahead.bytes()
}

// linkTo returns the client's link to a node, connecting if necessary.
func (c *Client) linkTo(n *node, mode linkMode, now time.Time) (*link, error) {
	for _, l := range c.links {
		if l.node != n || l.mode != mode {
			continue
		}
		if l.round == c.rounds || !l.closed.Load() && (now.Sub(l.used) < checkAfter || !l.stale()) {
			l.round, l.used = c.rounds, now
			return l, nil
		}
		c.dropLinks(func(other *link) bool { return other == l })
		break
	}
	if n.mayHaveRestarted() {
		if c.g.refresh(); !n.state.Load().up {
			return nil, errUnavailable
		}
	}
	var l *link
	var err error
	if c.hooks != nil {
		l, err = c.hooks.connect(n, mode)
	} else {
		l, err = c.g.dial(n, mode)
	}
	if err != nil {
		c.g.log.Debug("cannot connect to a node", "node", n.Address, "error", err)
		return nil, err
	}
	if l.frames == nil {
		l.socket.stalled = func() { c.g.refresh() }
	}
	l.round, l.used = c.rounds, now
	c.links = append(c.links, l)
	return l, nil
}

// rejectedError is the error of a link that a node has refused to open for this client, so that retrying is useless.
type rejectedError struct{ error }

func rejected(err error) bool { return errors.As(err, &rejectedError{}) }

// dropLinks closes and removes the links for which drop returns true.
func (c *Client) dropLinks(drop func(*link) bool) {
	c.links = slices.DeleteFunc(c.links, func(l *link) bool {
		if !drop(l) {
			return false
		}
		if l.close(); c.hooks != nil {
			c.hooks.dropped(l)
		}
		return true
	})
}

func (c *Client) flush() {
	c.transmit(c.out)
	c.out = c.out[:0]
}

// transmit sends bytes from the client's goroutine.
func (c *Client) transmit(p []byte) {
	if len(p) > batchBuffer && !c.trimDue {
		c.scheduleTrim()
	}
	c.writeTLS(p)
}

func (c *Client) writeTLS(p []byte) {
	if len(p) == 0 {
		return
	}
	c.g.meter.bytesOut.Add(int64(len(p)))
	if _, err := c.conn.Write(p); err != nil {
		c.disconnect()
	}
}

// setBusy brackets the handling of requests. An invalidation must not overtake the reply that it invalidates, so pushes
// that arrive meanwhile are sent at the end, behind the replies.
func (c *Client) setBusy(busy bool) {
	if !busy {
		c.flush()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.busy = busy; !busy {
		c.writeTLS(c.deferred)
		c.deferred = nil
	}
}

// writeDeferred moves the deferred pushes to the output. The batch must be empty.
func (c *Client) writeDeferred() {
	c.mu.Lock()
	pushes := c.deferred
	c.deferred = nil
	c.mu.Unlock()
	c.Write(pushes)
}

// push sends a message that is not a reply, unless the link that it came from has been dropped. Any goroutine may call it.
func (c *Client) push(from *link, frame []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case from != nil && from.closed.Load():
	case len(c.deferred) > maxPushBacklog || c.socket.behind(maxPushBacklog):
		c.disconnect()
	case c.busy:
		c.deferred = append(c.deferred, frame...)
	default:
		c.writeTLS(frame)
	}
}

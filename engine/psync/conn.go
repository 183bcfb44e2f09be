// Conn: the connection to a primary, with timeouts and byte counts.

package psync

import (
	"bufio"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/internal/replies"
)

// readAhead is the size of the read buffer, in which Transfer searches for the end marker.
const readAhead = 256 << 10

// longestLine bounds a single-line reply.
const longestLine = 16 << 10

// Conn is a connection to a primary. One goroutine reads; any may write.
type Conn struct {
	net.Conn
	Began    time.Time
	timeout  func() time.Duration
	in       *bufio.Reader
	lastRead atomic.Int64 // time of the last read, Unix ns
	received atomic.Int64 // bytes
	sent     atomic.Int64

	mu sync.Mutex // serializes writes
}

// New wraps a connection. A read or write fails when it takes longer than timeout returns.
func New(conn net.Conn, timeout func() time.Duration) *Conn {
	c := &Conn{Conn: conn, Began: time.Now(), timeout: timeout}
	c.in = bufio.NewReaderSize((*timedReader)(c), readAhead)
	c.lastRead.Store(time.Now().UnixNano())
	return c
}

// timedReader reads from the network with a deadline.
type timedReader Conn

func (l *timedReader) Read(b []byte) (int, error) {
	if err := l.SetReadDeadline(time.Now().Add(l.timeout())); err != nil {
		return 0, err
	}
	n, err := l.Conn.Read(b)
	if n > 0 {
		l.lastRead.Store(time.Now().UnixNano())
		l.received.Add(int64(n))
	}
	return n, err
}

// Read returns as soon as any data is available.
func (c *Conn) Read(b []byte) (int, error) { return c.in.Read(b) }

// Write sends one message without interleaving it with others.
func (c *Conn) Write(b []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.SetWriteDeadline(time.Now().Add(c.timeout())); err != nil {
		return 0, err
	}
	n, err := c.Conn.Write(b)
	c.sent.Add(int64(n))
	return n, err
}

// Heard returns the time at which data was last received.
func (c *Conn) Heard() time.Time { return time.Unix(0, c.lastRead.Load()) }

// Received returns the number of bytes received.
func (c *Conn) Received() int64 { return c.received.Load() }

// Sent returns the number of bytes sent.
func (c *Conn) Sent() int64 { return c.sent.Load() }

var errLongLine = errors.New("unterminated reply from the primary: it does not use the replication protocol")

// line reads one line. It skips empty ones, which a primary sends as keepalives.
func (c *Conn) line() (string, error) {
	for {
		r := replies.Reader{In: c.in, Budget: longestLine}
		text, err := r.Line()
		if errors.Is(err, replies.ErrTooLong) {
			return "", errLongLine
		}
		if err != nil || text != "" {
			return text, err
		}
	}
}

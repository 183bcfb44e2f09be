// Conn: reading with patience, writing by several.

package psync

import (
	"bufio"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/engine/internal/replies"
)

// readAhead is how much is read at once. Transfer searches it for the end of the data.
const readAhead = 256 << 10

// longestLine bounds an answer in one line.
const longestLine = 16 << 10

// Conn is a connection to a primary. One goroutine reads; any may write.
type Conn struct {
	net.Conn
	Began    time.Time
	patience func() time.Duration
	in       *bufio.Reader
	heard    atomic.Int64 // when something came last, Unix ns
	received atomic.Int64 // bytes
	sent     atomic.Int64

	mu sync.Mutex // held for one message
}

// New is a connection that is given up when nothing comes, or nothing is taken, for as long as patience says.
func New(conn net.Conn, patience func() time.Duration) *Conn {
	c := &Conn{Conn: conn, Began: time.Now(), patience: patience}
	c.in = bufio.NewReaderSize((*listener)(c), readAhead)
	c.heard.Store(time.Now().UnixNano())
	return c
}

// listener reads from the network.
type listener Conn

func (l *listener) Read(b []byte) (int, error) {
	if err := l.SetReadDeadline(time.Now().Add(l.patience())); err != nil {
		return 0, err
	}
	n, err := l.Conn.Read(b)
	if n > 0 {
		l.heard.Store(time.Now().UnixNano())
		l.received.Add(int64(n))
	}
	return n, err
}

// Read gives what comes next, as soon as there is something.
func (c *Conn) Read(b []byte) (int, error) { return c.in.Read(b) }

// Write sends one message whole.
func (c *Conn) Write(b []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.SetWriteDeadline(time.Now().Add(c.patience())); err != nil {
		return 0, err
	}
	n, err := c.Conn.Write(b)
	c.sent.Add(int64(n))
	return n, err
}

// Heard is when something came last, Received how many bytes have come, Sent how many went out.
func (c *Conn) Heard() time.Time { return time.Unix(0, c.heard.Load()) }

// Received is explained at Heard.
func (c *Conn) Received() int64 { return c.received.Load() }

// Sent is explained at Heard.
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

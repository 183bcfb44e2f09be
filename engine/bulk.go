// Bulk: much data for one connection, sent by who has it and not by the connection's loop.

package engine

import (
	"bytes"
	"errors"
	"fmt"
	"time"
)

const (
	bulkPiece = 64 << 10               // one system call sends at most so much: a loop that wakes up may have to wait for its end
	bulkAhead = 1 << 20                // where the loop sends after all, so much waits for it
	bulkLook  = 100 * time.Millisecond // how often is looked whether a client that takes nothing is still wanted
)

// Bulk is an io.Writer to a connection for what is long, as all the server's data: who writes sends it himself and waits until the system has taken it. Were it left to the
// loop, its other clients would wait for a million bytes at a time. From the first Write to Close nobody else may send anything to the connection. Where
// there are no loops, the connection's owner sends after all.
type Bulk struct {
	conn     *Conn
	patience time.Duration   // ErrSlow after so long in which the client took nothing
	stop     <-chan struct{} // ErrStopped when it is closed
	fd       int             // a descriptor of its own, since the owner may close the connection at any time; -1 before the first Write
	records  []byte          // of the piece that is being sent, with TLS
	torn     bool            // half a piece was sent: whatever came behind it would not be understood
}

// Bulk begins one. It is to be closed.
func (c *Conn) Bulk(patience time.Duration, stop <-chan struct{}) *Bulk {
	return &Bulk{conn: c, patience: patience, stop: stop, fd: -1}
}

// Write implements io.Writer. After an error the connection is of no more use.
func (b *Bulk) Write(p []byte) (sent int, err error) {
	c := b.conn
	switch {
	case isClosed(b.stop):
		return 0, ErrStopped
	case len(p) == 0:
		return 0, nil
	}
	if c.fd < 0 {
		if err := c.AwaitRoom(bulkAhead, b.patience, b.stop); err != nil {
			return 0, err
		}
		if !c.Push(bytes.Clone(p)) {
			return 0, ErrGone
		}
		return len(p), nil
	}
	if b.fd < 0 {
		if err := b.begin(); err != nil {
			return 0, err
		}
	}
	for sent < len(p) {
		piece := p[sent:min(sent+bulkPiece, len(p))]
		if err := b.pass(piece); err != nil {
			b.torn = true
			return sent, err
		}
		sent += len(piece)
		c.bytesOut.Add(int64(len(piece)))
	}
	return sent, nil
}

// pass sends a piece, sealed if the connection is.
func (b *Bulk) pass(piece []byte) (err error) {
	if s := b.conn.tls; s != nil {
		if b.records, err = s.Seal(b.records[:0], piece); err != nil {
			return fmt.Errorf("%w: %w", ErrGone, err)
		}
		piece = b.records
	}
	for since := time.Now(); len(piece) > 0; {
		if b.conn.Killed() {
			return ErrGone
		}
		n, err := sendWaiting(b.fd, piece, bulkLook)
		switch {
		case err != nil:
			return fmt.Errorf("%w: %w", ErrGone, err)
		case n > 0:
			piece, since = piece[n:], time.Now()
		case time.Since(since) > b.patience:
			return ErrSlow
		case isClosed(b.stop):
			return ErrStopped
		}
	}
	return nil
}

// begin waits until all has been sent that others have left for the connection, which comes first.
func (b *Bulk) begin() error {
	c, since := b.conn, time.Now()
	for quiet := make(chan bool, 1); ; {
		if err := c.AwaitRoom(1, b.patience, b.stop); err != nil {
			return err
		}
		if !c.Post(func(w *Worker) { // its last replies have left the loop's outbox by then
			is := c.out == nil && len(w.Out) == 0
			if is && c.tls != nil {
				c.tls.lent.Store(true)
			}
			quiet <- is
		}) {
			return ErrGone
		}
		for asked := true; asked; {
			select {
			case is := <-quiet:
				if is {
					return b.open()
				}
				asked = false
			case <-time.After(bulkLook):
				if c.Killed() {
					return ErrGone
				}
			case <-b.stop:
				return ErrStopped
			}
		}
		if time.Since(since) > b.patience {
			return ErrSlow
		}
	}
}

func (b *Bulk) open() error {
	b.conn.mu.Lock()
	defer b.conn.mu.Unlock()
	if b.conn.gone {
		return ErrGone
	}
	if b.fd = dupSocket(b.conn.fd); b.fd < 0 {
		return errors.New("no file descriptor available for sending")
	}
	return nil
}

// Close lets others send again, behind all that was written.
func (b *Bulk) Close() {
	if b.fd >= 0 {
		closeSocket(b.fd)
		b.fd = -1
	}
	if s := b.conn.tls; s != nil && !b.torn {
		s.lent.Store(false)
	}
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

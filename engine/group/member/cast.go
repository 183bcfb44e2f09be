// Casts: broadcasts to the other members, outside Raft. Messages may be lost, but are not reordered.

package member

import (
	"bufio"
	"encoding/binary"
	"io"
	"net"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/engine/group"
)

// casts holds the recipients of messages, each with its own connection and goroutine.
type casts struct {
	mu sync.Mutex // guards to; locked before a cast's mu
	to map[string]*cast
}

// cast is the send queue of one member.
type cast struct {
	mu    sync.Mutex // guards what follows
	wait  []byte
	ready chan struct{}
}

const (
	maxCastQueue = 64 << 20        // queue limit per member, in bytes; further messages are dropped
	idleCast     = 5 * time.Minute // idle timeout of a connection
	castBuffer   = 64 << 10
)

// Cast sends a message to the given members, except this one. It does not block.
func (m *Member) Cast(message []byte, to []group.Member) {
	for _, o := range to {
		if o.ID != m.id && !o.Arbiter {
			m.castTo(o.ID, message)
		}
	}
}

func (m *Member) castTo(id string, message []byte) {
	m.casts.mu.Lock()
	defer m.casts.mu.Unlock()
	c := m.casts.to[id]
	if c == nil {
		select {
		case <-m.quit:
			return
		default:
		}
		c = &cast{ready: make(chan struct{}, 1)}
		m.casts.to[id] = c
		m.start("messages to a member", func() { m.send(id, c) })
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.wait)+len(message) <= maxCastQueue {
		c.wait = append(binary.BigEndian.AppendUint32(c.wait, uint32(len(message))), message...)
	}
	wake(c.ready)
}

func (c *cast) take(into []byte) (wait []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	wait, c.wait = c.wait, into[:0]
	return wait
}

// send delivers messages to a member until the connection times out idle, or the member is unreachable.
func (m *Member) send(id string, c *cast) {
	var conn net.Conn
	defer func() {
		m.casts.mu.Lock()
		if m.casts.to[id] == c {
			delete(m.casts.to, id)
		}
		m.casts.mu.Unlock()
		if conn != nil {
			_ = conn.Close()
		}
	}()
	var spare []byte
	idle := time.NewTimer(idleCast)
	defer idle.Stop()
	for {
		select {
		case <-m.quit:
			return
		case <-idle.C:
			if m.endCast(id, c) {
				return
			}
			continue
		case <-c.ready:
		}
		idle.Reset(idleCast)
		wait := c.take(spare)
		if conn == nil {
			_, s := m.Agreed().Group(id)
			o := s.Find(id)
			if o == nil {
				return
			}
			if conn = m.dialCast(o); conn == nil {
				return
			}
		}
		_ = conn.SetWriteDeadline(time.Now().Add(10 * callTimeout))
		if _, err := conn.Write(wait); err != nil {
			return
		}
		if spare = wait; cap(spare) > castBuffer {
			spare = nil
		}
	}
}

// endCast removes a cast if its queue is empty.
func (m *Member) endCast(id string, c *cast) bool {
	m.casts.mu.Lock()
	defer m.casts.mu.Unlock()
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.wait) > 0 {
		return false
	}
	delete(m.casts.to, id)
	return true
}

// dialCast connects to a member, or returns nil. It retries after a timeout, since a live member may be slow.
func (m *Member) dialCast(o *group.Member) net.Conn {
	for begin := time.Now(); ; {
		conn, w, err := m.connect(&greeting{Protocol: protocol, Version: m.o.Version, Group: m.o.Group, Within: m.within, To: o.ID, Cast: true}, control(o), callTimeout)
		if err == nil {
			return conn
		}
		if !slow(w, err) || time.Since(begin) > 10*callTimeout || m.closing() {
			return nil
		}
	}
}

// hear receives the messages of a connection.
func (m *Member) hear(conn net.Conn) {
	r := bufio.NewReaderSize(conn, castBuffer)
	var buffer []byte
	for {
		var head [4]byte
		if _, err := io.ReadFull(r, head[:]); err != nil {
			return
		}
		n := int(binary.BigEndian.Uint32(head[:]))
		if n > maxCastQueue {
			return
		}
		buffer = buffer[:0]
		for len(buffer) < n { // allocates only as data arrives
			at := len(buffer)
			buffer = append(buffer, make([]byte, min(n-at, castBuffer))...)
			if _, err := io.ReadFull(r, buffer[at:]); err != nil {
				return
			}
		}
		if m.o.Hear != nil {
			m.o.Hear(buffer)
		}
		if cap(buffer) > 16*castBuffer {
			buffer = nil
		}
	}
}

// How connections begin: with TLS, without, or as the client likes. Ports that were opened without TLS can change over while clients are connected.

package engine

import (
	"io"
	"net"
)

// greeting is what clients of an address speak. It never changes.
type greeting struct {
	config TLSConfig // nil: no TLS
	plain  bool      // they may do without, as everybody does where there is none
}

func (g *greeting) secure() bool { return g.config != nil }

// chosen tells that only the client's first byte says what it speaks.
func (g *greeting) chosen() bool { return g.secure() && g.plain }

var inClear = &greeting{plain: true}

// Encrypt has clients speak TLS at TCP addresses that were opened without; nil is never more. With plain they may go on without it; else those who do have their connections closed.
func (s *Server) Encrypt(config TLSConfig, plain bool) {
	now := &greeting{config, plain || config == nil}
	s.greets.Store(now)
	if now.plain {
		return
	}
	s.eachConn(func(c *Conn) {
		if c.tls == nil && c.from != nil && s.greeting(c.from) == now {
			c.kill(onlyTLS)
		}
	})
}

const onlyTLS = "TLS is now required"

func (s *Server) greeting(l *listener) *greeting {
	if l.own.secure() {
		return &l.own
	}
	if l.path == "" && !l.inside {
		if g := s.greets.Load(); g != nil {
			return g
		}
	}
	return inClear
}

// handshakeRecord is the first byte of every TLS connection, and of no request.
const handshakeRecord = 22

// told is a connection whose first byte was read to know what it speaks.
type told struct {
	net.Conn
	first []byte
}

func (t *told) Read(p []byte) (int, error) {
	if len(t.first) > 0 && len(p) > 0 {
		n := copy(p, t.first)
		t.first = t.first[n:]
		return n, nil
	}
	return t.Conn.Read(p)
}

// hear waits for the first byte of a client.
func (h *handshakes) hear(conn net.Conn) (*told, error) {
	t := &told{conn, make([]byte, 1)}
	if !h.watch(conn) {
		return t, net.ErrClosed
	}
	defer h.forget(conn)
	_, err := io.ReadFull(conn, t.first)
	return t, err
}

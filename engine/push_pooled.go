// Large messages in reused memory.

package engine

import "github.com/cachesrv/cachesrv/engine/internal/buffer"

// Compose makes a message of the bytes that encode appends to a buffer with room for size. The caller may send it to
// connections of this server, and must then call Release. A large buffer is reused after the last connection has sent it.
func (s *Server) Compose(size int, encode func(b []byte) []byte) *Message {
	m := NewMessage(encode(s.pool.Get(size)))
	if size >= buffer.MinSize {
		m.pooled = s
		m.hold(s)
	}
	return m
}

// Release gives up the reference that Compose returned: the caller must not use the message again. It does nothing for
// nil, and for a message from NewMessage.
func (m *Message) Release() {
	if m != nil && m.pooled != nil {
		m.letGo(m.pooled)
	}
}

// CopyMessage is Compose for a copy of b.
func (s *Server) CopyMessage(b []byte) *Message {
	return s.Compose(len(b), func(to []byte) []byte { return append(to, b...) })
}

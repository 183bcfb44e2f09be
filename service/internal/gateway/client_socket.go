//go:build linux

// clientSocket: a client's TCP connection, with a bounded backlog of unsent output.

package gateway

import (
	"bytes"
	"errors"
	"net"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/cachesrv/cachesrv/engine"
)

// Many clients send a whole pipeline before they read a reply, so requests are served while output is pending. A client
// may always have minBacklog pending, and up to maxBacklog while all clients together have less than totalBacklog.
const (
	minBacklog   = 1 << 20
	maxBacklog   = 128 << 20
	totalBacklog = 256 << 20

	sendTimeout = time.Minute // a client that accepts none of its backlog for this long is disconnected
)

// clientSocket is the connection below TLS. Its Write blocks only while the backlog is full.
type clientSocket struct {
	*net.TCPConn
	g   *Gateway
	raw syscall.RawConn

	mu       sync.Mutex // guards the fields below
	progress sync.Cond
	backlog  [][]byte
	pending  int   // bytes in backlog or being sent; a sender goroutine runs while it is not 0
	err      error // ends all further writes

	tryWrite func(fd uintptr) // advances unsent as far as the kernel accepts it; a field, so that Write does not allocate
	unsent   []byte
}

func newClientSocket(g *Gateway, conn *net.TCPConn) (*clientSocket, error) {
	raw, err := conn.SyscallConn()
	s := &clientSocket{TCPConn: conn, g: g, raw: raw}
	s.progress.L = &s.mu
	s.tryWrite = func(fd uintptr) {
		if n, err := unix.Write(int(fd), s.unsent); err == nil {
			s.unsent = s.unsent[n:]
		} else if !errors.Is(err, unix.EAGAIN) && !errors.Is(err, unix.EINTR) {
			s.err = err
		}
	}
	return s, err
}

func (s *clientSocket) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.err == nil && s.full() {
		s.progress.Wait()
	}
	rest := p
	if s.err == nil && s.pending == 0 {
		s.unsent = p
		if err := s.raw.Control(s.tryWrite); err != nil {
			s.err = err
		}
		rest, s.unsent = s.unsent, nil
	}
	if s.err != nil {
		return 0, s.err
	}
	if len(rest) > 0 {
		if s.pending == 0 {
			engine.Go("gateway output", s.g.log, s.send)
		}
		s.backlog = append(s.backlog, bytes.Clone(rest))
		s.pending += len(rest)
		s.g.backlog.Add(int64(len(rest)))
	}
	return len(p), nil
}

// full reports whether writes have to wait. s.mu is held.
func (s *clientSocket) full() bool {
	return s.pending > maxBacklog || s.pending > minBacklog && s.g.backlog.Load() > totalBacklog
}

// behind reports whether the client has more output pending than a limit, or than it may have.
func (s *clientSocket) behind(limit int) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.pending > limit || s.full()
}

// send writes the backlog until it is empty.
func (s *clientSocket) send() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for len(s.backlog) > 0 {
		record, err := s.backlog[0], s.err
		s.backlog[0], s.backlog = nil, s.backlog[1:]
		if err == nil {
			s.mu.Unlock()
			if err = s.TCPConn.SetWriteDeadline(time.Now().Add(sendTimeout)); err == nil {
				_, err = s.TCPConn.Write(record)
			}
			if err != nil {
				s.Close()
			}
			s.mu.Lock()
		}
		s.err = err
		s.pending -= len(record)
		s.g.backlog.Add(-int64(len(record)))
		s.progress.Broadcast()
	}
	s.backlog = nil
	_ = s.TCPConn.SetWriteDeadline(time.Time{}) // stops the timer
}

// SetWriteDeadline does nothing: TLS sets a deadline in the past when it closes, which would discard the backlog.
func (s *clientSocket) SetWriteDeadline(time.Time) error { return nil }

// awaitSent returns when the backlog has been sent, or cannot be.
func (s *clientSocket) awaitSent() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.pending > 0 {
		s.progress.Wait()
	}
}

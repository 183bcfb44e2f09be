// TLS on an epoll loop: the handshake in a goroutine of its own, everything behind it by the loop, as for other connections.

package engine

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"os"

	"golang.org/x/sys/unix"

	"github.com/cachesrv/cachesrv/engine/sealed"
)

// sealPiece is how many bytes of replies are sealed at once, in four full records. What the kernel does not take of them is the only
// thing that is kept twice.
const sealPiece = 64 << 10

// shaker is a socket in its handshake, when the runtime's poller has it.
type shaker struct {
	*os.File
	local, remote net.Addr
}

func (s shaker) LocalAddr() net.Addr  { return s.local }
func (s shaker) RemoteAddr() net.Addr { return s.remote }

// shake does the handshake, if the client wants one, and hands the connection to the loop that has a place for it.
func (f *fleet) shake(from *listener, greet *greeting, fd int, peer netip.AddrPort, home *loop) {
	srv := f.srv
	conn := shaker{os.NewFile(uintptr(fd), "connection"), from.addr, net.TCPAddrFromAddrPort(peer)}
	given, placed := false, !greet.plain
	defer func() {
		conn.Close()
		if placed {
			srv.shakes.leave()
		}
		if given {
			return
		}
		srv.count.Add(-1)
		home.conns.Add(-1)
		home.tell(func(*thread) {}) // it may be waiting for its last connection
	}()
	var s *sealed.Session
	wants, err := true, error(nil)
	if greet.chosen() {
		if wants, err = srv.shakes.asked(conn); wants {
			srv.shakes.take()
			placed = true
		}
	}
	if err == nil && wants {
		s, err = srv.shakes.run(conn, greet.config)
	}
	if err == nil {
		fd, err = detached(conn.File)
	}
	if err != nil {
		if wants { // else it has hung up without a word
			srv.shakes.failed(conn.remote, err)
		}
		return
	}
	var session *secure
	cost := int64(0)
	if wants {
		srv.tally.handshakes.Add(1)
		session, cost = &secure{Session: s, name: nameOf(s.Conn().ConnectionState())}, secureCost
		s.Detach()
	}
	c := srv.newConn(from, peer, fd, home, srv.now())
	c.tls = session
	srv.addBuffers(cost)
	if given = f.table.set(fd, c); !given {
		// newConn was counted as accepted: it leaves at once.
		closeSocket(fd)
		srv.addBuffers(-cost)
		srv.tally.closed.Add(1)
		srv.log.Error("socket descriptor exceeds the server's limit", "fd", fd)
		return
	}
	c.mu.Lock()
	c.mail()
	c.mu.Unlock()
}

// asked waits until a client has said something, and tells whether that is a TLS handshake. It is not taken from the socket.
func (h *handshakes) asked(conn shaker) (bool, error) {
	if !h.watch(conn) {
		return false, net.ErrClosed
	}
	defer h.forget(conn)
	raw, err := conn.SyscallConn()
	if err != nil {
		return false, err
	}
	first, n := make([]byte, 1), 0
	var failed error
	err = raw.Read(func(fd uintptr) bool {
		n, _, failed = unix.Recvfrom(int(fd), first, unix.MSG_PEEK)
		return failed != unix.EAGAIN && failed != unix.EINTR
	})
	if err = errors.Join(err, failed); err == nil && n == 0 {
		err = io.EOF
	}
	return err == nil && first[0] == handshakeRecord, err
}

// detached takes the socket away from the runtime's poller: a second number stays when the file is closed.
func detached(file *os.File) (fd int, err error) {
	raw, err := file.SyscallConn()
	if err != nil {
		return -1, err
	}
	if ctl := raw.Control(func(s uintptr) { fd, err = unix.FcntlInt(s, unix.F_DUPFD_CLOEXEC, 0) }); ctl != nil {
		return -1, ctl
	}
	return fd, os.NewSyscallError("fcntl", err)
}

// unseal reads records and decrypts them into room. more: the kernel or the session may hold more. n may be 0 without an error.
func (t *thread) unseal(l *loop, c *Conn, room []byte) (n int, more bool, err error) {
	s := c.tls
	if s.Holds() {
		n, err = s.Open(room, nil)
		return n, true, err
	}
	if t.records == nil {
		t.records = make([]byte, readBuffer)
	}
	for {
		k, e := recv(c.fd, t.records)
		l.reads++
		switch {
		case again(e):
			return n, n > 0 && c.eof, nil
		case e != 0 && n > 0:
			return n, true, nil // the next read finds the connection closed
		case e != 0:
			return 0, false, e
		case k == 0:
			s.Ended()
		}
		opened, err := s.Open(room[n:], t.records[:k])
		if n += opened; n > 0 && err != nil {
			return n, true, nil //nolint:nilerr // the session reports it again
		}
		if k < len(t.records) || s.Holds() || opened == 0 || len(room) <= readBuffer || n == len(room) { // else a large request goes on
			return n, k == len(t.records) || k == 0 || c.eof || s.Holds(), err
		}
	}
}

// sendSealed is sendAll for TLS. Bytes count as sent when all records up to theirs are: so c.out is there as long as any are left.
func (l *loop) sendSealed(c *Conn, out []byte) (sent int, err error) {
	s := c.tls
	if len(s.rest) > 0 {
		k, e := l.push(c, s.rest)
		if s.rest = s.rest[k:]; len(s.rest) > 0 || e != nil {
			return 0, e
		}
		sent, s.rest, s.claimed = s.claimed, nil, 0
	}
	for sent < len(out) {
		piece := out[sent:min(sent+sealPiece, len(out))]
		if l.sealed == nil {
			l.sealed = make([]byte, 0, sealPiece+8*sealed.Overhead)
		}
		records, err := s.Seal(l.sealed[:0], piece)
		if err != nil {
			return sent, err
		}
		l.sealed = records[:0]
		k, err := l.push(c, records)
		if err != nil {
			return sent, err
		}
		if k < len(records) {
			s.rest, s.claimed = append([]byte(nil), records[k:]...), len(piece)
			break
		}
		sent += len(piece)
	}
	c.bytesOut.Store(c.bytesOut.Load() + int64(sent))
	return sent, nil
}

// push sends as much of p as the kernel takes.
func (l *loop) push(c *Conn, p []byte) (sent int, err error) {
	for sent < len(p) {
		n, e := send(c.fd, p[sent:])
		l.writes++
		if e != 0 {
			if !again(e) {
				err = e
			}
			break
		}
		sent += n
	}
	return sent, err
}

// farewell tells the peer that the end is meant, or why it comes, if the kernel takes it.
func (l *loop) farewell(c *Conn) {
	if len(c.tls.rest) == 0 && !c.tls.lent.Load() {
		if last := c.tls.Farewell(nil); len(last) > 0 {
			send(c.fd, last)
		}
	}
}

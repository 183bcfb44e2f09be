//go:build linux && (amd64 || arm64)

// The generator's own epoll loop: no goroutine per connection, no runtime poller, raw system calls where they cannot
// block. Measured beside the portable transport on redis-server with 50 connections: 30 % less client CPU per request
// without pipelining, 44 % less with batches of 16.

package bench

import (
	"errors"
	"fmt"
	"io"
	"net"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/cachesrv/cachesrv/engine/sealed"
)

// polledLanes says that openPolled works on this system.
const polledLanes = true

const (
	edges     = unix.EPOLLIN | unix.EPOLLOUT | unix.EPOLLRDHUP | unix.EPOLLET
	idleCheck = 100 * time.Millisecond // how often a waiting loop looks at the clock and at stopped
)

// polled is the epoll transport of one lane group: lane i is on fds[i].
type polled struct {
	epoll  int
	fds    []int
	secure []*records // the lanes' TLS; nil without it
	free   []int32    // lanes without a batch, used by run
	events []unix.EpollEvent
	cipher []byte // records that arrived
	coarse bool   // the kernel has no epoll_pwait2: wait in whole milliseconds
}

func openPolled(t *target, lanes int) (transport, error) {
	fd, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("epoll: %w", err)
	}
	w := &polled{epoll: fd, events: make([]unix.EpollEvent, max(lanes, 16)), free: make([]int32, 0, lanes)}
	for i := range lanes {
		if err := w.connect(t, i); err != nil {
			w.close()
			return nil, err
		}
	}
	return w, nil
}

// connect dials through the net package, then takes the socket away from the runtime's poller: a duplicate stays in
// ours alone.
func (w *polled) connect(t *target, lane int) error {
	c, err := t.dial()
	if err != nil {
		return err
	}
	defer c.Close()
	plain := c
	if x, is := c.(*secureConn); is {
		plain = x.raw
		w.secure = append(w.secure, &records{session: x.detach()})
		if w.cipher == nil {
			w.cipher = make([]byte, readBuffer)
		}
	}
	raw, err := plain.(syscall.Conn).SyscallConn()
	if err != nil {
		return t.fault(err)
	}
	fd := -1
	if ctlErr := raw.Control(func(s uintptr) { fd, err = unix.FcntlInt(s, unix.F_DUPFD_CLOEXEC, 0) }); ctlErr != nil {
		return t.fault(ctlErr)
	}
	if err != nil {
		return t.fault(err)
	}
	w.fds = append(w.fds, fd)
	if tcp, ok := plain.(*net.TCPConn); ok {
		tcp.SetNoDelay(true)
	}
	e := unix.EpollEvent{Events: edges, Fd: int32(lane)}
	if err := unix.EpollCtl(w.epoll, unix.EPOLL_CTL_ADD, fd, &e); err != nil {
		return t.fault(err)
	}
	return nil
}

func (w *polled) close() {
	for _, fd := range w.fds {
		unix.Close(fd)
	}
	unix.Close(w.epoll)
}

// run is the loop: start what may start, wait, take what came.
func (w *polled) run(g *laneGroup) error {
	w.free = w.free[:0]
	for i := range g.lanes {
		w.free = append(w.free, int32(len(g.lanes)-1-i))
	}
	heard := clock() // when the last event came
	for {
		now := clock()
		wait, err := w.startFree(g, now)
		if err != nil {
			return err
		}
		if len(w.free) == len(g.lanes) && g.ended(now) {
			return nil
		}
		n, err := w.wait(wait)
		if err != nil {
			return err
		}
		if n == 0 {
			now = clock()
			if len(w.free) < len(g.lanes) && time.Duration(now-heard) > g.phase.timeout() {
				return g.phase.stalled()
			}
			continue
		}
		for i := range n {
			if heard, err = w.event(g, &w.events[i]); err != nil {
				return err
			}
		}
		g.live.Store(g.tally.done)
	}
}

// startFree starts a batch on every free lane that may have one, and says how long to wait for events.
func (w *polled) startFree(g *laneGroup, now int64) (wait time.Duration, err error) {
	for len(w.free) > 0 && !g.ended(now) {
		if g.gap > 0 {
			if until := g.wait(now); until > 0 {
				return min(until, idleCheck), nil
			}
		}
		lane := w.free[len(w.free)-1]
		w.free = w.free[:len(w.free)-1]
		g.fill(&g.lanes[lane], now)
		if err := w.flush(g, lane); err != nil {
			return 0, err
		}
	}
	g.starved = len(w.free) == 0
	return idleCheck, nil
}

// event serves one lane: the rest of its batch goes out, what arrived comes in, and with the last reply the next
// batch starts at once. It returns the time at which it read.
func (w *polled) event(g *laneGroup, e *unix.EpollEvent) (now int64, err error) {
	lane := e.Fd
	l := &g.lanes[lane]
	if l.sent < len(l.out) {
		if err := w.flush(g, lane); err != nil {
			return 0, err
		}
	}
	for {
		n, more, err := w.take(l, lane, g.scratch)
		now = clock()
		if err != nil {
			return now, err
		}
		idle, err := g.receive(l, g.scratch[:n], now)
		if err != nil {
			return now, err
		}
		if idle && len(l.batch) > 0 && g.phase.pairs {
			if err := w.nextTurn(g, lane, now); err != nil {
				return now, err
			}
		} else if idle && len(l.batch) > 0 {
			if g.gap > 0 || g.ended(now) {
				l.batch, l.answered = l.batch[:0], 0
				w.free = append(w.free, lane)
			} else {
				g.fill(l, now)
				if err := w.flush(g, lane); err != nil {
					return now, err
				}
			}
		}
		if !more {
			return now, nil // a short read empties the socket; the next arrival is a new edge
		}
	}
}

// nextTurn begins again with a pair of which one lane has just been answered, as soon as the other one is too.
func (w *polled) nextTurn(g *laneGroup, lane int32, now int64) error {
	first := lane &^ 1
	if !g.lanes[first].idle() || !g.lanes[first+1].idle() {
		return nil
	}
	for i := first; i < first+2; i++ {
		if g.ended(now) {
			g.lanes[i].batch, g.lanes[i].answered = g.lanes[i].batch[:0], 0
			w.free = append(w.free, i)
			continue
		}
		g.fill(&g.lanes[i], now)
		if err := w.flush(g, i); err != nil {
			return err
		}
	}
	return nil
}

// flush sends what the kernel takes; the rest goes with the event that says there is room again.
func (w *polled) flush(g *laneGroup, lane int32) error {
	l := &g.lanes[lane]
	if w.secure != nil {
		return w.flushSealed(l, lane)
	}
	if len(l.pieces) > 0 {
		return w.sendPieces(l, lane)
	}
	var err error
	l.sent, err = w.sendSome(lane, l.out, l.sent)
	return err
}

// sendPieces sends what the kernel takes of a batch with large values.
func (w *polled) sendPieces(l *lane, lane int32) error {
	var vectors [64]unix.Iovec
	for len(l.pieces) > 0 {
		rest := l.pieces[l.nextPiece:]
		rest = rest[:min(len(rest), len(vectors))]
		for i, p := range rest {
			vectors[i] = unix.Iovec{Base: &p[0], Len: uint64(len(p))}
		}
		msg := unix.Msghdr{Iov: &vectors[0], Iovlen: uint64(len(rest))}
		n, _, errno := unix.RawSyscall(unix.SYS_SENDMSG, uintptr(w.fds[lane]), uintptr(unsafe.Pointer(&msg)), unix.MSG_NOSIGNAL|unix.MSG_DONTWAIT)
		switch errno {
		case 0:
			l.advance(int(n))
		case unix.EAGAIN:
			return nil
		case unix.EINTR:
		default:
			return sendError(errno)
		}
	}
	return nil
}

// sendSome sends what the kernel takes of out from sent on, and tells how far that is.
func (w *polled) sendSome(lane int32, out []byte, sent int) (int, error) {
	for sent < len(out) {
		rest := out[sent:]
		n, _, errno := unix.RawSyscall6(unix.SYS_SENDTO, uintptr(w.fds[lane]), uintptr(unsafe.Pointer(&rest[0])),
			uintptr(len(rest)), unix.MSG_NOSIGNAL|unix.MSG_DONTWAIT, 0, 0)
		switch errno {
		case 0:
			sent += int(n)
		case unix.EAGAIN:
			return sent, nil
		case unix.EINTR:
		default:
			return sent, sendError(errno)
		}
	}
	return sent, nil
}

// records is the TLS of a lane: its session, and the records of its batch that are not sent yet.
type records struct {
	session *sealed.Session
	out     []byte
	sent    int
}

// flushSealed is flush through TLS. The batch counts as sent when its last record is.
func (w *polled) flushSealed(l *lane, lane int32) error {
	x := w.secure[lane]
	if l.sent == len(l.out) {
		return nil
	}
	var err error
	if x.sent == len(x.out) {
		x.sent = 0
		if x.out, err = x.session.Seal(x.out[:0], l.out); err != nil {
			return plainError(err)
		}
	}
	if x.sent, err = w.sendSome(lane, x.out, x.sent); err != nil || x.sent < len(x.out) {
		return err
	}
	l.sent = len(l.out)
	return nil
}

// take reads what is there for a lane; more says that there may be more.
func (w *polled) take(l *lane, lane int32, into []byte) (n int, more bool, err error) {
	if w.secure == nil {
		flags := 0
		if p, ok := l.parser.(interface{ unwanted() int }); ok && p.unwanted() >= len(into) {
			flags = unix.MSG_TRUNC // TCP drops the bytes instead of copying them
		}
		n, err = w.read(w.fds[lane], into, flags)
		return n, n == len(into), err
	}
	s := w.secure[lane].session
	if s.Holds() {
		n, err = s.Open(into, nil)
		return n, true, plainError(err)
	}
	k, err := w.read(w.fds[lane], w.cipher, 0)
	if err != nil || k == 0 {
		return 0, false, err
	}
	n, err = s.Open(into, w.cipher[:k])
	return n, k == len(w.cipher) || s.Holds(), plainError(err)
}

// read gives 0 when nothing is there; a closed connection is an error.
func (w *polled) read(fd int, into []byte, flags int) (int, error) {
	for {
		n, _, errno := unix.RawSyscall6(unix.SYS_RECVFROM, uintptr(fd), uintptr(unsafe.Pointer(&into[0])),
			uintptr(len(into)), uintptr(flags|unix.MSG_DONTWAIT), 0, 0)
		switch errno {
		case 0:
			if n == 0 {
				return 0, plainError(io.EOF)
			}
			return int(n), nil
		case unix.EAGAIN:
			return 0, nil
		case unix.EINTR:
		default:
			return 0, sendError(errno)
		}
	}
}

// sendError says "closed" for the two numbers that mean no more than that.
func sendError(errno syscall.Errno) error {
	if errors.Is(errno, unix.EPIPE) || errors.Is(errno, unix.ECONNRESET) {
		return errClosed
	}
	return errno
}

// wait blocks for events, at most d. It gives its processor back to the scheduler, so the other goroutines and the
// collector never wait for it.
func (w *polled) wait(d time.Duration) (int, error) {
	var n uintptr
	var errno syscall.Errno
	if !w.coarse {
		ts := unix.NsecToTimespec(int64(d))
		n, _, errno = unix.Syscall6(unix.SYS_EPOLL_PWAIT2, uintptr(w.epoll), uintptr(unsafe.Pointer(&w.events[0])),
			uintptr(len(w.events)), uintptr(unsafe.Pointer(&ts)), 0, 0)
		w.coarse = errno == unix.ENOSYS || errno == unix.EPERM
	}
	if w.coarse {
		ms := (d + time.Millisecond - 1) / time.Millisecond
		n, _, errno = unix.Syscall6(unix.SYS_EPOLL_PWAIT, uintptr(w.epoll), uintptr(unsafe.Pointer(&w.events[0])),
			uintptr(len(w.events)), uintptr(ms), 0, 0)
	}
	if errno == unix.EINTR {
		return 0, nil
	}
	if errno != 0 {
		return 0, fmt.Errorf("epoll: %w", errno)
	}
	return int(n), nil
}

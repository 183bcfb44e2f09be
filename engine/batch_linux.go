// batch: the reads of a round in one system call, and its replies in another, where the system has io_uring and allows it.

package engine

import (
	"golang.org/x/sys/unix"

	"github.com/cachesrv/cachesrv/engine/uring"
)

// earlyRoom is what can be read of a connection together with the others; who sends more is read alone. The places lie a cache line farther apart than their
// length says, or they would all begin in the same lines of the first-level cache.
const (
	earlyRoom  = 2 << 10
	earlyApart = earlyRoom + 64
)

// batch belongs to the loop. The kernel uses no buffer of it between two calls, so the loop may change its thread at any time.
type batch struct {
	ring  *uring.Ring // nil while there is none: every connection is read and answered by itself
	calls []uring.Call
	room  []byte               // a place for every event of a poll, which takes memory when it is used
	came  [eventsPerPoll]int32 // how many bytes lie there
	ahead int                  // the event from which on nobody has looked ahead yet

	calledBy int64 // how many sockets had been read and written when the last short input was done; -1: there was something else since
}

// Whether the loops of a fleet may have rings.
const (
	ringsUnknown = iota
	ringsTried   // a goroutine finds out
	ringsAllowed
	ringsRefused
)

// equip gives a busy loop its ring, as soon as it is known that the system allows it.
func (l *loop) equip() {
	f := l.fleet
	switch f.rings.Load() {
	case ringsUnknown:
		if f.rings.CompareAndSwap(ringsUnknown, ringsTried) {
			Go("io_uring", f.srv.log, f.tryRings)
		}
	case ringsAllowed:
		ring, err := uring.New(eventsPerPoll)
		if err != nil {
			f.refuseRings(err.Error())
			return
		}
		if l.batch.room = reserveBytes(eventsPerPoll*earlyApart, eventsPerPoll*earlyApart); l.batch.room == nil {
			ring.Close()
			f.refuseRings("no address space for its buffers")
			return
		}
		l.batch.ring = ring
	}
}

func (f *fleet) tryRings() {
	if !mayTry("io_uring_setup") || !mayTry("io_uring_enter") {
		f.refuseRings("blocked by a seccomp filter")
		return
	}
	f.rings.Store(ringsAllowed)
}

func (f *fleet) refuseRings(why string) {
	if f.rings.Swap(ringsRefused) != ringsRefused {
		f.srv.log.Info("io_uring is unavailable, falling back to one system call per read and write", "why", why)
	}
}

// release gives the ring back. Nothing is under way in it.
func (b *batch) release() {
	if b.ring != nil {
		b.ring.Close()
		releaseBytes(b.room)
		b.ring = nil
	}
}

// conn is the connection that an event of the last poll is for, nil if it is gone, or held by a late thread.
func (l *loop) conn(ev *unix.EpollEvent) *Conn {
	c := l.fleet.table.get(int(ev.Fd))
	if c == nil || int32(uint32(c.ID)) != ev.Pad || c.has(flagHeld|flagDead) {
		return nil
	}
	return c
}

// readTogether reads for all connections that have sent something and that nothing else is to be done for. What came stays where it is until their events are served.
// Nothing can change these connections before, but that somebody kills them: only their own turns do.
func (l *loop) readTogether() {
	b := &l.batch
	b.ahead = l.n
	if b.ring == nil || l.n < 2 {
		return
	}
	b.calls = b.calls[:0]
	for i := range l.events[:l.n] {
		ev := &l.events[i]
		if ev.Fd < 0 || ev.Events&^unix.EPOLLOUT != unix.EPOLLIN {
			continue
		}
		if c := l.conn(ev); c != nil && c.readsWithOthers() {
			b.calls = append(b.calls, uring.Call{FD: c.fd, Buffer: b.room[i*earlyApart:][:earlyRoom], Tag: i})
		}
	}
	if len(b.calls) < 2 {
		return
	}
	b.ring.Do(b.calls)
	b.ahead = 0
	l.reads += int64(len(b.calls))
	for i := range b.calls {
		b.came[b.calls[i].Tag] = int32(b.calls[i].Moved)
	}
}

// readsWithOthers tells whether c has nothing unfinished and nothing in its way.
func (c *Conn) readsWithOthers() bool {
	return c.tls == nil && !c.long && !c.unfed && c.in == nil && c.out == nil && !c.has(flagsBlocked)
}

// input is what was read for an event together with others.
func (b *batch) input(event int) []byte { return b.room[event*earlyApart:][:b.came[event]] }

// take is input for the event's turn, nil if there is none: nobody else gets it any more.
func (b *batch) take(event int) []byte {
	if b.came[event] == 0 {
		return nil
	}
	in := b.input(event)
	b.came[event] = 0
	return in
}

// serveEarly feeds c what was read for it. A copy, because a late thread goes on with it while the loop reads for the next round.
func (t *thread) serveEarly(l *loop, c *Conn, early []byte) bool {
	if !c.has(flagsBlocked) {
		n := copy(t.buf, early)
		if c.long = n == earlyRoom; c.long { // the rest, and what it sends next, is read alone
			room := t.buf[n:]
			more, e := recv(c.fd, room)
			l.reads++
			n += max(more, 0)
			c.more = !again(e) && (more <= 0 || more == len(room)) // an error and the end show again
		}
		l.received(c, n)
		if !t.feedEarly(l, c, t.buf[:n]) {
			return false
		}
		if c.has(flagDead) {
			return true
		}
	}
	return t.settle(l, c)
}

// feedEarly is feed. For a short input, which had arrived when the loop looked ahead, the time is what it was then.
func (t *thread) feedEarly(l *loop, c *Conn, in []byte) bool {
	w, b := t.w, &l.batch // after a panic the thread has another worker
	if w.Tx == nil || len(in) >= aheadShort {
		return t.feed(l, c, in)
	}
	w.Tx.Prompt, w.Follows = true, b.calledBy == l.reads+l.writes
	kept := t.feed(l, c, in)
	w.Tx.Prompt, w.Follows = false, false
	if !kept {
		return false
	}
	if b.calledBy = -1; t.w == w {
		b.calledBy = l.reads + l.writes
	}
	return true
}

// sendTogether sends the letters of the outbox, and moves their starts behind what went. What is left, waits for something or is sealed goes the usual way.
func (l *loop) sendTogether() {
	o, b := &l.outbox, &l.batch
	if b.ring == nil || len(o.mail)-o.next < 2 {
		return
	}
	b.calls = b.calls[:0]
	for i := o.next; i < len(o.mail); i++ {
		m := &o.mail[i]
		if c := m.c; m.start < m.end && c.tls == nil && c.out == nil && !c.has(flagDead) && (c.after == 0 || l.passes(c)) {
			b.calls = append(b.calls, uring.Call{FD: c.fd, Send: true, Buffer: o.buf[m.start:m.end], Tag: i})
		}
	}
	if len(b.calls) < 2 {
		return
	}
	b.ring.Do(b.calls)
	l.writes += int64(len(b.calls))
	for i := range b.calls {
		m, n := &o.mail[b.calls[i].Tag], b.calls[i].Moved
		m.start += n
		m.c.bytesOut.Store(m.c.bytesOut.Load() + int64(n))
	}
}

// A connection's turn on a loop: read, feed, write; visits, moves and the end. Every function that can call into the session
// returns false when the loop was taken away meanwhile; its caller then returns at once without touching the loop.

package engine

import (
	"io"
	"runtime"

	"golang.org/x/sys/unix"

	"github.com/cachesrv/cachesrv/engine/internal/budget"
)

// flushesPerTurn is how often one connection may fill the reply buffer before the others get their turn.
const flushesPerTurn = 8

// postsPerVisit is how many posts one connection runs before the others get their turn.
const postsPerVisit = 1000

// event serves what the kernel reported for c.
func (t *thread) event(l *loop, c *Conn, mask uint32) bool {
	if mask&(unix.EPOLLRDHUP|unix.EPOLLHUP|unix.EPOLLERR) != 0 {
		if c.has(flagSuspended) { // nobody would read the end, and what waits for this client must learn of it
			return t.close(l, c, "disconnected while suspended")
		}
		c.eof = true // more follows: read on until the end shows
	}
	if c.out != nil && mask&unix.EPOLLOUT != 0 && !t.drain(l, c) {
		return false
	}
	if c.has(flagDead) {
		return true
	}
	if mask&^unix.EPOLLOUT == 0 && !c.unfed && !c.more {
		return t.settle(l, c)
	}
	if mask&^unix.EPOLLOUT != 0 {
		c.more = true
	}
	return t.proceed(l, c)
}

// proceed runs what c has, as far as nothing forbids it: first requests already here, then one read.
func (t *thread) proceed(l *loop, c *Conn) bool {
	if c.unfed && !c.barred() {
		c.unfed = false
		c.more = c.more || c.eof
		if !t.feed(l, c, c.in) {
			return false
		}
	} else if c.more && (!c.barred() || c.readsAhead()) {
		if !t.read(l, c) {
			return false
		}
	}
	if c.has(flagDead) {
		return true
	}
	return t.settle(l, c)
}

// settle decides what becomes of c after its turn: closed, queued for more, moved, or left alone.
func (t *thread) settle(l *loop, c *Conn) bool {
	flags, shed := c.flags.Load(), l.shed.Load() > 0 // read once: nothing may move away that has a reply in the outbox
	if c.posted && (flags&(flagClosing|flagStopping) != 0 || shed) {
		l.deliver()
		flags = c.flags.Load()
	}
	switch {
	case flags&flagKilled != 0:
		return t.close(l, c, "")
	case flags&flagClosing != 0:
		if c.out == nil {
			return t.close(l, c, "")
		}
		l.arm(c)
		return true
	case flags&flagSuspended != 0 && c.eof: // the end came with the request that suspended it
		return t.close(l, c, "disconnected while suspended")
	case flags&(flagSuspended|flagAwait) == 0 && (c.unfed || c.more):
		if !c.barred() || c.more && c.readsAhead() {
			l.again(c)
			return true
		}
	case flags&flagStopping != 0 && flags&flagAwait == 0 && c.out == nil:
		return t.close(l, c, ErrStopped.Error())
	}
	if flags&flagSuspended != 0 && c.wake != 0 {
		l.arm(c)
	}
	if shed {
		l.moveAway(c)
	}
	return true
}

// read takes one helping from the socket and feeds it.
func (t *thread) read(l *loop, c *Conn) bool {
	var room, loan []byte
	kept := len(c.in)
	ahead := c.barred() // its requests wait
	if max(c.want, c.expected) > budget.Free && !ahead && !c.mayRead() {
		return true
	}
	inPlace := ahead || kept > readBuffer/2 || c.want > readBuffer || kept >= growFirst && c.want > kept && c.want <= cap(c.in)
	if size := c.loanSize(); size > 0 && !ahead {
		loan = append(c.srv.pool.Get(size), c.in...)
		room = loan[kept:size]
	} else if inPlace {
		room = c.room()
	} else {
		copy(t.buf, c.in)
		room = t.buf[kept:]
	}
	n, err := t.receive(l, c, room)
	if n == 0 {
		c.srv.pool.Put(loan)
		switch {
		case err == io.EOF:
			return t.hungUp(l, c)
		case err != nil:
			return t.close(l, c, err.Error())
		}
		return true
	}
	c.long = n > earlyRoom
	l.received(c, n)
	switch {
	case loan != nil:
		if c.want == 0 && (n <= readBuffer || n == len(room)) {
			c.expected = 0 // if this is a large request after all, feed finds out
		}
		return t.feedLarge(l, c, t.settleLoan(c, loan[:kept+n]))
	case !inPlace:
		return t.feed(l, c, t.buf[:kept+n])
	}
	c.setIn(c.in[:kept+n])
	if ahead {
		c.unfed = true
		return true
	}
	return t.feedLarge(l, c, c.in)
}

// feedLarge is feed for input that may have a reservation.
func (t *thread) feedLarge(l *loop, c *Conn, in []byte) bool {
	if c.input != nil && len(in) >= c.want {
		c.releaseInput()
	}
	return t.feed(l, c, in)
}

// receive reads into room and sets c.more. It returns 0 with an error, which is io.EOF at the end of the input, or
// when nothing has arrived.
func (t *thread) receive(l *loop, c *Conn, room []byte) (n int, err error) {
	if c.tls != nil {
		n, c.more, err = t.unseal(l, c, room)
		return n, err
	}
	n, e := recv(c.fd, room)
	l.reads++
	switch {
	case again(e):
		c.more = false
		return 0, nil
	case e != 0:
		return 0, e
	case n == 0:
		return 0, io.EOF
	}
	c.more = n == len(room) || c.eof
	return n, nil
}

// loanSize is the length of the buffer that c borrows for one read, 0 for none. A large request that has been
// announced, or that is expected because the last one was large, is often complete in the kernel: then it takes one
// system call, and all connections take turns with the same buffer, which stays in the CPU cache.
func (c *Conn) loanSize() int {
	size := c.want
	if size == 0 {
		size = c.expected
	}
	if size <= readBuffer || size <= cap(c.in) || len(c.in) > growFirst/2 {
		return 0
	}
	return min(size+wantSlack, eagerMax)
}

// settleLoan returns the input that was read into a borrowed buffer. The connection keeps the buffer only if enough
// has arrived to justify its size; otherwise the input is copied.
func (t *thread) settleLoan(c *Conn, loan []byte) (in []byte) {
	switch {
	case eagerFactor*len(loan) >= cap(loan):
		c.setIn(loan)
		return loan
	case len(loan) <= len(t.buf):
		in = t.buf[:copy(t.buf, loan)]
	default:
		c.keep(loan)
		in = c.in
	}
	c.srv.pool.Put(loan)
	return in
}

// received takes note of what c has sent.
func (l *loop) received(c *Conn, n int) {
	c.bytesIn.Store(c.bytesIn.Load() + int64(n))
	l.spacing.count(c.active.Load())
	c.active.Store(l.now)
	if w := l.window.Load(); c.epoch != w {
		c.epoch = w
		l.active.Add(1)
	}
}

// hungUp ends c, whose client has sent everything. Replies are still sent: it may have closed one direction only.
func (t *thread) hungUp(l *loop, c *Conn) bool {
	if c.unfed { // read ahead: the end shows again when the requests are done
		c.eof, c.more = true, false
		return true
	}
	if c.posted {
		l.deliver()
	}
	if c.more = false; c.out != nil {
		c.Close("the client hung up")
		return true
	}
	return t.close(l, c, "the client hung up")
}

// feed runs the complete requests of in, sends the replies and keeps the rest. Its cost per turn without pipelining
// is what decides the server's speed: no allocation, no lock, two atomic operations on the turn.
func (t *thread) feed(l *loop, c *Conn, in []byte) bool {
	for flushes := 0; c.want <= len(in); {
		if c.posted { // a late turn must not leave a reply of its own behind
			if l.outbox.after != 0 { // which goes out when the round is settled
				c.unfed = true
				break
			}
			if l.deliver(); c.has(flagKilled) {
				return true
			}
		}
		l.heed()
		t.begin(l, c)
		taken := t.call(c, in)
		if !t.end(l) {
			t.bringBack(c, in[taken:])
			return false
		}
		in = in[taken:]
		c.want = 0 // it was that of a request that is done by now
		if c.timerPos > 0 && c.has(flagSettled) && c.softSince == 0 && t.fleet.srv.idleTimeout.Load() == 0 {
			l.timers.remove(c) // its first-command deadline: taking it out now, while it is in the cache, costs less than looking later
		}
		if len(in) == 0 {
			break
		}
		if c.has(flagsBlocked) {
			c.unfed = true
			break
		}
		if !t.w.Full() {
			if c.want = c.session.Want(); c.want > readBuffer {
				c.expected = c.want
			}
			break
		}
		t.w.Follows = false
		if c.after != 0 && !t.settleFor(l, c) {
			t.bringBack(c, in)
			return false
		}
		if !t.flush(l, c) {
			return false
		}
		if flushes++; flushes >= flushesPerTurn || c.barred() {
			c.unfed = !c.has(flagDead)
			break
		}
	}
	if (len(t.w.Out) > 0 || c.after != 0 && !c.posted) && !t.flush(l, c) {
		return false
	}
	if c.has(flagDead) {
		return true
	}
	if len(in) > 0 || c.in != nil {
		if cap(c.in) > readBuffer {
			t.w.forget()
		}
		c.keep(in)
		if limit := c.bounds().QueryMax; limit > 0 && int64(len(in)) > limit && !c.unfed {
			return t.limit(l, c, queryLimit)
		}
		if !c.has(flagSettled) {
			l.arm(c) // half a first command has a deadline
		}
	}
	return true
}

// call runs the session, and turns a panic in it into the end of this one connection. The worker may hold locks and half a
// reply then, so it is given up.
func (t *thread) call(c *Conn, in []byte) (taken int) {
	defer func() {
		if r := recover(); r != nil {
			t.panicked(c, r)
			taken = len(in)
		}
	}()
	return c.session.Feed(t.w, in)
}

// panicked gives up the worker and the connection; call it from the deferred function.
func (t *thread) panicked(c *Conn, r any) {
	caught(t.fleet.srv.log, "session of client", r)
	t.w.discard()
	t.w = t.fleet.srv.newWorker()
	t.w.makeOut(true)
	c.Kill("a panic in its session")
}

// runPost is call for a posted function.
func (t *thread) runPost(c *Conn, f func(w *Worker)) {
	defer func() {
		if r := recover(); r != nil {
			t.panicked(c, r)
		}
	}()
	f(t.w)
}

// flush sends what the worker has for c, keeps what the kernel does not take, and enforces the limits on that.
func (t *thread) flush(l *loop, c *Conn) bool {
	out := t.w.Out[t.w.sent:]
	if t.w.writes > 0 {
		l.writes, t.w.writes = l.writes+t.w.writes, 0
		if len(out) == 0 && c.after == 0 {
			t.w.reset()
			return true
		}
	}
	if c.out != nil || c.has(flagWaits) {
		c.stash(t.w, 0)
		return t.checkOut(l, c)
	}
	if l.outbox.post(c, out, l.now) {
		t.w.reset()
		return true
	}
	if len(l.outbox.mail) > 0 && (c.posted || l.outbox.after == 0) {
		if l.deliver(); c.has(flagKilled) {
			t.w.reset()
			return true
		}
	}
	if c.after != 0 {
		l.holdBack(c)
	}
	if c.out != nil || c.after != 0 {
		c.stash(t.w, 0)
		return t.checkOut(l, c)
	}
	sent, err := l.sendAll(c, out)
	if err != nil {
		t.w.reset()
		return t.close(l, c, err.Error())
	}
	if sent == len(out) {
		t.w.reset()
		return true
	}
	c.stash(t.w, sent)
	return t.checkOut(l, c)
}

// drain sends what c could not send before, which may be nothing: who wants no replies waits for the gate as well.
func (t *thread) drain(l *loop, c *Conn) bool {
	if c.after != 0 && !l.passes(c) || c.out == nil {
		return true
	}
	sent, err := l.sendAll(c, c.out[c.sent:])
	if err != nil {
		return t.close(l, c, err.Error())
	}
	c.active.Store(l.now)
	l.took(c, sent)
	return t.checkOut(l, c)
}

// took takes note of pending output that the kernel took.
func (l *loop) took(c *Conn, sent int) {
	if sent > 0 {
		c.tookAt = l.now
	}
	c.setOut(c.out, c.sent+sent)
	c.emptied()
}

// checkOut closes c when its pending output is over a limit; nothing of it is sent any more then.
func (t *thread) checkOut(l *loop, c *Conn) bool {
	if why := l.overOut(c); why != "" {
		return t.limit(l, c, why)
	}
	return true
}

// overOut says which limit the pending output of c is over, "" for none, and sets its timer when it goes over the soft one.
func (l *loop) overOut(c *Conn) (why string) {
	why, began := c.overOut(int64(c.pending()), l.now)
	if began || c.behind(c.bounds(), int64(c.pending())) {
		l.arm(c)
	}
	return why
}

// limit closes c for exceeding a limit.
func (t *thread) limit(l *loop, c *Conn, why string) bool {
	c.exceeded(why)
	return t.close(l, c, why)
}

// visit does what somebody else asked for: opening, posts, kill, resume, new timers.
func (t *thread) visit(l *loop, c *Conn) bool {
	c.mu.Lock()
	mine := c.home == driver(l) && !c.gone
	c.mu.Unlock()
	if !mine || c.has(flagHeld|flagDead) {
		return true
	}
	if c.place != driver(l) {
		if !t.open(l, c) {
			return false
		}
	}
	for n := 0; n < postsPerVisit && !c.has(flagClosing|flagKilled|flagDead); n++ {
		f, done := c.nextPosts(t.w, c.out != nil)
		if f == nil {
			if done {
				break
			}
			if !t.flush(l, c) {
				return false
			}
			continue
		}
		if c.posted {
			if l.deliver(); c.has(flagKilled) {
				break
			}
		}
		l.heed()
		t.begin(l, c)
		t.runPost(c, f)
		if !t.end(l) {
			t.bringBack(c, nil)
			return false
		}
		if t.w.Full() && !t.flush(l, c) {
			return false
		}
		if done {
			break
		}
	}
	if c.has(flagDead) {
		t.w.reset()
		return true
	}
	if c.full && !t.checkOut(l, c) { // messages wait: they count
		return false
	}
	if len(t.w.Out) > 0 && !t.flush(l, c) {
		return false
	}
	if (c.missed && c.out != nil || c.has(flagWaits)) && !c.has(flagDead|flagKilled) && !t.drain(l, c) {
		return false
	}
	if c.has(flagDead) {
		return true
	}
	if c.missed { // the kernel is to say again what it said meanwhile, above all that the peer has hung up
		c.missed = false
		if err := l.watchConn(c, unix.EPOLL_CTL_MOD); err != nil {
			return t.close(l, c, err.Error())
		}
	}
	l.arm(c)
	c.goOn()
	if c.has(flagStopping) {
		c.more = true // what has arrived by now is still answered
	}
	return t.proceed(l, c)
}

// open puts a new or moved connection into the epoll set; a new one gets its session.
func (t *thread) open(l *loop, c *Conn) bool {
	if c.session == nil && !c.srv.open(c) {
		return t.close(l, c, "")
	}
	if err := l.register(c); err != nil {
		return t.close(l, c, err.Error())
	}
	l.arm(c)
	c.more = c.more || c.tls != nil // the session may hold requests already
	return true
}

// close ends c: no post is taken any more, the socket goes, then the session is told.
func (t *thread) close(l *loop, c *Conn, why string) bool {
	srv := t.fleet.srv
	if c.posted {
		l.deliver()
	}
	l.timers.remove(c)
	l.letGo(c)
	if c.has(flagClosing) && c.session != nil {
		t.swallow(c)
	}
	if c.tls != nil && !c.has(flagOutlasts) {
		l.farewell(c)
	}
	c.flags.Or(flagDead)
	t.fleet.table.set(c.fd, nil)
	c.mu.Lock()
	c.gone = true
	c.dropPosts()
	if c.why == "" {
		c.why = why
	}
	why = c.why
	closeSocket(c.fd)
	c.mu.Unlock()
	c.drop()
	srv.leave(c)
	l.conns.Add(-1)
	t.w.reset()
	if srv.log.IsDebug() {
		srv.log.Debug("closed", "client", c.ID, "why", why)
	}
	if c.session == nil {
		return true
	}
	t.begin(l, c)
	t.farewell(c)
	kept := t.end(l)
	t.w.reset()
	return kept
}

// farewell tells the session that its connection is gone.
func (t *thread) farewell(c *Conn) {
	defer func() {
		if r := recover(); r != nil {
			t.panicked(c, r)
		}
	}()
	c.session.Closed(t.w)
}

// swallow reads what the client sent behind its last request, as far as it is here: closing a socket with unread
// input resets the connection, and the last reply could be lost with it.
func (t *thread) swallow(c *Conn) {
	for range 16 {
		if n, e := recv(c.fd, t.buf); e != 0 || n < len(t.buf) {
			return
		}
	}
}

// bringBack returns c to its loop after a late turn; the loop belongs to another thread now. rest is input not taken.
func (t *thread) bringBack(c *Conn, rest []byte) {
	if cap(c.in) > readBuffer {
		t.w.forget()
	}
	if rest != nil {
		c.keep(rest)
	}
	c.want, c.unfed, c.more, c.missed = 0, len(c.in) > 0, true, true
	if len(t.w.Out) > 0 {
		c.stash(t.w, 0)
	}
	for !c.has(flagHeld) { // the monitor is between taking the loop and marking the connection
		runtime.Gosched()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.flags.And(^flagHeld)
	c.mailed = true
	c.home.visit(c)
}

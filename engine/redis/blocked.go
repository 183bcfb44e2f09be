// blocked: a client that waits for a key, and how it is served by whoever changes one.

package redis

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/internal/suspension"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/latency"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// blocked is the waiting of a client in blocking commands, made for the first and used again for the next. Whoever ends a wait (core.Wait) decides the reply:
// a client that changed a key and runs the command for it, the clock, CLIENT UNBLOCK; or nobody gets one, because the connection ends. What is below c is
// written before the wait begins, and read by those who hold or have ended it; reply is written by the one who ended it.
type blocked struct {
	core.Wait
	command.Waiter
	c     *client
	post  func(*engine.Worker) // deliver
	cmd   *command.Row
	late  string // the reply on timeout, unless the row makes it
	pos   uint64 // position of the client's last change in the change log
	until time.Duration
	size  int

	look time.Duration // when it checks its keys again without a change; 0: never. Only its own loop uses it

	turn  atomic.Uint64 // counts the waits
	stops atomic.Bool   // SHUTDOWN waits: only its outcome ends that
	mute  bool          // the client wants no reply
	reply []byte

	someArgs [3][]byte // what most commands need, without blocks of their own; the reply comes where the words were
	someText [64]byte
}

// Block implements command.Host.
func (c *client) Block(keys []core.Key, ms int64) {
	late := "*-1\r\n"
	if c.V3 {
		late = "_\r\n"
	}
	c.block(suspension.Key, ms, late, keys...)
}

// Waiter implements command.Host.
func (c *client) Waiter() *command.Waiter { return &c.waiter().Waiter }

// RecheckSoon implements command.Host.
func (c *client) RecheckSoon() { c.waiter().lookSoon() }

// waiter is the client's blocked, made when it is needed first.
func (c *client) waiter() *blocked {
	b := c.public.blocked.Load()
	if b == nil {
		b = &blocked{c: c}
		b.Owner, b.post = b, b.deliver
		c.public.blocked.Store(b)
	}
	return b
}

// block suspends the client until one of the keys has something for it, or the time is up.
func (c *client) block(why suspension.Reason, ms int64, late string, keys ...core.Key) {
	b := c.waiter()
	b.cmd, b.late, b.mute, b.until, b.look, b.size, b.pos = c.Cmd, late, c.muted(), 0, 0, 0, c.logged
	b.DB = c.DB
	b.turn.Add(1)
	b.Gone = c.Cmd.Flags&command.Keyless != 0
	for _, a := range c.Args {
		b.size += len(a)
	}
	text := b.someText[:0]
	if b.size > len(b.someText) {
		text = make([]byte, 0, b.size)
	}
	if b.Args = b.someArgs[:0]; len(c.Args) > len(b.someArgs) {
		b.Args = make([][]byte, 0, len(c.Args))
	}
	for _, a := range c.Args {
		text = append(text, a...)
		b.Args = append(b.Args, text[len(text)-len(a):len(text):len(text)])
	}
	b.size += len(b.Args)*wordBytes + blockedBytes
	c.hold(b.size)
	c.suspendAs(stateBlocked, why)
	if ms > 0 && ms < command.Longest.Milliseconds() {
		after := time.Duration(ms) * time.Millisecond
		b.until = c.e.clock() + after
		c.e.timed.Add(1)
		c.conn.WakeAt(after)
	}
	if len(keys) > 0 {
		c.Tx.Await(&b.Wait, c.DB, keys)
	} else {
		b.Begin()
	}
	c.e.blocked.Add(1) // only now: whom INFO counts can be woken by CLIENT UNBLOCK
}

// What a wait costs beside the words of its command.
const blockedBytes = 400

// end ends the wait: true for the one who is to make the reply, if there is to be one.
func (b *blocked) end() bool {
	if b == nil || !b.End() {
		return false
	}
	b.ended()
	return true
}

func (b *blocked) ended() {
	b.c.hold(-b.size)
	b.c.e.blocked.Add(-1)
	if b.until != 0 {
		b.c.e.timed.Add(-1)
	}
	b.c.e.store.Forget(&b.Wait)
}

// waiting tells that a client is blocked.
func (c *client) waiting() bool {
	b := c.public.blocked.Load()
	return b != nil && !b.Over()
}

// resume has the connection go on with the reply. From any goroutine, after end.
func (b *blocked) resume() { b.c.conn.Post(b.post) }

// deliver is resume on the loop of the connection.
func (b *blocked) deliver(w *engine.Worker) {
	if !b.mute {
		w.Out = append(w.Out, b.reply...)
	}
	// A former primary has no lease, but must still send UNBLOCKED or MOVED. A gateway would also take a connection that
	// closes in place of a timeout for a write with an unknown outcome.
	unserved := len(b.reply) > 0 && b.reply[0] == '-' || b.c.gateway.On && string(b.reply) == b.late
	if b.cmd.Flags&command.Write != 0 && !unserved {
		b.c.holdReplies()
	}
	b.Args, b.someArgs, b.reply = nil, [3][]byte{}, nil
	b.c.conn.WakeAt(-1)
	b.c.conn.GoOn()
}

// Due ends a wait whose time is up, or has the client look at its keys.
func (c *client) Due(w *engine.Worker) {
	b := c.public.blocked.Load()
	if b == nil || b.Over() {
		return
	}
	switch now := c.e.clock(); {
	case b.until != 0 && now >= b.until:
		if b.end() {
			b.conclude()
			b.deliver(w)
		}
	case b.look != 0 && now >= b.look:
		b.lookAgain(w)
	default: // it is the time of an earlier wait that has come
		b.wake()
	}
}

// wake has Due called when there is something to do.
func (b *blocked) wake() {
	next := b.until
	if next == 0 || b.look != 0 && b.look < next {
		next = b.look
	}
	if next != 0 {
		b.c.conn.WakeAt(max(next-b.c.e.clock(), 0))
	}
}

// conclude makes the reply of a wait that ends without its command being run again, and counts the call.
func (b *blocked) conclude() {
	if b.cmd.Late != nil {
		b.reply = b.cmd.Late(&b.c.Context)
	} else {
		b.reply = append(b.someText[:0], b.late...)
	}
	b.c.e.counters(0).row(b.cmd.ID).calls.Add(1)
	b.c.conn.Ran(1)
	b.countSlot(0, len(b.reply))
}

// unblock is CLIENT UNBLOCK's part; false if the client is not blocked.
func (b *blocked) unblock(failed bool) bool {
	if b == nil || b.stops.Load() || b.c.conn.Killed() || !b.end() {
		return false
	}
	if failed {
		b.fail(errUnblocked)
	} else {
		b.conclude()
	}
	b.resume()
	return true
}

// fail makes an error the reply of a wait that was ended, and counts the call.
func (b *blocked) fail(err error) {
	b.reply = resp.AppendError(b.someText[:0], err.Error())
	b.c.e.countError(err.Error())
	row := b.c.e.counters(0).row(b.cmd.ID)
	row.calls.Add(1)
	row.failed.Add(1)
	b.c.conn.Ran(1)
}

// serve runs the commands of those who wait for keys that have changed, in the order in which the keys changed and the clients came. It is called at the
// end of a command, a transaction or a script, with all that is locked; locks may be added and, where they cannot be had without
// waiting, exchanged, so that others get in between.
func (c *client) serve() {
	c.Working.Reserved.Yield()
	for {
		line, ok := c.Tx.NextLine()
		if !ok {
			return
		}
		c.serveLine(&line)
	}
}

func (c *client) serveLine(line *core.Line) {
	key := [1]core.Key{line.Key()}
	if !c.Tx.Also(key[:]) {
		c.Tx.Unlock()
		c.Tx.Lock(key[:])
	}
	var held *blocked
	defer func() {
		if held != nil { // a panic
			held.Resume()
		}
	}()
	for {
		it := c.Tx.Find(line.DB(), key[0])
		w := c.Tx.Next(line, !it.Ok())
		if w == nil {
			return
		}
		b := w.Owner.(*blocked)
		if b.c.conn.Killed() || !b.Hold() {
			continue
		}
		held = b
		if !b.cmd.Ready(&c.Context, &b.Waiter, key[0], it) {
			b.Resume()
		} else if all := c.lockFor(b, key[0]); all != nil {
			b.Resume()
			c.Tx.Unlock()
			c.Tx.Lock(all)
			line.Again()
		} else {
			b.EndHeld()
			held = nil
			b.ended()
			c.serveOne(b)
		}
		held = nil
	}
}

// lockFor locks what the command of a held wait needs beside the key that is locked. Where that cannot be had without waiting, it gives
// the keys that are to be locked all at once.
func (c *client) lockFor(b *blocked, key core.Key) []core.Key {
	if b.cmd.Single > 0 {
		return nil
	}
	keys := c.W.Keys[:0]
	for walk := b.cmd.WalkKeys(b.Args); walk.Next(); {
		keys = append(keys, c.e.store.Key(b.Args[walk.Arg]))
	}
	c.W.Keys = keys[:0]
	if len(keys) == 1 || c.Tx.Also(keys) {
		return nil
	}
	all := []core.Key{{Name: slices.Clone(key.Name), Hash: key.Hash}}
	for _, k := range keys {
		all = append(all, core.Key{Name: slices.Clone(k.Name), Hash: k.Hash}) // the words are the waiting client's
	}
	return all
}

// serveOne runs the command of one who waited, and hands the reply over.
func (c *client) serveOne(b *blocked) {
	a := c.borrow(b.c)
	if t := b.c.track; t != nil {
		t.withhold()
		defer t.release()
	}
	defer func() {
		if a != nil { // a panic: the reply will never come
			b.c.conn.Kill("panic while serving the blocked client")
		}
	}()
	began, before := c.e.clock(), c.st.lookups()
	out, ran := a.call(b.cmd, b.Args)
	c.st.restore(before)
	if ran {
		took := c.e.clock() - began
		a.account(b.cmd, latency.Unblocking, took, 1, true)
		b.countSlot(took, len(out))
		c.e.trackHotKeys(b.cmd, b.Args, took, len(out))
	}
	b.reply = append(b.someText[:0], out...)
	b.resume()
	a.giveBack()
	a = nil
}

// lost is told of those whose key the store itself has removed. They look after themselves, on their own loops.
func (e *Engine) lost(w *core.Wait) {
	b := w.Owner.(*blocked)
	b.c.conn.Post(b.lookAgain)
}

// lookAgain serves a client as if its keys had changed just now.
func (b *blocked) lookAgain(w *engine.Worker) {
	if b.Over() {
		return
	}
	c := b.c
	switch {
	case !w.Tx.TryEnter():
		c.e.store.OnFree(func() { c.conn.Post(b.lookAgain) })
	case b.look != 0 && b.paused(): // there may be something to claim, which is a change
		w.Tx.Leave()
		b.Soon.Store(pausedLook)
	default:
		c.attach(w, c.e.counters(w.Serial))
		c.Tx.Recall(&b.Wait)
		c.serve()
		c.Tx.Unlock()
		c.e.shared.Events.Deliver()
		c.Tx.Leave()
		c.Tx.Recorded() // whom it served waits by itself
		c.detach()
	}
	if b.look != 0 && !b.Over() {
		b.lookSoon()
	}
}

// pausedLook is in how many ms a client looks again that could not because of a pause.
const pausedLook = 100

// lookSoon has a blocked XREADGROUP CLAIM look at its streams again when the next pending entry is old enough, or one that is handed out from now on may be.
func (b *blocked) lookSoon() {
	after := max(b.MinIdle, 10)
	if soon := b.Soon.Load(); soon != 0 {
		after = min(after, soon)
	}
	b.Soon.Store(0)
	b.look = b.c.e.clock() + time.Duration(after)*time.Millisecond
	b.wake()
}

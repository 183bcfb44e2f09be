// Large replies keep their share of the working memory budget until they are sent.

package engine

import (
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/engine/internal/budget"
)

// A slow client must not keep others waiting. Its reply becomes an ordinary client buffer, which counts toward
// maxmemory, when it has read nothing for a second, and after five seconds in any case. The time is counted in ticks, so
// that a pause of the whole process does not count against the client.
const (
	replyTick      = 100 * time.Millisecond
	replyIdleTicks = 10
	replyTicks     = 50
)

// HoldUntilSent takes over the reservation of the request that has just ended, and releases it when Out is sent. The
// session's Feed must return without running another request.
func (w *Worker) HoldUntilSent(r *budget.Reservation) {
	unsent := int64(len(w.Out) - w.sent)
	if !w.loop || unsent < outFlush {
		r.Release()
		return
	}
	r.Shrink(unsent)
	w.reserved.Release()
	w.reserved = r
}

// outIsScarce reports that Out is too large, for this server's budget, to be copied or kept for the next reply.
func (w *Worker) outIsScarce() bool {
	return w.reserved != nil && w.area.has(w.Out) && int64(len(w.Out)) > w.reserved.BudgetSize()/2
}

// releaseReply ends the reservation of a reply that has been sent, or copied to its connection.
func (w *Worker) releaseReply() {
	if w.outIsScarce() {
		w.area.shrink()
	}
	w.reserved.Release()
	w.reserved = nil
}

// heldReply is the reservation of a reply that waits in its connection's buffer.
type heldReply struct {
	conn *Conn

	mu               sync.Mutex          // guards what follows against the timer
	reserved         *budget.Reservation // nil once the client has been too slow
	exempt           int64               // bytes of the buffer that do not count toward maxmemory
	timer            *time.Timer
	sent             int64 // by the connection, at the last tick
	ticks, idleTicks int
}

// holdReply (owner) moves the worker's reservation to c, before c's buffer grows by n bytes.
func (c *Conn) holdReply(w *Worker, n int) {
	if c.reply != nil && !c.reply.end() {
		return // still behind with the reply for which it was too slow
	}
	h := &heldReply{conn: c, reserved: w.reserved, sent: c.bytesOut.Load()}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.setExempt(int64(n))
	h.timer = time.AfterFunc(replyTick, h.check)
	c.reply, w.reserved = h, nil
}

// replyDrained (owner) reports that c's buffer takes only held bytes now.
func (c *Conn) replyDrained(held int64) {
	h := c.reply
	if held == 0 {
		h.end()
		c.reply = nil
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.reserved != nil && held < h.exempt {
		h.setExempt(held)
		h.reserved.Shrink(held)
	}
}

func (h *heldReply) setExempt(n int64) {
	if store := h.conn.srv.store; store != nil {
		store.AddForeign(h.exempt - n)
	}
	h.exempt = n
}

func (h *heldReply) check() {
	h.mu.Lock()
	sent := h.conn.bytesOut.Load()
	if h.ticks, h.idleTicks = h.ticks+1, h.idleTicks+1; sent > h.sent {
		h.sent, h.idleTicks = sent, 0
	}
	reading := h.reserved != nil && h.idleTicks < replyIdleTicks && h.ticks < replyTicks
	if reading {
		h.timer.Reset(replyTick)
	}
	h.mu.Unlock()
	if !reading {
		h.end()
	}
}

// end releases the reservation, and reports whether there still was one.
func (h *heldReply) end() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	r := h.reserved
	h.reserved = nil
	h.timer.Stop()
	h.setExempt(0)
	r.Release()
	return r != nil
}

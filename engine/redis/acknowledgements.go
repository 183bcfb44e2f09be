// Clients that wait until their writes are replicated or durable (WAIT, WAITAOF).

package redis

import (
	"slices"
	"sync"

	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/internal/suspension"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// acks counts the copies of the stream that have reached an offset.
type acks struct{ local, replicas int64 }

// ackWait is a client that waits for acknowledgements.
type ackWait struct {
	need acks
	safe bool   // counts only fsynced copies
	pos  uint64 // the offset to acknowledge
	b    *blocked
	turn uint64 // identifies this wait among the client's waits
}

// ackWaits lists the clients in WAIT and WAITAOF. It may still contain finished waits.
type ackWaits struct {
	mu   sync.Mutex // guards list; a leaf lock
	list []ackWait
}

// add registers a wait. It prunes finished waits before the list grows, because their offsets may never be
// acknowledged.
func (w *ackWaits) add(one ackWait) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.list) == cap(w.list) {
		w.tidy()
		w.list = slices.Grow(w.list, len(w.list)+1)
	}
	w.list = append(w.list, one)
}

// tidy drops finished waits. The caller holds mu.
func (w *ackWaits) tidy() { w.list = slices.DeleteFunc(w.list, ackWait.over) }

func (a acks) enough(need acks) bool { return a.local >= need.local && a.replicas >= need.replicas }

// appendTo writes WAITAOF's reply.
func (a acks) appendTo(out []byte) []byte {
	out = append(out, "*2\r\n"...)
	return resp.AppendInt(resp.AppendInt(out, a.local), a.replicas)
}

// acks counts the copies that have reached pos; with safe, those that have fsynced it.
func (e *Engine) acks(pos uint64, safe bool) (n acks) {
	if safe {
		n.local = int64(min(1, e.repl.Changes.Acknowledged(changelog.File, pos, true)))
	}
	n.replicas = e.repl.Primary.CountAcks(pos, safe)
	return n
}

// lastChange returns the offset of the client's last write.
func (c *client) lastChange() uint64 {
	if c.Tx.Recorded() {
		c.holdReplies()
	}
	return c.logged
}

// awaitAcks blocks the client until it has enough acknowledgements, and requests an immediate ACK from the replicas.
func (c *client) awaitAcks(need acks, safe bool, ms int64) {
	c.block(suspension.Acknowledgement, ms, "")
	b, r := c.waiter(), &c.e.repl.Primary
	w := ackWait{need, safe, b.pos, b, b.turn.Load()}
	c.e.ackWaits.add(w)
	if need.replicas > 0 {
		r.RequestAcks(w.pos)
	}
	w.try(c.e) // the acknowledgements may have arrived meanwhile
}

// over reports whether the wait has ended.
func (w ackWait) over() bool { return w.b.turn.Load() != w.turn || w.b.Over() }

// try ends the wait if it has enough acknowledgements or can never get them.
func (w ackWait) try(e *Engine) {
	unkept := w.need.local > 0 && !e.settings.Bool("appendonly")
	if !unkept && !e.acks(w.pos, w.safe).enough(w.need) || !w.end() {
		return
	}
	if unkept {
		w.b.fail(errNoAppend)
	} else {
		w.b.conclude()
	}
	w.b.resume()
}

// end is blocked.end for this wait only: it may have timed out, and the client may be in its next wait.
func (w ackWait) end() bool {
	if w.over() || !w.b.Hold() {
		return false
	}
	if w.b.turn.Load() != w.turn {
		w.b.Resume()
		return false
	}
	w.b.EndHeld()
	w.b.ended()
	return true
}

// acknowledged unblocks the clients that now have enough acknowledgements.
func (e *Engine) acknowledged() {
	e.ackWaits.mu.Lock()
	e.ackWaits.tidy()
	list := slices.Clone(e.ackWaits.list)
	e.ackWaits.mu.Unlock()
	for _, w := range list {
		w.try(e)
	}
}

// Acknowledgements: clients that wait until what they wrote is somewhere else, or safe (WAIT, WAITAOF).

package redis

import (
	"slices"
	"sync"

	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// acks counts who has the stream up to a position.
type acks struct{ local, replicas int64 }

// ackWait is a client that waits for some.
type ackWait struct {
	need acks
	safe bool   // on their disks
	pos  uint64 // what they are to have
	b    *blocked
	turn uint64 // of its waits
}

// ackWaits are the clients in WAIT and WAITAOF, and some that were.
type ackWaits struct {
	mu   sync.Mutex // guards list; held while nothing else is locked
	list []ackWait
}

// add takes a wait in. The list grows only once those that are over have left it: nobody may ever acknowledge what they waited for.
func (w *ackWaits) add(one ackWait) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.list) == cap(w.list) {
		w.tidy()
		w.list = slices.Grow(w.list, len(w.list)+1)
	}
	w.list = append(w.list, one)
}

// tidy drops the waits that are over. mu is held.
func (w *ackWaits) tidy() { w.list = slices.DeleteFunc(w.list, ackWait.over) }

func (a acks) enough(need acks) bool { return a.local >= need.local && a.replicas >= need.replicas }

// appendTo writes WAITAOF's reply.
func (a acks) appendTo(out []byte) []byte {
	out = append(out, "*2\r\n"...)
	return resp.AppendInt(resp.AppendInt(out, a.local), a.replicas)
}

// acks counts who has a position, or has it on disk.
func (e *Engine) acks(pos uint64, safe bool) (n acks) {
	if safe {
		n.local = int64(min(1, e.repl.Changes.Acknowledged(changelog.File, pos, true)))
	}
	n.replicas = e.repl.Primary.CountAcks(pos, safe)
	return n
}

// lastChange is the position of the last thing that the client has changed.
func (c *client) lastChange() uint64 {
	if c.Tx.Recorded() {
		c.holdReplies()
	}
	return c.logged
}

// awaitAcks blocks the client until there are enough, and has the replicas say at once what they have.
func (c *client) awaitAcks(need acks, safe bool, ms int64) {
	c.block(ms, "")
	b, r := c.waiter(), &c.e.repl.Primary
	w := ackWait{need, safe, b.pos, b, b.turn.Load()}
	c.e.ackWaits.add(w)
	if need.replicas > 0 {
		r.RequestAcks(w.pos)
	}
	w.try(c.e) // they may have come meanwhile
}

// over tells that the client waits no more.
func (w ackWait) over() bool { return w.b.turn.Load() != w.turn || w.b.Over() }

// try ends the wait if there are enough, or never will be.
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

// end is blocked.end for this wait alone: its time may be up, and the client in the next one.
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

// acknowledged ends the waits of those that have enough by now.
func (e *Engine) acknowledged() {
	e.ackWaits.mu.Lock()
	e.ackWaits.tidy()
	list := slices.Clone(e.ackWaits.list)
	e.ackWaits.mu.Unlock()
	for _, w := range list {
		w.try(e)
	}
}

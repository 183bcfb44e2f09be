// slotUses: what requests cost, by slot, for CLUSTER SLOT-STATS.

package redis

import (
	"strconv"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// slotUses counts while cluster-slot-stats-enabled is on. Else a batch of requests costs one look at on.
type slotUses struct {
	on  atomic.Pointer[slotTable] // nil: nothing is counted
	all atomic.Pointer[slotTable] // made when it is first needed
}

type slotTable [core.SlotCount]slotUse

// slotUse is what the requests for a slot took: processor time, and bytes of requests, of replies and of what went to replicas and subscribers.
type slotUse struct{ nanos, in, out atomic.Int64 }

// count begins or ends the counting. What was counted before stays.
func (s *slotUses) count(on bool) {
	if !on {
		s.on.Store(nil)
		return
	}
	if s.all.Load() == nil {
		s.all.Store(new(slotTable))
	}
	s.on.Store(s.all.Load())
}

// forget sets the counters of some slots to zero.
func (s *slotUses) forget(slots *core.Slots) {
	if t := s.all.Load(); t != nil {
		for slot := range t {
			if slots.Has(slot) {
				u := &t[slot]
				u.nanos.Store(0)
				u.in.Store(0)
				u.out.Store(0)
			}
		}
	}
}

// reset does that for all.
func (s *slotUses) reset() {
	var all core.Slots
	all.Add(0, core.SlotCount-1)
	s.forget(&all)
}

// requestCounted is request, for one of so many bytes, and counts what it took.
func (c *client) requestCounted(t *slotTable, size int) *command.Row {
	slot := noSlot
	if c.multi != nil && c.e.table.find(c.Args[0]) == c.e.table.exec {
		slot = c.multi.firstSlot()
		size += len("*1\r\n$5\r\nMULTI\r\n")
	}
	mark := len(c.W.Out)
	c.counts, c.spread, c.ranIn = true, 0, noSlot
	cmd := c.request()
	c.counts = false
	queued := cmd == nil && c.multi != nil && !c.multi.broken
	if cmd == nil && !queued || c.parked { // a client that waits counts at the end of that
		return cmd
	}
	if slot == noSlot {
		slot = firstSlot(c.Cmd, c.Args)
	}
	if slot == noSlot {
		slot = c.ranIn
	}
	if slot == noSlot {
		return cmd
	}
	u := &t[slot]
	u.in.Add(int64(size))
	if !queued {
		u.out.Add(int64(max(len(c.W.Out)-mark+c.spread, 0)))
		c.run.use = u
	}
	return cmd
}

// countSlot counts a request of a client that has waited, when it has its reply.
func (b *blocked) countSlot(took time.Duration, reply int) {
	t := b.c.e.slotUses.on.Load()
	if t == nil {
		return
	}
	if slot := firstSlot(b.cmd, b.Args); slot != noSlot {
		u := &t[slot]
		u.nanos.Add(int64(took))
		u.in.Add(int64(wireBytes(b.Args...)))
		u.out.Add(int64(reply))
	}
}

// countSlot counts what a primary has sent. request is 0 for one of a transaction's.
func (a *Applier) countSlot(cmd *command.Row, request int) {
	t := a.c.e.slotUses.on.Load()
	if t == nil {
		return
	}
	if request == 0 {
		request = wireBytes(a.c.Args...)
	}
	if slot := firstSlot(cmd, a.c.Args); slot != noSlot {
		a.c.run.use = &t[slot]
		a.c.run.use.in.Add(int64(request))
	}
}

// firstSlot is the slot of a request's first key, or of what has the place of one; noSlot without.
func firstSlot(cmd *command.Row, args [][]byte) int {
	if walk := cmd.WalkKeys(args); walk.Next() {
		return core.Slot(args[walk.Arg])
	}
	if len(cmd.Keys) > 0 && !cmd.HasKeys() {
		return core.Slot(args[cmd.Keys[0].First])
	}
	return noSlot
}

// firstSlot is that of the first request that has one.
func (t *transaction) firstSlot() int {
	rest := t.words
	for _, q := range t.requests {
		if slot := firstSlot(q.cmd, rest[:q.words]); slot != noSlot {
			return slot
		}
		rest = rest[q.words:]
	}
	return noSlot
}

// wireBytes is the length of some words as they are sent.
func wireBytes(words ...[]byte) int {
	digits := func(n int) int { return len(strconv.Itoa(n)) }
	n := len("*\r\n") + digits(len(words))
	for _, w := range words {
		n += len("$\r\n\r\n") + digits(len(w)) + len(w)
	}
	return n
}

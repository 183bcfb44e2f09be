// slotUses: what requests cost, by slot, for CLUSTER SLOT-STATS.

package redis

import (
	"strconv"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/clusternode"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// requestCounted is request, for one of so many bytes, and counts what it took.
func (c *client) requestCounted(t *clusternode.UsageTable, size int) *command.Row {
	slot := clusternode.NoSlot
	if c.multi != nil && c.e.table.Find(c.Args[0]) == c.e.table.Exec {
		slot = c.multi.firstSlot()
		size += len("*1\r\n$5\r\nMULTI\r\n")
	}
	mark := len(c.W.Out)
	c.counts, c.spread, c.ranIn = true, 0, clusternode.NoSlot
	cmd := c.request()
	c.counts = false
	queued := cmd == nil && c.multi != nil && !c.multi.broken
	if cmd == nil && !queued || c.parked { // a client that waits counts at the end of that
		return cmd
	}
	if slot == clusternode.NoSlot {
		slot = firstSlot(c.Cmd, c.Args)
	}
	if slot == clusternode.NoSlot {
		slot = c.ranIn
	}
	if slot == clusternode.NoSlot {
		return cmd
	}
	u := &t[slot]
	u.In.Add(int64(size))
	if !queued {
		u.Out.Add(int64(max(len(c.W.Out)-mark+c.spread, 0)))
		c.run.use = u
	}
	return cmd
}

// countSlot counts a request of a client that has waited, when it has its reply.
func (b *blocked) countSlot(took time.Duration, reply int) {
	t := b.c.e.cluster.Stats.On.Load()
	if t == nil {
		return
	}
	if slot := firstSlot(b.cmd, b.Args); slot != clusternode.NoSlot {
		u := &t[slot]
		u.Nanos.Add(int64(took))
		u.In.Add(int64(wireBytes(b.Args...)))
		u.Out.Add(int64(reply))
	}
}

// countSlot counts what a primary has sent. request is 0 for one of a transaction's.
func (a *Applier) countSlot(cmd *command.Row, request int) {
	t := a.c.e.cluster.Stats.On.Load()
	if t == nil {
		return
	}
	if request == 0 {
		request = wireBytes(a.c.Args...)
	}
	if slot := firstSlot(cmd, a.c.Args); slot != clusternode.NoSlot {
		a.c.run.use = &t[slot]
		a.c.run.use.In.Add(int64(request))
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
	return clusternode.NoSlot
}

// firstSlot is that of the first request that has one.
func (t *transaction) firstSlot() int {
	rest := t.Words
	for _, q := range t.Requests {
		if slot := firstSlot(q.Cmd, rest[:q.Words]); slot != clusternode.NoSlot {
			return slot
		}
		rest = rest[q.Words:]
	}
	return clusternode.NoSlot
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

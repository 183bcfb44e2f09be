// Per-slot usage of requests, for CLUSTER SLOT-STATS.

package redis

import (
	"strconv"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/clusternode"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// requestCounted calls request for a request of size bytes and records its usage.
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
	if cmd == nil && !queued || c.suspended() { // a blocked client is counted when its wait ends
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

// countSlot counts the request of a blocked client once it has its reply.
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

// countSlot counts a command from the primary. request is 0 for a command inside a transaction.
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

// firstSlot returns the slot of a request's first key or key-like argument, or clusternode.NoSlot if it has none.
func firstSlot(cmd *command.Row, args [][]byte) int {
	if walk := cmd.WalkKeys(args); walk.Next() {
		return core.Slot(args[walk.Arg])
	}
	if len(cmd.Keys) > 0 && !cmd.HasKeys() {
		return core.Slot(args[cmd.Keys[0].First])
	}
	return clusternode.NoSlot
}

// firstSlot returns the slot of the first queued request that has one.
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

// wireBytes returns the length of words in RESP encoding.
func wireBytes(words ...[]byte) int {
	digits := func(n int) int { return len(strconv.Itoa(n)) }
	n := len("*\r\n") + digits(len(words))
	for _, w := range words {
		n += len("$\r\n\r\n") + digits(len(w)) + len(w)
	}
	return n
}

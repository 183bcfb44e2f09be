// Client eviction: maxmemory-clients bounds what all connections together hold in their buffers.

package redis

import (
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

const (
	evictFrom  = 64 << 10              // a connection holding less than this is no reason to look at all of them
	evictEvery = 10 * time.Millisecond // looking at all of them costs time in their number
)

// clientsLimit is maxmemory-clients in bytes, 0 for none; it may be given as a share of maxmemory.
func (e *Engine) clientsLimit() int64 {
	n := e.clientMemory.Int()
	if n < 0 {
		n = -n * e.store.MaxMemory() / 100
	}
	return n
}

// boundClients is called at the end of a Feed with the bytes that are pending: requests to come, or replies to send. Much of them, or many clients
// with little each, are a reason to look. What they take is not there for data; nor is what others get that was published by a large request.
func (c *client) boundClients(pending, taken int) {
	// A request that is still arriving makes its own room when it runs, and an overwrite needs none.
	if max(pending, taken) >= evictFrom && (taken >= evictFrom || pending != c.rest || c.e.store.Foreign() > engine.MaxExemptInput) {
		c.e.store.Shrink()
	}
	limit := c.e.clientsLimit()
	if limit == 0 || pending < evictFrom && c.e.store.Foreign() <= limit {
		return
	}
	now, last := int64(c.e.clock()), c.e.evictLooked.Load()
	if alone := int64(pending) >= limit && c.public.bits.Load()&bitNoEvict == 0; !alone && (now-last < int64(evictEvery) || !c.e.evictLooked.CompareAndSwap(last, now)) {
		return // the next one looks; but who waits for the rest of a request that is too large may be the last
	}
	if c.e.evictClients(limit, c.conn) {
		c.state = stateClosing
	}
}

// Want tells the loop how much the incomplete request needs; the loop does not call Feed before that is there. Where all clients'
// memory is bounded it is asked for in doubling steps, so that the bound is looked at while a request grows, and when it alone reaches that.
func (c *client) Want() int {
	want := c.parser.Want()
	if want <= evictFrom {
		return want
	}
	if limit := c.e.clientsLimit(); limit > 0 {
		want = min(want, max(2*c.rest, evictFrom))
		if int64(c.rest) < limit {
			want = int(min(int64(want), limit))
		}
	}
	return want
}

// holder is a connection with what it holds.
type holder struct {
	conn *engine.Conn
	c    *client
	mem  int64
}

// evictClients ends the connections that hold most until the others are within the limit; it tells whether mine was among them.
func (e *Engine) evictClients(limit int64, mine *engine.Conn) (gone bool) {
	server := e.server.Load()
	if server == nil || limit <= 0 {
		return false
	}
	var total int64
	var large []holder
	server.Conns(func(conn *engine.Conn) bool {
		o, ok := conn.Session().(*client)
		if !ok || o.public.bits.Load()&(bitClosing|bitReplica) != 0 {
			return true // its memory is about to come back, or has a limit of its own
		}
		st := conn.Stats()
		mem := int64(max(st.QueryCap, st.QueryLen)+st.OutPending) + o.public.held.Load() + clientBytes + int64(o.subscriptionBytes())
		total += mem
		if o.public.bits.Load()&bitNoEvict == 0 {
			large = append(large, holder{conn, o, mem})
		}
		return true
	})
	if total <= limit {
		return false
	}
	slices.SortFunc(large, func(a, b holder) int { return int(b.mem - a.mem) })
	for _, h := range large {
		if total <= limit {
			break
		}
		total -= h.mem
		e.evictedClients.Add(1)
		e.log.Warn("connection closed: maxmemory-clients reached", "client", command.Addr(h.conn.Remote()), "bytes", h.mem)
		h.c.setBit(bitClosing, true)
		h.conn.Kill("maxmemory-clients")
		gone = gone || h.conn == mine
	}
	return gone
}

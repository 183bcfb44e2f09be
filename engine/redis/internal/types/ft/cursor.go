// Cursors: aggregations that are suspended between requests.

package ft

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/engine/internal/budget"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

const (
	maxCursors         = 128 // of one index
	maxCursorIdle      = 300 * time.Second
	defaultCursorCount = 1000

	// A cursor's plan and steps take about cursorBytes, and planFactor for each byte of its request.
	cursorBytes = 2048
	planFactor  = 16

	// coordinator owns the cursors that a shard keeps for it. No user has this name.
	coordinator = "\x00"
)

var errManyCursors = fmt.Errorf("an index is limited to %d cursors", maxCursors)

// cursor belongs to the request that has taken it out of cursors.
type cursor struct {
	id    int64
	usage *usage // identifies the index
	user  string // whose rights the rows are selected with
	x     *execution
	count int
	idle  time.Duration
	plan  int // bytes
	bytes int // that cursors has counted; 0 until it is first kept
	timer *time.Timer

	page   int // bytes of the last page
	stalls int // reads in a row that have timed out without progress
}

// cursors has the idle cursors. Their memory has a limit of its own, because it would evict keys if it counted toward
// maxmemory.
type cursors struct {
	mu    sync.Mutex // guards what follows; a leaf
	open  map[int64]*cursor
	bytes int // includes those that are being read
}

// suspend returns the memory that the cursor needs while it is idle.
func (c *cursor) suspend() int { return c.plan + c.x.pipeline.Held() + c.x.feed.suspend() }

// keep stores a suspended cursor until it is taken, or has been idle for too long. It refuses one that has grown beyond
// the limit of all.
func (cs *cursors) keep(c *cursor, bytes int, limit int64) error {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	if c.bytes == 0 && c.user != coordinator && cs.countOn(c.usage) >= maxCursors {
		return errManyCursors
	}
	if bytes > c.bytes && int64(cs.bytes+bytes-c.bytes) > limit {
		return errCursorMemory
	}
	if cs.open == nil {
		cs.open = map[int64]*cursor{}
	}
	cs.open[c.id], cs.bytes, c.bytes = c, cs.bytes+bytes-c.bytes, bytes
	c.x.request, c.x.g.words = nil, nil
	c.timer = time.AfterFunc(c.idle, func() {
		if cs.take(c.id, c.user) != nil {
			cs.close(c)
		}
	})
	return nil
}

// take removes a cursor of a user, or returns nil. The caller keeps it again, or closes it.
func (cs *cursors) take(id int64, user string) *cursor {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	c := cs.open[id]
	if c == nil || c.user != user {
		return nil
	}
	delete(cs.open, id)
	c.timer.Stop()
	return c
}

func (cs *cursors) close(c *cursor) {
	c.x.feed.close()
	cs.mu.Lock()
	defer cs.mu.Unlock()
	cs.bytes -= c.bytes
}

// countOn returns the number of clients' cursors on one index, or on all if u is nil. The mutex is held.
func (cs *cursors) countOn(u *usage) (n int) {
	for _, c := range cs.open {
		n += command.FlagOf((u == nil || c.usage == u) && c.user != coordinator)
	}
	return n
}

// len returns the number of cursors on one index, and on all.
func (cs *cursors) len(u *usage) (own, all int) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	return cs.countOn(u), cs.countOn(nil)
}

// drop closes the cursors on one index, or all if u is nil.
func (cs *cursors) drop(u *usage) {
	var dropped []*cursor
	cs.mu.Lock()
	for _, c := range cs.open {
		if u == nil || c.usage == u {
			delete(cs.open, c.id)
			c.timer.Stop()
			dropped = append(dropped, c)
		}
	}
	cs.mu.Unlock()
	for _, c := range dropped {
		cs.close(c)
	}
}

func newCursorID() int64 { return 1 + rand.Int64N(1<<53-1) }

func (a *arguments) cursorID() int64 {
	id, err := strconv.ParseInt(a.text(), 10, 64)
	if err != nil {
		a.invalid("a cursor ID")
	}
	return id
}

func (r *request) newCursor(x *execution) *cursor {
	c := &cursor{id: newCursorID(), usage: x.g.entry.usage, x: x, count: x.g.cursorCount, idle: x.g.cursorIdle, plan: cursorBytes}
	c.user, _ = r.client().KeyRights(false)
	for _, word := range x.g.words {
		c.plan += planFactor * len(word)
	}
	return c
}

// readCursor replies with the next page, and then keeps or closes the cursor. The ID is 0 after the last page. A cursor
// outlasts the errors after which the client, or the dispatcher, can read the same page again.
func (r *request) readCursor(c *cursor, reply func(t table, id int64) error) error {
	kept, limit := false, 2*budget.SizeFor(r.Server.Store.MaxMemory())
	defer func() {
		if !kept {
			r.cursors.close(c)
		}
	}()
	t, err := r.nextPage(c)
	repeated := errors.Is(err, command.ErrNoWorkingMemory)
	if c.bytes > 0 && (repeated || errors.Is(err, errTimeout) || errors.Is(err, errLockedKey) || errors.Is(err, errInTransaction)) {
		bytes := c.suspend()
		if repeated { // the page is about to be sent, and must not make other cursors fail
			bytes = c.bytes
		}
		if refused := r.cursors.keep(c, bytes, limit); refused != nil {
			return refused
		}
		kept = true
	}
	if err != nil {
		return err
	}
	if !c.x.pipeline.Discard(len(t.rows)) {
		return reply(t, 0)
	}
	if err := r.cursors.keep(c, c.suspend(), limit); err != nil {
		return err
	}
	kept = true
	return reply(t, c.id)
}

// nextPage returns the next rows of a cursor without discarding them. A timeout only makes the page shorter, unless
// the client would get empty pages forever.
func (r *request) nextPage(c *cursor) (t table, err error) {
	x, first := c.x, c.bytes == 0
	if first {
		err = r.checkTimeout(x.outcome) // of the shards that have sorted or grouped
	} else {
		err = r.resumeCursor(c)
	}
	if err != nil {
		return t, err
	}
	rows, err := x.pipeline.Read(c.count) // as in Redis, a full page is never known to be the last
	short := errors.Is(err, errTimeout) && len(rows) < c.count
	if c.stalls++; len(rows) > 0 || x.advanced {
		c.stalls = 0
	}
	if err != nil && !errors.Is(err, errTimeout) || short && !r.Internal && (c.stalls > 1 || r.onTimeout.Text() == "fail") {
		return t, err
	}
	if first {
		x.g.renewDeadline()
		if err := x.count(); err != nil && !errors.Is(err, errTimeout) { // rather a lower bound than no cursor
			return t, err
		}
	}
	t = x.table(rows[:min(c.count, len(rows))])
	if t.outcome.TimedOut = t.outcome.TimedOut || short; !first && len(rows) == 0 {
		t.outcome.Total = 0
	}
	c.page = 0
	for i := range t.rows {
		c.page += t.rows[i].Bytes()
	}
	return t, r.reserveTable(t)
}

// resumeCursor first reserves for a page like the last, so that a request which has to wait holds no rows meanwhile.
func (r *request) resumeCursor(c *cursor) error {
	x := c.x
	x.request, x.advanced = r, false
	x.g.renewDeadline()
	x.pipeline.Resume()
	if err := r.ReserveReply(int64(c.page)); err != nil {
		return err
	}
	if err := x.pipeline.Fit(min(c.page, r.Server.MaxReply-x.pipeline.Held())); err != nil {
		return err
	}
	return x.feed.resume(c.count)
}

func (r *request) replyPage(t table, id int64) error {
	r.Array(2)
	r.replyTable(t, 0)
	r.Integer(id)
	return nil
}

// FT.CURSOR READ index cursor [COUNT count]; FT.CURSOR DEL index cursor
func cmdCURSOR(r *request) error {
	a := newArguments(r.Args[1:])
	a.last = "FT.CURSOR"
	read, name, id, count := a.choice("READ", "DEL") == 0, a.text(), a.cursorID(), 0
	if read && a.take("COUNT") {
		count = a.integer(1)
	}
	if a.more() {
		a.fail(errArgument(a.text()))
	}
	if a.err != nil {
		return a.err
	}
	if _, err := r.lookup(name, nil); err != nil {
		return err
	}
	user, _ := r.client().KeyRights(false)
	c := r.cursors.take(id, user)
	if c == nil {
		return errNoCursor
	}
	err := r.permit(c.x.g.entry.def.Prefixes) // the name need not be that of its index
	if read && err == nil {
		if count > 0 {
			c.count = count
		}
		return r.readCursor(c, r.replyPage)
	}
	c.x.request = r
	if r.cursors.close(c); err == nil {
		r.OK()
	}
	return err
}

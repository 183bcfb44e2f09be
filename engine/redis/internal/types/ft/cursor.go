// Cursors: the rows of an aggregation that have not been read yet.

package ft

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/internal/search/aggregate"
)

const (
	maxCursors         = 128 // of one index
	maxCursorIdle      = 300 * time.Second
	defaultCursorCount = 1000
)

// cursor belongs to the request that has taken it out of cursors.
type cursor struct {
	id    int64
	usage *usage // identifies the index
	user  string // whose rights the rows were selected with
	table table
	count int
	idle  time.Duration
	bytes int64
	timer *time.Timer
}

type cursors struct {
	count func(bytes int64) // accounts for their memory

	mu   sync.Mutex // guards open; a leaf
	open map[int64]*cursor
}

// keep stores a cursor until it is taken, or has been idle for too long.
func (cs *cursors) keep(c *cursor) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	if cs.open == nil {
		cs.open = map[int64]*cursor{}
	}
	cs.open[c.id] = c
	cs.count(c.bytes)
	id, user := c.id, c.user
	c.timer = time.AfterFunc(c.idle, func() { cs.take(id, user) })
}

// take removes a cursor of a user, or returns nil.
func (cs *cursors) take(id int64, user string) *cursor {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	c := cs.open[id]
	if c == nil || c.user != user {
		return nil
	}
	cs.remove(c)
	return c
}

func (cs *cursors) remove(c *cursor) {
	delete(cs.open, c.id)
	cs.count(-c.bytes)
	c.timer.Stop()
}

// len returns the number of cursors on one index, and on all.
func (cs *cursors) len(u *usage) (own, all int) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	for _, c := range cs.open {
		if c.usage == u {
			own++
		}
	}
	return own, len(cs.open)
}

// drop removes the cursors on one index, or all if u is nil.
func (cs *cursors) drop(u *usage) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	for _, c := range cs.open {
		if u == nil || c.usage == u {
			cs.remove(c)
		}
	}
}

func rowBytes(rows []aggregate.Row) (n int64) {
	for _, row := range rows {
		n += int64(row.Bytes())
	}
	return n
}

func (r *request) openCursor(g *aggregation, t table) error {
	c := &cursor{id: 1 + rand.Int64N(1<<53-1), usage: g.entry.usage, table: t, count: g.cursorCount, idle: g.cursorIdle,
		bytes: rowBytes(t.rows)}
	c.user, _ = r.client().KeyRights(false)
	if len(t.rows) > c.count {
		if n, _ := r.cursors.len(c.usage); n >= maxCursors {
			return fmt.Errorf("an index is limited to %d cursors", maxCursors)
		}
		if store := r.Server.Store; !r.Tx.Fits(c.bytes) && (!store.Evicts() || c.bytes > store.MaxMemory()/4) {
			return errCursorMemory
		}
	}
	r.readCursor(c)
	return nil
}

// readCursor replies with the next rows, and keeps the cursor if there are more.
func (r *request) readCursor(c *cursor) {
	page, n := c.table, min(c.count, len(c.table.rows))
	page.rows, c.table.rows = c.table.rows[:n], c.table.rows[n:]
	r.Array(2)
	r.replyTable(page, 0)
	if len(c.table.rows) == 0 {
		r.Integer(0)
		return
	}
	c.bytes -= rowBytes(page.rows)
	clear(page.rows)
	r.Integer(c.id)
	r.cursors.keep(c)
}

// FT.CURSOR READ index cursor [COUNT count]; FT.CURSOR DEL index cursor
func cmdCURSOR(r *request) error {
	a := newArguments(r.Args[1:])
	a.last = "FT.CURSOR"
	read := a.choice("READ", "DEL") == 0
	name := a.text()
	id, err := strconv.ParseInt(a.text(), 10, 64)
	if err != nil {
		a.invalid("a cursor ID")
	}
	count := 0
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
	switch {
	case c == nil:
		return errNoCursor
	case !read:
		r.OK()
		return nil
	case count > 0:
		c.count = count
	}
	r.readCursor(c)
	return nil
}

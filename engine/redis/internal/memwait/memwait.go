// Package memwait implements maxmemory-wait: a write that does not fit waits for a higher limit instead of failing, and
// the supervisor that can raise the limit is notified.
package memwait

import (
	"strconv"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
)

const (
	// Interval separates the attempts of a waiting write, and the notifications.
	Interval = 10 * time.Millisecond
	// Margin is kept free for what other workers add between a request's check and its execution. A transaction or a
	// script cannot wait once it has begun.
	Margin = 2 << 20
)

// Gate is safe for concurrent use.
type Gate struct {
	store *core.Store
	limit *config.Value

	watcher    atomic.Pointer[engine.Conn]
	wanted     atomic.Int64 // the largest write that has waited since the last notification
	notifiedAt atomic.Int64 // a time.Duration since started
	started    time.Time
}

// Init must be called first.
func (g *Gate) Init(store *core.Store, settings *config.Settings) {
	g.store, g.limit, g.started = store, settings.Value("maxmemory-wait"), time.Now().Add(-Interval)
}

// On reports whether writes may wait.
func (g *Gate) On() bool { return g.limit.Int() > 0 && !g.store.Evicts() }

// Watch makes conn the connection that is notified, in place of the previous one.
func (g *Gate) Watch(conn *engine.Conn) { g.watcher.Store(conn) }

// Wait is the state of one writer.
type Wait struct {
	began, last time.Time
	admitted    bool // the last request seemed to fit, and has had no shortage since
}

// NextRequest is called before each attempt of a request. It ends the wait if the previous attempt had room.
func (w *Wait) NextRequest() {
	if w.admitted {
		*w = Wait{}
	}
}

// Admit notes that a write seems to fit. If it then turns out to need more, as COPY may, the same wait continues.
func (w *Wait) Admit() { w.admitted = true }

// extend notes a shortage, and returns how long the writer has waited.
func (w *Wait) extend(now time.Time) time.Duration {
	if now.Sub(w.last) > time.Second {
		w.began = now
	}
	w.last, w.admitted = now, false
	return now.Sub(w.began)
}

// Retry reports whether a write that lacks room for need bytes is to be attempted again after Interval. Once the time
// is up, the writer's next writes fail at once, until one fits or it has had no shortage for a second.
func (g *Gate) Retry(w *Wait, need int64) bool {
	if !g.On() {
		return false
	}
	now := time.Now()
	g.notify(need, now.Sub(g.started))
	return w.extend(now) < time.Duration(g.limit.Int())*time.Millisecond
}

func (g *Gate) notify(need int64, now time.Duration) {
	for old := g.wanted.Load(); need > old && !g.wanted.CompareAndSwap(old, need); {
		old = g.wanted.Load()
	}
	last, conn := g.notifiedAt.Load(), g.watcher.Load()
	if conn == nil || now-time.Duration(last) < Interval || !g.notifiedAt.CompareAndSwap(last, int64(now)) {
		return
	}
	if !conn.Push([]byte(":" + strconv.FormatInt(g.wanted.Swap(0), 10) + "\r\n")) {
		g.watcher.CompareAndSwap(conn, nil)
	}
}

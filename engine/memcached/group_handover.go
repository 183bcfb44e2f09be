// Planned handover: the primary keeps its items unchanged until a replica that has all of them is promoted.

package memcached

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/internal/suspension"
)

// handoverTimeout is the longest that clients wait for a replica to catch up.
const handoverTimeout = 3 * time.Second

// HandOver implements member.Server. It pauses clients instead of holding the store, on whose lock background tasks
// and the event loops that serve UDP would block for as long as the network takes.
func (g *membership) HandOver(to string) error {
	m := g.Present()
	if m == nil {
		return engine.ErrStopped
	}
	return g.whilePaused(func() error { return m.HandOver(to, handoverTimeout) })
}

// whilePaused runs a handover while nothing changes the items or the change log. After a successful one they stay
// frozen until the role changes: one more record would cost this server a full sync.
func (g *membership) whilePaused(handOver func() error) error {
	g.handover <- struct{}{}
	defer func() { <-g.handover }()
	g.pause.on.Store(true)
	defer g.pause.end()
	if !g.e.conditions.AwaitStore(func(name string, f func()) { engine.Go(name, g.e.log, f) }, g.drain) {
		return g.whileFenced(handOver)
	}
	g.Settle(g.e.replicas.log.End()) // the last chance to ask for the acknowledgements that replies wait for
	g.freeze(changelog.HandingOver, true)
	err := handOver()
	if err != nil {
		g.freeze(changelog.HandingOver, false)
	}
	return err
}

// drain waits for the requests that are running.
func (g *membership) drain() {
	tx := g.e.store.NewTx()
	tx.Enter()
	defer tx.Leave()
	tx.Exclusive(func() {})
}

// whileFenced runs a handover while a request is stuck in the store. Without a lease that is not acknowledged, and
// nothing expires. If it changes an item later, this server needs a full sync.
func (g *membership) whileFenced(handOver func() error) error {
	m := g.Present()
	if m == nil {
		return engine.ErrStopped
	}
	g.e.log.Warn("handing over without waiting for the request that is running; it will not be acknowledged")
	defer m.Fence()()
	return handOver()
}

// freeze adds or removes reasons why this server must not write to its change log on its own: while there is one,
// nothing expires, a delayed flush_all waits, and no PING is sent. The store must not be held.
func (g *membership) freeze(why changelog.Reason, on bool) {
	e := g.e
	g.freezing.Lock()
	defer g.freezing.Unlock()
	was := g.frozen != 0
	if g.frozen &^= why; on {
		g.frozen |= why
	}
	e.replicas.log.Hush(why, on)
	if is := g.frozen != 0; is != was {
		e.holdItems(is)
	}
}

// holdItems stops or resumes expiry and a delayed flush_all. The store must not be held.
func (e *Engine) holdItems(on bool) {
	e.store.HoldExpiry(on)
	tx := e.store.NewTx()
	tx.Enter()
	if !on {
		e.flusher.resume(tx)
		tx.Leave()
		return
	}
	tx.Exclusive(func() {}) // waits for the sweeper, and for a request that schedules a flush
	tx.Leave()
	e.flusher.flow.Lock() // waits for a flush that is running
	defer e.flusher.flow.Unlock()
	e.flusher.expect(e.flusher.moment())
}

// pause suspends the clients that ask for items during a handover.
type pause struct {
	on atomic.Bool

	mu      sync.Mutex // guards waiting, and is held while on is cleared; taken before a connection's lock
	waiting []*engine.Conn
}

// suspend reports false if the pause has just ended. Only the connection's owner calls it.
func (p *pause) suspend(s *session) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.on.Load() {
		return false
	}
	s.suspend(suspension.Pause)
	p.waiting = append(p.waiting, s.c)
	return true
}

func (p *pause) end() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.on.Store(false)
	for _, c := range p.waiting {
		c.Resume()
	}
	p.waiting = nil
}

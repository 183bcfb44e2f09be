// pause: for some time clients are not served (CLIENT PAUSE). Whoever comes with a request is suspended until then; nobody waits for it in
// a goroutine. Meanwhile the store removes nothing by itself: what expires is gone for readers, and goes afterwards. Nobody evicts, since only writes do.

package redis

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/internal/suspension"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/relay"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
	"github.com/cachesrv/cachesrv/engine/redis/script"
)

// pause is the state of CLIENT PAUSE. Its end comes by a timer or by CLIENT UNPAUSE.
type pause struct {
	held atomic.Int64 // clients that are suspended for it

	mu      sync.Mutex       // guards what follows
	all     bool             // everything, not only what changes data
	holds   [holdAll + 1]int // how many want what to wait whatever else is asked for, until the engine itself is done with something
	still   bool             // nothing may expire, even if the pause ends
	early   bool             // nothing may expire yet: the data is being loaded, and replicas could not be told
	moving  []*slotHold      // slots that are being handed over
	marks   core.Slots       // slots on whose marks the nodes are agreeing: see awaitMark
	end     time.Time        // zero: no pause
	timer   *time.Timer
	waiting map[*client]int // with the order in which they came
	came    int
}

// hold is what the engine itself holds back.
type hold uint8

const (
	holdNothing hold = iota
	holdWrites
	holdAll
)

// pauseClients begins a pause or changes the one there is: it becomes neither shorter nor, while it lasts, weaker.
func (e *Engine) pauseClients(d time.Duration, all bool) {
	p := &e.pause
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	if p.end.After(now) {
		all = all || p.all
	} else {
		p.end = time.Time{}
	}
	p.all = all
	if end := now.Add(d); end.After(p.end) {
		p.end = end
	}
	e.alert.Or(command.AlertPause)
	e.store.HoldExpiry(true)
	left := p.end.Sub(now)
	if p.timer == nil {
		p.timer = time.AfterFunc(left, func() { engine.Go("end of pause", e.log, e.pauseOver) })
	} else {
		p.timer.Reset(left)
	}
}

// pauseOver is called by the timer, which may be one that has been set anew meanwhile.
func (e *Engine) pauseOver() {
	p := &e.pause
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.end.After(time.Now()) {
		e.goOn()
	}
}

// unpause ends a pause before its time.
func (e *Engine) unpause() {
	e.pause.mu.Lock()
	defer e.pause.mu.Unlock()
	e.goOn()
}

// holdClients holds back what changes data, or everything but what works on a store that others have to themselves, until letGo. Several may do so at a time:
// a reload that is over must not end what the last snapshot before the end of the server needs.
func (e *Engine) holdClients(h hold) {
	e.pause.mu.Lock()
	defer e.pause.mu.Unlock()
	e.pause.holds[h]++
	e.alert.Or(command.AlertPause)
}

// letGo is the end of a holdClients.
func (e *Engine) letGo(h hold) {
	e.pause.mu.Lock()
	defer e.pause.mu.Unlock()
	e.pause.holds[h]--
	e.reconsider()
}

// reconsider has all that wait come again when less is held back than before; who still has to wait comes back. pause.mu is held.
func (e *Engine) reconsider() {
	if e.pause.end.After(time.Now()) {
		e.pause.resume() // a CLIENT PAUSE goes on, but may not be what they wait for
		return
	}
	e.goOn()
}

// most is the most that anybody holds back. mu is held.
func (p *pause) most() hold {
	switch {
	case p.holds[holdAll] > 0:
		return holdAll
	case p.holds[holdWrites] > 0:
		return holdWrites
	}
	return holdNothing
}

// holdEarly is judgeExpiry for the begin and the end of loading.
func (e *Engine) holdEarly(on bool) {
	e.pause.mu.Lock()
	defer e.pause.mu.Unlock()
	e.pause.early = on
	e.judgeExpiry()
}

// judgeExpiry has the store leave what is due where it is while data is loaded or imported, this is a replica, or clients are paused. pause.mu is held.
func (e *Engine) judgeExpiry() {
	e.store.HoldExpiry(e.pause.early || e.pause.still || e.repl.Replica.Following.Load() || e.importing() || e.pause.end.After(time.Now()))
}

// goOn ends a pause; pause.mu is held.
func (e *Engine) goOn() {
	p := &e.pause
	p.end, p.all = time.Time{}, false
	if p.timer != nil {
		p.timer.Stop()
	}
	e.judgeExpiry()
	if p.most() == holdNothing && len(p.moving) == 0 {
		e.alert.And(^command.AlertPause)
	}
	p.resume()
}

// resume has all that wait come again, in the order in which they came; mu is held.
func (p *pause) resume() {
	order := slices.SortedFunc(maps.Keys(p.waiting), func(a, b *client) int { return p.waiting[a] - p.waiting[b] })
	p.waiting, p.came = nil, 0
	for _, c := range order {
		c.setBit(bitPaused, false)
		c.conn.Resume()
	}
	p.held.Store(0)
}

// mayChange tells whether a request has to wait during a pause of writes: writes, commands such as PUBLISH whose effect replicas see, and scripts that do not
// declare that they only read. For EXEC the queued requests count.
func (c *client) mayChange(cmd *command.Row, args [][]byte) bool {
	if cmd == c.e.table.Exec && c.multi != nil {
		rest := c.multi.Words
		for _, q := range c.multi.Requests {
			if c.mayChange(q.Cmd, rest[:q.Words]) {
				return true
			}
			rest = rest[q.Words:]
		}
		return false
	}
	if cmd.Declares != nil {
		if flags, ok := cmd.Declares(&c.Context, args); ok {
			return flags&script.NoWrites == 0
		}
	}
	return cmd.Flags&(command.Write|command.MayReplicate) != 0
}

// pausedFor tells whether a pause holds the current request back.
func (c *client) pausedFor(cmd *command.Row) bool {
	c.e.pause.mu.Lock()
	defer c.e.pause.mu.Unlock()
	return c.e.pause.holdsBack(c, cmd, c.Args)
}

// holdsBack is pausedFor for any request of c. mu is held.
func (p *pause) holdsBack(c *client, cmd *command.Row, args [][]byte) bool {
	return p.reason(c, cmd, args) != suspension.None
}

// reason returns what holds a request back, or suspension.None. mu is held.
func (p *pause) reason(c *client, cmd *command.Row, args [][]byte) suspension.Reason {
	paused, most := p.end.After(time.Now()), p.most()
	switch {
	case paused && p.all || most == holdAll || (paused || most == holdWrites) && c.mayChange(cmd, args):
		return suspension.Pause
	case slices.ContainsFunc(p.moving, func(h *slotHold) bool { return h.holds(c, cmd, args) }):
		return suspension.Migration
	}
	return suspension.None
}

// paused tells whether a pause holds back the command that a client waits in. Who is in the store may rely on it: a pause that begins waits for him.
func (b *blocked) paused() bool {
	p := &b.c.e.pause
	if b.c.e.alert.Load()&command.AlertPause == 0 {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.holdsBack(b.c, b.cmd, b.Args)
}

// checkPause is the admission step during a pause. Monitors and replicas are exempt.
func (c *client) checkPause(cmd *command.Row) error {
	switch {
	case c.gateway.On && c.e.stopping.begun():
		return relay.ErrStopping
	case !c.monitor && c.repl.Link == nil && c.holdBack(cmd, suspension.None):
		return errSuspended
	}
	return nil
}

// holdBack suspends c if a pause holds its request back. cause, unless it is None, replaces the pause's own reason.
func (c *client) holdBack(cmd *command.Row, cause suspension.Reason) bool {
	p := &c.e.pause
	p.mu.Lock()
	defer p.mu.Unlock()
	why := p.reason(c, cmd, c.Args)
	if why == suspension.None {
		return false
	}
	p.add(c, cmp.Or(cause, why))
	return true
}

// holdReader is holdBack for a request that only reads, on a primary without a lease: while its writes wait for another one to take over, or for its lease, so does this.
func (c *client) holdReader(why suspension.Reason) bool {
	p := &c.e.pause
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.holds[holdWrites] == 0 {
		return false
	}
	p.add(c, why)
	return true
}

// add suspends c until the next resume. mu is held.
func (p *pause) add(c *client, why suspension.Reason) {
	if p.waiting == nil {
		p.waiting = map[*client]int{}
	}
	p.came++
	p.waiting[c] = p.came
	p.held.Store(int64(len(p.waiting)))
	c.setBit(bitPaused, true)
	c.suspendAs(stateRetry, why)
}

// forgetPaused is for a client that is gone.
func (c *client) forgetPaused() {
	if !c.hasBit(bitPaused) {
		return
	}
	p := &c.e.pause
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.waiting, c)
	p.held.Store(int64(len(p.waiting)))
}

// refusedUnsaved tells whether a command is refused while snapshots fail: those that write, and the one by which others look after the server.
func (c *client) refusedUnsaved(cmd *command.Row) bool {
	return c.writes(cmd) || cmd.Flags&command.DenyUnsaved != 0
}

// writes tells whether a command changes data, or EXEC one of those that it runs.
func (c *client) writes(cmd *command.Row) bool {
	if cmd == c.e.table.Exec && c.multi != nil {
		return slices.ContainsFunc(c.multi.Requests, func(q command.Queued) bool { return q.Cmd.Flags&command.Write != 0 })
	}
	return cmd.Flags&command.Write != 0
}

// attend looks at what alert stands for: whether the request may go on.
func (c *client) attend(cmd *command.Row, alert uint32) error {
	if c.monitor && cmd.Flags&(command.Write|command.ReadOnly|command.MayReplicate) != 0 {
		return errMonitorData
	}
	switch {
	case alert&command.AlertUnlogged != 0 && c.refusedUnsaved(cmd):
		return c.e.unlogged()
	case alert&command.AlertUnsaved != 0 && c.refusedUnsaved(cmd) && !c.repairsTier(cmd):
		return errUnsaved
	case alert&command.AlertFewReplicas != 0 && c.writes(cmd) && c.e.repl.Primary.TooFew(alert):
		return replication.ErrFewReplicas
	case alert&command.AlertLoading != 0 && cmd.Flags&command.Loading == 0:
		return errLoading
	}
	return nil
}

// The engine's use of the change log: when it records, and which replies wait for its readers.

package redis

import (
	"sync"
	"sync/atomic"

	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis/aof"
)

// changeLog records changes while there is a reader; without one a change costs one branch. On a replica it holds the stream of the primary and
// nothing else.
type changeLog struct {
	*changelog.Log
	e *Engine

	mu      sync.Mutex // guards what follows; held while the store is taken exclusively
	readers int
	foreign bool // this is a replica

	whole atomic.Bool // the log gets all changes: foreign, or somebody reads it
}

// mostSpill is how many bytes of changes go to the disk for slow readers if there is no append-only file.
const mostSpill = 1 << 30

func (c *changeLog) init(e *Engine) {
	c.e, c.Log = e, changelog.New()
	c.OnRelease(func(bytes int64) {
		if s := e.server.Load(); s != nil {
			s.Dropped(bytes)
		}
	})
}

// files sets where these bytes are written.
func (c *changeLog) files(files vfs.FS) {
	c.SetSpill(files, func() string { return c.e.settings.Get("dir") }, mostSpill, func(name string, run func()) { engine.Go(name, c.e.log, run) })
}

// follow starts recording for one more reader, which has to be registered before. The caller must not be in the store.
func (c *changeLog) follow() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.readers++; c.readers == 1 && !c.foreign {
		c.e.store.SetJournal(c.Log)
	}
	c.whole.Store(true)
}

// unfollow is called when a reader has ended. After the last one, changes are not recorded, so a new history begins.
func (c *changeLog) unfollow() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.readers--; c.readers == 0 && !c.foreign {
		c.whole.Store(false)
		c.e.store.SetJournal(nil)
		c.Interrupt()
	}
}

// follows begins (true) or ends the time in which the log has the stream of a primary. whole tells whether it had all changes before. The store must not be held.
func (c *changeLog) follows(primary bool) (whole bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	whole = c.foreign || c.readers > 0
	switch c.foreign = primary; {
	case primary:
		c.e.store.SetJournal(nil)
	case c.readers > 0:
		c.e.store.SetJournal(c.Log)
	}
	c.whole.Store(primary || c.readers > 0)
	return whole
}

// known tells whether the log gets all changes: then its history is worth being kept. It may be asked with the store held.
func (c *changeLog) known() bool { return c.whole.Load() }

// unheard runs f, which changes data that readers have already. The store must not be held.
func (c *changeLog) unheard(f func() error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.readers > 0 && !c.foreign {
		c.e.store.SetJournal(nil)
		defer c.e.store.SetJournal(c.Log)
	}
	return f()
}

// Say is the log's, but not while the group may have another primary: a server that has stood still would have more than that one, and need all data again.
func (c *changeLog) Say(words ...[]byte) bool {
	return !c.e.group.idle(c.e.alert.Load()) && c.Log.Say(words...)
}

// holdReplies has the replies of this Feed wait at the gate until its changes are safe.
func (c *client) holdReplies() {
	c.logged = c.e.changelog.End()
	if c.link == nil && c.e.group.leases.Load() && !c.e.group.Leased() { // the process was stopped for a while, and another server may be the primary by now
		c.conn.Kill(lateReply)
	}
	if c.e.data.Log() != nil || c.e.group.synced() {
		c.conn.HoldFor(c.logged)
	}
}

// replyGate has replies wait for the append-only file and for the replicas of a group.
type replyGate struct {
	file  *aof.Log // nil: there is none
	group *membership
}

// Reach asks how far they are.
func (g replyGate) Reach(pos uint64) engine.Reached {
	reached := engine.Open
	if g.file != nil {
		switch g.file.Reach(pos) {
		case aof.Pass:
		case aof.Lost:
			return engine.Never
		default:
			reached = engine.Shut
		}
	}
	return max(reached, g.group.reach(pos))
}

// Settle brings what a round has changed where its replies need it.
func (g replyGate) Settle(pos uint64) {
	g.group.barrier.Settle(pos)
	if g.file != nil {
		g.file.Settle(pos)
	}
}

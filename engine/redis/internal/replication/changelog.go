// The engine's use of the change log: when it records, and which replies wait for its readers.

package replication

import (
	"sync"
	"sync/atomic"

	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/changelog"
)

// ChangeLog records changes while there is a reader; without one a change costs one branch. On a replica it holds the stream of the primary and
// nothing else.
type ChangeLog struct {
	*changelog.Log
	mgr *Manager

	mu      sync.Mutex // guards what follows; held while the store is taken exclusively
	readers int
	foreign bool // this is a replica

	complete atomic.Bool // the log gets all changes: foreign, or somebody reads it
}

// maxSpill is how many bytes of changes go to the disk for slow readers if there is no append-only file.
const maxSpill = 1 << 30

func (c *ChangeLog) init(mgr *Manager) {
	c.mgr, c.Log = mgr, changelog.New()
	c.OnRelease(func(bytes int64) {
		if s := mgr.host.Server(); s != nil {
			s.Dropped(bytes)
		}
	})
}

// SetFiles sets where these bytes are written.
func (c *ChangeLog) SetFiles(files vfs.FS) {
	c.SetSpill(files, func() string { return c.mgr.settings.Get("dir") }, maxSpill, func(name string, run func()) { engine.Go(name, c.mgr.log, run) })
}

// AddReader starts recording for one more reader, which has to be registered before. The caller must not be in the store.
func (c *ChangeLog) AddReader() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.readers++; c.readers == 1 && !c.foreign {
		c.mgr.store.SetJournal(c.Log)
	}
	c.complete.Store(true)
}

// RemoveReader is called when a reader has ended. After the last one, changes are not recorded, so a new history begins.
func (c *ChangeLog) RemoveReader() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.readers--; c.readers == 0 && !c.foreign {
		c.complete.Store(false)
		c.mgr.store.SetJournal(nil)
		c.Interrupt()
	}
}

// setForeign begins (true) or ends the time in which the log has the stream of a primary. whole tells whether it had all changes before. The store must not be held.
func (c *ChangeLog) setForeign(primary bool) (whole bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	whole = c.foreign || c.readers > 0
	switch c.foreign = primary; {
	case primary:
		c.mgr.store.SetJournal(nil)
	case c.readers > 0:
		c.mgr.store.SetJournal(c.Log)
	}
	c.complete.Store(primary || c.readers > 0)
	return whole
}

// isComplete tells whether the log gets all changes: then its history is worth being kept. It may be asked with the store held.
func (c *ChangeLog) isComplete() bool { return c.complete.Load() }

// Unjournaled runs f, which changes data that readers have already. The store must not be held.
func (c *ChangeLog) Unjournaled(f func() error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.readers > 0 && !c.foreign {
		c.mgr.store.SetJournal(nil)
		defer c.mgr.store.SetJournal(c.Log)
	}
	return f()
}

// Say is the log's, but not while the group may have another primary: a server that has stood still would have more than that one, and need all data again.
func (c *ChangeLog) Say(words ...[]byte) bool {
	return !c.mgr.Group.Unleased(c.mgr.alert.Load()) && c.Log.Say(words...)
}

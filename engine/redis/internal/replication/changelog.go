// The engine's use of the change log: when it records changes, and for which readers.

package replication

import (
	"sync"
	"sync/atomic"

	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/changelog"
)

// ChangeLog records changes while it has a reader; without one, a change costs one branch. On a replica it holds only
// the primary's replication stream.
type ChangeLog struct {
	*changelog.Log
	mgr *Manager

	mu      sync.Mutex // guards the fields below; held while the store is locked exclusively
	readers int
	foreign bool // this server is a replica

	complete atomic.Bool // the log receives every change: it is foreign or has a reader
	replica  atomic.Bool // foreign, once the store has switched
	aborted  atomic.Bool // the data has writes that were dropped behind a fence, and no full sync has replaced it
}

// maxSpill limits the bytes of changes that are spilled to disk for slow readers when there is no append-only file.
const maxSpill = 1 << 30

func (c *ChangeLog) init(mgr *Manager) {
	c.mgr, c.Log = mgr, changelog.New()
	c.SetMaxMemory(func() int64 { return mgr.store.MaxMemory() })
	c.OnRelease(func(bytes int64) {
		if s := mgr.host.Server(); s != nil {
			s.Dropped(bytes)
		}
	})
}

// SetFiles sets the file system to which changes are spilled.
func (c *ChangeLog) SetFiles(files vfs.FS) {
	c.SetSpill(files, func() string { return c.mgr.settings.Get("dir") }, maxSpill, func(name string, run func()) { engine.Go(name, c.mgr.log, run) })
}

// AddReader starts recording for one more reader, which must already be registered. The caller must not hold the store.
func (c *ChangeLog) AddReader() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.readers++; c.readers == 1 && !c.foreign {
		c.mgr.store.SetJournal(c.Log)
	}
	c.complete.Store(true)
}

// RemoveReader is called when a reader has closed. Recording stops after the last one, so a new history begins.
func (c *ChangeLog) RemoveReader() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.readers--; c.readers == 0 && !c.foreign {
		c.complete.Store(false)
		c.mgr.store.SetJournal(nil)
		c.Interrupt()
	}
}

// setForeign switches the log to (true) or from holding a primary's stream. whole reports whether the log had every
// change until now. The caller must not hold the store.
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
	c.replica.Store(primary)
	c.mgr.unfence(primary)
	return whole
}

// isForeign reports whether the log holds a primary's stream. It does not wait for a change that is in progress.
func (c *ChangeLog) isForeign() bool { return c.replica.Load() }

// isComplete reports whether the log receives every change, which makes its history worth preserving. It may be called
// with the store held.
func (c *ChangeLog) isComplete() bool { return c.complete.Load() }

// Unjournaled runs f without recording its changes, which readers already have. The caller must not hold the store.
func (c *ChangeLog) Unjournaled(f func() error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.readers > 0 && !c.foreign {
		c.mgr.store.SetJournal(nil)
		defer c.mgr.store.SetJournal(c.Log)
	}
	return f()
}

// Say appends a control command to the log, unless the group may have another primary: a server that has stalled would
// get ahead of the new primary and need a full sync.
func (c *ChangeLog) Say(words ...[]byte) bool {
	return !c.mgr.Group.Unleased(c.mgr.alert.Load()) && c.Log.Say(words...)
}

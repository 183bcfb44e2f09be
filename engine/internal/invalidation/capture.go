// Capture: the tags as they were when a snapshot began.

package invalidation

import (
	"sync"

	"github.com/cachesrv/cachesrv/core"
)

// Capture gives a snapshot the tags that its keys had when it began. The index alone cannot: a snapshot reads the value of a
// cold key, or the keys of a dropped slot, after their tags may have changed.
//
// Nothing is copied up front. The first change of an entry that the snapshot has not taken saves its tags, so the extra
// memory is at most that of the tags at the start.
type Capture struct {
	x     *Tags
	view  View
	epoch uint64      // an entry with this epoch has been taken or saved, or is newer than the capture
	slots *core.Slots // nil: all

	mu    sync.Mutex // guards saved; taken under a stripe's lock
	saved map[savedKey][][]byte
}

// savedKey names a key by its stripe, which stays the same when databases are swapped.
type savedKey struct {
	stripe *stripe
	name   string
}

// Capture begins a capture of the keys in slots, or of all keys if slots is nil. It replaces the previous one, whose snapshot
// must have ended. The store is held exclusively. The result is nil, and valid, if no key has ever been tagged.
func (x *Tags) Capture(slots *core.Slots) *Capture {
	if x == nil || x.View() == nil {
		return nil
	}
	c := &Capture{x: x, view: x.View(), epoch: x.epoch.Add(1), slots: slots, saved: map[savedKey][][]byte{}}
	x.capture.Store(c)
	return c
}

// Release ends the capture.
func (c *Capture) Release() {
	if c != nil {
		c.x.capture.CompareAndSwap(c, nil)
	}
}

// Take returns the tags that a key had at the start, in the database that it was in then. Each key can be taken once.
func (c *Capture) Take(db int, name []byte) [][]byte {
	if c == nil {
		return nil
	}
	s := c.view.lock(db, c.x.store.Key(name))
	if s == nil {
		return nil
	}
	defer s.mu.Unlock()
	if e := s.keys[string(name)]; e != nil && e.epoch < c.epoch {
		e.epoch = c.epoch
		return e.tagNames()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	key := savedKey{s, string(name)}
	tags := c.saved[key]
	delete(c.saved, key)
	return tags
}

// preserve must be called before an entry changes or is removed. Its stripe is locked.
func (x *Tags) preserve(s *stripe, e *entry) {
	c := x.capture.Load()
	if c == nil || e.epoch >= c.epoch {
		return
	}
	e.epoch = c.epoch
	if c.slots != nil && !c.slots.Has(core.Slot([]byte(e.name))) {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.saved[savedKey{s, e.name}] = e.tagNames()
}

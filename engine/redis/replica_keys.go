// ownKeys: what clients have written on a replica that lets them. The primary does not tell when these keys expire, so they are removed here.

package redis

import (
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/core"
)

const (
	ownKeysLook  = time.Second // how often they are looked at
	ownKeysBatch = 256         // of them, then others get into the store
)

type ownKey struct {
	db   int
	name string
}

// ownKeys are those that may expire.
type ownKeys struct {
	mu    sync.Mutex // taken with shards locked
	names map[ownKey]struct{}
	timed bool // look will come
}

// wrote notes the keys that a client has changed.
func (o *ownKeys) wrote(e *Engine, db int, keys []core.Key) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.names == nil {
		o.names = map[ownKey]struct{}{}
	}
	for _, k := range keys {
		o.names[ownKey{db, string(k.Name)}] = struct{}{}
	}
	o.lookLater(e)
}

// WroteIn notes a key that a client has written in another database than its own, which the dispatcher does not know of.
func (c *client) WroteIn(db int, k core.Key) {
	if c.e.alert.Load()&alertReplica != 0 && !c.Tx.Replays() && !c.Tx.Journalling() {
		c.e.ownKeys.wrote(c.e, db, []core.Key{k})
	}
}

// lookLater needs mu.
func (o *ownKeys) lookLater(e *Engine) {
	if !o.timed && len(o.names) > 0 {
		o.timed = true
		time.AfterFunc(ownKeysLook, func() { e.data.Start("expiry of a replica's own keys", func() { o.look(e) }) })
	}
}

// look removes those that have expired, and forgets those that do not expire. On a server that is a primary by now the store does all that.
func (o *ownKeys) look(e *Engine) {
	o.mu.Lock()
	names := o.names
	o.names = nil
	o.mu.Unlock()
	t, n := e.store.NewTx(), 0
	t.Enter()
	for k := range names {
		if !e.follower.following.Load() {
			clear(names)
			break
		}
		if !o.stays(t, k.db, e.store.Key([]byte(k.name))) {
			delete(names, k)
		}
		if n++; n%ownKeysBatch == 0 {
			t.Leave()
			e.shared.Events.Deliver()
			t.Enter()
		}
	}
	t.Leave()
	e.shared.Events.Deliver()
	o.mu.Lock()
	defer o.mu.Unlock()
	for k := range o.names { // written meanwhile
		if names == nil {
			names = map[ownKey]struct{}{}
		}
		names[k] = struct{}{}
	}
	o.names, o.timed = names, false
	o.lookLater(e)
}

// stays tells whether a key will expire later.
func (*ownKeys) stays(t *core.Tx, db int, k core.Key) bool {
	t.Lock1(k)
	defer t.Unlock()
	it := t.Find(db, k)
	if !it.Ok() {
		t.Delete(db, k) // what has expired only is hidden from Find
	}
	return it.Ok() && it.ExpireAt() != 0
}

func (o *ownKeys) size() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.names)
}

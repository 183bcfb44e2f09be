// ownKeys: what clients have written on a replica that lets them. The primary does not tell when these keys expire, so they are removed here.

package replication

import (
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/core"
)

const (
	localKeysPeriod = time.Second // how often they are looked at
	localKeysBatch  = 256         // of them, then others get into the store
)

type localKey struct {
	db   int
	name string
}

// LocalKeys are those that may expire.
type LocalKeys struct {
	mu    sync.Mutex // taken with shards locked
	names map[localKey]struct{}
	timed bool // look will come
}

// Wrote notes the keys that a client has changed.
func (o *LocalKeys) Wrote(mgr *Manager, db int, keys []core.Key) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.names == nil {
		o.names = map[localKey]struct{}{}
	}
	for _, k := range keys {
		o.names[localKey{db, string(k.Name)}] = struct{}{}
	}
	o.schedule(mgr)
}

// schedule needs mu.
func (o *LocalKeys) schedule(mgr *Manager) {
	if !o.timed && len(o.names) > 0 {
		o.timed = true
		time.AfterFunc(localKeysPeriod, func() { mgr.data.Start("expiry of a replica's own keys", func() { o.Expire(mgr) }) })
	}
}

// Expire removes those that have expired, and forgets those that do not expire. On a server that is a primary by now the store does all that.
func (o *LocalKeys) Expire(mgr *Manager) {
	o.mu.Lock()
	names := o.names
	o.names = nil
	o.mu.Unlock()
	t, n := mgr.store.NewTx(), 0
	t.Enter()
	for k := range names {
		if !mgr.Replica.Following.Load() {
			clear(names)
			break
		}
		if !o.expiresLater(t, k.db, mgr.store.Key([]byte(k.name))) {
			delete(names, k)
		}
		if n++; n%localKeysBatch == 0 {
			t.Leave()
			mgr.shared.Events.Deliver()
			t.Enter()
		}
	}
	t.Leave()
	mgr.shared.Events.Deliver()
	o.mu.Lock()
	defer o.mu.Unlock()
	for k := range o.names { // written meanwhile
		if names == nil {
			names = map[localKey]struct{}{}
		}
		names[k] = struct{}{}
	}
	o.names, o.timed = names, false
	o.schedule(mgr)
}

// expiresLater tells whether a key will expire later.
func (*LocalKeys) expiresLater(t *core.Tx, db int, k core.Key) bool {
	t.Lock1(k)
	defer t.Unlock()
	it := t.Find(db, k)
	if !it.Ok() {
		t.Delete(db, k) // what has expired only is hidden from Find
	}
	return it.Ok() && it.ExpireAt() != 0
}

func (o *LocalKeys) Size() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.names)
}

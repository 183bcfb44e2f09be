// LocalKeys: keys that clients wrote on a writable replica. The primary does not propagate their expiry, so they are
// expired locally.

package replication

import (
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/core"
)

const (
	localKeysPeriod = time.Second // interval of the expiry scan
	localKeysBatch  = 256         // keys scanned before the store is released
)

type localKey struct {
	db   int
	name string
}

// LocalKeys tracks the locally written keys that may have a TTL.
type LocalKeys struct {
	mu        sync.Mutex // taken with shards locked
	names     map[localKey]struct{}
	scheduled bool // Expire is scheduled
}

// Wrote records the keys that a client has changed.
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

// schedule starts the timer for Expire if needed. mu is held.
func (o *LocalKeys) schedule(mgr *Manager) {
	if !o.scheduled && len(o.names) > 0 {
		o.scheduled = true
		time.AfterFunc(localKeysPeriod, func() { mgr.data.Start("expiry of a replica's own keys", func() { o.Expire(mgr) }) })
	}
}

// Expire deletes expired keys and stops tracking keys without a TTL. After a promotion it leaves expiry to the store.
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
	o.names, o.scheduled = names, false
	o.schedule(mgr)
}

// expiresLater reports whether a key exists and has a TTL. It deletes the key if it has expired.
func (*LocalKeys) expiresLater(t *core.Tx, db int, k core.Key) bool {
	t.Lock1(k)
	defer t.Unlock()
	it := t.Peek(db, k)
	if !it.Ok() {
		t.Delete(db, k) // Peek only hides an expired key
	}
	return it.Ok() && it.ExpireAt() != 0
}

func (o *LocalKeys) Size() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.names)
}

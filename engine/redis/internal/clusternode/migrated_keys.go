// Keys that MIGRATE has deleted, but that this shard's replicas may still have.
//
// A promoted replica would serve its old value of such a key, which would hide what a client has since written on the
// target. So clients are redirected there only once the deletion is replicated.

package clusternode

import (
	"bytes"
	"sync"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// ErrKeyInTransit replaces ASK until then. The dispatcher suspends a request that gets it, unless that is part of a
// transaction.
var ErrKeyInTransit error = command.Redirection("TRYAGAIN The key is being migrated")

// transit counts the unreplicated MIGRATE commands by slot.
type transit struct {
	mu     sync.Mutex // guards bySlot; a leaf
	bySlot map[int]int
}

func (t *transit) add(slot, n int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.bySlot == nil {
		t.bySlot = map[int]int{}
	}
	if t.bySlot[slot] += n; t.bySlot[slot] == 0 {
		delete(t.bySlot, slot)
	}
}

// InTransit reports whether ErrKeyInTransit applies to the slot of the current request. Host.ResumeClients follows the
// change to false.
func (c Request) InTransit() bool {
	t := &c.node.transit
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.bySlot[c.Open.slot] > 0
}

// KeyMigrated implements command.Shards.
func (n shard) KeyMigrated(k core.Key) {
	if !n.Routes.Load().hasReplicas() {
		return
	}
	k = n.store.Key(bytes.Clone(k.Name))
	n.transit.add(k.Slot(), 1)
	done := func() {
		n.transit.add(k.Slot(), -1)
		n.host.ResumeClients()
	}
	if !n.data.Start("replicating a MIGRATE", func() {
		defer done()
		n.awaitUnlock(k) // the journal has the deletion by then
		if err := n.awaitReplicas("", command.ReplicaPause, nil); err != nil {
			n.log.Debug("Redirecting clients before a replica has deleted the migrated keys", "error", err)
		}
	}) {
		n.transit.add(k.Slot(), -1)
	}
}

func (n *Node) awaitUnlock(k core.Key) {
	tx := n.store.NewTx()
	tx.Enter()
	defer tx.Leave()
	tx.Lock1(k)
	tx.Unlock()
}

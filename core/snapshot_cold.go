// Cold items in a snapshot: their values are read concurrently, with nothing locked, and are not promoted.

package core

import (
	"bytes"
	"sync"

	"github.com/cachesrv/cachesrv/core/internal/coldlog"
)

// coldQueue holds copies of the stubs that a snapshot has reached, or that writers have handed over. Their records are
// pinned, so a writer that changes the key does not have to wait for the old value.
type coldQueue struct {
	mu    sync.Mutex // guards stubs; taken under a shard's or the snapshot's lock
	stubs []coldStub
}

type coldStub struct {
	db   int
	stub Item // on the Go heap
}

// The size of a batch of reads.
const (
	coldBatch      = 64
	coldBatchBytes = 1 << 20
)

// postpone queues a stub. Its shard is locked.
func (n *Snapshot) postpone(db int, stub Item) {
	n.s.tier.log.Pin(stub.addr())
	b := bytes.Clone(stub.b)
	n.cold.mu.Lock()
	defer n.cold.mu.Unlock()
	n.cold.stubs = append(n.cold.stubs, coldStub{db, Item{b: b[:len(b):len(b)]}})
}

// next removes a batch if at least least stubs are queued.
func (q *coldQueue) next(least int) []coldStub {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.stubs) < least {
		return nil
	}
	n := 0
	for size := 0; n < min(len(q.stubs), coldBatch) && size < coldBatchBytes; n++ {
		size += q.stubs[n].stub.ValueLen()
	}
	batch := q.stubs[:n:n]
	q.stubs = q.stubs[n:]
	return batch
}

// readCold passes queued items to the sink until fewer than least are left. Nothing is locked.
func (n *Snapshot) readCold(least int) {
	if n.s.tier == nil {
		return
	}
	for batch := n.cold.next(least); len(batch) > 0; batch = n.cold.next(least) {
		if !n.failed() {
			n.sinkCold(batch)
		}
		for _, c := range batch {
			n.s.tier.log.Unpin(c.stub.addr())
		}
		if n.Between != nil {
			n.Between()
		}
		n.readAsked()
	}
}

func (n *Snapshot) sinkCold(batch []coldStub) {
	ti := n.s.tier
	var running coldlog.Batch
	reads := make([]*coldlog.Read, len(batch))
	for i, c := range batch {
		if reads[i] = ti.newRead(c.stub); reads[i].Pending() {
			running.Start(reads[i])
		}
	}
	done := make(chan struct{})
	running.OnDone(func() { close(done) })
	<-done
	for i, c := range batch {
		k := n.s.Key(c.stub.Name())
		switch it, err := ti.copyFrom(reads[i], c.stub, k.Hash); {
		case err != nil && !n.evictUnreadable(c, k):
			n.fail(err)
		case err != nil:
		case n.apart.takes(it):
			n.sinkApart(c.db, it)
		default:
			n.sinkOne(c.db, it)
		}
		reads[i].Release()
	}
}

// evictUnreadable evicts a key whose value cannot be read, so that the snapshot may omit it. That requires an unchanged
// value: the journal may otherwise hold changes that build on it.
func (n *Snapshot) evictUnreadable(c coldStub, k Key) bool {
	t := n.s.NewTx()
	t.Enter()
	defer t.Leave()
	t.Lock1(k)
	defer t.Unlock()
	p, it := n.s.lookup(c.db, k)
	if !it.Ok() || !it.Cold() || it.addr() != c.stub.addr() || !n.s.mayEvict(it, k.Hash) {
		return false
	}
	n.s.evictUnreadable(c.db, k, &p, it)
	return true
}

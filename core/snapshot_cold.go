// Cold items in a snapshot: their values are read concurrently, with nothing locked, and are not promoted.

package core

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"
	"sync"

	"github.com/cachesrv/cachesrv/core/internal/coldlog"
)

// coldQueue holds copies of the stubs that a snapshot has reached, or that writers have handed over. Their records are
// pinned, so a writer that changes the key does not have to wait for the old value.
type coldQueue struct {
	mu    sync.Mutex // guards stubs; taken under a shard's or the snapshot's lock
	stubs []coldStub

	unreadable []*ColdError // belongs to the goroutine of Run
}

// maxUnreadableListed is the number of unreadable keys at which a snapshot stops. It reads on until then, although it
// is going to fail, because an operator has to delete all of them.
const maxUnreadableListed = 1000

// Omission is what snapshots do about values that cannot be read from the disk tier.
type Omission int32

const (
	OmitEvicted   Omission = iota // evict the key and omit it; fail if it cannot be evicted now
	OmitEvictable                 // omit the keys that the policy covers, although they stay in the store
	OmitAll
)

// OmitUnreadable sets the Omission. Unless it is OmitEvicted, the journal's later records may not apply to a snapshot.
func (s *Store) OmitUnreadable(o Omission) {
	if s.tier != nil {
		s.tier.omission.Store(int32(o))
	}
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
	if least == 1 { // the end of the walk
		n.failIfUnreadable(1)
	}
}

// failIfUnreadable fails the snapshot, naming the unreadable keys, if there are at least least.
func (n *Snapshot) failIfUnreadable(least int) {
	list := n.cold.unreadable
	switch {
	case len(list) < least:
	case len(list) == 1:
		n.fail(list[0])
	default:
		var others []string
		for _, e := range list[1:] {
			others = append(others, strconv.QuoteToASCII(e.Key))
		}
		n.fail(fmt.Errorf("%w; also unreadable: %s", list[0], strings.Join(others, " ")))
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
		it, err := ti.copyFrom(reads[i], c.stub, k.Hash, patient)
		switch {
		case err != nil && !err.damaged():
			n.fail(err)
		case err != nil && !n.omits(c.stub) && !n.evictUnreadable(c, k):
			n.cold.unreadable = append(n.cold.unreadable, err)
		case err != nil:
		case n.apart.takes(it):
			n.sinkApart(c.db, it)
		default:
			n.sinkOne(c.db, it)
		}
		n.s.freeCopy(it)
		reads[i].Release()
	}
	n.failIfUnreadable(maxUnreadableListed)
}

// omits reports whether an unreadable key is left out without being evicted.
func (n *Snapshot) omits(stub Item) bool {
	o := Omission(n.s.tier.omission.Load())
	omitted := o == OmitAll || o == OmitEvictable && n.s.evictable(stub)
	if omitted {
		n.s.tier.counts.lost.Add(1)
	}
	return omitted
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

// OmitsUnreadable reports whether the Omission is other than OmitEvicted.
func (s *Store) OmitsUnreadable() bool {
	return s.tier != nil && Omission(s.tier.omission.Load()) != OmitEvicted
}

// Fetch: reading cold values in the background, before the commands that need them.

package core

import (
	"sync"

	"github.com/cachesrv/cachesrv/core/internal/coldlog"
)

// Fetch holds the cold values of one client's next commands. A dispatcher attaches it to its Tx, calls Prefetch for the
// keys of a command, and if the disk has to be read, calls Start, suspends the client and retries the command.
//
// Values are looked up by their address on disk, whose contents never change. If a key is modified meanwhile, its
// fetched value is simply not used.
type Fetch struct {
	reads     map[coldlog.Addr]fetched
	unstarted []*coldlog.Read
	batch     coldlog.Batch
	round     uint32
	count     int // of the values that were prefetched in this round
	bytes     int
	maxAhead  int // the limit of bytes
}

type fetched struct {
	read  *coldlog.Read
	round uint32 // in which it was last prefetched
}

// The limits on what is read for later commands of a pipeline. The bytes are a share of the memory limit, because
// every client may hold them.
const (
	aheadValues                  = 64
	aheadShare                   = 512
	minAheadBytes, maxAheadBytes = 128 << 10, 512 << 10
)

var fetches = sync.Pool{New: func() any { return &Fetch{reads: map[coldlog.Addr]fetched{}} }}

// NewFetch returns an empty Fetch.
func NewFetch() *Fetch { return fetches.Get().(*Fetch) }

// find returns the read of an address, or nil. f may be nil.
func (f *Fetch) find(a coldlog.Addr) *coldlog.Read {
	if f == nil {
		return nil
	}
	return f.reads[a].read
}

// Attach makes lookups use the values of f, which must not be Running; nil ends that. Copies from f are valid until its
// next Start or Release.
func (t *Tx) Attach(f *Fetch) { t.fetch = f }

// IsCold reports whether a key's value is on disk. Its shard is locked, or the Tx has no lock.
func (t *Tx) IsCold(db int, k Key) (cold bool) {
	t.withStub(db, k, func(Item) { cold = true })
	return cold
}

// ColdSize is what it takes to use a cold value.
type ColdSize struct {
	Item   int64 // its Bytes in memory
	Buffer int64 // the memory of its read; 0 if the key is not cold
}

// ColdSize measures a key without I/O. Its shard is locked, or the Tx has no lock.
func (t *Tx) ColdSize(db int, k Key) (size ColdSize) {
	t.withStub(db, k, func(stub Item) {
		size = ColdSize{Item: stub.Bytes(), Buffer: int64(t.s.tier.log.ReadBytes(stub.addr(), readHeadroom(stub)))}
	})
	return size
}

// withStub calls f, under the shard's lock, if a key is cold and has not expired. It skips a shard that is locked for
// long.
func (t *Tx) withStub(db int, k Key, f func(stub Item)) {
	if !t.Holds(k) {
		if t.locked() || !t.TryLock1(k) {
			return
		}
		defer t.Unlock()
	}
	if p, it := t.s.lookup(db, k); it.Ok() && it.Cold() && !t.isDue(&p, it) {
		f(it)
	}
}

// Prefetch adds the value of a key to f if it is cold, and reports whether it is. It does no I/O. The key's shard is
// locked, or the Tx has no lock.
func (t *Tx) Prefetch(f *Fetch, db int, k Key) (cold bool) { return t.prefetch(f, db, k, false) }

// PrefetchAhead is Prefetch for a later command. It leaves out a large value, and reports whether f has the value.
func (t *Tx) PrefetchAhead(f *Fetch, db int, k Key) bool { return t.prefetch(f, db, k, true) }

func (t *Tx) prefetch(f *Fetch, db int, k Key, ahead bool) (added bool) {
	t.withStub(db, k, func(stub Item) {
		a := stub.addr()
		f.maxAhead = int(min(max(t.s.MaxMemory()/aheadShare, minAheadBytes), maxAheadBytes))
		if added = !ahead || int(a.Len) <= f.maxAhead; !added {
			return
		}
		e, known := f.reads[a]
		if known && e.round == f.round {
			return
		}
		if !known {
			if e.read = t.s.tier.newRead(stub); e.read.Pending() {
				f.unstarted = append(f.unstarted, e.read)
			}
		}
		f.reads[a] = fetched{e.read, f.round}
		f.count, f.bytes = f.count+1, f.bytes+int(a.Len)
	})
	return added
}

// NextRound begins the prefetching for a command. The next Start drops the values that are not prefetched again.
func (f *Fetch) NextRound() { f.round, f.count, f.bytes = f.round+1, 0, 0 }

// NeedsDisk reports whether Prefetch has added values that Start has yet to read.
func (f *Fetch) NeedsDisk() bool { return len(f.unstarted) > 0 }

// Full reports whether this round has prefetched enough, so that the dispatcher should look no further ahead.
func (f *Fetch) Full() bool {
	return f.count >= aheadValues || f.bytes >= max(f.maxAhead, minAheadBytes)
}

// Start reads the prefetched values concurrently, and calls done when all reads are complete. While it is Running, a
// further Start only replaces done. done must not block.
func (f *Fetch) Start(done func()) {
	if f.NeedsDisk() {
		for a, e := range f.reads {
			if e.round != f.round {
				e.read.Release()
				delete(f.reads, a)
			}
		}
		for _, r := range f.unstarted {
			f.batch.Start(r)
		}
		clear(f.unstarted)
		f.unstarted = f.unstarted[:0]
	}
	f.batch.OnDone(done)
}

// Running reports whether reads are in progress. Until they are complete, only Start may be called.
func (f *Fetch) Running() bool { return f.batch.Running() }

// Release recycles a Fetch that is neither Running nor attached. After Start it may instead be left to the collector.
func (f *Fetch) Release() {
	for _, e := range f.reads {
		e.read.Release()
	}
	if len(f.reads) <= 4*aheadValues {
		clear(f.reads)
		clear(f.unstarted)
		f.unstarted = f.unstarted[:0]
		f.NextRound()
		fetches.Put(f)
	}
}

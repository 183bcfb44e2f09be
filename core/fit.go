// Fitting: keeping a dataset that is being loaded within the container's memory limit.

package core

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"
)

// DataLimit returns how much of a container's memory a dataset can take. The rest is for the program, the buffers of
// loading, and partly filled pages.
func DataLimit(container int64) int64 {
	return container - min(16<<20, container/4) - container/64
}

// OversizeError reports a dataset that does not fit the container.
type OversizeError struct {
	Needs     int64 // bytes
	Partial   bool  // Needs covers only what was loaded
	Container int64
	Limit     int64  // of the data in that container
	Why       string // why eviction does not help
}

func (e *OversizeError) Error() string {
	about := "about"
	if e.Partial {
		about = "more than"
	}
	return fmt.Sprintf("the dataset needs %s %d MB, but the container's memory limit of %d MB leaves %d MB for data, and %s",
		about, e.Needs>>20, e.Container>>20, e.Limit>>20, e.Why)
}

// A Fitter watches one loading. It does nothing while the data fits the container, even above the store's limit. Once
// the data does not fit, it evicts down to that limit for the rest of the loading. A nil Fitter does nothing.
type Fitter struct {
	s       *Store
	limit   int64  // of dataBytes
	refusal string // why nothing may be evicted, whatever the policy; "" if the policy decides

	announced atomic.Int64 // see Announce
	evicted   atomic.Int64
	packed    atomic.Int64 // bytes that the last compaction has left mapped

	mu      sync.Mutex // one goroutine evicts or compacts; taken before the store
	chooser chooser
	lost    nameFilter // of the evicted keys; guarded by mu while several goroutines load
}

// runningReserve is what a server that has been running needs beyond one that starts: its connections, and the garbage
// of earlier work.
const runningReserve = 4 << 20

// NewFitter returns nil if the store has no container. A refusal, which is the reason for the error, is for a full sync:
// it never evicts, and leaves runningReserve free.
func (s *Store) NewFitter(refusal string) *Fitter {
	if s.container == 0 {
		return nil
	}
	f := &Fitter{s: s, refusal: refusal, limit: DataLimit(s.container)}
	if refusal != "" {
		f.limit -= min(runningReserve, s.container/16)
	}
	f.chooser.rand, f.chooser.chosen = rand.New(rand.NewPCG(s.seed[0], s.seed[1])), f.lose
	return f
}

// Container is Options.Container.
func (s *Store) Container() int64 { return s.container }

// Announce takes the size that the dataset had where it was saved.
func (f *Fitter) Announce(bytes int64) {
	if f != nil {
		f.announced.Store(bytes)
	}
}

// Evicted returns the number of keys that were removed.
func (f *Fitter) Evicted() int64 {
	if f == nil {
		return 0
	}
	return f.evicted.Load()
}

// dataBytes is the memory that goes with the dataset. What an engine charges for itself is in DataLimit's reserve.
func (s *Store) dataBytes() int64 { return s.used() - s.foreign.Load() }

// target is what eviction goes down to: the store's limit, or what that would be by default if it is of no use.
func (f *Fitter) target() int64 {
	if limit := f.s.evictor.limit.Load(); limit > 0 && limit-f.s.foreign.Load() <= DataLimit(f.s.container) {
		return limit
	}
	return min(f.s.container/4*3, DataLimit(f.s.container)/8*7)
}

// Fit is called after every few keys, between Enter and Leave and without locks. Its error is an *OversizeError.
func (f *Fitter) Fit(t *Tx) error {
	if f == nil {
		return nil
	}
	s, most := f.s, f.limit
	if f.evicted.Load() == 0 && s.dataBytes() <= most && !f.sparse() && !f.outrunsFreeing() {
		return nil
	}
	t.Leave() // Compact enters the store
	defer t.Enter()
	for f.outrunsFreeing() {
		select {
		case <-s.stop:
			return nil
		case <-time.After(time.Millisecond):
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	// Other goroutines load meanwhile, so only a failed eviction shows that the data cannot fit.
	if (f.evicted.Load() > 0 || s.dataBytes() > most) && !f.evict(t) && s.dataBytes() > most {
		return f.Oversize(s.whyNotEvicted())
	}
	if f.sparse() {
		s.Compact()
		f.packed.Store(s.mem.Mapped())
	}
	return nil
}

// evict reports whether it has reached the target. mu is held, and t is not in the store.
func (f *Fitter) evict(t *Tx) bool {
	if f.refusal != "" {
		return false
	}
	t.Enter()
	defer t.Leave()
	for target := f.target(); f.s.used() > target; {
		if f.chooser.evictOne(f.s, t.now) != nil {
			return false
		}
	}
	return true
}

// outrunsFreeing reports that the pages of flushed data, which are freed in the background, are needed for the new data.
func (f *Fitter) outrunsFreeing() bool {
	return f.s.sizes.dying.Load() > 0 && f.s.mem.Active() > f.s.container/4*3
}

// sparse reports that the arena's pages are about to exceed the container, and have grown since the last compaction.
func (f *Fitter) sparse() bool {
	s := f.s
	return s.mem.Mapped() > max(f.limit-s.derived.Load(), f.packed.Load())+s.container/64
}

// Finish returns the pages of evicted keys to the system. Not to be called between Enter and Leave.
func (f *Fitter) Finish() {
	if f.Evicted() > 0 {
		f.s.Compact()
	}
}

// Oversize returns the error that ends the loading.
func (f *Fitter) Oversize(why string) error {
	if f.refusal != "" {
		why = f.refusal
	}
	loaded := max(f.s.dataBytes(), f.limit)
	return &OversizeError{Needs: max(loaded, f.announced.Load()), Partial: loaded > f.announced.Load(), Container: f.s.container, Limit: f.limit, Why: why}
}

func (s *Store) whyNotEvicted() string {
	return "the policy " + s.Policy() + " cannot evict enough. Raise the limit, or choose a policy that may evict any key"
}

func (f *Fitter) lose(hash uint64) {
	if f.lost == nil {
		f.lost = make(nameFilter, max(f.s.container/128/8, 1))
	}
	f.lost.add(hash)
	f.evicted.Add(1)
}

// Lost reports that a key is absent and may have been evicted, so that its true value is unknown. It ignores the
// database in which that happened, which keeps it right after keys or databases were moved. The key is locked.
func (f *Fitter) Lost(t *Tx, db int, k Key) bool {
	return f.lost.has(k.Hash) && !t.Peek(db, k).Ok()
}

// MayDrop reports whether the policy may evict a key of which nothing is known.
func (f *Fitter) MayDrop() bool { return f.s.Evicts() && !f.s.evictor.current().Volatile() }

// Drop evicts a locked key whose next value depends on a lost one.
func (f *Fitter) Drop(t *Tx, db int, k Key) {
	if t.Peek(db, k).Ok() && t.Delete(db, k) {
		f.s.counts.evicted.Add(1)
		f.evicted.Add(1)
	}
	f.lost.add(k.Hash)
}

// nameFilter is a Bloom filter of key hashes with three bits in one word. Its size is fixed, because any number of keys
// may be evicted. A false positive only evicts one more.
type nameFilter []uint64

func (n nameFilter) at(hash uint64) (word *uint64, mask uint64) {
	return &n[(hash>>18)%uint64(len(n))], 1<<(hash&63) | 1<<(hash>>6&63) | 1<<(hash>>12&63)
}

func (n nameFilter) add(hash uint64) {
	word, mask := n.at(hash)
	*word |= mask
}

func (n nameFilter) has(hash uint64) bool {
	if len(n) == 0 {
		return false
	}
	word, mask := n.at(hash)
	return *word&mask == mask
}

// checkRestored refuses a memory file that eviction cannot make fit, before anything in it has changed. The pages of a
// file on a disk are only cached, so any size works there.
func (s *Store) checkRestored(m *memoryFile) error {
	if s.container == 0 || s.dataBytes() <= DataLimit(s.container) || !inMemory(m.f) {
		return nil
	}
	if s.Evicts() && (!s.evictor.current().Volatile() || s.dataBytes()-s.expiringBytes() <= DataLimit(s.container)) {
		return nil
	}
	return &OversizeError{Needs: s.dataBytes(), Container: s.container, Limit: DataLimit(s.container), Why: s.whyNotEvicted()}
}

// expiringBytes sums up the items with a TTL, in a store that is not in use yet.
func (s *Store) expiringBytes() (n int64) {
	for i := range s.shards {
		for _, ks := range s.shards[i].spaces {
			for bucket := 0; ks != nil && bucket < ks.tab.Buckets(); bucket++ {
				for p := ks.tab.At(bucket); p.Next(); {
					if p.Marked() {
						n += s.item(p.Ref()).Bytes()
					}
				}
			}
		}
	}
	return n
}

// FitRestored is Fit for the data of a memory file. Not to be called between Enter and Leave.
func (f *Fitter) FitRestored() error {
	if f == nil || !f.s.Warm().Restored {
		return nil
	}
	onDisk := !inMemory(f.s.file.f)
	if onDisk && f.target() != f.s.evictor.limit.Load() {
		return nil
	}
	f.Announce(f.s.dataBytes())
	t := f.s.NewTx()
	t.Enter()
	defer t.Leave()
	if err := f.Fit(t); !onDisk {
		return err
	}
	return nil
}

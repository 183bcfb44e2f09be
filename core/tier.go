// The disk tier: its options, its background worker, and the backpressure on writers.

package core

import (
	"errors"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/core/internal/coldlog"
	"github.com/cachesrv/cachesrv/core/vfs"
)

// TierOptions configures data tiering: when memory is full, values move to disk instead of being evicted.
type TierOptions struct {
	Dir      string
	Size     int64  // limit on the files, in bytes
	MinValue int    // shorter values stay in memory
	Encrypt  bool   // with a key that exists only in this process
	FS       vfs.FS // nil: vfs.OS

	// Stress is for tests: OnRoom waits until all values are on disk, and dispatchers call it before every command.
	Stress bool

	// OnError reports failures of the disk, at most once per second. It may be called with shards locked, and may be nil.
	OnError func(error)
}

// ErrCongested means that a write has to wait until values have moved to disk; see Store.OnRoom.
var ErrCongested = errors.New("core: waiting for the disk tier")

const (
	// The worker keeps this share of the memory limit free, so that writers rarely wait for it.
	headroomShare = 32
	minHeadroom   = 256 << 10
	maxHeadroom   = 64 << 20

	tierTick  = time.Second     // for retrying a failed disk, and deleting segments while nothing is written
	hungAfter = 5 * time.Second // writers then stop waiting for the disk

	// The table of recent cold reads has an entry for so many bytes of the memory limit. With 4 KB values and uniform
	// reads of ten times the memory, about 1% of the reads promote their value.
	bytesPerRecentRead = 32 << 10
	minRecentReads     = 256
	maxRecentReads     = 4 << 20
)

// tier is a store's disk tier.
type tier struct {
	s        *Store
	log      *coldlog.Log
	minValue int
	stress   bool
	onError  func(error)
	wake     chan struct{}
	stopped  chan struct{} // closed when the worker has exited; nil before Begin

	// work makes its holder the log's writer, and guards mover. It is taken inside the store and before the evictor's and
	// the shards' locks. Its holder may leave the store, but never enters it.
	work timedMutex
	mover

	copies      []bodyCopies // by shard
	copiedBytes atomic.Int64 // of all of them
	omission    atomic.Int32 // see OmitUnreadable

	stalled   atomic.Bool  // the last attempt to demote failed, so writers evict or are refused instead of waiting
	exhausted atomic.Bool  // ... because memory holds no value that can move
	failing   atomic.Bool  // ... because the last write failed
	hung      atomic.Bool  // ... because the holder of work is stuck in I/O
	fresh     atomic.Int64 // bytes of large writes since exhausted was set

	mu      sync.Mutex // guards waiters; a leaf lock
	waiters []func()
	wanted  atomic.Int64 // the most that one of them needs

	recent     []atomic.Uint32 // hashes of recent cold reads, direct-mapped
	reportedAt atomic.Int64
	health     tierHealth
	counts     struct{ promoted, syncReads, lost, throttled atomic.Int64 }
}

// timedMutex is a mutex whose holder may be stuck in I/O. It has a capacity of one.
type timedMutex chan struct{}

func (m timedMutex) Lock()   { m <- struct{}{} }
func (m timedMutex) Unlock() { <-m }

// lockWithin reports whether it has got the lock.
func (m timedMutex) lockWithin(d time.Duration) bool {
	select {
	case m <- struct{}{}:
		return true
	default:
	}
	timeout := time.NewTimer(d)
	defer timeout.Stop()
	select {
	case m <- struct{}{}:
		return true
	case <-timeout.C:
		return false
	}
}

// OpenTier enables data tiering. Call it before the store is used, and before Begin. The store must have been opened
// with Options.Later and without a memory file.
func (s *Store) OpenTier(o TierOptions) error {
	if s.file != nil {
		return errors.New("a disk tier cannot be combined with a memory file")
	}
	if o.FS == nil {
		o.FS = vfs.OS
	}
	log, err := coldlog.Open(coldlog.Options{FS: o.FS, Dir: o.Dir, Size: o.Size, Encrypt: o.Encrypt, Spawn: s.spawn, Account: s.AddDerived})
	if err != nil {
		return fmt.Errorf("cannot open the disk tier: %w", err)
	}
	s.tier = &tier{s: s, log: log, stress: o.Stress, minValue: max(o.MinValue, 1), onError: o.OnError, wake: make(chan struct{}, 1),
		work: make(timedMutex, 1), copies: make([]bodyCopies, len(s.shards)),
		recent: make([]atomic.Uint32, min(max(s.MaxMemory()/bytesPerRecentRead, minRecentReads), maxRecentReads))}
	return nil
}

// SetTierSize changes TierOptions.Size. If the values on disk exceed the new capacity, the next demotion finds the disk
// full. Without a tier it does nothing.
func (s *Store) SetTierSize(size int64) {
	if s.tier != nil {
		s.tier.log.Resize(size)
	}
}

// Tiered reports whether the store has a disk tier.
func (s *Store) Tiered() bool { return s.tier != nil }

// Stressed returns TierOptions.Stress.
func (t *Tx) Stressed() bool { return t.s.tier != nil && t.s.tier.stress }

// Demotes reports whether the store can currently free memory by moving values to disk.
func (s *Store) Demotes() bool { return s.tier != nil && !s.tier.stalled.Load() }

func (ti *tier) begin() {
	ti.stopped = make(chan struct{})
	ti.s.spawn("tier", ti.run)
}

// awaitStop waits for the worker and for the disk, after the store's stop. It returns false if I/O is stuck.
func (ti *tier) awaitStop() bool {
	timeout := time.NewTimer(hungAfter)
	defer timeout.Stop()
	if ti.stopped != nil {
		select {
		case <-ti.stopped:
		case <-timeout.C:
			return false
		}
	}
	if !ti.work.lockWithin(hungAfter) {
		return false
	}
	ti.work.Unlock()
	return !ti.log.Overdue()
}

func (ti *tier) report(err error) {
	now, last := time.Now().UnixMilli(), ti.reportedAt.Load()
	if ti.onError != nil && (now-last >= 1000 || now < last) && ti.reportedAt.CompareAndSwap(last, now) {
		ti.onError(err)
	}
}

// readRecently records a read of a cold value, and reports whether it is the second within a short window.
func (ti *tier) readRecently(hash uint64) bool {
	entry, tag := &ti.recent[uint32(hash)%uint32(len(ti.recent))], uint32(hash>>24)|1
	if entry.Swap(tag) != tag {
		return false
	}
	entry.Store(0)
	return true
}

func (ti *tier) promoted(bytes int64) {
	ti.counts.promoted.Add(1)
	ti.admitted(bytes)
	ti.notice(0)
}

func headroom(limit int64) int64 {
	return min(max(limit/headroomShare, minHeadroom), maxHeadroom, limit/4)
}

// short reports whether less than some quarters of the headroom would be free after a write of need bytes.
func (ti *tier) short(need, quarters int64) bool {
	limit := ti.s.evictor.limit.Load()
	return limit > 0 && ti.s.used()+need > limit-headroom(limit)*quarters/4
}

// The free memory, in quarters of the headroom, at which things happen.
const (
	atLimit     = 0
	writersWait = 1
	writersGoOn = 2
	workStarts  = 4
	workEnds    = 6
)

// overflows reports that promotions have taken the store far over its limit, and nothing can bring it back.
func (ti *tier) overflows() bool {
	limit := ti.s.evictor.limit.Load()
	return ti.stalled.Load() && limit > 0 && ti.s.used() > limit+limit/4+minHeadroom
}

// notice wakes the worker if a write of need bytes uses up headroom, and reports whether it does.
func (ti *tier) notice(need int64) bool {
	if !ti.short(need, workStarts) {
		if ti.stalled.Load() {
			ti.resume()
		}
		return false
	}
	if !ti.stalled.Load() {
		ti.ring()
	}
	return true
}

// admitted counts a write that no longer waits. A search for values to move costs a pass over the keys, so a futile one
// is repeated only after a proportional amount of writes that may have created some.
func (ti *tier) admitted(need int64) {
	const overhead, bytesPerKey = 96, 16 // need includes the key and a command's overhead
	if ti.exhausted.Load() && need >= int64(ti.minValue)+overhead && ti.fresh.Add(need) > bytesPerKey*ti.keysSeen.Load() {
		ti.resume()
	}
}

// resume has writers rely on the worker again.
func (ti *tier) resume() {
	ti.exhausted.Store(false)
	ti.stalled.Store(ti.failing.Load() || ti.hung.Load())
}

func (ti *tier) ring() {
	select {
	case ti.wake <- struct{}{}:
	default:
	}
}

// Congested reports whether a write of need bytes should wait for OnRoom. Shards may be locked.
func (t *Tx) Congested(need int) bool {
	ti := t.s.tier
	if ti == nil || t.replays || t.alone || !ti.notice(int64(need)) || ti.stalled.Load() {
		return false
	}
	limit := t.s.evictor.limit.Load()
	return ti.short(int64(need), writersWait) && t.s.fixed()+int64(need) <= limit-headroom(limit)
}

// OnRoom calls f once there is room for need bytes, or the disk tier cannot make any. f must not block.
func (s *Store) OnRoom(need int, f func()) {
	ti := s.tier
	ti.counts.throttled.Add(1)
	ti.mu.Lock()
	ti.waiters = append(ti.waiters, f)
	ti.wanted.Store(max(ti.wanted.Load(), int64(need)))
	ti.mu.Unlock()
	if ti.ring(); ti.stalled.Load() {
		ti.wakeWriters()
	}
}

func (ti *tier) wakeWriters() {
	ti.mu.Lock()
	waiters := ti.waiters
	ti.waiters = nil
	ti.wanted.Store(0)
	ti.mu.Unlock()
	for _, f := range waiters {
		f()
	}
}

// Spill moves values to disk until the store is within its limit, and never evicts. It is for loaders and replicas, which
// do not call MakeRoom. It waits for the disk. Call it between Enter and Leave, without locks.
func (t *Tx) Spill() {
	if ti := t.s.tier; ti != nil && ti.notice(0) {
		ti.spill(t, 0, false)
	}
}

// spill does the worker's job on the caller's goroutine until need bytes fit. It returns false if the caller has to evict
// or refuse. If the values to move are locked for long, the write is admitted beyond the limit.
func (ti *tier) spill(t *Tx, need int64, mayEvict bool) bool {
	for ti.short(need, atLimit) {
		if ti.exhausted.Load() || ti.hung.Load() || ti.s.fixed()+need > ti.s.evictor.limit.Load() {
			return false
		}
		switch ti.assist(t, mayEvict) {
		case stepStalled:
			return false
		case stepBlocked:
			return true
		}
	}
	return true
}

// move does one step for the worker, leaves the store, and does the I/O that the step asks for.
func (ti *tier) move(t *Tx, mayEvict bool) stepResult {
	ti.work.Lock()
	defer ti.work.Unlock()
	result := ti.step(t, mayEvict)
	t.Leave()
	return ti.finish(result)
}

// assist is move for a command, which stays in the store. The I/O runs on a goroutine of its own, so that the command
// can give up on a disk that does not respond.
func (ti *tier) assist(t *Tx, mayEvict bool) stepResult {
	if !ti.work.lockWithin(hungAfter) {
		return stepStalled
	}
	handedOver := false
	defer func() {
		if !handedOver {
			ti.work.Unlock()
		}
	}()
	result := ti.step(t, mayEvict)
	if handedOver = result == stepFlush || result == stepCompact; !handedOver {
		return ti.finish(result)
	}
	done, timeout := make(chan struct{}), time.NewTimer(hungAfter)
	defer timeout.Stop()
	ti.s.spawn("tier I/O", func() {
		defer close(done)
		defer ti.work.Unlock()
		ti.finish(result)
	})
	select {
	case <-done:
		return result
	case <-timeout.C:
		return stepStalled
	}
}

// finish does the I/O that a step has asked for. ti.work is held.
func (ti *tier) finish(result stepResult) stepResult {
	switch result {
	case stepStalled:
		ti.stalled.Store(true)
	case stepFlush:
		ti.withDisk(ti.flush)
	case stepCompact:
		ti.withDisk(ti.compact)
	}
	return result
}

// compact reads the next block for compaction. It retries a write for which a deleted segment may have made space.
func (ti *tier) compact() error {
	err := ti.log.ReadBlock()
	retry := ti.log.OutOfSpace() && ti.log.HasDead()
	if err = errors.Join(err, ti.log.DeleteDead()); retry {
		err = errors.Join(err, ti.flush())
	}
	return err
}

func (ti *tier) flush() error {
	err := ti.log.Flush()
	if err != nil && !ti.failing.Load() {
		ti.health.refused.start()
	}
	ti.failing.Store(err != nil)
	ti.stalled.Store(err != nil)
	if err != nil {
		return fmt.Errorf("cannot write to the disk tier, so new values stay in memory: %w", err)
	}
	return ti.log.DeleteDead()
}

// withDisk runs the I/O of the log's writer, and releases waiting writers if it takes too long.
func (ti *tier) withDisk(io func() error) {
	ti.health.writing.start()
	defer ti.health.writing.stop()
	fired := make(chan struct{})
	watchdog := time.AfterFunc(hungAfter, func() {
		defer close(fired)
		ti.giveUp()
		ti.report(coldlog.ErrHung)
	})
	if err := io(); err != nil {
		ti.report(err)
	}
	if !watchdog.Stop() {
		<-fired
		ti.hung.Store(false)
		ti.resume()
	}
}

func (ti *tier) giveUp() {
	ti.hung.Store(true)
	ti.stalled.Store(true)
	ti.wakeWriters()
}

// run is the worker.
func (ti *tier) run() {
	defer close(ti.stopped)
	defer ti.giveUp() // also after a panic
	t := ti.s.NewTx()
	defer t.Abandon()
	tick := time.NewTicker(tierTick)
	defer tick.Stop()
	for {
		select {
		case <-ti.s.stop:
			return
		case <-ti.wake:
			ti.tidy(t)
		case <-tick.C:
			if ti.tidy(t); !ti.maintain() {
				continue
			}
		}
		if ti.stress {
			t.Enter()
			t.DemoteAll()
			t.Leave()
		}
		ti.relieve(t)
		ti.wakeWriters()
	}
}

// tidy frees the copies of bodies that their users have left behind.
func (ti *tier) tidy(t *Tx) {
	if ti.copiedBytes.Load() > 0 {
		t.Enter()
		defer t.Leave()
		ti.freeAllCopies()
	}
}

// maintain deletes unused segments, measures the file system, and retries a failed write. It reports whether the worker
// should try to demote or to compact.
func (ti *tier) maintain() bool {
	ti.work.Lock()
	defer ti.work.Unlock()
	if ti.log.HasDead() { // first, since it may free the space that the write lacks
		ti.withDisk(ti.log.DeleteDead)
	}
	if ti.withDisk(ti.log.Measure); ti.failing.Load() {
		ti.withDisk(ti.flush)
	}
	return ti.log.OutOfSpace() || ti.short(0, workStarts) && (!ti.exhausted.Load() || time.Now().After(ti.searchAfter))
}

// relieve moves values to disk until the headroom is free again. On a full file system it compacts until it can.
func (ti *tier) relieve(t *Tx) {
	s := ti.s
	for ti.log.OutOfSpace() || ti.short(ti.wanted.Load(), workEnds) && !ti.failing.Load() {
		select {
		case <-s.stop:
			return
		default:
		}
		ti.tidy(t)
		t.Enter()
		result := ti.move(t, s.sweeps() && ti.short(ti.wanted.Load(), workEnds))
		if s.listener != nil {
			s.listener.Quiet()
		}
		switch {
		case result == stepStalled:
			if !ti.failing.Load() { // see evictVictims
				s.Shrink()
			}
			return
		case result == stepBlocked:
			time.Sleep(time.Millisecond)
		case !ti.short(ti.wanted.Load(), writersGoOn):
			ti.wakeWriters()
		}
		runtime.Gosched()
	}
}

// TierStats are the state of the disk tier and its counters since the start.
type TierStats struct {
	Items     int64 // whose values are on disk
	LiveBytes int64 // of their records
	Capacity  int64 // the most LiveBytes
	FileBytes int64 // with garbage
	Size      int64 // the most FileBytes: TierOptions.Size, or what the file system has room for
	Failing   bool  // writes to the disk fail, or do not return

	Demoted, DemotedBytes int64 // values moved to disk
	Promoted              int64
	Reads, ReadBytes      int64 // of cold values
	Queued                int64 // reads in progress
	SyncReads             int64 // those of them that waited for the disk with a shard locked
	Throttled             int64 // times that a writer was suspended
	WrittenBytes          int64 // to disk, by compaction too

	Segments, SegmentBytes                              int64
	SegmentsCreated, SegmentsCompacted, SegmentsDeleted int64
	Rewritten                                           int64 // records moved by compaction

	ReadErrors, WriteErrors, ChecksumErrors int64
	Lost                                    int64 // keys evicted, or omitted from a snapshot, because their values were unreadable
}

// TierStats returns the zero value without a tier.
func (s *Store) TierStats() TierStats {
	ti := s.tier
	if ti == nil {
		return TierStats{}
	}
	l, c := ti.log.Stats(), &ti.counts
	return TierStats{
		Items: l.LiveRecords, LiveBytes: l.LiveBytes, Capacity: l.Capacity, FileBytes: l.FileBytes, Size: l.Size,
		Failing: ti.failing.Load() || ti.hung.Load(),
		Demoted: l.Appended, DemotedBytes: l.BytesAppended, Promoted: c.promoted.Load(), Reads: l.Reads, ReadBytes: l.BytesRead,
		SyncReads: c.syncReads.Load(), Queued: l.Queued, Throttled: c.throttled.Load(), WrittenBytes: l.BytesWritten,
		Segments: l.Segments, SegmentBytes: l.SegmentBytes, Rewritten: l.Rewritten,
		SegmentsCreated: l.Created, SegmentsCompacted: l.Compacted, SegmentsDeleted: l.Deleted,
		ReadErrors: l.ReadErrors, WriteErrors: l.WriteErrors, ChecksumErrors: l.Damaged, Lost: c.lost.Load(),
	}
}

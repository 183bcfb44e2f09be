// Compaction: packing blocks tighter in the background, so that what churn leaves behind goes back to the system.

package core

import (
	"sync"
	"sync/atomic"
)

const (
	decayTicks   = 12      // ticks after the last change of the arena until Decay has returned all unused pages
	compactShare = 32      // compaction begins when this part of the mapped pages could go back, …
	compactMin   = 2 << 20 // … and at least so many bytes
	sparePercent = 2       // a size class is compacted when it has so many percent more spans than it needs
	compactBatch = 16      // buckets under one hold of a shard's lock: about 100 items, 10 µs when a quarter of them move
)

// compactLoop is the compactor's life: it looks once a second, which costs some µs, and works when there is something to gain.
func (s *Store) compactLoop() {
	tick := s.NewTicker()
	defer tick.Stop()
	var active, mapped int64
	for next, unchanged := tick.Next(0), 0; ; {
		select {
		case <-s.stop:
			return
		case <-s.compactNow:
			s.Compact()
			continue
		case <-s.crowding.wake:
			s.compactCrowded()
			continue
		case <-next:
		}
		s.followActive()
		s.notePeak(s.used())
		if waste := s.mem.Waste(); !s.noCompact.Load() && waste > max(compactMin, s.mem.Mapped()/compactShare) && s.sizes.dying.Load() < waste/4 { // what is being freed may empty the same pages
			s.compact(sparePercent)
		}
		s.mem.Decay()
		if unchanged++; active != s.mem.Active() || mapped != s.mem.Mapped() {
			active, mapped, unchanged = s.mem.Active(), s.mem.Mapped(), 0
		}
		if unchanged < decayTicks {
			next = tick.Next(0)
		} else {
			next = tick.Next(IdleTick)
		}
	}
}

// SetCompaction says whether the compactor works by itself.
func (s *Store) SetCompaction(on bool) {
	s.noCompact.Store(!on)
	s.Wake()
}

// CompactSoon asks the compactor to work now, whether or not it is worth it.
func (s *Store) CompactSoon() {
	select {
	case s.compactNow <- struct{}{}:
	default: // it has been asked already
	}
}

// Compact moves the blocks of sparse spans into others, with the shards' locks held a batch of buckets at a time, and returns how
// many it moved, and gives what is free then back to the system. It is for anybody who wants the memory back now.
func (s *Store) Compact() (moved int) {
	s.counts.awaited.Add(1)
	defer s.counts.awaited.Add(-1)
	defer s.mem.Tidy()
	return s.compact(sparePercent)
}

// compact packs the blocks of the classes that have percent spans to spare; the pages are left for Decay.
func (s *Store) compact(percent int) (moved int) {
	s.compacting.Lock()
	defer s.compacting.Unlock()
	defer s.mem.Settle()
	if s.mem.Evacuate(percent) == 0 {
		return 0
	}
	p := new(compaction)
	s.pass.Store(p)
	defer s.pass.Store(nil)
	for pace, more := s.compactionPace(), true; more && pace.Rest(); {
		token := s.gate.RLock()
		more = p.step(s)
		s.gate.RUnlock(token)
	}
	return int(p.moved.Load())
}

// compaction is the position of a pass over all blocks. The compactor advances it, and so do writers that
// fragment memory faster than it works (crowding.go).
type compaction struct {
	mu     sync.Mutex   // guards the position; taken inside the gate and before a shard's mutex
	shard  atomic.Int64 // written under mu
	pos    int
	bucket int
	later  []place // big structures of the last buckets, the last of which is in work
	from   uint64  // cursor in that structure, or in the shard's tracked keys
	moved  atomic.Int64
}

// step does some 10 to 50 µs of the work; false: none is left. The caller is in the store and has no shard locked.
func (p *compaction) step(s *Store) (more bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	i := int(p.shard.Load())
	if i == len(s.shards) {
		return false
	}
	if !s.tryLock(i) || !p.stepIn(s, &s.shards[i]) { // a shard that is held for long is left to the next pass
		p.pos, p.bucket, p.later, p.from = 0, 0, p.later[:0], 0
		p.shard.Add(1)
	}
	return true
}

// stepIn is step in a locked shard, which it unlocks; false: the shard is done.
func (p *compaction) stepIn(s *Store, sh *shard) (more bool) {
	defer sh.mu.Unlock()
	for p.pos < len(sh.spaces) && (sh.spaces[p.pos] == nil || p.bucket >= sh.spaces[p.pos].tab.Buckets()) {
		p.pos, p.bucket = p.pos+1, 0
	}
	var moved int
	more = true
	switch last := len(p.later) - 1; {
	case last >= 0:
		if p.from, moved = s.compactPiece(p.later[last], p.from); p.from == 0 {
			p.later = p.later[:last]
		}
	case p.from == 0 && p.pos < len(sh.spaces):
		moved = s.compactBuckets(sh.spaces[p.pos], p.pos, p.bucket, &p.later)
		p.bucket += compactBatch
	default:
		p.from, moved = sh.compactTracked(p.from)
		more = p.from != 0
	}
	if moved > 0 {
		p.moved.Add(int64(moved))
		s.counts.moved.Add(int64(moved))
	}
	return more
}

// compactionPace: there are no rests while somebody waits in Compact, nor when clients fill memory, which get no blocks from the spans that are being emptied.
func (s *Store) compactionPace() *Pace {
	pace, filled := s.Pace(), s.filled()
	pace.urgent = func() bool { return s.counts.awaited.Load() > 0 || s.behind() || filled() }
	return pace
}

// compactBuckets moves the blocks of a batch of buckets. The keyspace's shard is locked.
func (s *Store) compactBuckets(ks *keyspace, pos, bucket int, later *[]place) (moved int) {
	if moved = ks.tab.CompactSegment(bucket); moved > 0 {
		s.tableChanged(ks, ks.tab.Bytes())
	}
	to := min(bucket+compactBatch, ks.tab.Buckets())
	for i := bucket; i < to; i++ {
		if ks.apart(i) {
			return moved
		}
	}
	for i := bucket; i < to; i++ {
		moved += ks.tab.Compact(i, s.moveBlock)
	}
	if ks.owners > 0 {
		moved += s.compactBodies(ks, pos, bucket, to, later)
	}
	return moved
}

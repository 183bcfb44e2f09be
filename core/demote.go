// Demotion: choosing the values that move to disk, moving them, and relocating records for compaction.

package core

import (
	"math"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/core/arena"
	"github.com/cachesrv/cachesrv/core/evict"
	"github.com/cachesrv/cachesrv/core/internal/coldlog"
	"github.com/cachesrv/cachesrv/core/table"
)

// Most items of a tiered store are stubs, so random samples would find few candidates. A cursor sweeps over all buckets
// instead, and the policy picks the coldest eighth of each batch.
const (
	demoteBatch  = 64
	demoteShare  = 8
	sweepBuckets = 16 // under one hold of a shard's lock
	sweepHolds   = 64 // for one batch
	stepRecords  = 32 // that compaction looks at in one step
	stepEvictees = 4

	searchRest = 50 // a search that found nothing is repeated after so many times its duration
)

// mover is the state of demotion.
type mover struct {
	shard, pos, bucket int // the cursor
	cands, victims     []evict.Candidate
	flat               []byte // see flatten

	// A search is the part of the sweep since the last candidate.
	searchShards int
	searchKeys   int64
	searchTime   time.Duration
	searchAfter  time.Time
	keysSeen     atomic.Int64 // by the last search that found nothing; read without tier.work
}

// stepResult is how a step has ended.
type stepResult uint8

const (
	stepDone    stepResult = iota
	stepFlush              // the log's block has to be written
	stepCompact            // compaction has to read a block
	stepBlocked            // a shard is locked for long, or a snapshot holds the space
	stepStalled            // no value can move
)

// step does some 10 to 100 µs of work, without I/O. ti.work is held, and t is in the store without locks.
func (ti *tier) step(t *Tx, mayEvict bool) stepResult {
	if ti.log.OutOfSpace() {
		if result := ti.compactSome(); result != stepStalled {
			return result
		}
	}
	if len(ti.victims) == 0 {
		if result := ti.choose(); len(ti.victims) == 0 {
			return result
		}
	}
	if ti.failing.Load() {
		return ti.evictVictims(mayEvict)
	}
	for len(ti.victims) > 0 {
		switch ti.demote(&ti.victims[len(ti.victims)-1]) {
		case coldlog.NeedFlush:
			return stepFlush
		case coldlog.NeedCompaction:
			pinned := ti.log.Pinned() // first, because the last Unpin may come in between
			if result := ti.compactSome(); result != stepStalled {
				return result
			}
			if pinned { // the space comes back when a snapshot has read on
				return stepBlocked
			}
			return ti.evictSome(t, mayEvict)
		case coldlog.Full:
			return ti.evictSome(t, mayEvict)
		}
		ti.victims = ti.victims[:len(ti.victims)-1]
	}
	return stepDone
}

// evictSome makes room on a full disk. The policy chooses among all keys, wherever their values are.
func (ti *tier) evictSome(t *Tx, mayEvict bool) stepResult {
	for i := range stepEvictees {
		if !mayEvict || t.evictOne() != nil {
			if i == 0 {
				return stepStalled
			}
			break
		}
	}
	return stepDone
}

// evictVictims replaces demotion while the disk cannot be written. Ordinary eviction would prefer the stubs, which are
// older, and discard most of the readable tier to free a little memory.
func (ti *tier) evictVictims(mayEvict bool) stepResult {
	s, result := ti.s, stepStalled
	if !mayEvict || !s.Evicts() {
		return result
	}
	for i := range ti.victims {
		c := &ti.victims[i]
		ti.withVictim(c, func(ks *keyspace, p *table.Probe, it Item) {
			if s.usesAt(c.DB) && s.mayEvict(it, c.Hash) {
				s.gone(ks, s.database(c.DB), p, it, Evicted)
				s.counts.evicted.Add(1)
				result = stepDone
			}
		})
	}
	ti.victims = ti.victims[:0]
	return result
}

// movable reports whether an item's value can go to disk, if it has at most longest bytes.
func (ti *tier) movable(it Item, longest int) bool {
	if it.b[1]&(isCold|hasParts) != 0 || ti.s.types.resident>>it.Type()&1 != 0 {
		return false
	}
	n := len(it.Value())
	if it.Owns() {
		if flatTypes>>it.Type()&1 == 0 || it.Owned() > maxColdBody {
			return false
		}
		n = int(it.Owned())
	}
	return ti.minValue <= n && n <= longest && len(it.Name()) > 0
}

// longest is the length of the longest value to move. Without eviction, a huge value that does not fit must not keep
// smaller ones from the disk.
func (ti *tier) longest() int {
	const huge = 1 << 20
	n := int64(ti.log.MaxValue())
	if !ti.s.Evicts() {
		n = min(n, max(ti.log.Free()-huge, huge))
	}
	return int(n)
}

// choose sweeps on and fills victims. Its result matters only if there are none.
func (ti *tier) choose() stepResult {
	s, began, longest := ti.s, time.Now(), ti.longest()
	ti.cands = ti.cands[:0]
	blocked := false
	for holds, shards := 0, 0; holds < sweepHolds && shards < len(s.shards) && len(ti.cands) < demoteBatch; holds++ {
		more := false
		if s.tryLock(ti.shard) {
			more = ti.sweepSome(longest)
		} else {
			blocked = true
		}
		if !more {
			ti.shard, ti.pos, ti.bucket = (ti.shard+1)%len(s.shards), 0, 0
			shards++
			ti.searchShards++
		}
	}
	ti.pickVictims()
	ti.searchTime += time.Since(began)
	result := stepDone
	switch {
	case len(ti.victims) > 0:
		ti.exhausted.Store(false)
	case blocked:
		result = stepBlocked
	case ti.searchShards <= len(s.shards):
		return stepDone
	default:
		ti.searchAfter = time.Now().Add(searchRest * ti.searchTime)
		ti.keysSeen.Store(ti.searchKeys)
		ti.fresh.Store(0)
		ti.exhausted.Store(true)
		result = stepStalled
	}
	ti.searchShards, ti.searchKeys, ti.searchTime = 0, 0, 0
	return result
}

// sweepSome collects the candidates of some buckets of the cursor's shard, which is locked, and unlocks it. It returns
// false at the end of the shard.
func (ti *tier) sweepSome(longest int) (more bool) {
	s, sh := ti.s, &ti.s.shards[ti.shard]
	defer sh.mu.Unlock()
	for n := 0; ti.pos < len(sh.spaces); ti.pos, ti.bucket = ti.pos+1, 0 {
		for ks := sh.spaces[ti.pos]; ks != nil && ti.bucket < ks.tab.Buckets(); ti.bucket++ {
			if n++; n > sweepBuckets || len(ti.cands) >= demoteBatch {
				return true
			}
			ks.tab.AheadIn(ti.bucket + 2)
			for p := ks.tab.At(ti.bucket); p.Next(); ti.searchKeys++ {
				if ti.movable(s.item(p.Ref()), longest) && !ks.apart(ti.bucket) {
					ti.cands = append(ti.cands, s.candidate(p.Ref(), ti.pos, ti.shard))
				}
			}
		}
	}
	return false
}

// pickVictims moves the coldest of cands to victims. Any key may move, even under a volatile policy. Policies that
// ignore accesses, and noeviction, still keep the time of the last one, and get LRU.
func (ti *tier) pickVictims() {
	p, cands := ti.s.evictor.current(), ti.cands
	ranks := p.Kind() == evict.LRU || p.Kind() == evict.LFU || p.Kind() == evict.Modern
	const noExpiry = math.MaxInt64
	for i := range cands {
		if cands[i].ExpireAt == 0 && p.Volatile() {
			cands[i].ExpireAt = noExpiry
		}
	}
	for n := (len(cands) + demoteShare - 1) / demoteShare; n > 0; n-- {
		i := -1
		if ranks {
			i = p.Pick(cands)
		}
		if i < 0 {
			i = idlest(p.Policy, cands)
		}
		if cands[i].ExpireAt == noExpiry {
			cands[i].ExpireAt = 0
		}
		ti.victims = append(ti.victims, cands[i])
		cands[i], cands = cands[len(cands)-1], cands[:len(cands)-1]
	}
}

func idlest(p evict.Policy, cands []evict.Candidate) (best int) {
	longest := int64(-1)
	for i := range cands {
		if idle := evict.Since(p, cands[i].Access); idle > longest {
			best, longest = i, idle
		}
	}
	return best
}

// withVictim calls f under the shard's lock, unless the victim has been used or removed since it was chosen.
func (ti *tier) withVictim(c *evict.Candidate, f func(ks *keyspace, p *table.Probe, it Item)) {
	s := ti.s
	if !s.tryLock(c.Shard) {
		return
	}
	defer s.shards[c.Shard].mu.Unlock()
	ks := s.shards[c.Shard].spaceAt(c.DB)
	if ks == nil {
		return
	}
	for p := ks.tab.Find(c.Hash); p.Next(); {
		if uint64(p.Ref()) != c.Ref {
			continue
		}
		it := s.item(p.Ref())
		if it.Access() == c.Access && ti.movable(it, ti.longest()) && !ks.apart(p.Index()) && s.hash(it.Name()) == c.Hash {
			f(ks, &p, it)
		}
		return
	}
}

// demote moves a victim's value to the log, unless the log has no room. It returns Available if it is done with the
// victim, moved or not.
func (ti *tier) demote(c *evict.Candidate) (room coldlog.Room) {
	s := ti.s
	ti.withVictim(c, func(ks *keyspace, p *table.Probe, it Item) {
		record := it.Value()
		if it.Owns() {
			record = ti.flatten(it)
		}
		if room = ti.log.RoomFor(len(record)); room != coldlog.Available {
			return
		}
		var buf [coldlog.AddrBytes + stubOwnedBytes]byte
		value := stubValue{owned: uint32(it.Owned())}.encode(buf[:0])
		v, sh := it.reshaped(len(value))
		ref := s.mem.Alloc(sh.bytes(), arena.Movable)
		if ref == 0 {
			room = coldlog.Full
			return
		}
		stub := Item{b: s.mem.Bytes(ref, sh.bytes()), ref: ref}
		sh.flags |= isCold
		sh.writeHead(stub.b, &v)
		sh.fill(stub.b, it.Name(), value)
		stub.setAccess(it.Access())
		stub.relocated(ti.log.Append(coldlog.Owner{Hash: c.Hash, Space: uint32(c.DB)}, record), c.Hash)
		s.disown(it)
		s.exchange(ks, p, it, stub)
		if ti.stalled.Load() {
			ti.resume()
		}
	})
	return room
}

// compactSome relocates the live records among the next ones of the segment that is being compacted.
func (ti *tier) compactSome() stepResult {
	for range stepRecords {
		r, ok := ti.log.NextRecord()
		switch {
		case !ok && ti.log.CanCompact():
			return stepCompact
		case !ok:
			return stepStalled
		}
		if result := ti.relocate(r); result != stepDone {
			return result
		}
	}
	return stepDone
}

// relocate rewrites a record if a stub still refers to it. The owner's position in its shard, unlike the database's
// number, survives a swap; a rename reassigns the record.
func (ti *tier) relocate(r coldlog.Record) stepResult {
	s, shard := ti.s, int(r.Owner.Hash>>ti.s.shift)
	if !s.tryLock(shard) {
		return stepBlocked
	}
	defer s.shards[shard].mu.Unlock()
	p, stub := s.stubOf(&s.shards[shard], r)
	if !stub.Ok() {
		ti.log.Skip(r)
		return stepDone
	}
	switch room := ti.log.RoomToRewrite(r); {
	case room == coldlog.NeedFlush:
		return stepFlush
	case room != coldlog.Available && ti.log.HasDead():
		return stepCompact
	case room == coldlog.NoSpace:
		return ti.rescue(s.shards[shard].spaces[r.Owner.Space], &p, stub, r)
	case room == coldlog.Full:
		return stepStalled
	}
	if a, err := ti.log.Rewrite(r); err != nil {
		_ = ti.readFailed(stub, err) // the record stays where it is
	} else {
		stub.relocated(a, r.Owner.Hash)
	}
	return stepDone
}

// rescue promotes a record that compaction has no space to rewrite. That is the only way to free a segment on a full
// file system, so it may take memory somewhat beyond the limit.
func (ti *tier) rescue(ks *keyspace, p *table.Probe, stub Item, r coldlog.Record) stepResult {
	const excessShare = 8
	if limit := ti.s.evictor.limit.Load(); limit > 0 && ti.s.used()+stub.Bytes() > limit+limit/excessShare+minHeadroom {
		return stepStalled
	}
	record, err := ti.log.Take(r)
	if err != nil {
		_ = ti.readFailed(stub, err)
	} else if _, err := ti.s.promote(ks, p, stub, record); err != nil {
		return stepStalled
	}
	return stepDone
}

// stubOf finds the stub that refers to a record in a locked shard.
func (s *Store) stubOf(sh *shard, r coldlog.Record) (p table.Probe, stub Item) {
	if uint64(r.Owner.Space) >= uint64(len(sh.spaces)) || sh.spaces[r.Owner.Space] == nil {
		return p, Item{}
	}
	for p = sh.spaces[r.Owner.Space].tab.Find(r.Owner.Hash); p.Next(); {
		if it := s.item(p.Ref()); it.Cold() && it.addr() == r.Addr {
			return p, it
		}
	}
	return p, Item{}
}

// DemoteAll moves all values to disk that can move, as far as the disk has room, and returns how many are there. It is
// for tests, and waits for the disk. Call it between Enter and Leave, without locks.
func (t *Tx) DemoteAll() int64 {
	ti := t.s.tier
	ti.work.Lock()
	defer ti.work.Unlock()
	ti.freeAllCopies()
	// A pass skips the victims that the compactor moves meanwhile.
	for before := int64(-1); before < ti.log.Stats().LiveRecords; {
		before = ti.log.Stats().LiveRecords
		ti.chooseAll()
		for len(ti.victims) > 0 && ti.finish(ti.step(t, false)) < stepBlocked {
		}
	}
	ti.victims, ti.searchShards, ti.searchKeys = nil, 0, 0
	ti.finish(stepFlush)
	return ti.log.Stats().LiveRecords
}

// chooseAll makes victims of all values that can move.
func (ti *tier) chooseAll() {
	ti.victims = ti.victims[:0]
	for ti.shard = range ti.s.shards {
		ti.pos, ti.bucket = 0, 0
		for more := true; more && ti.s.tryLock(ti.shard); {
			ti.cands = ti.cands[:0]
			more = ti.sweepSome(ti.longest())
			ti.victims = append(ti.victims, ti.cands...)
		}
	}
}

// chooser: finding what is to go when memory is short.

package core

import (
	"math"
	"math/rand/v2"
	"sync"

	"github.com/cachesrv/cachesrv/core/arena"
	"github.com/cachesrv/cachesrv/core/evict"
	"github.com/cachesrv/cachesrv/core/table"
)

// Where nothing in a sample may go, most of the memory may be held by items that memcached-lru does not evict. Then so many larger
// samples are looked at: the last hundredth that may go is nearly always found. A store that is full for good says so after some 60 µs,
// and for the next futilePause after the first sample.
const (
	pickTries   = 4
	pickSample  = 160
	futilePause = 10 // ms
)

// chooser finds victims. Every worker has one that it shares with few others.
type chooser struct {
	mu    sync.Mutex // taken before shard mutexes. Guards what is below.
	cands []evict.Candidate
	draws draws // in cluster mode
	pause int64 // until when no larger samples are looked at, Unix ms
	rand  *rand.Rand

	chosen func(hash uint64) // called for each victim; nil except in a Fitter

	_ [64]byte // the next one lies in other cache lines
}

// evictOne removes one item.
func (t *Tx) evictOne() error {
	if e := &t.s.evictor; t.chooser == nil {
		t.chooser = &e.choosers[int(e.next.Add(1)-1)%len(e.choosers)]
	}
	return t.chooser.evictOne(t.s, t.now)
}

// evictOne removes one item: an expired one if the sample has any, else the policy's choice.
func (ch *chooser) evictOne(s *Store, now int64) error {
	ch.mu.Lock()
	defer ch.mu.Unlock()
	p := s.evictor.current()
	if p.Samples() == 0 {
		return ErrFull
	}
	for try, want := 0, p.Samples(); try <= pickTries; try, want = try+1, pickSample {
		if wait := ch.pause - now; try == 1 && 0 < wait && wait <= futilePause {
			return ErrFull
		}
		ch.sample(s, p.Policy, want)
		if len(ch.cands) == 0 {
			return ErrFull
		}
		if c := ch.due(now); c != nil {
			if s.evict(c, Expired, now) {
				s.counts.expired.Add(1)
				s.counts.reclaimed.Add(1)
				ch.report(c)
			}
			return nil
		}
		if i := p.Pick(ch.cands); i >= 0 {
			if s.evict(&ch.cands[i], Evicted, now) {
				p.Evicted(ch.cands[i])
				s.counts.evicted.Add(1)
				ch.report(&ch.cands[i])
			}
			return nil // if it was gone already, that made room too
		}
	}
	ch.pause = now + futilePause
	return ErrFull
}

func (ch *chooser) report(c *evict.Candidate) {
	if ch.chosen != nil {
		ch.chosen(c.Hash)
	}
}

// due is a candidate that is expired, nil if there is none.
func (ch *chooser) due(now int64) *evict.Candidate {
	for i := range ch.cands {
		if c := &ch.cands[i]; c.ExpireAt != 0 && c.ExpireAt <= now {
			return c
		}
	}
	return nil
}

// sample fills cands with so many items, from random buckets of random shards. When those are mostly empty it
// ends up looking at all of them, so that it finds nothing only if there is nothing.
func (ch *chooser) sample(s *Store, p evict.Policy, want int) {
	ch.cands = ch.cands[:0]
	volatile := p.Volatile()
	const all = math.MaxInt
	for try := 0; try < 4*want+8 && len(ch.cands) < want; try++ {
		if s.slots == 0 {
			ch.sampleShard(s, ch.rand.IntN(len(s.shards)), 0, all, want, volatile, false)
		} else if db, slot, ok := ch.draws.draw(s, ch.rand, volatile); ok {
			at := s.dbs[db].Load().at + slot%s.perShard()
			ch.sampleShard(s, slot/s.perShard(), at, at+1, want, volatile, false)
		}
	}
	if len(ch.cands) > 0 {
		return
	}
	start := ch.rand.IntN(len(s.shards))
	for i := range s.shards {
		ch.sampleShard(s, (start+i)%len(s.shards), 0, all, want, volatile, true)
		if len(ch.cands) >= want {
			return
		}
	}
}

// sampleShard takes candidates from one random bucket of one of a shard's keyspaces at the positions from pos up to to. exhaustive: it goes on to the next
// buckets until there is one. A shard that is locked by somebody is left out, unless exhaustive, as are buckets that a snapshot would have to be handed whole; a
// shard that is held for long is so always.
func (ch *chooser) sampleShard(s *Store, i, pos, to, want int, volatile, exhaustive bool) {
	sh := &s.shards[i]
	if exhaustive && !s.tryLock(i) || !exhaustive && !sh.mu.TryLock() {
		return
	}
	defer sh.mu.Unlock()
	pos, among := ch.pickSpace(s, i, pos, min(to, len(sh.spaces)), volatile)
	if among == 0 {
		return
	}
	mixed := among > 1
	if mixed { // a sample from a single database would evict one of its keys, however hot they all are
		want = len(ch.cands) + 1
	}
	ks := sh.spaces[pos]
	n := ks.tab.Buckets()
	bucket := ch.rand.IntN(n)
	for range n {
		if !exhaustive && (ks.apart(bucket) || s.toBeApart(ks, bucket)) {
			return
		}
		if ch.sampleBucket(s, ks.tab.At(bucket), pos, i, want, volatile, mixed) || !exhaustive {
			return
		}
		bucket = (bucket + 1) % n
	}
}

// pickSpace draws one of the keyspaces of locked shard i at the positions from up to to, weighted by their evictable items.
// among is how many have any.
func (ch *chooser) pickSpace(s *Store, i, from, to int, volatile bool) (picked, among int) {
	total := 0
	for pos := from; pos < to; pos++ {
		ks := s.shards[i].spaces[pos]
		if ks == nil || !s.usesAt(pos) || s.exemptAt(i*s.perShard()+pos&int(s.slots)) {
			continue
		}
		n := ks.tab.Len()
		if volatile {
			n = int(ks.count.expiring.Load())
		}
		if n == 0 {
			continue
		}
		total += n
		if among++; among == 1 || ch.rand.IntN(total) < n {
			picked = pos
		}
	}
	return picked, among
}

// sampleBucket takes the candidates of a bucket. It reads every item's head and name: about 60 ns each. Of one that alone has more than are
// wanted, and for a mixed sample, it takes random ones, since nobody would ever meet the last of them.
func (ch *chooser) sampleBucket(s *Store, p table.Probe, pos, shard, want int, volatile, mixed bool) (found bool) {
	first, seen := len(ch.cands), 0
	for p.Next() {
		if volatile && !p.Marked() {
			continue
		}
		found = true
		seen++
		if len(ch.cands) < want {
			ch.cands = append(ch.cands, s.candidate(p.Ref(), pos, shard))
		} else if first == 0 || mixed {
			if at := first + ch.rand.IntN(seen); at < want {
				ch.cands[at] = s.candidate(p.Ref(), pos, shard)
			}
		}
	}
	return found
}

func (s *Store) candidate(r arena.Ref, pos, shard int) evict.Candidate {
	it := s.item(r)
	return evict.Candidate{Hash: s.hash(it.Name()), Access: it.Access(), ExpireAt: it.ExpireAt(),
		Size: uint32(min(it.Bytes(), math.MaxUint32)), DB: pos, Shard: shard, Ref: uint64(it.ref)}
}

// evict removes a candidate; false if it has gone since it was sampled, or changed so that it may not go: another item may lie in its
// block by now, and its expiry may have been taken away.
func (s *Store) evict(c *evict.Candidate, why RemoveReason, now int64) bool {
	sh := &s.shards[c.Shard]
	if !s.tryLock(c.Shard) {
		return false
	}
	defer sh.mu.Unlock()
	ks := sh.spaceAt(c.DB)
	if ks == nil {
		return false
	}
	for p := ks.tab.Find(c.Hash); p.Next(); {
		if uint64(p.Ref()) != c.Ref {
			continue
		}
		it := s.item(p.Ref())
		if c.ExpireAt != 0 && !p.Marked() || why == Expired && it.ExpireAt() > now {
			return false
		}
		s.gone(ks, s.database(c.DB), &p, it, why)
		return true
	}
	return false
}

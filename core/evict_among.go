// Eviction among keys that the caller has sampled, such as those of one tenant.

package core

import (
	"math"

	"github.com/cachesrv/cachesrv/core/evict"
)

// KeyHash identifies a key without its name.
type KeyHash struct {
	DB   int
	Hash uint64 // Key.Hash
}

// MayEvict reports whether this Tx may remove keys on its own: not during a replay, and not under HoldExpiry.
func (t *Tx) MayEvict() bool { return !t.replays && !t.s.holdsExpiry() }

// EvictAmong removes one of the keys, whatever the store's policy is: an expired one, or else the least recently used.
// It skips keys that are gone, hidden, frozen, or locked for long; ok is false if none was removed. Call it as MakeRoom.
func (t *Tx) EvictAmong(keys []KeyHash) (why RemoveReason, ok bool) {
	s, policy := t.s, t.s.evictor.current().Policy
	var victim evict.Candidate
	best, why := int64(math.MinInt64), Evicted
	for _, k := range keys {
		c, found := s.candidateOf(k)
		if !found {
			continue
		}
		if ok = true; c.ExpireAt != 0 && c.ExpireAt <= t.now {
			victim, why = c, Expired
			break
		}
		uses, _ := policy.Freq(c.Access) // breaks ties where the policy keeps only the minute of the last use
		if age := evict.Since(policy, c.Access)<<16 - int64(uses); age > best {
			victim, best = c, age
		}
	}
	if !ok || !s.evict(&victim, why, t.now) {
		return why, false
	}
	if why == Expired {
		s.counts.expired.Add(1)
	} else {
		s.counts.evicted.Add(1)
	}
	return why, true
}

func (s *Store) candidateOf(k KeyHash) (c evict.Candidate, ok bool) {
	shard, place := int(k.Hash>>s.shift), s.placeOf(k.Hash)
	if s.exemptAt(place) || !s.tryLock(shard) {
		return c, false
	}
	sh := &s.shards[shard]
	defer sh.mu.Unlock()
	pos := s.dbs[k.DB].Load().at + place&int(s.slots)
	if ks := s.spaceAt(sh, k.DB, place); ks != nil {
		for p := ks.tab.Find(k.Hash); p.Next(); {
			if c = s.candidate(p.Ref(), pos, shard); c.Hash == k.Hash {
				return c, true
			}
		}
	}
	return c, false
}

// index: the hashes and sizes of one quota's keys.

package quota

import (
	"math"
	"math/rand/v2"
	"sync"
	"sync/atomic"

	"github.com/cachesrv/cachesrv/core"
)

const (
	stripes    = 16 // spread lock contention, and shorten the pause of a resize
	unit       = 8  // sizes are rounded up to this many bytes
	entryBytes = 16
	minEntries = 8
)

// index treats two keys with the same 64-bit hash as one, which can only undercount. The hash is keyed, so clients
// cannot provoke that.
type index struct {
	store       *core.Store // is charged with the tables
	keys, bytes atomic.Int64
	stripes     [stripes]stripe
}

// stripe is a hash table with linear probing, between 1/8 and 3/4 full.
type stripe struct {
	mu      sync.Mutex // guards the rest
	entries []entry    // a power of two, or none
	used    int
}

type entry struct {
	hash  uint64
	db    uint32
	units uint32 // 0: the entry is free
}

func (x *index) stripeOf(hash uint64) *stripe { return &x.stripes[hash%stripes] }

func (s *stripe) home(hash uint64) int { return int(hash/stripes) & (len(s.entries) - 1) }

// seek returns the position of a key, or the free one where it belongs. The stripe has a table.
func (s *stripe) seek(db uint32, hash uint64) int {
	for i := s.home(hash); ; i = (i + 1) & (len(s.entries) - 1) {
		if e := &s.entries[i]; e.units == 0 || e.hash == hash && e.db == db {
			return i
		}
	}
}

func (x *index) has(db int, hash uint64) bool {
	s := x.stripeOf(hash)
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.used > 0 && s.entries[s.seek(uint32(db), hash)].units != 0
}

// set records the size of a key, 0 if it is gone, and reports whether it has grown.
func (x *index) set(db int, hash uint64, bytes int64) (grown bool) {
	units := uint32(min((bytes+unit-1)/unit, math.MaxUint32))
	s := x.stripeOf(hash)
	s.mu.Lock()
	defer s.mu.Unlock()
	if units == 0 && s.used == 0 {
		return false
	}
	if 4*s.used >= 3*len(s.entries) {
		x.resize(s, max(2*len(s.entries), minEntries))
	}
	i := s.seek(uint32(db), hash)
	old := s.entries[i].units
	if old == units {
		return false
	}
	s.entries[i] = entry{hash, uint32(db), units}
	x.bytes.Add((int64(units) - int64(old)) * unit)
	if old == 0 {
		s.used++
		x.keys.Add(1)
	} else if units == 0 {
		s.used--
		x.keys.Add(-1)
		s.closeGap(i)
		x.shrink(s)
	}
	return units > old
}

// closeGap moves entries back into a position that has been freed, so that seek still reaches them.
func (s *stripe) closeGap(gap int) {
	mask := len(s.entries) - 1
	for i := (gap + 1) & mask; s.entries[i].units != 0; i = (i + 1) & mask {
		if (i-s.home(s.entries[i].hash))&mask >= (i-gap)&mask {
			s.entries[gap], s.entries[i], gap = s.entries[i], entry{}, i
		}
	}
}

func (x *index) shrink(s *stripe) {
	if len(s.entries) > minEntries && 8*s.used < len(s.entries) {
		x.resize(s, len(s.entries)/2)
	}
}

func (x *index) resize(s *stripe, n int) {
	old := s.entries
	s.entries = make([]entry, n)
	for _, e := range old {
		if e.units != 0 {
			s.entries[s.seek(e.db, e.hash)] = e
		}
	}
	x.store.AddDerived(int64(n-len(old)) * entryBytes)
}

// rewrite passes every entry to keep, which may change its database, and drops those that it rejects.
func (x *index) rewrite(keep func(*entry) bool) {
	for i := range x.stripes {
		s := &x.stripes[i]
		s.mu.Lock()
		for j := range s.entries {
			if e := &s.entries[j]; e.units != 0 && !keep(e) {
				x.keys.Add(-1)
				x.bytes.Add(-int64(e.units) * unit)
				s.used--
				*e = entry{}
			}
		}
		n := 0
		for 4*s.used > 3*n {
			n = max(2*n, minEntries)
		}
		x.resize(s, n)
		s.mu.Unlock()
	}
}

func (x *index) clear() { x.rewrite(func(*entry) bool { return false }) }

// sample fills the capacity of out with random keys, as far as there are any. It takes a run of neighbors, because
// single draws would favor the entries that follow a gap.
func (x *index) sample(out []core.KeyHash) []core.KeyHash {
	r := rand.Uint64()
	for i := uint64(0); i < stripes && len(out) < cap(out); i++ {
		s := x.stripeOf(r + i)
		s.mu.Lock()
		for j := 0; j < len(s.entries) && len(out) < cap(out); j++ {
			if e := &s.entries[(s.home(r)+j)&(len(s.entries)-1)]; e.units != 0 {
				out = append(out, core.KeyHash{DB: int(e.db), Hash: e.hash})
			}
		}
		s.mu.Unlock()
	}
	return out
}

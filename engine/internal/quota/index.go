// index: the hashes and sizes of one quota's keys.

package quota

import (
	"math"
	"math/rand/v2"
	"slices"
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

	reserving sync.Mutex   // serializes increases of reserved
	reserved  atomic.Int64 // bytes of large writes that have been admitted and may still be running
}

// stripe has a table for each database, so that a flush or a swap does not visit keys.
type stripe struct {
	mu     sync.Mutex // guards the rest
	tables []table    // sorted by database; none is empty
}

// table is a hash table with linear probing, between 1/8 and 3/4 full.
type table struct {
	db      int
	entries []entry // a power of two
	used    int     // entries
	keys    int64   // entries with an item
	units   int64   // of all entries
}

// entry is free if it has no units. It briefly has only derived ones while the observers learn of a change in turn.
type entry struct {
	hash          uint64
	item, derived uint32 // units of the key with its value, and of what the sources keep for it
}

func (e entry) units() int64 { return int64(e.item) + int64(e.derived) }
func (e entry) keys() int64  { return int64(min(e.item, 1)) }

func unitsOf(bytes int64) uint32 { return uint32(min((bytes+unit-1)/unit, math.MaxUint32)) }

func (x *index) stripeOf(hash uint64) *stripe { return &x.stripes[hash%stripes] }

// find returns the position of a database's table, or where it belongs.
func (s *stripe) find(db int) (at int, found bool) {
	for end := len(s.tables); at < end; {
		switch mid := (at + end) / 2; {
		case s.tables[mid].db == db:
			return mid, true
		case s.tables[mid].db < db:
			at = mid + 1
		default:
			end = mid
		}
	}
	return at, false
}

func (t *table) home(hash uint64) int { return int(hash/stripes) & (len(t.entries) - 1) }

// seek returns the position of a key, or the free one where it belongs.
func (t *table) seek(hash uint64) int {
	for i := t.home(hash); ; i = (i + 1) & (len(t.entries) - 1) {
		if e := &t.entries[i]; e.units() == 0 || e.hash == hash {
			return i
		}
	}
}

func (x *index) has(db int, hash uint64) bool {
	s := x.stripeOf(hash)
	s.mu.Lock()
	defer s.mu.Unlock()
	at, found := s.find(db)
	return found && s.tables[at].entries[s.tables[at].seek(hash)].item != 0
}

// unchanged is an argument of set.
const unchanged = -1

// set records the bytes of a key's item and those derived from it, and reports whether their sum has grown. An item
// of 0 bytes is gone, and so is what was derived from it.
func (x *index) set(db int, hash uint64, item, derived int64) (grown bool) {
	s := x.stripeOf(hash)
	s.mu.Lock()
	defer s.mu.Unlock()
	at, found := s.find(db)
	if !found {
		if item <= 0 && derived <= 0 {
			return false
		}
		s.tables = slices.Insert(s.tables, at, table{db: db})
	}
	t := &s.tables[at]
	if 4*t.used >= 3*len(t.entries) {
		x.resize(t, max(2*len(t.entries), minEntries))
	}
	i := t.seek(hash)
	old := t.entries[i]
	now := entry{hash, old.item, old.derived}
	if item != unchanged {
		now.item = unitsOf(item)
	}
	if derived != unchanged {
		now.derived = unitsOf(derived)
	}
	switch {
	case item == 0 || now.units() == 0:
		if old.units() != 0 {
			x.remove(t, i)
			x.shrink(s, at)
		}
		return false
	case now == old:
		return false
	case old.units() == 0:
		t.used++
	}
	t.entries[i] = now
	x.count(t, now.keys()-old.keys(), now.units()-old.units())
	return now.units() > old.units()
}

func (x *index) count(t *table, keys, units int64) {
	if keys != 0 {
		t.keys += keys
		x.keys.Add(keys)
	}
	t.units += units
	x.bytes.Add(units * unit)
}

// remove frees a position, into which a later entry may move.
func (x *index) remove(t *table, i int) {
	x.count(t, -t.entries[i].keys(), -t.entries[i].units())
	t.used, t.entries[i] = t.used-1, entry{}
	t.closeGap(i)
}

// closeGap moves entries back into a position that has been freed, so that seek still reaches them.
func (t *table) closeGap(gap int) {
	mask := len(t.entries) - 1
	for i := (gap + 1) & mask; t.entries[i].units() != 0; i = (i + 1) & mask {
		if (i-t.home(t.entries[i].hash))&mask >= (i-gap)&mask {
			t.entries[gap], t.entries[i], gap = t.entries[i], entry{}, i
		}
	}
}

// shrink follows the removal of entries from the table at a position.
func (x *index) shrink(s *stripe, at int) {
	t := &s.tables[at]
	n := len(t.entries)
	for n > minEntries && 8*t.used < n {
		n /= 2
	}
	if t.used == 0 {
		x.drop(s, at)
	} else if n < len(t.entries) {
		x.resize(t, n)
	}
}

func (x *index) resize(t *table, n int) {
	old := t.entries
	t.entries = make([]entry, n)
	for _, e := range old {
		if e.units() != 0 {
			t.entries[t.seek(e.hash)] = e
		}
	}
	x.store.AddDerived(int64(n-len(old)) * entryBytes)
}

// drop removes the table at a position.
func (x *index) drop(s *stripe, at int) {
	t := &s.tables[at]
	x.keys.Add(-t.keys)
	x.bytes.Add(-t.units * unit)
	x.store.AddDerived(-int64(len(t.entries)) * entryBytes)
	s.tables = slices.Delete(s.tables, at, at+1)
}

// eachStripe calls f with the stripe locked.
func (x *index) eachStripe(f func(*stripe)) {
	for i := range x.stripes {
		s := &x.stripes[i]
		s.mu.Lock()
		f(s)
		s.mu.Unlock()
	}
}

func (x *index) clear() {
	x.eachStripe(func(s *stripe) {
		for len(s.tables) > 0 {
			x.drop(s, len(s.tables)-1)
		}
	})
}

// flush forgets the keys of a database, or those in some of its slots if slots is not nil.
func (x *index) flush(db int, slots *core.Slots) {
	x.eachStripe(func(s *stripe) {
		at, found := s.find(db)
		if !found {
			return
		}
		if slots == nil {
			x.drop(s, at)
			return
		}
		t := &s.tables[at]
		for i := range t.entries {
			for e := &t.entries[i]; slots.Has(core.Key{Hash: e.hash}.Slot()) && e.units() != 0; {
				x.remove(t, i)
			}
		}
		x.shrink(s, at)
	})
}

// swap exchanges the keys of two databases.
func (x *index) swap(a, b int) {
	x.eachStripe(func(s *stripe) {
		for i := range s.tables {
			if t := &s.tables[i]; t.db == a || t.db == b {
				t.db = a + b - t.db
			}
		}
		slices.SortFunc(s.tables, func(t, u table) int { return t.db - u.db })
	})
}

// sample fills the capacity of out with random keys, as far as there are any.
func (x *index) sample(out []core.KeyHash) []core.KeyHash {
	r := rand.Uint64()
	for i := uint64(0); i < stripes && len(out) < cap(out); i++ {
		s := x.stripeOf(r + i)
		s.mu.Lock()
		out = s.sample(out, r)
		s.mu.Unlock()
	}
	return out
}

// sample takes from each table in proportion to its keys, rounded up or down by chance. It takes a run of neighbors,
// because single draws would favor the entries that follow a gap.
func (s *stripe) sample(out []core.KeyHash, r uint64) []core.KeyHash {
	want, total := int64(cap(out)-len(out)), int64(0)
	for i := range s.tables {
		total += int64(s.tables[i].used)
	}
	if total == 0 {
		return out
	}
	carry := rand.Int64N(total)
	for i := range s.tables {
		t := &s.tables[i]
		carry += want * int64(t.used)
		for j := 0; j < len(t.entries) && carry >= total; j++ {
			if e := &t.entries[(t.home(r)+j)&(len(t.entries)-1)]; e.units() != 0 {
				out, carry = append(out, core.KeyHash{DB: t.db, Hash: e.hash}), carry-total
			}
		}
		carry %= total
	}
	return out
}

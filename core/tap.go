// Taps: samples of the traffic, for hot key detection and hit ratio prediction.

package core

import (
	"math"
	"math/rand/v2"
	"sync"
	"sync/atomic"
)

// Use is a randomly sampled use of a key by a command. Name is valid until Drain's callback returns.
type Use struct {
	DB     int
	Hash   uint64
	Name   []byte // truncated to tapName bytes
	Write  bool
	Weight int64 // the number of uses that the sample represents
}

// AccessKind is the result of a lookup, or the kind of a write.
type AccessKind uint8

const (
	Hit AccessKind = iota
	Missed
	Written
	Deleted
)

// Access is an event of a key selected by Follow. Repeated hits between two calls of Drain may be reported only once.
type Access struct {
	Hash     uint64
	Kind     AccessKind
	Size     int64 // Item.Bytes, if the key exists
	ExpireAt int64
	At       int64 // Unix ms
}

// Workers record into separate lanes, so that event loops rarely contend. Lanes are bounded in case they are not
// drained.
const (
	tapLanes    = 32
	tapUses     = 1024 // per lane, between two calls of Drain
	tapAccesses = 4096 // likewise
	tapName     = 1024
	tapRecent   = 64
)

// taps is the store's sampling state. The lanes are allocated by Tap.
type taps struct {
	follow  atomic.Uint64 // a key is followed if its hash has none of these bits; all bits set: no key
	lanes   atomic.Pointer[[tapLanes]lane]
	next    atomic.Uint32 // assigns lanes round-robin
	flushes atomic.Int64
}

// lane holds the samples of some workers since the last Drain.
type lane struct {
	mu     sync.Mutex // guards the rest; a leaf lock, which may be taken under a shard's
	gap    int64      // the mean sampling interval, in uses
	drawn  int
	notes                    // being written
	spare  notes             // the buffers of the last Drain, for reuse
	recent [tapRecent]uint64 // hashes of recently recorded hits
	_      [64]byte
}

type notes struct {
	uses     []Use
	names    []byte // of uses
	accesses []Access
}

// tap is the sampling state of a Tx, which keeps the fast path to one branch.
type tap struct {
	left   int32 // uses until the next sample
	lane   uint8 // 1 + the lane's index; 0 until assigned
	gap    int64 // the interval from which left was drawn
	follow uint64
}

// Tap starts sampling.
func (s *Store) Tap() {
	lanes := new([tapLanes]lane)
	for i := range lanes {
		lanes[i].gap = 1
	}
	s.taps.lanes.CompareAndSwap(nil, lanes)
}

// Follow records all accesses to a fixed subset of one in 1<<bits keys. The subset for more bits is contained in that
// for fewer. A negative value follows no keys.
func (s *Store) Follow(bits int) {
	mask := uint64(math.MaxUint64)
	if bits >= 0 {
		mask = 1<<bits - 1
	}
	s.taps.follow.Store(mask)
}

// Flushes returns the number of flushes, each of which invalidates earlier samples.
func (s *Store) Flushes() int64 { return s.taps.flushes.Load() }

// Drain passes the samples since the last call to f, lane by lane. It must not be called concurrently.
func (s *Store) Drain(f func(uses []Use, accesses []Access)) {
	lanes := s.taps.lanes.Load()
	if lanes == nil {
		return
	}
	for i := range lanes {
		l := &lanes[i]
		l.mu.Lock()
		noted := l.notes
		if len(noted.uses) < tapUses/4 && l.gap > 1 {
			l.gap /= 2
		}
		l.drawn, l.notes, l.spare = 0, l.spare, notes{}
		if len(noted.accesses) > 0 {
			clear(l.recent[:])
		}
		l.mu.Unlock()
		if len(noted.uses) > 0 || len(noted.accesses) > 0 {
			f(noted.uses, noted.accesses)
		}
		l.mu.Lock()
		// garbage would take more memory than two sets of buffers
		l.spare = notes{noted.uses[:0], noted.names[:0], noted.accesses[:0]}
		l.mu.Unlock()
	}
}

// Used counts a command's use of a key. It costs a branch, and about 100 ns for the rare use that is sampled.
func (t *Tx) Used(db int, k Key, write bool) {
	if t.tap.left--; t.tap.left < 0 {
		t.noteUse(db, k, write)
	}
}

// Looked records a client's lookup of a key as a hit or a miss.
func (t *Tx) Looked(k Key, it Item) {
	if k.Hash&t.tap.follow == 0 {
		t.noteLook(k.Hash, it)
	}
}

// myLane returns the lane of this Tx, or nil before Tap.
func (t *Tx) myLane() *lane {
	lanes := t.s.taps.lanes.Load()
	if lanes == nil {
		return nil
	}
	if t.tap.lane == 0 {
		t.tap.lane = uint8(t.s.taps.next.Add(1)%tapLanes) + 1
	}
	return &lanes[t.tap.lane-1]
}

func (t *Tx) noteUse(db int, k Key, write bool) {
	l := t.myLane()
	if l == nil {
		t.tap.left = 1 << 16
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.uses) < tapUses {
		at := len(l.names)
		l.names = append(l.names, k.Name[:min(len(k.Name), tapName)]...)
		l.uses = append(l.uses, Use{DB: db, Hash: k.Hash, Name: l.names[at:len(l.names):len(l.names)], Write: write, Weight: max(t.tap.gap, 1)})
	}
	if l.drawn++; l.drawn > tapUses/2 && l.drawn%(tapUses/8) == 0 { // the lane is filling too fast, so sample less often
		l.gap = min(2*l.gap, 1<<20)
	}
	t.tap.gap = l.gap
	t.tap.left = int32(rand.Int64N(2*l.gap - 1)) // l.gap - 1 on average
}

func (t *Tx) noteLook(hash uint64, it Item) {
	if !it.Ok() {
		t.noteAccess(Access{Hash: hash, Kind: Missed})
		return
	}
	t.noteAccess(Access{Hash: hash, Kind: Hit, Size: it.Bytes(), ExpireAt: it.ExpireAt()})
}

// wrote records a write of an item.
func (t *Tx) wrote(hash uint64, it Item) {
	if hash&t.tap.follow == 0 {
		t.noteAccess(Access{Hash: hash, Kind: Written, Size: it.Bytes(), ExpireAt: it.ExpireAt()})
	}
}

// deleted records a client's deletion of an item.
func (t *Tx) deleted(hash uint64) {
	if hash&t.tap.follow == 0 {
		t.noteAccess(Access{Hash: hash, Kind: Deleted})
	}
}

// noteAccess skips recently recorded hits, so that a hot key does not fill the lane.
func (t *Tx) noteAccess(a Access) {
	l := t.myLane()
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	last := &l.recent[a.Hash>>32%tapRecent]
	if a.Kind == Hit && *last == a.Hash || len(l.accesses) == tapAccesses {
		return
	}
	*last = 0
	if a.Kind == Hit {
		*last = a.Hash
	}
	a.At = t.now
	l.accesses = append(l.accesses, a)
}

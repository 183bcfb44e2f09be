// Bodies: values that are structures of blocks in the arena, as the store sees them: to free, to move and to copy.

package core

import (
	"encoding/binary"
	"sync"
	"sync/atomic"

	"github.com/cachesrv/cachesrv/core/arena"
	"github.com/cachesrv/cachesrv/core/deque"
	"github.com/cachesrv/cachesrv/core/dict"
	"github.com/cachesrv/cachesrv/core/internal/coldlog"
	"github.com/cachesrv/cachesrv/core/sorted"
	"github.com/cachesrv/cachesrv/core/stream"
	"github.com/cachesrv/cachesrv/core/table"
)

// Body is a structure that an item owns, opened from its root: the item's value, whose first word is always the bytes of its blocks. Commands
// open the structure's own type instead; this is what the store does with any of them.
type Body interface {
	Encode(root []byte)
	Bytes() int64                                             // of all blocks, rounding included
	FreeStep(budget int) (done bool)                          // frees about budget elements; when done, nothing is left
	Compact(from uint64, budget int) (next uint64, moved int) // moves what lies in evacuated spans; 0 starts and ends
}

// Structure is how the bodies of a type are opened and copied. StructureOf makes one.
type Structure struct {
	open  func(a *arena.Arena, root []byte) Body
	clone func(b Body) (Body, bool) // false: no memory
	spare *sync.Pool                // of bodies for open; evicting and compacting would else leave garbage for every item
}

// builtIn has a row for each built-in type whose items can own blocks. DefineType adds others to a store's copy.
var builtIn = [TypeLimit]Structure{
	List:      StructureOf(deque.Open),
	Set:       StructureOf(func(a *arena.Arena, root []byte) dict.Dict { return dict.Open(a, root, dict.Set) }),
	SortedSet: StructureOf(sorted.Open),
	Hash:      StructureOf(func(a *arena.Arena, root []byte) dict.Dict { return dict.Open(a, root, dict.Map) }),
	Stream:    StructureOf(stream.Open),
}

// StructureOf describes a body that lives on its user's stack. Clone reports false if there is no memory.
func StructureOf[T any, P interface {
	*T
	Body
	Clone() (T, bool)
}](open func(a *arena.Arena, root []byte) T) Structure {
	spare := &sync.Pool{New: func() any { return new(T) }}
	return Structure{
		open: func(a *arena.Arena, root []byte) Body {
			t := spare.Get().(*T)
			*t = open(a, root)
			return P(t)
		},
		spare: spare,
		clone: func(b Body) (Body, bool) { t, ok := b.(P).Clone(); return P(&t), ok },
	}
}

func (s *Store) openBody(t Type, root []byte) Body { return s.types.structures[t].open(s.mem, root) }

func (s *Store) body(it Item) Body { return s.openBody(it.Type(), it.Value()) }

// Arena is where structures keep their blocks.
func (t *Tx) Arena() *arena.Arena { return t.s.mem }

// Hash is the keyed hash of a name inside of a value, so that nobody outside can choose colliding ones.
func (t *Tx) Hash(name []byte) uint64 { return sip(t.s.seed[0], t.s.seed[1], name, 0) }

// Edit is a change of what an item owns. Between Tx.Edit and Done the structure is decoded from Root, changed, and encoded to it again; nothing
// else of the store may be changed meanwhile.
type Edit struct {
	Root   []byte
	ks     *keyspace
	before int64
}

// Edit begins a change of the structure that an item owns, found under the same lock.
func (t *Tx) Edit(db int, k Key, it Item) Edit {
	t.mustHold(k)
	t.beforeChange(db, k, it, Edited)
	ks := t.s.space(db, k)
	ks.changing(ks.tab.Index(k.Hash), it.ref)
	return Edit{Root: it.Value(), ks: ks, before: it.Owned()}
}

// Done ends it.
func (e *Edit) Done() { e.ks.bytes += int64(binary.LittleEndian.Uint64(e.Root)) - e.before }

// Adopt gives an item that is there another value, the root of a structure that it owns from now on; its expiry, flags and version stay. On
// an error the structure is still the caller's.
func (t *Tx) Adopt(db int, k Key, root []byte, enc Enc) error {
	return t.become(db, k, root, enc, true)
}

// Repack gives an item that is there plain bytes as its value; what it owned goes. Its expiry, flags and version stay.
func (t *Tx) Repack(db int, k Key, value []byte, enc Enc) error {
	return t.become(db, k, value, enc, false)
}

func (t *Tx) become(db int, k Key, value []byte, enc Enc, owns bool) error {
	if len(value) > MaxValue {
		return ErrTooLarge
	}
	var p table.Probe
	it := t.findAt(db, k, &p)
	if !it.Ok() {
		return ErrNotFound
	}
	t.beforeChange(db, k, it, Edited)
	v := it.value()
	v.Bytes, v.Enc, v.Owns = value, enc, owns
	return t.replace(db, &p, it, k, &v, shapeOf(len(k.Name), &v, len(value)).padded())
}

const (
	freeAtOnce = 64 << 10 // bytes of a structure that are freed on the spot: 0.1 to 0.2 ms
	freeStep   = 2048     // elements that the background frees in one go
)

// disown frees what an item owns, in the background if it is much. The item goes, or gets another value.
func (s *Store) disown(it Item) {
	if it.b[1]&(ownsBlocks|isCold) != 0 {
		s.freeOwned(it.b[1], it.Type(), it.Value())
	}
}

// freeOwned frees the structure or the record on disk that the value of an item with these flags refers to.
func (s *Store) freeOwned(flags byte, t Type, value []byte) {
	if flags&isCold != 0 {
		s.tier.log.Release(coldlog.DecodeAddr(value))
		return
	}
	s.freeRoot(t, value)
}

// freeRoot frees a structure that nobody knows any more. root is copied.
func (s *Store) freeRoot(t Type, root []byte) {
	bytes := int64(binary.LittleEndian.Uint64(root))
	if bytes <= freeAtOnce {
		b := s.openBody(t, root)
		for !b.FreeStep(freeStep) {
		}
		s.types.structures[t].spare.Put(b)
		return
	}
	s.sizes.dying.Add(bytes)
	s.freer.pending.Add(1)
	s.freeLater(s.openBody(t, append([]byte(nil), root...)))
}

// freeLater has a structure, if it is not nil, and keyspaces that nobody else knows any more freed in the background.
func (s *Store) freeLater(b Body, spaces ...*keyspace) {
	f := &s.freer
	f.mu.Lock()
	defer f.mu.Unlock()
	if b != nil {
		f.bodies = append(f.bodies, b)
	}
	f.spaces = append(f.spaces, spaces...)
	if !f.busy {
		f.busy = true
		s.start("lazyfree", s.free)
	}
}

// freer is what waits to be freed in the background. mu guards it.
type freer struct {
	mu     sync.Mutex
	bodies []Body
	spaces []*keyspace
	busy   bool // somebody works at it

	pending, freed atomic.Int64 // structures that wait, the one in work included; that have been freed
}

// Freeing tells how many structures wait to be freed in the background, and how many have been.
func (s *Store) Freeing() (pending, freed int64) {
	return s.freer.pending.Load(), s.freer.freed.Load()
}

// next gives one of both kinds; neither: that was all.
func (f *freer) next() (b Body, ks *keyspace) {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case len(f.bodies) > 0:
		b, f.bodies = f.bodies[0], f.bodies[1:]
	case len(f.spaces) > 0:
		ks, f.spaces = f.spaces[0], f.spaces[1:]
	default:
		f.bodies, f.spaces, f.busy = nil, nil, false
	}
	return b, ks
}

// free frees what waits. Clients that fill memory faster than it works would need twice as much: then it does not rest.
func (s *Store) free() {
	pace := s.Pace()
	pace.urgent = s.filled()
	pause := func() bool { return pace.Rest() || s.hurry.Load() }
	for pause() {
		b, ks := s.freer.next()
		switch {
		case ks != nil:
			s.freeAll(ks, pause)
		case b == nil:
			return
		case s.freeBody(b, pause):
			s.freer.pending.Add(-1)
			s.freer.freed.Add(1)
		}
	}
}

// freeBody frees a structure that counts as dying. pause is called between pieces; it ends the work by saying false.
func (s *Store) freeBody(b Body, pause func() bool) bool {
	for {
		before := b.Bytes()
		done := b.FreeStep(freeStep)
		if done {
			s.sizes.dying.Add(-before)
			return true
		}
		s.sizes.dying.Add(b.Bytes() - before)
		if !pause() {
			return false
		}
	}
}

// place is where a big structure is, for the compactor, which comes back to it several times.
type place struct {
	db  int
	key Key // with a name of its own
}

// compactNow is the most bytes of a structure that are compacted together with its bucket.
const compactNow = 16 << 10

// compactBodies compacts what the items of some buckets own. Big structures are left for later.
func (s *Store) compactBodies(ks *keyspace, pos, bucket, to int, later *[]place) (moved int) {
	for i := bucket; i < to; i++ {
		for p := ks.tab.At(i); p.Next(); {
			it := s.item(p.Ref())
			if !it.Owns() {
				continue
			}
			if it.Owned() > compactNow {
				*later = append(*later, place{s.database(pos), s.Key(append([]byte(nil), it.Name()...))})
				continue
			}
			_, n := s.compactBody(it, 0, 1<<30)
			moved += n
		}
	}
	return moved
}

func (s *Store) compactBody(it Item, from uint64, budget int) (next uint64, moved int) {
	b := s.body(it)
	next, moved = b.Compact(from, budget)
	b.Encode(it.Value())
	s.types.structures[it.Type()].spare.Put(b)
	return next, moved
}

// compactPiece compacts some 50 µs worth of a big structure. Its shard is locked.
func (s *Store) compactPiece(at place, from uint64) (next uint64, moved int) {
	const budget = 256
	ks := s.space(at.db, at.key)
	if ks == nil {
		return 0, 0
	}
	if p, it := s.lookup(at.db, at.key); it.Ok() && it.Owns() && !ks.apart(p.Index()) {
		return s.compactBody(it, from, budget)
	}
	return 0, 0
}

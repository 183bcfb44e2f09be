// database: the per-database state of a store, allocated on first use.

package core

import (
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"unsafe"
)

// database is what can be read of one database without a shard's lock. Databases that were never written to, or were
// flushed, all point to one read-only blank, so an empty database costs 12 bytes and a lookup needs no nil check.
type database struct {
	at    int                    // position of its first keyspace in shard.spaces; beyond any length for the blank
	pages []atomic.Pointer[page] // by place / pagePlaces; the blank page until one of these places has a keyspace
}

const pagePlaces = 64

// page covers neighbouring places of a database. Each entry is written under the lock of its place's shard.
type page struct {
	trails [pagePlaces]atomic.Uint64 // table.Trail, 0 without a table: all that a lookup needs, in few cache lines
	counts [pagePlaces]dbCount
}

// dbCount is what can be asked about one keyspace without the lock.
type dbCount struct{ items, expiring atomic.Int64 }

// catalog maps database numbers, the staging databases (Beside) included, to their state and back. An entry is filled by
// the first writer, under mu; it is emptied or moved only while the store is held exclusively.
type catalog struct {
	dbs        []atomic.Pointer[database]
	numbers    []atomic.Int32 // by position / perShard: the database's number, or vacant
	placeShift uint8          // hash >> placeShift is the place
	blank      *database
	blankPage  *page

	mu         sync.Mutex // taken under a shard's mutex
	leastFreed int        // no entry of numbers before it is vacant
}

const vacant = -1

// initCatalog is for a store that has its shards.
func (s *Store) initCatalog(n int) {
	s.placeShift = s.shift
	if s.Slotted() {
		s.placeShift = slotShift
	}
	s.blankPage = new(page)
	s.blank = s.newDatabase(math.MaxInt - SlotCount)
	s.dbs, s.numbers = make([]atomic.Pointer[database], n), make([]atomic.Int32, n)
	for db := range s.dbs {
		s.dbs[db].Store(s.blank)
		s.numbers[db].Store(vacant)
	}
	s.sizes.shards.Add(int64(n) * (pointerBytes + 4))
}

const pointerBytes = int64(unsafe.Sizeof(uintptr(0)))

func (s *Store) newDatabase(at int) *database {
	d := &database{at: at, pages: make([]atomic.Pointer[page], (s.places()+pagePlaces-1)/pagePlaces)}
	for i := range d.pages {
		d.pages[i].Store(s.blankPage)
	}
	return d
}

// placeOf is the place of a key's keyspace.
func (s *Store) placeOf(hash uint64) int { return int(hash >> s.placeShift) }

// trail is the table.Trail of a key's keyspace, 0 if there is none.
func (s *Store) trail(db int, k Key) uint64 {
	place := k.Hash >> s.placeShift
	return s.dbs[db].Load().pages[place/pagePlaces].Load().trails[place%pagePlaces].Load()
}

// countAt is what was counted of one place. It is for reading only: it may belong to the blank page.
func (s *Store) countAt(db, place int) *dbCount {
	return &s.dbs[db].Load().pages[place/pagePlaces].Load().counts[place%pagePlaces]
}

// spaceAt is the keyspace at a place of a database, nil if there is none. The place's shard is locked.
func (s *Store) spaceAt(sh *shard, db, place int) *keyspace {
	return sh.spaceAt(s.dbs[db].Load().at + place&int(s.slots))
}

// spaceAt is the keyspace at a position, nil if there is none. The shard is locked.
func (sh *shard) spaceAt(pos int) *keyspace {
	if pos >= len(sh.spaces) {
		return nil
	}
	return sh.spaces[pos]
}

// part is what a shard has of a database: all of its places there, or nil. The shard is locked.
func (s *Store) part(sh *shard, db int) []*keyspace {
	at := s.dbs[db].Load().at
	if at >= len(sh.spaces) {
		return nil
	}
	return sh.spaces[at : at+s.perShard()]
}

// seen is the range of a shard's keyspaces that includes all visible ones; usesAt tells which these are.
func (s *Store) seen(sh *shard) []*keyspace { return sh.spaces }

// uses tells whether a database may have keys.
func (s *Store) uses(db int) bool { return s.dbs[db].Load() != s.blank }

// usesAt tells whether a position of shard.spaces belongs to a visible database, and not to a staging one.
func (s *Store) usesAt(pos int) bool {
	db := s.database(pos)
	return db != vacant && db < s.databases
}

// database is the number under which a position of shard.spaces is known now, or vacant.
func (s *Store) database(pos int) int { return int(s.numbers[pos/s.perShard()].Load()) }

// settleIn puts a keyspace at a place of a database and returns its position. The place's shard is locked.
func (s *Store) settleIn(db, place int, ks *keyspace) (pos int) {
	d, sh := s.use(db), &s.shards[place/s.perShard()]
	slot := &d.pages[place/pagePlaces]
	if slot.Load() == s.blankPage && slot.CompareAndSwap(s.blankPage, new(page)) { // several shards may share it
		s.sizes.shards.Add(int64(unsafe.Sizeof(page{})))
	}
	if n := d.at + s.perShard(); n > len(sh.spaces) {
		s.setSpaces(sh, slices.Grow(sh.spaces, n-len(sh.spaces))[:n])
	}
	pos, p := d.at+place&int(s.slots), slot.Load()
	sh.spaces[pos], ks.count, ks.trail = ks, &p.counts[place%pagePlaces], &p.trails[place%pagePlaces]
	ks.trail.Store(ks.tab.Trail())
	return pos
}

// use gives a database its own state and the lowest vacant position, unless it has them already.
func (s *Store) use(db int) *database {
	if d := s.dbs[db].Load(); d != s.blank {
		return d
	}
	c := &s.catalog
	c.mu.Lock()
	defer c.mu.Unlock()
	if !s.uses(db) {
		for c.numbers[c.leastFreed].Load() != vacant {
			c.leastFreed++
		}
		d := s.newDatabase(c.leastFreed * s.perShard())
		s.sizes.shards.Add(s.databaseBytes(d))
		s.renumber(db, d)
	}
	return s.dbs[db].Load()
}

// renumber makes d the database with a number.
func (s *Store) renumber(db int, d *database) {
	if d != s.blank {
		s.numbers[d.at/s.perShard()].Store(int32(db))
	}
	s.dbs[db].Store(d)
}

// vacate releases the state of a database that is in use and has no keyspaces left. The store is held exclusively.
func (s *Store) vacate(db int) {
	d := s.dbs[db].Swap(s.blank)
	s.numbers[d.at/s.perShard()].Store(vacant)
	s.leastFreed = min(s.leastFreed, d.at/s.perShard())
	s.sizes.shards.Add(-s.databaseBytes(d))
}

func (s *Store) databaseBytes(d *database) int64 {
	n := int64(unsafe.Sizeof(*d)) + int64(len(d.pages))*pointerBytes
	for i := range d.pages {
		if d.pages[i].Load() != s.blankPage {
			n += int64(unsafe.Sizeof(page{}))
		}
	}
	return n
}

// trimSpaces cuts vacant positions off the end of every shard's keyspaces. The store is held exclusively.
func (s *Store) trimSpaces() {
	for i := range s.shards {
		sh := &s.shards[i]
		n := len(sh.spaces)
		for n > 0 && s.database(n-1) == vacant {
			n -= s.perShard()
		}
		if n < len(sh.spaces) {
			s.setSpaces(sh, append([]*keyspace(nil), sh.spaces[:n]...))
		}
	}
}

// setSpaces replaces a shard's keyspaces by a longer or shorter slice of the same ones. The shard is locked.
func (s *Store) setSpaces(sh *shard, to []*keyspace) {
	moved := unsafe.SliceData(to) != unsafe.SliceData(sh.spaces)
	s.sizes.shards.Add(int64(cap(to)-cap(sh.spaces)) * pointerBytes)
	sh.spaces = to
	if !moved {
		return
	}
	for pos, ks := range to {
		if ks != nil && ks.timers != nil {
			ks.of = s.sharing(to, pos)
		}
	}
}

// Hash slots: in cluster mode, a key's slot determines its shard and its keyspace.

package core

import (
	"math/rand/v2"

	"github.com/cachesrv/cachesrv/core/table"
)

const (
	// SlotCount is the number of hash slots in a cluster.
	SlotCount = 1 << slotBits

	slotBits  = 14
	slotShift = 64 - slotBits // in cluster mode the slot is the top bits of a key's hash

	// MostSlotted is the maximum number of databases in cluster mode. Each takes 0.5 MB once all its slots have keys.
	MostSlotted = 1024

	// slotShards is the minimum number of shards in cluster mode: the short hash of a wheel entry must have room for a
	// slot's index within its shard.
	slotShards = SlotCount >> (32 - table.TagBits)
)

// A place is the index of a keyspace within its database: the shard's index, or in cluster mode the slot number.

// Slotted reports whether the store is in cluster mode.
func (s *Store) Slotted() bool { return s.slots != 0 }

// places returns the number of keyspaces per database.
func (s *Store) places() int { return len(s.shards) * s.perShard() }

// perShard returns the number of keyspaces per database in one shard.
func (s *Store) perShard() int { return int(s.slots) + 1 }

// itemsBeside returns the number of items that a database has in all slots of a key's shard.
func (s *Store) itemsBeside(db int, k Key) (n int64) {
	first := s.placeOf(k.Hash) &^ int(s.slots)
	for i := range s.perShard() {
		n += s.countAt(db, first+i).items.Load()
	}
	return n
}

// short returns the part of a hash that a wheel entry stores. In cluster mode it includes the slot's index within the
// shard.
func (s *Store) short(hash uint64) uint32 {
	return uint32(hash)&^uint32(s.slots<<table.TagBits) | uint32(hash>>slotShift&s.slots<<table.TagBits)
}

// CountSlot returns the number of a database's items in a slot, including expired ones that have not been removed. It
// takes no lock.
func (s *Store) CountSlot(db, slot int) int { return int(s.countAt(db, slot).items.Load()) }

// InSlot is CountSlot for all databases together.
func (s *Store) InSlot(slot int) (n int) {
	for db := range s.databases {
		if s.uses(db) {
			n += s.CountSlot(db, slot)
		}
	}
	return n
}

// ScanSlot is Scan for one slot. Its cost is proportional to the slot's size.
func (t *Tx) ScanSlot(db, slot int, cursor uint64, count int, f func(Item)) uint64 {
	cursor, _ = t.scanPlace(db, slot, cursor, count, f)
	return cursor
}

// EachInSlot is Each for one slot. Its cost is proportional to the items visited.
func (t *Tx) EachInSlot(db, slot int, f func(Item) bool) { t.each(db, slot, 1, f) }

// somePlace returns a random place. In cluster mode it is weighted by item count, since a slot may hold one key or half
// of them.
func (s *Store) somePlace(db int) int {
	if s.slots == 0 {
		return rand.IntN(len(s.shards))
	}
	left := rand.IntN(max(1, s.Len(db)))
	for place := range s.places() {
		if s.asideAt(place) {
			continue
		}
		if left -= int(s.countAt(db, place).items.Load()); left < 0 {
			return place
		}
	}
	return 0
}

// DropSlots empties slots in all databases and returns the number of items dropped. Their memory is freed before it
// returns if sync is set, and otherwise in the background. It notifies watchers and observers; the caller records it in
// the journal. Only inside Exclusive.
func (t *Tx) DropSlots(slots *Slots, sync bool) (items int) {
	t.mustBeAlone()
	t.EndChanges()
	t.announceAll(func(_ int, hash uint64) bool { return slots.Has(int(hash >> slotShift)) })
	t.forgetTrackedIn(slots)
	var doomed []*keyspace
	for db := range t.s.databases {
		if !t.s.uses(db) {
			continue
		}
		for slot := range SlotCount {
			if part := t.s.part(&t.s.shards[slot/t.s.perShard()], db); part != nil && slots.Has(slot) {
				doomed = detach(doomed, part, slot%t.s.perShard())
			}
		}
		t.s.reportFlush(db, slots)
	}
	return t.s.doom(doomed, sync)
}

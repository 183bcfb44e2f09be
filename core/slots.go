// Hash slots: in cluster mode the slot of a key says in which shard, and there in which keyspace, it lies.

package core

import (
	"math/rand/v2"

	"github.com/cachesrv/cachesrv/core/table"
)

const (
	// SlotCount is how many hash slots a cluster shares among its nodes.
	SlotCount = 1 << slotBits

	slotBits  = 14
	slotShift = 64 - slotBits // in cluster mode the slot is the top bits of a key's hash

	// MostSlotted is how many databases a store may have in cluster mode: each takes half a megabyte once all its slots have keys.
	MostSlotted = 1024

	// slotShards is the least number of shards in cluster mode: what a wheel keeps of a hash has room for the slots of one shard, see short.
	slotShards = SlotCount >> (32 - table.TagBits)
)

// A database has one keyspace in every shard, in cluster mode one for every slot: its places. There a place's number is the slot's.

// Slotted tells whether the store is in cluster mode.
func (s *Store) Slotted() bool { return s.slots != 0 }

// places is how many keyspaces a database has.
func (s *Store) places() int { return len(s.shards) * s.perShard() }

// perShard is how many of them a shard has.
func (s *Store) perShard() int { return int(s.slots) + 1 }

// itemsBeside is the number of items that a key's database has in all slots of its shard.
func (s *Store) itemsBeside(db int, k Key) (n int64) {
	first := s.placeOf(k.Hash) &^ int(s.slots)
	for i := range s.perShard() {
		n += s.countAt(db, first+i).items.Load()
	}
	return n
}

// short is what a wheel keeps of a key's hash: in cluster mode the place in the shard too.
func (s *Store) short(hash uint64) uint32 {
	return uint32(hash)&^uint32(s.slots<<table.TagBits) | uint32(hash>>slotShift&s.slots<<table.TagBits)
}

// CountSlot is the number of items that a database has in a slot, expired ones that were not yet removed included. It takes no lock.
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

// ScanSlot is Scan for one slot: it costs what the slot holds.
func (t *Tx) ScanSlot(db, slot int, cursor uint64, count int, f func(Item)) uint64 {
	cursor, _ = t.scanPlace(db, slot, cursor, count, f)
	return cursor
}

// EachInSlot is Each for one slot: it costs what the slot holds, or what f has seen when it says false.
func (t *Tx) EachInSlot(db, slot int, f func(Item) bool) { t.each(db, slot, 1, f) }

// somePlace is a place by chance; in cluster mode one with more items has more chances: a slot may hold one key or half of all.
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

// DropSlots empties slots, in all databases, and returns how many items went; their memory is given back before it returns if sync, else in the background. Only inside Exclusive. Nobody but those who
// observe the keys is told: the caller records it.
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

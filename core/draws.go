// Weighted sampling of slots for eviction in cluster mode.

package core

import "math/rand/v2"

// draws is a batch of random slots, weighted like those of somePlace. An entry is db*SlotCount + slot.
type draws struct {
	slots    []uint32
	next     int
	volatile bool // only items with a TTL count
}

// drawnAtOnce is the batch size. It amortizes counting the items of 16,384 slots, which takes about 20 µs.
const drawnAtOnce = 4096

// draw returns a random database and slot, or false if there are no items.
func (d *draws) draw(s *Store, r *rand.Rand, volatile bool) (db, slot int, ok bool) {
	if d.next == len(d.slots) || d.volatile != volatile {
		d.slots, d.next, d.volatile = d.slots[:0], 0, volatile
		d.fill(s, r)
	}
	if len(d.slots) == 0 {
		return 0, 0, false
	}
	d.next++
	at := int(d.slots[d.next-1])
	return at / SlotCount, at % SlotCount, true
}

// fill draws a batch in one pass, by systematic sampling of the items.
func (d *draws) fill(s *Store, r *rand.Rand) {
	count := s.Len
	if d.volatile {
		count = s.Expiring
	}
	all := int64(0)
	for db := range s.databases {
		all += int64(count(db))
	}
	if all == 0 {
		return
	}
	step := max(1, all/drawnAtOnce)
	left := r.Int64N(step)
	for db := range s.databases {
		if s.uses(db) {
			left = d.fillFrom(s, db, step, left)
		}
	}
	r.Shuffle(len(d.slots), func(i, j int) { d.slots[i], d.slots[j] = d.slots[j], d.slots[i] })
}

// fillFrom draws from one database after skipping left items, and returns the number to skip in the next database.
func (d *draws) fillFrom(s *Store, db int, step, left int64) int64 {
	for slot := range SlotCount {
		if s.asideAt(slot) {
			continue
		}
		c := s.countAt(db, slot)
		n := c.items.Load()
		if d.volatile {
			n = c.expiring.Load()
		}
		for ; left < n; left += step {
			d.slots = append(d.slots, uint32(db*SlotCount+slot))
		}
		left -= n
	}
	return left
}

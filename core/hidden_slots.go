// Hidden slots, which are being imported or whose keys await deletion after a migration, and frozen slots, which are being
// handed over.

package core

// SetAside hides slots from Len, Expiring, Scan, Each and Random, and exempts their keys from background expiry and
// eviction, because another node decides about those. Access by slot or by name still finds the keys. The set replaces
// the previous one, and must not be modified afterwards; nil hides nothing.
func (s *Store) SetAside(slots *Slots) { s.aside.Store(slots) }

// Hidden reports whether a key is in a hidden slot.
func (s *Store) Hidden(k Key) bool { return s.Slotted() && s.asideAt(k.Slot()) }

// asideAt reports whether a place is a hidden slot.
func (s *Store) asideAt(place int) bool {
	slots := s.aside.Load()
	return slots != nil && slots.Has(place)
}

// Freeze exempts the keys of some slots from expiry and eviction, but does not hide them. Readers do not see an expired
// key, and a write to one still removes it. A removal that is in progress ends before the next Exclusive. The set replaces
// the previous one, and must not be modified afterwards; nil freezes nothing.
func (s *Store) Freeze(slots *Slots) { s.frozen.Store(slots) }

// frozenAt reports whether a place is a frozen slot.
func (s *Store) frozenAt(place int) bool {
	slots := s.frozen.Load()
	return slots != nil && slots.Has(place)
}

// exemptAt reports whether the keys of a place are exempt from background expiry and eviction. A slot is hidden before
// it is thawed, so they are read in the opposite order.
func (s *Store) exemptAt(place int) bool { return s.frozenAt(place) || s.asideAt(place) }

// exemptEntry is exemptAt for the items that match a wheel entry.
func (s *Store) exemptEntry(ks *keyspace, hash uint32) bool {
	if s.frozen.Load() == nil && s.aside.Load() == nil {
		return false
	}
	p := ks.tab.Find(uint64(hash))
	return p.Next() && s.exemptAt(Slot(s.item(p.Ref()).Name()))
}

// asideLook is the delay in ms before the sweeper retries an expired item in a hidden or frozen slot.
const asideLook = 1000

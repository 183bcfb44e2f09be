// Hidden slots: those that are being imported, or whose keys await deletion after a migration.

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

// asideEntry reports whether the items that match a wheel entry are in a hidden slot.
func (s *Store) asideEntry(ks *keyspace, hash uint32) bool {
	slots := s.aside.Load()
	if slots == nil {
		return false
	}
	p := ks.tab.Find(uint64(hash))
	return p.Next() && slots.Has(Slot(s.item(p.Ref()).Name()))
}

// asideLook is the delay in ms before the sweeper retries an expired item in a hidden slot.
const asideLook = 1000

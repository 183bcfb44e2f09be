// Reading: Find, Read, Touch.

package core

import "github.com/cachesrv/cachesrv/core/table"

// Find looks a key up without counting it as an access. Expired items are never returned: they are removed when met (unless HoldExpiry).
func (t *Tx) Find(db int, k Key) Item {
	var p table.Probe
	it := t.meet(db, k, &p)
	if it.Ok() && it.b[1]&(hasExpiry|isCold) != 0 && (it.Cold() || t.Due(it.ExpireAt())) {
		return t.dueOrCold(db, k, &p, it)
	}
	return it
}

// Read is Find and counts as an access for the eviction policy, unless NoTouch.
func (t *Tx) Read(db int, k Key) Item {
	var p table.Probe
	it := t.meet(db, k, &p)
	if it.Ok() && it.b[1]&(hasExpiry|isCold) != 0 && (it.Cold() || t.Due(it.ExpireAt())) {
		it = t.dueOrCold(db, k, &p, it)
	}
	policy := t.s.evictor.current()
	if !it.Ok() {
		if policy.wantsMiss {
			policy.Miss(k.Hash)
		}
	} else if !t.NoTouch {
		t.s.hit(it, policy, k)
	}
	return it
}

// hit counts an access. What stays as it is is not written: other processors may have the item in their caches.
func (s *Store) hit(it Item, p *policy, k Key) {
	was := it.Access()
	if now := p.Hit(k.Hash, was); now != was {
		it.setAccess(now)
		s.stored(it).setAccess(now)
	}
}

// Touch counts an access; false if the key is not there.
func (t *Tx) Touch(db int, k Key) bool {
	it := t.Peek(db, k)
	if it.Ok() && !t.NoTouch {
		t.s.hit(it, t.s.evictor.current(), k)
	}
	return it.Ok()
}

// find gives the keyspace, the slot and the item of a key that is there and not expired. It is for those who write: what is expired is removed in any case.
func (t *Tx) find(db int, k Key) (ks *keyspace, p table.Probe, it Item) {
	it = t.findAt(db, k, &p)
	return t.s.space(db, k), p, it
}

// findAt is find with the caller's probe, see table.Seek, and without the keyspace.
func (t *Tx) findAt(db int, k Key, p *table.Probe) Item {
	it := t.meet(db, k, p)
	if t.isDue(p, it) {
		t.removeDue(t.s.space(db, k), db, p, it)
		return Item{}
	}
	return it
}

// meet looks for an item that may be expired.
func (t *Tx) meet(db int, k Key, p *table.Probe) Item {
	t.mustHold(k)
	return t.s.seek(db, k, p)
}

// isDue tells whether an item, if there is one, is expired.
func (t *Tx) isDue(p *table.Probe, it Item) bool {
	return it.Ok() && p.Marked() && t.Due(it.ExpireAt())
}

func (t *Tx) removeDue(ks *keyspace, db int, p *table.Probe, it Item) {
	if len(t.changes.open) > 0 { // this Tx may have given it a TTL in the past
		t.closeChangeOf(db, t.s.Key(it.Name()))
	}
	t.s.goneFor(t.replays, ks, db, p, it, Expired)
	t.s.counts.expired.Add(1)
}

// dueForReader is what happens to an expired item that somebody wanted to read. One that would have him wait for a snapshot stays for the sweeper; the journal learns now that it has gone, since
// a command may go on to write what follows from that.
func (t *Tx) dueForReader(db int, k Key, p *table.Probe, it Item) {
	switch ks := t.s.space(db, k); {
	case t.s.holdsExpiry() || t.s.frozenAt(t.s.placeOf(k.Hash)):
	case t.s.attaching.Load() || !t.s.askFor(ks, p.Index()):
		t.removeDue(ks, db, p, it)
	case t.s.journal != nil:
		t.s.removed(db, it.Name(), Expired)
	}
}

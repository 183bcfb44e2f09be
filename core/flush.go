// Flush and Swap: whole databases, with the store held exclusively.

package core

// Flush empties a database (-1: all of them) and returns how many items went. Only inside Exclusive. The memory is given back
// before Flush returns if sync, else by a background goroutine; it does not count as used from here on.
func (t *Tx) Flush(db int, sync bool) (items int) {
	t.mustBeAlone()
	t.EndChanges()
	t.s.taps.flushes.Add(1)
	t.announceAll(func(d int, _ uint64) bool { return db < 0 || d == db })
	t.forgetTracked()
	var doomed []*keyspace
	for d := range t.s.databases {
		if db < 0 || d == db {
			doomed = t.take(d, doomed)
		}
	}
	t.s.trimSpaces()
	return t.s.doom(doomed, sync)
}

// take takes the keyspaces of a database out of their shards, appends them to a list, and vacates the database.
func (t *Tx) take(db int, list []*keyspace) []*keyspace {
	if !t.s.uses(db) {
		return list
	}
	for i := range t.s.shards {
		part := t.s.part(&t.s.shards[i], db)
		for j := range part {
			list = detach(list, part, j)
		}
	}
	t.s.vacate(db)
	t.s.reportFlush(db, nil)
	return list
}

// detach takes a keyspace, if there is one, out of its part of a shard and adds it to doomed. Timers that it shares stay.
func detach(doomed []*keyspace, part []*keyspace, i int) []*keyspace {
	ks := part[i]
	if ks == nil {
		return doomed
	}
	part[i] = nil
	ks.forget()
	for j := len(part) - 1; j >= 0 && ks.timers != nil; j-- {
		if other := part[j]; other != nil {
			other.timers, ks.timers = ks.timers, nil
		}
	}
	return append(doomed, ks)
}

// doom gives the memory of keyspaces back that were taken out of their shards, and returns how many items that were. What a snapshot still walks is left to it.
func (s *Store) doom(spaces []*keyspace, sync bool) (items int) {
	free := spaces[:0]
	for _, ks := range spaces {
		items += ks.tab.Len()
		table := int64(ks.tab.Bytes())
		s.sizes.dying.Add(ks.bytes + table)
		s.sizes.tables.Add(-table)
		ks.eachWheel(func(w *wheel) {
			s.sizes.dying.Add(w.bytes())
			s.sizes.wheels.Add(-w.bytes())
		})
		if ks.walk != nil {
			ks.walk.last = true
		} else {
			free = append(free, ks)
		}
	}
	if sync {
		for _, ks := range free {
			s.freeAll(ks, func() bool { return true })
		}
	} else if len(free) > 0 {
		s.freeLater(nil, free...)
	}
	return items
}

// Swap exchanges two databases. Only inside Exclusive.
func (t *Tx) Swap(a, b int) {
	t.mustBeAlone()
	t.EndChanges()
	t.settleWatched(a, b)
	t.announceAll(func(d int, _ uint64) bool { return d == a }, b)
	t.announceAll(func(d int, _ uint64) bool { return d == b }, a)
	x, y := t.s.dbs[a].Load(), t.s.dbs[b].Load()
	t.s.renumber(a, y)
	t.s.renumber(b, x)
	t.s.reportSwap(a, b)
}

func (t *Tx) mustBeAlone() {
	if !t.alone {
		panic("core: only inside Exclusive")
	}
}

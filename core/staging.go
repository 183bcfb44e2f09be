// Staging databases: a replica loads a full sync into them while it still serves the old data.

package core

// maxStaged is the highest number of databases with which a store has staging databases. TakeOver visits every shard
// for each of them, while all clients wait.
const maxStaged = 1024

// spaces returns the number of catalog entries, staging databases included.
func spaces(databases int) int {
	if databases > maxStaged {
		return databases
	}
	return 2 * databases
}

// Beside returns the number of a database's staging database, or false if the store has too many databases for staging.
// Scans, snapshots, expiry and eviction ignore staged keys until TakeOver.
func (s *Store) Beside(db int) (int, bool) {
	return s.databases + db, len(s.dbs) > s.databases
}

// TakeOver replaces all databases with their staging databases, frees the old data in the background, and returns the
// number of items dropped. Only inside Exclusive.
func (t *Tx) TakeOver() (items int) {
	t.mustBeAlone()
	t.EndChanges()
	s := t.s
	for db := range s.databases {
		t.announceAll(func(d int, _ uint64) bool { return d == db }, s.databases+db)
	}
	t.forgetTracked()
	var doomed []*keyspace
	for db := range s.databases {
		doomed = t.take(db, doomed)
		s.renumber(db, s.dbs[s.databases+db].Swap(s.blank))
		if s.uses(db) {
			s.reportSwap(db, s.databases+db)
		}
	}
	s.trimSpaces()
	return s.doom(doomed, false)
}

// DropBeside empties the staging databases. Only inside Exclusive.
func (t *Tx) DropBeside() {
	t.mustBeAlone()
	t.EndChanges()
	for db := t.s.databases; db < len(t.s.dbs); db++ {
		t.s.doom(t.take(db, nil), false)
	}
	t.s.trimSpaces()
}

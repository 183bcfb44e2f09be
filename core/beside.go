// Beside: databases that nobody sees yet. They are filled while those that they will replace are served.

package core

// mostBeside is up to how many databases a store has others beside them: TakeOver visits every shard for each, while all clients wait.
const mostBeside = 1024

// spaces is for how many databases there is room in the catalog.
func spaces(databases int) int {
	if databases > mostBeside {
		return databases
	}
	return 2 * databases
}

// Beside is the number under which the database beside another one is written to; false: this store has too many databases for that. What is there is seen by no scan, snapshot,
// sweeper or eviction before TakeOver.
func (s *Store) Beside(db int) (int, bool) {
	return s.databases + db, len(s.dbs) > s.databases
}

// TakeOver puts what is beside in the place of all databases, and gives the memory of what was there back in the background. It returns the number of items that went.
// Only inside Exclusive.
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

// DropBeside empties the databases beside. Only inside Exclusive.
func (t *Tx) DropBeside() {
	t.mustBeAlone()
	t.EndChanges()
	for db := t.s.databases; db < len(t.s.dbs); db++ {
		t.s.doom(t.take(db, nil), false)
	}
	t.s.trimSpaces()
}

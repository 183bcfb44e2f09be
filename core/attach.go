// Journal records that observers attach to changes.

package core

// JoinObserver is AddObserver with FromNow for a caller that may hold locks. The observer may get AfterChange without
// BeforeChange for changes that are in progress.
func (s *Store) JoinObserver(o Observer) {
	for {
		if old := s.observerList.Load(); s.observerList.CompareAndSwap(old, s.extended(old, o)) {
			return
		}
	}
}

// ExpectAttachments declares that an observer calls Change.Record. From then on MayAttach can be true, and the journal
// never gets a removal before the observers do, even if a reader has to wait for a snapshot to achieve that.
func (s *Store) ExpectAttachments() {
	if !s.attaching.Load() {
		s.attaching.Store(true)
	}
}

// Ahead reports whether the store itself removes the key. Record then precedes the journal's record of the removal, with
// nothing to make the two atomic, so it has to imply the removal.
func (c Change) Ahead() bool { return c.tx == nil }

// Record attaches a journal record to the change; call it in AfterChange. It reaches the journal before the key's shard
// is unlocked: through TakeAttached, or else at Unlock. words must not be modified afterwards.
func (c Change) Record(words [][]byte) {
	s := c.View.s
	switch {
	case s.journal == nil:
	case c.tx != nil:
		c.tx.attached = append(c.tx.attached, Record{DB: c.DB, Words: words})
	case s.alone != nil && s.alone.group.open:
		s.alone.group.add(Record{DB: c.DB}, words)
	default:
		s.journal.Command(c.DB, words)
	}
}

// MayAttach reports whether records are attached to the changes of this Tx, or may be when they end.
func (t *Tx) MayAttach() bool {
	return len(t.attached) > 0 || len(t.changes.open) > 0 && t.s.attaching.Load()
}

// HasAttached reports whether TakeAttached has anything to return.
func (t *Tx) HasAttached() bool { return len(t.attached) > 0 }

// TakeAttached returns the attached records to a dispatcher, which journals them atomically with its command.
func (t *Tx) TakeAttached() []Record {
	list := t.attached
	t.attached = nil
	return list
}

// recordAttached journals the records that no dispatcher has taken.
func (t *Tx) recordAttached() {
	for _, r := range t.TakeAttached() {
		t.Record(r.DB, r.Words)
	}
}

// keptValue notes that a Put has failed.
func (t *Tx) keptValue(db int, k Key) {
	if c := t.changes.find(db, k); c != nil {
		c.Overwrite = false
	}
}

// HasHidden reports whether any slot is hidden: see SetAside.
func (s *Store) HasHidden() bool { return s.aside.Load() != nil }

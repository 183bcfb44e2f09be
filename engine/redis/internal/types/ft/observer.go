// The store observer that keeps the indexes current.

package ft

import (
	"errors"
	"time"

	"github.com/cachesrv/cachesrv/core"
)

// Observes selects the keys that have the prefix of an index.
func (s *state) Observes(db int, name []byte) bool { return db == 0 && s.catalog.Load().covers(name) }

// Prefixes implements core.PrefixObserver.
func (s *state) Prefixes() []string { return s.catalog.Load().prefixes }

// AcceptsColdItems implements core.ColdObserver: AfterChange reads the few values that it needs.
func (s *state) AcceptsColdItems() {}

// BeforeChange does nothing, because an index knows what it holds of each key.
func (s *state) BeforeChange(core.Change, core.Item) {}

// AfterChange indexes a key anew.
func (s *state) AfterChange(c core.Change, now core.Item) {
	for _, e := range s.catalog.Load().list {
		switch {
		case !e.def.Covers(c.Key.Name):
		case !e.accepts(now):
			e.index.Remove(c.Key.Name)
		case c.Effect != core.MetadataChanged || now.Timed() || !e.index.SetExpiry(c.Key.Name, now.ExpireAt()):
			var err error
			if now, err = s.server.Store.ReadCold(now); err != nil { // the tier has reported it
				e.index.Remove(c.Key.Name)
				continue
			}
			s.put(e, c.View, c.Key, now)
		}
	}
	s.server.Quotas.Recharge(c.DB, c.Key)
}

// put indexes an item of the entry's type. Its shard is locked.
func (s *state) put(e *entry, tx *core.Tx, k core.Key, it core.Item) {
	start := time.Now()
	src := openSource(tx, s.server.Limits, k, it)
	defer src.close()
	in, err := e.extract(src)
	if in != nil {
		err = e.index.Put(in)
	} else {
		e.index.Remove(k.Name)
	}
	if err != nil {
		e.usage.noteFailure(k.Name, err)
	}
	e.touch()
	e.usage.indexing.Add(int64(time.Since(start)))
}

func (u *usage) noteFailure(key []byte, err error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.failures == nil {
		u.failures = map[string]failure{}
	}
	last := failure{u.failures[""].Count + 1, string(key), err.Error()}
	u.failures[""] = last
	if bad := (*fieldError)(nil); errors.As(err, &bad) && bad.field != "" {
		last.Count = u.failures[bad.field].Count + 1
		u.failures[bad.field] = last
	}
}

// Flushed removes the documents of the keys that are gone.
func (s *state) Flushed(db int, slots *core.Slots) {
	if db != 0 {
		return
	}
	if slots == nil {
		s.reset()
		return
	}
	for _, e := range s.catalog.Load().list {
		for _, name := range e.index.Keys() {
			if key := []byte(name); slots.Has(core.Slot(key)) {
				e.index.Remove(key)
			}
		}
	}
}

// Swapped rebuilds the indexes, which stay with database 0.
func (s *state) Swapped(a, b int) {
	if a == 0 || b == 0 {
		s.reset()
	}
}

// reset replaces each index by an empty one, and indexes the keys that the database has now.
func (s *state) reset() {
	s.edit(func(c *catalog) {
		for name, old := range c.entries {
			e, err := s.newEntry(old.schema, rebuildScan)
			if err != nil {
				panic(err) // the definition is valid, and the arena exists already
			}
			e.usage, c.entries[name] = old.usage, e
		}
	})
}

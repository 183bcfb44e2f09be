// Keeping the indexes up to date: the store's observer, and the scan for keys that are older than their quota.

package quota

import (
	"runtime"

	"github.com/cachesrv/cachesrv/core"
)

const (
	scanAtOnce = 4096 // a store with up to this many keys is scanned within the command
	scanStep   = 256
)

type observer struct{ m *Manager }

var (
	_ core.PrefixObserver = observer{}
	_ core.LimitObserver  = observer{}
)

func (observer) AcceptsColdItems()                   {}
func (observer) BeforeChange(core.Change, core.Item) {}

// Observes leaves out staging databases: their keys are scanned when they go live.
func (o observer) Observes(db int, name []byte) bool {
	return db < o.m.store.Databases() && o.m.Find(name) != nil
}

func (o observer) Prefixes() (list []string) {
	for _, q := range o.m.List() {
		list = append(list, q.Prefix)
	}
	return list
}

func (o observer) Resized(db int, k core.Key, bytes int64) {
	if q := o.m.Find(k.Name); q != nil && db < o.m.store.Databases() {
		o.m.track(q, db, k.Hash, bytes, unchanged)
	}
}

func (o observer) AfterChange(c core.Change, now core.Item) {
	bytes := int64(0)
	if now.Ok() {
		bytes = now.Bytes()
	}
	o.Resized(c.DB, c.Key, bytes)
}

func (m *Manager) track(q *Quota, db int, hash uint64, item, derived int64) {
	if q.index.set(db, hash, item, derived) {
		m.noteExcess(q)
	}
}

func (o observer) LimitOf(name []byte) core.Limit {
	q := o.m.Find(name)
	if q == nil {
		return core.Limit{}
	}
	return core.Limit{Max: q.MaxMemory, Used: q.index.bytes.Load(), Evicts: !q.Reject}
}

func (o observer) Flushed(db int, slots *core.Slots) {
	for _, q := range o.m.List() {
		q.index.flush(db, slots)
	}
}

func (o observer) Swapped(a, b int) {
	staged := max(a, b) >= o.m.store.Databases()
	for _, q := range o.m.List() {
		if staged { // the staging database was not indexed
			q.index.flush(min(a, b), nil)
		} else {
			q.index.swap(a, b)
		}
	}
	if staged {
		o.m.scanInBackground()
		return
	}
	o.m.generation.Add(1) // a running scan may have passed the database into which keys have moved
}

// cursor is the position of a scan. A cluster's store is scanned by slot, which includes the slots being imported.
type cursor struct {
	db, slot int
	at       uint64
}

// step indexes some keys, and reports whether there are more.
func (m *Manager) step(tx *core.Tx, c *cursor) bool {
	defer tx.SetAccess(tx.SetAccess(core.Headers))
	visit := func(it core.Item) {
		if q := m.Find(it.Name()); q != nil {
			k := m.store.Key(it.Name())
			if q.index.set(c.db, k.Hash, it.Bytes(), m.derived(c.db, k)) {
				q.level.Store(0)
				m.noteExcess(q)
			}
		}
	}
	if !m.store.Slotted() {
		if c.at = tx.Scan(c.db, c.at, scanStep, visit); c.at == 0 {
			c.db++
		}
		return c.db < m.store.Databases()
	}
	for c.slot < core.SlotCount && m.store.CountSlot(c.db, c.slot) == 0 {
		c.slot, c.at = c.slot+1, 0
	}
	if c.slot == core.SlotCount {
		*c = cursor{db: c.db + 1}
	} else if c.at = tx.ScanSlot(c.db, c.slot, c.at, scanStep, visit); c.at == 0 {
		c.slot++
	}
	return c.db < m.store.Databases()
}

// scan indexes the existing keys. tx holds the store exclusively.
func (m *Manager) scan(tx *core.Tx) {
	keys := 0
	for db := range m.store.Databases() {
		keys += m.store.Len(db)
	}
	if keys > scanAtOnce || m.store.Slotted() { // Len leaves out the slots being imported
		m.scanInBackground()
		return
	}
	for c := (cursor{}); keys > 0 && m.step(tx, &c); {
	}
}

// scanInBackground starts a scan, or has the running one start over. The store is held exclusively.
func (m *Manager) scanInBackground() {
	m.generation.Add(1)
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.scanning {
		return
	}
	m.scanning = true
	m.spawn(func() {
		tx, c, generation := m.store.NewTx(), cursor{}, int64(0)
		for m.backgroundStep(tx, &c, &generation) {
			runtime.Gosched()
		}
	})
}

// backgroundStep ends the scan while it is in the store, so that it cannot miss a request to start over.
func (m *Manager) backgroundStep(tx *core.Tx, c *cursor, generation *int64) bool {
	tx.Enter()
	defer tx.Abandon()
	if now := m.generation.Load(); now != *generation {
		*c, *generation = cursor{}, now
	}
	more := m.On() && m.step(tx, c)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.scanning = more && !m.closed
	return m.scanning
}

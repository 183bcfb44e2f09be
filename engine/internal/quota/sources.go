// Sources: memory outside of the store that is charged to the quota of the key that it describes.

package quota

import (
	"slices"

	"github.com/cachesrv/cachesrv/core"
)

// Source returns the bytes that something like an index keeps for a key. The key's shard is locked.
type Source func(db int, k core.Key) int64

// AddSource adds a source that has nothing yet. Its owner calls Recharge or Recount after each change, except for keys
// that are flushed, or that it follows to another database in a swap.
func (m *Manager) AddSource(s Source) {
	m.mu.Lock()
	defer m.mu.Unlock()
	var list []Source
	if old := m.sources.Load(); old != nil {
		list = slices.Clip(*old)
	}
	m.sources.Store(new(append(list, s)))
}

func (m *Manager) derived(db int, k core.Key) (bytes int64) {
	if list := m.sources.Load(); list != nil {
		for _, s := range *list {
			bytes += s(db, k)
		}
	}
	return bytes
}

// Recharge asks the sources about a key again. Its shard is locked, and no lock of a source is held.
func (m *Manager) Recharge(db int, k core.Key) {
	if q := m.Find(k.Name); q != nil && db < m.store.Databases() {
		m.track(q, db, k.Hash, unchanged, m.derived(db, k))
	}
}

// Recount is Recharge for all keys, in the background. The store is held exclusively.
func (m *Manager) Recount() {
	if m.On() {
		m.scanInBackground()
	}
}

// Admission: evicting a tenant's keys for a write, or refusing it.

package quota

import (
	"github.com/cachesrv/cachesrv/core"
)

const (
	samples      = 8
	maxFailures  = 8   // samples of one call in which no key could be removed
	evictionStep = 128 // keys that one write evicts beyond its own need, so that a lowered quota does not stall a loop
)

// Demand is an estimate of what a write adds to one quota.
type Demand struct {
	Quota       *Quota
	Bytes, Keys int64
}

// HasRoom reports whether a write of about n bytes to one key needs no Admit. q is the key's quota, or nil.
func (m *Manager) HasRoom(q *Quota, n int64) bool {
	return (q == nil || n <= q.MaxMemory-q.index.bytes.Load() && (q.MaxKeys == 0 || q.index.keys.Load() < q.MaxKeys)) &&
		!m.anyExceeded.Load()
}

// Exceeded returns the quota of one of the keys if it rejects writes and is above its limit already, or nil.
func (m *Manager) Exceeded(keys []core.Key) *Quota {
	for _, k := range keys {
		if q := m.Find(k.Name); q != nil && q.Reject && Check([]Demand{{Quota: q}}) != nil {
			return q
		}
	}
	return nil
}

// Add adds a write of about n bytes to a key to the demands of a request.
func (m *Manager) Add(list []Demand, db int, name []byte, n int64) []Demand {
	q := m.Find(name)
	if q == nil {
		return list
	}
	keys := int64(0)
	if q.MaxKeys > 0 && !q.index.has(db, m.store.Key(name).Hash) {
		keys = 1
	}
	for i := range list {
		if d := &list[i]; d.Quota == q {
			d.Bytes, d.Keys = d.Bytes+n, d.Keys+keys
			return list
		}
	}
	return append(list, Demand{q, n, keys})
}

func (d Demand) within(bytes, keys int64) bool {
	q := d.Quota
	return d.Bytes <= q.MaxMemory-bytes && (q.MaxKeys == 0 || d.Keys <= q.MaxKeys-keys)
}

func (d Demand) fits() bool { return d.within(d.Quota.index.bytes.Load(), d.Quota.index.keys.Load()) }

// Check returns a quota that refuses the demands whatever is evicted, or nil. Locks may be held.
func Check(list []Demand) *Quota {
	for _, d := range list {
		if !d.fits() && (d.Quota.Reject || !d.within(0, 0)) {
			d.Quota.rejected.Add(1)
			return d.Quota
		}
	}
	return nil
}

// Admit is Check, and then evicts for the demands. It also evicts from quotas that earlier writes have exceeded, since
// their size could not be known in advance. Call it between Enter and Leave, without locks.
func (m *Manager) Admit(tx *core.Tx, list []Demand) *Quota {
	if q := Check(list); q != nil {
		return q
	}
	if m.anyExceeded.Load() && tx.MayEvict() {
		for _, q := range m.takeExceeded() {
			if d := (Demand{Quota: q}); !q.Reject && !d.fits() {
				d.evict(tx)
				m.noteExcess(q)
			}
		}
	}
	for _, d := range list {
		if !d.fits() && !d.Quota.Reject && tx.MayEvict() {
			d.evict(tx)
		}
	}
	return nil
}

// evict makes room for the demand. It gives up on keys that are locked for long; the write then exceeds the quota until
// a later one has evicted them.
func (d Demand) evict(tx *core.Tx) {
	var room [samples]core.KeyHash
	x := d.Quota.index
	bytes := x.bytes.Load()
	for removed, failures := int64(0), 0; !d.fits() && failures < maxFailures; {
		if removed >= evictionStep+d.Keys && x.bytes.Load()+d.Bytes <= bytes {
			return
		}
		why, ok := tx.EvictAmong(x.sample(room[:0]))
		if !ok {
			failures++
			continue
		}
		if removed++; why == core.Evicted {
			d.Quota.evicted.Add(1)
		}
	}
}

// noteExcess queues a quota for the next Admit if it has keys to evict.
func (m *Manager) noteExcess(q *Quota) {
	if q.Reject || (Demand{Quota: q}).fits() || q.queued.Swap(true) {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.exceeded = append(m.exceeded, q)
	m.anyExceeded.Store(true)
}

func (m *Manager) takeExceeded() (list []*Quota) {
	m.mu.Lock()
	defer m.mu.Unlock()
	list, m.exceeded = m.exceeded, nil
	m.anyExceeded.Store(false)
	for _, q := range list {
		q.queued.Store(false)
	}
	return list
}

// Admission: evicting a tenant's keys for a write, or refusing it.

package quota

import (
	"slices"

	"github.com/cachesrv/cachesrv/core"
)

const (
	samples      = 8
	maxFailures  = 8   // samples of one call in which no key could be removed
	evictionStep = 128 // keys that one write evicts beyond its own need, so that a lowered quota does not stall a loop
)

const (
	// LargeWrite is the size from which a write needs a Reservation. Smaller ones that run at the same time can exceed a
	// quota by no more than this for each thread.
	LargeWrite = 16 << 10

	// overdraft is how far the later writes of a script or transaction may exceed a quota that rejects writes.
	overdraft = 1 << 20
)

// Demand is an estimate of what a request adds to one quota.
type Demand struct {
	Quota       *Quota
	Bytes, Keys int64
	Largest     int64 // of its writes, counting the bytes that it replaces too
}

// HasRoom reports whether a write of about n bytes to one key needs no Admit. q is the key's quota, or nil.
func (m *Manager) HasRoom(q *Quota, n int64) bool {
	return (q == nil || n < LargeWrite && n <= q.MaxMemory-q.index.bytes.Load() && (q.MaxKeys == 0 || q.index.keys.Load() < q.MaxKeys)) &&
		!m.anyExceeded.Load()
}

func (q *Quota) exceeded() bool {
	return q.index.bytes.Load() > q.MaxMemory || q.MaxKeys > 0 && q.index.keys.Load() > q.MaxKeys
}

// Full reports whether the quota rejects writes and is above its limit already. q may be nil.
func (q *Quota) Full() bool { return q != nil && q.Reject && q.exceeded() }

// Exceeded returns the quota of one of the keys if it is Full, or nil.
func (m *Manager) Exceeded(keys []core.Key) *Quota {
	for _, k := range keys {
		if q := m.Find(k.Name); q.Full() {
			return q.refuse()
		}
	}
	return nil
}

func (q *Quota) refuse() *Quota {
	q.rejected.Add(1)
	return q
}

// Add adds a write of about n bytes to a key to the demands of a request. It replaces some bytes that the key has.
func (m *Manager) Add(list []Demand, db int, name []byte, n, replaced int64) []Demand {
	q := m.Find(name)
	if q == nil {
		return list
	}
	growth, keys := max(n-replaced, 0), int64(0)
	if q.MaxKeys > 0 && !q.index.has(db, m.store.Key(name).Hash) {
		keys = 1
	}
	for i := range list {
		if d := &list[i]; d.Quota == q {
			d.Bytes, d.Keys, d.Largest = d.Bytes+growth, d.Keys+keys, max(d.Largest, n)
			return list
		}
	}
	return append(list, Demand{q, growth, keys, n})
}

// within reports whether the demand fits beside some usage. Sizes are rounded up after admission, so a quota that has
// been filled is often slightly exceeded; a write that adds nothing still fits then.
func (d Demand) within(bytes, keys int64) bool {
	q := d.Quota
	return (d.Bytes <= q.MaxMemory-bytes || d.Bytes == 0 && d.Largest > 0 && bytes-q.MaxMemory <= q.MaxMemory/16) &&
		d.Largest <= q.MaxMemory && (q.MaxKeys == 0 || d.Keys <= q.MaxKeys-keys)
}

func (d Demand) fits() bool { return d.within(d.Quota.index.bytes.Load(), d.Quota.index.keys.Load()) }

// Fit reports whether all demands fit without eviction.
func Fit(list []Demand) bool {
	return !slices.ContainsFunc(list, func(d Demand) bool { return !d.fits() })
}

// Check returns a quota that refuses the demands whatever is evicted, or nil. Locks may be held.
func Check(list []Demand) *Quota {
	for _, d := range list {
		if !d.fits() && (d.Quota.Reject || !d.within(0, 0)) {
			return d.Quota.refuse()
		}
	}
	return nil
}

// CheckOverdraft is Check for a write whose refusal would cut a script or transaction short. It may exceed a quota, but
// not without bound, or the keys of other tenants would be evicted for it. A quota that evicts may be exceeded by its own
// size: nothing can be evicted while keys are locked, and that admits every write that would fit afterwards.
func CheckOverdraft(list []Demand) *Quota {
	for _, d := range list {
		q := d.Quota
		excess, most := q.index.bytes.Load()-q.MaxMemory, int64(overdraft)
		if !q.Reject {
			excess, most = 0, max(most, q.MaxMemory)
			if level := q.level.Load(); level > 0 {
				excess = q.index.bytes.Load() - level
			}
		}
		if d.Bytes > 0 && excess+d.Bytes > most {
			return q.refuse()
		}
	}
	return nil
}

// Overrun returns the quota of a key if it rejects writes and is exceeded by more than its own size and the overdraft, or
// nil. It is the limit for writes that add only bookkeeping, which a tenant needs in order to free memory.
func (m *Manager) Overrun(name []byte) *Quota {
	if q := m.Find(name); q != nil && q.Reject && q.index.bytes.Load()-q.MaxMemory > max(overdraft, q.MaxMemory) {
		return q.refuse()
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
			if !q.Reject && q.exceeded() {
				Demand{Quota: q}.evict(tx)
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
// a later one has evicted them. An excess up to the quota's level is evicted in steps, unless the store is full: other
// tenants' keys would then be evicted in its place.
func (d Demand) evict(tx *core.Tx) {
	var room [samples]core.KeyHash
	x := d.Quota.index
	bytes := x.bytes.Load()
	if level := d.Quota.level.Load(); level > 0 {
		bytes = min(bytes, level)
	}
	defer d.Quota.settle()
	for removed, failures := int64(0), 0; !d.fits() && failures < maxFailures; {
		if removed >= evictionStep+d.Keys && x.bytes.Load()+d.Bytes <= bytes && tx.Fits(d.Bytes) {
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

// settle sets the quota's level to its usage.
func (q *Quota) settle() {
	if level := max(q.index.bytes.Load(), q.MaxMemory); level != q.level.Load() {
		q.level.Store(level)
	}
}

// noteExcess queues a quota for the next Admit if it has keys to evict.
func (m *Manager) noteExcess(q *Quota) {
	if q.Reject || !q.exceeded() || q.queued.Swap(true) {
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

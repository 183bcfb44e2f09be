// The index of labels, which a store observer keeps.

package timeseries

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/timeseries/series"
)

// index finds the candidates of a label query, which then checks each against the key itself. It is built by the first
// such query, because an observer costs every write to any key a little.
type index struct {
	store *core.Store
	on    atomic.Bool // set with the store held exclusively

	mu  sync.RWMutex // guards dbs; taken under shard locks
	dbs map[int]postings
}

type label struct{ name, value string }

// postings are the names of the series that have each label.
type postings map[label]map[string]struct{}

// start builds the index if this is the first query. Nothing is locked, or the store is held exclusively.
func (x *index) start(c *command.Context) error {
	if x.on.Load() {
		return nil
	}
	return c.Host.RunAlone(func() {
		if !x.on.Swap(true) {
			x.dbs = map[int]postings{}
			c.Tx.AddObserver(x, core.FromStart)
		}
	})
}

// Close implements command.State.
func (x *index) Close() {
	if x.on.Load() {
		x.store.RemoveObserver(x)
	}
}

// relabel replaces a key's labels. The key is locked.
func (x *index) relabel(db int, key []byte, old, now series.Labels) {
	if !x.on.Load() || string(old) == string(now) {
		return
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.dbs[db] == nil {
		x.dbs[db] = postings{}
	}
	p, member := x.dbs[db], string(key)
	for name, value := range old.All() {
		p.remove(label{string(name), string(value)}, member)
	}
	for name, value := range now.All() {
		l := label{string(name), string(value)}
		if p[l] == nil {
			p[l] = map[string]struct{}{}
		}
		p[l][member] = struct{}{}
	}
}

func (p postings) remove(l label, key string) {
	if delete(p[l], key); len(p[l]) == 0 {
		delete(p, l)
	}
}

// replacedLabels returns the labels of a series that comes or goes. Edits are skipped, so that samples cost no lock;
// TS.ALTER calls relabel itself.
func replacedLabels(c *core.Change, it core.Item) series.Labels {
	if !it.Ok() || it.Type() != id || c.Effect != 0 && c.Effect&^(core.Edited|core.MetadataChanged) == 0 {
		return nil
	}
	var s series.Series
	s.Open(c.View.Arena(), it.Value())
	return s.Labels()
}

// Observes implements core.Observer, as do the methods below.
func (*index) Observes(int, []byte) bool { return true }

// AcceptsColdItems implements core.ColdObserver: series are never on disk, and other values are not looked at.
func (*index) AcceptsColdItems() {}

func (x *index) BeforeChange(c core.Change, old core.Item) {
	x.relabel(c.DB, c.Key.Name, replacedLabels(&c, old), nil)
}

func (x *index) AfterChange(c core.Change, now core.Item) {
	x.relabel(c.DB, c.Key.Name, nil, replacedLabels(&c, now))
}

func (x *index) Flushed(db int, slots *core.Slots) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if slots == nil {
		delete(x.dbs, db)
		return
	}
	for l, keys := range x.dbs[db] {
		for key := range keys {
			if slots.Has(core.Slot([]byte(key))) {
				x.dbs[db].remove(l, key)
			}
		}
	}
}

func (x *index) Swapped(a, b int) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.dbs[a], x.dbs[b] = x.dbs[b], x.dbs[a]
}

// candidates returns, sorted, the keys that match the most selective of the filters that name wanted values.
func (x *index) candidates(db int, filters []filter) []string {
	var names []string
	x.mu.RLock()
	p, best, fewest := x.dbs[db], filter{}, -1
	for _, f := range filters {
		n := 0
		for _, v := range f.values {
			n += len(p[label{f.name, v}])
		}
		if f.selects() && (fewest < 0 || n < fewest) {
			best, fewest = f, n
		}
	}
	for _, v := range best.values {
		for name := range p[label{best.name, v}] {
			names = append(names, name)
		}
	}
	x.mu.RUnlock()
	slices.Sort(names)
	return slices.Compact(names)
}

// The census: a walk over all items, which groups them and keeps the largest.

package insight

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/core"
)

const (
	batch      = 100  // items under one hold of a shard's lock: some 10 µs
	keptLarge  = 128  // keys
	nameKept   = 1024 // bytes of a key's name
	typesKnown = core.TypeLimit
)

// census is what one walk has found so far.
type census struct {
	ended       time.Time
	seen, items int64       // how many it has looked at, of how many
	data        fingerprint // when it began

	trees map[int]*tree // by database
	types [typesKnown]tally
	large []largeKey // the largest first

	db     int
	cursor uint64
	found  []foundItem // of the last batch: told apart with nothing locked
	names  []byte
}

type foundItem struct {
	name  int // its length, in names
	long  int // bytes of the name that were left out
	bytes int64
	kind  core.Type
}

// largeKey is a key that takes much.
type largeKey struct {
	DB    int
	Name  string
	Long  int // bytes of the name that are not in Name
	Bytes int64
	Type  core.Type
}

// fingerprint changes with the data, mostly.
type fingerprint struct{ items, used int64 }

func fingerprintOf(s *core.Store) fingerprint {
	f := fingerprint{used: s.Memory().Items}
	for db := range s.Databases() {
		f.items += int64(s.Len(db))
	}
	return f
}

// outdated tells that the data is another now, not just a little changed.
func (c *census) outdated(now fingerprint) bool {
	far := func(a, b int64) bool { return max(a, b)-min(a, b) > max(a, b)/4 }
	return far(c.data.items, now.items) || far(c.data.used, now.used)
}

func newCensus(s *core.Store) *census {
	data := fingerprintOf(s)
	return &census{data: data, items: data.items, trees: map[int]*tree{}}
}

// step looks at one batch more; tx is in the store and has nothing locked. Keys that come or go meanwhile may be counted or not.
func (c *census) step(s *core.Store, tx *core.Tx, now time.Time) (done bool) {
	for c.cursor == 0 && c.db < s.Databases() && s.Len(c.db) == 0 {
		c.db++
	}
	if c.db >= s.Databases() {
		c.ended = now
		return true
	}
	c.found, c.names = c.found[:0], c.names[:0]
	defer tx.SetAccess(tx.SetAccess(core.Headers))
	c.cursor = tx.Scan(c.db, c.cursor, batch, func(it core.Item) {
		name := it.Name()
		n := min(len(name), nameKept)
		c.names = append(c.names, name[:n]...)
		c.found = append(c.found, foundItem{n, len(name) - n, it.Bytes() + core.SlotBytes, it.Type()})
	})
	names := c.names
	for i := range c.found {
		f := &c.found[i]
		c.count(f, names[:f.name])
		names = names[f.name:]
	}
	if c.cursor == 0 {
		c.db++
	}
	return false
}

func (c *census) count(f *foundItem, name []byte) {
	c.seen++
	c.types[f.kind%typesKnown].add(f.bytes)
	t := c.trees[c.db]
	if t == nil {
		t = newTree()
		c.trees[c.db] = t
	}
	t.add(name, f.bytes)
	if n := len(c.large); n == keptLarge && f.bytes <= c.large[n-1].Bytes {
		return
	}
	at, _ := slices.BinarySearchFunc(c.large, f.bytes, func(k largeKey, bytes int64) int { return cmp.Compare(bytes, k.Bytes) })
	if at < len(c.large) && c.large[at].Bytes == f.bytes && c.large[at].DB == c.db && c.large[at].Name == string(name) {
		return // a table that grows may show a key twice
	}
	c.large = slices.Insert(c.large, at, largeKey{c.db, string(name), f.long, f.bytes, f.kind})
	c.large = c.large[:min(len(c.large), keptLarge)]
}

// share is the part of all items that were looked at, more than 0 and at most 1.
func (c *census) share() float64 {
	if !c.ended.IsZero() || c.seen >= c.items {
		return 1
	}
	return float64(max(c.seen, 1)) / float64(c.items)
}

// whole makes of what a part of the items have what all should have.
func (c *census) whole(t tally) tally {
	f := c.share()
	return tally{int64(float64(t.Keys) / f), int64(float64(t.Bytes) / f), t.Squares / f / f}
}

// inexact is by how much of it a tally's bytes may be wrong, in 19 of 20 cases. t comes from whole.
func (c *census) inexact(t tally) float64 {
	if t.Bytes == 0 {
		return 0
	}
	return min(2*math.Sqrt(t.Squares*(1-c.share()))/float64(t.Bytes), 1)
}

// groups lists them, those with the most bytes first.
func (c *census) groups() []Group {
	var list []Group
	for db, t := range c.trees {
		for _, g := range t.groups() {
			g.DB, g.tally = db, c.whole(g.tally)
			list = append(list, g)
		}
	}
	slices.SortFunc(list, func(a, b Group) int {
		return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(a.DB, b.DB), cmp.Compare(a.Pattern, b.Pattern))
	})
	return list
}

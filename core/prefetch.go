// Prefetching for one command with many keys or members, so that their cache misses overlap.

package core

import (
	"slices"

	"github.com/cachesrv/cachesrv/core/dict"
	"github.com/cachesrv/cachesrv/core/sorted"
	"github.com/cachesrv/cachesrv/core/table"
)

// Of a longer list only so many are prefetched: more would be evicted from the cache again before they are used.
const prefetchMax = 1024

// PrefetchKeys loads the buckets and items of keys into the CPU cache. Like LookAhead, it changes nothing and needs no
// locks; call it between Enter and Leave. See BenchmarkReadManyKeys.
func (t *Tx) PrefetchKeys(db int, keys []Key) {
	if len(keys) < 2 || !t.WorthWhile() {
		return
	}
	var f fetch
	for window := range slices.Chunk(keys[:min(len(keys), prefetchMax)], Window) {
		f.n = 0
		for _, k := range window {
			f.add(t.bucketOf(db, k), k.Hash)
		}
		f.load(t.s.mem, 64)
	}
}

// PrefetchMembers loads the entries of a large hash, set or sorted set that have these names. The item's shard is
// locked. It does nothing for other items, and for none.
func (t *Tx) PrefetchMembers(it Item, names [][]byte) {
	if len(names) < 2 || !it.Ok() || !it.Owns() || !t.WorthWhile() {
		return
	}
	tab, ok := t.memberTable(it)
	if !ok {
		return
	}
	var f fetch
	for window := range slices.Chunk(names[:min(len(names), prefetchMax)], Window) {
		f.n = 0
		for _, name := range window {
			hash := t.Hash(name)
			f.add(table.Place(t.s.mem, tab.Trail(), hash), hash)
		}
		f.load(t.s.mem, 32)
	}
}

// memberTable returns the hash table of the names in an item that owns blocks, if its type has one.
func (t *Tx) memberTable(it Item) (tab table.Table, ok bool) {
	switch it.Type() {
	case Set, Hash:
		return dict.Names(t.s.mem, it.Value()), true
	case SortedSet:
		return sorted.Names(t.s.mem, it.Value()), true
	}
	return tab, false
}

// Neighbors of big items in a snapshot: changing one neither waits for the big item nor hands it over.

package core

import "github.com/cachesrv/cachesrv/core/arena"

// changing must be called before the item at ref changes or is removed, or with ref 0 before one is added to a bucket.
// A snapshot that has not seen the bucket gets it first.
func (ks *keyspace) changing(bucket int, ref arena.Ref) {
	if ks.walk != nil {
		ks.walk.handFor(ks, bucket, ref)
	}
}

// handFor is hand that leaves big items to the walk, unless the one at ref is among them. The walk holds their blocks,
// not their slots, so the rest of the bucket is free to change. In a cluster, all keys of a small slot share one bucket.
func (w *walk) handFor(ks *keyspace, bucket int, ref arena.Ref) {
	if ref != 0 && w.pins(bucket, ref) {
		w.hand(ks, bucket)
		return
	}
	if !w.mark(bucket) {
		return
	}
	for p := ks.tab.At(bucket); p.Next(); {
		it := w.snap.s.item(p.Ref())
		if !w.snap.apart.takes(it) {
			w.snap.take(w.db, it)
			continue
		}
		if w.later == nil {
			w.later = map[int][]Item{}
		}
		w.later[bucket] = append(w.later[bucket], it)
	}
}

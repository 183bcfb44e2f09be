// Package quota limits the memory and the number of keys by key prefix, for both engines.
//
// A Manager observes the store while it has quotas. Each Quota has an index of the hashes and sizes of its keys, from
// which it samples victims without visiting other keys. Observers cannot write, so the dispatchers call Admit before a
// write, with nothing locked. A key's size includes what each Source, such as a search index, keeps for it.
//
// Definitions change only while the store is held exclusively. The mutexes of this package are leaves, and may be taken
// under a shard's lock.
package quota

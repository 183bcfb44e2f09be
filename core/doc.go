// What the package is: the store under both protocol engines.

// Package core is the store: databases of keys over locked shards, expiry, eviction, scan, journal and snapshot. It knows no
// protocol; it gives values, bools and a few errors.
//
// The nouns, one file each: a Store owns everything; a shard is the part of it that one mutex guards, chosen by the top bits of
// a key's hash; a keyspace is one database's part of a shard: a table of references, a count, a timing wheel. Databases and keyspaces are
// allocated at their first write. In cluster mode (Options.Slots)
// the top bits are the key's hash slot, and a shard has one keyspace for each of its slots. An item is one
// block of the arena: header, key, value. A Tx is a worker's handle: it enters the store for a batch of commands, locks the shards of a
// command's keys, reads and writes.
//
// The request path: Tx.TryEnter → Tx.MakeRoom (writes) → Tx.Lock → Find, Read, Put, … → Record → Unlock → … → Leave.
//
// Lock order: the exclusive side (Store.gate, an xsync.RBMutex; every Tx holds its shared side between Enter and Leave) → the evictor, or the compactor's pass → shard mutexes in
// ascending order → the mutex of a snapshot's sink → arena class → arena page heap. The background workers (sweeper, compactor,
// snapshot) take the shared side and one shard at a time like any Tx.
//
// Who owns bytes: the store copies keys and values in. What Item gives out aliases the arena and is valid under the shard's
// lock until the next change of that key.
//
// # Locks below the shards
//
// Below the shards' mutexes also lie those of their observers, of the catalog of databases, of the queue of keyspace events, of a watcher's buffer, of the marks that policies
// make of their clocks, and of the change log. A transaction may run CONFIG SET, CLIENT or ACL with shards locked. So what those take (the settings,
// the making of an eviction policy, the pause) lies below the shards too, and nobody holds it while waiting for a shard.
//
// # Observers
//
// An Observer is notified before and after every change of a key (observer.go). A method that modifies an item must
// call Tx.beforeChange first.
//
// # Data tiering
//
// With a disk tier (tier.go), a full store demotes values to a log on disk and keeps stubs. Callers never see a stub
// (cold.go); dispatchers prefetch the values that a command needs (fetch.go). The tier's work mutex comes after the gate
// and before the evictor, and the log's mutex below all others.
//
// # Memory
//
// A key of 16 bytes with a value of 32 takes a block of 56 bytes and about 13.7 bytes of table: 70 bytes, 22 of them overhead. A big collection is a
// structure of blocks whose root is the item's value (body.go). The store knows only how to free, move and copy it; over 64 KB it is freed in the
// background, and does not count as used from that moment on.
//
// Room is made before anything is locked, so the used memory is under the limit at all times and not on average. Victims are sampled from random
// buckets of random shards. Policies for keys with an expiry read the mark in the table's slots and touch no other items.
// The holes that eviction leaves are compacted as they arise, by writers too if the compactor falls behind (crowding.go).
//
// # Keys by hash slot
//
// A store that is opened with Options.Slots, as a node of a cluster will want it, gives each of the 16,384 hash slots of Redis Cluster a keyspace of
// its own (slots.go). So counting, listing, walking and dropping a slot costs what it holds, and no key carries a byte for it. With a million keys
// that is 74 bytes a key instead of 70, most of it for tables that are not full. The slots of a shard share one timing wheel. As one slot may hold half
// of all keys, victims and random keys are drawn with a chance that goes with what a slot holds. Without slots the same code runs, with one keyspace
// for each shard and database. Where there are several databases by slot, each has its own 16,384, and those without keys cost nothing.
//
// # Waiting
//
// Nobody waits for long where it costs a thread. Whoever finds the store held exclusively, a shard held by a slow script (hold.go), or a big item
// being read by a snapshot (snapshot_apart.go), is told so, leaves, and comes again when OnFree calls. A client that waits for a key stands in the
// key's line (line.go).
//
// # Big items in a snapshot
//
// The walk reads an item of more than 256 KB with nothing locked. Its bucket is marked; what others hand over meanwhile goes to a second writer
// behind it. Whoever wants to change the marked bucket steps back. Only some cannot: a script that declares no keys, a key of another database that
// MOVE, COPY or a SELECT in a transaction leads to, and eviction that finds nothing else. They wait where they are, or hand over what the walk has
// not seen. Transactions step back for the keys that they write, read-only scripts for none. The compactor passes the bucket by.
package core

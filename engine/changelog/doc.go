// Package changelog is the one order of a store's changes, as the stream of bytes that replicas get, for any number of readers.
//
// The nouns. A Log takes every change under the locks of the shards that it changes, encodes it once, as RESP, and appends it to a ring of blocks in memory. An
// offset is a number of bytes of that stream: the offset of PSYNC, which asks for byte offset+1. A History names the data that the stream leads to. A Reader follows
// the stream at its own speed, and acknowledges what it has written and what is safe on its disk: that is what replies, WAIT and WAITAOF wait for. A Past
// serves readers that want what the ring has dropped: the append-only file, or a Spill.
//
// The stream holds commands, SELECT where the database changes, and MULTI and EXEC around what belongs together, which is always contiguous. What only one reader
// needs, such as the checksums of the append-only file, is added by that reader. On a replica Raw appends the primary's bytes as they came, at the primary's offsets.
//
// Memory. The ring keeps the last bytes for readers to come (SetBacklog), and everything that a holding reader has not written; the append-only file is one. Others may be
// overtaken. They go on from a Past, and get ErrBehind where none reaches back far enough. A block is used again once nobody reads it; so a change allocates nothing.
// With a small memory limit, changes wait for a Spill that is behind (spill_pace.go).
//
// Locks. Log.mu guards the ring and the list of readers. It is a leaf below the store's shards, held for the copying of one change or group; no reader copies or writes
// under it. Spill.mu guards the list of the spill's files and is never taken together with it. A Reader belongs to one goroutine at a time, but for what it has acknowledged.
package changelog

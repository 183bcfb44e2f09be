// Names that earlier releases exported, kept for the programs that use them.

package core

// Timeless makes this Tx treat no key as expired, for replaying a journal. It also suspends eviction for this Tx.
//
// Deprecated: Use Replay.
func (t *Tx) Timeless(on bool) { t.Replay(on) }

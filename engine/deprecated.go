// Names that earlier releases exported, kept for the programs that use them.

package engine

// Lowly runs f on a low-priority thread, which ends with the calling goroutine.
//
// Deprecated: Use LowPriority.
func Lowly(f func()) { LowPriority(f) }

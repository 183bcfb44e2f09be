// Names that earlier releases exported, kept for the programs that use them.

package deque

// Limits returns the limits that the deque was created with.
//
// Deprecated: Keep the value that you passed to New.
func (d *Deque) Limits() Limits { return d.limits }

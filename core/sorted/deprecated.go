// Names that earlier releases exported, kept for the programs that use them.

package sorted

// Len returns the number of members so far.
//
// Deprecated: Use the length of the Set that Finish returns.
func (d *Draft) Len() int { return d.index.Len() }

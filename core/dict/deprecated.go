// Names that earlier releases exported, kept for the programs that use them.

package dict

// Buckets returns the number of buckets of the hash table.
//
// Deprecated: Use Iter, Scan or Random, which need no bucket numbers.
func (d *Dict) Buckets() int { return d.tab.Buckets() }

// Names that earlier releases exported, kept for the programs that use them.

package stream

import "github.com/cachesrv/cachesrv/core/pack"

// Consumer returns the consumer that owns the pending entry. The entry must have one: see Owned.
//
// Deprecated: Use Owner.
func (n Nack) Consumer() Consumer { return n.consumer() }

// Has reports whether the consumer owns the pending entry.
//
// Deprecated: Compare Nack.Owner with the consumer's name.
func (c Consumer) Has(n Nack) bool { return n.consumer().ref == c.ref }

// Orphans returns the number of pending entries without a consumer.
//
// Deprecated: Use CountReleased.
func (g Group) Orphans() int { return g.CountReleased() }

// ValidNode reports whether a listpack is a valid stream node with an ID greater than after. It returns the IDs of the
// node's first and last entry, deleted entries included. A node whose entries are all deleted is invalid.
//
// Deprecated: Use CheckNode.
func ValidNode(list pack.Listpack, id, after ID) (first, last ID, ok bool) {
	if !list.Valid(true) {
		return first, last, false
	}
	n, wrong := CheckNode(list, id, after)
	if wrong != "" {
		return first, last, false
	}
	// n.First skips deleted entries, so read the first entry's ID: it follows the counts, the fields, a zero and the flags.
	n.at = list.Skip(list.First(), 2)
	n.skip(n.num() + 2)
	return ID{id.Ms + uint64(n.num()), id.Seq + uint64(n.num())}, n.Last, true
}

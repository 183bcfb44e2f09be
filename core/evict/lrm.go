// Sampled LRM (least recently modified): LRU in which only writes count as an access.

package evict

// lrm ignores Hit, which does not tell reads from writes. A replaced value is an Insert; for a change in place the engine
// sets the item's idle time to zero, see ByModification.
type lrm struct{ lru }

func newLRM(b base, _ Options) Policy {
	b.sampled(redisSamples)
	return &lrm{lru{b}}
}

func (*lrm) Renews() bool                       { return true }
func (*lrm) Hit(_ uint64, access uint32) uint32 { return access }

// ByModification reports whether the named policy needs the idle time of an item reset whenever the item is changed in place.
func ByModification(name string) bool { return name == "allkeys-lrm" || name == "volatile-lrm" }

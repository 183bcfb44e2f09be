// The share of -m that is reserved for the process itself.

package memcached

// Part of -m is reserved for overhead: code and heap (ownBase), and partly used or free pages, which grow with the
// limit. memcached has less overhead, so the reserve keeps total memory use about equal to memcached's.
const (
	ownShare     = 6 // the reserve is at most the limit divided by this
	ownBase      = 11 << 20
	ownPageShare = 32
	ownMost      = 20 << 20
	ownTier      = 12 << 20 // more for a disk tier: its buffers, and the requests of suspended clients
)

func ownMemory(limit int64) int64 {
	limit = max(limit, 0)
	return min(limit/ownShare, ownBase+limit/ownPageShare, ownMost)
}

// reserve is ownMemory and the share of the disk tier.
func (e *Engine) reserve(limit int64) int64 {
	if e.store.Tiered() {
		return ownMemory(limit) + min(max(limit, 0)/ownShare, ownTier)
	}
	return ownMemory(limit)
}

// followLimit charges the reserve against the memory limit, and adjusts it when the limit changes.
func (e *Engine) followLimit() {
	counted := e.reserve(e.store.MaxMemory())
	e.store.AddForeign(counted)
	e.conf.OnChange("maxmemory", func(string) {
		now := e.reserve(e.conf.Int("maxmemory"))
		e.store.AddForeign(now - counted)
		counted = now
	})
}

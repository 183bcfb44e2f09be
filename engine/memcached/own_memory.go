// The share of -m that is reserved for the process itself.

package memcached

// Part of -m is reserved for overhead: code and heap (ownBase), and partly used or free pages, which grow with the
// limit. memcached has less overhead, so the reserve keeps total memory use about equal to memcached's.
const (
	ownShare     = 6 // the reserve is at most the limit divided by this
	ownBase      = 11 << 20
	ownPageShare = 32
	ownMost      = 20 << 20
)

func ownMemory(limit int64) int64 {
	limit = max(limit, 0)
	return min(limit/ownShare, ownBase+limit/ownPageShare, ownMost)
}

// followLimit charges the reserve against the memory limit, and adjusts it when the limit changes.
func (e *Engine) followLimit() {
	counted := ownMemory(e.store.MaxMemory())
	e.store.AddForeign(counted)
	e.conf.OnChange("maxmemory", func(string) {
		now := ownMemory(e.conf.Int("maxmemory"))
		e.store.AddForeign(now - counted)
		counted = now
	})
}

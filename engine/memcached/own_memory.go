// The part of -m that is kept for the process itself.

package memcached

// A part of -m is kept for what the process needs beside its items: code and heap (ownBase), and the half-empty and free
// pages that grow with the limit. The original needs less of that. So a server takes about as much memory in all as the
// original does.
const (
	ownShare     = 6 // never more than this part of the limit
	ownBase      = 11 << 20
	ownPageShare = 32
	ownMost      = 20 << 20
)

func ownMemory(limit int64) int64 {
	limit = max(limit, 0)
	return min(limit/ownShare, ownBase+limit/ownPageShare, ownMost)
}

// followLimit leaves the rest to the items, also when the limit changes.
func (e *Engine) followLimit() {
	counted := ownMemory(e.store.MaxMemory())
	e.store.AddForeign(counted)
	e.conf.OnChange("maxmemory", func(string) {
		now := ownMemory(e.conf.Int("maxmemory"))
		e.store.AddForeign(now - counted)
		counted = now
	})
}

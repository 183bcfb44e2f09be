// Recently expired keys, to attribute misses to expiry.

package memcached

import (
	"sync/atomic"

	"github.com/cachesrv/cachesrv/core"
)

// expiredKeys is a direct-mapped cache of the hashes of recently expired keys. The store removes expired items in the
// background, so a get cannot otherwise determine why it missed. 0 marks a free entry.
type expiredKeys [1 << 15]atomic.Uint32

func (e *expiredKeys) entry(k core.Key) (at *atomic.Uint32, mark uint32) {
	return &e[k.Hash%uint64(len(e))], uint32(k.Hash>>32) | 1
}

func (e *expiredKeys) add(k core.Key) {
	at, mark := e.entry(k)
	at.Store(mark)
}

// take reports whether the key expired recently, and forgets it: only the first miss counts as caused by expiry.
func (e *expiredKeys) take(k core.Key) bool {
	at, mark := e.entry(k)
	return at.Load() == mark && at.CompareAndSwap(mark, 0)
}

// The lease of a node of `cachesrv service`. When it expires, a standby on another host may be promoted.

package memcached

import (
	"time"

	"github.com/cachesrv/cachesrv/engine/lease"
)

// followLeaseFile makes the server serve items only while the lease in a file is valid; "" removes the restriction.
func (g *membership) followLeaseFile(path string) {
	if g.on {
		return // a group grants its own leases
	}
	if path == "" {
		g.hasLeaseFile.Store(false)
		g.RenewBy(nil)
		return
	}
	g.RenewBy(func() time.Duration { return lease.Read(path) })
	g.hasLeaseFile.Store(true)
}

// expired reports whether the server has a lease file whose lease is not valid.
func (g *membership) expired() bool { return g.hasLeaseFile.Load() && !g.Leased() }

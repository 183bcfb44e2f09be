// The lease of a server that `cachesrv service` runs: when it ends, a standby on another host may take over.

package memcached

import (
	"time"

	"github.com/cachesrv/cachesrv/engine/lease"
)

// followLeaseFile has the server serve items only as long as the file says; "": always.
func (g *membership) followLeaseFile(path string) {
	if g.on {
		return // a group's members decide
	}
	if path == "" {
		g.bounded.Store(false)
		g.RenewBy(nil)
		return
	}
	g.RenewBy(func() time.Duration { return lease.Read(path) })
	g.bounded.Store(true)
}

// expired reports that the server has a lease file, and no lease.
func (g *membership) expired() bool { return g.bounded.Load() && !g.Leased() }

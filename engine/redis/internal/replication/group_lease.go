// The lease of a server managed by `cachesrv service`: once it expires, another host may promote a replica.

package replication

import (
	"time"

	"github.com/cachesrv/cachesrv/engine/lease"
)

// SetLeaseFile makes the server accept writes only while the lease in the file named by lease-file is valid.
func (g *Group) SetLeaseFile(path string) {
	if g.On {
		return // in a group, the members grant the lease
	}
	if path == "" {
		g.RenewBy(nil)
		g.Leases.Store(false)
		return
	}
	g.RenewBy(func() time.Duration { return lease.Read(path) })
	g.Leases.Store(true)
}

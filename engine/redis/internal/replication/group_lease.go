// The lease of a server that `cachesrv service` looks after: another host may have a replica take its place when the lease is over.

package replication

import (
	"time"

	"github.com/cachesrv/cachesrv/engine/lease"
)

// SetLeaseFile has the server take writes only as long as the file that lease-file names says.
func (g *Group) SetLeaseFile(path string) {
	if g.On {
		return // a group's members decide
	}
	if path == "" {
		g.RenewBy(nil)
		g.Leases.Store(false)
		return
	}
	g.RenewBy(func() time.Duration { return lease.Read(path) })
	g.Leases.Store(true)
}

// The counter of failed logins, under the name that this package exports.

package acl

import (
	"net/netip"
	"time"

	"github.com/cachesrv/cachesrv/engine/internal/penalty"
)

// Penalties counts failed logins by address. The zero value is ready to use.
type Penalties struct{ counter penalty.Penalties }

// Failed records a failed login at time now. The address's wait doubles, up to most.
func (p *Penalties) Failed(a netip.Addr, now, most time.Duration) { p.counter.Failed(a, now, most) }

// Wait returns how long the address must still wait before its next login is checked.
func (p *Penalties) Wait(a netip.Addr, now time.Duration) time.Duration {
	return p.counter.Wait(a, now)
}

// Throttle: failed logins over HTTP are logged, and slow down the address that they came from.

package page

import (
	"net/http"
	"net/netip"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/engine/internal/penalty"
)

const (
	maxLoginDelay = time.Second     // between two attempts of an address that keeps failing
	maxLoginQueue = 5 * time.Second // that one request waits for its turn
)

// TooManyLogins is the message for a request that Throttle.Admit has rejected.
const TooManyLogins = "Too many failed logins from this address. Try again shortly."

// Throttle limits how fast one address can try credentials.
type Throttle struct {
	log   hclog.Logger
	epoch time.Time

	mu        sync.Mutex // makes checking the delay and counting the failure one step, so parallel attempts gain nothing
	penalties penalty.Penalties
}

// NewThrottle returns a Throttle that logs failures to log.
func NewThrottle(log hclog.Logger) *Throttle { return &Throttle{log: log, epoch: time.Now()} }

// Admit waits until the client may learn the result of its login. failure is why the login failed, or "" if it
// succeeded; it is logged, so it must not contain credentials. Successful logins wait too, or the delay itself would
// reveal the result. If Admit returns false, the caller must reject the request without revealing the result.
func (t *Throttle) Admit(r *http.Request, failure string) bool {
	peer, _ := netip.ParseAddrPort(r.RemoteAddr) // an invalid address is never delayed
	for deadline := time.Now().Add(maxLoginQueue); ; {
		wait := t.try(peer.Addr(), failure != "")
		if wait == 0 {
			break
		}
		if time.Until(deadline) < wait {
			return false
		}
		select {
		case <-time.After(wait):
		case <-r.Context().Done():
			return false
		}
	}
	if failure != "" {
		t.log.Warn("Login failed", "from", r.RemoteAddr, "reason", failure)
	}
	return true
}

// try returns the remaining delay of an address. If there is none, the attempt counts.
func (t *Throttle) try(from netip.Addr, failed bool) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := time.Since(t.epoch)
	wait := t.penalties.Wait(from, now)
	if wait == 0 && failed {
		t.penalties.Failed(from, now, maxLoginDelay)
	}
	return wait
}
